// The recipes, while members are cut off.

#include <atomic>
#include <future>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "engine/jobs/job_status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "io/recipes/barrier.h"
#include "io/recipes/cron.h"
#include "io/recipes/election.h"
#include "io/recipes/work_queue.h"
#include "tests/io/testing/members.h"
#include "tests/io/testing/three_members.h"

namespace cachalot {
namespace {

constexpr absl::Duration ShortTtl() { return absl::Seconds(2); }
constexpr absl::Duration Moment() { return absl::Milliseconds(50); }

// What several threads have seen, in order.
template <typename Item>
class Seen {
 public:
  void Add(Item item) {
    const absl::MutexLock lock(&mutex_);
    items_.push_back(std::move(item));
  }
  std::vector<Item> all() {
    const absl::MutexLock lock(&mutex_);
    return items_;
  }

 private:
  absl::Mutex mutex_;
  std::vector<Item> items_;
};

using RecipesTest = ThreeMembers;

TEST_F(RecipesTest, AnObserverFollowsTheLeaderAndNeverSeesAnothersValue) {
  AwaitVoters();
  Seen<std::string> seen;
  const std::jthread observer([&](std::stop_token stop) {
    const auto tell = [&](const Leadership& now) {
      seen.Add(now.label + ":" + now.value);
    };
    EXPECT_TRUE(
        absl::IsCancelled(Election(eve_.get(), "e").Observe(tell, stop)));
  });
  const auto sees = [&](const char* leader) {
    return Eventually(
        [&] { return !seen.all().empty() && seen.all().back() == leader; });
  };
  Election ann(ann_.get(), "e", {.ttl = ShortTtl()});
  Election bob(bob_.get(), "e");
  EXPECT_TRUE(sees(":"));
  ASSERT_TRUE(ann.Campaign().ok());
  ASSERT_TRUE(ann.Proclaim("here").ok());
  EXPECT_TRUE(sees("ann:here"));
  EXPECT_TRUE(absl::IsFailedPrecondition(bob.Proclaim("there")));
  auto campaign = std::async([&] { return bob.Campaign(LongWait()); });
  AwaitWaiters("election/e", 1);

  const Silenced silenced(*ann_);
  ASSERT_TRUE(campaign.get().ok());
  EXPECT_FALSE(ann.is_leader());
  EXPECT_TRUE(sees("bob:"));
}

TEST_F(RecipesTest, EachTickRunsOnceThoughItsRunnerIsCutOff) {
  AwaitVoters();
  const CronSchedule schedule = CronSchedule::Parse("@every 100ms").value();
  Seen<absl::Time> ticks;
  std::atomic<Coordinator*> runner = nullptr;
  const auto run = [&](std::stop_token stop, Coordinator* member) {
    const auto job = [&](absl::Time tick, const HeldLock&) {
      ticks.Add(tick);
      runner = member;
    };
    EXPECT_TRUE(RunCron(*member, "job", schedule, job,
                        {MissedTicks::kRunAll, ShortTtl(), stop})
                    .ok());
  };
  const auto read_status = [&] {
    const absl::StatusOr<LockState> state = bob_->Get("cron/job#status");
    return JobStatus::Parse(state.ok() ? state->value : "");
  };
  const auto read_last_tick = [&] {
    const JobStatus status = read_status();
    return status.last() == nullptr ? absl::InfinitePast()
                                    : status.last()->tick;
  };
  {
    const std::jthread first(run, ann_.get());
    ASSERT_TRUE(Eventually([&] { return ticks.all().size() > 2; }));
    const std::jthread second(run, bob_.get());
    const Silenced silenced(*ann_);
    ASSERT_TRUE(Eventually(
        [&] { return runner == bob_.get() && ticks.all().size() > 20; }));
    // Ann may have been cut off while holding the lock of the status.
    const absl::Time latest = ticks.all().back();
    ASSERT_TRUE(Eventually([&] { return read_last_tick() >= latest; }));
  }
  const std::vector<absl::Time> all = ticks.all();
  for (size_t i = 1; i < all.size(); ++i) EXPECT_LT(all[i - 1], all[i]);
  // One may have been recorded at the moment of the cut.
  EXPECT_LE(all.back() - all.front(), all.size() * absl::Milliseconds(100));
  const JobStatus status = read_status();
  EXPECT_EQ(status.schedule, "@every 100ms");
  EXPECT_EQ(read_last_tick(), all.back());
}

TEST_F(RecipesTest, AFailedRunIsRetriedByTheOtherMember) {
  AwaitVoters();
  const CronSchedule schedule = CronSchedule::Parse("@every 1s").value();
  Seen<std::tuple<absl::Time, uint32_t, Coordinator*>> runs;
  std::atomic<bool> may_fail = false;
  const auto run = [&](std::stop_token stop, Coordinator* member) {
    const auto job = [&](const CronRun& due) {
      if (!may_fail) return absl::OkStatus();
      runs.Add({due.tick, due.attempt, member});
      return due.attempt == 1 ? absl::InternalError("") : absl::OkStatus();
    };
    EXPECT_TRUE(RunCronJob(*member, "job", schedule, job,
                           {.missed = MissedTicks::kRunAll,
                            .stop = stop,
                            .retries = 1,
                            .retry_delay = Moment()})
                    .ok());
  };
  const std::jthread first(run, ann_.get());
  const std::jthread second(run, bob_.get());
  ASSERT_TRUE(Eventually([&] {
    return eve_->Get("cron/job").value_or(LockState()).waiters.size() == 1;
  }));
  may_fail = true;
  ASSERT_TRUE(Eventually([&] { return runs.all().size() >= 2; }));
  const auto all = runs.all();
  Coordinator* const other =
      get<2>(all[0]) == ann_.get() ? bob_.get() : ann_.get();
  EXPECT_EQ(all[1], std::tuple(get<0>(all[0]), 2U, other));
}

TEST_F(RecipesTest, CronReturnsWhyItsLockIsRefused) {
  const CronSchedule schedule = CronSchedule::Parse("@daily").value();
  const auto job = [](absl::Time, const HeldLock&) {};
  EXPECT_TRUE(absl::IsInvalidArgument(
      RunCron(*ann_, "job", schedule, job, {.ttl = absl::Milliseconds(1)})));
}

TEST_F(RecipesTest, ABarrierStaysClosedForWhoReachesNobody) {
  Barrier gate(ann_.get(), "b");
  const Barrier waiter(eve_.get(), "b");
  EXPECT_TRUE(waiter.Wait(Moment()).ok());
  ASSERT_TRUE(gate.Close().ok());
  auto waits = std::async([&] { return waiter.Wait(LongWait()); });
  {
    const Silenced one(*ann_);
    const Silenced other(*bob_);
    EXPECT_TRUE(absl::IsDeadlineExceeded(waiter.Wait(Moment())));
  }
  EXPECT_EQ(waits.wait_for(std::chrono::seconds(0)),
            std::future_status::timeout);
  ASSERT_TRUE(Eventually([&] { return gate.Open().ok(); }));
  EXPECT_TRUE(waits.get().ok());
}

TEST_F(RecipesTest, AWaiterPassesABarrierThatWasOpenOnlyWhileItWasCutOff) {
  AwaitVoters();
  Barrier gate(ann_.get(), "b");
  ASSERT_TRUE(gate.Close().ok());
  auto waits =
      std::async([&] { return Barrier(eve_.get(), "b").Wait(LongWait()); });
  // An opening counts only once the waiter has begun to watch.
  ASSERT_TRUE(Eventually([&] {
    if (waits.wait_for(std::chrono::milliseconds(100)) ==
        std::future_status::ready)
      return true;
    const Silenced silenced(*eve_);
    EXPECT_TRUE(gate.Open().ok());
    EXPECT_TRUE(gate.Close().ok());
    return false;
  }));
  EXPECT_TRUE(waits.get().ok());
}

TEST_F(RecipesTest, ALeaderThatWasSuspectCampaignsForANewStopToken) {
  CoordinatorOptions options = Member({ann_->address().ToString()});
  options.vote = VotePolicy::kNever;
  const auto member = Start("joe", std::move(options));
  Election joe(member.get(), "e", {.ttl = absl::Seconds(6)});
  ASSERT_TRUE(joe.Campaign().ok());
  const std::stop_token first = joe.stop_token();
  {
    const Silenced one(*ann_);
    const Silenced two(*bob_);
    const Silenced three(*eve_);
    ASSERT_TRUE(Eventually([&] { return first.stop_requested(); }));
  }
  ASSERT_TRUE(Eventually([&] {
    return joe.Campaign(LongWait()).ok() && !joe.stop_token().stop_requested();
  }));
  const std::stop_token second = joe.stop_token();
  EXPECT_TRUE(joe.Resign().ok());
  EXPECT_TRUE(second.stop_requested());
}

TEST_F(RecipesTest, PartiesBeginTogetherAndDoNotWaitForOneThatIsCutOff) {
  DoubleBarrier ann(ann_.get(), "round", "ann", 3);
  DoubleBarrier bob(bob_.get(), "round", "bob", 3);
  DoubleBarrier eve(eve_.get(), "round", "eve", 3, ShortTtl());
  auto first = std::async([&] { return ann.Enter(LongWait()); });
  {
    // What an earlier process of this party has left behind.
    const auto earlier =
        bob_->Lock("double-barrier/round/working", LongTtl(),
                   {.owner = "bob", .mode = LockMode::kShared});
    EXPECT_TRUE(absl::IsDeadlineExceeded(bob.Enter(Moment())));
  }
  auto second = std::async([&] { return bob.Enter(LongWait()); });
  ASSERT_TRUE(eve.Enter(LongWait()).ok());
  ASSERT_TRUE(first.get().ok());
  EXPECT_TRUE(absl::IsDeadlineExceeded(ann.Leave(Moment())));
  ASSERT_TRUE(second.get().ok());
  EXPECT_TRUE(absl::IsDeadlineExceeded(bob.Leave(Moment())));
  const Silenced silenced(*eve_);
  EXPECT_TRUE(ann.Leave(LongWait()).ok());
  EXPECT_TRUE(bob.Leave(LongWait()).ok());
}

TEST_F(RecipesTest, AnItemStaysWhenItsWorkerWritesToItAndLetsGo) {
  WorkQueue queue(ann_.get(), "q");
  ASSERT_TRUE(queue.Put("1", "all").ok());
  HeldLock item = queue.Claim().value();
  ASSERT_TRUE(item.SetValue("the rest").ok());
  ASSERT_TRUE(item.Release().ok());
  EXPECT_EQ(ann_->Get("queue/q/1").value().value, "the rest");
}

TEST_F(RecipesTest, EachItemIsFinishedOnceAlsoThatOfAWorkerThatIsCutOff) {
  WorkQueue queue(ann_.get(), "q");
  ASSERT_TRUE(WorkQueue(ann_.get(), "q/other").Put("1", "not ours").ok());
  std::vector<std::string> items;
  for (int i = 100; i < 200; ++i) {
    items.push_back(absl::StrCat(i));
    ASSERT_TRUE(queue.Put(items.back(), items.back()).ok());
  }
  HeldLock lost = WorkQueue(eve_.get(), "q", ShortTtl()).Claim().value();
  EXPECT_EQ(lost.value(), "100");
  EXPECT_TRUE(absl::IsAlreadyExists(queue.Put("100", "again")));
  EXPECT_TRUE(absl::IsAlreadyExists(queue.Put("101", "again")));
  Seen<std::string> done;
  const auto work = [&](std::stop_token stop, Coordinator* member) {
    while (true) {
      absl::StatusOr<HeldLock> item =
          WorkQueue(member, "q").Claim(LongWait(), stop);
      if (!item.ok()) return;
      if (WorkQueue::Finish(*item).ok()) done.Add(std::string(item->value()));
    }
  };
  {
    const Silenced silenced(*eve_);
    const std::jthread one(work, ann_.get());
    const std::jthread other(work, bob_.get());
    ASSERT_TRUE(Eventually([&] { return done.all().size() >= items.size(); }));
  }
  EXPECT_THAT(done.all(), testing::UnorderedElementsAreArray(items));
  EXPECT_FALSE(WorkQueue::Finish(lost).ok());
  EXPECT_TRUE(absl::IsDeadlineExceeded(queue.Claim(Moment()).status()));
}

}  // namespace
}  // namespace cachalot
