#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "engine/types/limits.h"
#include "engine/types/shared_lease.h"
#include "sim/model/lock_model.h"

// Shared leases: engine/locks/README.md.

namespace cachalot::sim {

// Nobody has enough locks or leases to try their limits.
void LockModel::RenewShared(const Renew& command, const Claim& anchor) {
  Extend(anchor, command.token, command.session, command.ttl);
  Decide(command.session, command.sequence, Outcome::kOk, command.token);

  const SharedRenewal& renewal = *command.shared;
  const SessionId id = SharedLeaseOf(command.token);
  Session& lease = sessions_
                       .try_emplace(id, Session{.deadline = time_ + command.ttl,
                                                .had_grace = true,
                                                .is_over = true,
                                                .anchor = command.key})
                       .first->second;
  if (renewal.number < lease.renewal) return;
  lease.renewal = renewal.number;
  lease.keeper = command.session;
  lease.name = sessions_.at(command.session).name;
  for (const FencingToken token : renewal.detach) {
    lease.attached.erase(token);
    lease.missing.erase(token);
  }

  SharedReport& report = effects_.replies.back().shared.Make();
  report.is_renewed =
      !renewal.is_partial &&
      lease.missing.size() + renewal.attach.size() <= SharedReport::kMissingMax;
  if (report.is_renewed) {
    lease.deadline = std::max(lease.deadline, time_ + command.ttl);
    for (const FencingToken token : renewal.attach) {
      if (MayAttach(command, anchor, token)) Attach(command.session, id, token);
      if (!lease.attached.contains(token)) lease.missing.insert(token);
    }
    SetLeaseDeadline(id, lease.deadline);
    for (const FencingToken token : lease.attached)
      effects_.leases.push_back({id, token, command.ttl});
    // A grant that joins the lease also gets what earlier renewals have left.
    for (const FencingToken token : renewal.attach) {
      if (lease.attached.contains(token))
        effects_.leases.push_back({id, token, lease.deadline - time_});
    }
    effects_.extensions.push_back(
        {command.token,
         renewal.number,
         {lease.attached.begin(), lease.attached.end()}});
  }
  for (const FencingToken token : lease.missing) {
    if (report.missing.size() == SharedReport::kMissingMax) break;
    const bool lasts = lease.held.contains(token);
    report.missing.push_back(
        {token, lasts ? RevokeReasonOf(lease.held.at(token), token) : ""});
  }
  report.size = static_cast<uint32_t>(lease.held.size() + lease.missing.size());
}

bool LockModel::MayAttach(const Renew& command, const Claim& anchor,
                          FencingToken token) const {
  const Session& session = sessions_.at(command.session);
  if (!session.held.contains(token)) return false;
  const Holder& holder = locks_.at(session.held.at(token)).holders.at(token);
  for (const auto& [acquire, key] : session.waiting) {
    if (Keeps(FindWaiter(command.session, acquire), token)) return false;
  }
  for (const KeyDemand& held : holder.claim.keys) {
    if (IsAnchor(held.key) ||
        !absl::StartsWith(held.key, ScopeOfAnchor(command.key).value_or("")))
      return false;
  }
  return holder.claim.holder == anchor.holder && holder.revoke_reason.empty() &&
         holder.claim.acquire < command.sequence &&
         holder.deadline <= sessions_.at(SharedLeaseOf(command.token)).deadline;
}

void LockModel::Attach(const SessionId& from, const SessionId& id,
                       FencingToken token) {
  const Claim before =
      locks_.at(sessions_.at(from).held.at(token)).holders.at(token).claim;
  ChangeCustody(before, token, id, Sequence(token.number()));
  sessions_.at(id).attached.insert(token);
  sessions_.at(id).missing.erase(token);
}

void LockModel::Detach(const SessionId& id, FencingToken token) {
  Session& lease = sessions_.at(id);
  if (lease.attached.erase(token) > 0) lease.missing.insert(token);
}

void LockModel::SetLeaseDeadline(const SessionId& id, ClusterTime deadline) {
  Session& lease = sessions_.at(id);
  lease.deadline = deadline;
  lease.is_parked = false;
  for (const FencingToken token : lease.attached) {
    const Claim& claim =
        locks_.at(lease.held.at(token)).holders.at(token).claim;
    for (const KeyDemand& held : claim.keys)
      locks_.at(held.key).holders.at(token).deadline = deadline;
  }
}

void LockModel::EndSharedLease(const Release& command) {
  const SessionId id = SharedLeaseOf(command.token);
  if (!command.needs_custody || !sessions_.contains(id)) return;
  sessions_.at(id).is_given_back = command.holder != 0;
  SetLeaseDeadline(id, std::max(time_, ClusterTime(1)));
  FreeLocksOf(id, End::kLost);
}

Reply LockModel::MakeNotice(Reply::Kind kind, const SessionId& id) const {
  if (!IsSharedLease(id)) return MakeReply(kind, id);
  Reply reply = MakeReply(kind, sessions_.at(id).keeper);
  reply.holder = id;
  return reply;
}

}  // namespace cachalot::sim
