#include "sim/model/lock_model.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <tuple>
#include <type_traits>
#include <variant>

#include "engine/base/check.h"
#include "engine/types/limits.h"
#include "sim/checkers/demands.h"

namespace cachalot::sim {
namespace {

// What one KeepAlive repeats at most, of each kind.
constexpr size_t kRepeatedPerKeepAlive = 256;

// For how long a session that is over is remembered.
constexpr absl::Duration ClosedMemory() { return absl::Hours(48); }

bool IsTtl(absl::Duration ttl) {
  return limits::TtlMin() <= ttl && ttl <= limits::TtlMax();
}

bool IsKey(const std::string& key) {
  return !key.empty() && key.size() <= limits::kKeyBytesMax;
}

// Whether one request may want these.
bool AreKeys(const std::vector<KeyDemand>& keys) {
  std::set<std::string> good;
  for (const auto& [key, demand] : keys) {
    if (IsKey(key) && IsDemand(demand)) good.insert(key);
  }
  return good.size() == keys.size() && keys.size() <= limits::kKeysPerClaimMax;
}

// Whether a request may say that its caller holds these.
bool IsHolding(const std::vector<FencingToken>& tokens) {
  std::set<FencingToken> rising(tokens.begin(), tokens.end());
  return tokens.size() <= limits::kHoldingMax &&
         std::vector(rising.begin(), rising.end()) == tokens;
}

// Whether a session whose window begins at `first` has room for `sequence`.
bool IsInWindow(Sequence first, Sequence sequence) {
  return sequence >= first && sequence != Sequence(UINT64_MAX) &&
         sequence.value() - first.value() < limits::kRequestsPerSessionMax;
}

}  // namespace

const LockModel::Effects& LockModel::Apply(
    LogIndex index, ClusterTime time, absl::Span<const LockCommand> commands) {
  CHECK(index > index_) << index << " after " << index_;
  index_ = index;
  time_ = time;
  effects_ = Effects();
  frees_left_ = frees_per_entry_;
  for (const LockCommand& command : commands) {
    if (!successor_.IsNone()) break;
    std::visit([this](const auto& body) { Do(body); }, command);
  }
  return effects_;
}

// --- Sessions ----------------------------------------------------------------

void LockModel::Do(const OpenSession& command) {
  const SessionId& id = command.session;
  if (Find(id) == nullptr) {
    if (id.IsNone() || IsSharedLease(id) || IsClosed(id) ||
        sessions_.contains(id)) {
      return Tell(MakeReply(Reply::Kind::kSessionGone, id));
    }
    if (!IsTtl(command.ttl) || command.name.size() > limits::kNameBytesMax) {
      return Answer(id, Sequence(), Outcome::kInvalid);
    }
    if (command.ends_quarantine && time_ < opens_at_) opens_at_ = time_;
    if (time_ < OpensAt()) {
      RaiseTokens(command.token_floor);
      Reply reply = MakeReply(Reply::Kind::kQuarantined, id);
      reply.session_remaining = OpensAt() - time_;
      reply.token = last_token_;
      return Tell(std::move(reply));
    }
    if (sessions_.size() >= limits::kSessionsMax) {
      return Answer(id, Sequence(), Outcome::kBusy, Limit::kSessions);
    }
    const auto of_its_node = std::count_if(
        sessions_.begin(), sessions_.end(), [&id](const auto& open) {
          return open.first.node == id.node && !open.second.is_parked;
        });
    if (static_cast<size_t>(of_its_node) >= limits::kSessionsPerNodeMax) {
      return Answer(id, Sequence(), Outcome::kBusy, Limit::kSessionsPerNode);
    }
    Session& session = sessions_[id];
    session.name = command.name;
    session.ttl = command.ttl;
    session.deadline = time_ + command.ttl;
    effects_.leases.push_back({.session = id, .ttl = command.ttl});
    ++effects_.sessions_opened;
  }
  // Tokens from here on are above all that the opener may have been granted in
  // another cluster.
  RaiseTokens(command.token_floor);
  Reply reply = MakeReply(Reply::Kind::kOpened, id);
  reply.token = last_token_;
  Tell(std::move(reply));
}

void LockModel::Do(const KeepAlive& command) {
  const SessionId& id = command.session;
  Session* session = Find(id);
  Reply reply = MakeReply(
      session != nullptr ? Reply::Kind::kKept : Reply::Kind::kSessionGone, id);
  reply.renewal = command.renewal;
  if (session != nullptr) reply.token = last_token_;
  Tell(reply);
  if (session == nullptr) return;
  if (command.renewal > session->renewal) {
    session->renewal = command.renewal;
    session->had_grace = false;
    session->deadline = std::max(session->deadline, time_ + session->ttl);
    effects_.leases.push_back({.session = id, .ttl = session->ttl});
  }
  Forget(*session, command.first_outstanding);
  // The holder may not have heard that a lock was revoked. It is told so before
  // a refused renewal is repeated.
  size_t repeated = 0;
  for (const auto& [token, key] : session->held) {
    if (RevokeReasonOf(key, token).empty()) continue;
    if (repeated++ == kRepeatedPerKeepAlive) break;
    TellRevoked(key, token);
  }
  // Replies may have been lost: the oldest are repeated.
  repeated = 0;
  for (const auto& [sequence, answer] : session->decided) {
    if (repeated++ == kRepeatedPerKeepAlive) break;
    if (WithValues(answer).values.empty()) Repeat(answer);
  }
}

void LockModel::Do(const CloseSession& command) {
  const SessionId& id = command.session;
  Tell(MakeReply(Reply::Kind::kClosed, id));
  if (Find(id) == nullptr) {
    Close(id);  // its OpenSession may arrive later
  } else {
    EndSession(id);
    ++effects_.sessions_closed;
  }
}

void LockModel::Do(const BeginTerm& command) {
  frees_per_entry_ = command.frees_per_entry;
  lock_bytes_max_ = command.lock_bytes_max;
  // The first term is the one before which there is no token.
  if (last_token_.IsNone()) opens_at_ = time_ + command.quarantine;
  RaiseTokens(command.token_base);
  for (auto& [id, session] : sessions_) {
    if (session.had_grace) continue;
    session.had_grace = true;
    const absl::Duration grace = std::min(session.ttl, command.grace);
    session.deadline = std::max(session.deadline, time_ + grace);
  }
}

void LockModel::EndSession(const SessionId& id) {
  // It leaves every queue first, or it might be granted a lock that it gives
  // up.
  Session& session = sessions_.at(id);
  std::vector<KeyDemand> left;
  for (const auto& [acquire, key] : session.waiting) {
    const Claim claim = FindWaiter(id, acquire);
    GiveUp(claim);
    left.insert(left.end(), claim.keys.begin(), claim.keys.end());
  }
  frees_left_ -= std::min(frees_left_, left.size());
  // It may have been in the way of others.
  Serve(left);
  session.waiting.clear();
  session.decided.clear();
  session.is_over = true;
  session.had_grace = true;
  session.deadline = time_;
  Close(id);
  FreeLocksOf(id);
}

// The oldest first. What is left is freed when an Expire names the session.
void LockModel::FreeLocksOf(const SessionId& id, End end_of_attached) {
  Session& session = sessions_.at(id);
  for (const auto& [token, key] : std::map(session.held)) {
    const Claim& claim = FindHeld(id, key, token)->claim;
    const bool is_attached = session.attached.contains(token);
    if (claim.holder != 0 && !is_attached) continue;  // P1
    if (frees_left_ == 0) return;
    frees_left_ -= std::min(frees_left_, claim.keys.size());
    if (is_attached) TellTaken(id, key, token);
    const Claim ended =
        EndGrant(key, token, is_attached ? end_of_attached : End::kSessionOver);
    effects_.ended.back().is_by_holder = session.is_given_back;
    ServeAfter(ended, token);
  }
  session.is_parked = true;
  DropIfDeserted(id);
}

// --- Other clusters ----------------------------------------------------------

void LockModel::Do(const WelcomeCluster& command) {
  welcome_ = std::max(welcome_, command.number);
  RaiseTokens(command.token_floor);
}

void LockModel::Do(const EndCluster& command) {
  if (command.number <= welcome_) return;
  successor_ = command.successor;
}

// --- Requests ----------------------------------------------------------------

void LockModel::Do(const Acquire& command) {
  Session* session = Admit(command);
  if (session == nullptr) return;
  const SessionId& id = command.session;
  Claim claim = {.session = id,
                 .acquire = command.sequence,
                 .ttl = command.ttl,
                 .owner = command.owner,
                 .demand = command.demand,
                 .holding = command.holding,
                 .keys = {{command.key, command.demand}},
                 .delay = absl::Milliseconds(command.delay_ms),
                 .is_cached = command.is_cached,
                 .is_fair = command.is_fair,
                 .is_resizable = command.is_resizable,
                 .client = command.client.ToString(),
                 .since = time_,
                 .holder = command.portable.holder,
                 .attempt = command.portable.attempt};
  claim.keys.insert(claim.keys.end(), command.also.begin(), command.also.end());
  const bool may_be_cached =
      claim.keys.size() == 1 && claim.demand == Demand() &&
      claim.holding.empty() && command.delay_ms == 0 && claim.holder == 0;
  const bool lacks_holder = claim.holder == 0 && command.portable != Portable();
  if (!AreKeys(claim.keys) || !IsTtl(command.ttl) ||
      command.owner.size() > limits::kOwnerBytesMax ||
      command.client.size() > limits::kClientBytesMax ||
      !IsHolding(command.holding) || claim.delay > limits::DelayMax() ||
      (claim.is_cached && !may_be_cached) || lacks_holder) {
    return Decide(id, command.sequence, Outcome::kInvalid);
  }
  if (NamesAnotherOwner(command)) {
    return Decide(id, command.sequence, Outcome::kRefused);
  }
  if (TakeOver(command) || ReplaceWaiter(command, claim)) return;
  for (const FencingToken& token : command.holding) {
    const auto held = session->held.find(token);
    if (held == session->held.end() ||
        !RevokeReasonOf(held->second, token).empty()) {
      return Decide(id, command.sequence, Outcome::kNotHeld);
    }
  }
  const Limit limit = FindLockLimit(claim);
  if (limit != Limit::kNone) return Refuse(id, command.sequence, limit);
  TakeClaim(claim, command.waits);
}

void LockModel::Do(const Renew& command) {
  const SessionId& id = command.session;
  // A holder that renews a revoked lock is told the reason each time.
  const Session* asking = Find(id);
  if (asking != nullptr) {
    const auto held = asking->held.find(command.token);
    if (held != asking->held.end() &&
        !RevokeReasonOf(held->second, command.token).empty()) {
      TellRevoked(held->second, command.token);
    }
  }
  if (Admit(command) == nullptr) return;
  if (!IsTtl(command.ttl)) {
    return Decide(id, command.sequence, Outcome::kInvalid);
  }
  Holder* holder = FindHeld(id, command.key, command.token);
  if (holder == nullptr || !holder->revoke_reason.empty()) {
    return Decide(id, command.sequence, Outcome::kNotHeld);
  }
  if (command.shared != nullptr) {
    if (holder->claim.holder == 0 || !IsAnchor(command.key))
      return Decide(id, command.sequence, Outcome::kInvalid);
    RenewShared(command, Claim(holder->claim));
  } else {
    Extend(holder->claim, command.token, id, command.ttl);
    Decide(id, command.sequence, Outcome::kOk, command.token);
  }
  if (!locks_.at(command.key).queue.empty()) TellWanted(command.key);
}

void LockModel::Do(const Release& command) {
  if (Admit(command) == nullptr) return;
  if (command.attempt != 0) return CancelAttempt(command);
  const SessionId& id = command.session;
  const Holder* const holder = FindReleased(command);
  if (holder == nullptr) return Decide(id, command.sequence, Outcome::kNotHeld);
  if (holder->claim.session != id) {
    TellTaken(holder->claim.session, command.key, command.token);
  }
  const Claim ended = EndGrant(command.key, command.token,
                               command.is_lost ? End::kLost : End::kReleased);
  effects_.ended.back().is_by_holder = command.holder != 0;
  const std::optional<Claim> heir = FindHeir(command);
  Decide(
      id, command.sequence, Outcome::kOk,
      FencingToken(heir.has_value() ? last_token_.number() + token_step_ : 0));
  if (heir.has_value()) Grant(*heir);
  ServeAfter(ended, command.token);
  EndSharedLease(command);
}

// Nobody writes enough to try the limits of all values.
void LockModel::Do(const SetValue& command) {
  const Session* const session = Admit(command);
  if (session == nullptr) return;
  const SessionId& id = command.session;
  if (!session->held.contains(command.token) ||
      !IsHeld(command.key, command.token)) {
    return Decide(id, command.sequence, Outcome::kNotHeld);
  }
  Lock& lock = locks_.at(command.key);
  const Claim& claim = lock.holders.at(command.token).claim;
  if (claim.has_moved && command.sequence < claim.acquire) {
    return Decide(id, command.sequence, Outcome::kNotHeld);
  }
  const bool writes_alone =
      claim.demand == Demand() ||
      claim.demand == Demand{.mode = LockMode::kProtectedWrite};
  if (!writes_alone || command.value.size() > limits::kValueBytesMax ||
      command.number > limits::kWriteNumberMax) {
    return Decide(id, command.sequence, Outcome::kInvalid);
  }
  Decide(id, command.sequence, Outcome::kOk);
  const auto [writer, write] = lock.last_write;
  const bool is_overtaken =
      command.number == 0
          ? writer == command.token && lock.last_number == 0 &&
                command.sequence < write
          : writer >= command.token && command.number <= lock.last_number;
  if (is_overtaken) return;
  if (command.is_per_holder) {
    auto& [last_token, number] = lock.holder_writes[claim.holder];
    if (command.number <= (last_token >= command.token ? number : 0)) return;
    last_token = last_token_;
    number = command.number;
    lock.last_number = 0;
    lock.last_write = {};
  } else {
    lock.last_number = command.number;
    lock.last_write = {command.number == 0 ? command.token : last_token_,
                       command.sequence};
  }
  lock.value = std::string(command.value.view());
  if (command.stays || !command.keeps_staying) lock.stays = command.stays;
  if (lock.value.empty()) lock.stays = false;
  Record(LockEvent::Kind::kValueSet, {command.key, claim.demand}, claim,
         command.token, lock.value);
}

void LockModel::Do(const RestoreValues& command) {
  const uint64_t end = restored_ + command.values.size();
  const bool is_next = command.source != 0 &&
                       (source_ == 0 || source_ == command.source) &&
                       command.first == restored_ && end <= command.total;
  if (!is_next || (command.needs_quarantine && OpensAt() <= time_)) return;
  const bool stays_closed = time_ < OpensAt() && end != command.total;
  awaits_values_until_ =
      stays_closed ? time_ + absl::Minutes(1) : ClusterTime();
  source_ = command.source;
  restored_ = end;
  for (const auto& [key, value] : command.values) {
    if (value.empty() || locks_.contains(key)) continue;
    locks_[key] = {.value = value, .stays = true};
    effects_.events.push_back(
        {.kind = LockEvent::Kind::kValueSet, .key = key, .text = value});
  }
}

ClusterTime LockModel::OpensAt() const {
  return std::max(opens_at_, awaits_values_until_);
}

void LockModel::ApplyFeatures(uint32_t features) {
  if ((features & kFeatureRecovery) == 0) return;
  const uint64_t next = last_token_.number() + token_step_;
  token_step_ = 1024;
  if (!last_token_.IsNone()) last_token_ = FencingToken(next - token_step_);
}

void LockModel::Do(const Withdraw& command) {
  if (Admit(command) == nullptr) return;
  SessionId id = command.session;  // of the Acquire
  if (command.former_session != 0) id.number = command.former_session;
  if (!HasSession(id)) return WithdrawFormer(command);
  const Session* const session = &sessions_.at(id);
  const Sequence acquire = command.acquire;
  const bool is_forgotten = acquire < session->first;
  if (acquire == command.sequence ||
      (!is_forgotten && !IsInWindow(session->first, acquire))) {
    return Decide(command.session, command.sequence, Outcome::kInvalid);
  }
  if (session->waiting.contains(acquire)) {
    const Claim claim = FindWaiter(id, acquire);
    GiveUp(claim);
    Decide(id, acquire, Outcome::kWithdrawn);
    Decide(command.session, command.sequence, Outcome::kOk);
    return Serve(claim.keys);
  }
  if (!is_forgotten && !session->decided.contains(acquire)) {
    // It has not arrived yet, and is not to be granted when it does.
    Decide(id, acquire, Outcome::kWithdrawn);
  }
  Decide(command.session, command.sequence, Outcome::kOk);
  const auto* grant = FindGrantOf(command.key, id, acquire);
  if (grant == nullptr || grant->second.claim.has_moved) return;  // P4
  PassOn(command.key, grant->first, End::kWithdrawn);
}

void LockModel::Do(const Expire& command) {
  for (const Expire::OfSession& part : command.sessions) {
    const auto found = sessions_.find(part.session);
    if (found == sessions_.end()) continue;
    const Session& session = found->second;
    if (session.renewal != part.renewal || time_ < session.deadline) continue;
    if (frees_left_ == 0 || session.is_parked) continue;
    if (session.is_over) {
      FreeLocksOf(part.session);
      continue;
    }
    Tell(MakeReply(Reply::Kind::kSessionGone, part.session));
    EndSession(part.session);
    ++effects_.sessions_expired;
  }
  for (const Expire::OfLock& part : command.locks) {
    const auto found = locks_.find(part.key);
    if (found == locks_.end()) continue;
    if (part.token.IsNone()) {
      Lock& lock = found->second;
      if (lock.delayed_until.has_value() && *lock.delayed_until <= time_) {
        effects_.events.push_back({LockEvent::Kind::kDelayEnded, part.key});
        lock.delayed_until.reset();
        lock.losers.clear();
      }
      Serve({{part.key}});
      continue;
    }
    const auto holder = found->second.holders.find(part.token);
    if (holder == found->second.holders.end()) continue;
    if (time_ < holder->second.deadline) continue;
    if (holder->second.claim.keys.front().key != part.key) continue;
    TellTaken(holder->second.claim.session, part.key, part.token);
    PassOn(part.key, part.token, End::kExpired);
  }
}

// The holder keeps the lock and is told to release it.
void LockModel::Do(const Revoke& command) {
  if (Admit(command) == nullptr) return;
  const SessionId& id = command.session;
  if (!IsKey(command.key) || command.reason.empty() ||
      command.reason.size() > limits::kReasonBytesMax) {
    return Decide(id, command.sequence, Outcome::kInvalid);
  }
  const auto found = locks_.find(command.key);
  if (found == locks_.end() || found->second.holders.empty() ||
      (!command.token.IsNone() && !found->second.holders.contains(
                                      GrantOf(found->second, command.token)))) {
    return Decide(id, command.sequence, Outcome::kNotHeld);
  }
  auto& holders = found->second.holders;
  const FencingToken shown = command.token.IsNone()
                                 ? holders.begin()->first
                                 : GrantOf(found->second, command.token);
  Reply answer = MakeReply(Reply::Kind::kAnswered, id);
  answer.sequence = command.sequence;
  const auto shorten = [&](Holder& holder) {
    if (holder.claim.holder == 0 || command.ends_within <= absl::ZeroDuration())
      return;
    holder.deadline = std::min(holder.deadline, time_ + command.ends_within);
  };
  shorten(holders.at(shown));
  ShowHolder(shown, holders.at(shown), answer);
  Decide(std::move(answer));
  for (auto& [token, holder] : holders) {
    // Without a token all are told that were not told before.
    const bool is_shown = token == shown;
    const bool is_another = command.token.IsNone() && !is_shown &&
                            holder.revoke_reason.empty() && frees_left_ > 0;
    if (!is_shown && !is_another) continue;
    if (is_another) --frees_left_;
    Detach(holder.claim.session, token);
    for (const KeyDemand& held : holder.claim.keys) {
      Holder& part = locks_.at(held.key).holders.at(token);
      shorten(part);
      std::string& reason = part.revoke_reason;
      if (!reason.empty()) continue;
      reason = command.reason;
      Record(LockEvent::Kind::kRevoked, held, holder.claim, token, reason);
    }
    TellRevoked(holder.claim.keys.front().key, token);
    if (!IsSharedLease(holder.claim.session)) continue;
    const Session& lease = sessions_.at(holder.claim.session);
    Reply wanted = MakeReply(Reply::Kind::kWanted, lease.keeper);
    wanted.token = FencingToken(holder.claim.session.node.low);
    wanted.key = lease.anchor;
    Tell(std::move(wanted));
  }
}

template <typename Command>
LockModel::Session* LockModel::Admit(const Command& command) {
  const SessionId& id = command.session;
  const Sequence sequence = command.sequence;
  Session* session = Find(id);
  if (session == nullptr) {
    Tell(MakeReply(Reply::Kind::kSessionGone, id));
    return nullptr;
  }
  Forget(*session, command.first_outstanding);
  if (session->waiting.contains(sequence)) {
    TellQueued(FindWaiter(id, sequence));
    return nullptr;
  }
  const auto decided = session->decided.find(sequence);
  if (decided != session->decided.end()) {
    Repeat(decided->second);
    return nullptr;
  }
  if (sequence < session->first) {
    if constexpr (std::is_same_v<Command, Acquire>) AnswerForgotten(command);
    return nullptr;
  }
  if (IsInWindow(session->first, sequence)) return session;
  Answer(id, sequence, Outcome::kBusy, Limit::kRequestsPerSession);
  return nullptr;
}

// It may have waited below the window and been granted: then it holds the lock.
void LockModel::AnswerForgotten(const Acquire& command) {
  const auto* grant =
      FindGrantOf(command.key, command.session, command.sequence);
  if (grant == nullptr) {
    return Answer(command.session, command.sequence, Outcome::kWithdrawn);
  }
  Reply reply = MakeReply(Reply::Kind::kAnswered, command.session);
  reply.sequence = command.sequence;
  reply.token = grant->first;
  reply.granted_at = grant->second.granted_at;
  Tell(WithValues(std::move(reply)));
}

void LockModel::Forget(Session& session, Sequence first) {
  session.first = std::max(session.first, first);
  session.decided.erase(session.decided.begin(),
                        session.decided.lower_bound(session.first));
}

// --- Locks -------------------------------------------------------------------

bool LockModel::IsOf(const Claim& claim, const SessionId& id,
                     Sequence acquire) {
  return claim.session == id && claim.acquire == acquire;
}

LockModel::Session* LockModel::Find(const SessionId& id) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end() || found->second.is_over) return nullptr;
  return &found->second;
}

LockModel::Holder* LockModel::FindHeld(const SessionId& id,
                                       const std::string& key,
                                       const FencingToken& token) {
  const auto lock = locks_.find(key);
  if (lock == locks_.end()) return nullptr;
  const auto holder = lock->second.holders.find(token);
  const bool is_held = holder != lock->second.holders.end() &&
                       holder->second.claim.session == id &&
                       holder->second.claim.keys.front().key == key;
  return is_held ? &holder->second : nullptr;
}

const std::pair<const FencingToken, LockModel::Holder>* LockModel::FindGrantOf(
    const std::string& key, const SessionId& id, Sequence acquire) const {
  const auto lock = locks_.find(key);
  if (lock == locks_.end()) return nullptr;
  for (const auto& grant : lock->second.holders) {
    if (IsOf(grant.second.claim, id, acquire)) return &grant;
  }
  return nullptr;
}

FencingToken LockModel::GrantOf(const Lock& lock, FencingToken token) {
  for (const auto& [granted, holder] : lock.holders) {
    if (holder.claim.is_cached &&
        token.number() - granted.number() < kTokenStep) {
      return granted;
    }
  }
  return token;
}

bool LockModel::IsClosed(const SessionId& id) const {
  const auto found = closed_.find(id.node);
  return found != closed_.end() && id.number <= found->second.number;
}

void LockModel::Close(const SessionId& id) {
  if (id.IsNone() || IsClosed(id)) return;
  closed_[id.node] = {id.number, time_};
  std::erase_if(closed_, [this](const auto& closed) {
    return closed.second.time + ClosedMemory() < time_;
  });
  if (closed_.size() <= limits::kSessionsMax) return;
  closed_.erase(std::min_element(closed_.begin(), closed_.end(),
                                 [](const auto& a, const auto& b) {
                                   return std::tie(a.second.time, a.first) <
                                          std::tie(b.second.time, b.first);
                                 }));
}

// The next token is above `floor`, and differs from the last by whole steps.
void LockModel::RaiseTokens(FencingToken floor) {
  if (floor > FencingToken(limits::kTokenFloorMax)) return;
  if (last_token_.IsNone()) {
    last_token_ = floor;
    return;
  }
  const uint64_t lower = last_token_.number() % token_step_;
  uint64_t number = floor.number() - floor.number() % token_step_ + lower;
  if (number > floor.number()) {
    if (number < token_step_) return;
    number -= token_step_;
  }
  last_token_ = std::max(last_token_, FencingToken(number));
}

// --- Replies -----------------------------------------------------------------

Reply LockModel::MakeReply(Reply::Kind kind, const SessionId& session) const {
  Reply reply;
  reply.kind = kind;
  reply.session = session;
  reply.index = index_;
  return reply;
}

void LockModel::ShowHolder(FencingToken token, const Holder& holder,
                           Reply& reply) const {
  const Session& session = sessions_.at(holder.claim.session);
  reply.token = token;
  reply.holder = KeeperOf(holder.claim.session);
  reply.holder_name = session.name;
  reply.owner = holder.claim.owner;
  reply.lease_remaining = holder.deadline - time_;
  reply.session_remaining = SessionDeadlineOf(holder) - time_;
  reply.demand = holder.claim.demand;
  reply.is_cached = holder.claim.is_cached;
}

void LockModel::ShowObstacle(const Claim& claim, size_t part,
                             Reply& reply) const {
  const Lock& lock = locks_.at(claim.keys[part].key);
  reply.part = static_cast<uint8_t>(part);
  reply.lease_remaining = DelayLeft(lock, time_);
  if (lock.holders.empty()) return;
  const FencingToken token = ShownTo(lock, claim.For(claim.keys[part]));
  ShowHolder(token, lock.holders.at(token), reply);
}

Reply LockModel::WithValues(Reply answer) const {
  const auto& held = sessions_.at(answer.session).held;
  if (answer.granted_at == LogIndex() || !held.contains(answer.token)) {
    return answer;
  }
  const Holder& holder =
      locks_.at(held.at(answer.token)).holders.at(answer.token);
  bool has_any = false;
  for (const KeyDemand& lock : holder.claim.keys) {
    has_any |= !answer.values.emplace_back(locks_.at(lock.key).value).empty();
  }
  if (!has_any) answer.values.clear();
  return answer;
}

void LockModel::TellQueued(const Claim& claim) {
  Reply reply = MakeReply(Reply::Kind::kQueued, claim.session);
  reply.sequence = claim.acquire;
  ShowObstacle(claim, FindObstacle(claim) % claim.keys.size(), reply);
  Tell(std::move(reply));
  for (const KeyDemand& wanted : claim.keys) TellWanted(wanted.key);
}

void LockModel::TellWanted(const std::string& key) {
  for (const auto& [token, holder] : locks_.at(key).holders) {
    if (!holder.claim.is_cached) continue;
    Reply reply = MakeReply(Reply::Kind::kWanted, holder.claim.session);
    reply.token = token;
    reply.key = key;
    Tell(std::move(reply));
  }
}

void LockModel::TellRevoked(const std::string& key, FencingToken token) {
  const Holder& holder = locks_.at(key).holders.at(token);
  Reply reply = MakeNotice(Reply::Kind::kMustRelease, holder.claim.session);
  reply.token = token;
  reply.key = key;
  reply.text = holder.revoke_reason;
  Tell(std::move(reply));
}

void LockModel::Answer(const SessionId& session, Sequence sequence,
                       Outcome outcome, Limit limit) {
  Reply reply = MakeReply(Reply::Kind::kAnswered, session);
  reply.sequence = sequence;
  reply.outcome = outcome;
  reply.limit = limit;
  Tell(std::move(reply));
}

void LockModel::Decide(const SessionId& session, Sequence sequence,
                       Outcome outcome, const FencingToken& token) {
  Reply reply = MakeReply(Reply::Kind::kAnswered, session);
  reply.sequence = sequence;
  reply.outcome = outcome;
  reply.token = token;
  Decide(std::move(reply));
}

void LockModel::Decide(Reply answer) {
  Session& session = sessions_.at(answer.session);
  session.waiting.erase(answer.sequence);
  if (answer.sequence >= session.first) {
    session.decided[answer.sequence] = answer;
  }
  Tell(WithValues(std::move(answer)));
}

void LockModel::Refuse(const SessionId& session, Sequence sequence,
                       Limit limit) {
  Reply reply = MakeReply(Reply::Kind::kAnswered, session);
  reply.sequence = sequence;
  reply.outcome = Outcome::kBusy;
  reply.limit = limit;
  Decide(std::move(reply));
}

// The reply has the index of the entry that asked again.
void LockModel::Repeat(Reply answer) {
  answer.index = index_;
  Tell(WithValues(std::move(answer)));
}

}  // namespace cachalot::sim
