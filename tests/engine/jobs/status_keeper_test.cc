#include "engine/jobs/status_keeper.h"

#include <optional>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/jobs/port_fixture.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class StatusKeeperTest : public JobPortTest {
 protected:
  using enum StatusKeeper::Claim;

  template <typename Body>
  Body Serve(Outcome outcome = Outcome::kOk) {
    keeper_.Advance(now_.fast, port_);
    const auto [request, body] = Take<Body>(kStatusKey);
    Answer answer = Granted(kStatusToken, stored_.ToString());
    answer.outcome = outcome;
    EXPECT_TRUE(keeper_.OnAnswer(now_, request, answer, has_lock_, port_,
                                 [](JobStatus&) {}));
    return body;
  }
  // The write takes effect, whatever its answer.
  void Write(Outcome outcome = Outcome::kOk) {
    Serve<AcquireRequest>();
    stored_ = JobStatus::Parse(Serve<SetValueRequest>(outcome).value);
    EXPECT_EQ(Take<ReleaseRequest>(kStatusKey).second.token, kStatusToken);
    now_.fast = now_.fast + absl::Seconds(1);
  }
  void Claim(const JobRun& run = {.tick = At(0), .start = At(1)}) {
    keeper_.BeginClaim(run, run.tick);
  }
  void StoreFailure() {
    stored_.current = JobRun{.tick = At(-60), .start = At(-60)};
    stored_.EndRun(1, absl::Seconds(1));
    stored_.retry = {At(5), "record"};
  }

  JobStatus stored_;
  bool has_lock_ = true;
  StatusKeeper keeper_{"job", kToken, "host"};
};

TEST_F(StatusKeeperTest, WritesTheDescriptionOnlyWhenItChanges) {
  const absl::TimeZone zone = absl::FixedTimeZone(3600);
  job_ = {"job",
          CronSchedule::Parse("0 * * * *", zone).value(),
          {.alert_after = absl::Hours(2)},
          7};
  keeper_.Describe(job_, At(3600));
  Write();
  EXPECT_EQ(stored_.zone, zone.name());
  EXPECT_EQ(stored_.schedule_note.value().utc_offset, 3600);
  EXPECT_EQ(stored_.alert_after, absl::Hours(2));
  EXPECT_EQ(stored_.command, 7);
  keeper_.Describe(job_, At(3600));
  EXPECT_TRUE(keeper_.is_written());
  keeper_.DescribeCommand(8);
  EXPECT_FALSE(keeper_.is_written());
  keeper_.Describe({"job", Every(60)}, At(60));
  Write();
  EXPECT_FALSE(stored_.schedule_note.has_value());
}

TEST_F(StatusKeeperTest, KeepsWhatOthersHaveWrittenAndIgnoresItsOwnEcho) {
  stored_.conflict = {At(0), 3, "standby"};
  stored_.unknown_lines = "later: yes\n";
  stored_.Retire(At(0));
  Write();
  EXPECT_TRUE(stored_.conflict.has_value());
  EXPECT_EQ(stored_.unknown_lines, "later: yes\n");
  EXPECT_THAT(Log(), HasSubstr("is retired"));
  keeper_.NoteChange(stored_.ToString());
  EXPECT_EQ(keeper_.NextDeadline(), FastInstant::Never());
  keeper_.NoteChange(std::nullopt);
  Serve<GetRequest>();
  EXPECT_EQ(keeper_.NextDeadline(), FastInstant::Never());
  EXPECT_EQ(Log(), "");
}

TEST_F(StatusKeeperTest, RepeatsAFailedReadAfterAPause) {
  Write();
  keeper_.NoteChange(std::nullopt);
  Serve<GetRequest>(Outcome::kUnavailable);
  EXPECT_EQ(keeper_.NextDeadline(), now_.fast + absl::Milliseconds(250));
}

TEST_F(StatusKeeperTest, RecoversWhenTheMissingAccessRuleIsAdded) {
  Serve<AcquireRequest>(Outcome::kInvalid);
  EXPECT_TRUE(keeper_.is_denied());
  now_ = Clocks(61);
  Write();
  EXPECT_FALSE(keeper_.is_denied());
}

TEST_F(StatusKeeperTest, OnlyAFirstWriteUnderAValidLockReplacesAHigherToken) {
  stored_.token = FencingToken(99);
  has_lock_ = false;
  Serve<AcquireRequest>();
  EXPECT_FALSE(Asks<SetValueRequest>(kStatusKey));
  EXPECT_GT(keeper_.NextDeadline(), now_.fast);
  now_ = Clocks(2);
  has_lock_ = true;
  Write();
  EXPECT_EQ(stored_.token, kToken);
}

TEST_F(StatusKeeperTest, AConfirmedClaimNeedsNoSecondWrite) {
  Claim();
  Write();
  EXPECT_EQ(keeper_.claim(), kConfirmed);
  EXPECT_TRUE(stored_.current.has_value());
  keeper_.EndClaim(/*starts=*/true);
  EXPECT_TRUE(keeper_.is_written());
}

TEST_F(StatusKeeperTest, AWriteFromBeforeAClaimDoesNotConfirmIt) {
  Serve<AcquireRequest>();
  Claim();
  Serve<SetValueRequest>();
  EXPECT_EQ(keeper_.claim(), kPending);
  EXPECT_FALSE(keeper_.is_written());
}

TEST_F(StatusKeeperTest, ARetirementBetweenTwoAttemptsForbidsTheClaim) {
  Claim();
  Write(Outcome::kUnknown);
  stored_.Retire(At(1));
  Write();
  EXPECT_EQ(keeper_.claim(), kForbidden);
  EXPECT_FALSE(stored_.current.has_value());
}

TEST_F(StatusKeeperTest, ATriggerIsUsedUpOnlyByARunThatStarts) {
  for (const bool starts : {false, true}) {
    stored_.triggered_at = At(0);
    Claim({.tick = At(1), .is_triggered = true});
    Write(Outcome::kUnknown);
    stored_.triggered_at = At(0);  // the write was lost
    keeper_.EndClaim(starts);
    Write();
    EXPECT_NE(stored_.triggered_at.has_value(), starts);
    EXPECT_EQ(stored_.current.has_value(), starts);
  }
  Claim({.tick = At(2), .is_triggered = true});
  Write();
  EXPECT_EQ(keeper_.claim(), kForbidden);
}

TEST_F(StatusKeeperTest, ARetryMovesWithItsOwnRecordAndEndsWithItsStart) {
  StoreFailure();
  Write();
  keeper_.MoveRetry("another", "moved");
  EXPECT_TRUE(keeper_.is_written());
  keeper_.MoveRetry("record", "moved");
  Write();
  EXPECT_EQ(stored_.retry.value().record, "moved");
  Claim({.tick = At(-60), .attempt = 2});
  keeper_.EndClaim(/*starts=*/true);
  EXPECT_FALSE(keeper_.status().retry.has_value());
}

TEST_F(StatusKeeperTest, ARunFromBeforeTheFirstWriteReplacesTheInheritedRetry) {
  for (const bool has_ended : {false, true}) {
    keeper_ = StatusKeeper("job", kToken, "host");
    stored_ = {.last_success = At(-900)};
    for (size_t i = 0; i < JobStatus::kHistoryMax; ++i) StoreFailure();
    Claim();
    keeper_.EndClaim(/*starts=*/true);
    if (has_ended) keeper_.EndRun(0, absl::Seconds(1), std::nullopt);
    Write();
    EXPECT_THAT(Log(), HasSubstr("dropped retry 1"));
    EXPECT_EQ(stored_.last_success, At(has_ended ? 1 : -900));
    EXPECT_EQ(stored_.failures, JobStatus::kHistoryMax);
    EXPECT_EQ(stored_.unknown_lines, "");
  }
}

TEST_F(StatusKeeperTest, InheritsTheLatestDropsAndReportsAnOpenRun) {
  stored_.current = JobRun{.host = "former"};
  for (size_t i = 0; i < JobStatus::kHistoryMax; ++i)
    stored_.AddDrop({At(-60), At(-60), 1, 2, JobDrop::kReplaced});
  keeper_.Drop({At(0), At(0), 1}, JobDrop::kMissed, port_);
  Write();
  EXPECT_THAT(Log(), HasSubstr("was interrupted on former"));
  EXPECT_EQ(keeper_.status().drops.size(), JobStatus::kHistoryMax);
  EXPECT_EQ(stored_.dropped, JobStatus::kHistoryMax + 1);
}

TEST_F(StatusKeeperTest, ACloseWithdrawsOrReleasesTheLockOfTheStatus) {
  keeper_.Advance(now_.fast, port_);
  StatusKeeper(keeper_).Close(port_);
  EXPECT_THAT(out().withdrawals, ElementsAre(out().requests.at(0).request));
  Serve<AcquireRequest>();
  keeper_.Close(port_);
  EXPECT_TRUE(Asks<ReleaseRequest>(kStatusKey));
}

}  // namespace
}  // namespace cachalot
