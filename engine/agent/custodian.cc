#include "engine/agent/custodian.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"
#include "engine/base/overloaded.h"
#include "engine/client/client.h"
#include "engine/types/features.h"

namespace cachalot {

namespace {

// Until a release is tried again that would race with a retry of the acquire.
constexpr absl::Duration kRetryPatience = absl::Milliseconds(200);
constexpr absl::Duration kFetchPatience = absl::Seconds(5);

// The agent's own revocations take turns with the requests of its clients.
constexpr uint64_t kOwnCaller = kEmbedder.value() + 1;

bool IsLoss(const NotifyHolder& notice) {
  using enum LossReason;
  if (notice.belief != Belief::kLost) return notice.reason == kRevoked;
  return notice.reason != kReleased && notice.reason != kMoved &&
         notice.reason != kWithdrawn;
}

// A renewal that would have moved its grant here, and bound it.
bool IsFailedBinding(const NodeCall& call, Outcome outcome) {
  using enum NodeCall::Kind;
  return (outcome == Outcome::kUnavailable || outcome == Outcome::kUnknown) &&
         (call.kind == kMove || call.kind == kFindTtl) &&
         call.former_holder == 0 &&
         call.terms.binding == GrantTerms::Binding::kConnection;
}

Custody AsRequested(const NodeCall& move) {
  Custody custody = {.key = move.key,
                     .token = move.token,
                     .terms = move.terms,
                     .state = Custody::State::kHeld,
                     .bound_to = move.connection};
  custody.terms.scope = GrantTerms::Scope::kPortable;
  return custody;
}

}  // namespace

Custodian::Custodian(const CustodianOptions& options)
    : options_(options),
      grants_(options.lease),
      shares_(options.limits),
      calls_(options.limits, options.lease.request_timeout) {
  clients_.Add(kEmbedder, {.caller = kEmbedder.value(), .is_embedder = true},
               options.embedder);
}

Custodian::Custodian(Custodian&& other) noexcept = default;
Custodian& Custodian::operator=(Custodian&& other) noexcept = default;
Custodian::~Custodian() = default;

AgentActions Custodian::Step(const Now& now, AgentEvent&& event,
                             AgentActions spare) {
  spare.clear();
  outbox_.Swap(spare);
  std::visit(
      Overloaded{
          [&](TurnEnded) { OnTime(now); },
          [&](ClientConnected& e) {
            OnConnected(now, e.connection, e.identity,
                        std::move(e.description));
          },
          [&](LifelineReceived e) { OnLifeline(e.connection); },
          [&](ProxyDetected e) {
            clients_.Find(e.connection)->is_direct = false;
          },
          [&](RequestReceived& e) {
            OnRequest(now, e.connection, std::move(e.request));
          },
          [&](ClientHeard e) { OnHeard(now, e.connection, e.greets); },
          [&](ClientDisconnected e) { OnDisconnected(now, e.connection); },
          [&](ClientDied e) { OnDied(now, e.connection); },
          [&](AccessChanged e) { trusts_local_users_ = e.trusts_local_users; },
          [&](ProgressReported e) { OnProgress(now, e.token, e.has_progress); },
          [&](ValidityUnread e) {
            if (leave_.has_value()) leave_->awaited.erase(e.token);
          },
          [&](LeaveBegun e) { BeginLeave(now, e.terms); },
          [&](AnswerRequest& e) {
            OnAnswer(now, e.request, std::move(e.answer));
          },
          [&](NotifyHolder& e) { OnNotice(now, e); },
          [&](AnnounceSession& e) { OnSession(now, e); },
          [&](LeaveRefused&) { leave_.reset(); }},
      event);
  outbox_.Swap(spare);
  return spare;
}

// --- Connections -------------------------------------------------------------

void Custodian::OnConnected(const Now& now, ConnectionId id,
                            const ClientIdentity& identity,
                            SharedBytes description) {
  clients_.Add(id, identity, std::move(description)).heard_at = now.fast;
}

void Custodian::OnLifeline(ConnectionId id) {
  clients_.Find(id)->has_lifeline = true;
}

void Custodian::OnHeard(const Now& now, ConnectionId id, bool greets) {
  ClientConnection& client = *clients_.Find(id);
  client.heard_at = now.fast;
  client.greets |= greets;
}

// The program may work on behind a proxy, so its locks stay (A3).
void Custodian::OnDisconnected(const Now& now, ConnectionId id) {
  ClientConnection& client = *clients_.Find(id);
  client.is_open = false;
  board_.OnDisconnected(id);
  for (const auto& [number, request] : client.waits) {
    if (calls_.at(request).terms.attempt == 0) {
      calls_.Withdraw(request, outbox_);
    } else {
      calls_.Detach(request, now.fast + kReconnectGrace);
    }
  }
  if (!client.is_attached()) {
    clients_.SweepAt(client, now.slow);
    lapsed_.ScheduleAll(id, now.fast);
  }
  clients_.Settle(client, shares_, outbox_);
}

void Custodian::OnDied(const Now& now, ConnectionId id) {
  ClientConnection* const client = clients_.Find(id);
  if (client == nullptr) return;
  CHECK(!client->is_open) << "connection " << id;
  client->is_dead = true;
  for (const auto& [number, request] : client->waits)
    calls_.Withdraw(request, outbox_);
  for (const auto& [request, none] : client->background)
    calls_.Withdraw(request, outbox_);
  clients_.SweepAt(*client, now.slow);
  lapsed_.ScheduleAll(id, now.fast);
}

Custodian::Stake Custodian::FindStake(ConnectionId id) const {
  const ClientConnection& client = *clients_.Find(id);
  if (client.calls > client.waits.size() || !client.bound.empty() ||
      board_.IsWatching(id)) {
    return Stake::kVital;
  }
  if (client.named > 0 && board_.IsListening(id)) return Stake::kRenewal;
  return client.is_in_use() ? Stake::kWait : Stake::kNothing;
}

// Neither programs that say nothing nor waiters can shut a holder out.
ConnectionId Custodian::ChooseToClose(
    bool is_remote, absl::FunctionRef<bool(ConnectionId)> is_busy) const {
  ConnectionId chosen;
  std::pair lowest = {Stake::kVital, FastInstant()};
  for (const auto& [id, client] : clients_.all()) {
    if (!client.is_open || id == kEmbedder ||
        client.identity.is_remote() != is_remote)
      continue;
    const Stake stake = FindStake(id);
    // Of waiters, the latest has the least to lose.
    const std::pair rank = {
        stake, stake == Stake::kWait ? FastInstant() : client.heard_at};
    if (stake == Stake::kVital || rank > lowest || is_busy(id)) continue;
    lowest = rank;
    chosen = id;
  }
  return chosen;
}

// Releases the grants of a client that has gone, as far as the lane has room:
// the answers make room for more, and bring the next turn.
void Custodian::Sweep(const Now& now, ConnectionId id) {
  // The last grant would remove the client.
  ClientConnection& client = *clients_.Find(id);
  ++client.calls;
  while (calls_.HasUpkeepRoom(client.identity.caller)) {
    const auto next = client.bound.After(client.swept);
    if (next == client.bound.end()) {
      const SlowInstant again = client.next_sweep_at;
      clients_.SweepAt(client, again > now.slow ? again : SlowInstant::Never());
      break;
    }
    client.swept = (*next).first;
    Custody& custody = *grants_.Find(client.swept);
    const SlowInstant due = client.is_dead && !custody.is_reclaimed
                                ? now.slow
                                : PrepareGiveBack(now, custody);
    if (due == SlowInstant::Never()) continue;
    client.next_sweep_at = std::max(client.next_sweep_at, due);
    if (due <= now.slow) GiveBack(now, client.swept);
  }
  --client.calls;
  clients_.Settle(client, shares_, outbox_);
}

SlowInstant Custodian::PrepareGiveBack(const Now& now, Custody& custody) {
  if (custody.is_portable() && (features_.value_or(0) & kFeatureCustody) == 0)
    return SlowInstant::Never();
  // Only the release of a grant at the node fails if its holder has moved it.
  if (!custody.is_at_node()) {
    if (!custody.is_revoked() &&
        custody.lease_end > now.fast + grants_.validity_max()) {
      TakeBack(now, custody);
    }
    return SlowInstant::Never();
  }
  return HasRetryUnderWay(custody)
             ? std::max(custody.promised_until, now.slow + kRetryPatience)
             : custody.promised_until;
}

// --- Calls -------------------------------------------------------------------

RequestId Custodian::Begin(Call&& call, Request&& body, RequestId after) {
  const uint64_t caller = call.terms.client.caller;
  shares_[ResourceOfCall(call)].Take(caller, call.units());
  if (call.kind == Kind::kAcquire) {
    shares_[Resource::kLocks].Take(caller, call.terms.keys);
    CountOwner(call.key, call.owner, 1);
  }
  ClientConnection* const client = clients_.Find(call.connection);
  const bool is_wait = call.is_wait();
  const uint64_t id = call.to.id;
  if (is_wait) silence_.OnWait(call, client);
  ClientConnection* const watched = clients_.Find(call.lifeline);
  const RequestId request =
      calls_.Add(std::move(call), std::move(body), outbox_, after);
  if (watched != nullptr) watched->background.TryEmplace(request);
  if (client == nullptr) return request;
  ++client->calls;
  if (is_wait) client->waits.TryEmplace(id, request);
  return request;
}

// Gives back what Begin() has taken of the shares.
void Custodian::End(const Call& call) {
  const uint64_t caller = call.terms.client.caller;
  shares_[ResourceOfCall(call)].Give(caller, call.units());
  if (call.kind != Kind::kAcquire) return;
  shares_[Resource::kLocks].Give(caller, call.terms.keys);
  CountOwner(call.key, call.owner, -1);
}

bool Custodian::LimitsOwners() const {
  const AgentLimits& limits = options_.limits;
  return limits.locks_per_owner < limits.locks + limits.attached;
}

void Custodian::CountOwner(const std::string& key, const std::string& owner,
                           int change) {
  if (!LimitsOwners() || IsAnchor(key)) return;
  size_t& count = owners_[owner];
  count = change > 0 ? count + 1 : count - 1;
  if (count == 0) owners_.erase(owner);
}

void Custodian::Move(const Now& now, Call&& call) {
  if (leave_.has_value()) {
    return outbox_.Refuse(call.to, Outcome::kLeaving,
                          "this member is leaving the cluster");
  }
  call.asked_at = now.fast;
  if (call.terms.ttl == absl::ZeroDuration()) {
    call.kind = Kind::kFindTtl;
    GetRequest body = {call.key, call.token};
    Begin(std::move(call), std::move(body));
    return;
  }
  call.kind = Kind::kMove;
  AcquireRequest body = {.key = call.key,
                         .ttl = call.terms.ttl,
                         .owner = call.owner,
                         .portable = {.holder = call.terms.holder,
                                      .resumes = call.token,
                                      .former_holder = call.former_holder},
                         .is_lent = true};
  Begin(std::move(call), std::move(body));
}

void Custodian::BeginRenewal(const Now& now, Call&& call, Custody& custody) {
  call.kind = Kind::kRenew;
  call.key = custody.key;
  call.owner = custody.owner;
  call.token = custody.token;
  call.asked_at = now.fast;
  if (call.shared == nullptr)
    return RenewAlone(now.fast, std::move(call), custody);
  RenewRequest body = {custody.key, custody.token, call.terms.ttl};
  body.shared.Make() = HandToLease(now, call);
  Begin(std::move(call), std::move(body));
}

void Custodian::Refresh(const Now& now, Custody& custody, Call&& call) {
  custody.is_refreshing = true;
  call.key = custody.key;
  call.token = custody.token;
  call.asked_at = now.fast;
  call.terms.ttl =
      std::clamp(custody.lease_end - now.fast, limits::TtlMin(),
                 std::max(grants_.promise_max(), limits::TtlMin()));
  RenewAlone(now.fast, std::move(call), custody);
}

void Custodian::RenewAlone(FastInstant now, Call&& call, Custody& custody) {
  absl::Duration ttl = call.terms.ttl;
  if (custody.is_at_node() || custody.request != RequestId()) {
    Begin(std::move(call), RenewRequest{custody.key, custody.token, ttl},
          custody.is_at_node() ? RequestId() : custody.request);
    return;
  }
  // The node knows of no longer lease than the one that the move asks for.
  const AgentLease* const lease = leases_.Of(custody);
  if (ttl >= limits::TtlMin()) {
    ttl = std::max({ttl, custody.lease_end - now,
                    lease == nullptr ? ttl : lease->lease_end - now});
  }
  call.takes_back = true;
  custody.request =
      Begin(std::move(call),
            AcquireRequest{.key = custody.key,
                           .ttl = ttl,
                           .owner = custody.owner,
                           .portable = {.holder = custody.terms.holder,
                                        .resumes = custody.token},
                           .is_lent = true});
}

void Custodian::Refuse(const Now& now, Call& call, Answer&& answer) {
  if (answer.outcome == Outcome::kHeld &&
      call.denied_wait > absl::ZeroDuration()) {
    held_keys_.Add(now.fast, call.key);
    answer =
        NoteRefusal(now, *clients_.Find(call.connection), Resource::kAcquires);
  }
  const GrantTerms& terms = call.terms;
  // The outcome of a copy that a retry has replaced is no news.
  const bool is_replaced = answer.outcome == Outcome::kUnavailable &&
                           !calls_.Copies(terms.holder, terms.attempt).empty();
  if (!call.background_key.empty() && !is_replaced) {
    board_.Post(now.fast, {.holder = terms.holder},
                {.key = call.key,
                 .outcome = answer.outcome,
                 .text = answer.text,
                 .idempotency_key = std::exchange(call.background_key, "")});
  }
  outbox_.Send(call.to, std::move(answer));
}

// The grant of a client that is not listening is undone, unless a retry fetches
// it in time.
void Custodian::KeepUnclaimed(const Now& now, const Call& call,
                              Custody& custody) {
  absl::Duration grace;
  if (!call.is_withdrawn && call.background_key.empty()) {
    grace = std::min(call.withdraw_at - now.fast, kReconnectGrace);
  } else if (!call.is_withdrawn) {
    grace = kFetchPatience;
    if (call.terms.binding == Binding::kConnection)
      Bind(custody, call.lifeline);
    board_.Post(now.fast, {.holder = call.terms.holder},
                {.key = custody.key,
                 .outcome = Outcome::kOk,
                 .idempotency_key = call.background_key});
  }
  grants_.ReleaseAt(custody, now.slow + grace);
  if (leave_.has_value()) TellOfLeaving(now, custody);
}

void Custodian::OnAnswer(const Now& now, RequestId request, Answer&& answer) {
  Call call = calls_.Take(request, answer);
  End(call);
  ClientConnection* const client = clients_.Find(call.connection);
  if (client != nullptr && call.is_wait()) client->waits.Erase(call.to.id);
  // The call may go on with another request, which is an ordinary one.
  const bool takes_back = std::exchange(call.takes_back, false);
  const ConnectionId lifeline = call.lifeline;
  if (takes_back) OnTakenBack(now, request, call, answer);
  if (IsFailedBinding(call, answer.outcome) &&
      FindGrant(call.token) == nullptr) {
    if (LapsedGrant* const lapsed = KeepLapsed(AsRequested(call)))
      lapsed_.Schedule(*lapsed, now.fast);
  }
  switch (call.kind) {
    case Kind::kAcquire:
    case Kind::kMove:
      if (answer.outcome == Outcome::kOk) {
        OnGranted(now, request, std::move(call), std::move(answer));
      } else {
        Refuse(now, call, std::move(answer));
      }
      break;
    case Kind::kRenew:
    case Kind::kRefresh:
    case Kind::kKeepRenewed:
      if (takes_back) {
        OnRenewed(now, std::move(call), Answer(answer));
        ResumeDeferred(now, request, answer);
      } else {
        OnRenewed(now, std::move(call), std::move(answer));
      }
      break;
    case Kind::kRevokeOwn:
      if (answer.outcome != Outcome::kOk &&
          answer.outcome != Outcome::kNotHeld && leave_.has_value() &&
          leave_->has_revoked) {
        leave_->unrevoked.insert(call.token);
      }
      break;
    case Kind::kListAttached:
      OnListed(now, request, call, std::move(answer));
      break;
    case Kind::kReclaim:
      if (answer.outcome == Outcome::kOk) {
        OnReclaimed(now, request, std::move(call), answer);
        break;
      }
      [[fallthrough]];
    case Kind::kFindLapsed:
    case Kind::kRelease:
      OnLapsedAnswer(now, request, call, answer);
      outbox_.Send(call.to, std::move(answer));
      break;
    case Kind::kFindTtl:
    case Kind::kLocate:
    case Kind::kVerify:
      OnRead(now, std::move(call), std::move(answer));
      break;
    case Kind::kWrite:
      // The grant may only have moved, and kNotHeld is final for a client.
      if (answer.outcome == Outcome::kNotHeld && call.terms.holder != 0) {
        call.kind = Kind::kLocate;
        call.asked_at = now.fast;
        GetRequest body = {call.key, call.token};
        Begin(std::move(call), std::move(body));
        break;
      }
      [[fallthrough]];
    case Kind::kWatch:
    case Kind::kOther:
      outbox_.Send(call.to, std::move(answer));
      break;
  }

  if (ClientConnection* const watched = clients_.Find(lifeline)) {
    watched->background.Erase(request);
    clients_.Settle(*watched, shares_, outbox_);
  }
  if (client == nullptr) return;
  --client->calls;
  clients_.Settle(*client, shares_, outbox_);
}

void Custodian::AnswerLate(const Now& now, RequestId request) {
  Call& call = calls_.at(request);
  if (call.kind != Kind::kRelease) {
    return OnAnswer(
        now, request,
        {.outcome = Outcome::kUnavailable,
         .text = "the request timed out behind other requests of this client"});
  }
  // It stays in its lane, because nothing else would free the lock.
  outbox_.Refuse(std::exchange(call.to, {}), Outcome::kUnknown,
                 "the release is queued behind other requests of this client, "
                 "and will still be sent");
}

void Custodian::OnGranted(const Now& now, RequestId request, Call&& call,
                          Answer&& answer) {
  const FencingToken token = answer.token;
  // The node tells of the earlier custody's end in the same step.
  if (grants_.Find(token) != nullptr) Drop(now, token, LossReason::kNone, "");
  GrantTerms& terms = call.terms;
  // If a LeaseHolder is the node, it moves the embedder's locks itself.
  terms.scope = answer.is_portable && terms.holder != 0
                    ? GrantTerms::Scope::kPortable
                    : GrantTerms::Scope::kSession;
  if (answer.holder.has_value())
    call.owner = std::exchange(answer.holder, std::nullopt)->owner;
  Custody& custody =
      Add({.request = request,
           .key = std::move(call.key),
           .owner = std::move(call.owner),
           .token = token,
           .terms = terms,

           .lease_end = answer.lease_end,
           // A waiter's lease begins long after its request.
           .confirmed_at = std::max(
               call.asked_at,
               answer.lease_end - BeliefSpan(terms.ttl, options_.lease))},
          call.connection);
  const bool is_move = call.kind == Kind::kMove;
  if (custody.is_portable() && (is_move || terms.attempt != 0)) {
    grants_.AllowForOtherPromises(now, custody);
  }
  if (!custody.is_portable() && terms.attempt != 0)
    custody.values = answer.values;

  ClientConnection* const client = clients_.Find(call.connection);
  if (!is_move && (call.is_withdrawn || call.to.connection == ConnectionId())) {
    outbox_.Refuse(call.to, Outcome::kWithdrawn, "");
    const bool is_dead = client != nullptr && client->is_dead &&
                         terms.binding == Binding::kConnection;
    return is_dead ? GiveBack(now, token) : KeepUnclaimed(now, call, custody);
  }
  grants_.Claim(custody);
  if (terms.max_hold != absl::InfiniteDuration())
    custody.renew_until = now.fast + terms.max_hold;
  if (terms.binding == Binding::kConnection) {
    Bind(custody, client->id);
    if (!client->is_attached()) clients_.SweepAt(*client, now.slow);
  }
  // The renewal of a new grant waits until its program names it: one that is
  // stopped never reads its answer, and must not keep the lock for ever.
  if (is_move || custody.is_embedded()) KeepRenewed(now, custody);
  if (call.shared != nullptr) {
    BeginRenewal(now, std::move(call), custody);
  } else if (terms.holder != 0) {
    ReplyHeld(now, call.to, std::move(answer), custody);
  } else {
    outbox_.Send(call.to, std::move(answer));
  }
  if (leave_.has_value()) TellOfLeaving(now, *grants_.Find(token));
}

void Custodian::OnRenewed(const Now& now, Call&& call, Answer&& answer) {
  if (call.shared != nullptr) OnSharedReport(now, call, answer);
  Custody* const custody = grants_.Find(call.token);
  const Outcome outcome = answer.outcome;
  if (custody != nullptr && outcome == Outcome::kOk) {
    custody->lease_end = std::max(custody->lease_end, answer.lease_end);
    custody->confirmed_at = std::max(custody->confirmed_at, call.asked_at);
  }
  if (custody != nullptr && call.kind == Kind::kRefresh) {
    custody->is_refreshing = false;
  }
  if (call.kind == Kind::kKeepRenewed) {
    if (custody == nullptr) return;
    if (outcome != Outcome::kOk)
      return grants_.RetryRenewal(*custody, now.fast);
    custody->has_progress = false;
    if (custody->is_embedded()) NotifyEmbedder(*custody, Belief::kHeld);
    return grants_.ScheduleRenewal(*custody, call.asked_at);
  }
  // A renewal by the holder saves that of the member, unless it is shorter.
  if (custody != nullptr && outcome == Outcome::kOk &&
      custody->renew_at != FastInstant::Never() &&
      call.terms.ttl >= custody->terms.ttl) {
    grants_.ScheduleRenewal(*custody, call.asked_at);
  }
  if (call.kind == Kind::kRefresh) {
    if (call.to.connection == ConnectionId()) return;
    if (custody == nullptr ||
        (!custody->is_at_node() && !custody->is_revoked()))
      return outbox_.Send(call.to, LockNotHere());
    return ReplyPromise(now, call.to, *custody, /*tells_revocation=*/true);
  }
  if (custody != nullptr && custody->is_revoked()) {
    return outbox_.Send(call.to, LockRevoked(*custody, Outcome::kNotHeld));
  }
  if (call.terms.holder == 0 ||
      (outcome != Outcome::kOk && outcome != Outcome::kNotHeld)) {
    return outbox_.Send(call.to, std::move(answer));
  }
  if (custody != nullptr && outcome == Outcome::kOk) {
    if (call.shared != nullptr) return ReplyShared(now, call, answer, *custody);
    return ReplyHeld(now, call.to, std::move(answer), *custody);
  }
  // A move is followed by the shared renewal again, so a stale one could take
  // the anchor from its holder without end.
  if (call.shared != nullptr) return outbox_.Send(call.to, LockNotHere());
  // It may have moved away, or this member's session may have ended.
  Move(now, std::move(call));
}

void Custodian::OnRead(const Now& now, Call&& call, Answer&& answer) {
  if (answer.outcome == Outcome::kOk && answer.locks.empty()) {
    return outbox_.Refuse(call.to, Outcome::kNotHeld,
                          "the lock is not held under this token");
  }
  if (answer.outcome != Outcome::kOk || call.kind == Kind::kVerify) {
    return outbox_.Send(call.to, std::move(answer));
  }
  const absl::Duration ttl = answer.locks.front().portable_ttl;
  if (ttl == absl::ZeroDuration()) return outbox_.Send(call.to, LockNotHeld());
  if (call.kind == Kind::kLocate) return outbox_.Send(call.to, LockNotHere());
  call.terms.ttl = ttl;
  Move(now, std::move(call));
}

// --- Grants ------------------------------------------------------------------

Custody& Custodian::Add(Custody&& added, ConnectionId named_by) {
  Custody& custody = grants_.Add(std::move(added));
  shares_[ResourceOfGrant(custody)].Take(custody.terms.client.caller,
                                         custody.terms.keys);
  CountOwner(custody.key, custody.owner, 1);
  if (IsAnchor(custody.key)) ++anchors_;
  NameBy(custody, named_by);
  if (LapsedGrant* const lapsed = lapsed_.Find(custody.token))
    ForgetLapsed(*lapsed);
  return custody;
}

void Custodian::Report(const Custody& custody, Belief belief, LossReason reason,
                       const std::string& text) {
  // The embedder logs its own notices.
  if (custody.is_embedded() || IsAnchor(custody.key)) return;
  outbox_.Add(LogChange{custody.key, custody.owner, custody.token, belief,
                        reason, text});
}

void Custodian::ReplyHeld(const Now& now, const ReplyTo& to, Answer&& answer,
                          Custody& custody) {
  outbox_.Send(
      to, {.answer = std::move(answer),
           .belief = grants_.Promise(now, custody),
           .is_portable = custody.is_portable(),
           .orders_writes = (features_.value_or(0) & kFeatureCustody) != 0});
}

void Custodian::ReplyPromise(const Now& now, const ReplyTo& to,
                             Custody& custody, bool tells_revocation) {
  const absl::Duration left = grants_.Promise(now, custody);
  if (left == absl::ZeroDuration()) {
    if (custody.is_revoked()) {
      return outbox_.Send(
          to, LockNotHeld(custody.revocation, custody.revocation_text));
    }
    return outbox_.Send(to, custody.is_portable()
                                ? LockNotHere()
                                : LockNotHeld(LossReason::kExpired));
  }
  AgentReply reply = tells_revocation && custody.is_revoked()
                         ? LockRevoked(custody, Outcome::kOk)
                         : AgentReply{.answer = {.outcome = Outcome::kOk}};
  reply.belief = left;
  outbox_.Send(to, std::move(reply));
}

ConnectionId Custodian::BindingOf(const Custody& custody) const {
  if (!custody.is_attached() || custody.bound_to != ConnectionId())
    return custody.bound_to;
  const AgentLease& lease = *leases_.Of(custody);
  const Custody* const anchor = grants_.Find(lease.anchor);
  return anchor != nullptr && anchor->lease == custody.lease ? anchor->bound_to
                                                             : lease.bound_to;
}

bool Custodian::IsAttached(const Custody& custody) const {
  const ClientConnection* const client = clients_.Find(BindingOf(custody));
  return client != nullptr && client->is_attached();
}

void Custodian::Bind(Custody& custody, ConnectionId id) {
  const ConnectionId before = std::exchange(custody.bound_to, id);
  if (before == id) return;
  custody.is_reclaimed = false;
  if (ClientConnection* const client = clients_.Find(id)) {
    client->bound.TryEmplace(custody.token);
    clients_.Settle(*client, shares_, outbox_);
  }
  if (ClientConnection* const client = clients_.Find(before)) {
    client->bound.Erase(custody.token);
    clients_.Settle(*client, shares_, outbox_);
  }
}

void Custodian::NameBy(Custody& custody, ConnectionId id) {
  const ConnectionId before = std::exchange(custody.named_by, id);
  if (before == id) return;
  if (ClientConnection* const client = clients_.Find(id)) ++client->named;
  if (ClientConnection* const client = clients_.Find(before)) --client->named;
}

void Custodian::KeepRenewed(const Now& now, Custody& custody) {
  if (custody.terms.renewer != Renewer::kMember) return;
  // A proxy may keep the connection open after the holder has gone (A3).
  const ClientConnection* const client = clients_.Find(custody.bound_to);
  if (client != nullptr) {
    const bool is_watched = client->has_lifeline || client->is_direct;
    custody.renew_until =
        is_watched ? FastInstant::Never() : now.fast + custody.terms.ttl;
  }
  if (custody.renew_at == FastInstant::Never()) {
    grants_.ScheduleRenewal(custody, custody.confirmed_at);
  }
}

void Custodian::OnProgress(const Now& now, FencingToken token,
                           bool has_progress) {
  Custody* const custody = grants_.Find(token);
  if (custody == nullptr || custody->is_revoked()) return;
  custody->has_progress |= has_progress;
  if (!custody->has_progress) return grants_.RetryRenewal(*custody, now.fast);
  RenewNow(now, *custody);
}

void Custodian::RenewNow(const Now& now, const Custody& custody) {
  GrantTerms terms = custody.terms;
  if (custody.renew_until != FastInstant::Never()) {
    terms.ttl = std::min(terms.ttl, custody.renew_until - now.fast);
  }
  if (terms.ttl < limits::TtlMin()) return;
  Begin({.kind = Kind::kKeepRenewed,
         .terms = terms,
         .key = custody.key,
         .token = custody.token,
         .asked_at = now.fast},
        RenewRequest{
            .key = custody.key,
            .token = custody.token,
            .ttl = terms.ttl,
            .is_routine = custody.is_embedded() && !terms.must_progress &&
                          custody.renew_until == FastInstant::Never()});
}

void Custodian::NotifyEmbedder(const Custody& custody, Belief belief,
                               LossReason reason, const std::string& text) {
  NotifyHolder notice = {.token = custody.token,
                         .belief = belief,
                         .reason = reason,
                         .text = text,
                         .lease_end = custody.lease_end};
  notice.lease_moved = belief == Belief::kHeld;
  outbox_.Notify(std::move(notice));
}

// The holder keeps what it was promised, and is promised no more.
void Custodian::Revoke(const Now& now, Custody& custody, LossReason reason,
                       const std::string& text) {
  if (custody.is_revoked()) return;
  // There is no holder to wait for, but a retry may be on its way.
  if (custody.is_unclaimed()) {
    return custody.is_portable() ? grants_.ReleaseAt(custody, now.slow)
                                 : GiveBack(now, custody.token);
  }
  if (custody.is_attached()) Detach(now, custody);
  if (custody.terms.hears_revocation) grants_.Promise(now, custody);
  grants_.Revoke(custody, reason, text,
                 leave_.has_value() ? leave_->by : FastInstant::Never());
  if (custody.is_embedded()) {
    NotifyEmbedder(custody, Belief::kSuspect, reason, text);
    return;
  }
  Report(custody, Belief::kSuspect, reason, text);
  board_.Post(now.fast, custody, LockRevoked(custody, Outcome::kOk));
  for (const ReplyTo& to : board_.TakeWatchers(custody.token, false)) {
    ReplyPromise(now, to, custody, /*tells_revocation=*/true);
  }
}

Custody Custodian::Drop(const Now& now, FencingToken token, LossReason reason,
                        const std::string& text, ConnectionId except) {
  Custody& held = *grants_.Find(token);
  if (held.is_attached()) leases_.Detach(held);
  if (held.lease != 0) EndLease(held, std::nullopt);
  Bind(held, ConnectionId());
  Custody custody = grants_.Take(token);
  if (ClientConnection* const client = clients_.Find(custody.named_by))
    --client->named;
  shares_[ResourceOfGrant(custody)].Give(custody.terms.client.caller,
                                         custody.terms.keys);
  CountOwner(custody.key, custody.owner, -1);
  if (IsAnchor(custody.key)) --anchors_;
  if (leave_.has_value()) leave_->awaited.erase(token);
  if (custody.is_embedded()) {
    NotifyEmbedder(custody, Belief::kLost,
                   reason == LossReason::kNone ? LossReason::kRevoked : reason,
                   text);
    return custody;
  }
  const std::vector<ReplyTo> watchers = board_.TakeWatchers(token, true);
  // The notice for an anchor, or its next renewal, tells where its locks are.
  const bool is_news = custody.named_by != except && !custody.is_unclaimed() &&
                       (custody.is_at_node() || reason != LossReason::kNone);
  if (watchers.empty() && !is_news) return custody;
  const AgentReply news =
      reason == LossReason::kNone ? LockNotHere() : LockNotHeld(reason, text);
  if (is_news) board_.Post(now.fast, custody, news);
  for (const ReplyTo& to : watchers) outbox_.Send(to, AgentReply(news));
  return custody;
}

void Custodian::GiveBack(const Now& now, FencingToken token) {
  Custody& held = *grants_.Find(token);
  const ClientConnection* const client = clients_.Find(held.bound_to);
  const bool is_dead = client != nullptr && client->is_dead;
  // A dead holder counts on no promise, so its locks are released wherever they
  // are. Otherwise the release of an anchor ends those that are still attached.
  const AgentLease* const lease =
      held.is_at_node() ? leases_.Of(held) : nullptr;
  const bool needs_custody =
      lease == nullptr ? held.is_at_node() : !is_dead || lease->is_incomplete;
  if (lease != nullptr && needs_custody)
    EndLease(held, NotifyHolder{.reason = LossReason::kReleased});
  const LossReason reason =
      held.is_revoked() ? held.revocation : LossReason::kExpired;
  const std::string text =
      held.is_revoked() ? held.revocation_text : "its connection has ended";
  // The session may end before the release takes effect.
  LapsedGrant* const lapsed = needs_custody ? KeepLapsed(held) : nullptr;
  Custody custody =
      Drop(now, token, reason, text, is_dead ? client->id : ConnectionId());
  ReleaseRequest release = {
      .key = custody.key,
      .token = token,
      .is_lost = !custody.is_unclaimed(),
      // Without it, the table ends only a grant that no other request has had.
      .holder = custody.is_portable() && !custody.is_unclaimed()
                    ? custody.terms.holder
                    : 0,
      .needs_custody = needs_custody};
  const RequestId request =
      Begin({.kind = Kind::kRelease,
             .terms = {.client = custody.terms.client},
             // The log has told of the expiry.
             .key = custody.state == Custody::State::kExpired
                        ? ""
                        : std::move(custody.key),
             .owner = std::move(custody.owner),
             .token = token,
             .asked_at = now.fast},
            std::move(release));
  if (lapsed != nullptr) lapsed_.Await(*lapsed, request);
}

// The release would follow the retry in the log, and end the grant that the
// retry hands out.
bool Custodian::HasRetryUnderWay(const Custody& custody) const {
  return !calls_.Copies(custody.terms.holder, custody.terms.attempt).empty();
}

void Custodian::OnNotice(const Now& now, const NotifyHolder& notice) {
  if (!notice.anchor.IsNone()) return OnLeftLease(now, notice);
  Custody* const custody = grants_.Find(notice.token);
  if (custody != nullptr && custody->request == notice.request)
    Learn(now, *custody, notice);
}

void Custodian::Learn(const Now& now, Custody& custody,
                      const NotifyHolder& notice) {
  // A revoked lock counts once, whether its holder releases it in time or not.
  if (IsLoss(notice) && !IsAnchor(custody.key) &&
      !std::exchange(custody.is_counted_lost, true)) {
    ++locks_lost_;
  }
  if (notice.belief != Belief::kLost) {
    custody.lease_end = std::max(custody.lease_end, notice.lease_end);
    if (notice.reason != LossReason::kNone) {
      Revoke(now, custody, notice.reason, notice.text);
    } else if (custody.is_embedded()) {
      outbox_.Notify(NotifyHolder(notice));
    } else if (notice.is_wanted) {
      // The next renewal of this anchor tells its holder of a revocation.
      board_.Post(now.fast, custody, LockNotHere());
    } else if (!notice.lease_moved) {
      VisitLocks(custody, [&](const Custody& lock) {
        Report(lock, notice.belief, LossReason::kNone, "");
      });
    }
    return;
  }
  // The lock of a client outlives a restart.
  if (!custody.is_portable() || notice.reason != LossReason::kLeft ||
      custody.is_revoked()) {
    Report(custody, Belief::kLost, notice.reason, notice.text);
  }
  if (custody.is_at_node() && custody.lease != 0) EndLease(custody, notice);
  const bool has_expired =
      notice.reason == LossReason::kExpired ||
      (notice.reason == LossReason::kRevoked && custody.is_revoked());
  // The node has released a grant that it has not lent.
  if (has_expired && !custody.is_portable() && !custody.is_embedded()) {
    if (!custody.is_unclaimed()) grants_.Expire(now.fast, custody);
    if (custody.promised_until <= now.slow) GiveBack(now, custody.token);
  } else if (custody.is_revoked()) {
    Drop(now, custody.token, custody.revocation,
         std::string(custody.revocation_text));
  } else {
    if (LapsedGrant* const lapsed =
            IsLoss(notice) ? KeepLapsed(custody) : nullptr)
      lapsed_.Schedule(*lapsed,
                       IsAttached(custody) ? custody.lease_end : now.fast);
    // The holder of a portable grant may yet move it here, or to another agent.
    Drop(now, custody.token,
         custody.is_portable() ? LossReason::kNone : notice.reason,
         notice.text);
  }
}

void Custodian::OnSession(const Now& now, const AnnounceSession& session) {
  features_ = session.features;
  grants_.OnSession(session);
  if (session.session == SessionId()) return;
  const NodeId former = std::exchange(node_, session.session.node);
  if (former.IsNone() || former == node_) return;
  // The node has started over, and has reported only the grants that it had.
  for (const FencingToken token : grants_.ListTokens()) {
    Custody* const lock = grants_.Find(token);
    if (lock == nullptr || lock->is_at_node() || lock->is_attached()) continue;
    Learn(now, *lock,
          {.token = token,
           .belief = Belief::kLost,
           .reason = LossReason::kDissolved});
  }
}

// --- Leaving and time --------------------------------------------------------

void Custodian::BeginLeave(const Now& now, const LeaveTerms& terms) {
  if (leave_.has_value()) return;
  leave_ = {.terms = terms, .by = now.fast + options_.lease.leave_timeout};
  for (const FencingToken token : grants_.ListTokens()) {
    TellOfLeaving(now, *grants_.Find(token));
  }
  // A waiter that retries at another agent before this one has left keeps its
  // place.
  for (const auto& [request, call] : calls_.all()) {
    if (call.kind != Kind::kAcquire || call.terms.attempt == 0) continue;
    Refuse(now, calls_.at(request),
           {.outcome = Outcome::kLeaving,
            .text = "this member is leaving the cluster"});
    calls_.Detach(request,
                  std::min(now.fast + kReconnectGrace / 2, leave_->by));
  }
}

void Custodian::TellOfLeaving(const Now& now, Custody& custody) {
  if (custody.is_portable() && leave_->terms.hands_over &&
      !custody.is_unclaimed()) {
    return;
  }
  if (custody.is_embedded() && leave_->terms.ends_embedder &&
      !custody.is_revoked())
    return;
  leave_->awaited.insert(custody.token);
  if (leave_->has_revoked) leave_->unrevoked.insert(custody.token);
  // An unclaimed grant has no holder to tell, and only this agent undoes it.
  if (!custody.is_unclaimed()) Revoke(now, custody, leave_->terms.reason, "");
}

bool Custodian::MayLeave(const Now& now) const {
  if (!leave_.has_value()) return true;
  // A client that was asked to release its lock must learn that it has.
  const auto is_release = [](const auto& call) {
    return call.second.kind == Kind::kRelease &&
           !call.second.terms.client.is_embedder;
  };
  if (leave_->awaited.empty() && !calls_.has_backlog() &&
      (leave_->terms.hands_over || absl::c_none_of(calls_.all(), is_release))) {
    return true;
  }
  // Without a session the member can do nothing more for its clients.
  return leave_->has_revoked && grants_.session_promised_until() <= now.slow &&
         (grants_.session_end() <= now.fast || !HasLeaveDuties());
}

// Later requests of clients do not count, or they could keep the member here.
bool Custodian::HasLeaveDuties() const {
  return !leave_->unrevoked.empty() ||
         absl::c_any_of(calls_.all(), [this](const auto& entry) {
           const Call& call = entry.second;
           return call.kind == Kind::kRevokeOwn ||
                  (call.kind == Kind::kRelease && !leave_->terms.hands_over &&
                   !call.terms.client.is_embedder &&
                   call.asked_at <= leave_->by);
         });
}

void Custodian::OnTime(const Now& now) {
  last_time_ = now;
  for (RequestId late; (late = calls_.NextLate(now.fast)) != RequestId();)
    AnswerLate(now, late);
  calls_.OnTime(now.fast, outbox_);
  for (const RequestId request :
       silence_.OnTime(now.fast, calls_, clients_, board_)) {
    // A client that was only paused retries after this answer.
    ReplyTo& to = calls_.at(request).to;
    outbox_.Refuse(to, Outcome::kUnavailable,
                   "the wait has ended, because this client has sent nothing "
                   "for its lease; retry it");
    to.connection = ConnectionId();
    calls_.Withdraw(request, outbox_);
  }
  for (size_t i = 0; i < options_.limits.grants_per_turn; ++i) {
    Custody* const custody = grants_.TakeRenewalDue(now.fast);
    if (custody == nullptr) break;
    if (custody->is_embedded()) {
      outbox_.Add(TellEmbedder{RenewalDue{custody->token}});
    } else if (IsAttached(*custody)) {
      RenewNow(now, *custody);
    }
  }
  for (size_t i = 0; i < options_.limits.grants_per_turn; ++i) {
    Custody* const custody = grants_.TakeReleaseDue(now.slow);
    if (custody == nullptr) break;
    if (custody->is_portable() && HasRetryUnderWay(*custody)) {
      grants_.ReleaseAt(*custody, now.slow + kRetryPatience);
    } else {
      GiveBack(now, custody->token);
    }
  }
  SettleEndedLeases(now);
  for (const ConnectionId id : clients_.ListSweepsDue(now.slow)) Sweep(now, id);
  LookUpLapsed(now);
  if (leave_.has_value() && leave_->by <= now.fast) RevokeUnreleased(now);
  board_.OnTime(now.fast, outbox_);
}

// Keeps them from being renewed at another member. The answers make room in the
// lane, and bring the next turn.
void Custodian::RevokeUnreleased(const Now& now) {
  if (!std::exchange(leave_->has_revoked, true))
    leave_->unrevoked = leave_->awaited;
  auto& unrevoked = leave_->unrevoked;
  while (!unrevoked.empty() && now.fast < grants_.session_end() &&
         calls_.HasUpkeepRoom(kOwnCaller)) {
    const Custody* const custody =
        grants_.Find(unrevoked.extract(unrevoked.begin()).value());
    if (custody == nullptr || !custody->is_portable() ||
        custody->is_unclaimed()) {
      continue;
    }
    Begin({.kind = Kind::kRevokeOwn,
           .terms = {.client = {.caller = kOwnCaller}},
           .token = custody->token,
           .asked_at = now.fast},
          RevokeRequest{custody->key, custody->token,
                        "its agent left the cluster"});
  }
}

Deadline Custodian::NextDeadline() const {
  Deadline next = grants_.NextDeadline();
  next.slow = std::min(next.slow, clients_.NextSweep(last_time_.slow));
  next.fast =
      std::min({next.fast, board_.NextDeadline(), calls_.NextDeadline(),
                silence_.NextDeadline(), lapsed_.NextDue(last_time_.fast)});
  if (leases_.has_ended()) next.fast = last_time_.fast;
  if (leave_.has_value() && !leave_->has_revoked) {
    next.fast = std::min(next.fast, leave_->by);
  } else if (leave_.has_value()) {
    if (grants_.session_promised_until() > last_time_.slow)
      next.slow = std::min(next.slow, grants_.session_promised_until());
    if (grants_.session_end() > last_time_.fast)
      next.fast = std::min(next.fast, grants_.session_end());
  }
  return next;
}

}  // namespace cachalot
