// The library's judge of how a holder and its member end, and of the calls that
// must outlast an outage.

#include <algorithm>
#include <array>
#include <optional>
#include <stop_token>
#include <utility>

#include "cachalot/election.h"
#include "tests/tools/simulation/helpers.h"

namespace cachalot {
namespace {

// Works in steps that fit into the validity that it has read before each.
class StepJudge {
 public:
  explicit StepJudge(Simulation& sim) : sim_(sim) {}

  void Work(const HeldLock& lock) {
    while (lock.remaining() > absl::Seconds(3) && sim_.Now() < until_) {
      last_ = lock.token();
      sim_.Sleep(2s);
      ++steps;
      if (last_ != lock.token()) sim_.Fail("a step ran under the next holder");
    }
  }

  int steps = 0;

 private:
  Simulation& sim_;
  const absl::Time until_ = sim_.Now() + absl::Seconds(40);
  FencingToken last_;
};

TEST(SimulatedEndTest, NoEndPassesALockOnDuringAStep) {
  using End = absl::Status (*)(Coordinator&);
  constexpr std::array<End, 4> kEnds = {
      [](Coordinator& own) { return own.Shutdown(); },
      [](Coordinator& own) { return own.Close(); },
      [](Coordinator& own) { return own.Leave(); },
      [](Coordinator& own) { return own.Drain(100ms); }};
  SimulationOptions options = WithoutFaults();
  options.machines = 5;
  options.seeds = 2 * kEnds.size();
  ExpectPasses(options, [&](Simulation& sim) {
    StepJudge judge(sim);
    bool has_ended = false;
    sim.Run([&](Coordinator& cluster, const std::stop_token& shutdown) {
      // An end waits for the work, so the work must not wait for this task.
      std::optional<Simulation::Task> end;
      const auto work = [&](const HeldLock& lock) {
        Simulation::Task steps = sim.Start([&] { judge.Work(lock); });
        if (std::exchange(has_ended, true)) return;
        sim.Sleep(100ms);
        end.emplace(sim.Start(
            [&] { kEnds[sim.seed() % kEnds.size()](cluster).IgnoreError(); }));
        steps.Join();
      };
      const LockOptions kept = {.stop = shutdown, .renew = true};
      if (sim.seed() <= kEnds.size()) {
        const absl::StatusOr<HeldLock> lock = cluster.Lock("key", 15s, kept);
        if (lock.ok()) work(*lock);
      } else {
        cluster.RunUnderLock("key", kept, work).IgnoreError();
      }
    });
    EXPECT_TRUE(has_ended);
    EXPECT_GT(judge.steps, 2);
  });
}

TEST(SimulatedEndTest, WorkThatAnotherHolderHasOverlappedDoesNotSucceed) {
  int overlaps = 0;
  ExpectPasses({.seeds = 12}, [&](Simulation& sim) {
    FencingToken last;
    sim.Run([&](Coordinator& cluster, const std::stop_token& shutdown) {
      while (!shutdown.stop_requested()) {
        bool is_overlapped = false;
        const absl::Status result = cluster.RunUnderLock(
            "key", 2s, {.stop = shutdown}, [&](const HeldLock& lock) {
              last = std::max(last, lock.token());
              sim.Sleep(4s);
              is_overlapped = last > lock.token();
            });
        overlaps += is_overlapped ? 1 : 0;
        if (is_overlapped && result.ok()) sim.Fail("success after an overlap");
        if (!result.ok()) sim.Sleep(100ms);
      }
    });
  });
  EXPECT_GT(overlaps, 0);
}

// The outage outlasts a call's timeout of 5 s, but not the leadership.
SimulationOptions WithLongSessions() {
  SimulationOptions options = WithoutFaults();
  options.member.lease.session_ttl = absl::Seconds(60);
  return options;
}

TEST(SimulatedOutageTest, LeadGoesOnAfterACallOfItsWorkHasTimedOut) {
  ExpectPasses(WithLongSessions(), [](Simulation& sim) {
    sim.Run([&](Coordinator& cluster, const std::stop_token& shutdown) {
      if (sim.machine() != 1) return;
      Election election(&cluster, "leader", {.ttl = 60s});
      int terms = 0;
      const auto work = [&](const HeldLock&, const std::stop_token& stop) {
        if (++terms > 1) return absl::UnavailableError("its own database");
        sim.Partition({1});
        absl::Status proclaimed = election.Proclaim("here");
        EXPECT_FALSE(proclaimed.ok() || stop.stop_requested());
        sim.Heal();
        return proclaimed;
      };
      EXPECT_EQ(election.Lead(work, shutdown),
                absl::UnavailableError("its own database"));
    });
  });
}

TEST(SimulatedOutageTest, AWatchOutlastsAnOutageThatItBeginsIn) {
  ExpectPasses(WithoutFaults(), [](Simulation& sim) {
    sim.Run([&](Coordinator& cluster, const std::stop_token&) {
      if (sim.machine() != 1) return;
      sim.Partition({1});
      sim.Sleep(5s);
      EXPECT_TRUE(
          absl::IsUnavailable(cluster.Watch("key", {.wait = 7s}).status()));
      const Simulation::Task outage = sim.Start([&] {
        sim.Sleep(20s);
        sim.Heal();
      });
      EXPECT_EQ(cluster.Watch("key", {.wait = 40s}).status(), absl::OkStatus());
    });
  });
}

}  // namespace
}  // namespace cachalot
