#include "engine/jobs/scheduled_job.h"

#include <string>
#include <utility>
#include <vector>

#include "engine/jobs/scheduler.h"
#include "engine/types/limits.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/jobs/port_fixture.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// How a job waits for its lock and for orders, within a Scheduler.
class ScheduledJobTest : public JobPortTest {
 protected:
  SchedulerOutput& out() override { return scheduler_.output(); }

  void Configure() {
    scheduler_.Configure(now_, {job_});
    if (!std::exchange(is_configured_, true)) AnswerComparison();
  }
  void AnswerComparison() { Reply<GetRequest>({.outcome = Outcome::kOk}); }
  void Wake(double second) {
    now_ = Clocks(second);
    if (scheduler_.NextDeadline() <= now_.fast) scheduler_.OnTime(now_);
    scheduler_.CheckInvariants();
  }
  template <typename Body>
  Body Reply(const Answer& answer, const char* key = kKey) {
    const auto [request, body] = Take<Body>(key);
    scheduler_.OnAnswer(now_, request, answer);
    return body;
  }
  static std::string RecordOf(int every) {
    return TickPlan(Every(every), MissedTicks::kRunAll, "").Record(At(0));
  }
  void BecomeRunner() {
    Configure();
    Reply<AcquireRequest>(Granted(kToken, RecordOf(60)));
    Reply<AcquireRequest>(Granted(kStatusToken, ""), kStatusKey);
    status_ =
        Reply<SetValueRequest>({.outcome = Outcome::kOk}, kStatusKey).value;
  }
  void Show(const std::vector<LockEvent>& events, bool missed = false) {
    Answer answer = {.outcome = Outcome::kOk};
    answer.news.events = events;
    answer.news.missed = missed;
    Reply<WatchRequest>(answer, kStatusKey);
  }

  bool is_configured_ = false;
  std::string status_;
  Scheduler scheduler_{"host"};
};

TEST_F(ScheduledJobTest, AsksAgainAtOnceUnlessTheAcquireHasFailed) {
  Configure();
  Reply<AcquireRequest>({.outcome = Outcome::kTimedOut});
  Reply<AcquireRequest>({.outcome = Outcome::kWithdrawn});
  EXPECT_EQ(Log(), "");
  Reply<AcquireRequest>({.outcome = Outcome::kUnavailable});
  EXPECT_EQ(scheduler_.NextDeadline(), Clocks(3).fast);
  Configure();
  EXPECT_TRUE(Asks<AcquireRequest>(kKey)) << "an edit ends the pause";
}

TEST_F(ScheduledJobTest, AStandbyKeepsItsPlaceUnlessItsOwnerChanges) {
  Configure();
  job_.policy.ttl = absl::Hours(1);
  Configure();
  EXPECT_THAT(out().withdrawals, IsEmpty());
  job_.policy.retries = 1;
  Configure();
  EXPECT_EQ(out().withdrawals.size(), 1);
  EXPECT_EQ(Reply<AcquireRequest>({.outcome = Outcome::kWithdrawn}).owner, "");
  job_.policy.owner = "chosen";
  Configure();
  const auto second = Reply<AcquireRequest>({.outcome = Outcome::kWithdrawn});
  EXPECT_EQ(second.owner, "host");
  EXPECT_EQ(second.ttl, limits::ValidityMax());
  EXPECT_EQ(Take<AcquireRequest>(kKey).second.owner, "chosen");
}

TEST_F(ScheduledJobTest, AStopWithdrawsEveryAcquireAndIsFinal) {
  job_.command = 2;
  Configure();
  Wake(3);
  Reply<GetRequest>(
      Granted({}, JobStatus{.token = kToken, .command = 1}.ToString()),
      kStatusKey);
  scheduler_.Stop(now_, absl::ZeroDuration());
  EXPECT_EQ(out().withdrawals.size(), 2);
  Reply<AcquireRequest>({.outcome = Outcome::kWithdrawn});
  Reply<GetRequest>({.outcome = Outcome::kOk});
  Take<AcquireRequest>(kStatusKey);
  Configure();
  scheduler_.OnNotice(now_, {.key = kKey, .token = kToken});
  scheduler_.OnRunEnded(now_, "job", 0);
  scheduler_.OnLockUnused(now_, "job");
  EXPECT_TRUE(out().requests.empty());
  EXPECT_TRUE(scheduler_.has_ended());
}

TEST_F(ScheduledJobTest, OnlyAStandbyWarnsAndOnlyOfARunnersOtherSchedule) {
  Answer other = Granted({}, RecordOf(20));
  other.locks = {{.token = kToken}};
  std::vector<Answer> harmless(5, other);
  harmless[0].outcome = Outcome::kUnavailable;
  harmless[1].values = std::vector<std::string>();
  harmless[2].locks = std::vector<LockInfo>();
  harmless[3].locks[0].token = FencingToken();
  harmless[4].values = {RecordOf(60)};
  double second = 1;
  for (const Answer& answer : harmless) {
    Configure();
    Wake(second += 2);
    Reply<GetRequest>(answer);
  }
  Wake(second + 59);
  AnswerComparison();
  EXPECT_FALSE(Asks<GetRequest>(kKey));
  Wake(second + 60);
  BecomeRunner();
  Reply<GetRequest>(other);
  EXPECT_EQ(Log(), "");
}

TEST_F(ScheduledJobTest, AStopWaitsFiveSecondsForTheRelease) {
  BecomeRunner();
  scheduler_.Stop(now_, absl::ZeroDuration());
  EXPECT_THAT(out().withdrawals,
              ElementsAre(Take<WatchRequest>(kStatusKey).first));
  Wake(5.9);
  EXPECT_FALSE(scheduler_.has_ended());
  Wake(6);
  EXPECT_TRUE(scheduler_.has_ended());
}

TEST_F(ScheduledJobTest, ReadsItsStatusOnlyWhenAnotherProcessHasWrittenIt) {
  using enum LockEvent::Kind;
  BecomeRunner();
  Show({{.kind = kValueSet, .key = kStatusKey, .text = status_},
        {.kind = kValueSet, .key = kKey},
        {.kind = kValueSet, .key = "cron/other#status"},
        {.kind = kReleased, .key = kStatusKey}});
  Wake(1.05);
  EXPECT_FALSE(Asks<GetRequest>(kStatusKey));
  EXPECT_FALSE(Asks<WatchRequest>(kStatusKey));
  Wake(1.1);
  Show({{.kind = kValueSet, .key = kStatusKey}});
  EXPECT_TRUE(Asks<GetRequest>(kStatusKey));
}

TEST_F(ScheduledJobTest, ReadsItsStatusOnceAfterMissedEvents) {
  BecomeRunner();
  Show({}, /*missed=*/true);
  Wake(1.5);
  Reply<GetRequest>(Granted({}, status_), kStatusKey);
  Wake(10);
  EXPECT_FALSE(Asks<GetRequest>(kStatusKey));
}

}  // namespace
}  // namespace cachalot
