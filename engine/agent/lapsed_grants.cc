#include "engine/agent/lapsed_grants.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "engine/base/check.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

constexpr absl::Duration kLookUpPause = absl::Milliseconds(200);

}  // namespace

LapsedGrant* LapsedGrants::Keep(AgentCore& core, const Custody& custody) {
  if (core.clients.Find(custody.bound_to) == nullptr ||
      !custody.is_portable() || custody.state != Custody::State::kHeld) {
    return nullptr;
  }
  // A failed move proves neither its token nor its holder.
  const FencingToken token = custody.token;
  const auto earlier = grants_.find(token);
  const AgentLimits& limits = core.options.limits;
  if (earlier != grants_.end()
          ? earlier->second.terms.holder != custody.terms.holder
          : grants_.size() >= limits.locks + limits.attached) {
    return nullptr;
  }
  core.Pin(custody.bound_to);
  Forget(core, token);
  by_connection_.emplace(custody.bound_to, token);
  return &(grants_[token] = {.key = custody.key,
                             .token = token,
                             .terms = custody.terms,
                             .bound_to = custody.bound_to});
}

void LapsedGrants::Await(LapsedGrant& grant, RequestId request) {
  timers_.erase({std::exchange(grant.due, FastInstant::Never()), grant.token});
  grant.request = request;
}

void LapsedGrants::Schedule(LapsedGrant& grant, FastInstant at) {
  timers_.erase({std::exchange(grant.due, at), grant.token});
  timers_.emplace(at, grant.token);
  grant.request = RequestId();
}

void LapsedGrants::ScheduleAll(ConnectionId bound_to, FastInstant at) {
  for (auto next = by_connection_.lower_bound({bound_to, FencingToken()});
       next != by_connection_.end() && next->first == bound_to; ++next) {
    LapsedGrant& grant = grants_.at(next->second);
    if (grant.request == RequestId()) Schedule(grant, at);
  }
}

void LapsedGrants::Forget(AgentCore& core, FencingToken token) {
  const auto found = grants_.find(token);
  if (found == grants_.end()) return;
  const ConnectionId bound_to = found->second.bound_to;
  timers_.erase({found->second.due, token});
  by_connection_.erase({bound_to, token});
  grants_.erase(found);
  core.Unpin(bound_to);
}

void LapsedGrants::Ask(AgentCore& core, LapsedGrant& grant,
                       CallPurpose&& purpose, Request&& body) {
  Await(grant,
        core.Begin({{grant.terms.client, grant.bound_to}, std::move(purpose)},
                   std::move(body)));
}

// A new session, or an answer that makes room in the lane, brings the next
// turn.
void LapsedGrants::LookUp(AgentCore& core) {
  while (!timers_.empty() && timers_.begin()->first <= core.now.fast) {
    LapsedGrant& grant = grants_.at(timers_.begin()->second);
    if (core.grants.session_end() <= core.now.fast ||
        !core.calls.HasUpkeepRoom(grant.terms.client.caller)) {
      return;
    }
    Ask(core, grant, FindLapsedCall{grant.token},
        GetRequest{grant.key, grant.token});
  }
}

LapsedGrant* LapsedGrants::FindAwaiting(FencingToken token, RequestId request) {
  const auto found = grants_.find(token);
  if (found == grants_.end() || found->second.request != request)
    return nullptr;
  return &found->second;
}

void LapsedGrants::OnAnswer(AgentCore& core, RequestId request,
                            FencingToken token, const Answer& answer) {
  LapsedGrant* const grant = FindAwaiting(token, request);
  if (grant == nullptr) return;
  if (answer.outcome != Outcome::kOk)
    return Schedule(*grant, core.now.fast + kLookUpPause);
  if (answer.locks.empty()) return Forget(core, token);
  const LockInfo& lock = answer.locks.front();
  // The holder has moved it, or it ends as soon as a release could end it.
  if (lock.holder.node != core.node || !lock.revoke_reason.empty() ||
      lock.remaining <= core.grants.validity_max()) {
    return Forget(core, token);
  }
  if (core.clients.Find(grant->bound_to)->is_alive())
    return Schedule(*grant, core.now.fast + lock.remaining);
  Ask(core, *grant, ReclaimCall{grant->key, token, grant->terms},
      AcquireRequest{
          .key = grant->key,
          .ttl = std::min(lock.remaining, limits::TtlMax()),
          .owner = lock.owner,
          .portable = {.holder = grant->terms.holder, .resumes = token},
          .is_lent = true});
}

void LapsedGrants::OnReclaimFailed(AgentCore& core, RequestId request,
                                   FencingToken token, Outcome outcome) {
  LapsedGrant* const grant = FindAwaiting(token, request);
  if (grant == nullptr) return;
  if (outcome == Outcome::kNotHeld) return Forget(core, token);
  Schedule(*grant, core.now.fast + kLookUpPause);
}

FastInstant LapsedGrants::NextDue(FastInstant now) const {
  if (timers_.empty()) return FastInstant::Never();
  const auto next =
      timers_.lower_bound({now + absl::Nanoseconds(1), FencingToken()});
  return next == timers_.end() ? FastInstant::Never() : next->first;
}

void LapsedGrants::CheckInvariants(const AgentCore& core) const {
  size_t scheduled = 0;
  for (const auto& [token, grant] : grants_) {
    const bool is_scheduled = timers_.contains({grant.due, token});
    CHECK(is_scheduled == (grant.request == RequestId())) << token;
    CHECK(is_scheduled || core.calls.Find(grant.request) != nullptr) << token;
    CHECK(by_connection_.contains({grant.bound_to, token})) << token;
    CHECK(core.grants.Find(token) == nullptr) << token;
    scheduled += is_scheduled ? 1 : 0;
  }
  CHECK(timers_.size() == scheduled);
  CHECK(by_connection_.size() == grants_.size());
}

}  // namespace cachalot
