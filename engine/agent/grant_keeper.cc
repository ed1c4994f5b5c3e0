#include "engine/agent/grant_keeper.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "engine/agent/replies.h"
#include "engine/base/check.h"
#include "engine/client/client.h"

namespace cachalot {
namespace {

bool IsLoss(const NotifyHolder& notice) {
  using enum LossReason;
  if (notice.belief != Belief::kLost) return notice.reason == kRevoked;
  return notice.reason != kReleased && notice.reason != kMoved &&
         notice.reason != kWithdrawn;
}

void LogChangeOf(AgentCore& core, const Custody& custody, Belief belief,
                 LossReason reason, const std::string& text) {
  // The embedder logs its own notices.
  if (custody.is_embedded() || IsAnchor(custody.key)) return;
  core.outbox.Add(LogChange{custody.key, custody.owner, custody.token, belief,
                            reason, text});
}

void NotifyEmbedder(AgentCore& core, const Custody& custody, Belief belief,
                    LossReason reason, const std::string& text) {
  core.outbox.Notify({.token = custody.token,
                      .belief = belief,
                      .reason = reason,
                      .text = text,
                      .lease_end = custody.lease_end});
}

void TellOfEnd(AgentCore& core, const Custody& custody, LossReason reason,
               const std::string& text, ConnectionId except) {
  if (custody.is_embedded()) {
    return NotifyEmbedder(
        core, custody, Belief::kLost,
        reason == LossReason::kNone ? LossReason::kRevoked : reason, text);
  }
  const std::vector<ReplyTo> watchers =
      core.board.TakeWatchers(custody.token, /*has_ended=*/true);
  // The notice for an anchor, or its next renewal, tells where its locks are.
  const bool is_news = custody.named_by != except && !custody.is_unclaimed() &&
                       (custody.is_at_node() || reason != LossReason::kNone);
  if (watchers.empty() && !is_news) return;
  const AgentReply news =
      reason == LossReason::kNone ? LockNotHere() : LockNotHeld(reason, text);
  if (is_news) core.board.Post(core.now.fast, custody, news);
  for (const ReplyTo& to : watchers) core.outbox.Send(to, AgentReply(news));
}

}  // namespace

// --- Arrivals ----------------------------------------------------------------

Custody& GrantKeeper::Add(AgentCore& core, Custody&& added,
                          ConnectionId named_by) {
  // The node tells of the end of an earlier custody in the same step.
  if (core.grants.Find(added.token) != nullptr)
    Drop(core, added.token, LossReason::kNone, "");
  Custody& custody = core.grants.Add(std::move(added));
  core.shares[ResourceOfGrant(custody)].Take(custody.terms.client.caller,
                                             custody.terms.keys);
  core.shares.CountOwner(custody.key, custody.owner, 1);
  if (IsAnchor(custody.key)) ++anchors_;
  core.NameBy(custody, named_by);
  lapsed_.Forget(core, custody.token);
  return custody;
}

Custody& GrantKeeper::AddGranted(AgentCore& core, const NodeCall& call,
                                 Custody&& granted, Answer& answer) {
  GrantTerms& terms = granted.terms;
  // If a LeaseHolder is the node, it moves the embedder's locks itself.
  terms.scope = answer.is_portable && terms.holder != 0
                    ? GrantTerms::Scope::kPortable
                    : GrantTerms::Scope::kSession;
  if (answer.holder.has_value())
    granted.owner = std::exchange(answer.holder, std::nullopt)->owner;
  granted.token = answer.token;
  granted.lease_end = answer.lease_end;
  // A waiter's lease begins long after its request.
  granted.confirmed_at =
      std::max(call.asked_at,
               answer.lease_end - BeliefSpan(terms.ttl, core.options.lease));
  // After a move or a retry, another agent may have had the grant.
  if (granted.is_portable() && (call.is<MoveCall>() || terms.attempt != 0))
    core.grants.AllowForOtherPromises(core.now, granted);
  if (!granted.is_portable() && terms.attempt != 0)
    granted.values = answer.values;
  return Add(core, std::move(granted), call.origin.connection);
}

void GrantKeeper::Claim(AgentCore& core, Custody& custody, ConnectionId id) {
  core.grants.Claim(custody);
  if (custody.terms.max_hold != absl::InfiniteDuration())
    custody.renew_until = core.now.fast + custody.terms.max_hold;
  if (custody.terms.binding != GrantTerms::Binding::kConnection) return;
  core.Bind(custody, id);
  core.SweepIfGone(id, core.now.slow);
}

void GrantKeeper::TellOfLeaving(AgentCore& core, Custody& custody) {
  if (const std::optional<LossReason> reason = leave_.Await(custody))
    Revoke(core, custody, *reason, "");
}

void GrantKeeper::RevokeFromStayers(AgentCore& core) {
  for (const FencingToken token : leave_.AwaitStayers(core))
    Revoke(core, *core.grants.Find(token), LossReason::kLeft, "");
}

void GrantKeeper::OnAnswer(AgentCore& core, RequestId request,
                           const ListAttachedCall& list, Answer&& answer) {
  for (Custody& listed :
       leases_.TakePage(core, request, list.anchor, std::move(answer))) {
    Custody* lock = core.grants.Find(listed.token);
    if (lock == nullptr) {
      lock = &Add(core, std::move(listed),
                  core.grants.Find(list.anchor)->named_by);
    }
    leases_.Attach(core, *lock, *core.grants.Find(list.anchor));
    TellOfLeaving(core, *lock);
  }
}

void GrantKeeper::OnAnswer(AgentCore& core, RequestId request,
                           const NodeCall& call, ReclaimCall& reclaim,
                           const Answer& answer) {
  if (answer.outcome != Outcome::kOk)
    return lapsed_.OnReclaimFailed(core, request, reclaim.token,
                                   answer.outcome);
  const ConnectionId id = call.origin.connection;
  Custody& custody =
      Add(core,
          {.request = request,
           .key = std::move(reclaim.key),
           .owner = answer.holder.has_value() ? answer.holder->owner : "",
           .token = reclaim.token,
           .terms = reclaim.terms,
           .state = Custody::State::kHeld,
           .is_counted_lost = true,
           .lease_end = answer.lease_end,
           .confirmed_at = call.asked_at},
          id);
  core.grants.AllowForOtherPromises(core.now, custody);
  core.Bind(custody, id);
  custody.is_reclaimed = true;
  core.SweepIfGone(id, core.now.slow);
  TellOfLeaving(core, custody);
}

// --- What the node reports ---------------------------------------------------

void GrantKeeper::OnNotice(AgentCore& core, const NotifyHolder& notice) {
  if (!notice.anchor.IsNone())
    return Learn(core, leases_.OnDeparture(core, notice));
  Custody* const custody = core.grants.Find(notice.token);
  if (custody != nullptr && custody->request == notice.request)
    Learn(core, *custody, notice);
}

void GrantKeeper::Learn(AgentCore& core, const std::optional<GrantNews>& news) {
  if (news.has_value()) Learn(core, *news->custody, news->notice);
}

// The node has reported the end of only those grants that it had.
void GrantKeeper::OnStartOver(AgentCore& core) {
  for (const FencingToken token : core.grants.ListTokens()) {
    Custody* const lock = core.grants.Find(token);
    if (lock == nullptr || lock->is_at_node() || lock->is_attached()) continue;
    Learn(core, *lock,
          {.token = token,
           .belief = Belief::kLost,
           .reason = LossReason::kDissolved});
  }
}

void GrantKeeper::Learn(AgentCore& core, Custody& custody,
                        const NotifyHolder& notice) {
  // A revoked lock counts once, whether its holder releases it in time or not.
  if (IsLoss(notice) && !IsAnchor(custody.key) &&
      !std::exchange(custody.is_counted_lost, true)) {
    ++locks_lost_;
  }
  if (notice.belief == Belief::kLost) return LearnOfEnd(core, custody, notice);
  LearnOfChange(core, custody, notice);
}

void GrantKeeper::LearnOfChange(AgentCore& core, Custody& custody,
                                const NotifyHolder& notice) {
  custody.lease_end = std::max(custody.lease_end, notice.lease_end);
  if (notice.reason != LossReason::kNone) {
    Revoke(core, custody, notice.reason, notice.text);
  } else if (custody.is_embedded()) {
    core.outbox.Notify(NotifyHolder(notice));
  } else if (notice.is_wanted) {
    // The next renewal of this anchor tells its holder of a revocation.
    core.board.Post(core.now.fast, custody, LockNotHere());
  } else if (!notice.lease_moved) {
    leases_.VisitLocks(core, custody, [&](const Custody& lock) {
      LogChangeOf(core, lock, notice.belief, LossReason::kNone, "");
    });
  }
}

void GrantKeeper::LearnOfEnd(AgentCore& core, Custody& custody,
                             const NotifyHolder& notice) {
  // The lock of a client outlives a restart.
  if (!custody.is_portable() || notice.reason != LossReason::kLeft ||
      custody.is_revoked()) {
    LogChangeOf(core, custody, Belief::kLost, notice.reason, notice.text);
  }
  if (custody.is_at_node() && custody.lease != 0)
    leases_.End(core, custody, notice);
  const bool has_expired =
      notice.reason == LossReason::kExpired ||
      (notice.reason == LossReason::kRevoked && custody.is_revoked());
  // The node has released a grant that it has not lent.
  if (has_expired && !custody.is_portable() && !custody.is_embedded()) {
    if (!custody.is_unclaimed()) core.grants.Expire(core.now.fast, custody);
    if (custody.promised_until <= core.now.slow) GiveBack(core, custody.token);
    return;
  }
  if (custody.is_revoked()) {
    Drop(core, custody.token, custody.revocation,
         std::string(custody.revocation_text));
    return;
  }
  if (LapsedGrant* const lapsed =
          IsLoss(notice) ? lapsed_.Keep(core, custody) : nullptr) {
    lapsed_.Schedule(*lapsed, leases_.HasLiveBinding(core, custody)
                                  ? custody.lease_end
                                  : core.now.fast);
  }
  // The holder of a portable grant may yet move it here, or to another agent.
  Drop(core, custody.token,
       custody.is_portable() ? LossReason::kNone : notice.reason, notice.text);
}

// The holder keeps what it was promised, and is promised no more.
void GrantKeeper::Revoke(AgentCore& core, Custody& custody, LossReason reason,
                         const std::string& text) {
  if (custody.is_revoked()) return;
  // There is no holder to wait for, but a retry may be on its way.
  if (custody.is_unclaimed()) {
    return custody.is_portable() ? core.grants.ReleaseAt(custody, core.now.slow)
                                 : GiveBack(core, custody.token);
  }
  if (custody.is_attached()) leases_.Detach(core, custody);
  if (custody.terms.hears_revocation) core.grants.Promise(core.now, custody);
  core.grants.Revoke(custody, reason, text, leave_.deadline());
  if (custody.is_embedded())
    return NotifyEmbedder(core, custody, Belief::kSuspect, reason, text);
  LogChangeOf(core, custody, Belief::kSuspect, reason, text);
  core.board.Post(core.now.fast, custody, LockRevoked(custody, Outcome::kOk));
  for (const ReplyTo& to :
       core.board.TakeWatchers(custody.token, /*has_ended=*/false)) {
    core.ReplyPromise(to, custody, /*tells_revocation=*/true);
  }
}

// --- Ends --------------------------------------------------------------------

Custody GrantKeeper::Drop(AgentCore& core, FencingToken token,
                          LossReason reason, const std::string& text,
                          ConnectionId except) {
  Custody& held = *core.grants.Find(token);
  leases_.Forget(core, held);
  core.Bind(held, ConnectionId());
  Custody custody = core.grants.Take(token);
  if (ClientConnection* const client = core.clients.Find(custody.named_by))
    --client->named;
  core.shares[ResourceOfGrant(custody)].Give(custody.terms.client.caller,
                                             custody.terms.keys);
  core.shares.CountOwner(custody.key, custody.owner, -1);
  if (IsAnchor(custody.key)) --anchors_;
  leave_.StopAwaiting(token);
  TellOfEnd(core, custody, reason, text, except);
  return custody;
}

void GrantKeeper::GiveBack(AgentCore& core, FencingToken token) {
  Custody& held = *core.grants.Find(token);
  const ClientConnection* const client = core.clients.Find(held.bound_to);
  const bool is_dead = client != nullptr && client->is_dead;
  // A dead holder counts on no promise, so its locks are released wherever they
  // are. Otherwise the release of an anchor ends those that are still attached.
  const AgentLease* const lease =
      held.is_at_node() ? leases_.Of(held) : nullptr;
  const bool needs_custody =
      lease == nullptr ? held.is_at_node() : !is_dead || lease->is_incomplete;
  if (lease != nullptr && needs_custody)
    leases_.End(core, held, NotifyHolder{.reason = LossReason::kReleased});
  const LossReason reason =
      held.is_revoked() ? held.revocation : LossReason::kExpired;
  const std::string text =
      held.is_revoked() ? held.revocation_text : "its connection has ended";
  // The session may end before the release takes effect.
  LapsedGrant* const lapsed =
      needs_custody ? lapsed_.Keep(core, held) : nullptr;
  Custody custody =
      Drop(core, token, reason, text, is_dead ? client->id : ConnectionId());
  ReleaseRequest release = {
      .key = custody.key,
      .token = token,
      .is_lost = !custody.is_unclaimed(),
      // Without it, the table ends only a grant that no other request has had.
      .holder = custody.is_portable() && !custody.is_unclaimed()
                    ? custody.terms.holder
                    : 0,
      .needs_custody = needs_custody};
  // The log has told of the expiry.
  if (custody.state == Custody::State::kExpired) custody.key.clear();
  const RequestId request = core.Begin(
      {{custody.terms.client},
       ReleaseCall{std::move(custody.key), std::move(custody.owner), token}},
      std::move(release));
  if (lapsed != nullptr) lapsed_.Await(*lapsed, request);
}

void GrantKeeper::SettleLeases(AgentCore& core) {
  if (!leases_.has_ended() && !core.grants.HasExpired(core.now.fast)) return;
  size_t room = core.options.limits.grants_per_turn;
  while (const std::optional<GrantNews> news = leases_.SettleEnded(core, room))
    Learn(core, news);
  room = core.options.limits.grants_per_turn;
  while (const std::optional<GrantNews> news =
             leases_.SettleExpired(core, room)) {
    Learn(core, news);
  }
}

void GrantKeeper::CheckInvariants(const AgentCore& core) const {
  leases_.CheckInvariants(core.grants);
  lapsed_.CheckInvariants(core);
  leave_.CheckInvariants(core.grants);
  size_t anchors = 0;
  for (const FencingToken token : core.grants.ListTokens()) {
    if (IsAnchor(core.grants.Find(token)->key)) ++anchors;
  }
  CHECK(anchors_ == anchors);
}

}  // namespace cachalot
