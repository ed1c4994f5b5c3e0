#include "engine/agent/shared_leases.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"

namespace cachalot {

AgentLease& SharedLeases::Open(Custody& anchor) {
  CHECK(anchor.lease == 0) << "token " << anchor.token;
  anchor.lease = ++last_number_;
  return leases_[anchor.lease] = {.anchor = anchor.token};
}

AgentLease* SharedLeases::Of(const Custody& custody) {
  return custody.lease == 0 ? nullptr : &leases_.at(custody.lease);
}

const AgentLease* SharedLeases::Of(const Custody& custody) const {
  return custody.lease == 0 ? nullptr : &leases_.at(custody.lease);
}

void SharedLeases::Attach(Custody& lock, const Custody& anchor) {
  CHECK(!lock.is_at_node()) << "token " << lock.token;
  if (lock.is_attached()) Detach(lock);
  lock.place = Custody::Place::kAttached;
  lock.lease = anchor.lease;
  Of(anchor)->locks.insert(lock.token);
}

void SharedLeases::Detach(Custody& lock) {
  CHECK(lock.is_attached()) << "token " << lock.token;
  AgentLease& lease = *Of(lock);
  lease.locks.erase(lock.token);
  lock.lease_end = std::max(lock.lease_end, lease.lease_end);
  lock.confirmed_at = std::max(lock.confirmed_at, lease.confirmed_at);
  lock.place = Custody::Place::kDetached;
  lock.lease = 0;
}

void SharedLeases::End(Custody& anchor) {
  Of(anchor)->bound_to = anchor.bound_to;
  ended_.push_back(std::exchange(anchor.lease, 0));
}

AgentLease* SharedLeases::NextEnded() {
  return ended_.empty() ? nullptr : &leases_.at(ended_.front());
}

void SharedLeases::RemoveEnded() {
  CHECK(NextEnded()->locks.empty());
  leases_.erase(ended_.front());
  ended_.pop_front();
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
