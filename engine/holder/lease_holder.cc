// The requests of a LeaseHolder and its connections. lease_holder_leases.cc has
// what keeps its locks valid.

#include "engine/holder/lease_holder.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/agent/replies.h"
#include "engine/base/check.h"
#include "engine/client/refusals.h"
#include "engine/types/limits.h"

namespace cachalot {

namespace {

constexpr uint64_t kFirstOwnCall = uint64_t{1} << 63;
// Doubles four times.
constexpr absl::Duration kRetryPause = absl::Milliseconds(50);
constexpr size_t kOwnCallsMax = 2048;
// An agent answers a listener after this, so that one on a dead connection
// ends.
constexpr absl::Duration kListenerWait = absl::Hours(1);
constexpr char kDeferredText[] =
    "this client has deferred the acquire so that no renewal is late; ask "
    "for fewer locks at a time, or use longer leases";

Answer ClientClosed() {
  return {.outcome = Outcome::kLeaving, .text = "this client is closed"};
}

ClientRequest MakeRelease(ReleaseRequest&& body, bool is_portable) {
  return {.what = GrantRequest{std::move(body.key), body.token, "",
                               GrantRequest::Release{std::move(body.heir),
                                                     body.is_lost}},
          .is_portable = is_portable};
}

}  // namespace

// --- The application ---------------------------------------------------------

void LeaseHolder::Submit(FastInstant now, RequestId request, Request&& body) {
  const auto refuse = [&](Answer answer) {
    out_.answers.push_back({request, std::move(answer)});
  };
  if (is_closed_) return refuse(ClientClosed());
  if (std::string fault = FindFault(body); !fault.empty()) {
    return refuse({.outcome = Outcome::kInvalid, .text = std::move(fault)});
  }
  const auto send = [&](ClientRequest&& what) {
    SendCall(now, request, Begin(now, request, std::move(what)));
  };
  // Null unless the application holds it.
  const auto find = [this](FencingToken token,
                           const std::string* key) -> Lease* {
    Lease* const lease = FindLease(token);
    return lease != nullptr && lease->is_handed_out() &&
                   (key == nullptr || *key == lease->key)
               ? lease
               : nullptr;
  };
  if (auto* const acquire = std::get_if<AcquireRequest>(&body)) {
    send(MakeAcquire(std::move(*acquire),
                     absl::StrCat(absl::Hex(options_.salt + request.value()))));
  } else if (auto* const renew = std::get_if<RenewRequest>(&body)) {
    Lease* const lease = find(renew->token, &renew->key);
    if (lease == nullptr || lease->must_stop())
      return refuse({.outcome = Outcome::kNotHeld});
    if (!renew->is_routine) {
      sharing_.Unshare(*this, now, *lease);
    } else if (sharing_.Share(*this, now, *lease, renew->ttl)) {
      return out_.answers.push_back({request,
                                     {.outcome = Outcome::kOk,
                                      .token = lease->token,
                                      .lease_end = lease->valid_until}});
    }
    send({.what = GrantRequest{std::move(renew->key), renew->token, "",
                               GrantRequest::Renew{Terms(renew->ttl)}},
          .is_portable = true});
  } else if (auto* const write = std::get_if<SetValueRequest>(&body)) {
    const Lease* const lease = find(write->token, nullptr);
    if (lease == nullptr) return refuse({.outcome = Outcome::kNotHeld});
    const uint64_t number = lease->orders_writes ? ++last_write_ : 0;
    send({.what = GrantRequest{std::move(write->key), write->token, "",
                               GrantRequest::Write{std::move(write->value),
                                                   write->stays, number}},
          .is_portable = lease->is_portable});
  } else if (auto* const release = std::get_if<ReleaseRequest>(&body)) {
    Lease* const lease = find(release->token, &release->key);
    if (lease == nullptr) return refuse({.outcome = Outcome::kNotHeld});
    Release(now, request, std::move(*release), *lease);
  } else if (auto* const watch = std::get_if<WatchRequest>(&body)) {
    send({.what = std::move(*watch)});
  } else {
    send({.what = ClusterRequest{std::move(body)}});
  }
}

void LeaseHolder::SubmitForeign(FastInstant now, RequestId request,
                                ClientRequest body) {
  Call& call = Begin(now, request, std::move(body));
  call.is_foreign = true;
  SendCall(now, request, call);
}

void LeaseHolder::PassOver(FastInstant now) {
  const size_t closes = out_.closes.size();
  chooser_.PassOver(now, out_);
  FollowChooser(now, closes);
}

void LeaseHolder::Release(FastInstant now, RequestId number,
                          ReleaseRequest&& body, Lease& lease) {
  Call& call =
      Begin(now, number, MakeRelease(std::move(body), lease.is_portable));
  call.give_up_at = ReleaseOf(now, lease).give_up_at;
  StayForRelease(now, lease);
  // Validity ends before the release is sent.
  Lose(now, lease, LossReason::kReleased);
  SendCall(now, number, call);
}

void LeaseHolder::Withdraw(FastInstant now, RequestId request) {
  const auto call = calls_.find(request);
  if (call != calls_.end() && call->second.is_withdrawable()) {
    Finish(now, request, {.outcome = Outcome::kWithdrawn});
  }
}

void LeaseHolder::Close(FastInstant now, LossReason reason) {
  is_closed_ = true;
  std::vector<RequestId> open;
  for (const auto& [number, call] : calls_) {
    // The answers to the others are awaited, since they may have an effect.
    if (!call.is_one_off() && !call.is_clean_up()) open.push_back(number);
  }
  for (const RequestId number : open) Finish(now, number, ClientClosed());
  // Anchors go last: each ties its locks to this process until their release.
  for (auto next = leases_.begin(); next != leases_.end();) {
    Lease& lease = (next++)->second;
    if (!lease.is_anchor()) GiveUp(now, lease, reason);
  }
  while (!leases_.empty()) GiveUp(now, leases_.begin()->second, reason);
  const FastInstant end = now + options_.request_timeout;
  for (OwedRelease& release : give_backs_) release.give_up_at = end;
  for (auto& [number, call] : calls_) {
    if (!call.is_clean_up()) continue;
    call.give_up_at = std::min(call.give_up_at, end);
    SetTimer(call_timers_, number, call.due, std::min(call.due, end));
  }
}

void LeaseHolder::TakeOver(FastInstant now, FastInstant valid_until) {
  for (auto& [token, lease] : leases_) {
    lease.valid_until = std::max(lease.valid_until, valid_until);
  }
  chooser_.Abandon();
  pending_.Forget(link_);
  FollowChooser(now, out_.closes.size());
}

// --- Calls -------------------------------------------------------------------

bool LeaseHolder::IsOwn(RequestId number) {
  return number.value() >= kFirstOwnCall;
}

void LeaseHolder::SetTimer(Timers& timers, RequestId number, FastInstant& due,
                           FastInstant at) {
  if (due != FastInstant::Never()) timers.Erase({due, number});
  due = at;
  if (at != FastInstant::Never()) timers.TryEmplace({at, number});
}

GrantTerms LeaseHolder::Terms(absl::Duration ttl) const {
  using enum GrantTerms::Renewer;
  return {.ttl = ttl,
          .binding = options_.role == HolderRole::kScript
                         ? GrantTerms::Binding::kNone
                         : GrantTerms::Binding::kConnection,
          .renewer = options_.role == HolderRole::kJob ? kMember : kHolder,
          .hears_revocation = true};
}

ClientRequest LeaseHolder::MakeAcquire(AcquireRequest&& lock,
                                       std::string idempotency_key) const {
  const GrantTerms terms = Terms(lock.ttl);
  return {
      .what = AcquireLock{std::move(lock), terms, std::move(idempotency_key)},
      .is_portable = true};
}

HolderCall& LeaseHolder::Begin(FastInstant now, RequestId number,
                               ClientRequest&& request) {
  Call& call = calls_.try_emplace(calls_.end(), number)->second;
  call.request = std::move(request);
  const absl::Duration wait =
      std::clamp(call.wait(), absl::ZeroDuration(), limits::WaitMax());
  const bool waits_for_lock =
      call.is<AcquireLock>() && wait > absl::ZeroDuration();
  call.wait_end = now + wait;
  // Even the shortest wait has as long as a try to reach an agent.
  call.answer_by = waits_for_lock
                       ? std::max(call.wait_end, now + options_.request_timeout)
                       : call.wait_end + options_.request_timeout;
  return call;
}

RequestId LeaseHolder::BeginOwn(FastInstant now, ClientRequest&& request,
                                FastInstant until) {
  const RequestId number(kFirstOwnCall + ++own_calls_);
  Call& call = Begin(now, number, std::move(request));
  call.answer_by = FastInstant::Never();
  call.give_up_at = until;
  ++own_calls_open_;
  SendCall(now, number, call);
  return number;
}

void LeaseHolder::SendGiveBacks(FastInstant now) {
  for (const FencingToken token : sharing_.TakeSpareAnchors()) {
    if (Lease* const anchor = FindLease(token))
      GiveUp(now, *anchor, LossReason::kReleased);
  }
  while (!give_backs_.empty() && own_calls_open_ < kOwnCallsMax) {
    OwedRelease release = std::move(give_backs_.front());
    give_backs_.pop_front();
    BeginOwn(now, MakeRelease(std::move(release.body), release.is_portable),
             release.give_up_at);
  }
}

void LeaseHolder::Sign(const Link& link, ClientRequest& request) const {
  request.secret = options_.secret;
  if (options_.secret != 0) request.first_caller = chooser_.FirstCaller(link);
}

bool LeaseHolder::AwaitsRenewal(const Call& call) const {
  const auto moves = [this](FencingToken token) {
    const Lease* const lease = Find(token);
    return lease != nullptr && lease->must_renew && !lease->must_stop();
  };
  if (call.is<GrantRequest::Write>()) return moves(call.request.token());
  const auto* const acquire = call.request.as<AcquireLock>();
  return acquire != nullptr && absl::c_any_of(acquire->lock.holding, moves);
}

void LeaseHolder::SendCall(FastInstant now, RequestId number, Call& call) {
  deferred_.Remove(number);
  const FencingToken token = call.request.token();
  if (call.is<GrantRequest::Write>()) NoteUse(now, token, number);
  if (call.is<GrantRequest::Renew>()) {
    // It would bind the lock to this connection, and nobody would release it.
    const Lease* const renewed = FindLease(token);
    if (renewed == nullptr || renewed->must_stop())
      return Finish(now, number, {.outcome = Outcome::kNotHeld});
    NoteUse(now, token, number);
  }
  if (const auto* const acquire = call.as<AcquireLock>()) {
    for (const FencingToken held : acquire->lock.holding)
      NoteUse(now, held, number);
  }
  const FastInstant last = std::min(call.answer_by, call.give_up_at);
  const Link* const link = chooser_.active();
  if (link == nullptr) return SetTimer(call_timers_, number, call.due, last);
  // Another cluster would answer that the lock is not held, which is final.
  if (AwaitsRenewal(call) ||
      (call.is_clean_up() && chooser_.MayBeForeign(*link))) {
    return SetTimer(call_timers_, number, call.due,
                    std::min(now + kRetryPause, last));
  }
  if (call.is<GrantRequest::Write>() && !MayWrite(number, call)) {
    return Finish(now, number,
                  {.outcome = Outcome::kUnavailable,
                   .text = "the agent has changed during the write"});
  }
  if (call.is<GrantRequest::Renew>())
    stalled_since_ = std::min(stalled_since_, now);
  // The holder's own acquires are for anchors, which save renewals.
  if (call.is<AcquireLock>() && !call.was_sent && !IsOwn(number) &&
      !deferred_.Admit(now, MeasureLoad(), number)) {
    return SetTimer(call_timers_, number, call.due, last);
  }
  SendCopy(now, *link, number, call);
}

void LeaseHolder::SendCopy(FastInstant now, const Link& link, RequestId number,
                           Call& call) {
  ClientRequest request = call.Copy(now);
  if (!call.is_foreign) Sign(link, request);
  call.was_sent = true;
  call.sent_as = pending_.Send(link, std::move(request),
                               {.number = number, .at = now}, out_);
  SetTimer(call_timers_, number, call.due,
           std::min(call.answer_by, call.give_up_at) + options_.answer_margin);
}

void LeaseHolder::SendDeferred(FastInstant now, const Link& link) {
  while (const std::optional<RequestId> number =
             deferred_.TakeNext(now, MeasureLoad())) {
    Call& call = calls_.at(*number);
    if (AwaitsRenewal(call)) {
      SendCall(now, *number, call);
    } else {
      SendCopy(now, link, *number, call);
    }
  }
}

DeferredAcquires::Load LeaseHolder::MeasureLoad() const {
  return {.renewing = pending_.renewing() + askers_.size(),
          .ahead = pending_.acquires_ahead()};
}

// Only the numbers of writes keep a repeated one from overtaking a later one.
bool LeaseHolder::MayWrite(RequestId number, Call& call) {
  const auto& write = *call.as<GrantRequest::Write>();
  Lease* const lease = FindLease(call.request.token());
  const bool is_overtaken = lease != nullptr && lease->last_write > number;
  if (write.number == 0 && (call.is_in_doubt || is_overtaken)) {
    return false;
  }
  if (lease != nullptr && !is_overtaken) lease->last_write = number;
  return true;
}

void LeaseHolder::OnCallDue(FastInstant now, RequestId number) {
  Call& call = calls_.at(number);
  const bool is_waiting = call.sent_as != 0 || call.awaits_confirmation();
  if (!is_waiting && now < std::min(call.answer_by, call.give_up_at)) {
    return SendCall(now, number, call);
  }
  Answer answer = {.outcome = Outcome::kUnavailable, .text = call.refusal};
  if (deferred_.contains(number)) answer.text = kDeferredText;
  if (answer.text.empty() || chooser_.active() == nullptr) {
    answer.text = chooser_.active() == nullptr
                      ? chooser_.problem()
                      : "no answer from the agent in time";
  }
  if (!call.is_clean_up()) {
    call.is_in_doubt |= call.sent_as != 0 && call.has_effect();
    return Finish(now, number, std::move(answer));
  }
  answer.outcome = Outcome::kUnknown;
  if (call.give_up_at <= now) return Finish(now, number, std::move(answer));
  // The release goes on without the application.
  out_.answers.push_back({number, std::move(answer)});
  call.answer_by = FastInstant::Never();
  if (call.sent_as == 0) return SendCall(now, number, call);
  SetTimer(call_timers_, number, call.due, call.give_up_at);
}

bool LeaseHolder::Retry(FastInstant now, const Sent& sent, Call& call,
                        const Answer& answer) {
  const Outcome outcome = answer.outcome;
  const bool is_release = call.is_clean_up();
  // Before the deadline, kUnavailable says that the agent lacks the lock, or
  // that a stale copy has replaced this request.
  const bool is_passing =
      outcome == Outcome::kLeaving ||
      (outcome == Outcome::kUnavailable && !call.is<WatchRequest>()) ||
      (outcome == Outcome::kUnknown && call.is_repeatable()) ||
      (outcome == Outcome::kBusy && is_release);
  call.is_in_doubt |= outcome == Outcome::kUnknown;
  if (!is_passing) return false;
  const FastInstant next =
      now + kRetryPause * (1 << std::min(call.retries++, 4));
  // A request that does not wait is repeated only if there is time for it.
  const bool waits = call.wait() > absl::ZeroDuration();
  const FastInstant done = waits ? next : next + (now - sent.at);
  const FastInstant end =
      waits && call.is<AcquireLock>() ? call.wait_end : call.answer_by;
  if (!is_release && done >= end) return false;
  call.was_refused = true;
  call.refusal = answer.text;
  SetTimer(call_timers_, sent.number, call.due,
           std::min({next, call.answer_by, call.give_up_at}));
  return true;
}

void LeaseHolder::OnCallReply(FastInstant now, const Sent& sent,
                              AgentReply&& reply) {
  Answer& answer = reply.answer;
  Call& call = calls_.at(sent.number);
  if (call.is_foreign) return Finish(now, sent.number, std::move(answer));
  Lease* const lease = FindLease(sent.token);
  if (lease != nullptr && call.is<GrantRequest::Renew>()) {
    if (answer.outcome == Outcome::kOk) lease->ttl = sent.ttl;
    OnLeaseReply(now, *lease, sent, reply);
  } else if (lease != nullptr && call.is<GrantRequest::Write>() &&
             answer.outcome == Outcome::kUnavailable) {
    OnNews(now, *lease, reply);
  }
  if (Retry(now, sent, call, answer) ||
      SearchOn(now, sent.number, call, answer)) {
    return;
  }
  if (answer.outcome == Outcome::kLeaving)
    answer.outcome = Outcome::kUnavailable;
  // An earlier copy may have released it.
  if (call.is_clean_up() && answer.outcome == Outcome::kNotHeld &&
      call.is_in_doubt) {
    answer = {.outcome = Outcome::kOk};
  }
  if (call.is<GrantRequest::Renew>() && answer.outcome == Outcome::kOk) {
    const Lease* const renewed = Find(sent.token);
    answer = renewed == nullptr ? Answer{.outcome = Outcome::kNotHeld}
                                : Answer{.outcome = Outcome::kOk,
                                         .token = sent.token,
                                         .lease_end = renewed->valid_until};
  }
  Finish(now, sent.number, std::move(answer));
}

// A holder with other business stays with its agent.
bool LeaseHolder::SearchOn(FastInstant now, RequestId number, Call& call,
                           const Answer& answer) {
  const auto* const acquire = call.as<AcquireLock>();
  if (acquire == nullptr || acquire->lock.holding.empty() ||
      answer.outcome != Outcome::kNotHeld || !leases_.empty() ||
      !give_backs_.empty() || calls_.size() > 1 ||
      !chooser_.has_alternatives()) {
    return false;
  }
  searching_ = number;
  call.refusal = answer.text;
  PassOver(now);
  return true;
}

void LeaseHolder::Finish(FastInstant now, RequestId number, Answer&& answer) {
  const auto found = FindOldestFirst(calls_, number);
  Call& call = found->second;
  const Outcome outcome = answer.outcome;
  auto* const acquire = call.as<AcquireLock>();
  if (call.sent_as != 0 && call.is_withdrawable()) {
    pending_.SendOnly(link_, {.what = WithdrawWait{call.sent_as}}, out_);
  }
  // A later copy of an acquire that the lock table has decided speaks for all.
  const bool is_decided =
      outcome == Outcome::kOk || outcome == Outcome::kWithdrawn ||
      (call.is<GrantRequest::Renew>() && outcome == Outcome::kNotHeld) ||
      (acquire != nullptr &&
       (outcome == Outcome::kHeld || outcome == Outcome::kTimedOut ||
        outcome == Outcome::kDeadlock));
  if (call.is_in_doubt && !is_decided) answer.outcome = Outcome::kUnknown;
  // An agent undoes what it has refused, but may fail before it can.
  const bool cancels =
      acquire != nullptr && outcome != Outcome::kOk &&
      !acquire->idempotency_key.empty() && call.was_sent &&
      (call.is_in_doubt || call.was_refused || call.sent_as != 0 ||
       outcome == Outcome::kTimedOut || outcome == Outcome::kUnavailable ||
       outcome == Outcome::kWithdrawn || outcome == Outcome::kLeaving);
  const FencingToken unconfirmed =
      outcome == Outcome::kOk ? FencingToken() : call.granted;
  std::optional<AcquireLock> cancel;
  if (cancels) cancel = std::move(*acquire);
  if (call.answer_by != FastInstant::Never()) {
    out_.answers.push_back({number, std::move(answer)});
  }
  if (IsOwn(number)) --own_calls_open_;
  deferred_.Remove(number);
  if (number == searching_) {
    searching_ = RequestId();
    chooser_.ForgetPassed();
  }
  if (call.is_immovable_release()) --immovable_releases_;
  SetTimer(call_timers_, number, call.due, FastInstant::Never());
  calls_.erase(found);
  if (Lease* const lease = FindLease(unconfirmed)) {
    GiveUp(now, *lease, LossReason::kWithdrawn);
  }
  if (cancel.has_value()) {
    const absl::Duration patience =
        is_closed_ ? options_.request_timeout
                   : std::max(cancel->lock.ttl, options_.request_timeout);
    AcquireRequest& lock = cancel->lock;
    BeginOwn(now,
             {.what = CancelAcquire{std::move(lock.key), lock.demand,
                                    std::move(lock.also),
                                    std::move(cancel->idempotency_key)},
              .is_portable = true},
             now + patience);
  }
}

// --- Connections -------------------------------------------------------------

AgentChooser::Needs LeaseHolder::FindNeeds(FastInstant now) const {
  const bool must_stay =
      immovable_leases_ > 0 || (immovable_releases_ > 0 && now < stay_until_);
  return {.is_busy = !is_idle() || !stranded_.empty(),
          .has_grants = !leases_.empty(),
          .member = must_stay ? immovable_at_ : NodeId(),
          .span = span_min_,
          .stalled_since = stalled_since_};
}

void LeaseHolder::OnConnected(FastInstant now, LinkId link, LinkFacts facts) {
  if (chooser_.Find(link) == nullptr) return;
  chooser_.OnConnected(now, link, std::move(facts), out_);
}

void LeaseHolder::OnDisconnected(FastInstant now, LinkId id,
                                 std::string problem) {
  if (chooser_.Find(id) == nullptr) return;
  chooser_.OnDisconnected(now, id, std::move(problem));
  pending_.Forget(id);
  FollowChooser(now, out_.closes.size());
}

void LeaseHolder::OnReply(FastInstant now, LinkId link, AgentReply&& reply) {
  if (chooser_.Find(link) == nullptr) return;
  if (reply.id == AgentChooser::kGreetingId) {
    const size_t closes = out_.closes.size();
    const ClusterId cluster = chooser_.cluster();
    if (link == link_) pending_.OnGreeting();
    chooser_.OnGreeting(now, link, reply, FindNeeds(now), out_);
    if (!cluster.IsNone() && cluster != chooser_.cluster())
      OnClusterChanged(now, cluster);
    return FollowChooser(now, closes);
  }
  chooser_.NoteHeard(now, link, reply.answer.outcome == Outcome::kLeaving);
  const std::vector<uint64_t> batch = pending_.TakeBatch(reply.id);
  if (batch.empty()) return Dispatch(now, reply.id, std::move(reply));
  const bool is_whole = reply.leases.size() == batch.size();
  // A refusal of the batch says nothing about its locks.
  const Answer failed = {.outcome = Outcome::kUnavailable,
                         .text = reply.answer.text};
  for (size_t i = 0; i < batch.size(); ++i) {
    Dispatch(now, batch[i],
             is_whole ? ToAgentReply(std::move(reply.leases[i]))
                      : AgentReply{.answer = failed});
  }
}

void LeaseHolder::Dispatch(FastInstant now, uint64_t id, AgentReply&& reply) {
  const std::optional<Sent> sent = pending_.Take(id);
  if (!sent.has_value()) return;
  if (sent->purpose == Purpose::kCall) {
    const auto call = FindOldestFirst(calls_, sent->number);
    const bool is_awaited = call != calls_.end() && call->second.sent_as == id;
    if (is_awaited) call->second.sent_as = 0;
    if (sent->kind == Sent::Kind::kAcquire &&
        reply.answer.outcome == Outcome::kOk) {
      OnGranted(now, *sent, is_awaited, std::move(reply));
    } else if (is_awaited) {
      OnCallReply(now, *sent, std::move(reply));
    }
    return;
  }
  if (sent->link != link_) return;
  if (sent->purpose == Purpose::kListener) {
    listen_at_ = reply.answer.outcome == Outcome::kOk
                     ? now
                     : now + options_.request_timeout;
    for (LeaseReport& notice : reply.leases) {
      Lease* const lease = FindLease(notice.token);
      if (lease != nullptr)
        OnNews(now, *lease, ToAgentReply(std::move(notice)));
    }
    return;
  }
  Lease* const lease = FindLease(sent->token);
  if (lease == nullptr || lease->request != sent->number) return;
  if (sent->kind == Sent::Kind::kSharedRenewal)
    return OnAnchorReply(now, *lease, *sent, std::move(reply));
  lease->is_asking = false;
  OnLeaseReply(now, *lease, *sent, reply);
}

// Moves the requests and locks to the connection that the chooser has chosen.
void LeaseHolder::FollowChooser(FastInstant now, size_t closes_before) {
  for (size_t i = closes_before; i < out_.closes.size(); ++i) {
    pending_.Forget(out_.closes[i]);
  }
  const Link* const link = chooser_.active();
  const LinkId former =
      std::exchange(link_, link == nullptr ? LinkId() : link->id);
  if (former == link_) return;
  listen_at_ = now;
  stalled_since_ = FastInstant::Never();
  askers_.clear();
  for (auto next = leases_.begin(); next != leases_.end();) {
    Lease& lease = (next++)->second;
    if (lease.is_shared()) continue;
    lease.must_renew = lease.is_portable || link != nullptr;
    lease.is_asking = false;
    lease.ask_at = now;
    Review(now, lease);
  }
  // Otherwise each move could end before it has reached the same last locks.
  std::ranges::stable_sort(askers_, {}, [this](FencingToken token) {
    return leases_.at(token).valid_until;
  });
  std::vector<RequestId> open;
  for (const auto& [number, call] : calls_) {
    if (!call.awaits_confirmation()) open.push_back(number);
  }
  for (const RequestId number : open) ResumeCall(now, number);
}

void LeaseHolder::ResumeCall(FastInstant now, RequestId number) {
  Call& call = calls_.at(number);
  const uint64_t sent_as = std::exchange(call.sent_as, 0);
  call.is_in_doubt |= sent_as != 0 && call.has_effect();
  call.retries = 0;
  if (sent_as != 0 && !call.is_repeatable()) {
    return Finish(now, number,
                  {.outcome = Outcome::kUnknown,
                   .text = "the agent disconnected before it answered"});
  }
  SendCall(now, number, call);
}

// --- Time --------------------------------------------------------------------

void LeaseHolder::OnTime(FastInstant now) {
  while (!lease_timers_.empty() && lease_timers_.front().first.first <= now) {
    Review(now, leases_.at(lease_timers_.front().first.second));
  }
  while (!call_timers_.empty() && call_timers_.front().first.first <= now) {
    OnCallDue(now, call_timers_.front().first.second);
    // A silent agent must not keep a closed holder waiting for late replies.
    if (is_closed_ && calls_.empty()) pending_.Forget(link_);
  }
  if (searching_ != RequestId() && chooser_.is_unreachable()) {
    Finish(
        now, searching_,
        {.outcome = Outcome::kNotHeld, .text = calls_.at(searching_).refusal});
  }
  stranded_.Expire(now);
  SendGiveBacks(now);
  const Link* const link = chooser_.active();
  if (link != nullptr) SendUpkeep(now, *link);
  if (link != nullptr && listen_at_ <= now) {
    listen_at_ = FastInstant::Never();
    if (options_.role != HolderRole::kScript) {
      ClientRequest listener = {.what = AwaitNotices{kListenerWait},
                                .is_portable = true};
      Sign(*link, listener);
      pending_.Send(*link, std::move(listener),
                    {.purpose = Purpose::kListener, .at = now}, out_);
    }
  }
  pending_.Flush(out_);
  if (link != nullptr) SendDeferred(now, *link);
  const size_t closes = out_.closes.size();
  chooser_.OnTime(now, FindNeeds(now), out_);
  FollowChooser(now, closes);
}

FastInstant LeaseHolder::NextDeadline() const {
  FastInstant next = chooser_.NextDeadline();
  if (link_ != LinkId()) next = std::min(next, listen_at_);
  if (!lease_timers_.empty()) {
    next = std::min(next, lease_timers_.front().first.first);
  }
  if (!call_timers_.empty()) {
    next = std::min(next, call_timers_.front().first.first);
  }
  return next;
}

void LeaseHolder::CheckInvariants() const {
  const FastInstant deadline = NextDeadline();
  size_t immovable = 0;
  size_t own = 0;
  size_t timers = 0;
  for (const auto& [number, call] : calls_) {
    own += IsOwn(number) ? 1U : 0U;
    if (call.is_immovable_release()) ++immovable;
    if (call.due == FastInstant::Never()) continue;
    ++timers;
    CHECK(call_timers_.contains({call.due, number})) << number;
    CHECK(deadline <= call.due) << number;
  }
  CHECK(own == own_calls_open_);
  CHECK(std::exchange(timers, 0) == call_timers_.size());
  for (const OwedRelease& release : give_backs_)
    immovable += release.is_portable ? 0U : 1U;
  CHECK(std::exchange(immovable, 0) == immovable_releases_);
  for (const auto& [token, lease] : leases_) {
    immovable += lease.is_portable ? 0U : 1U;
    if (lease.is_handed_out()) CHECK(lease.due <= lease.valid_until) << token;
    if (lease.due == FastInstant::Never()) continue;
    ++timers;
    CHECK(lease_timers_.contains({lease.due, token})) << token;
    CHECK(deadline <= lease.due) << token;
  }
  CHECK(timers == lease_timers_.size());
  CHECK(immovable == immovable_leases_);
  sharing_.CheckInvariants(leases_);
}

}  // namespace cachalot
