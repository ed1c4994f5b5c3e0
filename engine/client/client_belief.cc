#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/in_place.h"
#include "engine/client/client.h"
#include "engine/types/limits.h"

// What this node believes of the locks it was granted (README.md of this
// folder: why belief ends before anybody else is granted the lock).

namespace cachalot {
namespace {

// Takes a few hundred microseconds.
constexpr size_t kHoldersToldPerStep = 2048;
// While holders are told of a loss, some at a time.
constexpr absl::Duration PauseBetweenLosses() { return absl::Milliseconds(1); }

}  // namespace

absl::Duration BeliefSpan(absl::Duration ttl, const LeaseOptions& options) {
  constexpr int64_t kMillion = 1'000'000;
  // ttl * (1 - rho) / (1 + rho), rounded down. The grantor's clock may be fast
  // by rho, the holder's slow by rho.
  const int64_t slow = kMillion - options.rate_bound_ppm;
  const int64_t fast = kMillion + options.rate_bound_ppm;
  const int64_t length = absl::ToInt64Nanoseconds(ttl);
  // In two parts, so that the product fits.
  return absl::Nanoseconds(length / fast * slow + length % fast * slow / fast) -
         options.slack;
}

FastInstant PromiseEnd(FastInstant lease_end, FastInstant session_end,
                       const LeaseOptions& options) {
  const absl::Duration beyond_session =
      BeliefSpan(options.promise_max, options) -
      BeliefSpan(options.session_ttl, options);
  return std::min(lease_end,
                  session_end + std::max(beyond_session, absl::ZeroDuration()));
}

LeaseOptions LimitValidity(LeaseOptions options, absl::Duration validity_max) {
  options.session_ttl = std::min(options.session_ttl, validity_max);
  options.promise_max = std::min(options.promise_max, validity_max);
  return options;
}

// The latest moment of which it is known that it precedes the entry `grant`:
// the request was sent before that entry, and so was each keep-alive that was
// applied at a lower index (engine/client/README.md, lemma 4).
FastInstant Client::EarnedBefore(FastInstant first_sent, LogIndex grant) const {
  FastInstant earned = first_sent;
  for (const auto& [index, before_sending] : kept_) {
    if (index < grant) earned = std::max(earned, before_sending);
  }
  return earned;
}

// Belief in a grant counts from a moment before the entry that granted it
// (lemma 4).
void Client::OnGranted(FastInstant now, const Reply& reply) {
  const Sequence sequence = reply.sequence;
  const FencingToken token = reply.token;
  Operation& operation = FindOperation(sequence)->second;
  Acquire acquire = std::get<Acquire>(std::move(operation.command));
  if (!reply.owner.empty()) acquire.owner = reply.owner;
  const RequestId request = operation.request;
  const FastInstant answer_by = operation.answer_by;
  const absl::Duration span = BeliefSpan(acquire.ttl, options_);
  const FastInstant lease_end =
      EarnedBefore(operation.first_sent, reply.granted_at) + span;
  Finish(sequence);
  const FastInstant end = std::min(lease_end, session_belief_end_);
  const absl::Duration left = lease_end - now;
  if (left + left >= span && end > now) {
    Hold(now, request, acquire, token, lease_end, reply.values);
    return;
  }
  // Too little of the lease is known to be left: a waiter counts from the last
  // command before its grant, or the answer took long. Renew before handing it
  // out.
  Note([&] {
    return absl::StrCat("grant of ", acquire.key,
                        " is old news -> renew it first");
  });
  Renew renew;
  renew.key = acquire.key;
  renew.token = token;
  renew.ttl = acquire.ttl;
  renew.promise = acquire.promise;
  const Sequence renewal = Begin(now, request, std::move(renew), answer_by);
  operations_.at(renewal).confirms.Make() = acquire;
  operations_.at(renewal).values = reply.values;
  by_request_.Put(request, renewal);
}

void Client::OnConfirmed(FastInstant now, Sequence sequence, Outcome outcome) {
  Operation& operation = operations_.at(sequence);
  const Renew renew = std::get<Renew>(operation.command);
  Acquire acquire = std::move(*operation.confirms);
  const std::vector<SharedBytes> values = std::move(operation.values);
  const RequestId request = operation.request;
  const FastInstant answer_by = operation.answer_by;
  const FastInstant lease_end =
      operation.first_sent + BeliefSpan(renew.ttl, options_);
  Finish(sequence);
  if (outcome != Outcome::kOk) {
    TryAgain(now, request, std::move(acquire), answer_by);
    return;
  }
  if (std::min(lease_end, session_belief_end_) > now) {
    Hold(now, request, acquire, renew.token, lease_end, values);
    return;
  }
  Answer(request, Outcome::kUnavailable,
         "the cluster answers too slowly for this lease; it is released");
  GiveBack(now, renew.key, renew.token);
}

void Client::Hold(FastInstant now, RequestId request, const Acquire& acquire,
                  FencingToken token, FastInstant lease_end,
                  const std::vector<SharedBytes>& values) {
  const bool is_portable = acquire.portable.is_set();
  // A move or a retry has brought a grant here that this node has already.
  if (grants_.contains(token)) Lose(token, LossReason::kRevoked);
  NoteSessionBelief(now);
  Answer(request, Outcome::kOk);
  output_.answers.back().answer.token = token;
  output_.answers.back().answer.lease_end = lease_end;
  output_.answers.back().answer.is_portable = is_portable;
  // A holder need not name the owner when it moves its grant.
  if (!acquire.portable.resumes.IsNone())
    output_.answers.back().answer.holder.emplace().owner = acquire.owner;
  for (const SharedBytes& value : values) {
    output_.answers.back().answer.values.emplace_back(value.view());
  }
  // If this node joins another cluster, that one's tokens are to be above ours.
  const uint64_t last =
      token.number() + (acquire.is_cached ? limits::kCachedTokensMax : 0);
  tokens_seen_ =
      std::max(tokens_seen_, FencingToken(std::min(last, FencingToken::kMax)));
  const InPlace made([&] {
    return Grant{.request = request,
                 .key = acquire.key,
                 .token = token,
                 .is_portable = is_portable,
                 .ttl = acquire.ttl,
                 .lease_end = lease_end,
                 .next_check = FastInstant::Never()};
  });
  Grant& grant = grants_.try_emplace(grants_.end(), token, made)->second;
  // Its holder must be able to release it after a revocation.
  if (is_portable) self_releasing_.TryEmplace(request, false);
  Reconsider(now, grant);
}

void Client::OnWanted(const Reply& reply) {
  const Grant* const grant = FindGrant(reply.key, reply.token);
  if (grant == nullptr) return;
  Notify(*grant).is_wanted = true;
}

// The node has no such grant, but its agent answers for it
// (engine/agent/README.md, A8).
void Client::OnLeftSharedLease(const Reply& reply) {
  const bool is_revoked = reply.kind == Reply::Kind::kMustRelease;
  output_.notices.push_back(
      {.key = reply.key,
       .token = reply.token,
       .belief = is_revoked ? Belief::kSuspect : Belief::kLost,
       .reason = is_revoked ? LossReason::kRevoked : LossReason::kMoved,
       .text = reply.text,
       .anchor = AnchorOf(reply.holder)});
}

// An administrator took the lock. Nobody else is granted it before this node
// releases it.
void Client::OnMustRelease(FastInstant now, const Reply& reply) {
  if (Grant* const grant = FindGrant(reply.key, reply.token)) {
    if (self_releasing_.contains(grant->request)) {
      TellRevoked(now, *grant, reply.text);
    } else {
      Lose(reply.token, LossReason::kRevoked, reply.text);
      GiveBack(now, reply.key, reply.token, /*is_lost=*/true);
    }
    return;
  }
  // Or the grant is being renewed before it is handed out: its caller has not
  // been told of it, and is put into the queue again.
  for (const auto& [sequence, operation] : operations_) {
    const auto* renew = std::get_if<Renew>(&operation.command);
    if (renew == nullptr || operation.confirms == nullptr ||
        renew->token != reply.token) {
      continue;
    }
    const RequestId request = operation.request;
    Acquire again = *operation.confirms;
    const FastInstant answer_by = operation.answer_by;
    Finish(sequence);
    GiveBack(now, reply.key, reply.token);
    TryAgain(now, request, std::move(again), answer_by);
    return;
  }
}

// The holder releases it by itself. If it does not, belief ends with the lease,
// which can no longer be renewed.
void Client::TellRevoked(FastInstant now, Grant& grant,
                         const std::string& reason) {
  if (!grant.revoke_reason.empty()) return;  // told before
  grant.revoke_reason = reason;
  grant.belief = Belief::kSuspect;
  NotifyHolder& notice = Notify(grant);
  notice.reason = LossReason::kRevoked;
  notice.text = reason;
  Reconsider(now, grant);
}

FastInstant Client::BeliefEnd(const Grant& grant) const {
  return std::min(grant.lease_end, session_belief_end_);
}

FastInstant Client::SessionSuspectFrom() const {
  return session_belief_end_ - keep_alive_interval_;
}

bool Client::IsLent(const Grant& grant) const {
  const bool* const is_lent = self_releasing_.Find(grant.request);
  return is_lent != nullptr && *is_lent;
}

// Compares the grant's ends with `now`: loses it, or tells its holder if belief
// has changed, and sets when the lease is checked next.
void Client::Reconsider(FastInstant now, Grant& grant) {
  const FencingToken token = grant.token;
  if (BeliefEnd(grant) <= now) {
    const std::string key = grant.key;
    const std::string reason = grant.revoke_reason;
    const bool is_lent = IsLent(grant);
    Lose(token, reason.empty() ? LossReason::kExpired : LossReason::kRevoked,
         reason);
    // For the cluster the lease may still run: release what nobody uses.
    if (!is_lent) GiveBack(now, key, token, /*is_lost=*/true);
    return;
  }
  const FastInstant lease_suspect_from = grant.lease_end - grant.ttl / 3;
  const bool lease_is_suspect = lease_suspect_from <= now;
  const Belief belief =
      lease_is_suspect || session_is_suspect_ || !grant.revoke_reason.empty()
          ? Belief::kSuspect
          : Belief::kHeld;
  if (belief != grant.belief) {
    grant.belief = belief;
    Notify(grant);
  }
  const FastInstant next_check =
      lease_is_suspect ? grant.lease_end : lease_suspect_from;
  if (next_check == grant.next_check) return;
  if (grant.next_check != FastInstant::Never())
    checks_.Erase({grant.next_check, token});
  grant.next_check = next_check;
  checks_.TryEmplace({next_check, token});
}

NotifyHolder& Client::Notify(const Grant& grant) {
  return output_.notices.emplace_back(
      NotifyHolder{.request = grant.request,
                   .key = grant.key,
                   .token = grant.token,
                   .belief = grant.belief,
                   .lease_end = grant.lease_end});
}

void Client::TellLeaseMoved(const Grant& grant) {
  Notify(grant).lease_moved = true;
}

void Client::FireBelief(FastInstant now) {
  if (ending_.has_value()) {
    if (tell_at_ <= now) LoseMore(now);
    return;
  }
  if (session_belief_end_ <= now) {
    // One command instead of very many.
    if (grants_.size() > options_.losses_per_step) {
      return LoseInParts(now, LossReason::kExpired);
    }
    while (!grants_.empty()) Reconsider(now, grants_.begin()->second);
  }
  while (!checks_.empty() && checks_.front().first.first <= now) {
    Reconsider(now, grants_.at(checks_.front().first.second));
  }
  NoteSessionBelief(now);
  if (tell_at_ <= now) TellHolders(now);
}

void Client::NoteSessionBelief(FastInstant now) {
  const bool is_suspect = SessionSuspectFrom() <= now;
  if (is_suspect == session_is_suspect_) return;
  session_is_suspect_ = is_suspect;
  untold_from_ = FencingToken();
  TellHolders(now);
}

// kSuspect is a warning: it does no harm if some holders hear of it a little
// later, while a step that tells 100,000 of them would delay everything else.
void Client::TellHolders(FastInstant now) {
  tell_at_ = FastInstant::Never();
  if (!untold_from_.has_value()) return;
  auto next = grants_.lower_bound(*untold_from_);
  for (size_t told = 0; told < kHoldersToldPerStep; ++told) {
    if (next == grants_.end()) break;
    Reconsider(now, (next++)->second);
  }
  if (next == grants_.end()) {
    untold_from_.reset();
    return;
  }
  untold_from_ = next->first;
  tell_at_ = now + absl::Nanoseconds(1);
}

void Client::Lose(FencingToken token, LossReason reason,
                  absl::string_view text) {
  const auto found = FindOldestFirst(grants_, token);
  CHECK(found != grants_.end());
  Grant& grant = found->second;
  // A revocation is reported before the table ends a portable grant.
  if (reason == LossReason::kRevoked && grant.is_portable &&
      grant.revoke_reason.empty()) {
    reason = LossReason::kMoved;
  }
  output_.notices.emplace_back(InPlace([&] {
    return NotifyHolder{.request = grant.request,
                        .key = grant.key,
                        .token = grant.token,
                        .belief = Belief::kLost,
                        .reason = reason,
                        .text = std::string(text)};
  }));
  checks_.Erase({grant.next_check, token});
  self_releasing_.Erase(grant.request);
  grants_.erase(found);
}

void Client::LoseAll(LossReason reason) {
  while (!grants_.empty()) Lose(grants_.begin()->first, reason);
  if (!ending_.has_value()) return;
  ending_.reset();
  tell_at_ = FastInstant::Never();
}

void Client::LoseInParts(FastInstant now, LossReason reason) {
  ending_ = reason;
  untold_from_.reset();
  LoseMore(now);
}

void Client::LoseMore(FastInstant now) {
  for (size_t lost = 0; lost < options_.losses_per_step; ++lost) {
    if (grants_.empty()) break;
    const Grant& grant = grants_.begin()->second;
    was_lent_lost_ |= IsLent(grant) && !grant.is_portable;
    Lose(grant.token, *ending_);
  }
  if (!grants_.empty()) {
    tell_at_ = now + PauseBetweenLosses();
    return;
  }
  ending_.reset();
  tell_at_ = FastInstant::Never();
  const bool was_lent = std::exchange(was_lent_lost_, false);
  if (state_ != State::kClosing) {
    return was_lent ? ReplaceSession(now) : OnForgotten(now);
  }
  session_next_send_ = now;
  SendSession(now);
}

Client::Grant* Client::FindGrant(absl::string_view key, FencingToken token) {
  const auto found = FindOldestFirst(grants_, token);
  return found != grants_.end() && found->second.key == key ? &found->second
                                                            : nullptr;
}

Client::Held Client::Describe(const Grant& grant) const {
  return Held{.request = grant.request,
              .key = grant.key,
              .token = grant.token,
              .lease_end = grant.lease_end,
              .belief_end = BeliefEnd(grant),
              .belief = grant.belief,
              .is_portable = grant.is_portable};
}

std::vector<Client::Held> Client::held() const {
  std::vector<Held> all;
  for (const auto& [token, grant] : grants_) all.push_back(Describe(grant));
  return all;
}

std::optional<Client::Held> Client::Find(RequestId request) const {
  for (const auto& [token, grant] : grants_) {
    if (grant.request == request) return Describe(grant);
  }
  return std::nullopt;
}

std::optional<Client::Held> Client::Find(FencingToken token) const {
  const auto found = grants_.find(token);
  if (found == grants_.end()) return std::nullopt;
  return Describe(found->second);
}

void Client::CheckInvariants() const {
  CHECK(checks_.size() == grants_.size());
  size_t self_releasing = 0;
  for (const auto& [token, grant] : grants_) {
    CHECK(checks_.contains({grant.next_check, token}));
    self_releasing += self_releasing_.contains(grant.request) ? 1U : 0U;
  }
  for (const auto& [request, sequence] : by_request_)
    self_releasing += self_releasing_.contains(request) ? 1U : 0U;
  CHECK(self_releasing == self_releasing_.size());
  for (const auto& [request, answer_by] : recalling_)
    CHECK(by_request_.contains(request));
  for (const auto& [request, number] : watches_)
    CHECK(reads_.at(number).request == request);
  for (const auto& [request, sequence] : by_request_) {
    CHECK(operations_.at(sequence).request == request);
  }
  for (const auto& [sequence, operation] : operations_) {
    CHECK(sequence >= first_outstanding_ || operation.queued ||
          operation.abandoned);
  }
  if (state_ == State::kNone || state_ == State::kClosed) {
    CHECK(grants_.empty());
  }
  if (ending_.has_value()) CHECK(tell_at_ != FastInstant::Never());
}

}  // namespace cachalot
