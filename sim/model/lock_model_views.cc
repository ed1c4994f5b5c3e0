#include <algorithm>
#include <tuple>

#include "absl/strings/match.h"
#include "engine/types/limits.h"
#include "sim/model/lock_model.h"

// What the model shows, and how the table must agree with it.

namespace cachalot::sim {
namespace {

// How many of a page may be listed. `asked`: 0 is the maximum.
size_t PageLimit(uint32_t asked, size_t max) {
  return asked == 0 ? max : std::min<size_t>(asked, max);
}

std::string Describe(const Reply* reply) {
  if (reply == nullptr) return "nothing";
  return Say(ReplyKindName(reply->kind), " ", reply->session, " #",
             reply->sequence, " ", reply->outcome, " ", reply->token);
}

}  // namespace

bool LockModel::IsHeld(absl::string_view key, FencingToken token) const {
  const auto lock = locks_.find(key);
  if (lock == locks_.end()) return false;
  const auto holder = lock->second.holders.find(token);
  return holder != lock->second.holders.end() &&
         (holder->second.claim.holder != 0 ||
          HasSession(holder->second.claim.session));
}

std::string LockModel::RevokeReasonOf(absl::string_view key,
                                      FencingToken token) const {
  const auto lock = locks_.find(key);
  if (lock == locks_.end()) return "";
  const auto holder = lock->second.holders.find(token);
  return holder == lock->second.holders.end() ? ""
                                              : holder->second.revoke_reason;
}

std::vector<LockModel::Holdings> LockModel::sessions() const {
  std::vector<Holdings> all;
  for (const auto& [id, session] : sessions_) {
    if (session.is_parked || IsSharedLease(id)) continue;
    Holdings& owned = all.emplace_back();
    owned.session = id;
    for (const auto& [token, key] : session.held) {
      if (locks_.at(key).holders.at(token).claim.holder != 0) continue;
      owned.held.push_back(token);
    }
    owned.waiting = session.waiting.size();
  }
  return all;
}

std::optional<ClusterTime> LockModel::NextDeadline() const {
  std::optional<ClusterTime> next;
  if (!successor_.IsNone()) return next;
  const auto note = [&next](ClusterTime deadline) {
    if (!next.has_value() || deadline < *next) next = deadline;
  };
  for (const auto& [id, session] : sessions_) {
    if (!session.is_parked) note(session.deadline);
  }
  for (const auto& [key, lock] : locks_) {
    if (IsUnserved(lock)) return time_;
    if (lock.delayed_until.has_value()) note(*lock.delayed_until);
    for (const auto& [token, holder] : lock.holders) note(holder.deadline);
  }
  return next;
}

Expire LockModel::Due(ClusterTime time, size_t limit) const {
  std::vector<std::tuple<ClusterTime, SessionId, uint64_t>> sessions;
  for (const auto& [id, session] : sessions_) {
    if (time < session.deadline || session.is_parked) continue;
    sessions.emplace_back(session.deadline, id, session.renewal);
  }
  std::vector<std::tuple<ClusterTime, FencingToken, std::string>> locks;
  std::set<std::pair<ClusterTime, std::string>> delays;
  Expire due;
  for (const auto& [key, lock] : locks_) {
    if (IsUnserved(lock) && due.locks.size() < limit) {
      due.locks.push_back({.key = key});
    }
    for (const auto& [token, holder] : lock.holders) {
      if (time < holder.deadline || holder.claim.keys[0].key != key ||
          IsAttached(holder, token))
        continue;
      locks.emplace_back(holder.deadline, token, key);
    }
    if (lock.delayed_until.has_value()) {
      delays.emplace(*lock.delayed_until, key);
    }
  }
  for (const auto& [end, key] : delays) {
    if (end <= time && due.locks.size() < limit) due.locks.push_back({key});
  }
  std::sort(sessions.begin(), sessions.end());
  std::sort(locks.begin(), locks.end());
  sessions.resize(std::min(limit, sessions.size()));
  locks.resize(std::min(limit - due.locks.size(), locks.size()));
  for (const auto& [deadline, id, renewal] : sessions) {
    due.sessions.push_back({id, renewal});
  }
  for (const auto& [deadline, token, key] : locks) {
    due.locks.push_back({key, token});
  }
  return due;
}

std::vector<LockInfo> LockModel::List(const ListLocksRequest& request,
                                      ClusterTime time, bool* more) const {
  const size_t limit = PageLimit(request.limit, limits::kListLocksMax);
  std::vector<LockInfo> page;
  *more = false;
  for (const auto& [key, lock] : locks_) {
    if (!absl::StartsWith(key, request.prefix)) continue;
    if (key < request.after) continue;
    if (IsAnchor(key) && !absl::StartsWith(request.prefix, kAnchorPrefix))
      continue;
    for (LockInfo& info : InfoOf(key, lock, time)) {
      const bool is_read =
          key == request.after &&
          (request.after_token.IsNone() || info.token <= request.after_token);
      if (is_read) continue;
      *more = page.size() == limit;
      if (*more) return page;
      page.push_back(std::move(info));
    }
  }
  return page;
}

std::vector<WaiterInfo> LockModel::ListWaiters(
    const ListWaitersRequest& request, bool* more) const {
  const size_t limit = PageLimit(request.limit, limits::kListWaitersMax);
  std::vector<WaiterInfo> page;
  *more = false;
  const auto found = locks_.find(request.key);
  if (found == locks_.end()) return page;
  const std::deque<Claim>& queue = found->second.queue;
  for (size_t place = request.skip; place < queue.size(); ++place) {
    *more = page.size() == limit;
    if (*more) break;
    const Claim& claim = queue[place];
    page.push_back({.session = claim.session,
                    .name = sessions_.at(claim.session).name,
                    .owner = claim.owner,
                    .demand = claim.demand,
                    .client = claim.client,
                    .waited = AgeOf(claim, time_)});
  }
  return page;
}

std::vector<LockInfo> LockModel::InfoOf(const std::string& key,
                                        const Lock& lock,
                                        ClusterTime time) const {
  std::vector<LockInfo> all;
  for (const auto& [token, holder] : lock.holders) {
    const Session& session = sessions_.at(holder.claim.session);
    all.push_back(
        {.key = key,
         .token = token,
         .holder = KeeperOf(holder.claim.session),
         .holder_name = session.name,
         .owner = holder.claim.owner,
         .remaining =
             std::min(holder.deadline, SessionDeadlineOf(holder)) - time,
         .lease_remaining = holder.deadline - time,
         .session_remaining = SessionDeadlineOf(holder) - time,
         .revoke_reason = holder.revoke_reason,
         .demand = holder.claim.demand,
         .is_cached = holder.claim.is_cached,
         .client = holder.claim.client,
         .held_for = AgeOf(holder.claim, time),
         .portable_ttl = holder.claim.holder != 0 ? holder.claim.ttl
                                                  : absl::ZeroDuration()});
  }
  if (all.empty()) all.push_back({.key = key});
  for (LockInfo& info : all) {
    info.waiters = static_cast<uint32_t>(lock.queue.size());
    info.has_value = !lock.value.empty();
    info.value_stays = lock.stays;
    info.delay_remaining = DelayLeft(lock, time);
  }
  return all;
}

absl::Duration LockModel::AgeOf(const Claim& claim, ClusterTime time) {
  const bool is_known = !claim.client.empty() && claim.since < time;
  return is_known ? time - claim.since : absl::ZeroDuration();
}

absl::Duration LockModel::DelayLeft(const Lock& lock, ClusterTime time) {
  if (!lock.delayed_until.has_value()) return absl::ZeroDuration();
  return std::max(absl::Milliseconds(1), *lock.delayed_until - time);
}

bool LockModel::HasQueue(const LockTable& table, const std::string& key) const {
  bool table_has_more = false;
  bool model_has_more = false;
  return table.ListWaiters({.key = key}, &table_has_more) ==
             ListWaiters({.key = key}, &model_has_more) &&
         table_has_more == model_has_more;
}

Complaint LockModel::Compare(const LockTable& table) const {
  const auto open = static_cast<size_t>(std::count_if(
      sessions_.begin(), sessions_.end(),
      [](const auto& session) { return !session.second.is_over; }));
  if (table.session_count() != open) {
    return Say("the table has ", table.session_count(), " sessions after ",
               index_, ", the model ", open);
  }
  if (table.ListLimits(SessionId()).front().used != sessions_.size())
    return Say("the table and the model keep other ended sessions after ",
               index_);
  if (table.lock_count() != locks_.size()) {
    return Say("the table has ", table.lock_count(), " locks after ", index_,
               ", the model ", locks_.size());
  }
  if (table.last_token() != last_token_) {
    return Say("the table has given tokens up to ", table.last_token(),
               ", the model up to ", last_token_);
  }
  const Succession& succession = table.succession();
  const ClusterId successor =
      succession.end.has_value() ? succession.end->successor : ClusterId();
  if (succession.welcome != welcome_ || successor != successor_) {
    return Say("the table and the model differ in what was agreed on with ",
               "other clusters after entry ", index_);
  }
  if (table.NextDeadline() != NextDeadline()) {
    return Say("the table and the model differ in the next deadline",
               " after entry ", index_);
  }
  for (const auto& [key, lock] : locks_) {
    bool more = false;
    const bool is_same =
        table.List({.prefix = key, .limit = 1}, time_, &more) ==
            std::vector{InfoOf(key, lock, time_).front()} &&
        (lock.value.empty() ||
         table.Get({.key = key}, time_).values == std::vector{lock.value});
    if (!is_same) {
      return Say("the table and the model differ in lock ", key,
                 " after entry ", index_);
    }
    if (!lock.queue.empty() && !HasQueue(table, key)) {
      return Say("the table and the model differ in who waits for ", key,
                 " after entry ", index_);
    }
  }
  return std::nullopt;
}

Complaint CheckReplies(LogIndex index, const std::vector<Reply>& model,
                       const std::vector<Reply>& table) {
  const auto is_same = [](const Reply& ours, const Reply& theirs) {
    if (theirs.outcome != Outcome::kDeadlock) return ours == theirs;
    Reply wordless = theirs;
    return !std::exchange(wordless.text, {}).empty() && ours == wordless;
  };
  const auto [expected, actual] = std::mismatch(
      model.begin(), model.end(), table.begin(), table.end(), is_same);
  if (expected == model.end() && actual == table.end()) return std::nullopt;
  return Say("entry ", index, ": the model replies \"",
             Describe(expected == model.end() ? nullptr : &*expected),
             "\", the table \"",
             Describe(actual == table.end() ? nullptr : &*actual), "\"");
}

}  // namespace cachalot::sim
