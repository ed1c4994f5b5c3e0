#include "tests/engine/wire/within_limits.h"

#include <algorithm>
#include <string>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/time/time.h"
#include "engine/base/overloaded.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

bool IsKey(const std::string& key) {
  return !key.empty() && key.size() <= limits::kKeyBytesMax;
}

bool IsTtl(absl::Duration ttl) {
  return limits::TtlMin() <= ttl && ttl <= limits::TtlMax();
}

// A span that no session outlasts.
bool IsSpan(absl::Duration span) {
  return absl::ZeroDuration() <= span && span <= limits::TtlMax();
}

bool IsRemaining(absl::Duration remaining) {
  return -limits::WaitMax() <= remaining && remaining <= limits::WaitMax();
}

bool IsTrip(absl::Duration trip) {
  return absl::ZeroDuration() <= trip && trip <= limits::ProbeMax();
}

bool IsName(const std::string& name) {
  return name.size() <= limits::kNameBytesMax;
}

bool IsOwner(const std::string& owner) {
  return owner.size() <= limits::kOwnerBytesMax;
}

bool IsReason(const std::string& reason) {
  return reason.size() <= limits::kReasonBytesMax;
}

bool Fits(const MemberFact& fact) {
  return IsName(fact.name) && fact.state <= MemberState::kLeft;
}

bool Fits(const MemberInfo& member) {
  return IsName(member.name) && member.state <= MemberState::kLeft &&
         member.role <= MemberRole::kLeader &&
         member.zone.size() <= limits::kZoneBytesMax;
}

bool Fits(const Entry& entry) {
  return entry.kind <= EntryKind::kConfiguration &&
         entry.payload.size() <= limits::kEntryBytesMax &&
         entry.time.nanoseconds() <= INT64_MAX;
}

bool Fits(const LockInfo& lock) {
  return IsKey(lock.key) && IsName(lock.holder_name) && IsOwner(lock.owner) &&
         IsRemaining(lock.lease_remaining) &&
         IsRemaining(lock.session_remaining) && IsReason(lock.revoke_reason) &&
         lock.demand.IsValid() &&
         lock.remaining ==
             std::min(lock.lease_remaining, lock.session_remaining);
}

bool Fits(const Expire::OfLock& lock) { return IsKey(lock.key); }

bool Fits(const WaiterInfo& waiter) {
  return IsName(waiter.name) && IsOwner(waiter.owner) &&
         waiter.demand.IsValid();
}

bool Fits(const Read& read) {
  return std::visit(
      Overloaded{
          [](const ListLocksRequest& locks) {
            return locks.prefix.size() <= limits::kKeyBytesMax &&
                   locks.after.size() <= limits::kKeyBytesMax;
          },
          [](const ListMembersRequest&) { return true; },
          [](const ListWaitersRequest& waiters) { return IsKey(waiters.key); },
          [](const GetRequest& get) { return IsKey(get.key); },
          [](const WatchRequest& watch) {
            return watch.key.size() <= limits::kKeyBytesMax &&
                   watch.wait <= limits::WatchRoundMax();
          },
          [](const TransferLeaderRequest&) { return true; },
          [](const FinalizeUpgradeRequest& r) { return r.features != 0; },
          [](const KickRequest&) { return true; }},
      read.what);
}

bool Fits(const SharedRenewal& renewal) {
  return renewal.number <= SharedRenewal::kNumberMax &&
         renewal.attach.size() <= SharedRenewal::kAttachMax &&
         renewal.detach.size() <= SharedRenewal::kDetachMax;
}

bool Fits(const SharedReport& report) {
  return report.missing.size() <= SharedReport::kMissingMax &&
         absl::c_all_of(report.missing, [](const auto& missing) {
           return IsReason(missing.revoke_reason);
         });
}

bool Fits(const Reply& reply) {
  return (reply.shared == nullptr || Fits(*reply.shared)) &&
         reply.kind <= Reply::Kind::kWanted &&
         reply.limit <= Limit::kValueBytes &&
         reply.values.size() <= limits::kKeysPerClaimMax &&
         IsReason(reply.text) && reply.outcome <= Outcome::kRefused &&
         reply.key.size() <= limits::kKeyBytesMax &&
         IsName(reply.holder_name) && IsOwner(reply.owner) &&
         IsRemaining(reply.lease_remaining) &&
         IsRemaining(reply.session_remaining) && reply.demand.IsValid();
}

bool Fits(const ReadResult& result);
bool Fits(const LockCommand& command);

template <typename Item>
bool AllFit(const std::vector<Item>& items, size_t count_max) {
  return items.size() <= count_max &&
         absl::c_all_of(items, [](const Item& item) { return Fits(item); });
}

bool Fits(const ReadResult& result) {
  return AllFit(result.locks, limits::kListLocksMax) &&
         AllFit(result.members, limits::kMembersMax) &&
         AllFit(result.waiters, limits::kListWaitersMax) &&
         (!result.holder.has_value() || Fits(*result.holder)) &&
         result.outcome <= Outcome::kRefused && IsReason(result.text) &&
         IsRemaining(result.remaining);
}

bool Fits(const LockCommand& command) {
  return std::visit(
      Overloaded{
          [](const OpenSession& open) {
            return IsTtl(open.ttl) && IsName(open.name);
          },
          [](const KeepAlive&) { return true; },
          [](const CloseSession&) { return true; },
          [](const Acquire& acquire) {
            return IsKey(acquire.key) && IsTtl(acquire.ttl) &&
                   IsOwner(acquire.owner) && acquire.demand.IsValid() &&
                   IsSpan(acquire.promise);
          },
          [](const Renew& renew) {
            return IsKey(renew.key) && IsTtl(renew.ttl) &&
                   IsSpan(renew.promise) &&
                   (renew.shared == nullptr || Fits(*renew.shared));
          },
          [](const Release& release) { return IsKey(release.key); },
          [](const Withdraw& withdraw) { return IsKey(withdraw.key); },
          [](const SetValue& set) {
            return IsKey(set.key) && set.value.size() <= limits::kValueBytesMax;
          },
          [](const Revoke& revoke) {
            return IsKey(revoke.key) && IsReason(revoke.reason);
          },
          [](const Expire& expire) {
            return expire.sessions.size() <= limits::kSessionsMax &&
                   AllFit(expire.locks, limits::kLocksMax);
          },
          [](const BeginTerm& begin) {
            return IsSpan(begin.grace) && IsSpan(begin.quarantine) &&
                   begin.frees_per_entry >= 1 &&
                   begin.frees_per_entry <= limits::kFreesPerEntryMax &&
                   begin.lock_bytes_max >= 1 &&
                   begin.lock_bytes_max <= limits::kLockBytesMax;
          },
          [](const WelcomeCluster& welcome) {
            return welcome.number <= limits::kWelcomeMax &&
                   welcome.token_floor.number() <= limits::kTokenFloorMax;
          },
          [](const RestoreValues& restore) {
            return std::all_of(
                restore.values.begin(), restore.values.end(),
                [](const KeptValue& kept) {
                  return kept.first.size() <= limits::kKeyBytesMax &&
                         kept.second.size() <= limits::kValueBytesMax;
                });
          },
          [](const EndCluster& end) {
            return end.number <= limits::kWelcomeMax;
          }},
      command);
}

bool Rise(const std::vector<Voter>& voters) {
  for (size_t i = 1; i < voters.size(); ++i) {
    if (voters[i - 1].id >= voters[i].id) return false;
  }
  return voters.size() <= limits::kVotersMax;
}

bool Rise(const std::vector<NodeId>& ids) {
  return ids.size() <= limits::kVotersMax &&
         absl::c_adjacent_find(ids, std::greater_equal<>()) == ids.end();
}

bool Fits(const VotingRecord& votes) {
  return votes.ids.size() <= VotingRecord::kIdsMax && Rise(votes.voters) &&
         Rise(votes.outgoing);
}

bool FactsFit(const std::vector<MemberFact>& facts) {
  return AllFit(facts, limits::kMembersMax);
}

bool Fits(const Append& append) {
  size_t size = 0;
  for (const Entry& entry : append.entries) size += entry.payload.size();
  return AllFit(append.entries, limits::kAppendEntriesMax) &&
         size <= limits::kAppendBytesMax;
}

bool Fits(const SnapshotChunk& chunk) {
  return WithinLimits(chunk.configuration) &&
         chunk.total <= limits::kSnapshotBytesMax &&
         chunk.offset <= chunk.total &&
         chunk.bytes.size() <= chunk.total - chunk.offset &&
         chunk.bytes.size() <= limits::kSnapshotChunkBytes;
}

}  // namespace

bool WithinLimits(const Message& message) {
  return std::visit(
      Overloaded{
          [](const Ping& ping) {
            return FactsFit(ping.facts) && IsTrip(ping.leader_trip) &&
                   IsTrip(ping.quorum_trip);
          },
          [](const PingRequest& request) {
            return FactsFit(request.facts) &&
                   absl::ZeroDuration() <= request.timeout &&
                   request.timeout <= absl::Minutes(1);
          },
          [](const Ack& ack) { return FactsFit(ack.facts); },
          [](const Nack& nack) { return FactsFit(nack.facts); },
          [](const Gossip& gossip) { return FactsFit(gossip.facts); },
          [](const PushPull& push_pull) {
            return FactsFit(push_pull.members) && Fits(push_pull.votes) &&
                   IsSpan(push_pull.session_ttl_max) &&
                   push_pull.founders.size() <= limits::kVotersMax &&
                   absl::c_all_of(push_pull.founders, IsName);
          },
          [](const BirthInvitation& invitation) {
            return Rise(invitation.voters) &&
                   invitation.token_base.number() <= limits::kTokenFloorMax &&
                   IsSpan(invitation.quarantine);
          },
          [](const BirthAcceptance&) { return true; },
          [](const ClusterMet&) { return true; },
          [](const MergeQuestion& question) {
            return question.voters <= limits::kVotersMax &&
                   question.welcome <= limits::kWelcomeMax &&
                   question.token_floor.number() <= limits::kTokenFloorMax;
          },
          [](const MergeAnswer& answer) {
            return answer.voters <= limits::kVotersMax &&
                   answer.welcome <= limits::kWelcomeMax;
          },
          [](const ClusterEnded&) { return true; },
          [](const Append& append) { return Fits(append); },
          [](const SnapshotChunk& chunk) { return Fits(chunk); },
          [](const SnapshotReply& reply) {
            return reply.received <= limits::kSnapshotBytesMax;
          },
          [](const Forward& forward) {
            return WithinLimits(forward.commands) &&
                   AllFit(forward.reads, limits::kRequestsPerSessionMax);
          },
          [](const Replies& replies) {
            return AllFit(replies.replies, limits::kProposalsPerTurnMax) &&
                   AllFit(replies.reads, limits::kRequestsPerSessionMax);
          },
          // Numbers and flags alone.
          [](const VoteRequest&) { return true; },
          [](const VoteReply&) { return true; },
          [](const AppendReply&) { return true; },
          [](const TimeoutNow&) { return true; },
          [](const LeaveIntent&) { return true; },
          [](const LeaveReply&) { return true; },
          [](const Redirect&) { return true; }},
      message);
}

bool WithinLimits(const std::vector<LockCommand>& commands) {
  return AllFit(commands, limits::kProposalsPerTurnMax);
}

bool WithinLimits(const Configuration& configuration) {
  return Rise(configuration.voters) && Rise(configuration.outgoing) &&
         configuration.kicked.size() <= limits::kKickedMax &&
         IsSpan(configuration.session_ttl_max);
}

}  // namespace cachalot
