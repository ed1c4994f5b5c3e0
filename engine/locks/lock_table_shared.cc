// Shared leases (README.md, "Shared leases").

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "engine/locks/lock_table.h"
#include "engine/types/limits.h"
#include "engine/types/shared_lease.h"

namespace cachalot {

std::optional<SessionSlot> LockTable::FindSharedLease(const Renew& command,
                                                      ClusterTime time) {
  const SessionId id = SharedLeaseOf(command.token);
  if (const std::optional<SessionSlot> found = sessions_.Find(id)) {
    const Session& lease = sessions_[*found];
    const bool is_full = lease.held.size() + lease.shared->missing.size() >=
                         limits::kLocksPerSessionMax;
    return is_full && !command.shared->attach.empty() ? std::nullopt : found;
  }
  // The other half is for members.
  if (sessions_.size() >= limits::kSessionsMax / 2) return std::nullopt;
  Session lease = {.id = id,
                   .ttl = limits::TtlMax(),
                   .deadline = time + command.ttl,
                   .grace_used = true,
                   .is_over = true};
  lease.shared.Make().anchor = command.key;
  // Its grants are numbered by their tokens, and no request has made them.
  lease.memos.ForgetBelow(Sequence(FencingToken::kMax + 1));
  return sessions_.Add(std::move(lease));
}

Boxed<SharedReport> LockTable::RenewShared(SessionSlot lease,
                                           SessionSlot session,
                                           const Renew& command, Turn& turn) {
  const SharedRenewal& renewal = *command.shared;
  // It could detach a grant that its holder has attached again.
  if (renewal.number < sessions_[lease].renewal) return {};
  sessions_.NoteKeeper(lease, session, renewal.number);
  turn.other_work += renewal.detach.size() + renewal.attach.size();
  const auto& held = sessions_[lease].held;
  auto& missing = sessions_.shared(lease).missing;
  for (const FencingToken token : renewal.detach) {
    if (const LockSlot* const lock = held.Find(token)) Detach(*lock, token);
    missing.erase(token);
  }

  Boxed<SharedReport> report;
  report.Make().is_renewed =
      !renewal.is_partial &&
      missing.size() + renewal.attach.size() <= SharedReport::kMissingMax;
  if (report->is_renewed) {
    sessions_.SetDeadline(
        lease, std::max(sessions_[lease].deadline, turn.time + command.ttl));
    for (const FencingToken token : renewal.attach) {
      if (MayAttach(lease, session, command, token)) {
        const Places places =
            ChangeCustody(*sessions_[session].held.Find(token), token, lease,
                          Sequence(token.number()), turn);
        for (const Place& place : places) locks_.Attach(place.lock, token);
        missing.erase(token);
      } else if (const LockSlot* const lock = held.Find(token);
                 lock == nullptr ||
                 !locks_[*lock].holders.Find(token)->is_attached()) {
        missing.insert(token);
      }
    }
  }
  for (const FencingToken token : missing) {
    if (report->missing.size() == SharedReport::kMissingMax) break;
    const LockSlot* const lock = held.Find(token);
    report->missing.push_back(
        {token,
         lock == nullptr
             ? ""
             : locks_[*lock].holders.Find(token)->revoke_reason.ToString()});
  }
  report->size = static_cast<uint32_t>(held.size() + missing.size());
  return report;
}

bool LockTable::MayAttach(SessionSlot lease, SessionSlot session,
                          const Renew& command, FencingToken token) const {
  const Session& asking = sessions_[session];
  const LockSlot* const lock = asking.held.Find(token);
  if (lock == nullptr) return false;
  const Holder& holder = *locks_[*lock].holders.Find(token);
  const Holder& anchor =
      *locks_[*asking.held.Find(command.token)].holders.Find(command.token);
  // A waiter can only hold grants of its own session.
  const auto waiter = locks_.keepers().lower_bound({token, Sequence()});
  const bool is_kept =
      waiter != locks_.keepers().end() && waiter->first.first == token;
  const absl::string_view scope = ScopeOfAnchor(command.key).value_or("");
  const auto is_in_scope = [&](const Place& place) {
    const std::string& key = locks_[place.lock].key;
    return absl::StartsWith(key, scope) && !IsAnchor(key);
  };
  // A move that was requested later has returned the grant to its agent.
  return holder.claim.holder == anchor.claim.holder &&
         holder.claim.acquire < command.sequence &&
         holder.revoke_reason.empty() && !is_kept &&
         holder.deadline <= sessions_[lease].deadline &&
         absl::c_all_of(locks_.PlacesOf(holder.claim, {*lock}), is_in_scope);
}

void LockTable::Detach(LockSlot lock, FencingToken token) {
  const Holder& holder = *locks_[lock].holders.Find(token);
  if (!holder.is_attached()) return;
  const SessionSlot lease = holder.claim.session;
  for (const Place& place : locks_.PlacesOf(holder.claim, {lock}))
    locks_.Extend(place.lock, token, sessions_[lease].deadline);
  sessions_.shared(lease).missing.insert(token);
}

void LockTable::EndSharedLease(FencingToken anchor, Turn& turn) {
  const std::optional<SessionSlot> lease =
      sessions_.Find(SharedLeaseOf(anchor));
  if (!lease.has_value()) return;
  // Not zero, which Detach() could not give to a grant.
  sessions_.SetDeadline(*lease, std::max(turn.time, ClusterTime(1)));
  FreeLocksOf(*lease, turn, LockEvent::Kind::kLost);
}

void LockTable::TellKeeper(const Session& lease, Turn& turn) const {
  if (Reply* reply = turn.Tell(Reply::Kind::kWanted, lease.shared->keeper)) {
    reply->token = AnchorOf(lease.id);
    reply->key = lease.shared->anchor;
  }
}

Reply* LockTable::TellSession(Reply::Kind kind, SessionSlot slot,
                              Turn& turn) const {
  const Session& session = sessions_[slot];
  Reply* const reply = turn.Tell(kind, session.keeper());
  if (reply != nullptr && session.shared != nullptr) reply->holder = session.id;
  return reply;
}

std::vector<LockInfo> LockTable::ListAttached(const ListLocksRequest& request,
                                              size_t limit, ClusterTime time,
                                              bool* more) const {
  std::vector<LockInfo> page;
  *more = false;
  const std::optional<SessionSlot> lease =
      sessions_.Find(SharedLeaseOf(request.anchor));
  if (!lease.has_value()) return page;
  const auto& held = sessions_[*lease].held;
  for (auto next = held.After(request.after_token); next != held.end();
       ++next) {
    const auto [token, first] = *next;
    const Holder& holder = *locks_[first].holders.Find(token);
    if (!holder.is_attached()) continue;
    *more = !page.empty() && page.size() + holder.claim.parts > limit;
    if (*more) break;
    for (const Place& place : locks_.PlacesOf(holder.claim, {first})) {
      const Lock& lock = locks_[place.lock];
      page.push_back(Describe(lock, lock.holders.Find(token), time));
    }
  }
  return page;
}

size_t LockTable::CountAnchors() const {
  size_t count = 0;
  const Locks::ByKey& by_key = locks_.by_key();
  for (auto next = by_key.lower_bound(kAnchorPrefix);
       next != by_key.end() && absl::StartsWith(next->first, kAnchorPrefix);
       ++next) {
    if (IsAnchor(next->first)) ++count;
  }
  return count;
}

}  // namespace cachalot
