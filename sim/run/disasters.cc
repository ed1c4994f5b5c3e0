#include "sim/run/disasters.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/container/btree_set.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "engine/node/node.h"
#include "sim/judge/continuity.h"
#include "sim/world/chance.h"
#include "sim/world/world.h"

namespace cachalot::sim {
namespace {

class DisasterTrial {
 public:
  DisasterTrial(const Plan& plan, ChoiceSource* choices,
                const RunOptions& options)
      : world_(plan.world, choices, options.trace),
        chance_(choices, "disaster") {
    world_.AddWatcher(&judge_);
    for (Watcher* watcher : options.watchers)
      world_.AddWatcher(watcher, /*listens=*/true);
    for (const HostOptions& host : plan.hosts) {
      (2 * members_.size() < plan.hosts.size() ? members_ : spares_)
          .push_back(world_.AddHost(host));
    }
  }

  RunResult Run(Disaster disaster);

 private:
  using Hosts = std::vector<HostId>;

  static constexpr char kKey[] = "offset";
  // Longer than a session, and than a member waits for its leader.
  static constexpr absl::Duration kOutage = absl::Seconds(13);

  void BringBackLostMachines();
  void CloneDisks();
  void RevertDisks();
  void MoveAMachine();

  void Configure(const Hosts& hosts, const Hosts& seeds);
  void Bootstrap(const Hosts& hosts);
  void Isolate(const Hosts& hosts);
  void Recover(HostId host);
  // Both wait for the lock. Store() returns its new value.
  std::string Store(HostId host);
  void DemandValue(const Hosts& hosts, const std::string& value);
  Answer Lock(HostId host);
  Answer Ask(HostId host, Request request);
  ClusterId ClusterAt(HostId host) const {
    return world_.node(host)->identity().cluster;
  }
  bool Toss() { return chance_.Happens(Rate::Percent(50)); }
  void Wait(absl::Duration time);
  void Await(const std::string& what, absl::FunctionRef<bool()> is_so);
  void Demand(bool is_so, HostId host, const std::string& complaint) {
    if (!is_so) judge_.Complain(world_, host, complaint);
  }

  World world_;
  Continuity judge_;
  Chance chance_;
  Hosts members_;
  Hosts spares_;
  std::map<RequestId, Answer> answers_;
  uint64_t grants_ = 0;
};

RunResult DisasterTrial::Run(Disaster disaster) {
  Bootstrap(members_);
  world_.fault_counts().AddAll(Fault::kMistake);
  switch (disaster) {
    case Disaster::kLostMachinesReturn:
      BringBackLostMachines();
      break;
    case Disaster::kClonedDisks:
      CloneDisks();
      break;
    case Disaster::kRevertedDisks:
      RevertDisks();
      break;
    case Disaster::kMovedMachine:
      MoveAMachine();
      break;
  }
  RunResult result;
  result.violation = judge_.violation();
  result.steps = world_.steps();
  result.simulated = world_.now() - RealInstant();
  result.hash = world_.hash();
  result.grants = grants_;
  result.network = world_.network().counters();
  result.faults = world_.fault_counts();
  return result;
}

// --- The disasters -----------------------------------------------------------

void DisasterTrial::BringBackLostMachines() {
  enum class Absence : uint8_t { kPowerFailure, kPause, kPartition };
  const auto absence = static_cast<Absence>(chance_.Below(3));
  Store(members_[0]);
  Wait(absl::Seconds(1));
  Hosts lost = members_;
  // Of two members, the founder has the only vote.
  if (lost.size() > 2) chance_.Shuffle(lost);
  const HostId survivor = lost.back();
  lost.pop_back();
  if (absence == Absence::kPartition) Isolate(lost);
  for (const HostId host : lost) {
    if (absence == Absence::kPowerFailure) world_.Crash(host);
    if (absence == Absence::kPause) world_.Pause(host);
  }
  judge_.NoteDeclaredLost(ClusterAt(survivor));
  Recover(survivor);
  Configure(spares_, {survivor});
  for (const HostId host : spares_) world_.Start(host);
  std::string value = Store(spares_[0]);
  for (uint64_t again = chance_.Below(3); again > 0; --again) {
    Wait(absl::Seconds(6));
    judge_.NoteDeclaredLost(ClusterAt(survivor));
    for (const HostId host : spares_) world_.Crash(host);
    Recover(survivor);
    value = Store(survivor);
    for (const HostId host : spares_) world_.Start(host);
    DemandValue(spares_, value);
  }
  Isolate({});
  // A cluster behind a partition has never stopped serving.
  if (absence == Absence::kPartition) Wait(kOutage);
  judge_.ExpectOneCluster();
  // The successor is slower to answer than the lost members are to elect.
  world_.SlowDown(survivor,
                  {absl::ZeroDuration(), absl::Milliseconds(Toss() ? 1 : 400)});
  for (const HostId host : lost) {
    if (absence == Absence::kPowerFailure) world_.Start(host);
    if (absence == Absence::kPause) world_.Resume(host);
  }
  DemandValue(lost, value);
  DemandValue(spares_, value);
}

void DisasterTrial::CloneDisks() {
  std::string value = Store(members_[0]);
  Wait(chance_.Between(absl::ZeroDuration(), absl::Seconds(3)));
  Hosts originals = members_;
  chance_.Shuffle(originals);
  Hosts clones = spares_;
  if (Toss()) clones.resize(1 + chance_.Below(clones.size()));
  for (size_t i = 0; i < clones.size(); ++i) {
    judge_.NoteClone(clones[i]);
    world_.ReplaceDisk(clones[i], world_.disk(originals[i]).contents());
    // The other clones will find this one stale, so it takes a new id.
    if (i == 0 && Toss()) value = Store(members_[0]);
  }
  if (Toss()) value = Store(members_[0]);
  const bool has_firewall = chance_.Happens(Rate::Percent(70));
  if (has_firewall) Isolate(clones);
  Configure(clones, clones);
  for (const HostId host : clones) world_.Start(host);
  Wait(chance_.Between(absl::ZeroDuration(), kOutage));
  for (const HostId host : has_firewall&& Toss() ? clones : Hosts()) {
    world_.Crash(host);
    // It may have forgotten the addresses of the originals, and never meet
    // them.
    Configure({host}, members_);
    world_.Start(host);
    Wait(absl::Seconds(4));
  }
  // The operator rehearses a recovery.
  if (has_firewall &&
      world_.node(clones[0])->FindRecovery() == Recovery::kPossible && Toss())
    Recover(clones[0]);
  Isolate({});
  Wait(2 * kOutage);
  DemandValue(members_, value);
  const bool is_reported = absl::c_any_of(members_, [this](HostId host) {
    return !world_.node(host)->Diagnose().duplicates.empty();
  });
  for (size_t i = 0; i < clones.size(); ++i) {
    Demand(is_reported ||
               world_.node(clones[i])->id() != world_.node(originals[i])->id(),
           originals[i], "nobody reports its clone");
  }
}

void DisasterTrial::RevertDisks() {
  judge_.ExpectOneCluster();
  // The first set of disks is empty.
  std::vector<std::map<HostId, SavedState>> copies(1);
  for (uint64_t starts = 3 + chance_.Below(3); starts > 0; --starts) {
    Store(chance_.Pick(members_));
    Wait(absl::Seconds(1));
    copies.emplace_back();
    for (const HostId host : members_) {
      world_.Crash(host);
      copies.back()[host] = world_.disk(host).contents();
    }
    Wait(absl::Seconds(2));
    std::map<HostId, SavedState>& disks = copies[chance_.Below(copies.size())];
    for (const HostId host : members_) {
      world_.ReplaceDisk(host, disks[host]);
      world_.Start(host);
    }
  }
  DemandValue(members_, Store(members_[0]));
}

void DisasterTrial::MoveAMachine() {
  spares_.resize(1 + chance_.Below(spares_.size()));
  Bootstrap(spares_);
  if (Toss()) std::swap(members_, spares_);
  const std::string first = Store(members_[0]);
  const std::string second = Store(spares_[0]);
  Wait(absl::Seconds(1));
  const HostId moved = chance_.Pick(members_);
  // The others may be down when it starts with its new seeds.
  const Hosts stopped = Toss() ? members_ : Hosts{moved};
  for (const HostId host : stopped) world_.Crash(host);
  Configure({moved}, spares_);
  world_.Start(moved);
  Wait(chance_.Between(absl::ZeroDuration(), 2 * kOutage));
  for (const HostId host : stopped) {
    if (host != moved) world_.Start(host);
  }
  Wait(kOutage);
  DemandValue(members_, first);
  DemandValue(spares_, second);
  for (const HostId host : {members_[0], spares_[0]})
    Demand(world_.node(host)->ListDissolutionTargets().size() == 1, host,
           "does not report the other cluster");
  const bool keeps_first = Toss();
  const HostId ending = keeps_first ? spares_[0] : moved;
  judge_.NoteDissolution(ClusterAt(ending));
  world_.Dissolve(ending, ClusterAt(keeps_first ? moved : spares_[0]));
  Wait(DissolutionOrdered::Timeout());
  judge_.ExpectOneCluster();
  for (const Hosts& hosts : {members_, spares_})
    DemandValue(hosts, keeps_first ? first : second);
}

// --- What the operator does --------------------------------------------------

void DisasterTrial::Configure(const Hosts& hosts, const Hosts& seeds) {
  for (const HostId host : hosts) {
    std::vector<Address>& addresses = world_.node_options(host).seeds;
    addresses.clear();
    for (const HostId seed : seeds) {
      if (seed != host) addresses.push_back(HostAddress(seed));
    }
  }
}

void DisasterTrial::Bootstrap(const Hosts& hosts) {
  Configure(hosts, hosts);
  for (const HostId host : hosts) {
    world_.node_options(host).founders = {HostName(hosts[0])};
    world_.Start(host);
  }
  // Each member gets its vote, and stores the addresses of the others.
  Wait(kOutage);
}

void DisasterTrial::Isolate(const Hosts& hosts) {
  absl::btree_set<Address> side;
  for (const HostId host : hosts) side.insert(HostAddress(host));
  world_.network().Partition(world_.now(), std::move(side));
}

void DisasterTrial::Recover(HostId host) {
  Await("the loss of the quorum", [&] {
    return world_.node(host)->FindRecovery() == Recovery::kPossible;
  });
  world_.Recover(host);
  Await("a recovery", [&] { return !world_.IsRecovering(host); });
}

std::string DisasterTrial::Store(HostId host) {
  const FencingToken token = Lock(host).token;
  std::string value = absl::StrCat("value ", grants_);
  const Answer answer =
      Ask(host, SetValueRequest{kKey, token, value, /*stays=*/true});
  Demand(answer.outcome == Outcome::kOk, host, "cannot store a value");
  judge_.NoteStoredValue(ClusterAt(host));
  Ask(host, ReleaseRequest{kKey, token});
  return value;
}

// It reads as a client does, so a file of orphans does not count.
void DisasterTrial::DemandValue(const Hosts& hosts, const std::string& value) {
  for (const HostId host : hosts) {
    const Answer answer = Lock(host);
    Demand(answer.values == std::vector{value}, host,
           "the last value is no longer in service");
    Ask(host, ReleaseRequest{kKey, answer.token});
  }
}

Answer DisasterTrial::Lock(HostId host) {
  Answer answer = Ask(host, AcquireRequest{.key = kKey,
                                           .ttl = absl::Seconds(10),
                                           .wait = absl::Seconds(80)});
  Demand(answer.outcome == Outcome::kOk, host,
         "grants no lock: " + answer.text);
  ++grants_;
  return answer;
}

Answer DisasterTrial::Ask(HostId host, Request request) {
  const RequestId id = world_.Submit(host, std::move(request));
  Await("an answer", [&] { return answers_.contains(id); });
  return answers_[id];
}

void DisasterTrial::Wait(absl::Duration time) {
  const RealInstant end = world_.now() + time;
  while (!judge_.violation().has_value()) {
    if (world_.NextDue() > end) return world_.PassTime(end);
    world_.RunNext();
    for (const Notice& notice : world_.TakeNotices()) {
      if (const auto* const reply = std::get_if<AnswerRequest>(&notice.what))
        answers_[reply->request] = reply->answer;
    }
  }
}

void DisasterTrial::Await(const std::string& what,
                          absl::FunctionRef<bool()> is_so) {
  const RealInstant end = world_.now() + absl::Seconds(90);
  while (!judge_.violation().has_value() && !is_so()) {
    Demand(world_.now() < end, members_[0],
           "the operator has waited 90s for " + what);
    Wait(absl::Milliseconds(20));
  }
}

}  // namespace

RunResult RunDisaster(const Plan& plan, ChoiceSource* choices,
                      const RunOptions& options) {
  RunResult result = DisasterTrial(plan, choices, options).Run(*plan.disaster);
  result.seed = plan.seed;
  if (choices->records()) result.choices = choices->TakeLog();
  return result;
}

}  // namespace cachalot::sim
