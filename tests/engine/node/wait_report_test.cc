#include "engine/lifecycle/wait_report.h"

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class WaitReportTest : public PartTest {
 protected:
  void WaitFor(AwaitedOrder::Kind kind, absl::Duration time) {
    report_.Update(core_, {.kind = kind});
    Pass(time);
    report_.Update(core_, {.kind = kind});
  }

  WaitReport report_;
};

TEST_F(WaitReportTest, AShortWaitIsNotReported) {
  WaitFor(AwaitedOrder::Kind::kRecovery, absl::Seconds(2));
  WaitFor(AwaitedOrder::Kind::kNone, absl::Seconds(9));
  EXPECT_TRUE(Observed<OrderAwaited>().empty());
}

TEST_F(WaitReportTest, EachLastingWaitAndTheEndAreReportedOnce) {
  using enum AwaitedOrder::Kind;
  for (const auto kind : {kInit, kInit, kRecovery, kNone, kNone})
    WaitFor(kind, absl::Seconds(3));
  const auto reports = Observed<OrderAwaited>();
  ASSERT_EQ(reports.size(), 3);
  EXPECT_EQ(reports[0].order.kind, kInit);
  EXPECT_EQ(reports[1].order.kind, kRecovery);
  EXPECT_EQ(reports[2].order.kind, kNone);
  EXPECT_EQ(report_.NextDeadline(), kNever);
}

}  // namespace
}  // namespace cachalot
