#include "sim/agents/mishap_explorer.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/agents/client_world.h"
#include "sim/world/choices.h"

namespace cachalot::sim {

namespace {

// By the number of the message.
using Schedule = std::map<uint64_t, Mishap>;

constexpr char kContendedKey[] = "contended";
constexpr absl::Duration kStoryStep = absl::Milliseconds(100);
constexpr absl::Duration kStoryMax = absl::Seconds(90);
constexpr int kStepsUnderLock = 10;

// One run. All its other choices are the minimal ones.
class Story {
 public:
  Story(const MishapSearch& search, Schedule schedule)
      : schedule_(std::move(schedule)),
        choices_(ChoiceLog()),
        world_({}, &choices_),
        judge_({}),
        clients_({.has_agents = true}, &choices_, &judge_, nullptr) {
    world_.AddWatcher(&judge_);
    world_.AddWatcher(&clients_);
    world_.set_gateway(&clients_);
    StartCluster();
    const HostId one(1);
    const HostId two(2);
    actors_ = {{clients_.Launch({.role = search.role,
                                 .agents = {one, two},
                                 .home = one,
                                 .stops_within = absl::Hours(1)})},
               {clients_.Launch({.role = search.role,
                                 .agents = {two, one},
                                 .stops_within = absl::Hours(1)})}};
    clients_.set_misfortune([this](const Connections::Ends& ends) {
      const auto planned = schedule_.find(messages_++);
      if (planned == schedule_.end()) return Mishap::kNone;
      pending_.emplace_back(planned->second, ends);
      return planned->second;
    });
  }

  // Returns the violation.
  std::string Run() {
    const RealInstant end = world_.now() + kStoryMax;
    std::string leftover;
    do {
      leftover = "";
      for (Actor& actor : actors_) {
        if (!Play(actor)) leftover = Say("holder ", actor.id, " gets no turn");
      }
      RunFor(kStoryStep);
      for (const HostId host : world_.hosts()) {
        if (world_.node(host) == nullptr && restart_at_ <= world_.now()) {
          world_.Start(host);
        }
      }
      if (leftover.empty())
        leftover = clients_.FindLeftover(world_, /*with_late_copies=*/true);
    } while (judge_.violations().empty() && !leftover.empty() &&
             world_.now() < end);
    return judge_.violations().empty() ? leftover
                                       : judge_.violations().front().sentence;
  }

  uint64_t messages() const { return messages_; }

 private:
  struct Actor {
    ApplicationId id;
    int steps = 0;  // under the lock
  };

  void StartCluster() {
    for (uint64_t number = 1; number <= 3; ++number) {
      HostOptions host = {.keeps_disk = true, .keeps_memory = true};
      host.node.bootstrap = true;
      for (uint64_t other = 1; other <= 3; ++other) {
        host.node.founders.push_back(HostName(HostId(other)));
        if (other != number)
          host.node.seeds.push_back(HostAddress(HostId(other)));
      }
      world_.AddHost(std::move(host));
    }
    for (const HostId host : world_.hosts()) world_.Start(host);
    RunFor(absl::Seconds(1));
  }

  // Returns whether the actor has finished.
  bool Play(Actor& actor) {
    Application* const application = clients_.Find(actor.id);
    if (application == nullptr) return true;
    if (application->IsPaused(world_) || application->is_acquiring()) {
      return false;
    }
    if (application->grants() == 0) {
      application->Acquire(world_, {.key = kContendedKey,
                                    .ttl = absl::Seconds(3),
                                    .wait = absl::Seconds(20)});
      return false;
    }
    if (application->held().empty()) return true;
    const FencingToken token = application->held().begin()->first;
    if (++actor.steps <= 2) application->Write(world_, token, kContendedKey);
    if (actor.steps == kStepsUnderLock) application->Release(world_, token);
    return false;
  }

  void RunFor(absl::Duration time) {
    const RealInstant end = world_.now() + time;
    while (judge_.violations().empty()) {
      const RealInstant due = std::min(world_.NextDue(), clients_.NextDue());
      if (due > end) return world_.PassTime(end);
      if (due == world_.NextDue()) {
        world_.RunNext();
        world_.TakeNotices();
      } else {
        world_.PassTime(std::max(due, world_.now()));
        clients_.RunNext(world_);
      }
      for (const auto& [mishap, ends] : std::exchange(pending_, {})) {
        CarryOut(mishap, ends);
      }
    }
  }

  void CarryOut(Mishap mishap, const Connections::Ends& ends) {
    Application* const application = clients_.Find(ends.application);
    if (mishap == Mishap::kClientDies && application != nullptr) {
      clients_.Kill(world_, ends.application);
    } else if (mishap == Mishap::kClientPauses && application != nullptr) {
      application->Pause(world_.now() + absl::Seconds(4));
    } else if (world_.node(ends.host) == nullptr) {
      return;
    } else if (mishap == Mishap::kAgentCrashes) {
      world_.Crash(ends.host);
      restart_at_ = world_.now() + absl::Seconds(1);
    } else if (mishap == Mishap::kAgentLeaves) {
      world_.Leave(ends.host);
    } else if (mishap == Mishap::kRevocation) {
      world_.Submit(ends.host,
                    RevokeRequest{.key = kContendedKey, .reason = "explored"});
    }
  }

  Schedule schedule_;
  ChoiceSource choices_;
  World world_;
  Judge judge_;
  ClientWorld clients_;
  std::vector<Actor> actors_;
  uint64_t messages_ = 0;
  std::vector<std::pair<Mishap, Connections::Ends>> pending_;
  RealInstant restart_at_;
};

std::string Describe(const Schedule& schedule) {
  std::string text;
  for (const auto& [message, mishap] : schedule) {
    absl::StrAppend(&text, "; ", MishapName(mishap), " at message ", message);
  }
  return text;
}

}  // namespace

MishapFindings ExploreMishaps(const MishapSearch& search) {
  constexpr auto kKinds = static_cast<uint64_t>(kLastMishap);
  MishapFindings findings;
  std::vector<Schedule> open = {{}};
  while (!open.empty()) {
    const Schedule schedule = std::move(open.back());
    open.pop_back();
    Story story(search, schedule);
    const std::string violation = story.Run();
    ++findings.runs;
    if (!violation.empty()) {
      findings.violation = violation + Describe(schedule);
      break;
    }
    if (std::cmp_equal(schedule.size(), search.mishaps)) continue;
    const uint64_t first = schedule.empty() ? 0 : schedule.rbegin()->first + 1;
    for (uint64_t i = first * kKinds; i < story.messages() * kKinds; ++i) {
      if (schedule.empty() && i % search.shards != search.shard) continue;
      open.emplace_back(schedule)[i / kKinds] =
          static_cast<Mishap>(1 + i % kKinds);
    }
  }
  return findings;
}

}  // namespace cachalot::sim
