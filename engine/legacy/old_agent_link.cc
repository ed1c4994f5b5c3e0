#include "engine/legacy/old_agent_link.h"

#include <algorithm>

#include "engine/types/limits.h"

namespace cachalot {

namespace {

// A lock that is released sooner needs no listener.
constexpr absl::Duration kListenAfter = absl::Milliseconds(20);
constexpr size_t kListenersMax = limits::kRequestsPerSessionMax / 4;
constexpr absl::Duration kOldPromiseMax = absl::Seconds(4);
constexpr ConnectionId kHolder{1};

bool IsPortable(const LeaseHolder& holder, FencingToken token) {
  const auto lease = holder.leases().find(token);
  return lease != holder.leases().end() && lease->second.is_portable;
}

}  // namespace

void OldAgentLink::Send(FastInstant now, const LeaseHolder& holder,
                        ClientRequest&& request) {
  const ReplyTo to = {kHolder, request.id};
  if (request.is<RenewBatch>()) return SendBatch(now, holder, request);
  if (request.is<AwaitNotices>()) {
    notices_to_ = to;
    return;
  }
  if (const auto* const acquire = request.as<AcquireLock>()) {
    exchanges_[request.id] = {
        {.what = AcquireLock()}, now + acquire->lock.ttl, to};
  } else if (request.is<GrantRequest::Release, CancelAcquire>()) {
    if (request.token().IsNone()) return outbox_.Send(to, LockNotHeld());
    grants_.erase(request.token());
  }
  for_agent_.push_back(std::move(request));
}

void OldAgentLink::SendBatch(FastInstant now, const LeaseHolder& holder,
                             const ClientRequest& request) {
  const RenewBatch& batch = *request.as<RenewBatch>();
  GrantTerms terms = {.hears_revocation = true};
  if (batch.terms.renewer == GrantTerms::Renewer::kHolder)
    terms.binding = GrantTerms::Binding::kConnection;
  ReplyTo to = {kHolder, request.id, outbox_.BeginBatch(batch.leases)};
  for (const LeaseRequest& lease : batch.leases) {
    const auto grant = grants_.find(lease.token);
    // A check costs no entry in the log.
    const bool renews =
        lease.ttl > absl::ZeroDuration() &&
        (grant == grants_.end() || grant->second.lease_end < now + lease.ttl);
    terms.ttl = lease.ttl;
    GrantRequest one = {lease.key, lease.token, "", GrantRequest::Check{terms}};
    if (renews) one.what = GrantRequest::Renew{terms};
    Begin({{.secret = request.secret,
            .what = std::move(one),
            .is_portable = renews || IsPortable(holder, lease.token)},
           renews ? now + lease.ttl : FastInstant(),
           to});
    ++to.place;
  }
}

void OldAgentLink::Begin(Exchange&& exchange) {
  exchange.request.id = ++last_id_;
  for_agent_.push_back(exchange.request);
  exchanges_[last_id_] = std::move(exchange);
}

void OldAgentLink::OnReply(FastInstant now, const LeaseHolder& holder,
                           AgentReply&& reply) {
  auto found = exchanges_.extract(reply.id);
  if (found.empty()) return outbox_.Send({kHolder, reply.id}, std::move(reply));
  Exchange& exchange = found.mapped();
  ClientRequest& request = exchange.request;
  const bool is_acquire = request.is<AcquireLock>();
  const FencingToken token = is_acquire ? reply.answer.token : request.token();
  if (request.is<GrantRequest::AwaitLoss>()) {
    --listeners_;
    if (grants_.erase(token) == 0) return;
    notices_.emplace_back(ToLeaseReport(std::move(reply))).token = token;
    return;
  }
  if (reply.answer.outcome != Outcome::kOk) {
    // The next renewal must not become a check.
    const auto grant = grants_.find(token);
    if (grant != grants_.end()) grant->second.lease_end = FastInstant();
    return outbox_.Send(exchange.to, std::move(reply));
  }
  NoteHeld(now, token, exchange.lease_end);
  const bool is_portable =
      is_acquire ? reply.is_portable : IsPortable(holder, token);
  const auto* const renew = request.as<GrantRequest::Renew>();
  if (renew != nullptr && reply.belief == absl::ZeroDuration()) {
    request.as<GrantRequest>()->what = GrantRequest::Check{renew->terms};
    request.is_portable = is_portable;
    return Begin(std::move(exchange));
  }
  if (!is_portable) reply.belief = std::min(reply.belief, kOldPromiseMax);
  outbox_.Send(exchange.to, std::move(reply));
}

void OldAgentLink::NoteHeld(FastInstant now, FencingToken token,
                            FastInstant lease_end) {
  Grant& grant = grants_[token];
  grant.lease_end = std::max(grant.lease_end, lease_end);
  if (!std::exchange(grant.has_listener, true))
    unheard_.emplace_back(now + kListenAfter, token);
}

void OldAgentLink::OnTime(FastInstant now, const LeaseHolder& holder) {
  for (; NextDeadline() <= now; unheard_.pop_front()) {
    const FencingToken token = unheard_.front().second;
    const Lease* const lease = holder.Find(token);
    if (lease == nullptr) {
      grants_.erase(token);
    } else if (listeners_ == kListenersMax) {
      grants_[token].has_listener = false;
    } else {
      ++listeners_;
      const GrantRequest::AwaitLoss wait = {.or_revocation =
                                                !lease->must_stop()};
      Begin({{.what = GrantRequest{lease->key, token, "", wait},
              .is_portable = lease->is_portable}});
    }
  }
  if (notices_.empty() || notices_to_.connection != kHolder) return;
  outbox_.Send(std::exchange(notices_to_, {}),
               {.answer = {.outcome = Outcome::kOk},
                .leases = std::exchange(notices_, {})});
}

void OldAgentLink::ForgetGrants() {
  grants_.clear();
  unheard_.clear();
  notices_.clear();
}

std::vector<SendReply>& OldAgentLink::for_holder() {
  AgentActions actions;
  outbox_.Swap(actions);
  for (AgentAction& action : actions)
    for_holder_.push_back(std::get<SendReply>(std::move(action)));
  return for_holder_;
}

}  // namespace cachalot
