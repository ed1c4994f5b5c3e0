#include "engine/locks/lock_table.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>
#include <variant>

#include "absl/time/time.h"
#include "engine/base/check.h"
#include "engine/types/limits.h"

// The commands, and that each request takes effect once. Who is granted what is
// in lock_table_claims.cc, what can be read in lock_table_views.cc.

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

bool IsKey(const std::string& key) {
  return !key.empty() && key.size() <= limits::kKeyBytesMax;
}

bool HasValidTerms(const Acquire& command) {
  if (command.is_cached) {
    return command.demand.IsPlain() && command.also.empty() &&
           command.holding.empty() && command.delay_ms == 0 &&
           command.portable == Portable();
  }
  if (!command.portable.is_set() && command.portable != Portable())
    return false;
  const std::vector<KeyDemand>& also = command.also;
  if (also.size() >= limits::kKeysPerClaimMax) return false;
  for (auto other = also.begin(); other != also.end(); ++other) {
    const auto is_same = [&](const KeyDemand& k) {
      return k.key == other->key;
    };
    if (!IsKey(other->key) || !other->demand.IsValid() ||
        other->key == command.key ||
        std::any_of(also.begin(), other, is_same)) {
      return false;
    }
  }
  return absl::Milliseconds(command.delay_ms) <= limits::DelayMax();
}

// Two who may write never hold a lock together, unless they are one caller.
bool MayWrite(const Demand& demand) {
  return demand.permits == 0 &&
         Includes(demand.mode, LockMode::kProtectedWrite);
}

bool IsValid(const Acquire& command) {
  return IsKey(command.key) && HasValidTerms(command) &&
         command.owner.size() <= limits::kOwnerBytesMax && IsTtl(command.ttl) &&
         command.client.size() <= limits::kClientBytesMax &&
         command.demand.IsValid() &&
         command.holding.size() <= limits::kHoldingMax &&
         std::adjacent_find(command.holding.begin(), command.holding.end(),
                            std::greater_equal<>()) == command.holding.end();
}

bool IsValid(const Revoke& command) {
  return IsKey(command.key) && !command.reason.empty() &&
         command.reason.size() <= limits::kReasonBytesMax;
}

}  // namespace

LockTable::LockTable(const LockTable& other) = default;
LockTable& LockTable::operator=(const LockTable& other) = default;
LockTable::LockTable(LockTable&& other) noexcept = default;
LockTable& LockTable::operator=(LockTable&& other) noexcept = default;
LockTable::~LockTable() = default;

std::vector<Reply> LockTable::Apply(LogIndex index, ClusterTime time,
                                    absl::Span<const LockCommand> commands,
                                    LockHistory* history) {
  std::vector<Reply> replies;
  replies.reserve(commands.size());
  Turn turn{.index = index,
            .time = time,
            .replies = &replies,
            .history = history,
            .frees = frees_per_entry_};
  Apply(commands, turn);
  return replies;
}

void LockTable::ApplyWithoutReplies(LogIndex index, ClusterTime time,
                                    absl::Span<const LockCommand> commands,
                                    LockHistory* history) {
  Turn turn{.index = index,
            .time = time,
            .replies = nullptr,
            .history = history,
            .frees = frees_per_entry_};
  Apply(commands, turn);
}

void LockTable::Apply(absl::Span<const LockCommand> commands, Turn& turn) {
  CHECK(turn.index > applied_) << turn.index << " after " << applied_;
  CHECK(turn.time >= time_) << turn.time << " after " << time_;
  applied_ = turn.index;
  time_ = turn.time;
  if (turn.history != nullptr) turn.history->BeginEntry(turn.index, turn.time);
  const size_t frees = turn.frees;
  for (const LockCommand& command : commands) {
    if (succession_.end.has_value()) break;
    std::visit([&](const auto& body) { Do(body, turn); }, command);
  }
  last_work_ = commands.size() + turn.other_work + frees - turn.frees;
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
  if (decided.holder != nullptr) decided.holder->ShowIn(*reply);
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
  for (const auto& [end, key] : locks_.delays()) {
    if (end > time || expire.locks.size() == limit) break;
    expire.locks.push_back({.key = key});
  }
  for (const GrantOfLock& grant :
       locks_.Due(time, limit - expire.locks.size())) {
    expire.locks.push_back({locks_[grant.lock].key, grant.token});
  }
  return expire;
}

std::string LockTable::NameOf(NodeId node) const {
  const auto found = sessions_.by_id().lower_bound(SessionId{node, 0});
  if (found == sessions_.by_id().end() || found->first.node != node) return "";
  return sessions_[found->second].name;
}

bool LockTable::AnyOpenSession(
    absl::FunctionRef<bool(const SessionId&)> matches) const {
  for (const auto& [id, slot] : sessions_.by_id()) {
    if (!sessions_[slot].is_over && matches(id)) return true;
  }
  return false;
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
    if (command.session.IsNone() || IsSharedLease(command.session) ||
        closed_.Contains(command.session) ||
        sessions_.Find(command.session).has_value()) {
      turn.Tell(Reply::Kind::kSessionGone, command.session);
      return;
    }
    if (!IsValid(command)) return refuse({.outcome = Outcome::kInvalid});
    if (command.ends_quarantine) opens_at_ = std::min(opens_at_, turn.time);
    if (turn.time < opens_at()) {
      // Somebody else's session may open first.
      tokens_.RaiseAbove(command.token_floor);
      if (Reply* reply =
              turn.Tell(Reply::Kind::kQuarantined, command.session)) {
        reply->session_remaining = opens_at() - turn.time;
        reply->token = tokens_.last();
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
    TellRevoked(*kept.held.Find(token), token, turn);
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
  if (IsValid(command)) return TakeClaim(*session, command, turn);
  Decide(*session, command.sequence, {.outcome = Outcome::kInvalid}, turn);
}

void LockTable::Do(const Renew& command, Turn& turn) {
  // Before the refusal, new or repeated: the holder has to learn the reason
  // first.
  const std::optional<SessionSlot> holder = sessions_.FindOpen(command.session);
  if (holder.has_value() &&
      sessions_[*holder].revoked.contains(command.token)) {
    TellRevoked(*sessions_[*holder].held.Find(command.token), command.token,
                turn);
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
  const Claim& claim = locks_[*lock].holders.Find(command.token)->claim;
  Boxed<SharedReport> report;
  if (command.shared != nullptr) {
    if (!claim.is_portable() || !IsAnchor(command.key))
      return decide({.outcome = Outcome::kInvalid});
    const std::optional<SessionSlot> lease =
        FindSharedLease(command, turn.time);
    if (!lease.has_value()) return decide({.outcome = Outcome::kRefused});
    report = RenewShared(*lease, *session, command, turn);
  }
  for (const Place& place : locks_.PlacesOf(claim, {*lock})) {
    locks_.Extend(place.lock, command.token, turn.time + command.ttl);
  }
  decide({.outcome = Outcome::kOk, .token = command.token});
  // No memo keeps it: after a repeated answer, the holder renews again.
  if (turn.replies != nullptr) turn.replies->back().shared = std::move(report);
  // Its node may have been told before it had handed the grant out.
  if (!locks_[*lock].queue.empty()) TellWanted(*lock, turn);
}

void LockTable::Do(const Release& command, Turn& turn) {
  const std::optional<SessionSlot> session = Admit(command, turn);
  if (!session.has_value()) return;
  if (command.attempt != 0) return CancelAttempt(*session, command, turn);
  if (ReleaseUncontended(*session, command, turn)) return;
  const std::optional<LockSlot> lock = FindReleased(*session, command);
  if (!lock.has_value()) {
    return Decide(*session, command.sequence, {.outcome = Outcome::kNotHeld},
                  turn);
  }
  const SessionSlot keeper =
      locks_[*lock].holders.Find(command.token)->claim.session;
  if (keeper != *session) TellTaken(keeper, *lock, command.token, turn);
  Places freed = EndGrant(
      *lock, command.token,
      command.is_lost ? LockEvent::Kind::kLost : LockEvent::Kind::kReleased,
      turn);
  const std::optional<Place> heir = FindHeir(*lock, command);
  const FencingToken next =
      heir.has_value() ? TokenCounter(tokens_).Next() : FencingToken();
  Decide(*session, command.sequence, {.outcome = Outcome::kOk, .token = next},
         turn);
  if (heir.has_value()) Grant(Dequeue(*heir, freed), turn);
  ServeAfter(command.token, std::move(freed), turn);
  if (command.needs_custody) EndSharedLease(command.token, turn);
}

void LockTable::Do(const SetValue& command, Turn& turn) {
  const std::optional<SessionSlot> session = Admit(command, turn);
  if (!session.has_value()) return;
  const auto decide = [&](Decided&& decided) {
    Decide(*session, command.sequence, std::move(decided), turn);
  };
  const std::optional<LockSlot> lock = locks_.Find(command.key);
  const Holder* const holder =
      lock.has_value() ? locks_[*lock].holders.Find(command.token) : nullptr;
  if (holder == nullptr || holder->claim.session != *session) {
    return decide({.outcome = Outcome::kNotHeld});
  }
  // It was sent before a move, so its place among the writes is unknown.
  if (holder->claim.has_moved && command.sequence < holder->claim.acquire) {
    return decide({.outcome = Outcome::kNotHeld});
  }
  const SharedBytes& value = command.value;
  if (!MayWrite(holder->claim.demand) ||
      value.size() > limits::kValueBytesMax ||
      command.number > limits::kWriteNumberMax) {
    return decide({.outcome = Outcome::kInvalid});
  }
  const LockValue old = locks_[*lock].value();
  // A later write has overtaken it: as if this one had come just before that.
  const Sequence write = command.number == 0
                             ? command.sequence
                             : LockValue::Numbered(command.number);
  // Numbers order all writes of a holder since this grant began, also under its
  // other grants. Without `is_per_holder`, all writes count as the holder's.
  const bool is_ordered =
      command.number == 0 ? !old.is_numbered() && old.writer == command.token
                          : old.is_numbered() && old.writer >= command.token;
  const uint64_t writer = holder->claim.holder;
  if ((is_ordered && old.write >= write) ||
      (command.is_per_holder &&
       locks_[*lock].LastWriteOf(writer, command.token) >= command.number)) {
    return decide({.outcome = Outcome::kOk});
  }
  if (old.bytes.empty() && !value.empty() &&
      locks_.values() >= limits::kValuesMax) {
    return decide(Busy(Limit::kValues));
  }
  if (locks_.value_bytes() - old.bytes.size() + value.size() >
      limits::kAllValueBytesMax) {
    return decide(Busy(Limit::kValueBytes));
  }
  const bool stays = command.stays || (command.keeps_staying && old.stays);
  LockValue next = {.bytes = value, .stays = stays && !value.empty()};
  if (command.is_per_holder) {
    locks_.NoteWrite(*lock, {writer, last_token(), command.number});
  } else {
    next.writer = command.number == 0 ? command.token : last_token();
    next.write = write;
  }
  locks_.SetValue(*lock, std::move(next));
  Record(LockEvent::Kind::kValueSet, *lock, holder->claim, command.token, turn,
         value.view());
  decide({.outcome = Outcome::kOk});
}

void LockTable::Do(const RestoreValues& command, Turn& turn) {
  if (!restore_.Take(command, turn.time, turn.time < opens_at())) return;
  turn.other_work += command.values.size();
  for (const auto& [key, value] : command.values) {
    const bool fits =
        IsKey(key) && !value.empty() &&
        value.size() <= limits::kValueBytesMax &&
        locks_.size() < limits::kLocksMax &&
        locks_.values() < limits::kValuesMax &&
        locks_.value_bytes() + value.size() <= limits::kAllValueBytesMax;
    if (!fits || locks_.Find(key).has_value()) {
      ++restore_.skipped;
      continue;
    }
    locks_.SetValue(locks_.FindOrAdd(key),
                    {.bytes = SharedBytes(value), .stays = true});
    if (turn.history != nullptr) {
      turn.history->Add(
          {.kind = LockEvent::Kind::kValueSet, .key = key, .text = value});
    }
  }
}

void LockTable::Do(const Withdraw& command, Turn& turn) {
  const std::optional<SessionSlot> session = Admit(command, turn);
  if (!session.has_value()) return;
  // A former session stays open: its other locks may be promised to clients.
  const std::optional<SessionSlot> asker =
      command.former_session == 0
          ? session
          : sessions_.FindOpen({command.session.node, command.former_session});
  if (!asker.has_value()) return WithdrawFormer(*session, command, turn);
  const Memos& memos = sessions_[*asker].memos;
  const bool can_be_known =
      memos.IsForgotten(command.acquire) || memos.HasRoomFor(command.acquire);
  if (!can_be_known || command.acquire == command.sequence) {
    return Decide(*session, command.sequence, {.outcome = Outcome::kInvalid},
                  turn);
  }
  const Memo& memo = memos.Find(command.acquire);
  Places left;  // in queues
  if (const auto* waiting = std::get_if<Waiting>(&memo)) {
    EndWait({waiting->lock, waiting->ticket}, left, turn);
  }
  // An Acquire that arrives after its Withdraw must have no effect.
  const bool is_open = std::holds_alternative<Waiting>(memo) ||
                       (std::holds_alternative<Unseen>(memo) &&
                        !memos.IsForgotten(command.acquire));
  if (is_open) {
    Decide(*asker, command.acquire, {.outcome = Outcome::kWithdrawn}, turn);
  }
  Decide(*session, command.sequence, {.outcome = Outcome::kOk}, turn);
  // It may have been in the way of those behind it.
  if (!left.empty()) return Serve(std::move(left), turn);
  // The lock decides, not the memo, which may be forgotten while the lock is
  // held.
  const std::optional<LockSlot> lock = locks_.Find(command.key);
  if (!lock.has_value()) return;
  const Holder* holder =
      locks_[*lock].holders.FindGrantOf(*asker, command.acquire);
  // The holder may have heard of a grant that has moved from another member.
  if (holder == nullptr || holder->claim.has_moved) return;
  PassOn(*lock, holder->token, LockEvent::Kind::kReleased, turn);
}

void LockTable::Do(const Expire& command, Turn& turn) {
  turn.other_work += command.sessions.size() + command.locks.size();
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
  const Holder* holder = is_for_all ? holders.After(FencingToken())
                                    : holders.FindCovering(command.token);
  if (holder == nullptr) return decide({.outcome = Outcome::kNotHeld});
  // The answer says when the lock will be free.
  Detach(*slot, holder->token);
  if (holder->claim.is_portable() &&
      command.ends_within > absl::ZeroDuration()) {
    locks_.Shorten(*slot, holder->token, turn.time + command.ends_within);
  }
  decide(
      {.outcome = Outcome::kOk,
       .token = holder->token,
       .holder = std::make_shared<const HolderSeen>(See(*holder, turn.time))});
  RevokeFrom(*slot, *holder, command, turn);
  while (is_for_all && turn.frees > 0 &&
         (holder = holders.After(holder->token)) != nullptr) {
    if (!holder->revoke_reason.empty()) continue;
    --turn.frees;
    RevokeFrom(*slot, *holder, command, turn);
  }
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
  if (session.is_parked) return;
  if (session.is_over) return FreeLocksOf(*slot, turn);
  turn.Tell(Reply::Kind::kSessionGone, part.session);
  End(*slot, turn);
}

// The same for a lock: it names the grant, and a renewal has moved the
// deadline.
void LockTable::ExpireLock(const Expire::OfLock& part, Turn& turn) {
  const std::optional<LockSlot> slot = locks_.Find(part.key);
  if (!slot.has_value()) return;
  if (part.token.IsNone()) {
    const LockDelay* const delay = locks_[*slot].delay();
    if (delay != nullptr && delay->end <= turn.time) {
      locks_.SetDelay(*slot, std::nullopt);
      if (turn.history != nullptr) {
        turn.history->Add({LockEvent::Kind::kDelayEnded, part.key});
      }
    }
    return Serve({{*slot}}, turn);
  }
  const Holder* holder = locks_[*slot].holders.Find(part.token);
  if (holder == nullptr || turn.time < DeadlineOf(*holder)) return;
  if (holder->claim.part > 0) return;  // the first key names a grant
  TellTaken(holder->claim.session, *slot, part.token, turn);
  PassOn(*slot, part.token, LockEvent::Kind::kExpired, turn);
}

template <typename Command>
std::optional<SessionSlot> LockTable::Admit(const Command& command,
                                            Turn& turn) {
  const SessionId& id = command.session;
  const Sequence sequence = command.sequence;
  const bool is_last = turn.session.has_value() &&
                       sessions_[*turn.session].id == id && !id.IsNone() &&
                       !sessions_[*turn.session].is_over;
  if (!is_last) turn.session = sessions_.FindOpen(id);
  const std::optional<SessionSlot> session = turn.session;
  if (!session.has_value()) {
    turn.Tell(Reply::Kind::kSessionGone, id);
    return std::nullopt;
  }
  sessions_.memos(*session).ForgetBelow(command.first_outstanding);
  const Memos& memos = sessions_[*session].memos;
  if (memos.IsNext(sequence)) return session;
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
    TellDecided(*session, sequence, *decided, turn);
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
  TellDecided(session, command.sequence, decided, turn);
}

std::optional<LockSlot> LockTable::FindHeld(SessionSlot session,
                                            absl::string_view key,
                                            FencingToken token) const {
  const LockSlot* const lock = sessions_[session].held.Find(token);
  if (lock == nullptr || locks_[*lock].key != key) return std::nullopt;
  return *lock;
}

std::optional<LockSlot> LockTable::FindReleased(SessionSlot session,
                                                const Release& command) const {
  const std::optional<LockSlot> lock =
      command.holder == 0 ? FindHeld(session, command.key, command.token)
                          : locks_.Find(command.key);
  const Holder* const holder =
      lock.has_value() ? locks_[*lock].holders.Find(command.token) : nullptr;
  if (holder == nullptr || holder->claim.part > 0) return std::nullopt;
  const Claim& claim = holder->claim;
  if (command.needs_custody &&
      (claim.session != session || claim.acquire > command.sequence)) {
    return std::nullopt;
  }
  const bool is_unknown_to_holder =
      command.holder == 0 && !command.is_lost && !claim.has_moved;
  return command.holder == claim.holder || is_unknown_to_holder ? lock
                                                                : std::nullopt;
}

void LockTable::TellTaken(SessionSlot session, LockSlot lock,
                          FencingToken token, Turn& turn) const {
  if (Reply* reply = TellSession(Reply::Kind::kRevoked, session, turn)) {
    reply->token = token;
    reply->key = locks_[lock].key;
  }
}

void LockTable::LeaveQueues(SessionSlot session, Turn& turn) {
  const Memos& memos = sessions_[session].memos;
  Places left;
  const auto leave = [&](const Memo& memo) {
    if (const auto* waiting = std::get_if<Waiting>(&memo)) {
      EndWait({waiting->lock, waiting->ticket}, left, turn);
    }
  };
  for (const auto& [sequence, memo] : memos.waiting_below()) leave(memo);
  for (Sequence next = memos.first(); next < memos.end(); next = next.Next()) {
    leave(memos.Find(next));
  }
  turn.frees -= std::min(turn.frees, left.size());
  // It may have been in the way of those behind it. Now that it waits for
  // nothing more, it is granted nothing.
  Serve(std::move(left), turn);
}

void LockTable::End(SessionSlot session, Turn& turn) {
  // First, or the session would be granted the locks that it releases.
  LeaveQueues(session, turn);
  closed_.Add(sessions_[session].id, turn.time);
  sessions_.End(session, turn.time);
  FreeLocksOf(session, turn);
}

void LockTable::FreeLocksOf(SessionSlot session, Turn& turn,
                            LockEvent::Kind end_of_attached) {
  const auto& held = sessions_[session].held;
  for (auto next = held.begin(); next != held.end();) {
    const auto [token, lock] = *next;
    ++next;
    const Holder& holder = *locks_[lock].holders.Find(token);
    const bool is_attached = holder.is_attached();
    if (holder.claim.is_portable() && !is_attached) continue;
    if (turn.frees == 0) return;
    turn.frees -= std::min<size_t>(turn.frees, holder.claim.parts);
    if (is_attached) TellTaken(session, lock, token, turn);
    PassOn(lock, token,
           is_attached ? end_of_attached : LockEvent::Kind::kSessionEnded,
           turn);
    next = held.After(token);
  }
  sessions_.Park(session);
  RemoveIfDeserted(session);
}

void LockTable::RemoveIfDeserted(SessionSlot session) {
  if (sessions_[session].is_parked && sessions_[session].held.empty()) {
    sessions_.Remove(session);
  }
}

void LockTable::Decide(SessionSlot session, Sequence sequence,
                       Decided&& decided, Turn& turn) {
  TellDecided(session, sequence, decided, turn);
  sessions_.memos(session).Put(sequence, std::move(decided));
}

void LockTable::RepeatDecided(SessionSlot session, Turn& turn) const {
  if (turn.replies == nullptr) return;
  const Memos& memos = sessions_[session].memos;
  size_t room = kRepeatedPerKeepAlive;
  for (Sequence next = memos.first(); next < memos.end() && room > 0;
       next = next.Next()) {
    if (const auto* decided = std::get_if<Decided>(&memos.Find(next))) {
      if (ValuesOf(session, *decided).empty()) {
        turn.Answer(sessions_[session].id, next, *decided);
      }
      --room;
    }
  }
}

void LockTable::TellDecided(SessionSlot session, Sequence sequence,
                            const Decided& decided, Turn& turn) const {
  if (turn.replies == nullptr) return;
  turn.Answer(sessions_[session].id, sequence, decided);
  if (locks_.values() == 0) return;
  turn.replies->back().values = ValuesOf(session, decided);
  turn.other_work += turn.replies->back().values.size();
}

// A memo does not keep them. While the grant lasts they are as they were, or
// newer if its mode lets others write; after its end its node does not hand it
// out (engine/client/README.md, lemma 4).
std::vector<SharedBytes> LockTable::ValuesOf(SessionSlot session,
                                             const Decided& decided) const {
  if (decided.granted_at == LogIndex()) return {};
  const LockSlot* const lock = sessions_[session].held.Find(decided.token);
  if (lock == nullptr) return {};
  const Claim& claim = locks_[*lock].holders.Find(decided.token)->claim;
  const Places places = locks_.PlacesOf(claim, {*lock});
  std::vector<SharedBytes> values;
  for (size_t i = 0; i < places.size(); ++i) {
    SharedBytes value = locks_[places[i].lock].value().bytes;
    if (value.empty()) continue;
    values.resize(places.size());
    values[i] = std::move(value);
  }
  return values;
}

void LockTable::RevokeFrom(LockSlot lock, const Holder& holder,
                           const Revoke& command, Turn& turn) {
  const std::string& reason = command.reason;
  const Places places = locks_.PlacesOf(holder.claim, {lock});
  Detach(lock, holder.token);
  if (holder.claim.is_portable() &&
      command.ends_within > absl::ZeroDuration()) {
    for (const Place& place : places) {
      locks_.Shorten(place.lock, holder.token, turn.time + command.ends_within);
    }
  }
  if (holder.revoke_reason.empty()) {
    for (const Place& place : places) {
      locks_.Revoke(place.lock, holder.token, reason);
      // Whoever waits for the lock in another way is not granted it any more.
      locks_.NoteServed(place.lock);
      Record(LockEvent::Kind::kRevoked, place.lock,
             locks_[place.lock].holders.Find(holder.token)->claim, holder.token,
             turn, reason);
    }
    sessions_.revoked(holder.claim.session).insert(holder.token);
  }
  TellRevoked(places.front().lock, holder.token, turn);
  const Session& session = sessions_[holder.claim.session];
  if (session.shared != nullptr) TellKeeper(session, turn);
}

void LockTable::TellRevoked(LockSlot slot, FencingToken token,
                            Turn& turn) const {
  const Lock& lock = locks_[slot];
  const Holder& holder = *lock.holders.Find(token);
  Reply* reply =
      TellSession(Reply::Kind::kMustRelease, holder.claim.session, turn);
  if (reply == nullptr) return;
  reply->token = token;
  reply->key = lock.key;
  reply->text = holder.revoke_reason.ToString();
}

}  // namespace cachalot
