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
                        LocalRequest&& request) {
  using enum LocalOperation;
  const ReplyTo to = {kHolder, request.id};
  switch (request.operation) {
    case kRenewMany:
      return SendBatch(now, holder, request);
    case kAwaitNotices:
      notices_to_ = to;
      return;
    case kAcquire:
      exchanges_[request.id] = {
          {.operation = kAcquire}, now + request.lock.ttl, to};
      break;
    case kRelease:
      if (request.token.IsNone()) return for_holder_.Send(to, LockNotHeld());
      grants_.erase(request.token);
      break;
    default:
      break;
  }
  for_agent_.push_back(std::move(request));
}

void OldAgentLink::SendBatch(FastInstant now, const LeaseHolder& holder,
                             const LocalRequest& batch) {
  ReplyTo to = {kHolder, batch.id, for_holder_.BeginBatch(batch.leases)};
  for (const LeaseRequest& lease : batch.leases) {
    const auto grant = grants_.find(lease.token);
    // A check costs no entry in the log.
    const bool renews =
        lease.ttl > absl::ZeroDuration() &&
        (grant == grants_.end() || grant->second.lease_end < now + lease.ttl);
    Begin(
        {{.operation = renews ? LocalOperation::kRenew : LocalOperation::kCheck,
          .lock = {.key = lease.key, .ttl = lease.ttl, .releases_itself = true},
          .token = lease.token,
          .release_on_disconnect = !batch.keep_renewed,
          .secret = batch.secret,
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
  using enum LocalOperation;
  auto found = exchanges_.extract(reply.id);
  if (found.empty())
    return for_holder_.Send({kHolder, reply.id}, std::move(reply));
  Exchange& exchange = found.mapped();
  LocalRequest& request = exchange.request;
  const bool is_acquire = request.operation == kAcquire;
  const FencingToken token = is_acquire ? reply.answer.token : request.token;
  if (request.operation == kAwaitRevocation ||
      request.operation == kAwaitLoss) {
    --listeners_;
    if (grants_.erase(token) == 0) return;
    notices_.emplace_back(ToLeaseReport(std::move(reply))).token = token;
    return;
  }
  if (reply.answer.outcome != Outcome::kOk) {
    // The next renewal must not become a check.
    const auto grant = grants_.find(token);
    if (grant != grants_.end()) grant->second.lease_end = FastInstant();
    return for_holder_.Send(exchange.to, std::move(reply));
  }
  NoteHeld(now, token, exchange.lease_end);
  const bool is_portable =
      is_acquire ? reply.is_portable : IsPortable(holder, token);
  if (request.operation == kRenew && reply.belief == absl::ZeroDuration()) {
    request.operation = kCheck;
    request.is_portable = is_portable;
    return Begin(std::move(exchange));
  }
  if (!is_portable) reply.belief = std::min(reply.belief, kOldPromiseMax);
  for_holder_.Send(exchange.to, std::move(reply));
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
      Begin(
          {{.operation = lease->must_stop() ? LocalOperation::kAwaitLoss
                                            : LocalOperation::kAwaitRevocation,
            .lock = {.key = lease->key},
            .token = token,
            .is_portable = lease->is_portable}});
    }
  }
  if (notices_.empty() || notices_to_.connection != kHolder) return;
  for_holder_.Send(std::exchange(notices_to_, {}),
                   {.answer = {.outcome = Outcome::kOk},
                    .leases = std::exchange(notices_, {})});
}

void OldAgentLink::ForgetGrants() {
  grants_.clear();
  unheard_.clear();
  notices_.clear();
}

}  // namespace cachalot
