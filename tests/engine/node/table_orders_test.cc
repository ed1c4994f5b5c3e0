#include "engine/requests/table_orders.h"

#include <cstddef>
#include <cstdint>
#include <variant>

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class TableOrdersTest : public PartTest {
 protected:
  void Submit(uint64_t request) {
    orders_.Submit(
        core_,
        {RequestId(request), RaiseTokensRequest{FencingToken(1'000'000'000)}},
        actions_);
  }
  // Returns the number of commands that are sent.
  size_t FireAfter(absl::Duration time) {
    Pass(time);
    orders_.Fire(core_, /*has_values=*/false, actions_);
    return core_.client.Take().commands.size();
  }
  Outcome FirstOutcome() const {
    return std::get<AnswerRequest>(actions_.at(0)).answer.outcome;
  }

  TableOrders orders_;
  Actions actions_;
};

TEST_F(TableOrdersTest, RefusesOrdersBeyondTheLimit) {
  for (uint64_t i = 1; i <= limits::kOrdersMax; ++i) Submit(i);
  EXPECT_TRUE(actions_.empty());
  Submit(limits::kOrdersMax + 1);
  EXPECT_EQ(FirstOutcome(), Outcome::kBusy);
}

TEST_F(TableOrdersTest, RepeatsAnOrderUntilItsOutcomeIsUnknown) {
  const LeaseOptions& lease = core_.options.lease;
  OpenOwnSession();
  Submit(1);
  EXPECT_EQ(FireAfter(absl::ZeroDuration()), 1);
  EXPECT_EQ(FireAfter(lease.retry_min / 2), 0);
  EXPECT_EQ(FireAfter(lease.retry_min / 2), 1);
  EXPECT_TRUE(actions_.empty());
  EXPECT_EQ(FireAfter(lease.request_timeout - lease.retry_min), 0);
  EXPECT_EQ(FirstOutcome(), Outcome::kUnknown);
  EXPECT_EQ(orders_.NextDeadline(), FastInstant::Never());
}

}  // namespace
}  // namespace cachalot
