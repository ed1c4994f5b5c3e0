#include <algorithm>

#include "absl/algorithm/container.h"
#include "engine/node/node.h"
#include "engine/types/limits.h"

// What can be seen of a node from outside. Nothing here changes it.

namespace cachalot {

void Node::CheckInvariants() const {
  core_.membership.CheckInvariants();
  core_.consensus.CheckInvariants();
  core_.table().CheckInvariants();
  core_.client.CheckInvariants();
  sender_.CheckInvariants(core_);
  read_queue_.CheckInvariants();
}

bool Node::has_table_copy() const {
  if (core_.consensus.applied() == LogIndex()) return false;
  // It lost its vote while it was away, and is not sent the log any more.
  if (core_.consensus.leader().IsNone() && core_.is_served()) return false;
  return core_.consensus.IsVoter(core_.id()) ||
         !core_.consensus.leader().IsNone();
}

bool Node::AwaitsValues() const {
  if (is_restoring()) return false;
  const LockTable table = core_.replica.TableAtEndOf(core_.consensus);
  const RestoreProgress& progress = table.restore();
  return table.time() < table.opens_at() &&
         (progress.source == 0 || progress.closed_until != ClusterTime());
}

Answer Node::RefuseLocalRead() const {
  return {
      .outcome = Outcome::kUnavailable,
      .text = core_.identity.cluster.IsNone()
                  ? "this member has not found its cluster yet"
                  : "this member keeps no copy of the table of locks: ask the "
                    "leader, with GetLocks() or without --local"};
}

Answer Node::LocalLock(const GetRequest& request, const Now& now) const {
  if (!has_table_copy()) return RefuseLocalRead();
  return core_.replica.GetLock(request, core_.identity.cluster,
                               core_.consensus.TimeAt(now.slow));
}

std::vector<LimitUse> Node::ListLimits() const {
  std::vector<LimitUse> uses;
  if (has_table_copy()) uses = core_.table().ListLimits(core_.client.session());
  uses.push_back(
      {"watches", read_queue_.watches().size(), limits::kWatchesMax});
  uses.push_back({"member_watches", core_.client.watch_count(),
                  limits::kWatchesPerNodeMax});
  return uses;
}

Answer Node::LocalLocks(const ListLocksRequest& request, const Now& now) const {
  if (!has_table_copy()) return RefuseLocalRead();
  return core_.table().ListInOrder(request, core_.consensus.TimeAt(now.slow));
}

Diagnosis Node::Diagnose() const {
  const Consensus& consensus = core_.consensus;
  const SlowInstant now = core_.now.slow;
  const LeaderPath& path = router_.path();
  const auto name_of = [this](NodeId id) {
    return core_.membership.NameOf(id);
  };
  Diagnosis diagnosis = {
      .election_timeout = consensus.election_timeout(),
      .round_trip = survey_.FindQuorumTrip(core_),
      .save_time = consensus.SaveTime(now),
      .recent_elections = monitor_.CountRecentElections(now),
      .leader = path.leader().IsNone() ? "" : name_of(path.leader()),
      .reaches_leader = !path.is_cut(),
      .relay = path.is_relayed() ? name_of(core_.detours.own_relay()) : "",
      .newcomer = resolver_.FindNewcomer(core_).address,
      .duplicates = clones_.ListDuplicates(core_)};
  for (const auto& [other, fact] : core_.membership.others()) {
    if (core_.options.keeps_log && core_.options.is_agent &&
        fact.name == core_.options.name && fact.state == MemberState::kAlive &&
        fact.address != core_.options.address &&
        core_.FindProfile(other).keeps_log &&
        core_.FindProfile(other).is_agent) {
      diagnosis.namesakes.push_back(fact.address);
    }
  }
  // Longer than a failover, and than twice what is usual.
  const absl::Duration patience =
      std::max(std::clamp(2 * core_.client.answer_time(), absl::Seconds(2),
                          absl::Seconds(8)),
               4 * consensus.election_timeout());
  if (now - router_.unanswered_since() >= patience) {
    diagnosis.stalled = now - router_.unanswered_since();
  }
  if (!consensus.leads()) return diagnosis;
  for (const NodeId id :
       core_.detours.FindRelayed(now - core_.options.lease.session_ttl)) {
    diagnosis.relayed.push_back(name_of(id));
  }
  for (const Voter& voter : consensus.configuration().voters) {
    if (voter.id != id() && core_.Answers(voter.id) &&
        now - consensus.LastSaved(voter.id) >= Replicator::SaveStallMin()) {
      diagnosis.slow_voters.push_back(name_of(voter.id));
    }
  }
  return diagnosis;
}

AwaitedOrder Node::FindAwaitedOrder() const {
  using enum AwaitedOrder::Kind;
  if (!core_.options.keeps_log) return {};
  if (core_.phase != Phase::kMember)
    return bootstrap_.FindAwaitedOrder(core_, metadata_);
  if (core_.leader().IsNone()) {
    if (const auto other = resolver_.FindNewcomer(core_);
        !other.cluster.IsNone())
      return {.kind = kDissolution,
              .cluster = other.cluster,
              .address = other.address};
    if (FindRecovery() != Recovery::kPossible) return {};
    // A blank founder has joined just before the others saw their loss. Any
    // other new member has yet to hear its leader.
    if (memory().cluster != core_.identity.cluster) {
      const bool is_founder =
          core_.options.is_own_seed ||
          absl::c_linear_search(core_.options.founders, core_.options.name);
      if (!is_founder || bootstrap_.founders() != 0) return {};
      return {kRecovery, AwaitedOrder::Evidence::kPeer, core_.identity.cluster};
    }
    const bool has_log = core_.consensus.last_index() > LogIndex();
    return {kRecovery,
            has_log ? AwaitedOrder::Evidence::kLog
                    : AwaitedOrder::Evidence::kMetadata,
            core_.identity.cluster};
  }
  for (const auto& [cluster, contact] : other_clusters()) {
    if (!contact.merges)
      return {
          .kind = kDissolution, .cluster = cluster, .address = contact.address};
  }
  return {.kind = restore_.hold().IsStalled(core_) ? kEndOfRestore : kNone};
}

std::vector<std::pair<ClusterId, Address>> Node::ListDissolutionTargets()
    const {
  std::vector<std::pair<ClusterId, Address>> targets;
  if (!core_.leader().IsNone()) {
    for (const auto& [cluster, contact] : other_clusters())
      targets.emplace_back(cluster, contact.address);
  } else if (const auto refused = resolver_.FindNewcomer(core_);
             !refused.cluster.IsNone()) {
    targets.emplace_back(refused.cluster, refused.address);
  }
  return targets;
}

bool Node::KnowsWallClock(const Now& now, int64_t nanoseconds) const {
  constexpr int64_t kTolerance = 100'000'000;
  const auto assumed = static_cast<int64_t>(core_.WallClock(now.fast));
  return assumed - kTolerance <= nanoseconds &&
         nanoseconds <= assumed + kTolerance;
}

}  // namespace cachalot
