// How the Custodian keeps the custody of locks on shared leases, which the node
// does not have (README.md, A8). Its duties to them are those to any grant.

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "engine/agent/custodian.h"
#include "engine/client/client.h"

namespace cachalot {
namespace {

// Until a sweep tries again to take a grant back.
constexpr absl::Duration kTakeBackPause = absl::Milliseconds(200);

// The end of the anchor's connection will end the lock, too.
bool MayShare(const Custody& lock, const Custody& anchor) {
  return lock.is_portable() && lock.terms.holder == anchor.terms.holder &&
         lock.state == Custody::State::kHeld &&
         lock.terms.renewer == GrantTerms::Renewer::kHolder &&
         lock.bound_to == anchor.bound_to && !IsAnchor(lock.key);
}

LeaseReport ReportMissing(const SharedReport::Missing& missing) {
  LeaseReport report = {.token = missing.token,
                        .outcome = Outcome::kUnavailable};
  if (missing.revoke_reason.empty()) return report;
  report = ToLeaseReport(LockRevoked({.revocation = LossReason::kRevoked,
                                      .revocation_text = missing.revoke_reason},
                                     Outcome::kOk));
  report.token = missing.token;
  return report;
}

void MoveCustody(Custody& lock, Custody::Place place, Shares& shares) {
  shares[ResourceOfGrant(lock)].Give(lock.terms.client.caller, lock.terms.keys);
  lock.place = place;
  shares[ResourceOfGrant(lock)].Take(lock.terms.client.caller, lock.terms.keys);
}

NotifyHolder ExpiryOf(const Custody& custody) {
  return {.reason = custody.revocation == LossReason::kRevoked
                        ? LossReason::kRevoked
                        : LossReason::kExpired,
          .text = custody.revocation_text};
}

// The lock table does not say why a grant has gone. As at the node, a grant
// that had ended by then has not moved, although SettleEndedLeases() may not
// have reached it. `lease` is null unless the grant is attached.
NotifyHolder ExplainDeparture(FastInstant now, const Custody& lock,
                              const AgentLease* lease) {
  if (lease != nullptr && lease->fate.has_value()) return *lease->fate;
  const bool has_expired =
      lock.lease_end <= now && (lease == nullptr || lease->lease_end <= now);
  return has_expired ? ExpiryOf(lock)
                     : NotifyHolder{.reason = LossReason::kMoved};
}

}  // namespace

// --- Renewals ----------------------------------------------------------------

SharedRenewal Custodian::HandToLease(const Now& now, Call& call) {
  SharedRenewal renewal = call.shared->asked;
  call.shared->refused.clear();
  if (renewal.attach.empty()) return renewal;
  Custody& anchor = *grants_.Find(call.token);
  // Their promises must end before the anchor is given back.
  grants_.AllowForOtherPromises(now, anchor);
  std::erase_if(renewal.attach, [&](FencingToken token) {
    // One that the node does not have may be attached already.
    Custody* const lock = grants_.Find(token);
    if (lock == nullptr ||
        (!lock->is_at_node() && lock->request == RequestId()))
      return false;
    if (!lock->is_at_node() || !MayShare(*lock, anchor) ||
        !shares_[Resource::kAttached].Admits(lock->terms.client.caller,
                                             lock->terms.keys)) {
      call.shared->refused.push_back(token);
      return true;
    }
    // The node forgets it, whether or not the lock table attaches it.
    MoveCustody(*lock, Custody::Place::kDetached, shares_);
    lock->request = RequestId();
    grants_.ExpireAt(*lock, lock->lease_end);
    return false;
  });
  return renewal;
}

// What leaves the lease comes first, because this renewal has not extended it.
void Custodian::OnSharedReport(const Now& now, const Call& call,
                               const Answer& answer) {
  const SharedRenewal& asked = call.shared->asked;
  Custody* anchor = grants_.Find(call.token);
  if (anchor == nullptr || answer.outcome != Outcome::kOk) return;
  const bool is_new = anchor->lease == 0;
  // The answer to a retransmission has no report, but confirms the detachments.
  const bool has_report = answer.shared != nullptr;
  if (is_new && !has_report) return;
  AgentLease& lease = is_new ? leases_.Open(*anchor) : *leases_.Of(*anchor);
  if (asked.number < lease.renewal) return;
  lease.renewal = asked.number;

  const auto depart = [&](FencingToken token) {
    if (lease.page != RequestId()) lease.departed.insert(token);
    Custody* const lock = grants_.Find(token);
    if (lock != nullptr && lock->is_attached() && lock->lease == anchor->lease)
      Detach(now, *lock);
  };
  for (const FencingToken token : asked.detach) depart(token);
  if (!has_report) return;
  const SharedReport& report = *answer.shared;
  absl::btree_set<FencingToken> unattached(call.shared->refused.begin(),
                                           call.shared->refused.end());
  for (const SharedReport::Missing& missing : report.missing) {
    depart(missing.token);
    unattached.insert(missing.token);
    if (missing.revoke_reason.empty()) continue;
    OnLeftLease(now, {.token = missing.token,
                      .belief = Belief::kSuspect,
                      .reason = LossReason::kRevoked,
                      .text = missing.revoke_reason});
  }

  if (report.is_renewed) {
    lease.confirmed_at = std::max(lease.confirmed_at, call.asked_at);
    lease.lease_end =
        std::max(lease.lease_end,
                 call.asked_at + BeliefSpan(call.terms.ttl, options_.lease));
    grants_.ExpireAt(*anchor, lease.lease_end);
    for (const FencingToken token : asked.attach) {
      if (unattached.contains(token)) continue;
      Custody* const lock = grants_.Find(token);
      if (lock != nullptr && !lock->is_at_node() && !lock->is_revoked())
        Attach(*lock, *anchor);
    }
  }
  lease.is_incomplete |= is_new && report.size > lease.locks.size();
  if (report.is_renewed) ListAttached(now, *anchor);
}

void Custodian::ReplyShared(const Now& now, const Call& call,
                            const Answer& answer, Custody& anchor) {
  AgentReply reply = {.answer = {.outcome = Outcome::kOk}};
  for (const FencingToken token : call.shared->refused)
    reply.leases.push_back(ReportMissing({token}));
  if (const SharedReport* const report = answer.shared.get()) {
    for (const SharedReport::Missing& missing : report->missing)
      reply.leases.push_back(ReportMissing(missing));
    // Other renewals and moves of the anchor do not renew the attached grants.
    const FastInstant end =
        call.asked_at +
        BeliefSpan(std::min(call.terms.ttl, grants_.promise_max()),
                   grants_.lease());
    if (report->is_renewed && end > now.fast)
      reply.belief = std::min(grants_.Promise(now, anchor), end - now.fast);
  }
  outbox_.Send(call.to, std::move(reply));
}

void Custodian::VisitLocks(
    const Custody& custody,
    absl::FunctionRef<void(const Custody&)> visit) const {
  if (!IsAnchor(custody.key)) return visit(custody);
  if (const AgentLease* const lease = leases_.Of(custody)) {
    for (const FencingToken token : lease->locks) visit(*grants_.Find(token));
  }
}

// --- Joining and leaving a lease ---------------------------------------------

void Custodian::Attach(Custody& lock, const Custody& anchor) {
  grants_.ExpireAt(lock, FastInstant::Never());
  leases_.Attach(lock, anchor);
  Bind(lock, ConnectionId());
}

void Custodian::Detach(const Now& now, Custody& lock) {
  const ConnectionId bound_to = BindingOf(lock);
  leases_.Detach(lock);
  grants_.ExpireAt(lock, lock.lease_end);
  Bind(lock, bound_to);
  ClientConnection* const client = clients_.Find(bound_to);
  if (client != nullptr && !client->is_attached())
    clients_.SweepAt(*client, now.slow);
}

void Custodian::OnLeftLease(const Now& now, const NotifyHolder& notice) {
  const Custody* const anchor = grants_.Find(notice.anchor);
  AgentLease* const lease = anchor == nullptr ? nullptr : leases_.Of(*anchor);
  if (lease != nullptr && lease->page != RequestId())
    lease->departed.insert(notice.token);
  Custody* const lock = grants_.Find(notice.token);
  if (lock == nullptr || lock->is_at_node()) return;
  Learn(now, *lock,
        notice.reason == LossReason::kMoved
            ? ExplainDeparture(now.fast, *lock, leases_.Of(*lock))
            : notice);
}

void Custodian::EndLease(Custody& anchor, std::optional<NotifyHolder> fate) {
  leases_.Of(anchor)->fate = std::move(fate);
  leases_.End(anchor);
  grants_.ExpireAt(anchor, FastInstant::Never());
  // Its grants are yet to be bound to that connection.
  if (ClientConnection* const client = clients_.Find(anchor.bound_to))
    ++client->calls;
}

void Custodian::SettleEndedLeases(const Now& now) {
  size_t room = options_.limits.grants_per_turn;
  for (AgentLease* lease; room > 0 && (lease = leases_.NextEnded()); --room) {
    if (lease->locks.empty()) {
      ClientConnection* const client = clients_.Find(lease->bound_to);
      leases_.RemoveEnded();
      if (client == nullptr) continue;
      --client->calls;
      clients_.Settle(*client, shares_, outbox_);
      continue;
    }
    Custody& lock = *grants_.Find(*lease->locks.begin());
    // The answer to its move tells of a grant that is being taken back.
    if (lease->fate.has_value() && lock.request == RequestId()) {
      Learn(now, lock, *lease->fate);
    } else {
      Detach(now, lock);
    }
  }
  for (room = options_.limits.grants_per_turn; room > 0; --room) {
    Custody* const custody = grants_.TakeExpired(now.fast);
    if (custody == nullptr) break;
    const NotifyHolder expiry = ExpiryOf(*custody);
    custody->is_at_node() ? EndLease(*custody, expiry)
                          : Learn(now, *custody, expiry);
  }
}

// --- The grants of a lease that has moved here -------------------------------

void Custodian::ListAttached(const Now& now, const Custody& anchor) {
  AgentLease& lease = *leases_.Of(anchor);
  if (!lease.is_incomplete || lease.page != RequestId()) return;
  lease.page =
      Begin({.kind = Kind::kListAttached,
             .terms = {.client = anchor.terms.client},
             .token = anchor.token,
             .asked_at = now.fast},
            ListLocksRequest{.prefix = anchor.key,
                             .after_token = lease.listed,
                             .limit = options_.limits.attached_per_read,
                             .anchor = anchor.token});
}

// After a failure, the next renewal asks again.
void Custodian::OnListed(const Now& now, RequestId request, const Call& call,
                         Answer&& answer) {
  const Custody* const anchor = grants_.Find(call.token);
  AgentLease* const lease = anchor == nullptr ? nullptr : leases_.Of(*anchor);
  if (lease == nullptr || lease->page != request) return;
  lease->page = RequestId();
  const auto departed = std::exchange(lease->departed, {});
  std::vector<LockInfo>& rows = answer.locks;
  // A leader before 0.12.0 lists the anchor itself.
  if (answer.outcome != Outcome::kOk ||
      (!rows.empty() && IsAnchor(rows.front().key))) {
    return;
  }
  const Custody model = *anchor;  // Add() moves it
  for (auto row = rows.begin(), end = row; row != rows.end(); row = end) {
    const FencingToken token = lease->listed = row->token;
    while (end != rows.end() && end->token == token) ++end;
    Custody* lock = grants_.Find(token);
    if (departed.contains(token) ||
        (lock != nullptr && (lock->is_at_node() || lock->is_revoked()))) {
      continue;
    }
    if (lock == nullptr) {
      GrantTerms terms = model.terms;
      terms.attempt = 0;
      terms.keys = static_cast<uint8_t>(end - row);
      terms.renewer = Renewer::kHolder;
      lock = &Add({.key = std::move(row->key),
                   .owner = std::move(row->owner),
                   .token = token,
                   .terms = terms,
                   .state = Custody::State::kHeld,
                   .place = Custody::Place::kDetached},
                  model.named_by);
    }
    Attach(*lock, model);
    if (leave_.has_value()) TellOfLeaving(now, *lock);
  }
  lease->is_incomplete = answer.more;
  ListAttached(now, model);
}

// --- Taking a grant back -----------------------------------------------------

RequestId Custodian::TakeBackFor(const Now& now, const Request& body) {
  absl::Span<const FencingToken> needed;
  if (const auto* const acquire = std::get_if<AcquireRequest>(&body)) {
    needed = acquire->holding;
  } else if (const auto* const write = std::get_if<SetValueRequest>(&body)) {
    needed = {&write->token, 1};
  }
  RequestId last;
  for (const FencingToken token : needed) {
    Custody* const lock = grants_.Find(token);
    if (lock != nullptr && !lock->is_at_node()) last = TakeBack(now, *lock);
  }
  return last;
}

RequestId Custodian::TakeBack(const Now& now, Custody& lock) {
  if (lock.request == RequestId()) {
    Refresh(now, lock,
            {.kind = Kind::kRefresh, .terms = {.client = lock.terms.client}});
  }
  return lock.request;
}

// Leaves `answer` as that of a renewal.
void Custodian::OnTakenBack(const Now& now, RequestId request, const Call& call,
                            Answer& answer) {
  answer = {.outcome = answer.outcome,
            .token = call.token,
            .lease_end = answer.lease_end,
            .text = std::move(answer.text)};
  Custody* const lock = grants_.Find(call.token);
  if (lock == nullptr || lock->request != request) return;
  const bool is_back = answer.outcome == Outcome::kOk;
  if (is_back) {
    if (lock->is_attached()) Detach(now, *lock);
    // The shared lease may have been renewed without it since the move.
    lock->lease_end = answer.lease_end;
    lock->confirmed_at = call.asked_at;
    grants_.ExpireAt(*lock, FastInstant::Never());
    MoveCustody(*lock, Custody::Place::kNode, shares_);
    grants_.AllowForOtherPromises(now, *lock);
  } else {
    lock->request = RequestId();
  }
  ClientConnection* const client = clients_.Find(lock->bound_to);
  if (client != nullptr && !client->is_attached())
    clients_.SweepAt(*client, is_back ? now.slow : now.slow + kTakeBackPause);
  if (answer.outcome == Outcome::kNotHeld && !lock->is_revoked())
    Learn(now, *lock, ExplainDeparture(now.fast, *lock, leases_.Of(*lock)));
}

void Custodian::ResumeDeferred(const Now& now, RequestId request,
                               const Answer& answer) {
  for (RequestSubmitted& deferred : calls_.TakeDeferred(request)) {
    Call& call = calls_.at(deferred.request);
    if (call.is_withdrawn) {
      OnAnswer(now, deferred.request, {.outcome = Outcome::kWithdrawn});
    } else if (answer.outcome == Outcome::kNotHeld) {
      // A revoked grant does not move, so no other agent can write for it.
      if (call.kind == Kind::kWrite) call.terms.holder = 0;
      OnAnswer(now, deferred.request,
               {.outcome = Outcome::kNotHeld,
                .text = "the lock has ended, or is revoked"});
    } else if (answer.outcome != Outcome::kOk) {
      OnAnswer(now, deferred.request,
               {.outcome = Outcome::kUnavailable, .text = answer.text});
    } else {
      const RequestId after = TakeBackFor(now, deferred.body);
      auto* const acquire = std::get_if<AcquireRequest>(&deferred.body);
      if (after == RequestId() && acquire != nullptr &&
          acquire->wait > absl::ZeroDuration()) {
        acquire->wait = std::max(acquire->wait - (now.fast - call.asked_at),
                                 absl::Nanoseconds(1));
      }
      calls_.Resume(now.fast, std::move(deferred), after, outbox_);
    }
  }
}

}  // namespace cachalot
