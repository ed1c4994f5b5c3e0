#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/check.h"
#include "engine/types/limits.h"
#include "sim/checkers/demands.h"
#include "sim/model/lock_model.h"

// Who is granted what, and when.

namespace cachalot::sim {
namespace {

LockEvent::Kind KindOf(LockModel::End how) {
  switch (how) {
    case LockModel::End::kReleased:
    case LockModel::End::kWithdrawn:
      break;
    case LockModel::End::kExpired:
      return LockEvent::Kind::kExpired;
    case LockModel::End::kSessionOver:
      return LockEvent::Kind::kSessionEnded;
    case LockModel::End::kLost:
      return LockEvent::Kind::kLost;
  }
  return LockEvent::Kind::kReleased;
}

}  // namespace

// Nobody asks for enough keys at once to try how they count in the limits.
Limit LockModel::FindLockLimit(const Claim& claim) const {
  if (sessions_.at(claim.session).held.size() >= limits::kLocksPerSessionMax) {
    return Limit::kLocksPerSession;
  }
  if (IsFull()) return Limit::kLockBytes;
  const bool is_new = !locks_.contains(claim.keys.front().key);
  return is_new && locks_.size() >= limits::kLocksMax ? Limit::kLocks
                                                      : Limit::kNone;
}

bool LockModel::IsFull() const {
  // Nobody fills two gigabytes to try the real limit.
  if (lock_bytes_max_ == limits::kLockBytesMax) return false;
  uint64_t bytes = 0;
  const auto add = [&bytes](const Claim& claim) {
    const bool is_alone = claim.demand == Demand();
    bytes += (is_alone ? 24 : 36) + claim.owner.size();
    bytes += 16 * claim.holding.size();
    if (claim.holder != 0) bytes += 24;
    if (!claim.client.empty()) bytes += 16 + claim.client.size();
    if (claim.keys.size() > 1 || claim.is_cached ||
        claim.delay > absl::ZeroDuration()) {
      bytes += 12;
    }
  };
  for (const auto& [key, lock] : locks_) {
    bytes += 40 + key.size();
    if (!lock.holders.empty()) bytes += 32 * (lock.holders.size() - 1);
    for (const auto& [token, holder] : lock.holders) {
      add(holder.claim);
      bytes += holder.revoke_reason.size();
    }
    for (const Claim& claim : lock.queue) {
      add(claim);
      if (claim.keeps_turn) bytes += 4;
      if (claim.is_resizable && claim.demand.permits > 0) bytes += 4;
    }
  }
  return bytes >= lock_bytes_max_;
}

void LockModel::TakeClaim(const Claim& claim, bool waits) {
  std::optional<size_t> blocked;
  for (size_t i = 0; i < claim.keys.size(); ++i) {
    const KeyDemand& wanted = claim.keys[i];
    if (!AdmitsAtOnce(locks_[wanted.key], claim.For(wanted))) {
      blocked = blocked.value_or(i);
    }
  }
  if (!blocked.has_value()) return Grant(claim);
  if (RefuseWait(claim, *blocked, waits)) {
    for (const KeyDemand& wanted : claim.keys) TellWanted(wanted.key);
  } else {
    Enqueue(claim);
  }
  for (const KeyDemand& wanted : claim.keys) DropIfUnused(wanted.key);
}

bool LockModel::RefuseWait(const Claim& claim, size_t blocked, bool waits) {
  const auto refuse = [&](Outcome outcome, size_t part) {
    Reply refusal = MakeReply(Reply::Kind::kAnswered, claim.session);
    refusal.sequence = claim.acquire;
    refusal.outcome = outcome;
    ShowObstacle(claim, part, refusal);
    Decide(std::move(refusal));
    return true;
  };
  Limit limit = Limit::kNone;
  if (sessions_.at(claim.session).waiting.size() >=
      limits::kWaitersPerSessionMax) {
    limit = Limit::kWaitersPerSession;
  }
  for (size_t i = 0; i < claim.keys.size(); ++i) {
    const Lock& lock = locks_.at(claim.keys[i].key);
    const bool may_differ = claim.is_fair && waits && !HasAlready(lock, claim);
    if (!may_differ && !Agrees(lock, claim.For(claim.keys[i]))) {
      return refuse(Outcome::kInvalid, i);
    }
    if (lock.queue.size() >= limits::kWaitersPerLockMax) {
      limit = Limit::kWaitersPerLock;
    }
  }
  if (!waits) return refuse(Outcome::kHeld, blocked);
  if (limit != Limit::kNone) Refuse(claim.session, claim.acquire, limit);
  return limit != Limit::kNone;
}

void LockModel::Enqueue(const Claim& claim) {
  for (const KeyDemand& wanted : claim.keys) {
    Lock& lock = locks_.at(wanted.key);
    // Whoever has the lock would be waited for by those before him.
    Claim waiter = claim.For(wanted);
    waiter.keeps_turn = KeepsTurn(lock, waiter);
    auto place = lock.queue.end();
    if (HasPassed(lock, waiter)) {
      place = std::find_if(
          lock.queue.begin(), lock.queue.end(),
          [&lock](const Claim& other) { return !HasPassed(lock, other); });
    }
    lock.queue.insert(place, waiter);
  }
  const std::string& key = claim.keys.front().key;
  if (RefuseDeadlock(key, claim)) return;
  sessions_.at(claim.session).waiting[claim.acquire] = key;
  for (const KeyDemand& wanted : claim.keys) {
    Record(LockEvent::Kind::kWanted, wanted, claim, FencingToken());
  }
  TellQueued(claim);
  ++effects_.queued;
}

void LockModel::Grant(const Claim& claim) {
  const FencingToken token(last_token_.number() + token_step_);
  // The tokens that a cache gives out lie in a step that no grant gets.
  last_token_ =
      FencingToken(token.number() + (claim.is_cached ? kTokenStep : 0));
  const SessionId id = claim.session;
  Session& session = sessions_.at(id);
  session.held[token] = claim.keys.front().key;
  effects_.leases.push_back({id, token, claim.ttl});
  ++effects_.granted;
  if (session.waiting.contains(claim.acquire)) {
    ++effects_.granted_after_wait;
    LeaveQueues(claim);
  }
  for (const KeyDemand& wanted : claim.keys) {
    Holder& holder = locks_.at(wanted.key).holders[token];
    holder = {claim.For(wanted), index_, time_ + claim.ttl};
    holder.claim.holding.clear();  // that was for the wait
    holder.claim.since = time_;
    Record(LockEvent::Kind::kGranted, wanted, claim, token);
  }
  Reply answer = MakeReply(Reply::Kind::kAnswered, id);
  answer.sequence = claim.acquire;
  answer.token = token;
  answer.granted_at = index_;
  Decide(std::move(answer));
  for (const KeyDemand& held : claim.keys) {
    if (!locks_.at(held.key).queue.empty()) TellWanted(held.key);
  }
}

void LockModel::PassOn(const std::string& key, FencingToken token, End how) {
  ServeAfter(EndGrant(key, token, how), token);
}

LockModel::Claim LockModel::EndGrant(const std::string& key, FencingToken token,
                                     End how) {
  const Holder holder = locks_.at(key).holders.at(token);
  const Claim& claim = holder.claim;
  effects_.ended.push_back({claim.session, key, token, how});
  sessions_.at(claim.session).held.erase(token);
  Detach(claim.session, token);
  const bool is_own_will = how == End::kReleased || how == End::kWithdrawn;
  for (const KeyDemand& held : claim.keys) {
    Lock& lock = locks_.at(held.key);
    lock.holders.erase(token);
    Record(KindOf(how), held, claim, token);
    if (is_own_will || claim.delay == absl::ZeroDuration()) continue;
    lock.delayed_until =
        std::max(lock.delayed_until.value_or(time_), time_ + claim.delay);
    lock.losers.emplace(
        holder.revoke_reason.empty() ? KeeperOf(claim.session).node : NodeId(),
        claim.owner);
  }
  DropIfDeserted(claim.session);
  return claim;
}

void LockModel::ServeAfter(const Claim& ended, FencingToken token) {
  EndWaitsUnder(ended.session, token, ended.keys.front().key);
  Serve(ended.keys, /*are_freed=*/true);
}

std::optional<LockModel::Claim> LockModel::FindHeir(
    const Release& release) const {
  const Lock& lock = locks_.at(release.key);
  if (release.heir.empty() || lock.delayed_until.has_value()) return {};
  const size_t looked_at = std::min(lock.queue.size(), limits::kListWaitersMax);
  for (size_t i = 0; i < looked_at; ++i) {
    const Claim& claim = lock.queue[i];
    if (claim.keys.size() > 1 || Keeps(claim, release.token)) continue;
    if (!Admits(lock, claim)) continue;
    if (claim.owner == release.heir) return claim;
    if (sessions_.at(claim.session).name == release.heir) return claim;
  }
  return {};
}

void LockModel::DropIfUnused(const std::string& key) {
  const Lock& lock = locks_.at(key);
  if (!lock.holders.empty() || !lock.queue.empty()) return;
  if (lock.stays || lock.delayed_until.has_value()) return;
  if (!lock.value.empty()) {
    effects_.events.push_back({.kind = LockEvent::Kind::kValueSet, .key = key});
  }
  locks_.erase(key);
}

void LockModel::Record(LockEvent::Kind kind, const KeyDemand& lock,
                       const Claim& claim, FencingToken token,
                       const std::string& text) {
  effects_.events.push_back({kind, lock.key, token,
                             sessions_.at(claim.session).name, claim.owner,
                             lock.demand, text});
}

bool LockModel::Agrees(const Lock& lock, const Claim& claim) {
  if (lock.holders.empty() && lock.queue.empty()) return true;
  const Claim& first = lock.holders.empty()
                           ? lock.queue.front()
                           : lock.holders.begin()->second.claim;
  return claim.is_resizable
             ? (first.demand.permits == 0) == (claim.demand.permits == 0)
             : first.demand.permits == claim.demand.permits;
}

bool LockModel::Fits(const Demand& held, const Claim& claim) {
  return (claim.is_resizable || held.permits == claim.demand.permits) &&
         CanMeet({held, claim.demand});
}

bool LockModel::AdmitsAtOnce(const Lock& lock, const Claim& claim) {
  if (!Agrees(lock, claim) || !Admits(lock, claim)) return false;
  if (!lock.delayed_until.has_value()) return PassesQueue(lock, claim);
  if (claim.is_fair && IsCovered(lock, claim)) return true;
  return lock.losers.size() == 1 && !claim.owner.empty() &&
         lock.losers.contains({claim.session.node, claim.owner});
}

bool LockModel::Admits(const Lock& lock, const Claim& claim) {
  if (!lock.holders.empty() && !Agrees(lock, claim)) return false;
  std::vector<Part> others;
  for (const auto& [token, holder] : lock.holders) {
    others.push_back({token, holder.claim.demand});
    // It must be given up, and not be had in yet another way.
    const bool is_revoked = !holder.revoke_reason.empty();
    if (Keeps(claim, token) && is_revoked) return false;
  }
  return CanHaveBeside(others, {{}, claim.demand, claim.holding});
}

bool LockModel::PassesQueue(const Lock& lock, const Claim& claim) {
  if (lock.queue.empty()) return true;
  if (!HasAlready(lock, claim)) return false;
  return IsCovered(lock, claim) ||
         (!HasPassed(lock, lock.queue.front()) && !KeepsTurn(lock, claim));
}

bool LockModel::KeepsTurn(const Lock& lock, const Claim& claim) {
  if (!claim.is_fair || claim.demand.permits > 0 || !HasAlready(lock, claim) ||
      lock.queue.size() > limits::kComparedMax) {
    return false;
  }
  bool would_pass = false;
  for (const Claim& other : lock.queue) {
    would_pass |= !HasPassed(lock, other);
    for (const auto& [token, holder] : lock.holders) {
      if (Keeps(claim, token) && !CanMeet({holder.claim.demand, other.demand}))
        return false;
    }
  }
  return would_pass;
}

bool LockModel::IsCovered(const Lock& lock, const Claim& claim) {
  const auto adds_nothing = [&claim](const auto& grant) {
    return Keeps(claim, grant.first) &&
           AddsNothing(grant.second.claim.demand, claim.demand);
  };
  return std::any_of(lock.holders.begin(), lock.holders.end(), adds_nothing);
}

bool LockModel::HasAlready(const Lock& lock, const Claim& claim) {
  return std::any_of(
      lock.holders.begin(), lock.holders.end(),
      [&claim](const auto& grant) { return Keeps(claim, grant.first); });
}

bool LockModel::Keeps(const Claim& claim, const FencingToken& token) {
  return std::find(claim.holding.begin(), claim.holding.end(), token) !=
         claim.holding.end();
}

FencingToken LockModel::ShownTo(const Lock& lock, const Claim& claim) {
  FencingToken obstacle;
  size_t place = 0;
  for (const auto& [token, holder] : lock.holders) {
    ++place;
    if (Keeps(claim, token) || Fits(holder.claim.demand, claim)) continue;
    if (holder.claim.is_cached) return token;
    if (obstacle.IsNone() && place <= limits::kComparedMax) obstacle = token;
  }
  if (!obstacle.IsNone()) return obstacle;
  for (const auto& [token, holder] : lock.holders) {
    if (!Keeps(claim, token)) return token;
  }
  return lock.holders.begin()->first;
}

void LockModel::Serve(std::vector<KeyDemand> keys, bool are_freed) {
  for (size_t i = 0; i < keys.size(); ++i) {
    const std::string key = keys[i].key;
    if (!locks_.contains(key)) continue;
    const Lock& lock = locks_.at(key);
    // The first who gets a lock that was just freed gets it in any case.
    while (IsUnserved(lock)) {
      if (!are_freed || !lock.holders.empty()) {
        if (frees_left_ == 0) break;
        --frees_left_;
      }
      const Claim next = lock.queue.front();
      frees_left_ -= std::min(frees_left_, next.keys.size() - 1);
      Grant(next);
      keys.insert(keys.end(), next.keys.begin(), next.keys.end());
    }
    DropIfUnused(key);
  }
}

size_t LockModel::FindObstacle(const Claim& claim) const {
  for (size_t i = 0; i < claim.keys.size(); ++i) {
    const Lock& lock = locks_.at(claim.keys[i].key);
    const Claim& first = lock.queue.front();
    if (!IsOf(first, claim.session, claim.acquire)) return i;
    if (lock.delayed_until.has_value() || !Admits(lock, first)) return i;
  }
  return claim.keys.size();
}

LockModel::Claim LockModel::FindWaiter(const SessionId& id,
                                       Sequence acquire) const {
  const auto& queue = locks_.at(sessions_.at(id).waiting.at(acquire)).queue;
  const auto place = std::find_if(
      queue.begin(), queue.end(),
      [&](const Claim& claim) { return IsOf(claim, id, acquire); });
  CHECK(place != queue.end()) << id << " #" << acquire;
  return *place;
}

void LockModel::GiveUp(const Claim& claim) {
  LeaveQueues(claim);
  for (const KeyDemand& wanted : claim.keys) {
    Record(LockEvent::Kind::kGaveUp, wanted, claim, FencingToken());
  }
}

void LockModel::LeaveQueues(const Claim& claim) {
  for (const KeyDemand& wanted : claim.keys) {
    auto& queue = locks_.at(wanted.key).queue;
    queue.erase(
        std::find_if(queue.begin(), queue.end(), [&](const Claim& other) {
          return IsOf(other, claim.session, claim.acquire);
        }));
  }
}

}  // namespace cachalot::sim
