// How a LeaseHolder keeps its locks valid, and when it gives them up.

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/holder/lease_holder.h"
#include "engine/types/limits.h"

namespace cachalot {

namespace {

// An agent takes limits::kRequestsPerSessionMax on one connection.
constexpr size_t kUpkeepMax = limits::kRequestsPerSessionMax / 4;

absl::Duration Quarter(absl::Duration time) {
  return absl::Nanoseconds(absl::ToInt64Nanoseconds(time) / 4);
}

}  // namespace

Lease* LeaseHolder::FindLease(FencingToken token) {
  if (token.IsNone()) return nullptr;
  const auto found = FindOldestFirst(leases_, token);
  return found == leases_.end() ? nullptr : &found->second;
}

const Lease* LeaseHolder::Find(FencingToken token) const {
  const auto found = leases_.find(token);
  return found == leases_.end() || !found->second.is_handed_out() ||
                 found->second.is_anchor()
             ? nullptr
             : &found->second;
}

void LeaseHolder::OnGranted(FastInstant now, const Sent& sent, bool is_awaited,
                            AgentReply&& reply) {
  const FencingToken token = reply.answer.token;
  chooser_.NoteGrant(now, sent.ttl);
  if (!is_awaited) return OnLateGrant(now, sent, reply);
  Call& call = calls_.at(sent.number);
  AcquireLock& acquire = *call.as<AcquireLock>();
  // An earlier copy had this grant, and it is about to be released.
  if (leases_.contains(token)) {
    acquire.idempotency_key.push_back('+');
    return SendCall(now, sent.number, call);
  }
  call.granted = token;
  Lease& lease = leases_.try_emplace(leases_.end(), token)->second;
  lease.request = sent.number;
  lease.key = sent.key;
  lease.token = token;
  lease.is_portable = reply.is_portable;
  lease.orders_writes = reply.orders_writes;
  lease.ttl = acquire.lock.ttl;
  lease.lease_end = sent.at + lease.ttl;
  if (!lease.is_portable) {
    ++immovable_leases_;
    immovable_at_ = chooser_.active()->member();
  }
  // A retry can get a grant that was revoked meanwhile.
  if (reply.loss != LossReason::kNone) {
    return GiveUp(now, lease, LossReason::kWithdrawn);
  }
  const absl::Duration promise = reply.belief;
  // After a wait the promise, counted from the request, is used up.
  if (now - sent.at < Quarter(promise)) {
    return HandOut(now, lease, sent, promise, std::move(reply.answer));
  }
  lease.answer.Make() = std::move(reply.answer);
  lease.ask_at = now;
  SetTimer(call_timers_, sent.number, call.due,
           std::max(call.answer_by, now + options_.request_timeout));
  Review(now, lease);
}

// The grant of a copy that is no longer awaited.
void LeaseHolder::OnLateGrant(FastInstant now, const Sent& sent,
                              const AgentReply& reply) {
  const FencingToken token = reply.answer.token;
  // Another copy of the request has had the same grant.
  if (leases_.contains(token)) return;
  if (reply.is_portable) {
    return give_backs_.push_back({{sent.key, token},
                                  /*is_portable=*/true,
                                  now + sent.ttl});
  }
  pending_.SendOnly(
      sent.link,
      {.secret = options_.secret,
       .what = GrantRequest{sent.key, token, "", GrantRequest::Release()}},
      out_);
}

// A promise counts from before its request was sent (README.md, H1).
void LeaseHolder::HandOut(FastInstant now, Lease& lease, const Sent& sent,
                          absl::Duration promise, Answer&& answer) {
  lease.state = Lease::State::kHeld;
  lease.span = promise;
  span_min_ = std::min(span_min_, promise);
  lease.valid_until = std::min(sent.at + promise, lease.lease_end);
  lease.ask_at = NextAsk(now, lease, sent);
  answer.lease_end = lease.valid_until;
  answer.is_portable = lease.is_portable;
  Finish(now, lease.request, std::move(answer));
  if (IsOwn(lease.request)) {
    lease.ask_at = sent.at + Quarter(promise);
    sharing_.OnAnchorGranted(now, lease);
  }
  Review(now, lease);
}

FastInstant LeaseHolder::NextAsk(FastInstant now, const Lease& lease,
                                 const Sent& sent) const {
  // Another agent may promise less than the last one.
  const absl::Duration quarter =
      std::max(Quarter(std::min(lease.span, lease.valid_until - sent.at)),
               Lease::kAskPause / 2);
  if (options_.role == HolderRole::kJob) {
    return sent.at + std::min(quarter, kJobRenewalInterval);
  }
  if (lease.is_anchor()) return sent.at + quarter;
  // Otherwise the agent has promised all of the lease, and tells of its end.
  const absl::Duration rounding =
      (now - sent.at) + (now - sent.at) + Lease::kAskPause +
      absl::Nanoseconds(absl::ToInt64Nanoseconds(lease.ttl) / 200);
  const bool is_cut_short = lease.lease_end - lease.valid_until > rounding;
  return is_cut_short ? sent.at + quarter : FastInstant::Never();
}

void LeaseHolder::OnLeaseReply(FastInstant now, Lease& lease, const Sent& sent,
                               const AgentReply& reply) {
  const Outcome outcome = reply.answer.outcome;
  const bool is_renewal = sent.kind == Sent::Kind::kRenewal;
  if (outcome == Outcome::kOk || outcome == Outcome::kNotHeld) {
    stalled_since_ = FastInstant::Never();
  }
  // Another agent may allow the renewal, so the application need not stop yet.
  if (!lease.must_stop() && sent.purpose == Purpose::kUpkeep) {
    lease.words = outcome == Outcome::kInvalid ? reply.answer.text : "";
  }
  if (outcome == Outcome::kNotHeld) {
    // A lock that may not be renewed is held until its end all the same.
    return Stop(now, lease, reply,
                !is_renewal || reply.loss == LossReason::kNone);
  }
  if (outcome != Outcome::kOk) {
    if (sent.purpose == Purpose::kCall) return;
    lease.must_renew |= lease.is_portable;
    lease.ask_at = now + Lease::kAskPause;
    return Review(now, lease);
  }
  if (reply.loss != LossReason::kNone || lease.must_stop()) {
    if (!is_renewal)
      lease.stop_by = std::min(lease.stop_by, sent.at + reply.belief);
    return Stop(now, lease, reply, /*is_gone=*/false);
  }
  if (is_renewal) {
    const bool was_elsewhere = std::exchange(lease.must_renew, false);
    lease.lease_end = std::max(lease.lease_end, sent.at + sent.ttl);
    for (const RequestId user : lease.users) {
      const auto call = calls_.find(user);
      // One that has failed here keeps its pause.
      if (was_elsewhere && call != calls_.end() && call->second.sent_as == 0 &&
          call->second.retries == 0 && !call->second.awaits_confirmation())
        SetTimer(call_timers_, user, call->second.due, now);
    }
    sharing_.Offer(*this, now, lease);
  }
  Extend(now, lease, sent, reply.belief);
}

void LeaseHolder::Extend(FastInstant now, Lease& lease, const Sent& sent,
                         absl::Duration promise) {
  const FastInstant end = std::min(sent.at + promise, lease.lease_end);
  if (!lease.is_handed_out()) {
    if (end <= now) {
      lease.ask_at = now + Lease::kAskPause;
      return Review(now, lease);
    }
    Answer answer = std::move(*lease.answer);
    lease.answer.reset();
    return HandOut(now, lease, sent, promise, std::move(answer));
  }
  lease.span = std::max(lease.span, promise);
  // What has ended stays so.
  if (now < lease.valid_until && lease.valid_until < end) {
    lease.valid_until = end;
    Notify(lease, /*has_moved=*/true);
  }
  lease.ask_at = NextAsk(now, lease, sent);
  Review(now, lease);
}

void LeaseHolder::OnNews(FastInstant now, Lease& lease,
                         const AgentReply& news) {
  const Outcome outcome = news.answer.outcome;
  if (outcome == Outcome::kNotHeld)
    return Stop(now, lease, news, /*is_gone=*/true);
  if (outcome == Outcome::kOk && news.loss != LossReason::kNone) {
    return Stop(now, lease, news, /*is_gone=*/false);
  }
  if (lease.is_shared()) return;
  // For an anchor it may only mean that one of its locks is revoked.
  lease.must_renew |= lease.is_portable && !lease.is_anchor();
  lease.ask_at = std::min(lease.ask_at, now);
  Review(now, lease);
}

// The release waits for the application, or for the end of validity (H2).
void LeaseHolder::Stop(FastInstant now, Lease& lease, const AgentReply& why,
                       bool is_gone) {
  if (!lease.is_handed_out()) return GiveUp(now, lease, LossReason::kWithdrawn);
  if (lease.is_anchor())
    return sharing_.StopAnchor(*this, now, lease, why, is_gone);
  const bool is_news = !lease.must_stop();
  if (is_news) {
    sharing_.OnStopping(lease);
    lease.state = Lease::State::kStopping;
    lease.reason =
        why.loss == LossReason::kNone ? LossReason::kRevoked : why.loss;
    lease.text = why.loss_text;
    lease.words = why.answer.text;
  }
  // The application has released it through another client.
  if (why.loss == LossReason::kReleased) return Lose(now, lease, why.loss);
  if (lease.valid_until <= now) return GiveUp(now, lease, LossReason::kExpired);
  if (is_gone) lease.state = Lease::State::kGone;
  lease.belief = Belief::kSuspect;
  Notify(lease);
  // One check tells how long the agent stays.
  lease.ask_at = is_news && !is_gone ? now : FastInstant::Never();
  Review(now, lease);
}

void LeaseHolder::Review(FastInstant now, Lease& lease) {
  FastInstant due = FastInstant::Never();
  if (lease.is_handed_out()) {
    if (lease.valid_until <= now)
      return GiveUp(now, lease, LossReason::kExpired);
    const FastInstant suspect_from = lease.suspect_from();
    const Belief belief = suspect_from <= now || lease.must_stop()
                              ? Belief::kSuspect
                              : Belief::kHeld;
    if (std::exchange(lease.belief, belief) != belief) {
      Notify(lease);
    }
    due = belief == Belief::kHeld ? suspect_from : lease.valid_until;
  }
  if (!lease.is_asking && !lease.is_shared() && link_ != LinkId() &&
      lease.state != Lease::State::kGone) {
    lease.is_asking = lease.ask_at <= now;
    if (lease.is_asking) {
      askers_.push_back(lease.token);
    } else {
      due = std::min(due, lease.ask_at);
    }
  }
  SetTimer(lease, due);
}

void LeaseHolder::AskAt(Lease& lease, FastInstant at) {
  lease.ask_at = std::min(lease.ask_at, at);
  SetTimer(lease, std::min(lease.due, at));
}

void LeaseHolder::Notify(const Lease& lease, bool has_moved) {
  if (!lease.is_anchor())
    out_.notices.emplace_back(lease.Notice()).change.lease_moved = has_moved;
}

void LeaseHolder::SetTimer(Lease& lease, FastInstant due) {
  if (due == lease.due) return;
  if (lease.due != FastInstant::Never())
    lease_timers_.Erase({lease.due, lease.token});
  lease.due = due;
  if (due != FastInstant::Never()) lease_timers_.TryEmplace({due, lease.token});
}

void LeaseHolder::SendUpkeep(FastInstant now, const Link& link) {
  while (!askers_.empty() && pending_.count(Purpose::kUpkeep) < kUpkeepMax) {
    Lease* const lease = FindLease(askers_.front());
    askers_.pop_front();
    if (lease != nullptr) Ask(now, link, *lease);
  }
}

void LeaseHolder::Ask(FastInstant now, const Link& link, Lease& lease) {
  if (lease.is_anchor()) {
    if (std::optional<GrantRequest> renewal = sharing_.Ask(*this, now, lease))
      SendForLease(now, link, lease, *std::move(renewal));
    return;
  }
  const bool is_held = lease.is_handed_out();
  const bool is_job = options_.role == HolderRole::kJob;
  if (!is_held || is_job)
    lease.lease_end = std::max(lease.lease_end, now + lease.ttl);
  GrantRequest request = {lease.key, lease.token, "",
                          GrantRequest::Check{Terms(absl::ZeroDuration())}};
  // A check costs no entry in the log, but only a renewal is sure to lengthen
  // the promise.
  if ((is_held || lease.must_renew) && !lease.must_stop()) {
    request.what = GrantRequest::Renew{
        Terms(std::max(lease.lease_end - now, limits::TtlMin()))};
  }
  SendForLease(now, link, lease, std::move(request));
}

void LeaseHolder::SendForLease(FastInstant now, const Link& link,
                               const Lease& lease, GrantRequest&& body) {
  ClientRequest request = {.what = std::move(body), .is_portable = true};
  Sign(link, request);
  if (!lease.must_stop()) stalled_since_ = std::min(stalled_since_, now);
  pending_.Send(
      link, std::move(request),
      {.purpose = Purpose::kUpkeep, .number = lease.request, .at = now}, out_);
}

void LeaseHolder::Lose(FastInstant now, Lease& lease, LossReason reason) {
  if (lease.is_handed_out()) {
    if (!lease.must_stop() || reason == LossReason::kReleased)
      lease.reason = reason;
    lease.belief = Belief::kLost;
    Notify(lease);
  } else if (const auto found = calls_.find(lease.request);
             found != calls_.end()) {
    // It asks again, under a key that the release of this grant does not touch.
    Call& call = found->second;
    call.granted = FencingToken();
    call.as<AcquireLock>()->idempotency_key.push_back('+');
    call.is_in_doubt = false;
    SetTimer(call_timers_, lease.request, call.due, now);
  }
  if (!lease.is_portable) --immovable_leases_;
  sharing_.Unshare(*this, now, lease);
  SetTimer(lease, FastInstant::Never());
  leases_.erase(FindOldestFirst(leases_, lease.token));
  if (!leases_.empty()) return;
  span_min_ = absl::InfiniteDuration();
  stalled_since_ = FastInstant::Never();
}

OwedRelease LeaseHolder::ReleaseOf(FastInstant now, const Lease& lease) const {
  const FastInstant timeout = now + options_.request_timeout;
  const FastInstant end = std::max({timeout, lease.lease_end, now + lease.ttl});
  // The agent renews the lock of a job for as long as its process lives.
  const bool is_renewed = options_.role == HolderRole::kJob && !is_closed_;
  return {.body = {.key = lease.key,
                   .token = lease.token,
                   .is_lost = lease.is_handed_out()},
          .is_portable = lease.is_portable,
          .give_up_at = is_renewed ? FastInstant::Never() : end};
}

void LeaseHolder::StayForRelease(FastInstant now, const Lease& lease) {
  if (lease.is_portable) return;
  ++immovable_releases_;
  stay_until_ = std::max(
      stay_until_, now + options_.request_timeout + options_.answer_margin);
}

void LeaseHolder::GiveUp(FastInstant now, Lease& lease, LossReason reason) {
  give_backs_.push_back(ReleaseOf(now, lease));
  StayForRelease(now, lease);
  Lose(now, lease, reason);
}

void LeaseHolder::OnClusterChanged(FastInstant now, ClusterId former) {
  if (is_closed_) return;
  for (const auto& [token, lease] : leases_)
    stranded_.Add(former, ReleaseOf(now, lease));
  for (const OwedRelease& release : give_backs_) stranded_.Add(former, release);
  for (const auto& [number, call] : calls_) {
    if (!call.is<GrantRequest::Release>()) continue;
    const ClientRequest& request = call.request;
    const auto& release = *request.as<GrantRequest::Release>();
    stranded_.Add(former, {{.key = absl::StrCat(request.key()),
                            .token = request.token(),
                            .heir = release.heir,
                            .is_lost = release.is_lost},
                           request.is_portable,
                           call.give_up_at});
  }
  for (OwedRelease& release : stranded_.Take(chooser_.cluster())) {
    // The application still has the others, and releases them itself.
    if (!leases_.contains(release.body.token))
      give_backs_.push_back(std::move(release));
  }
}

void LeaseHolder::NoteUse(FastInstant now, FencingToken token, RequestId call) {
  Lease* const lease = FindLease(token);
  if (lease == nullptr) return;
  std::erase_if(lease->users, [&](RequestId user) {
    return user == call || !calls_.contains(user);
  });
  lease->users.push_back(call);
  sharing_.RenewAlone(*this, now, *lease);
}

// --- Anchors -----------------------------------------------------------------

const std::string* LeaseHolder::FindScope(absl::string_view key) const {
  const Link* const link = chooser_.active();
  if (options_.secret == 0 || link == nullptr || !link->greeting.has_value())
    return nullptr;
  for (const std::string& scope : link->greeting->scopes) {
    if (absl::StartsWith(key, scope)) return &scope;
  }
  return nullptr;
}

std::pair<RequestId, FastInstant> LeaseHolder::AcquireAnchor(
    FastInstant now, absl::Duration ttl, const std::string& scope) {
  const std::string name = absl::StrCat(absl::Hex(options_.salt - own_calls_));
  const RequestId call = BeginOwn(
      now,
      MakeAcquire(
          {.key = absl::StrCat(kAnchorPrefix, name, " ", scope), .ttl = ttl},
          name),
      now + options_.request_timeout);
  return {call, now + std::max(ttl, options_.request_timeout)};
}

void LeaseHolder::OnAnchorReply(FastInstant now, Lease& anchor,
                                const Sent& sent, AgentReply&& reply) {
  if (!sharing_.Awaits(anchor, sent)) return;
  const Outcome outcome = reply.answer.outcome;
  anchor.is_asking = false;
  if (outcome == Outcome::kInvalid || outcome == Outcome::kRefused)
    return GiveUp(now, anchor, LossReason::kReleased);
  if (outcome != Outcome::kOk || reply.loss != LossReason::kNone ||
      anchor.must_stop() || anchor.valid_until <= now) {
    return OnLeaseReply(now, anchor, sent, reply);
  }
  stalled_since_ = FastInstant::Never();
  sharing_.OnRenewed(*this, now, anchor, sent, std::move(reply));
}

}  // namespace cachalot
