#include "tools/cli/cron/refusal_locks.h"

#include <string>
#include <variant>

#include "absl/time/time.h"
#include "engine/jobs/refused_file.h"
#include "engine/types/limits.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot::tools {
namespace {

class RefusalLocksTest : public testing::Test {
 protected:
  static constexpr char kKey[] = "cron/#refused/lock1:/etc/a";

  void SetUp() override { locks_.Set({"/etc/a"}); }

  SchedulerOutput Advance(absl::Duration time = absl::ZeroDuration()) {
    now_ = {now_.fast + time, now_.wall + time};
    SchedulerOutput out;
    locks_.Advance(now_, out);
    return out;
  }

  // Expects one request for the lock.
  template <typename Body>
  RequestId Expect(absl::Duration time = absl::ZeroDuration()) {
    const SchedulerOutput out = Advance(time);
    EXPECT_EQ(out.requests.size(), 1U);
    const auto& [request, body] = out.requests.at(0);
    EXPECT_EQ(std::get<Body>(body).key, kKey);
    return request;
  }

  void Reply(RequestId request, Outcome outcome = Outcome::kOk) {
    EXPECT_TRUE(locks_.OnAnswer(now_, request,
                                {.outcome = outcome,
                                 .token = FencingToken(7),
                                 .lease_end = now_.fast + absl::Seconds(15)}));
  }

  JobTime now_;
  RefusalLocks locks_{"lock1"};
};

TEST_F(RefusalLocksTest, HoldsALockUntilTheFileIsCorrected) {
  EXPECT_FALSE(locks_.OnAnswer(now_, RequestId(1), {}));
  Reply(Expect<AcquireRequest>());
  for (int i = 0; i < 5; ++i) Reply(Expect<RenewRequest>(absl::Seconds(5)));
  locks_.Set({});
  Reply(Expect<ReleaseRequest>());
  EXPECT_EQ(locks_.NextDeadline(), FastInstant::Never());
}

TEST_F(RefusalLocksTest, AcquiresALostLockAgain) {
  Reply(Expect<AcquireRequest>());
  Reply(Expect<ReleaseRequest>(absl::Minutes(1)), Outcome::kNotHeld);
  Expect<AcquireRequest>(locks_.NextDeadline() - now_.fast);
}

TEST_F(RefusalLocksTest, ReleasesAGrantThatCrossesItsWithdrawal) {
  const RequestId acquire = Expect<AcquireRequest>();
  locks_.Set({});
  EXPECT_THAT(Advance().withdrawals, testing::ElementsAre(acquire));
  Reply(acquire);
  Expect<ReleaseRequest>();
}

TEST_F(RefusalLocksTest, SaysOnceThatItLacksTheRight) {
  Reply(Expect<AcquireRequest>(), Outcome::kInvalid);
  EXPECT_THAT(Advance().messages.at(0).text, testing::HasSubstr("no alert"));
  Reply(Expect<AcquireRequest>(absl::Minutes(1)), Outcome::kInvalid);
  EXPECT_TRUE(Advance().messages.empty());
}

TEST(RefusedFileTest, AKeyKeepsTheEndOfALongPath) {
  const std::string key =
      RefusedFile{"h", std::string(2000, '/') + "a:b"}.Key();
  EXPECT_EQ(key.size(), limits::kKeyBytesMax);
  const RefusedFile file = RefusedFile::FromKey(key).value_or(RefusedFile());
  EXPECT_EQ(file.host, "h");
  EXPECT_THAT(file.path, testing::EndsWith("/a:b"));
  EXPECT_FALSE(RefusedFile::FromKey("cron/a:b").has_value());
}

}  // namespace
}  // namespace cachalot::tools
