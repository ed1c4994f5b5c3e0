#include "sim/run/disasters.h"

#include <cstddef>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/container/btree_set.h"
#include "absl/strings/str_cat.h"
#include "engine/node/node.h"
#include "engine/types/action.h"
#include "engine/types/address.h"
#include "engine/types/event.h"
#include "engine/types/saved_state.h"
#include "sim/world/fault.h"

namespace cachalot::sim {

DisasterTrial::DisasterTrial(Disaster disaster, ChoiceSource* choices,
                             Simulation* simulation, Continuity* judge)
    : disaster_(disaster),
      simulation_(*simulation),
      world_(simulation->world()),
      judge_(*judge),
      chance_(choices, "disaster") {
  for (const HostId host : world_.hosts())
    (2 * members_.size() < world_.host_count() ? members_ : spares_)
        .push_back(host);
}

void DisasterTrial::Hear(World& /*world*/, const Notice& notice) {
  if (const auto* const reply = std::get_if<AnswerRequest>(&notice.what))
    answers_[reply->request] = reply->answer;
}

void DisasterTrial::Start(Simulation& /*simulation*/) {
  simulation_.set_subject("the operator");
  Bootstrap(members_);
  world_.fault_counts().AddAll(Fault::kMistake);
  switch (disaster_) {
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
    case Disaster::kMissingVolumes:
      StartWithoutVolumes();
      break;
  }
}

// --- The disasters -----------------------------------------------------------

void DisasterTrial::BringBackLostMachines() {
  enum class Absence : uint8_t { kPowerFailure, kPause, kPartition };
  const auto absence = static_cast<Absence>(chance_.Below(3));
  Store(members_[0]);
  simulation_.Wait(absl::Seconds(1));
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
    simulation_.Wait(absl::Seconds(6));
    judge_.NoteDeclaredLost(ClusterAt(survivor));
    for (const HostId host : spares_) world_.Crash(host);
    Recover(survivor);
    value = Store(survivor);
    for (const HostId host : spares_) world_.Start(host);
    DemandValue(spares_, value);
  }
  Isolate({});
  // A cluster behind a partition has never stopped serving.
  if (absence == Absence::kPartition) simulation_.Wait(kOutage);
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
  simulation_.Wait(chance_.Between(absl::ZeroDuration(), absl::Seconds(3)));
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
  simulation_.Wait(chance_.Between(absl::ZeroDuration(), kOutage));
  for (const HostId host : has_firewall&& Toss() ? clones : Hosts()) {
    world_.Crash(host);
    // It may have forgotten the addresses of the originals, and never meet
    // them.
    Configure({host}, members_);
    world_.Start(host);
    simulation_.Wait(absl::Seconds(4));
  }
  // The operator rehearses a recovery.
  if (has_firewall &&
      world_.node(clones[0])->FindRecovery() == Recovery::kPossible && Toss())
    Recover(clones[0]);
  Isolate({});
  simulation_.Wait(2 * kOutage);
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
    simulation_.Wait(absl::Seconds(1));
    copies.emplace_back();
    for (const HostId host : members_) {
      world_.Crash(host);
      copies.back()[host] = world_.disk(host).contents();
    }
    simulation_.Wait(absl::Seconds(2));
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
  simulation_.Wait(absl::Seconds(1));
  const HostId moved = chance_.Pick(members_);
  // The others may be down when it starts with its new seeds.
  const Hosts stopped = Toss() ? members_ : Hosts{moved};
  for (const HostId host : stopped) world_.Crash(host);
  Configure({moved}, spares_);
  world_.Start(moved);
  simulation_.Wait(chance_.Between(absl::ZeroDuration(), 2 * kOutage));
  for (const HostId host : stopped) {
    if (host != moved) world_.Start(host);
  }
  simulation_.Wait(kOutage);
  DemandValue(members_, first);
  DemandValue(spares_, second);
  for (const HostId host : {members_[0], spares_[0]})
    Demand(world_.node(host)->ListDissolutionTargets().size() == 1, host,
           "does not report the other cluster");
  const bool keeps_first = Toss();
  const HostId ending = keeps_first ? spares_[0] : moved;
  judge_.NoteDissolution(ClusterAt(ending));
  world_.Dissolve(ending, ClusterAt(keeps_first ? moved : spares_[0]));
  simulation_.Wait(DissolutionOrdered::Timeout());
  judge_.ExpectOneCluster();
  for (const Hosts& hosts : {members_, spares_})
    DemandValue(hosts, keeps_first ? first : second);
}

void DisasterTrial::StartWithoutVolumes() {
  const std::string value = Store(members_[0]);
  simulation_.Wait(absl::Seconds(1));
  judge_.ExpectOneCluster();
  // The founder must know better: by the option, its metadata or a survivor.
  enum class Sign : uint8_t { kOption, kMetadata, kSurvivor };
  const auto sign = static_cast<Sign>(chance_.Below(3));
  world_.node_options(members_[0]).await_init = sign == Sign::kOption;
  Hosts blank = members_;
  if (sign == Sign::kSurvivor) blank.pop_back();
  std::map<HostId, SavedState> volumes;
  for (const HostId host : blank) {
    world_.Crash(host);
    volumes[host] = world_.disk(host).contents();
    SavedState rest;
    if (sign == Sign::kMetadata) rest.memory = volumes[host].memory;
    world_.ReplaceDisk(host, rest);
  }
  for (const HostId host : blank) world_.Start(host);
  // A survivor that has not seen the loss yet lets them join for half a minute.
  simulation_.Wait(chance_.Between(4 * kOutage, 8 * kOutage));
  for (const HostId host : blank)
    Demand(ClusterAt(host).IsNone(), host, "is in a cluster without an order");
  Demand(world_.node(members_[0])->FindAwaitedOrder().kind ==
             (sign == Sign::kOption ? AwaitedOrder::Kind::kInit
                                    : AwaitedOrder::Kind::kRecovery),
         members_[0], "does not say for which order it waits");
  if (sign == Sign::kSurvivor && Toss()) {
    judge_.NoteDeclaredLost(ClusterAt(members_.back()));
    Recover(members_.back());
    return DemandValue(members_, value);
  }
  for (const HostId host : blank) world_.Crash(host);
  for (const HostId host : blank) {
    world_.ReplaceDisk(host, volumes[host]);
    world_.Start(host);
  }
  DemandValue(members_, value);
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
  simulation_.Wait(kOutage);
}

void DisasterTrial::Isolate(const Hosts& hosts) {
  absl::btree_set<Address> side;
  for (const HostId host : hosts) side.insert(HostAddress(host));
  world_.network().Partition(world_.now(), std::move(side));
}

void DisasterTrial::Recover(HostId host) {
  simulation_.Await("the quorum is lost", kBound, [&] {
    return world_.node(host)->FindRecovery() == Recovery::kPossible;
  });
  world_.Recover(host);
  simulation_.Await("a recovery ends", kBound,
                    [&] { return !world_.IsRecovering(host); });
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
  simulation_.Await("a request is answered", kBound,
                    [&] { return answers_.contains(id); });
  return answers_[id];
}

}  // namespace cachalot::sim
