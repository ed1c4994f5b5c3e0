// Calm trials, and the judges that compare a node's words with its state.

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <variant>

#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/calm/repetitions.h"
#include "sim/judge/exact_leases.h"
#include "sim/judge/true_reports.h"
#include "sim/run/plan.h"
#include "sim/run/runner.h"

namespace cachalot::sim {
namespace {

using testing::HasSubstr;

// Its violation; empty if it has none.
std::string RunCalm(uint64_t seed, const std::function<void(Plan&)>& change,
                    const RunOptions& options = {}) {
  ChoiceSource choices(seed);
  Plan plan = Plan::ForCalmTrial(&choices);
  change(plan);
  return RunPlan(plan, &choices, options)
      .violation.value_or(Violation())
      .sentence;
}

TEST(CalmTest, EveryWorldMeetsItsBounds) {
  for (uint8_t world = 0; CalmWorld{world} <= CalmWorld::kFounders; ++world) {
    ChoiceSource choices(2);
    const RunResult result =
        RunPlan(Plan::ForCalmTrial(&choices, CalmWorld{world}), &choices, {});
    EXPECT_EQ(result.violation.value_or(Violation()).sentence, "");
  }
}

TEST(AmbushTest, AFaultStrikesAJointConfiguration) {
  struct Strikes : Watcher {
    void Intervened(const World& world, HostId host,
                    absl::string_view what) override {
      if (what == "is paused" &&
          world.node(host)->consensus().configuration().IsJoint())
        ++count;
    }
    int count = 0;
  } strikes;
  const auto only_ambush = [](Plan& plan) {
    plan.trial = {};
    plan.quiet = absl::Milliseconds(2500);
    plan.harm = absl::Seconds(2);
    plan.nemesis.weights[static_cast<size_t>(Fault::kPause)] = 1;
    plan.nemesis.fault_interval = absl::Hours(1);
    plan.nemesis.ambushes = Rate::Percent(100);
  };
  for (uint64_t seed = 1; seed <= 100 && strikes.count == 0; ++seed)
    EXPECT_EQ(RunCalm(seed, only_ambush, {.watchers = {&strikes}}), "");
  EXPECT_GT(strikes.count, 0);
}

TEST(CalmTest, SlowAnswersAreCaught) {
  const auto slow_down = [](Plan& plan) {
    plan.agents.latency = {absl::Milliseconds(15), absl::Milliseconds(15)};
  };
  EXPECT_THAT(RunCalm(1, slow_down), HasSubstr("calm episode"));
}

TEST(CalmTest, NeedlessMessagesAreCaught) {
  const auto double_the_heartbeats = [](Plan& plan) {
    for (HostOptions& host : plan.hosts)
      host.node.consensus.heartbeat_interval /= 2;
  };
  EXPECT_THAT(RunCalm(1, double_the_heartbeats), HasSubstr("frames of"));
}

// Shows a correct run to a `Checker`, with changed actions and without the
// observations of type `Hidden`.
template <typename Checker, typename Hidden = Kicked>
class Forger : public Watcher {
 public:
  std::string FindViolation(std::function<void(Action&)> forge) {
    forge_ = std::move(forge);
    EXPECT_EQ(RunCalm(1, [](Plan&) {}, {.watchers = {this}}), "");
    return judge_.violations().empty() ? "" : judge_.violations()[0].sentence;
  }

  void Started(const World& world, HostId host) override {
    checker_.Started(world, host);
  }
  void Observed(const World& world, HostId host,
                const Observation& observation) override {
    if (!std::holds_alternative<Hidden>(observation))
      checker_.Observed(world, host, observation);
  }
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override {
    Actions forged = actions;
    for (Action& action : forged) forge_(action);
    checker_.Stepped(world, host, event, forged);
  }

 private:
  std::function<void(Action&)> forge_;
  Judge judge_{JudgeOptions()};
  Checker checker_{&judge_};
};

TEST(ExactLeasesTest, OneNanosecondMoreIsCaught) {
  const auto lengthen = [](Action& action) {
    if (auto* it = std::get_if<AnswerRequest>(&action))
      it->answer.lease_end = it->answer.lease_end + absl::Nanoseconds(1);
  };
  EXPECT_THAT(Forger<ExactLeases>().FindViolation(lengthen),
              HasSubstr("cannot end at"));
}

TEST(ExactLeasesTest, AMissingWarningIsCaught) {
  const auto reassure = [](Action& action) {
    auto* const notice = std::get_if<NotifyHolder>(&action);
    if (notice != nullptr && notice->belief == Belief::kSuspect)
      notice->belief = Belief::kHeld;
  };
  EXPECT_THAT(Forger<ExactLeases>().FindViolation(reassure),
              HasSubstr("wrongly told"));
}

TEST(TrueReportsTest, AnUnreportedChangeOfVotersIsCaught) {
  Forger<TrueReports, VotersChanged> forger;
  EXPECT_THAT(forger.FindViolation([](Action&) {}), HasSubstr("the voters"));
}

TEST(RepetitionsTest, ANodeThatRepeatsItsActionsIsCaught) {
  struct Echo : Watcher {
    void Stepped(const World& world, HostId host, const Event&,
                 const Actions& actions) override {
      for (int copy = 0; copy < 7 && !is_caught; ++copy)
        is_caught = repetitions.Check(world, host, actions).has_value();
    }
    Repetitions repetitions;
    bool is_caught = false;
  } echo;
  EXPECT_EQ(RunCalm(1, [](Plan&) {}, {.watchers = {&echo}}), "");
  EXPECT_TRUE(echo.is_caught);
}

}  // namespace
}  // namespace cachalot::sim
