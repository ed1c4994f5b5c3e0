#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "sim/checkers/demands.h"
#include "sim/model/lock_model.h"

// Claims whose callers keep other locks while they wait: deadlocks, and waits
// that end with what was kept.

namespace cachalot::sim {

std::set<std::pair<SessionId, Sequence>> LockModel::FindStuck() const {
  std::set<std::pair<SessionId, Sequence>> stuck;
  std::map<FencingToken, std::vector<std::pair<SessionId, Sequence>>> keepers;
  for (const auto& [key, lock] : locks_) {
    for (const Claim& claim : lock.queue) {
      stuck.insert({claim.session, claim.acquire});
      for (const FencingToken& token : claim.holding) {
        keepers[token].push_back({claim.session, claim.acquire});
      }
    }
  }
  // Who keeps what the claim waits for, and is stuck himself.
  const auto is_blocked = [&](const Lock& lock, const Claim& claim) {
    for (const auto& [token, holder] : lock.holders) {
      const auto kept = keepers.find(token);
      if (kept == keepers.end()) continue;
      const bool is_his = Keeps(claim, token) && claim.demand.permits == 0;
      if (is_his || Fits(holder.claim.demand, claim)) continue;
      for (const auto& keeper : kept->second) {
        if (stuck.contains(keeper)) return true;
      }
    }
    return false;
  };
  const auto is_next_everywhere = [&](const Claim& claim) {
    return std::all_of(
        claim.keys.begin(), claim.keys.end(), [&](const KeyDemand& wanted) {
          const Lock& lock = locks_.at(wanted.key);
          const Claim& next = *std::find_if(
              lock.queue.begin(), lock.queue.end(), [&](const Claim& other) {
                return stuck.contains({other.session, other.acquire});
              });
          return IsOf(next, claim.session, claim.acquire) &&
                 !is_blocked(lock, next);
        });
  };
  // Lets everybody go on who can, until nobody can.
  bool somebody_went_on = true;
  while (std::exchange(somebody_went_on, false)) {
    for (const auto& [key, lock] : locks_) {
      for (const Claim& claim : lock.queue) {
        const std::pair waiter(claim.session, claim.acquire);
        if (!stuck.contains(waiter)) continue;
        if (!is_next_everywhere(claim)) break;  // nor are those behind it
        stuck.erase(waiter);
        somebody_went_on = true;
      }
    }
  }
  return stuck;
}

bool LockModel::RefuseDeadlock(const std::string& key, const Claim& claim) {
  if (claim.holding.empty()) return false;
  const std::set<std::pair<SessionId, Sequence>> stuck = FindStuck();
  if (!stuck.contains({claim.session, claim.acquire})) return false;
  // Shown is the first who is in its way, or in that of one before it, and
  // waits for ever.
  Lock& lock = locks_.at(key);
  const auto is_in_the_way = [&](const auto& grant) {
    const Demand& held = grant.second.claim.demand;
    bool is_it = false;
    for (const Claim& other : lock.queue) {
      const bool is_his = Keeps(other, grant.first) && held.permits == 0;
      is_it = is_it || (!is_his && !Fits(held, other));
      if (IsOf(other, claim.session, claim.acquire)) break;
    }
    return is_it && IsKeptBy(stuck, grant.first);
  };
  const auto shown =
      std::find_if(lock.holders.begin(), lock.holders.end(), is_in_the_way);
  Reply refusal = MakeReply(Reply::Kind::kAnswered, claim.session);
  refusal.sequence = claim.acquire;
  refusal.outcome = Outcome::kDeadlock;
  if (shown != lock.holders.end()) {
    ShowHolder(shown->first, shown->second, refusal);
  }
  LeaveQueues(claim);
  Decide(std::move(refusal));
  return true;
}

bool LockModel::IsKeptBy(
    const std::set<std::pair<SessionId, Sequence>>& waiters,
    const FencingToken& token) const {
  for (const auto& [key, lock] : locks_) {
    for (const Claim& claim : lock.queue) {
      if (Keeps(claim, token) &&
          waiters.contains({claim.session, claim.acquire})) {
        return true;
      }
    }
  }
  return false;
}

void LockModel::EndWaitsUnder(const SessionId& id, const FencingToken& token,
                              const std::string& freed) {
  if (!sessions_.contains(id)) return;
  std::vector<std::string> left;
  const std::map<Sequence, std::string> waiting = sessions_.at(id).waiting;
  for (const auto& [acquire, key] : waiting) {
    const Claim claim = FindWaiter(id, acquire);
    if (!Keeps(claim, token)) continue;
    GiveUp(claim);
    Decide(id, acquire, Outcome::kNotHeld);
    for (const KeyDemand& wanted : claim.keys) {
      if (wanted.key != freed) left.push_back(wanted.key);
    }
  }
  for (const std::string& key : left) Serve({{key}});
}

}  // namespace cachalot::sim
