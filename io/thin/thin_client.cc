#include "io/thin/thin_client.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/client/refusals.h"
#include "engine/types/limits.h"
#include "io/thin/translation.h"

namespace cachalot {
namespace {

constexpr uint64_t kFirstOwnCall = uint64_t{1} << 63;
constexpr absl::Duration kRetryPause = absl::Milliseconds(50);
// How much later than its own deadline an agent's answer may come.
constexpr absl::Duration kAnswerMargin = absl::Seconds(1);
// A lock that is released sooner needs no request for its revocation.
constexpr absl::Duration kListenAfter = absl::Milliseconds(20);
// An agent takes limits::kRequestsPerSessionMax on one connection. Grants
// beyond the first bound learn of a revocation by a check, and moves beyond the
// second wait.
constexpr size_t kListeningMax = limits::kRequestsPerSessionMax / 4;
constexpr size_t kUpkeepMax = limits::kRequestsPerSessionMax / 2;

Answer Closing() {
  return {.outcome = Outcome::kLeaving, .text = "this client is closed"};
}

}  // namespace

// --- Requests ---------------------------------------------------------------

void ThinClient::Submit(FastInstant now, RequestId request, Request body) {
  if (is_closed_) return out_->OnAnswer(request, Closing());
  if (std::string fault = FindFault(body); !fault.empty()) {
    return out_->OnAnswer(
        request, {.outcome = Outcome::kInvalid, .text = std::move(fault)});
  }
  using enum LocalOperation;
  LocalRequest local = ToLocalRequest(std::move(body));
  const LocalOperation operation = local.operation;
  if (operation == kAcquire) {
    local.idempotency_key = absl::StrCat(absl::Hex(salt_ + request.value()));
  } else if (operation == kRenew || operation == kRelease ||
             operation == kSetValue) {
    const Grant* const grant = FindGrant(local.token);
    if (grant == nullptr || grant->unconfirmed.has_value() ||
        (operation != kSetValue && grant->key != local.lock.key)) {
      return out_->OnAnswer(request, {.outcome = Outcome::kNotHeld});
    }
    if (operation == kRelease)
      Lose(now, by_token_.at(local.token), LossReason::kReleased);
  }
  Begin(now, request, std::move(local));
}

void ThinClient::Begin(FastInstant now, RequestId number,
                       LocalRequest&& request) {
  Call& call = calls_[number];
  const absl::Duration wait =
      std::clamp(request.lock.wait, absl::ZeroDuration(), limits::WaitMax());
  const bool waits_for_lock = request.operation == LocalOperation::kAcquire &&
                              wait > absl::ZeroDuration();
  call.wait_end = now + wait;
  call.answer_by =
      waits_for_lock ? call.wait_end : call.wait_end + request_timeout_;
  call.request = std::move(request);
  SendCall(now, number, call);
}

void ThinClient::Schedule(RequestId number, Call& call, FastInstant due) {
  call_times_.erase({call.due, number});
  call.due = due;
  call_times_.emplace(due, number);
}

void ThinClient::SendCall(FastInstant now, RequestId number, Call& call) {
  LocalRequest& request = call.request;
  if (!place_.has_value()) return Schedule(number, call, call.answer_by);
  if (AwaitsMove(request)) {
    return Schedule(number, call, std::min(now + kRetryPause, call.answer_by));
  }
  if (request.lock.wait > absl::ZeroDuration()) {
    request.lock.wait = std::max(call.wait_end - now, absl::Nanoseconds(1));
  }
  call.sent_as = out_->Send(*place_, request);
  const bool is_acquire = request.operation == LocalOperation::kAcquire;
  sent_[{*place_, call.sent_as}] = {.operation = request.operation,
                                    .number = number,
                                    .at = now,
                                    .ttl = request.lock.ttl,
                                    .key = is_acquire ? request.lock.key : ""};
  Schedule(number, call, call.answer_by + kAnswerMargin);
}

bool ThinClient::AwaitsMove(const LocalRequest& request) {
  const auto moves = [this](FencingToken token) {
    const Grant* const grant = FindGrant(token);
    return grant != nullptr && grant->must_move;
  };
  return absl::c_any_of(request.lock.holding, moves) ||
         (request.operation == LocalOperation::kSetValue &&
          moves(request.token));
}

void ThinClient::OnCallDue(FastInstant now, RequestId number) {
  Call& call = calls_.at(number);
  const bool is_granted = grants_.contains(number);
  if (call.sent_as == 0 && now < call.answer_by && !is_granted)
    return SendCall(now, number, call);
  const LocalRequest& request = call.request;
  const bool has_effect = !MayRepeat(request.operation) ||
                          request.operation == LocalOperation::kRenew;
  const bool is_unknown = request.operation == LocalOperation::kRelease ||
                          (has_effect && (call.was_sent || call.sent_as != 0));
  Finish(number,
         {.outcome = is_unknown ? Outcome::kUnknown : Outcome::kUnavailable,
          .text = place_.has_value() ? "the agent did not answer in time"
                                     : problem_});
  if (is_granted) GiveUp(now, number, LossReason::kWithdrawn);
}

void ThinClient::Withdraw(RequestId request) {
  const auto call = calls_.find(request);
  if (call == calls_.end()) return;
  const LocalOperation operation = call->second.request.operation;
  if (operation != LocalOperation::kAcquire &&
      operation != LocalOperation::kWatch)
    return;
  // A grant that is on its way, or is being confirmed, is released when it
  // comes.
  Finish(request, {.outcome = Outcome::kWithdrawn});
}

void ThinClient::Finish(RequestId number, Answer&& answer) {
  const auto found = calls_.find(number);
  const Call& call = found->second;
  if (call.sent_as != 0 && place_.has_value() &&
      call.request.lock.wait > absl::ZeroDuration()) {
    out_->Send(*place_, {.operation = LocalOperation::kWithdraw,
                         .withdrawn = call.sent_as});
  }
  call_times_.erase({call.due, number});
  calls_.erase(found);
  if (number.value() < kFirstOwnCall) out_->OnAnswer(number, std::move(answer));
}

void ThinClient::GiveBack(FastInstant now, std::string key, FencingToken token,
                          bool is_lost) {
  Begin(now, RequestId(kFirstOwnCall + ++own_calls_),
        ToLocalRequest(ReleaseRequest{
            .key = std::move(key), .token = token, .is_lost = is_lost}));
}

void ThinClient::Close(FastInstant now, LossReason reason) {
  is_closed_ = true;
  absl::btree_set<RequestId> open;
  for (const auto& [number, call] : calls_) {
    // The answer to these is awaited, since they may have an effect.
    if (MayRepeat(call.request.operation) &&
        call.request.operation != LocalOperation::kRelease) {
      open.insert(number);
    }
  }
  for (const RequestId number : open) Finish(number, Closing());
  while (!by_token_.empty()) GiveUp(now, by_token_.begin()->second, reason);
}

// --- Agents -----------------------------------------------------------------

void ThinClient::Use(FastInstant now, std::optional<size_t> place,
                     std::string problem) {
  problem_ = std::move(problem);
  if (place == place_) return;
  absl::btree_set<RequestId> open;
  for (const auto& [number, call] : calls_) {
    if (!grants_.contains(number)) open.insert(number);
  }
  place_ = place;
  for (auto& [number, grant] : grants_) {
    grant.must_move = grant.is_portable;
    grant.is_asking = grant.is_listening = false;
    grant.ask_at = now;
  }
  for (const auto& [token, number] :
       absl::btree_map<FencingToken, RequestId>(by_token_)) {
    Tend(now, number);
  }
  for (const RequestId number : open) {
    Call& call = calls_.at(number);
    const bool is_unanswered = std::exchange(call.sent_as, 0) != 0;
    call.was_sent |= is_unanswered;
    if (is_unanswered && !MayRepeat(call.request.operation)) {
      Finish(number, {.outcome = Outcome::kUnknown,
                      .text = "the agent disconnected before it answered"});
    } else {
      SendCall(now, number, call);
    }
  }
}

void ThinClient::OnDisconnected(FastInstant now, size_t place) {
  sent_.erase(sent_.lower_bound({place, 0}), sent_.lower_bound({place + 1, 0}));
  for (const auto& [token, number] :
       absl::btree_map<FencingToken, RequestId>(by_token_)) {
    const Grant& grant = grants_.at(number);
    if (!grant.is_portable && grant.place == place)
      Lose(now, number, LossReason::kClosed);
  }
}

void ThinClient::OnReply(FastInstant now, size_t place, LocalReply&& reply) {
  const auto found = sent_.find({place, reply.id});
  if (found == sent_.end()) return;
  const Sent sent = std::move(found->second);
  sent_.erase(found);
  const auto call = sent.is_upkeep ? calls_.end() : calls_.find(sent.number);
  const bool is_awaited = place == place_ && call != calls_.end() &&
                          call->second.sent_as == reply.id;
  if (is_awaited) call->second.sent_as = 0;
  if (sent.operation == LocalOperation::kAcquire &&
      reply.answer.outcome == Outcome::kOk) {
    return OnGranted(now, place, sent, std::move(reply));
  }
  if (is_awaited) return OnCallReply(now, sent, std::move(reply));
  if (sent.is_upkeep && place == place_) OnUpkeepReply(now, sent, reply);
}

void ThinClient::OnCallReply(FastInstant now, const Sent& sent,
                             LocalReply&& reply) {
  using enum LocalOperation;
  Call& call = calls_.at(sent.number);
  Answer& answer = reply.answer;
  const FencingToken token = call.request.token;
  const Outcome outcome = answer.outcome;
  // An agent that ends says kLeaving. Before the deadline, kUnavailable says
  // that it lacks the lock, or that a stale copy has replaced this request.
  const bool is_passing =
      outcome == Outcome::kLeaving ||
      (outcome == Outcome::kUnavailable && sent.operation != kWatch) ||
      (outcome == Outcome::kUnknown && MayRepeat(sent.operation));
  if (is_passing && now + kRetryPause < call.answer_by) {
    call.was_sent |= outcome == Outcome::kUnknown;
    return Schedule(sent.number, call, now + kRetryPause);
  }
  if (outcome == Outcome::kLeaving) answer.outcome = Outcome::kUnavailable;
  // An earlier copy may have released it.
  if (sent.operation == kRelease && outcome == Outcome::kNotHeld &&
      call.was_sent) {
    answer = {.outcome = Outcome::kOk};
  }
  if (sent.operation == kRenew && FindGrant(token) != nullptr) {
    const RequestId number = by_token_.at(token);
    if (outcome == Outcome::kOk) {
      grants_.at(number).ttl = sent.ttl;
      grants_.at(number).lease_end =
          std::max(grants_.at(number).lease_end, sent.at + sent.ttl);
      // An agent of 0.9.0 promises time only in answer to a check.
      if (reply.belief == absl::ZeroDuration()) grants_.at(number).ask_at = now;
      Extend(now, number, sent, reply.belief);
    } else if (outcome == Outcome::kNotHeld &&
               FindGrant(token)->place == place_) {
      GiveUp(
          now, number,
          reply.loss == LossReason::kNone ? LossReason::kRevoked : reply.loss,
          reply.loss_text);
    }
  }
  if (sent.operation == kRenew && outcome == Outcome::kOk) {
    const Grant* const grant = FindGrant(token);
    answer = grant == nullptr ? Answer{.outcome = Outcome::kNotHeld}
                              : Answer{.outcome = Outcome::kOk,
                                       .token = token,
                                       .lease_end = grant->belief_end};
  }
  Finish(sent.number, std::move(answer));
}

void ThinClient::OnTime(FastInstant now) {
  while (!grant_times_.empty() && grant_times_.begin()->first <= now) {
    Tend(now, grant_times_.begin()->second);
  }
  while (!call_times_.empty() && call_times_.begin()->first <= now) {
    OnCallDue(now, call_times_.begin()->second);
  }
}

FastInstant ThinClient::NextDeadline() const {
  return std::min(
      grant_times_.empty() ? FastInstant::Never() : grant_times_.begin()->first,
      call_times_.empty() ? FastInstant::Never() : call_times_.begin()->first);
}

// --- Grants -----------------------------------------------------------------

void ThinClient::OnGranted(FastInstant now, size_t place, const Sent& sent,
                           LocalReply&& reply) {
  const FencingToken token = reply.answer.token;
  // Another copy of the request may have had the same grant.
  if (by_token_.contains(token)) return;
  const auto call = calls_.find(sent.number);
  if (call == calls_.end() || grants_.contains(sent.number) ||
      place != place_) {
    // The copy at the present agent moves a portable grant there.
    const bool is_awaited =
        call != calls_.end() && !grants_.contains(sent.number);
    if (reply.is_portable && is_awaited) return;
    if (reply.is_portable)
      return GiveBack(now, sent.key, token, /*is_lost=*/false);
    out_->Send(place,
               ToLocalRequest(ReleaseRequest{.key = sent.key, .token = token}));
    return;
  }
  by_token_[token] = sent.number;
  Grant& grant = grants_[sent.number];
  grant = {.key = sent.key,
           .token = token,
           .is_portable = reply.is_portable,
           .unconfirmed = std::move(reply.answer),
           .ttl = sent.ttl,
           .lease_end = sent.at + sent.ttl,
           .place = place,
           .ask_at = now};
  Schedule(sent.number, call->second, now + request_timeout_);
  // After a wait the promise, counted from the request, is used up.
  if (now - sent.at >= reply.belief / 4) return Tend(now, sent.number);
  grant.ask_at = now + kListenAfter;
  Extend(now, sent.number, sent, reply.belief);
}

void ThinClient::Extend(FastInstant now, RequestId number, const Sent& sent,
                        absl::Duration promise) {
  Grant& grant = grants_.at(number);
  const FastInstant end = std::min(sent.at + promise, grant.lease_end);
  grant.span = std::max(grant.span, promise);
  grant.place = place_.value_or(grant.place);
  if (sent.operation == LocalOperation::kRenew) grant.must_move = false;
  if (grant.unconfirmed.has_value()) {
    if (!calls_.contains(number))
      return GiveUp(now, number, LossReason::kWithdrawn);
    if (end <= now) return Tend(now, number);
    Answer answer = *std::exchange(grant.unconfirmed, std::nullopt);
    answer.lease_end = grant.belief_end = end;
    Finish(number, std::move(answer));
  } else if (now < grant.belief_end && grant.belief_end < end) {
    grant.belief_end = end;
    out_->OnHolderNotified({.request = number,
                            .key = grant.key,
                            .token = grant.token,
                            .belief = grant.belief,
                            .lease_moved = true,
                            .lease_end = end});
  }
  Tend(now, number);
}

void ThinClient::Tend(FastInstant now, RequestId number) {
  Grant& grant = grants_.at(number);
  FastInstant due = now + request_timeout_;
  if (!grant.unconfirmed.has_value()) {
    if (grant.belief_end <= now)
      return GiveUp(now, number, LossReason::kExpired);
    const FastInstant suspect_from =
        grant.belief_end - std::min(grant.ttl, grant.span) / 3;
    const Belief belief =
        suspect_from <= now ? Belief::kSuspect : Belief::kHeld;
    if (std::exchange(grant.belief, belief) != belief) {
      out_->OnHolderNotified({.request = number,
                              .key = grant.key,
                              .token = grant.token,
                              .belief = belief,
                              .lease_end = grant.belief_end});
    }
    due = belief == Belief::kHeld ? suspect_from : grant.belief_end;
  } else if (!calls_.contains(number)) {
    return GiveUp(now, number, LossReason::kWithdrawn);
  }
  const bool may_ask = !grant.is_asking && place_.has_value() &&
                       (grant.is_portable || grant.place == place_);
  if (may_ask && grant.ask_at <= now) Ask(now, number, grant);
  if (may_ask && !grant.is_asking) due = std::min(due, grant.ask_at);
  grant_times_.erase({grant.due, number});
  grant.due = due;
  grant_times_.emplace(due, number);
}

void ThinClient::Ask(FastInstant now, RequestId number, Grant& grant) {
  if (sent_.size() >= kUpkeepMax) {
    grant.ask_at = now + kRetryPause;
    return;
  }
  LocalRequest request = {.operation = LocalOperation::kAwaitRevocation,
                          .lock = {.key = grant.key},
                          .token = grant.token,
                          .is_portable = grant.is_portable};
  if (grant.unconfirmed.has_value()) grant.lease_end = now + grant.ttl;
  if (grant.must_move) {
    request = ToLocalRequest(
        RenewRequest{grant.key, grant.token,
                     std::max(grant.lease_end - now, limits::TtlMin())});
  } else if (!grant.unconfirmed.has_value() && !grant.is_listening &&
             sent_.size() < kListeningMax) {
    grant.is_listening = true;
    grant.ask_at = now + std::max(grant.span / 4, kRetryPause);
    return SendUpkeep(now, number, request);
  } else {
    request.operation = LocalOperation::kCheck;
  }
  grant.is_asking = true;
  SendUpkeep(now, number, request);
}

void ThinClient::SendUpkeep(FastInstant now, RequestId number,
                            const LocalRequest& request) {
  const size_t place = place_.value_or(0);
  sent_[{place, out_->Send(place, request)}] = {.operation = request.operation,
                                                .number = number,
                                                .is_upkeep = true,
                                                .at = now};
}

void ThinClient::OnUpkeepReply(FastInstant now, const Sent& sent,
                               const LocalReply& reply) {
  const auto found = grants_.find(sent.number);
  if (found == grants_.end()) return;
  Grant& grant = found->second;
  const bool is_listener = sent.operation == LocalOperation::kAwaitRevocation;
  (is_listener ? grant.is_listening : grant.is_asking) = false;
  const Outcome outcome = reply.answer.outcome;
  const bool is_revoked =
      outcome == Outcome::kOk && reply.loss != LossReason::kNone;
  if (outcome == Outcome::kNotHeld || is_revoked) {
    const LossReason unnamed =
        grant.belief_end <= now ? LossReason::kExpired : LossReason::kRevoked;
    return GiveUp(now, sent.number,
                  reply.loss == LossReason::kNone ? unnamed : reply.loss,
                  reply.loss_text);
  }
  if (outcome != Outcome::kOk) {
    grant.must_move = grant.is_portable;
    grant.ask_at = is_listener ? now : now + kRetryPause;
    return Tend(now, sent.number);
  }
  const bool listens_next = !grant.is_listening && sent_.size() < kListeningMax;
  grant.ask_at = now + (listens_next ? kListenAfter
                                     : std::max(grant.span / 4, kRetryPause));
  Extend(now, sent.number, sent, reply.belief);
}

void ThinClient::Lose(FastInstant now, RequestId number, LossReason reason,
                      absl::string_view text) {
  auto node = grants_.extract(number);
  Grant& grant = node.mapped();
  by_token_.erase(grant.token);
  grant_times_.erase({grant.due, number});
  if (!grant.unconfirmed.has_value()) {
    return out_->OnHolderNotified({.request = number,
                                   .key = std::move(grant.key),
                                   .token = grant.token,
                                   .belief = Belief::kLost,
                                   .reason = reason,
                                   .text = absl::StrCat(text)});
  }
  const auto call = calls_.find(number);
  if (call == calls_.end()) return;
  // The release of this grant must not end the next one.
  call->second.request.idempotency_key.push_back('+');
  Schedule(number, call->second, now);
}

void ThinClient::GiveUp(FastInstant now, RequestId number, LossReason reason,
                        absl::string_view text) {
  const Grant& grant = grants_.at(number);
  std::string key = grant.key;
  const FencingToken token = grant.token;
  const bool is_lost = !grant.unconfirmed.has_value();
  Lose(now, number, reason, text);
  GiveBack(now, std::move(key), token, is_lost);
}

ThinClient::Grant* ThinClient::FindGrant(FencingToken token) {
  const auto found = by_token_.find(token);
  return found == by_token_.end() ? nullptr : &grants_.at(found->second);
}

}  // namespace cachalot
