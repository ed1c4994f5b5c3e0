#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/portable.h"
#include "engine/types/request.h"
#include "sim/model/lock_model.h"

// Portable grants: P1 to P4 of engine/client/README.md.

namespace cachalot::sim {

void LockModel::DropIfDeserted(const SessionId& id) {
  const Session& session = sessions_.at(id);
  if (session.is_parked && session.held.empty()) sessions_.erase(id);
}

bool LockModel::CanResume(absl::string_view key,
                          const Portable& portable) const {
  const auto lock = locks_.find(key);
  if (lock == locks_.end() || !successor_.IsNone()) return false;
  const auto grant = lock->second.holders.find(portable.resumes);
  if (grant == lock->second.holders.end()) return false;
  const Claim& claim = grant->second.claim;
  const bool is_passed =
      claim.holder != 0 && claim.holder == portable.former_holder;
  return portable.is_set() && (claim.holder == portable.holder || is_passed) &&
         claim.keys.front().key == key && grant->second.revoke_reason.empty();
}

bool LockModel::TakeOver(const Acquire& command) {
  Portable named = command.portable;
  const auto lock = locks_.find(command.key);
  if (named.resumes.IsNone() && named.attempt != 0 && lock != locks_.end()) {
    for (const auto& [token, grant] : lock->second.holders) {
      if (grant.claim.IsRetriedBy(command)) named.resumes = token;
    }
  }
  if (named.resumes.IsNone()) return false;
  if (CanResume(command.key, named)) {
    Move(command, named.resumes);
  } else {
    Decide(command.session, command.sequence, Outcome::kNotHeld);
  }
  return true;
}

bool LockModel::NamesAnotherOwner(const Acquire& retry) const {
  const auto lock = locks_.find(retry.key);
  if (!retry.keeps_place || !retry.portable.resumes.IsNone() ||
      lock == locks_.end()) {
    return false;
  }
  const auto differs = [&retry](const Claim& claim) {
    return claim.IsRetriedBy(retry) && claim.owner != retry.owner;
  };
  const auto& [holders, queue] =
      std::tie(lock->second.holders, lock->second.queue);
  return std::ranges::any_of(queue, differs) ||
         std::ranges::any_of(holders, [&](const auto& grant) {
           return differs(grant.second.claim);
         });
}

bool LockModel::ReplaceWaiter(const Acquire& retry, const Claim& claim) {
  const auto lock = locks_.find(retry.key);
  if (lock == locks_.end()) return false;
  const auto& queue = lock->second.queue;
  const auto found = std::ranges::find_if(
      queue, [&retry](const Claim& other) { return other.IsRetriedBy(retry); });
  if (found == queue.end()) return false;
  const Claim earlier = FindWaiter(found->session, found->acquire);
  ++effects_.replaced;
  const bool keeps_place = retry.keeps_place && retry.waits &&
                           claim.holding.empty() && earlier.holding.empty() &&
                           claim.keys == earlier.keys &&
                           claim.ttl == earlier.ttl;
  if (!keeps_place) {
    GiveUp(earlier);
    Decide(earlier.session, earlier.acquire, Outcome::kNotHeld);
    Serve(earlier.keys);
    return false;
  }
  for (const KeyDemand& wanted : earlier.keys) {
    for (Claim& waiter : locks_.at(wanted.key).queue) {
      if (!IsOf(waiter, earlier.session, earlier.acquire)) continue;
      waiter.session = retry.session;
      waiter.acquire = retry.sequence;
    }
  }
  sessions_.at(retry.session).waiting[retry.sequence] = retry.key;
  TellQueued(FindWaiter(retry.session, retry.sequence));
  Decide(earlier.session, earlier.acquire, Outcome::kNotHeld);
  return true;
}

void LockModel::CancelAttempt(const Release& command) {
  const Acquire named = {
      .key = command.key,
      .portable = {.holder = command.holder, .attempt = command.attempt}};
  const auto found = locks_.find(command.key);
  const Lock lock = found == locks_.end() ? Lock() : found->second;
  for (const Claim& waiter : lock.queue) {
    if (!waiter.IsRetriedBy(named)) continue;
    Decide(command.session, command.sequence, Outcome::kOk);
    GiveUp(waiter);
    Decide(waiter.session, waiter.acquire, Outcome::kNotHeld);
    return Serve(waiter.keys);
  }
  for (const auto& [token, grant] : lock.holders) {
    if (!grant.claim.IsRetriedBy(named)) continue;
    Decide(command.session, command.sequence, Outcome::kOk);
    TellTaken(grant.claim.session, command.key, token);
    const Claim ended = EndGrant(command.key, token, End::kReleased);
    effects_.ended.back().is_by_holder = true;
    return ServeAfter(ended, token);
  }
  Decide(command.session, command.sequence, Outcome::kNotHeld);
}

void LockModel::WithdrawFormer(const Withdraw& command) {
  const SessionId& id = command.session;
  const SessionId former = {id.node, command.former_session};
  Decide(id, command.sequence, Outcome::kOk);
  const auto* const grant = FindGrantOf(command.key, former, command.acquire);
  if (grant == nullptr) return;
  const Claim& claim = grant->second.claim;
  if (claim.holder == 0 || claim.has_moved ||
      claim.keys.front().key != command.key) {
    return;
  }
  const FencingToken token = grant->first;
  TellTaken(former, command.key, token);
  PassOn(command.key, token, End::kWithdrawn);
}

void LockModel::ChangeCustody(const Claim& before, FencingToken token,
                              const SessionId& id, Sequence acquire) {
  for (const KeyDemand& held : before.keys) {
    Lock& lock = locks_.at(held.key);
    Holder& holder = lock.holders.at(token);
    holder.claim.session = id;
    holder.claim.acquire = acquire;
    holder.claim.has_moved = true;
    holder.granted_at = index_;
    if (before.session != id && lock.last_write.first == token &&
        lock.last_number == 0) {
      lock.last_write = {};
    }
  }
  Session& former = sessions_.at(before.session);
  if (former.decided.contains(before.acquire)) {
    Reply& stale = former.decided.at(before.acquire);
    stale = MakeReply(Reply::Kind::kAnswered, before.session);
    stale.sequence = before.acquire;
    stale.outcome = Outcome::kUnavailable;
  }
  former.held.erase(token);
  sessions_.at(id).held[token] = before.keys.front().key;
}

void LockModel::Extend(const Claim& claim, FencingToken token,
                       const SessionId& id, absl::Duration ttl) {
  for (const KeyDemand& held : claim.keys) {
    ClusterTime& deadline = locks_.at(held.key).holders.at(token).deadline;
    deadline = std::max(deadline, time_ + ttl);
  }
  effects_.leases.push_back({id, token, ttl});
}

void LockModel::Move(const Acquire& command, FencingToken token) {
  const Claim before = locks_.at(command.key).holders.at(token).claim;
  const SessionId& id = command.session;
  const bool stays = before.session == id;
  Detach(before.session, token);
  ChangeCustody(before, token, id, command.sequence);
  Extend(before, token, id, command.ttl);
  for (const KeyDemand& held : before.keys) {
    Claim& claim = locks_.at(held.key).holders.at(token).claim;
    if (claim.holder != command.portable.holder) claim.attempt = 0;
    claim.holder = command.portable.holder;
  }
  Reply answer = MakeReply(Reply::Kind::kAnswered, id);
  answer.sequence = command.sequence;
  answer.token = token;
  answer.granted_at = index_;
  Decide(std::move(answer));
  effects_.replies.back().owner = before.owner;
  if (stays) return;
  ++effects_.moved;
  if (sessions_.at(before.session).is_over) ++effects_.adopted;
  if (sessions_.at(before.session).keeper != id)
    TellTaken(before.session, command.key, token);
  DropIfDeserted(before.session);
  ServeAfter(before, token);
}

const LockModel::Holder* LockModel::FindReleased(const Release& release) const {
  const auto lock = locks_.find(release.key);
  if (lock == locks_.end()) return nullptr;
  const auto grant = lock->second.holders.find(release.token);
  if (grant == lock->second.holders.end()) return nullptr;
  const Claim& claim = grant->second.claim;
  if (claim.keys.front().key != release.key) return nullptr;
  const bool has_custody =
      claim.session == release.session && claim.acquire <= release.sequence;
  if (release.needs_custody && !has_custody) return nullptr;
  if (release.holder != 0) {
    return release.holder == claim.holder ? &grant->second : nullptr;
  }
  const bool may_be_known = claim.has_moved || release.is_lost;
  const bool is_its_own =
      claim.session == release.session && (claim.holder == 0 || !may_be_known);
  return is_its_own ? &grant->second : nullptr;
}

ClusterTime LockModel::SessionDeadlineOf(const Holder& holder) const {
  if (holder.claim.holder != 0) return holder.deadline;
  return sessions_.at(holder.claim.session).deadline;
}

void LockModel::TellTaken(const SessionId& id, const std::string& key,
                          FencingToken token) {
  Reply reply = MakeNotice(Reply::Kind::kRevoked, id);
  reply.token = token;
  reply.key = key;
  Tell(std::move(reply));
}

}  // namespace cachalot::sim
