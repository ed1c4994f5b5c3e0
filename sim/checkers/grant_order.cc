#include "sim/checkers/grant_order.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "engine/types/request.h"
#include "sim/checkers/demands.h"

namespace cachalot::sim {

Complaint GrantOrder::ObserveEntry(const std::vector<LockCommand>& commands,
                                   const std::vector<Reply>& replies) {
  for (const LockCommand& command : commands) ObserveCommand(command);
  Complaint complaint;
  for (const Reply& reply : replies) {
    complaint = Either(std::move(complaint), ObserveReply(reply));
  }
  complaint = Either(std::move(complaint), CheckWakeUps());
  for (const FencingToken& token : std::exchange(unrecalled_, {})) {
    complaint = Either(
        std::move(complaint),
        Say("the cached lock with ", token, " is wanted, and not recalled"));
  }
  touched_.clear();
  requests_ended_ = 0;
  done_ = 0;
  for (const LockCommand& command : commands) {
    if (const auto* begin = std::get_if<BeginTerm>(&command)) {
      frees_per_entry_ = begin->frees_per_entry;
    }
  }
  return complaint;
}

// A sequence number belongs to one request: a retry asks for the same.
void GrantOrder::ObserveCommand(const LockCommand& command) {
  using Kind = Asked::Kind;
  if (const auto* acquire = std::get_if<Acquire>(&command)) {
    Asked asked = {.kind = Kind::kAcquire,
                   .key = acquire->key,
                   .demands = {{acquire->key, acquire->demand}},
                   .holding = acquire->holding,
                   .has_delay = acquire->delay_ms > 0,
                   .is_cached = acquire->is_cached,
                   .portable = acquire->portable};
    for (const auto& [key, demand] : acquire->also) asked.demands[key] = demand;
    for (const auto& [key, demand] : asked.demands)
      has_fixed_sizes_ |= demand.permits > 0 && !acquire->is_resizable;
    asked_.try_emplace({acquire->session, acquire->sequence}, std::move(asked))
        .first->second.is_fair = acquire->is_fair;
  }
  if (const auto* release = std::get_if<Release>(&command)) {
    asked_.try_emplace(
        {release->session, release->sequence},
        Asked{.kind = Kind::kRelease,
              .key = release->key,
              .token = release->attempt == 0 ? release->token : FencingToken(),
              .has_heir = !release->heir.empty()});
  }
  if (const auto* renew = std::get_if<Renew>(&command);
      renew != nullptr && renew->shared != nullptr) {
    asked_.try_emplace({renew->session, renew->sequence},
                       Asked{.kind = Kind::kRenewShared,
                             .token = renew->token,
                             .attach = renew->shared->attach});
  }
  if (const auto* withdraw = std::get_if<Withdraw>(&command)) {
    SessionId asker = withdraw->session;
    if (withdraw->former_session != 0) asker.number = withdraw->former_session;
    asked_.try_emplace({withdraw->session, withdraw->sequence},
                       Asked{.kind = Kind::kWithdraw,
                             .key = withdraw->key,
                             .acquire = {asker, withdraw->acquire}});
  }
  if (const auto* expire = std::get_if<Expire>(&command)) {
    for (const Expire::OfSession& part : expire->sessions) {
      // It frees more of what the session held, of which nobody is told.
      const auto session = sessions_.find(part.session);
      if (session == sessions_.end() || !session->second.is_over) continue;
      done_ += frees_per_entry_;
    }
  }
}

Complaint GrantOrder::ObserveReply(const Reply& reply) {
  switch (reply.kind) {
    case Reply::Kind::kOpened:
      if (!sessions_[reply.session].is_over) return std::nullopt;
      return Say("session ", reply.session, " came back after it was over");
    case Reply::Kind::kClosed:
      sessions_[reply.session];  // it may never have been opened
      EndSession(reply.session);
      return std::nullopt;
    case Reply::Kind::kSessionGone:
      EndSession(reply.session);
      return std::nullopt;
    case Reply::Kind::kRevoked:
      ObserveTaken(reply);
      return std::nullopt;
    case Reply::Kind::kMustRelease:
      ++done_;
      revoked_.insert(reply.token);
      return std::nullopt;  // the holder keeps it for now
    case Reply::Kind::kQueued:
      ObserveQueued(reply);
      return std::nullopt;
    case Reply::Kind::kAnswered:
      return ObserveAnswer(reply);
    case Reply::Kind::kWanted:
      unrecalled_.erase(reply.token);
      return std::nullopt;
    case Reply::Kind::kKept:
    case Reply::Kind::kQuarantined:
      return std::nullopt;
  }
  return std::nullopt;
}

Complaint GrantOrder::ObserveAnswer(const Reply& reply) {
  const RequestKey request(reply.session, reply.sequence);
  const auto found = asked_.find(request);
  if (found == asked_.end()) return std::nullopt;  // a renewal
  Asked& asked = found->second;
  const bool is_ok = reply.outcome == Outcome::kOk;
  switch (asked.kind) {
    case Asked::Kind::kAcquire:
      if (is_ok) return ObserveGrant(request, asked, reply.token);
      LeaveQueues(request);
      return std::nullopt;
    case Asked::Kind::kRelease:
      if (is_ok) Free(asked.key, asked.token);
      if (asked.has_heir) heir_ = reply.token;
      return std::nullopt;
    case Asked::Kind::kRenewShared:
      return ObserveSharedRenewal(asked, reply);
    case Asked::Kind::kWithdraw: {
      if (!is_ok) return std::nullopt;
      const RequestKey acquire = asked.acquire;
      LeaveQueues(acquire);
      touched_.insert(asked.key);
      for (const auto& [token, holder] : locks_[asked.key].holders) {
        if (holder.request != acquire) continue;
        const auto portable = portable_.find(token);
        if (portable != portable_.end() && portable->second.has_moved) break;
        Free(asked.key, token);
        break;
      }
      return std::nullopt;
    }
  }
  return std::nullopt;
}

void GrantOrder::ObserveQueued(const Reply& reply) {
  const RequestKey request(reply.session, reply.sequence);
  const auto found = asked_.find(request);
  if (found == asked_.end()) return;
  for (const auto& [key, demand] : found->second.demands) {
    Lock& lock = locks_[key];
    for (const auto& [token, holder] : lock.holders) {
      if (holder.is_cached) unrecalled_.insert(token);
    }
    std::deque<RequestKey>& queue = lock.queue;
    if (std::find(queue.begin(), queue.end(), request) != queue.end()) continue;
    // A retry takes the place of an earlier copy that has not been refused.
    const auto earlier =
        std::find_if(queue.begin(), queue.end(), [&](const RequestKey& other) {
          const Asked& copy = asked_.at(other);
          return copy.portable.attempt != 0 && copy.key == found->second.key &&
                 copy.portable == found->second.portable;
        });
    if (earlier != queue.end()) {
      *earlier = request;
      sessions_[reply.session].keys.insert(key);
      continue;
    }
    auto place = queue.end();
    if (KeepsTurn(key, request)) found->second.in_turn.insert(key);
    if (HasPassed(key, request)) {
      place = std::find_if(queue.begin(), queue.end(),
                           [&, &key = key](const auto& other) {
                             return !HasPassed(key, other);
                           });
    }
    queue.insert(place, request);
    lock.was_kept |= found->second.demands.size() > 1;
    sessions_[reply.session].keys.insert(key);
    touched_.insert(key);
  }
}

Complaint GrantOrder::ObserveGrant(const RequestKey& request, Asked& asked,
                                   const FencingToken& token) {
  const auto& [session, sequence] = request;
  if (!asked.grant.IsNone()) {
    if (asked.grant == token) return std::nullopt;  // a retry
    return Say(session, " #", sequence, " was granted ", asked.key,
               " twice, with ", asked.grant, " and ", token);
  }
  asked.grant = token;
  Session& owner = sessions_[session];
  if (owner.is_over) {
    return Say(asked.key, " was granted to ", session, ", which is over");
  }
  if (portable_.contains(token)) return ObserveMove(request, asked);
  if (token <= last_token_) {
    return Say("token ", token, " of ", asked.key, " does not rise above ",
               last_token_);
  }
  last_token_ = token;
  Complaint complaint = AddPortable(asked);
  for (const auto& [key, demand] : asked.demands) {
    owner.keys.insert(key);
    complaint = Either(std::move(complaint), AddHolder(request, asked, key));
  }
  return complaint;
}

Complaint GrantOrder::ObserveMove(const RequestKey& request,
                                  const Asked& asked) {
  PortableGrant& grant = portable_.at(asked.grant);
  const Portable& first = grant.asked.portable;
  const Portable& now = asked.portable;
  const bool is_named = now.resumes.IsNone()
                            ? now.attempt != 0 && now.attempt == first.attempt
                            : now.resumes == asked.grant;
  const bool is_passed =
      now.holder != first.holder && now.former_holder == first.holder;
  if ((now.holder != first.holder && !is_passed) || !is_named ||
      asked.key != grant.asked.key) {
    return Say(asked.key, " (token ", asked.grant, ") moved to ", request.first,
               " #", request.second, ", which had no right to it");
  }
  if (revoked_.contains(asked.grant)) {
    return Say(asked.key, " (token ", asked.grant, ") moved though revoked");
  }
  grant.has_moved = true;
  if (is_passed) grant.asked.portable = {.holder = now.holder};
  for (const auto& [key, demand] : grant.asked.demands) {
    Lock& lock = locks_[key];
    lock.holders.at(asked.grant).request = request;
    if (grant.asked.has_delay) lock.delayers.insert(request.first.node);
  }
  return std::nullopt;
}

Complaint GrantOrder::ObserveSharedRenewal(const Asked& asked,
                                           const Reply& reply) {
  if (reply.shared == nullptr) return std::nullopt;
  const SessionId lease = SharedLeaseOf(asked.token);
  for (const FencingToken token : asked.attach) {
    const auto is_it = [token](const auto& one) { return one.token == token; };
    if (!reply.shared->is_renewed ||
        absl::c_any_of(reply.shared->missing, is_it))
      continue;
    // A repeated attachment changes nothing, and the anchor may have been
    // passed on since the first.
    const auto has_right = [&](const Asked& lock) {
      return locks_[lock.key].holders.at(token).request.first == lease ||
             lock.portable.holder ==
                 portable_.at(asked.token).asked.portable.holder;
    };
    const auto grant = portable_.find(token);
    if (grant == portable_.end() || revoked_.contains(token) ||
        !has_right(grant->second.asked)) {
      return Say("token ", token, " is attached to the shared lease ",
                 asked.token, ", which has no right to it");
    }
    grant->second.has_moved = true;
    for (const auto& [key, demand] : grant->second.asked.demands)
      locks_[key].holders.at(token).request = {lease, Sequence()};
  }
  // The member that renews the lease counts as the loser of its grants.
  for (const auto& [token, grant] : portable_) {
    if (!grant.asked.has_delay) continue;
    for (const auto& [key, demand] : grant.asked.demands) {
      if (locks_[key].holders.at(token).request.first == lease)
        locks_[key].delayers.insert(reply.session.node);
    }
  }
  return std::nullopt;
}

Complaint GrantOrder::AddPortable(const Asked& asked) {
  const Portable& portable = asked.portable;
  if (!portable.is_set()) return std::nullopt;
  if (!portable.resumes.IsNone()) {
    return Say(asked.key, " was granted anew to a request that resumes ",
               portable.resumes);
  }
  for (const auto& [token, other] : portable_) {
    if (portable.attempt != 0 && other.asked.portable == portable &&
        other.asked.key == asked.key) {
      return Say("one attempt holds ", asked.key, " twice, with ", token,
                 " and ", asked.grant);
    }
  }
  portable_[asked.grant] = {asked};
  return std::nullopt;
}

void GrantOrder::ObserveTaken(const Reply& reply) {
  const auto& holders = locks_[reply.key].holders;
  const auto holder = holders.find(reply.token);
  // The keeper of a shared lease is told for it.
  const SessionId& loser =
      IsSharedLease(reply.holder) ? reply.holder : reply.session;
  const bool has_moved = holder != holders.end() &&
                         portable_.contains(reply.token) &&
                         holder->second.request.first != loser;
  if (has_moved) return;
  // It counts among the locks that the entry frees.
  if (IsSharedLease(loser)) done_ += limits::kKeysPerClaimMax;
  Free(reply.key, reply.token);
}

Complaint GrantOrder::AddHolder(const RequestKey& request, const Asked& asked,
                                const std::string& key) {
  const auto& [session, sequence] = request;
  const Demand& demand = asked.demands.at(key);
  Lock& lock = locks_[key];
  const bool may_pass = asked.grant == heir_ || MayPass(key, request);
  if (!CanHaveBeside(lock.Held(), {{}, demand, asked.holding})) {
    const Holder& holder = lock.holders.begin()->second;
    return Say(key, " was granted to ", session, " #", sequence, " (",
               Describe(demand), ") while ", holder.request.first, " #",
               holder.request.second, " held it (", Describe(holder.demand),
               ")");
  }
  ++done_;
  touched_.insert(key);
  lock.holders[asked.grant] = {request, demand, asked.is_cached};
  if (asked.has_delay) lock.delayers.insert(session.node);
  // What was left is free by now, if this could not be had beside it.
  std::erase_if(lock.left, [&demand](const Demand& left) {
    return !CanMeet({left, demand});
  });
  if (!lock.queue.empty() && lock.queue.front() == request) {
    lock.is_unserved = false;
    lock.queue.pop_front();
    return std::nullopt;
  }
  std::erase(lock.queue, request);
  if (may_pass) return std::nullopt;
  return Say(key, " was granted to ", session, " #", sequence, " before ",
             lock.queue.front().first, " #", lock.queue.front().second,
             ", who had waited longer");
}

std::vector<Part> GrantOrder::Lock::Held() const {
  std::vector<Part> held;
  for (const auto& [token, holder] : holders) {
    held.push_back({token, holder.demand});
  }
  return held;
}

bool GrantOrder::HasAlready(const Lock& lock, const RequestKey& request) const {
  const auto asked = asked_.find(request);
  if (asked == asked_.end()) return false;
  return std::any_of(
      asked->second.holding.begin(), asked->second.holding.end(),
      [&lock](const auto& token) { return lock.holders.contains(token); });
}

bool GrantOrder::KeepsTurn(const std::string& key,
                           const RequestKey& request) const {
  const Lock& lock = locks_.at(key);
  const Asked& asked = asked_.at(request);
  if (!asked.is_fair || asked.demands.at(key).permits > 0 ||
      lock.queue.size() > limits::kComparedMax)
    return false;
  bool would_pass = false;
  for (const RequestKey& other : lock.queue) {
    would_pass |= !HasPassed(key, other);
    for (const FencingToken& token : asked.holding) {
      const auto own = lock.holders.find(token);
      if (own != lock.holders.end() &&
          !CanMeet({own->second.demand, asked_.at(other).demands.at(key)})) {
        return false;
      }
    }
  }
  return would_pass;
}

bool GrantOrder::HasPassed(const std::string& key,
                           const RequestKey& request) const {
  return HasAlready(locks_.at(key), request) &&
         !asked_.at(request).in_turn.contains(key);
}

bool GrantOrder::KeepsRevoked(const Lock& lock, const Asked& asked) const {
  return std::any_of(asked.holding.begin(), asked.holding.end(),
                     [&](const FencingToken& token) {
                       return lock.holders.contains(token) &&
                              revoked_.contains(token);
                     });
}

bool GrantOrder::MayPass(const std::string& key,
                         const RequestKey& request) const {
  const Lock& lock = locks_.at(key);
  if (lock.queue.empty()) return true;
  if (lock.delayers.contains(request.first.node)) return true;
  if (!HasAlready(lock, request)) return false;
  if (!HasPassed(key, lock.queue.front()) && !KeepsTurn(key, request))
    return true;
  // Or if it keeps nobody out whom what it has does not keep out already.
  const Asked& asked = asked_.at(request);
  return std::any_of(
      asked.holding.begin(), asked.holding.end(), [&](const auto& token) {
        const auto own = lock.holders.find(token);
        return own != lock.holders.end() &&
               AddsNothing(own->second.demand, asked.demands.at(key));
      });
}

bool GrantOrder::CouldHave(const std::string& key,
                           const RequestKey& request) const {
  const Lock& lock = locks_.at(key);
  const Asked& asked = asked_.at(request);
  std::vector<Part> held = lock.Held();
  for (const Demand& left_over : lock.left) held.push_back({{}, left_over});
  const auto has_other_size = [&](const Part& part) {
    return part.demand.permits != asked.demands.at(key).permits;
  };
  if (has_fixed_sizes_ && std::ranges::any_of(held, has_other_size))
    return false;
  return lock.queue.front() == request && lock.delayers.empty() &&
         !KeepsRevoked(lock, asked) &&
         CanHaveBeside(held, {{}, asked.demands.at(key), asked.holding});
}

void GrantOrder::Free(const std::string& key, FencingToken token) {
  touched_.insert(key);
  const auto holder = locks_[key].holders.extract(token);
  if (holder.empty()) return;
  const auto portable = portable_.extract(token);
  const Asked& asked = portable.empty() ? asked_.at(holder.mapped().request)
                                        : portable.mapped().asked;
  for (const auto& [held, demand] : asked.demands) {
    locks_[held].holders.erase(token);
    touched_.insert(held);
  }
}

void GrantOrder::LeaveQueues(const RequestKey& request) {
  const auto asked = asked_.find(request);
  if (asked == asked_.end()) return;
  for (const auto& [key, demand] : asked->second.demands) {
    if (std::erase(locks_[key].queue, request) > 0) touched_.insert(key);
  }
}

void GrantOrder::EndSession(const SessionId& id) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end() || found->second.is_over) return;
  found->second.is_over = true;
  const auto first = asked_.lower_bound({id, Sequence()});
  const auto end_of_asked = asked_.upper_bound({id, Sequence(UINT64_MAX)});
  for (auto asked = first; asked != end_of_asked; ++asked) {
    requests_ended_ += std::max<size_t>(1, asked->second.demands.size());
  }
  for (const std::string& key : found->second.keys) {
    Lock& lock = locks_[key];
    const auto end = std::remove_if(
        lock.queue.begin(), lock.queue.end(),
        [&id](const RequestKey& waiter) { return waiter.first == id; });
    lock.queue.erase(end, lock.queue.end());
    touched_.insert(key);
    std::erase_if(lock.holders, [&](const auto& grant) {
      const Holder& holder = grant.second;
      if (holder.request.first != id || portable_.contains(grant.first))
        return false;
      lock.left_now.push_back(holder.demand);
      return true;
    });
  }
  found->second.keys.clear();
  // Of a session that is over, no request is answered.
  asked_.erase(first, end_of_asked);
}

Complaint GrantOrder::CheckWakeUps() {
  const size_t done = requests_ended_ + done_;
  for (const std::string& key : touched_) {
    Lock& lock = locks_[key];
    const std::vector<Demand> left = std::exchange(lock.left_now, {});
    if (done > frees_per_entry_) {
      lock.left.insert(lock.left.end(), left.begin(), left.end());
    }
  }
  for (const std::string& key : touched_) {
    Lock& lock = locks_[key];
    if (lock.queue.empty()) continue;
    const RequestKey& first = lock.queue.front();
    const Asked& asked = asked_.at(first);
    const auto could_have = [&](const auto& wanted) {
      return CouldHave(wanted.first, first);
    };
    if (!std::all_of(asked.demands.begin(), asked.demands.end(), could_have)) {
      lock.is_unserved = false;
      continue;
    }
    // The first who gets a free lock gets it in any case.
    const bool is_free =
        lock.holders.empty() && lock.left.empty() && !lock.was_kept;
    lock.is_unserved =
        !is_free && (lock.is_unserved || done >= frees_per_entry_);
    for (const auto& [other, demand] : asked.demands) {
      locks_[other].is_unserved = lock.is_unserved;
    }
    if (lock.is_unserved) continue;
    std::string beside;
    for (const auto& [token, holder] : lock.holders) {
      beside += Say(", ", holder.request.first, " #", holder.request.second,
                    " has it (", Describe(holder.demand), ")");
    }
    return Say(first.first, " #", first.second, " waits for ", key, " (",
               Describe(asked.demands.at(key)), ") and could have it", beside);
  }
  return std::nullopt;
}

}  // namespace cachalot::sim
