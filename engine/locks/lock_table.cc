#include "engine/locks/lock_table.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/check.h"
#include "engine/limits.h"
#include "engine/locks/deadlock.h"

namespace cachalot {
namespace {

// Whether a lease may be this long. Others are refused and not shortened to the
// limits: the holder would believe in the length that it asked for.
bool IsTtl(absl::Duration ttl) {
  return limits::TtlMin() <= ttl && ttl <= limits::TtlMax();
}

bool IsValid(const OpenSession& command) {
  return IsTtl(command.ttl) && command.name.size() <= limits::kNameBytesMax;
}

bool IsValid(const Acquire& command) {
  return !command.key.empty() && command.key.size() <= limits::kKeyBytesMax &&
         command.owner.size() <= limits::kOwnerBytesMax && IsTtl(command.ttl) &&
         command.demand.IsValid() &&
         command.holding.size() <= limits::kHoldingMax &&
         std::adjacent_find(command.holding.begin(), command.holding.end(),
                            std::greater_equal<>()) == command.holding.end();
}

bool IsValid(const Revoke& command) {
  return !command.key.empty() && command.key.size() <= limits::kKeyBytesMax &&
         !command.reason.empty() &&
         command.reason.size() <= limits::kReasonBytesMax;
}

Decided Busy(Limit limit) {
  return {.outcome = Outcome::kBusy, .limit = limit};
}

void ShowHolder(const HolderSeen& holder, Reply& reply) {
  reply.token = holder.token;
  reply.lease_remaining = holder.lease_remaining;
  reply.session_remaining = holder.session_remaining;
  reply.holder = holder.session;
  reply.holder_name = holder.name;
  reply.owner = holder.owner;
  reply.demand = holder.demand;
  reply.text = holder.text;
}

}  // namespace

LockTable::LockTable(const LockTable& other) = default;
LockTable& LockTable::operator=(const LockTable& other) = default;
LockTable::LockTable(LockTable&& other) noexcept = default;
LockTable& LockTable::operator=(LockTable&& other) noexcept = default;
LockTable::~LockTable() = default;

std::vector<Reply> LockTable::Apply(LogIndex index, ClusterTime time,
                                    absl::Span<const LockCommand> commands) {
  std::vector<Reply> replies;
  replies.reserve(commands.size());
  Turn turn{.index = index,
            .time = time,
            .replies = &replies,
            .frees = frees_per_entry_};
  Apply(commands, turn);
  return replies;
}

void LockTable::ApplyWithoutReplies(LogIndex index, ClusterTime time,
                                    absl::Span<const LockCommand> commands) {
  Turn turn{.index = index,
            .time = time,
            .replies = nullptr,
            .frees = frees_per_entry_};
  Apply(commands, turn);
}

void LockTable::Apply(absl::Span<const LockCommand> commands, Turn& turn) {
  CHECK(turn.index > applied_) << turn.index << " after " << applied_;
  CHECK(turn.time >= time_) << turn.time << " after " << time_;
  applied_ = turn.index;
  time_ = turn.time;
  const size_t frees = turn.frees;
  for (const LockCommand& command : commands) {
    if (succession_.end.has_value()) break;
    std::visit([&](const auto& body) { Do(body, turn); }, command);
  }
  last_work_ = commands.size() + turn.expired + frees - turn.frees;
}

absl::Status LockTable::CheckEnd(LogIndex index, ClusterTime time) const {
  return applied_ > index || time_ > time
             ? absl::InvalidArgumentError("lock table: ahead of its snapshot")
             : absl::OkStatus();
}

Reply* LockTable::Turn::Tell(Reply::Kind kind, const SessionId& session) {
  if (replies == nullptr) return nullptr;
  Reply& reply = replies->emplace_back();
  reply.kind = kind;
  reply.session = session;
  reply.index = index;
  return &reply;
}

void LockTable::Turn::Answer(const SessionId& session, Sequence sequence,
                             const Decided& decided) {
  Reply* reply = Tell(Reply::Kind::kAnswered, session);
  if (reply == nullptr) return;
  reply->sequence = sequence;
  reply->outcome = decided.outcome;
  reply->token = decided.token;
  reply->granted_at = decided.granted_at;
  reply->limit = decided.limit;
  if (decided.holder != nullptr) ShowHolder(*decided.holder, *reply);
}

std::optional<ClusterTime> LockTable::NextDeadline() const {
  if (succession_.end.has_value()) return std::nullopt;
  if (!locks_.unserved().empty()) return time_;
  const std::optional<ClusterTime> session = sessions_.NextDeadline();
  const std::optional<ClusterTime> lock = locks_.NextDeadline();
  if (!session.has_value()) return lock;
  if (!lock.has_value()) return session;
  return std::min(*session, *lock);
}

Expire LockTable::Due(ClusterTime time, size_t limit) const {
  Expire expire;
  for (const SessionSlot slot : sessions_.Due(time, limit)) {
    expire.sessions.push_back({sessions_[slot].id, sessions_[slot].renewal});
  }
  for (const std::string& key : locks_.unserved()) {
    if (expire.locks.size() == limit) return expire;
    expire.locks.push_back({.key = key});
  }
  for (const GrantOfLock& grant :
       locks_.Due(time, limit - expire.locks.size())) {
    expire.locks.push_back({locks_[grant.lock].key, grant.token});
  }
  return expire;
}

std::vector<LockInfo> LockTable::List(const ListLocksRequest& request,
                                      ClusterTime time, bool* more) const {
  const size_t limit =
      request.limit == 0
          ? limits::kListLocksMax
          : std::min<size_t>(request.limit, limits::kListLocksMax);
  const Locks::ByKey& by_key = locks_.by_key();
  auto next = request.after < request.prefix
                  ? by_key.lower_bound(request.prefix)
                  : by_key.lower_bound(request.after);
  std::vector<LockInfo> page;
  *more = false;
  for (; next != by_key.end(); ++next) {
    if (!absl::StartsWith(next->first, request.prefix)) break;
    const Lock& lock = locks_[next->second];
    const bool is_begun = lock.key == request.after;
    if (is_begun && request.after_token.IsNone()) continue;
    const Holder* holder =
        lock.holders.After(is_begun ? request.after_token : FencingToken());
    for (; holder != nullptr; holder = lock.holders.After(holder->token)) {
      if (page.size() == limit) {
        *more = true;
        return page;
      }
      page.push_back(Describe(lock, *holder, time));
    }
  }
  return page;
}

std::optional<LockInfo> LockTable::Find(absl::string_view key,
                                        ClusterTime time) const {
  const std::optional<LockSlot> slot = locks_.Find(key);
  if (!slot.has_value()) return std::nullopt;
  const Lock& lock = locks_[*slot];
  return Describe(lock, lock.holders.first(), time);
}

std::vector<WaiterInfo> LockTable::ListWaiters(
    const ListWaitersRequest& request, bool* more) const {
  const size_t limit =
      request.limit == 0
          ? limits::kListWaitersMax
          : std::min<size_t>(request.limit, limits::kListWaitersMax);
  std::vector<WaiterInfo> page;
  *more = false;
  const std::optional<LockSlot> lock = locks_.Find(request.key);
  if (!lock.has_value()) return page;
  uint32_t place = 0;
  for (const auto& [ticket, waiter] : locks_[*lock].queue) {
    if (place++ < request.skip) continue;
    if (page.size() == limit) {
      *more = true;
      break;
    }
    const Claim& claim = waiter.claim;
    const Session& session = sessions_[claim.session];
    page.push_back(
        {session.id, session.name, claim.owner.ToString(), claim.demand});
  }
  return page;
}

bool LockTable::DestroyMore(size_t locks) {
  const bool has_sessions = !sessions_.DestroyMore(locks);
  return locks_.DestroyMore(locks) && !has_sessions;
}

void LockTable::Do(const OpenSession& command, Turn& turn) {
  const auto refuse = [&](const Decided& decided) {
    turn.Answer(command.session, Sequence(), decided);
  };
  if (!sessions_.FindOpen(command.session).has_value()) {
    if (command.session.IsNone() || closed_.Contains(command.session) ||
        sessions_.Find(command.session).has_value()) {
      turn.Tell(Reply::Kind::kSessionGone, command.session);
      return;
    }
    if (!IsValid(command)) return refuse({.outcome = Outcome::kInvalid});
    if (turn.time < opens_at_) {
      // Somebody else's session may open first.
      tokens_.RaiseAbove(command.token_floor);
      if (Reply* reply =
              turn.Tell(Reply::Kind::kQuarantined, command.session)) {
        reply->session_remaining = opens_at_ - turn.time;
      }
      return;
    }
    if (sessions_.size() >= limits::kSessionsMax) {
      return refuse(Busy(Limit::kSessions));
    }
    if (sessions_.CountOf(command.session.node, limits::kSessionsPerNodeMax) ==
        limits::kSessionsPerNodeMax) {
      return refuse(Busy(Limit::kSessionsPerNode));
    }
    sessions_.Add({.id = command.session,
                   .name = command.name,
                   .ttl = command.ttl,
                   .deadline = turn.time + command.ttl});
  }
  tokens_.RaiseAbove(command.token_floor);
  if (Reply* reply = turn.Tell(Reply::Kind::kOpened, command.session)) {
    reply->token = tokens_.last();
  }
}

void LockTable::Do(const KeepAlive& command, Turn& turn) {
  const std::optional<SessionSlot> session =
      sessions_.FindOpen(command.session);
  if (Reply* reply = turn.Tell(
          session.has_value() ? Reply::Kind::kKept : Reply::Kind::kSessionGone,
          command.session)) {
    reply->renewal = command.renewal;
    if (session.has_value()) reply->token = tokens_.last();
  }
  if (!session.has_value()) return;
  sessions_.Renew(*session, command.renewal, turn.time);
  sessions_.memos(*session).ForgetBelow(command.first_outstanding);
  // Before the repeated answers, which may include a refusal to renew: the
  // holder has to learn the reason first.
  const Session& kept = sessions_[*session];
  size_t room = kRepeatedPerKeepAlive;
  for (const FencingToken& token : kept.revoked) {
    if (room-- == 0) break;
    TellRevoked(kept.held.at(token), token, turn);
  }
  RepeatDecided(*session, turn);
}

void LockTable::Do(const CloseSession& command, Turn& turn) {
  turn.Tell(Reply::Kind::kClosed, command.session);
  const std::optional<SessionSlot> session =
      sessions_.FindOpen(command.session);
  if (session.has_value()) {
    End(*session, turn);
  } else {
    // Its OpenSession may still arrive.
    closed_.Add(command.session, turn.time);
  }
}

void LockTable::Do(const Acquire& command, Turn& turn) {
  const std::optional<SessionSlot> session = Admit(command, turn);
  if (!session.has_value()) return;
  const auto decide = [&](Decided&& decided) {
    Decide(*session, command.sequence, std::move(decided), turn);
  };
  if (!IsValid(command)) return decide({.outcome = Outcome::kInvalid});
  if (!command.holding.empty() && !HoldsAll(*session, command.holding)) {
    return decide({.outcome = Outcome::kNotHeld});
  }
  if (sessions_[*session].held.size() >= limits::kLocksPerSessionMax) {
    return decide(Busy(Limit::kLocksPerSession));
  }
  if (locks_.bytes() >= lock_bytes_max_) {
    return decide(Busy(Limit::kLockBytes));
  }
  if (locks_.size() >= limits::kLocksMax &&
      !locks_.Find(command.key).has_value()) {
    return decide(Busy(Limit::kLocks));
  }
  Claim claim{.session = *session,
              .ttl = command.ttl,
              .acquire = command.sequence,
              .demand = command.demand,
              .owner = Label(command.owner)};
  const LockSlot slot = locks_.FindOrAdd(command.key);
  const Lock& lock = locks_[slot];
  if (lock.holders.empty()) return Grant(slot, std::move(claim), turn);
  Waiter waiter{.claim = std::move(claim), .holding = command.holding};
  const Holder& first = lock.FirstBeside(waiter);
  const bool agrees = first.claim.demand.permits == command.demand.permits;
  if (agrees && lock.AdmitsAtOnce(waiter)) {
    Grant(slot, std::move(waiter.claim), turn);
    // It may be in the way of one who was to be served next.
    if (!lock.queue.empty()) locks_.NoteServed(slot);
    return;
  }
  if (!agrees || !command.waits) {
    return decide(
        {.outcome = agrees ? Outcome::kHeld : Outcome::kInvalid,
         .token = first.token,
         .holder = std::make_shared<const HolderSeen>(See(first, turn.time))});
  }
  if (lock.queue.size() >= limits::kWaitersPerLockMax) {
    return decide(Busy(Limit::kWaitersPerLock));
  }
  if (sessions_[*session].memos.waiting() >= limits::kWaitersPerSessionMax) {
    return decide(Busy(Limit::kWaitersPerSession));
  }
  const Place place = {slot, locks_.Enqueue(slot, std::move(waiter))};
  if (!command.holding.empty()) {
    const bool is_refused = RefuseDeadlock(place, turn);
    // It may stand before one who was to be served next.
    locks_.NoteServed(slot);
    if (is_refused) return;
  }
  sessions_.memos(*session).Put(command.sequence,
                                Waiting{place.lock, place.ticket});
  TellQueued(place, turn);
}

void LockTable::Do(const Renew& command, Turn& turn) {
  // Before the refusal, new or repeated: the holder has to learn the reason
  // first.
  const std::optional<SessionSlot> holder = sessions_.FindOpen(command.session);
  if (holder.has_value() &&
      sessions_[*holder].revoked.contains(command.token)) {
    TellRevoked(sessions_[*holder].held.at(command.token), command.token, turn);
  }
  const std::optional<SessionSlot> session = Admit(command, turn);
  if (!session.has_value()) return;
  const auto decide = [&](Decided&& decided) {
    Decide(*session, command.sequence, std::move(decided), turn);
  };
  if (!IsTtl(command.ttl)) return decide({.outcome = Outcome::kInvalid});
  const std::optional<LockSlot> lock =
      FindHeld(*session, command.key, command.token);
  if (!lock.has_value() ||
      sessions_[*session].revoked.contains(command.token)) {
    return decide({.outcome = Outcome::kNotHeld});
  }
  locks_.Extend(*lock, command.token, turn.time + command.ttl);
  decide({.outcome = Outcome::kOk, .token = command.token});
}

void LockTable::Do(const Release& command, Turn& turn) {
  const std::optional<SessionSlot> session = Admit(command, turn);
  if (!session.has_value()) return;
  const std::optional<LockSlot> lock =
      FindHeld(*session, command.key, command.token);
  const Outcome outcome = lock.has_value() ? Outcome::kOk : Outcome::kNotHeld;
  Decide(*session, command.sequence, {.outcome = outcome}, turn);
  if (lock.has_value()) PassOn(*lock, command.token, turn);
}

void LockTable::Do(const Withdraw& command, Turn& turn) {
  const std::optional<SessionSlot> session = Admit(command, turn);
  if (!session.has_value()) return;
  const Memos& memos = sessions_[*session].memos;
  const bool can_be_known =
      memos.IsForgotten(command.acquire) || memos.HasRoomFor(command.acquire);
  if (!can_be_known || command.acquire == command.sequence) {
    return Decide(*session, command.sequence, {.outcome = Outcome::kInvalid},
                  turn);
  }
  const Memo& memo = memos.Find(command.acquire);
  std::optional<LockSlot> left;  // the lock whose queue it leaves
  if (const auto* waiting = std::get_if<Waiting>(&memo)) {
    left = waiting->lock;
    locks_.Dequeue(waiting->lock, waiting->ticket);
  }
  // An Acquire that arrives after its Withdraw must have no effect.
  const bool is_open = std::holds_alternative<Waiting>(memo) ||
                       (std::holds_alternative<Unseen>(memo) &&
                        !memos.IsForgotten(command.acquire));
  if (is_open) {
    Decide(*session, command.acquire, {.outcome = Outcome::kWithdrawn}, turn);
  }
  Decide(*session, command.sequence, {.outcome = Outcome::kOk}, turn);
  // It may have been in the way of those behind it.
  if (left.has_value()) return Serve(*left, turn);
  // The lock decides, not the memo, which may be forgotten while the lock is
  // held.
  const std::optional<LockSlot> lock = locks_.Find(command.key);
  if (!lock.has_value()) return;
  const Holder* holder =
      locks_[*lock].holders.FindGrantOf(*session, command.acquire);
  if (holder != nullptr) PassOn(*lock, holder->token, turn);
}

void LockTable::Do(const Expire& command, Turn& turn) {
  turn.expired += command.sessions.size() + command.locks.size();
  for (const Expire::OfSession& part : command.sessions) {
    ExpireSession(part, turn);
  }
  for (const Expire::OfLock& part : command.locks) ExpireLock(part, turn);
}

void LockTable::Do(const BeginTerm& command, Turn& turn) {
  const bool is_first_term = tokens_.last().IsNone();
  if (is_first_term) opens_at_ = turn.time + command.quarantine;
  tokens_.RaiseAbove(command.token_base);
  frees_per_entry_ = command.frees_per_entry;
  lock_bytes_max_ = command.lock_bytes_max;
  sessions_.GiveGrace(turn.time, command.grace);
}

void LockTable::Do(const Revoke& command, Turn& turn) {
  const std::optional<SessionSlot> session = Admit(command, turn);
  if (!session.has_value()) return;
  const auto decide = [&](Decided&& decided) {
    Decide(*session, command.sequence, std::move(decided), turn);
  };
  if (!IsValid(command)) return decide({.outcome = Outcome::kInvalid});
  const std::optional<LockSlot> slot = locks_.Find(command.key);
  if (!slot.has_value()) return decide({.outcome = Outcome::kNotHeld});
  const Holders& holders = locks_[*slot].holders;
  const bool is_for_all = command.token.IsNone();
  const Holder* holder =
      is_for_all ? &holders.first() : holders.Find(command.token);
  if (holder == nullptr) return decide({.outcome = Outcome::kNotHeld});
  decide(
      {.outcome = Outcome::kOk,
       .token = holder->token,
       .holder = std::make_shared<const HolderSeen>(See(*holder, turn.time))});
  RevokeFrom(*slot, *holder, command.reason, turn);
  while (is_for_all && turn.frees > 0 &&
         (holder = holders.After(holder->token)) != nullptr) {
    if (!holder->revoke_reason.empty()) continue;
    --turn.frees;
    RevokeFrom(*slot, *holder, command.reason, turn);
  }
  // Whoever waits for the lock in another way is not granted it any more.
  locks_.NoteServed(*slot);
}

void LockTable::Do(const WelcomeCluster& command, Turn&) {
  succession_.Apply(command);
  tokens_.RaiseAbove(command.token_floor);
}

void LockTable::Do(const EndCluster& command, Turn&) {
  succession_.Apply(command);
}

// Has no effect if the session was renewed since the leader proposed this, or
// if the entry's own time is before the deadline (engine/client/README.md,
// lemma 2). Nor if the entry has freed enough: the leader proposes it again.
void LockTable::ExpireSession(const Expire::OfSession& part, Turn& turn) {
  const std::optional<SessionSlot> slot = sessions_.Find(part.session);
  if (!slot.has_value()) return;
  const Session& session = sessions_[*slot];
  if (session.renewal != part.renewal) return;
  if (turn.time < session.deadline || turn.frees == 0) return;
  if (session.is_over) return FreeLocksOf(*slot, turn);
  turn.Tell(Reply::Kind::kSessionGone, part.session);
  End(*slot, turn);
}

// The same for a lock: it names the grant, and a renewal has moved the
// deadline.
void LockTable::ExpireLock(const Expire::OfLock& part, Turn& turn) {
  const std::optional<LockSlot> slot = locks_.Find(part.key);
  if (!slot.has_value()) return;
  if (part.token.IsNone()) return Serve(*slot, turn);
  const Holder* holder = locks_[*slot].holders.Find(part.token);
  if (holder == nullptr || turn.time < holder->deadline) return;
  const SessionId& session = sessions_[holder->claim.session].id;
  if (Reply* reply = turn.Tell(Reply::Kind::kRevoked, session)) {
    reply->token = part.token;
    reply->key = part.key;
  }
  PassOn(*slot, part.token, turn);
}

template <typename Command>
std::optional<SessionSlot> LockTable::Admit(const Command& command,
                                            Turn& turn) {
  const SessionId& id = command.session;
  const Sequence sequence = command.sequence;
  const std::optional<SessionSlot> session = sessions_.FindOpen(id);
  if (!session.has_value()) {
    turn.Tell(Reply::Kind::kSessionGone, id);
    return std::nullopt;
  }
  sessions_.memos(*session).ForgetBelow(command.first_outstanding);
  const Memos& memos = sessions_[*session].memos;
  const Memo& memo = memos.Find(sequence);
  if (std::holds_alternative<Unseen>(memo)) {
    if (memos.IsForgotten(sequence)) {
      RepeatForgotten(*session, command, turn);
      return std::nullopt;
    }
    if (memos.HasRoomFor(sequence)) return session;
    turn.Answer(id, sequence, Busy(Limit::kRequestsPerSession));
    return std::nullopt;
  }
  if (const auto* decided = std::get_if<Decided>(&memo)) {
    turn.Answer(id, sequence, *decided);
  } else {
    const auto& [lock, ticket] = std::get<Waiting>(memo);
    TellQueued({lock, ticket}, turn);
  }
  return std::nullopt;
}

// Only a request that waited can be decided below the window before its session
// knows. The session asks again, and the lock itself has the answer.
void LockTable::RepeatForgotten(SessionSlot session, const Acquire& command,
                                Turn& turn) {
  Decided decided{.outcome = Outcome::kWithdrawn};
  const std::optional<LockSlot> lock = locks_.Find(command.key);
  if (lock.has_value()) {
    const Holder* holder =
        locks_[*lock].holders.FindGrantOf(session, command.sequence);
    if (holder != nullptr) {
      decided = {.outcome = Outcome::kOk,
                 .token = holder->token,
                 .granted_at = holder->granted_at};
    }
  }
  turn.Answer(command.session, command.sequence, decided);
}

std::optional<LockSlot> LockTable::FindHeld(SessionSlot session,
                                            absl::string_view key,
                                            FencingToken token) const {
  // By the token: the session's own grants are fewer than all locks.
  const auto& held = sessions_[session].held;
  const auto found = held.find(token);
  if (found == held.end() || locks_[found->second].key != key) {
    return std::nullopt;
  }
  return found->second;
}

void LockTable::LeaveQueues(SessionSlot session, Turn& turn) {
  const Memos& memos = sessions_[session].memos;
  turn.frees -= std::min(turn.frees, memos.waiting());
  std::vector<LockSlot> left;
  const auto leave = [this, &left](const Memo& memo) {
    if (const auto* waiting = std::get_if<Waiting>(&memo)) {
      locks_.Dequeue(waiting->lock, waiting->ticket);
      left.push_back(waiting->lock);
    }
  };
  for (const auto& [sequence, memo] : memos.waiting_below()) leave(memo);
  for (Sequence next = memos.first(); next < memos.end(); next = next.Next()) {
    leave(memos.Find(next));
  }
  // It may have been in the way of those behind it. Now that it waits for
  // nothing more, it is granted nothing.
  for (const LockSlot lock : left) Serve(lock, turn);
}

void LockTable::End(SessionSlot session, Turn& turn) {
  // First, or the session would be granted the locks that it releases.
  LeaveQueues(session, turn);
  closed_.Add(sessions_[session].id, turn.time);
  sessions_.End(session, turn.time);
  FreeLocksOf(session, turn);
}

void LockTable::FreeLocksOf(SessionSlot session, Turn& turn) {
  const auto& held = sessions_[session].held;
  while (!held.empty() && turn.frees > 0) {
    --turn.frees;
    const auto [token, lock] = *held.begin();
    PassOn(lock, token, turn);
  }
  if (held.empty()) sessions_.Remove(session);
}

void LockTable::Grant(LockSlot lock, Claim&& claim, Turn& turn) {
  const FencingToken token = tokens_.Next();
  auto& held = sessions_.held(claim.session);
  held.emplace_hint(held.end(), token, lock);
  Decide(claim.session, claim.acquire,
         {.outcome = Outcome::kOk, .token = token, .granted_at = turn.index},
         turn);
  const ClusterTime deadline = turn.time + claim.ttl;
  locks_.Add(lock, {.token = token,
                    .granted_at = turn.index,
                    .deadline = deadline,
                    .claim = std::move(claim)});
}

void LockTable::Serve(LockSlot slot, Turn& turn) {
  const Lock& lock = locks_[slot];
  // The first holder costs an entry no more than whoever had the lock before.
  bool is_first = lock.holders.empty();
  while (lock.CanServe() && (is_first || turn.frees > 0)) {
    if (!is_first) --turn.frees;
    is_first = false;
    Grant(slot, locks_.TakeFirst(slot).claim, turn);
  }
  locks_.NoteServed(slot);
  if (lock.holders.empty()) locks_.Remove(slot);
}

void LockTable::PassOn(LockSlot lock, FencingToken token, Turn& turn) {
  const Holder& holder = *locks_[lock].holders.Find(token);
  const SessionSlot session = holder.claim.session;
  sessions_.held(session).erase(token);
  if (!holder.revoke_reason.empty()) sessions_.revoked(session).erase(token);
  locks_.End(lock, token);
  if (!locks_.keepers().empty()) EndWaitsUnder(token, lock, turn);
  Serve(lock, turn);
}

bool LockTable::HoldsAll(SessionSlot session,
                         const std::vector<FencingToken>& tokens) const {
  const Session& holder = sessions_[session];
  return std::all_of(
      tokens.begin(), tokens.end(), [&holder](const FencingToken& token) {
        return holder.held.contains(token) && !holder.revoked.contains(token);
      });
}

bool LockTable::RefuseDeadlock(const Place& place, Turn& turn) {
  const std::vector<GrantOfLock> ring =
      FindDeadlock(locks_, place, turn.deadlock_steps);
  if (ring.empty()) return false;
  const Waiter waiter = locks_[place.lock].queue.at(place.ticket);
  locks_.Dequeue(place.lock, place.ticket);
  const auto is_own = [&waiter](const GrantOfLock& grant) {
    return absl::c_binary_search(waiter.holding, grant.token);
  };
  HolderSeen seen =
      See(*locks_[place.lock].holders.Find(ring.front().token), turn.time);
  for (const GrantOfLock& grant : ring) {
    const Lock& lock = locks_[grant.lock];
    if (!seen.text.empty()) {
      absl::StrAppend(&seen.text, ", who waits for ", lock.key, "; ");
    }
    absl::StrAppend(&seen.text, lock.key, " is held by ");
    if (is_own(grant)) {
      absl::StrAppend(&seen.text, "this caller");
      continue;
    }
    const Claim& holder = lock.holders.Find(grant.token)->claim;
    absl::StrAppend(&seen.text, sessions_[holder.session].name,
                    holder.owner.empty() ? "" : " for ", holder.owner.view());
  }
  if (!is_own(ring.back())) {
    absl::StrAppend(&seen.text, ", who waits for ", locks_[place.lock].key,
                    " behind this caller");
  }
  seen.text.resize(std::min(seen.text.size(), limits::kDeadlockBytesMax));
  const FencingToken token = seen.token;
  Decide(waiter.claim.session, waiter.claim.acquire,
         {.outcome = Outcome::kDeadlock,
          .token = token,
          .holder = std::make_shared<const HolderSeen>(std::move(seen))},
         turn);
  return true;
}

void LockTable::EndWaitsUnder(FencingToken token, LockSlot lock, Turn& turn) {
  const Locks::Keepers& keepers = locks_.keepers();
  std::vector<LockSlot> left;
  for (;;) {
    const auto keeper = keepers.lower_bound({token, Sequence()});
    if (keeper == keepers.end() || keeper->first.first != token) break;
    const Sequence acquire = keeper->first.second;
    const Place place = keeper->second;
    const SessionSlot session =
        locks_[place.lock].queue.at(place.ticket).claim.session;
    locks_.Dequeue(place.lock, place.ticket);
    Decide(session, acquire, {.outcome = Outcome::kNotHeld}, turn);
    if (place.lock != lock) left.push_back(place.lock);
  }
  // They may have been in the way of those behind them.
  for (const LockSlot other : left) Serve(other, turn);
}

void LockTable::Decide(SessionSlot session, Sequence sequence,
                       Decided&& decided, Turn& turn) {
  turn.Answer(sessions_[session].id, sequence, decided);
  sessions_.memos(session).Put(sequence, std::move(decided));
}

void LockTable::RepeatDecided(SessionSlot session, Turn& turn) const {
  if (turn.replies == nullptr) return;
  const Memos& memos = sessions_[session].memos;
  size_t room = kRepeatedPerKeepAlive;
  for (Sequence next = memos.first(); next < memos.end() && room > 0;
       next = next.Next()) {
    if (const auto* decided = std::get_if<Decided>(&memos.Find(next))) {
      turn.Answer(sessions_[session].id, next, *decided);
      --room;
    }
  }
}

// A waiter is told who holds the lock, so that its caller can be told if the
// wait ends first.
void LockTable::TellQueued(const Place& place, Turn& turn) const {
  const Lock& lock = locks_[place.lock];
  const Waiter& waiter = lock.queue.at(place.ticket);
  Reply* reply =
      turn.Tell(Reply::Kind::kQueued, sessions_[waiter.claim.session].id);
  if (reply == nullptr) return;
  reply->sequence = waiter.claim.acquire;
  ShowHolder(See(lock.FirstBeside(waiter), turn.time), *reply);
}

void LockTable::RevokeFrom(LockSlot lock, const Holder& holder,
                           const std::string& reason, Turn& turn) {
  if (holder.revoke_reason.empty()) {
    locks_.Revoke(lock, holder.token, reason);
    sessions_.revoked(holder.claim.session).insert(holder.token);
  }
  TellRevoked(lock, holder.token, turn);
}

void LockTable::TellRevoked(LockSlot slot, FencingToken token,
                            Turn& turn) const {
  const Lock& lock = locks_[slot];
  const Holder& holder = *lock.holders.Find(token);
  Reply* reply =
      turn.Tell(Reply::Kind::kMustRelease, sessions_[holder.claim.session].id);
  if (reply == nullptr) return;
  reply->token = token;
  reply->key = lock.key;
  reply->text = holder.revoke_reason.ToString();
}

HolderSeen LockTable::See(const Holder& holder, ClusterTime time) const {
  const Session& session = sessions_[holder.claim.session];
  return {.session = session.id,
          .name = session.name,
          .owner = holder.claim.owner.ToString(),
          .token = holder.token,
          .lease_remaining = holder.deadline - time,
          .session_remaining = session.deadline - time,
          .demand = holder.claim.demand};
}

LockInfo LockTable::Describe(const Lock& lock, const Holder& holder,
                             ClusterTime time) const {
  const Session& session = sessions_[holder.claim.session];
  return {.key = lock.key,
          .token = holder.token,
          .holder = session.id,
          .holder_name = session.name,
          .owner = holder.claim.owner.ToString(),
          .remaining = std::min(holder.deadline, session.deadline) - time,
          .lease_remaining = holder.deadline - time,
          .session_remaining = session.deadline - time,
          .waiters = static_cast<uint32_t>(lock.queue.size()),
          .revoke_reason = holder.revoke_reason.ToString(),
          .demand = holder.claim.demand};
}

}  // namespace cachalot
