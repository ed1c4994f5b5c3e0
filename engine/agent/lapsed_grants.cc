#include "engine/agent/lapsed_grants.h"

#include "engine/base/check.h"

namespace cachalot {

LapsedGrant& LapsedGrants::Add(LapsedGrant&& grant) {
  const FencingToken token = grant.token;
  by_connection_.emplace(grant.bound_to, token);
  const auto [added, is_new] = grants_.try_emplace(token, std::move(grant));
  CHECK(is_new) << "token " << token << " has lapsed twice";
  return added->second;
}

void LapsedGrants::Remove(LapsedGrant& grant) {
  const FencingToken token = grant.token;
  timers_.erase({grant.due, token});
  by_connection_.erase({grant.bound_to, token});
  grants_.erase(token);
}

LapsedGrant* LapsedGrants::Find(FencingToken token) {
  const auto found = grants_.find(token);
  return found == grants_.end() ? nullptr : &found->second;
}

LapsedGrant* LapsedGrants::FindDue(FastInstant now) {
  if (timers_.empty() || timers_.begin()->first > now) return nullptr;
  return Find(timers_.begin()->second);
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

FastInstant LapsedGrants::NextDue(FastInstant now) const {
  if (timers_.empty()) return FastInstant::Never();
  const auto next =
      timers_.lower_bound({now + absl::Nanoseconds(1), FencingToken()});
  return next == timers_.end() ? FastInstant::Never() : next->first;
}

void LapsedGrants::CheckInvariants() const {
  size_t scheduled = 0;
  for (const auto& [token, grant] : grants_) {
    const bool is_scheduled = timers_.contains({grant.due, token});
    CHECK(is_scheduled == (grant.request == RequestId())) << token;
    CHECK(by_connection_.contains({grant.bound_to, token})) << token;
    scheduled += is_scheduled ? 1 : 0;
  }
  CHECK(timers_.size() == scheduled);
  CHECK(by_connection_.size() == grants_.size());
}

}  // namespace cachalot
