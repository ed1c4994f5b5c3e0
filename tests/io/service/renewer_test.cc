#include "io/service/renewer.h"

#include <memory>
#include <vector>

#include "gtest/gtest.h"
#include "tests/io/service/fake_driver.h"

namespace cachalot {
namespace {

class RenewerTest : public testing::Test {
 protected:
  static constexpr absl::Duration kTtl = absl::Seconds(12);

  std::shared_ptr<Grant> Keep(bool must_progress) {
    grants_.OnSession({.belief_end = FastInstant::Never()});
    renewer_.schedule().Add(driver_.now, RequestId(1), kTtl,
                            FastInstant::Never());
    return grants_.Add(
        {.request = RequestId(1), .key = "key", .must_progress = must_progress},
        driver_.now + kTtl, nullptr);
  }
  std::vector<std::shared_ptr<Grant>> RenewNext() {
    driver_.now = renewer_.NextDeadline();
    return renewer_.RenewDue(driver_.now, grants_, cache_,
                             [this] { return RequestId(10 + asked_.size()); });
  }

  FakeDriver driver_;
  GrantTable grants_;
  LockCache cache_;
  std::vector<RequestId> asked_;
  Renewer renewer_{driver_, [this](RequestId request, const Request&) {
                     asked_.push_back(request);
                   }};
};

TEST_F(RenewerTest, TriesAgainAfterAFailureAndExtendsTheLeaseAfterSuccess) {
  const std::shared_ptr<Grant> grant = Keep(/*must_progress=*/false);
  RenewNext();
  Answer answer = {.outcome = Outcome::kUnknown};
  ASSERT_TRUE(renewer_.OnAnswer(asked_.at(0), answer));
  RenewNext();
  answer = {.outcome = Outcome::kOk, .lease_end = driver_.now + kTtl};
  ASSERT_TRUE(renewer_.OnAnswer(asked_.at(1), answer));
  EXPECT_EQ(grant->Remaining(driver_.now), kTtl);
}

TEST_F(RenewerTest, WaitsForProgress) {
  const std::shared_ptr<Grant> grant = Keep(/*must_progress=*/true);
  RenewNext();
  EXPECT_TRUE(asked_.empty());
  grant->NoteProgress();
  RenewNext();
  EXPECT_EQ(asked_.size(), 1u);
}

TEST_F(RenewerTest, ReturnsALockThatItsHolderHasSeenExpire) {
  const std::shared_ptr<Grant> grant = Keep(/*must_progress=*/false);
  grant->Lose(LossReason::kExpired);
  EXPECT_EQ(RenewNext(), std::vector{grant});
  EXPECT_TRUE(asked_.empty());
}

}  // namespace
}  // namespace cachalot
