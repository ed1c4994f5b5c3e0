#include "engine/agent/shared_leases.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/agent/replies.h"
#include "engine/base/check.h"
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

NotifyHolder ExpiryOf(const Custody& custody) {
  return {.reason = custody.revocation == LossReason::kRevoked
                        ? LossReason::kRevoked
                        : LossReason::kExpired,
          .text = custody.revocation_text};
}

// The lock table does not say why a grant has gone. As at the node, a grant
// that had ended by then has not moved, although SettleEnded() may not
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

const AgentLease* SharedLeases::Of(const Custody& custody) const {
  return custody.lease == 0 ? nullptr : &leases_.at(custody.lease);
}

AgentLease* SharedLeases::FindByAnchor(const AgentCore& core,
                                       FencingToken anchor) {
  const Custody* const custody = core.grants.Find(anchor);
  if (custody == nullptr || custody->lease == 0) return nullptr;
  return &leases_.at(custody->lease);
}

ConnectionId SharedLeases::BindingOf(const AgentCore& core,
                                     const Custody& custody) const {
  if (!custody.is_attached() || custody.bound_to != ConnectionId())
    return custody.bound_to;
  const AgentLease& lease = *Of(custody);
  const Custody* const anchor = core.grants.Find(lease.anchor);
  return anchor != nullptr && anchor->lease == custody.lease ? anchor->bound_to
                                                             : lease.bound_to;
}

bool SharedLeases::HasLiveBinding(const AgentCore& core,
                                  const Custody& custody) const {
  const ClientConnection* const client =
      core.clients.Find(BindingOf(core, custody));
  return client != nullptr && client->is_alive();
}

void SharedLeases::VisitLocks(
    const AgentCore& core, const Custody& custody,
    absl::FunctionRef<void(const Custody&)> visit) const {
  if (!IsAnchor(custody.key)) return visit(custody);
  if (const AgentLease* const lease = Of(custody)) {
    for (const FencingToken token : lease->locks)
      visit(*core.grants.Find(token));
  }
}

// --- Renewals ----------------------------------------------------------------

SharedRenewal SharedLeases::Prepare(AgentCore& core, ClientRenewal& renewal) {
  SharedRenewal sent = renewal.shared->asked;
  renewal.shared->refused.clear();
  if (sent.attach.empty()) return sent;
  Custody& anchor = *core.grants.Find(renewal.token);
  // Their promises must end before the anchor is given back.
  core.grants.AllowForOtherPromises(core.now, anchor);
  std::erase_if(sent.attach, [&](FencingToken token) {
    // One that the node does not have may be attached already.
    Custody* const lock = core.grants.Find(token);
    if (lock == nullptr ||
        (!lock->is_at_node() && lock->request == RequestId()))
      return false;
    if (!lock->is_at_node() || !MayShare(*lock, anchor) ||
        !core.shares[Resource::kAttached].Admits(lock->terms.client.caller,
                                                 lock->terms.keys)) {
      renewal.shared->refused.push_back(token);
      return true;
    }
    // The node forgets it, whether or not the lock table attaches it.
    lock->request = RequestId();
    core.grants.Place(*lock, Custody::Place::kDetached, core.shares);
    return false;
  });
  return sent;
}

// What leaves the lease comes first, because this renewal has not extended it.
std::vector<NotifyHolder> SharedLeases::TakeReport(AgentCore& core,
                                                   FastInstant asked_at,
                                                   const ClientRenewal& renewal,
                                                   const Answer& answer) {
  const SharedRenewal& asked = renewal.shared->asked;
  Custody* const anchor = core.grants.Find(renewal.token);
  if (anchor == nullptr || answer.outcome != Outcome::kOk) return {};
  const bool is_new = anchor->lease == 0;
  // The answer to a retransmission has no report, but confirms the detachments.
  const bool has_report = answer.shared != nullptr;
  if (is_new && !has_report) return {};
  if (is_new) {
    anchor->lease = ++last_number_;
    leases_[anchor->lease].anchor = anchor->token;
  }
  AgentLease& lease = leases_.at(anchor->lease);
  if (asked.number < lease.renewal) return {};
  lease.renewal = asked.number;

  for (const FencingToken token : asked.detach)
    NoteDeparture(core, *anchor, token);
  if (!has_report) return {};
  const SharedReport& report = *answer.shared;
  std::vector<NotifyHolder> revocations;
  for (const SharedReport::Missing& missing : report.missing) {
    NoteDeparture(core, *anchor, missing.token);
    if (missing.revoke_reason.empty()) continue;
    revocations.push_back({.token = missing.token,
                           .belief = Belief::kSuspect,
                           .reason = LossReason::kRevoked,
                           .text = missing.revoke_reason});
  }
  if (report.is_renewed) Extend(core, asked_at, renewal, report);
  lease.is_incomplete |= is_new && report.size > lease.locks.size();
  if (report.is_renewed) ListAttached(core, *anchor);
  return revocations;
}

void SharedLeases::NoteDeparture(AgentCore& core, const Custody& anchor,
                                 FencingToken token) {
  AgentLease& lease = leases_.at(anchor.lease);
  if (lease.page != RequestId()) lease.departed.insert(token);
  Custody* const lock = core.grants.Find(token);
  if (lock != nullptr && lock->is_attached() && lock->lease == anchor.lease)
    Detach(core, *lock);
}

// Extends the lease, and attaches the grants that the lock table has attached.
void SharedLeases::Extend(AgentCore& core, FastInstant asked_at,
                          const ClientRenewal& renewal,
                          const SharedReport& report) {
  Custody& anchor = *core.grants.Find(renewal.token);
  AgentLease& lease = leases_.at(anchor.lease);
  lease.confirmed_at = std::max(lease.confirmed_at, asked_at);
  lease.lease_end =
      std::max(lease.lease_end,
               asked_at + BeliefSpan(renewal.terms.ttl, core.options.lease));
  core.grants.ExpireAt(anchor, lease.lease_end);

  absl::btree_set<FencingToken> unattached(renewal.shared->refused.begin(),
                                           renewal.shared->refused.end());
  for (const SharedReport::Missing& missing : report.missing)
    unattached.insert(missing.token);
  for (const FencingToken token : renewal.shared->asked.attach) {
    if (unattached.contains(token)) continue;
    Custody* const lock = core.grants.Find(token);
    if (lock != nullptr && !lock->is_at_node() && !lock->is_revoked())
      Attach(core, *lock, anchor);
  }
}

AgentReply SharedLeases::MakeReply(AgentCore& core, FastInstant asked_at,
                                   const ClientRenewal& renewal,
                                   const Answer& answer, Custody& anchor) {
  AgentReply reply = {.answer = {.outcome = Outcome::kOk}};
  for (const FencingToken token : renewal.shared->refused)
    reply.leases.push_back(ReportMissing({token}));
  const SharedReport* const report = answer.shared.get();
  if (report == nullptr) return reply;
  for (const SharedReport::Missing& missing : report->missing)
    reply.leases.push_back(ReportMissing(missing));
  // Other renewals and moves of the anchor do not renew the attached grants.
  const Now& now = core.now;
  const FastInstant end =
      asked_at +
      BeliefSpan(std::min(renewal.terms.ttl, core.grants.promise_max()),
                 core.grants.lease());
  if (report->is_renewed && end > now.fast)
    reply.belief = std::min(core.grants.Promise(now, anchor), end - now.fast);
  return reply;
}

// --- Joining and leaving a lease ---------------------------------------------

void SharedLeases::Attach(AgentCore& core, Custody& lock,
                          const Custody& anchor) {
  CHECK(!lock.is_at_node()) << "token " << lock.token;
  if (lock.is_attached()) Unlink(core, lock);
  core.grants.Place(lock, Custody::Place::kAttached, core.shares);
  lock.lease = anchor.lease;
  leases_.at(anchor.lease).locks.insert(lock.token);
  core.Bind(lock, ConnectionId());
}

void SharedLeases::Unlink(AgentCore& core, Custody& lock) {
  CHECK(lock.is_attached()) << "token " << lock.token;
  AgentLease& lease = leases_.at(std::exchange(lock.lease, 0));
  lease.locks.erase(lock.token);
  lock.lease_end = std::max(lock.lease_end, lease.lease_end);
  lock.confirmed_at = std::max(lock.confirmed_at, lease.confirmed_at);
  core.grants.Place(lock, Custody::Place::kDetached, core.shares);
}

void SharedLeases::Detach(AgentCore& core, Custody& lock) {
  const ConnectionId bound_to = BindingOf(core, lock);
  Unlink(core, lock);
  core.Bind(lock, bound_to);
  core.SweepIfGone(bound_to, core.now.slow);
}

void SharedLeases::Forget(AgentCore& core, Custody& custody) {
  if (custody.is_attached()) Unlink(core, custody);
  if (custody.lease != 0) End(core, custody, std::nullopt);
}

void SharedLeases::End(AgentCore& core, Custody& anchor,
                       std::optional<NotifyHolder> fate) {
  AgentLease& lease = leases_.at(anchor.lease);
  lease.fate = std::move(fate);
  lease.bound_to = anchor.bound_to;
  ended_.push_back(std::exchange(anchor.lease, 0));
  core.grants.ExpireAt(anchor, FastInstant::Never());
  // Its grants are yet to be bound to that connection.
  core.Pin(lease.bound_to);
}

std::optional<GrantNews> SharedLeases::OnDeparture(AgentCore& core,
                                                   const NotifyHolder& notice) {
  AgentLease* const lease = FindByAnchor(core, notice.anchor);
  if (lease != nullptr && lease->page != RequestId())
    lease->departed.insert(notice.token);
  Custody* const lock = core.grants.Find(notice.token);
  if (lock == nullptr || lock->is_at_node()) return std::nullopt;
  if (notice.reason != LossReason::kMoved) return GrantNews{lock, notice};
  return GrantNews{lock, ExplainDeparture(core.now.fast, *lock, Of(*lock))};
}

std::optional<GrantNews> SharedLeases::OnTakenBack(AgentCore& core,
                                                   RequestId request,
                                                   const NodeCall& call,
                                                   const Answer& answer) {
  Custody* const lock = core.grants.Find(call.takes_back);
  if (lock == nullptr || lock->request != request) return std::nullopt;
  const Now& now = core.now;
  if (answer.outcome == Outcome::kOk) {
    if (lock->is_attached()) Detach(core, *lock);
    // The shared lease may have been renewed without it since the move.
    lock->lease_end = answer.lease_end;
    lock->confirmed_at = call.asked_at;
    core.grants.Place(*lock, Custody::Place::kNode, core.shares);
    core.grants.AllowForOtherPromises(now, *lock);
    core.SweepIfGone(lock->bound_to, now.slow);
    return std::nullopt;
  }
  lock->request = RequestId();
  core.SweepIfGone(lock->bound_to, now.slow + kTakeBackPause);
  if (answer.outcome != Outcome::kNotHeld || lock->is_revoked())
    return std::nullopt;
  return GrantNews{lock, ExplainDeparture(now.fast, *lock, Of(*lock))};
}

std::optional<GrantNews> SharedLeases::SettleEnded(AgentCore& core,
                                                   size_t& room) {
  while (room > 0 && !ended_.empty()) {
    --room;
    const AgentLease& lease = leases_.at(ended_.front());
    if (lease.locks.empty()) {
      const ConnectionId bound_to = lease.bound_to;
      leases_.erase(ended_.front());
      ended_.pop_front();
      core.Unpin(bound_to);
      continue;
    }
    Custody& lock = *core.grants.Find(*lease.locks.begin());
    // The answer to its move tells of a grant that is being taken back.
    if (lease.fate.has_value() && lock.request == RequestId())
      return GrantNews{&lock, *lease.fate};
    Detach(core, lock);
  }
  return std::nullopt;
}

std::optional<GrantNews> SharedLeases::SettleExpired(AgentCore& core,
                                                     size_t& room) {
  while (room > 0) {
    --room;
    Custody* const custody = core.grants.TakeExpired(core.now.fast);
    if (custody == nullptr) break;
    if (!custody->is_at_node()) return GrantNews{custody, ExpiryOf(*custody)};
    End(core, *custody, ExpiryOf(*custody));
  }
  return std::nullopt;
}

// --- The grants of a lease that has moved here -------------------------------

void SharedLeases::ListAttached(AgentCore& core, const Custody& anchor) {
  AgentLease& lease = leases_.at(anchor.lease);
  if (!lease.is_incomplete || lease.page != RequestId()) return;
  lease.page = core.Begin(
      {{anchor.terms.client}, ListAttachedCall{anchor.token}},
      ListLocksRequest{.prefix = anchor.key,
                       .after_token = lease.listed,
                       .limit = core.options.limits.attached_per_read,
                       .anchor = anchor.token});
}

// After a failure, the next renewal asks again.
std::vector<Custody> SharedLeases::TakePage(AgentCore& core, RequestId request,
                                            FencingToken anchor_token,
                                            Answer&& answer) {
  AgentLease* const lease = FindByAnchor(core, anchor_token);
  if (lease == nullptr || lease->page != request) return {};
  lease->page = RequestId();
  const auto departed = std::exchange(lease->departed, {});
  std::vector<LockInfo>& rows = answer.locks;
  if (answer.outcome != Outcome::kOk) return {};
  const Custody& anchor = *core.grants.Find(anchor_token);
  GrantTerms terms = anchor.terms;
  terms.attempt = 0;
  terms.renewer = GrantTerms::Renewer::kHolder;
  std::vector<Custody> listed;
  for (auto row = rows.begin(), end = row; row != rows.end(); row = end) {
    const FencingToken token = lease->listed = row->token;
    while (end != rows.end() && end->token == token) ++end;
    const Custody* const lock = core.grants.Find(token);
    if (departed.contains(token) ||
        (lock != nullptr && (lock->is_at_node() || lock->is_revoked()))) {
      continue;
    }
    terms.keys = static_cast<uint8_t>(end - row);
    listed.push_back({.key = std::move(row->key),
                      .owner = std::move(row->owner),
                      .token = token,
                      .terms = terms,
                      .state = Custody::State::kHeld,
                      .place = Custody::Place::kDetached});
  }
  lease->is_incomplete = answer.more;
  ListAttached(core, anchor);
  return listed;
}

size_t SharedLeases::CountEnded(ConnectionId bound_to) const {
  return static_cast<size_t>(absl::c_count_if(ended_, [&](uint64_t number) {
    return leases_.at(number).bound_to == bound_to;
  }));
}

void SharedLeases::CheckInvariants(const CustodyTable& grants) const {
  size_t attached = 0;
  size_t anchors = 0;
  for (const FencingToken token : grants.ListTokens()) {
    const Custody& custody = *grants.Find(token);
    if (custody.is_attached()) {
      ++attached;
      CHECK(leases_.at(custody.lease).locks.contains(token)) << token;
    } else if (custody.lease != 0) {
      ++anchors;
      CHECK(leases_.at(custody.lease).anchor == token) << token;
    }
  }
  for (const auto& [number, lease] : leases_) attached -= lease.locks.size();
  CHECK(attached == 0);
  CHECK(anchors + ended_.size() == leases_.size());
}

}  // namespace cachalot
