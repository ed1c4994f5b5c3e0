#include "sim/run/large_world.h"

#include <algorithm>
#include <set>
#include <utility>
#include <variant>

#include "absl/container/btree_set.h"
#include "absl/strings/str_cat.h"
#include "sim/agents/client_world.h"
#include "sim/clients/lock_workload.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/judge/convergence.h"
#include "sim/world/chance.h"
#include "sim/world/world.h"

namespace cachalot::sim {
namespace {

constexpr uint64_t kFounders = 3;
constexpr uint64_t kHostsWithClients = 10;
constexpr absl::Duration kFaultTime = absl::Seconds(10);
constexpr absl::Duration kSettleMax = absl::Seconds(60);
constexpr absl::Duration kSettleInterval = absl::Milliseconds(100);

class LargeWorld : private Workload {
 public:
  LargeWorld(uint64_t members, uint64_t seed)
      : choices_(seed),
        chance_(&choices_, "large-world"),
        world_({}, &choices_),
        // A node's invariants cost in proportion to the members.
        judge_({.one_birth = true, .invariants_every = 16 * members}),
        workload_({.clients_per_host = 1, .keys = 4}, &choices_, &judge_) {
    world_.AddWatcher(&judge_);
    simulation_.Add(this);
    world_.set_gateway(&clients_);
    for (uint64_t i = 1; i <= members; ++i) {
      HostOptions host;
      host.node.bootstrap = i == 1;
      for (uint64_t seed_host = 1; seed_host <= kFounders; ++seed_host) {
        if (seed_host != i)
          host.node.seeds.push_back(HostAddress(HostId(seed_host)));
      }
      world_.AddHost(std::move(host));
    }
  }

  LargeWorldResult Run() {
    Stage("join", [this] {
      world_.Start(HostId(1));
      simulation_.Wait(absl::Seconds(3));
      StartTheRest();
    });
    Stage("one crash", [this] { Crash(Pick(1)); });
    Stage("30 % crash", [this] { Crash(Pick(Percent(30))); });
    Stage("restart", [this] { StartTheRest(); });
    Stage("churn", [this] { Churn(); });
    Stage("5 % slow", [this] { SlowDown(); }, /*may_misjudge=*/true);
    Stage("30 % cut off", [this] { Partition(); });
    if (const Complaint complaint = workload_.Check()) Fail(*complaint);
    if (!judge_.violations().empty())
      result_.violation = judge_.violations().front();
    result_.grants = judge_.grants();
    result_.steps = world_.steps();
    result_.hash = world_.hash();
    return result_;
  }

 private:
  template <typename Harm>
  void Stage(const char* name, const Harm& harm, bool may_misjudge = false) {
    if (!judge_.violations().empty()) return;
    falsely_failed_.clear();
    harm();
    const RealInstant healed = world_.now();
    std::string unsettled;
    while (judge_.violations().empty() &&
           !(unsettled = FindDisagreement(world_)).empty()) {
      if (world_.now() - healed >= kSettleMax)
        Fail(absl::StrCat("after ", name, ", ", unsettled));
      simulation_.Wait(kSettleInterval);
    }
    const absl::Duration settled_after = world_.now() - healed;
    const uint64_t grants = judge_.grants();
    while (judge_.violations().empty() && judge_.grants() == grants) {
      if (world_.now() - healed >= 2 * kSettleMax)
        Fail(absl::StrCat("after ", name, ", no lock is granted"));
      simulation_.Wait(kSettleInterval);
    }
    result_.stages.push_back({name, settled_after, falsely_failed_.size()});
    if (!may_misjudge && !falsely_failed_.empty()) {
      Fail(absl::StrCat("during ", name, ", ",
                        HostName(*falsely_failed_.begin()),
                        " was called failed while it was healthy"));
    }
    harmed_.clear();
  }

  void StartTheRest() {
    for (const HostId host : world_.hosts()) {
      if (world_.node(host) != nullptr) continue;
      world_.Start(host);
      simulation_.Wait(absl::Milliseconds(2));
    }
  }

  void Crash(const std::vector<HostId>& hosts) {
    for (const HostId host : hosts) world_.Crash(host);
  }

  // Twice a second one member leaves or crashes, and the last one returns.
  void Churn() {
    const RealInstant end = world_.now() + kFaultTime;
    while (world_.now() < end && judge_.violations().empty()) {
      const HostId host = Pick(1, /*voters_max=*/0).front();
      if (chance_.Happens(Rate::Percent(50))) {
        world_.Crash(host);
      } else {
        world_.Leave(host);
      }
      simulation_.Wait(absl::Milliseconds(500));
      StartTheRest();
    }
  }

  void SlowDown() {
    for (const HostId host : Pick(Percent(5))) {
      harmed_.insert(host);
      world_.SlowDown(host, {absl::Milliseconds(100), absl::Seconds(2)});
    }
    simulation_.Wait(kFaultTime);
    for (const HostId host : harmed_) world_.SpeedUp(host);
  }

  void Partition() {
    absl::btree_set<Address> side;
    for (const HostId host : Pick(Percent(30))) {
      harmed_.insert(host);
      side.insert(HostAddress(host));
    }
    world_.network().Partition(world_.now(), std::move(side));
    simulation_.Wait(kFaultTime);
    world_.network().Partition(world_.now(), {});
  }

  uint64_t Percent(uint64_t percent) const {
    return world_.host_count() * percent / 100;
  }

  // Random running machines. Few of them vote, so that the quorum survives, and
  // the first, which is a seed of all, is not among them.
  std::vector<HostId> Pick(uint64_t count, uint64_t voters_max = 1) {
    const Configuration& configuration =
        judge_.configuration(judge_.clusters().front());
    std::vector<HostId> hosts;
    for (const HostId host : world_.hosts()) {
      if (host != HostId(1) && world_.node(host) != nullptr)
        hosts.push_back(host);
    }
    chance_.Shuffle(hosts);
    uint64_t voters = 0;
    for (const Survival::Voter& voter :
         world_.node(HostId(1))->FindSurvival().voters) {
      if (!voter.is_alive) ++voters;
    }
    if (configuration.voters.size() < 3) voters_max = 0;
    std::vector<HostId> picked;
    for (const HostId host : hosts) {
      if (picked.size() == count) break;
      if (!configuration.Contains(world_.node(host)->id()) ||
          ++voters <= voters_max)
        picked.push_back(host);
    }
    return picked;
  }

  void Fail(std::string sentence) {
    judge_.Complain(world_, HostId(1), std::move(sentence));
  }

  // Only the first machines have programs, and so Custodians.
  RealInstant NextDue() const override {
    return std::min(workload_.NextDue(), clients_.NextDue());
  }
  void RunNext(World& world) override {
    workload_.NextDue() <= world.now() ? workload_.RunNext(world)
                                       : clients_.RunNext(world);
  }
  void Started(const World& world, HostId host) override {
    if (host.value() > kHostsWithClients) return;
    workload_.Started(world, host);
    clients_.Started(world, host);
  }
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override {
    if (host.value() > kHostsWithClients) return;
    workload_.Stepped(world, host, event, actions);
    clients_.Stepped(world, host, event, actions);
  }
  void Stopping(const World& world, HostId host) override {
    workload_.Stopping(world, host);
    clients_.Stopping(world, host);
  }
  bool DefersLeave(const World& world, HostId host,
                   const LeaveRequested& how) override {
    return clients_.DefersLeave(world, host, how);
  }
  void Observed(const World& world, HostId host,
                const Observation& observation) override {
    const auto* const change = std::get_if<MemberChanged>(&observation);
    if (change == nullptr || change->state != MemberState::kFailed) return;
    const HostId accused = world.HostAt(change->address).value();
    if (harmed_.contains(host) || harmed_.contains(accused)) return;
    const Node* const node = world.node(accused);
    if (node != nullptr && node->id() == change->id)
      falsely_failed_.insert(accused);
  }

  ChoiceSource choices_;
  Chance chance_;
  World world_;
  Judge judge_;
  LockWorkload workload_;
  ClientWorld clients_{{}, &choices_, &judge_, &workload_};
  Simulation simulation_{&world_, &judge_};
  std::set<HostId> harmed_;          // slow or cut off in this stage
  std::set<HostId> falsely_failed_;  // in this stage
  LargeWorldResult result_;
};

}  // namespace

LargeWorldResult RunLargeWorld(uint64_t members, uint64_t seed) {
  return LargeWorld(members, seed).Run();
}

}  // namespace cachalot::sim
