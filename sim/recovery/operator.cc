#include "sim/recovery/operator.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/node/node.h"
#include "sim/checkers/checkers.h"
#include "sim/judge/quorums.h"
#include "sim/recovery/election.h"
#include "sim/recovery/excuse.h"
#include "sim/world/chance.h"

namespace cachalot::sim {

// A person who knows what tools/docs/recovery.md says tells one of the
// founders, if they are named; if not, the one that founded alone, and may do
// so again by itself. It may lag behind by any amount.
bool Operator::MayBeTold(HostId host) const {
  const Node* const node = world_.node(host);
  if (node == nullptr || node->memory().cluster.IsNone()) return false;
  const bool has_founders = !world_.node_options(HostId(1)).founders.empty();
  if (has_founders && node->options().founders.empty()) return false;
  if (!has_founders && host != HostId(1)) {
    const Node* const founder = world_.node(HostId(1));
    if (founder == nullptr) return false;
    // It cannot see the loss if it has missed a change of voters: it no longer
    // votes, or a quorum of the former voters still answers it.
    const ClusterId cluster = founder->identity().cluster;
    const bool is_stale =
        !cluster.IsNone() && founder->FindRecovery() == Recovery::kMayElect &&
        founder->consensus().IsVoter(founder->id()) &&
        (!judge_.configuration(cluster).Contains(founder->id()) ||
         CanCommit(FindAble(world_, cluster),
                   {founder->consensus().configuration()}));
    return is_stale ||
           !(founder->options().bootstrap || founder->options().is_own_seed);
  }
  return true;
}

void Operator::JoinNewcomers() {
  for (const HostId host : world_.hosts()) {
    const Node* const node = world_.node(host);
    if (node != nullptr && !world_.IsRecovering(host) &&
        !node->Diagnose().newcomer.IsNone() &&
        node->FindRecovery() == Recovery::kPossible &&
        !judge_.MayGoOn(world_, node->identity().cluster)) {
      world_.Recover(host);
    }
  }
}

void Operator::ResolveSplits() {
  const std::vector<ClusterId>& by_age = judge_.clusters();
  for (const HostId host : world_.hosts()) {
    const Node* const node = world_.node(host);
    if (node == nullptr) continue;
    const ClusterId own = node->identity().cluster;
    for (const auto& [other, contact] : node->other_clusters()) {
      if (!contact.merges &&
          absl::c_find(by_age, other) < absl::c_find(by_age, own))
        world_.Dissolve(host, other);
    }
  }
}

bool Operator::CanRecover() const {
  // An uncommitted change of voters can block a cluster that seems able to go
  // on.
  if (!options_.recovers || judge_.MayGoOn(world_)) return false;
  for (const HostId host : world_.hosts()) {
    if (MayBeTold(host)) return true;
  }
  return false;
}

bool Operator::RepeatInterruptedBootstrap() {
  const HostId host(1);
  const NodeOptions& first = world_.node(host)->options();
  if (FindLastCluster(judge_) != replaced_ || judge_.MayGoOn(world_) ||
      !first.founders.empty() || first.is_own_seed || first.bootstrap)
    return false;
  world_.NoteIntervention("the bootstrap is repeated");
  world_.Crash(host);
  world_.BootstrapAgain(host);
  return true;
}

// CheckDeparture() has judged whether the voters were right to leave.
bool Operator::HasEndedCluster() const {
  const ClusterId last = FindLastCluster(judge_);
  if (last == replaced_ || judge_.MayGoOn(world_)) return false;
  const auto has_ended_it = [this](const Voter& voter) {
    const Fate fate = judge_.EndingOf(voter.id).fate;
    return fate == Fate::kLeftAlone || fate == Fate::kLeftByForce;
  };
  return absl::c_any_of(judge_.FindBindingVoters(last),
                        [&](const Configuration& binding) {
                          return absl::c_any_of(binding.voters, has_ended_it) ||
                                 absl::c_any_of(binding.outgoing, has_ended_it);
                        });
}

void Operator::ActAtRandom() {
  if (!options_.rebuilds || !judge_.violations().empty()) return;
  Chance chance = NextChance();
  const HostId host(1 + chance.Below(world_.host_count()));
  if (world_.node(host) == nullptr) return;
  if (chance.Happens(Rate::Percent(20))) SaveBackup(host);
  if (chance.Happens(Rate::Percent(20))) EndQuarantine(host);
  if (chance.Happens(Rate::Percent(5))) RaiseTokens(host, -absl::Seconds(1));
  // Mostly after the present cluster has done some work.
  if (chance.Happens(Rate::Percent(judge_.grants() > grants_ ? 8 : 1))) {
    Rebuild(!backups_.empty() && chance.Happens(Rate::Percent(80)));
  }
}

void Operator::SaveBackup(HostId host) {
  const Node& node = *world_.node(host);
  if (node.MemoryForBackup().cluster.IsNone()) return;
  world_.NoteIntervention(
      absl::StrCat("a backup is saved at ", HostName(host)));
  backups_.push_back({{node.MemoryForBackup(), node.CollectValues()},
                      jobs_.FindKnownItems(node)});
}

void Operator::Rebuild(bool restores) {
  world_.NoteIntervention(restores ? "a backup is restored"
                                   : "all start with empty directories");
  world_.fault_counts().AddAll(restores ? Fault::kRestore : Fault::kEmptyStart);
  for (const HostId host : world_.hosts()) {
    if (world_.node(host) != nullptr) world_.Crash(host);
    world_.WipeDisk(host);
    world_.BootstrapAgain(host);
  }
  replaced_ = FindLastCluster(judge_);
  grants_ = judge_.grants();
  // Empty directories have no quarantine, so the operator has to wait.
  simulation_.Wait(absl::Seconds(2) +
                   (restores ? absl::ZeroDuration()
                             : world_.node_options(HostId(1)).validity_max));
  Chance chance = NextChance();
  const Saved* saved =
      restores ? &backups_[chance.Below(backups_.size())] : nullptr;
  for (const HostId host : world_.hosts()) {
    if (saved != nullptr &&
        (host == HostId(1) || !world_.node_options(host).founders.empty())) {
      world_.RestoreBackup(host, saved->backup,
                           !chance.Happens(Rate::Percent(20)));
      jobs_.Expect(host, saved->items);
    }
    world_.Start(host);
  }
}

void Operator::RaiseTokens(HostId host, absl::Duration ahead_of_clock) {
  if (ahead_of_clock > absl::ZeroDuration()) backups_.clear();
  world_.fault_counts().AddAll(Fault::kRaisedTokens);
  world_.Submit(host,
                RaiseTokensRequest{FencingToken(static_cast<uint64_t>(
                    absl::ToUnixNanos(world_.wall_time() + ahead_of_clock)))});
}

// Rebuild() stops every holder but the clients of agents.
void Operator::EndQuarantine(HostId host) {
  const Node& node = *world_.node(host);
  if (has_outside_holders_ || judge_.grants() > grants_ ||
      world_.IsPaused(host) ||
      node.client().quarantine_end() <= node.now().fast)
    return;
  world_.fault_counts().AddAll(Fault::kEndedQuarantine);
  world_.Submit(host, EndQuarantineRequest{});
}

// Whether it has founded a cluster that nobody has committed anything in, and
// can go on with that when it starts again.
bool Operator::HasUnbornCluster(HostId host) const {
  const ClusterId founded = world_.disk(host).contents().identity.cluster;
  if (founded.IsNone()) return false;
  for (const ClusterId cluster : judge_.clusters()) {
    if (cluster == founded) return judge_.committed(cluster) == LogIndex();
  }
  return true;
}

bool Operator::MayOrderRecovery(const std::set<HostId>& gone) const {
  if (!judge_.violations().empty()) return false;
  for (const HostId host : world_.hosts()) {
    if (world_.node(host) == nullptr
            ? !gone.contains(host) && HasUnbornCluster(host)
            : world_.IsRecovering(host))
      return false;
  }
  return true;
}

void Operator::RecoverOneOf(const std::vector<HostId>& survivors) {
  const HostId survivor = NextChance().Pick(survivors);
  jobs_.Expect(survivor, jobs_.FindKnownItems(*world_.node(survivor)));
  world_.Recover(survivor);
}

void Operator::OrderRecovery(const std::set<HostId>& gone) {
  if (!options_.recovers || !MayOrderRecovery(gone)) return;
  std::vector<HostId> able;
  for (const HostId host : world_.hosts()) {
    if (MayBeTold(host) && !world_.IsPaused(host) &&
        world_.node(host)->FindRecovery() == Recovery::kPossible) {
      able.push_back(host);
    }
  }
  if (!able.empty() && !judge_.MayGoOn(world_)) RecoverOneOf(able);
}

void Operator::Initialize() {
  for (const HostId host : world_.hosts()) {
    const Node* const node = world_.node(host);
    if (node != nullptr &&
        node->FindAwaitedOrder().kind == AwaitedOrder::Kind::kInit &&
        FindLastCluster(judge_) == replaced_)
      return world_.Initialize(host);
  }
}

bool Operator::WaitMayEndByItself() const {
  return absl::c_any_of(judge_.clusters(), [this](ClusterId cluster) {
    return judge_.MayGoOn(world_, cluster) && !IsDeadlocked(world_, cluster);
  });
}

void Operator::AnswerWaits(const std::set<HostId>& gone) {
  if (std::exchange(last_look_, world_.now()) + absl::Seconds(1) < world_.now())
    waits_since_ = RealInstant::Never();
  Initialize();
  EndStalledRestore(gone);
  if (!MayOrderRecovery(gone)) return;
  // By what they know of the cluster; one with a log comes first.
  std::map<AwaitedOrder::Evidence, std::vector<HostId>> waiting;
  for (const HostId host : world_.hosts()) {
    const Node* const node = world_.node(host);
    if (node == nullptr || !node->options().keeps_log) continue;
    const AwaitedOrder awaited = node->FindAwaitedOrder();
    const bool waits = awaited.kind == AwaitedOrder::Kind::kRecovery ||
                       awaited.kind == AwaitedOrder::Kind::kSource;
    const bool has_standing_order =
        node->options().on_majority_loss == OnMajorityLoss::kRecover &&
        !node->memory().cluster.IsNone();
    if (has_standing_order) return;
    if (waits) waiting[awaited.evidence].push_back(host);
  }
  // A founder that has heard nothing yet may be about to bootstrap, and a
  // member with a log takes a while to see that its quorum is lost.
  if (waiting.empty() || WaitMayEndByItself()) {
    waits_since_ = RealInstant::Never();
    return;
  }
  waits_since_ = std::min(waits_since_, world_.now());
  if (world_.now() < waits_since_ + absl::Seconds(15)) return;
  waits_since_ = RealInstant::Never();
  RecoverOneOf(waiting.begin()->second);
}

void Operator::EndStalledRestore(const std::set<HostId>& gone) {
  std::vector<HostId> waiting;
  for (const HostId host : world_.hosts()) {
    const Node* const node = world_.node(host);
    if (gone.contains(host)) continue;
    if (node == nullptr || node->is_restoring()) return;
    if (node->FindAwaitedOrder().kind == AwaitedOrder::Kind::kEndOfRestore)
      waiting.push_back(host);
  }
  if (!waiting.empty()) world_.Submit(waiting.front(), EndQuarantineRequest{});
}

}  // namespace cachalot::sim
