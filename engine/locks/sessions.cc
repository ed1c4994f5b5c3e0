#include "engine/locks/sessions.h"

#include <algorithm>

#include "engine/base/check.h"

namespace cachalot {

std::optional<SessionSlot> Sessions::Find(const SessionId& id) const {
  const auto found = slots_.find(id);
  if (found == slots_.end()) return std::nullopt;
  return found->second;
}

std::optional<SessionSlot> Sessions::FindOpen(const SessionId& id) const {
  const std::optional<SessionSlot> found = Find(id);
  return found.has_value() && !sessions_[*found].is_over ? found : std::nullopt;
}

size_t Sessions::CountOf(NodeId node, size_t limit) const {
  size_t count = 0;
  for (auto it = by_id_.lower_bound(SessionId{node, 0});
       it != by_id_.end() && it->first.node == node && count < limit; ++it) {
    if (!sessions_[it->second].is_parked) ++count;
  }
  return count;
}

std::optional<ClusterTime> Sessions::LastDeadlineOf(NodeId node) const {
  std::optional<ClusterTime> last;
  for (auto it = by_id_.lower_bound(SessionId{node, 0});
       it != by_id_.end() && it->first.node == node; ++it) {
    if (sessions_[it->second].is_parked) continue;
    last =
        std::max(last.value_or(ClusterTime()), sessions_[it->second].deadline);
  }
  return last;
}

SessionSlot Sessions::Add(Session session) {
  const SessionId id = session.id;
  const ClusterTime deadline = session.deadline;
  if (session.is_over) ++over_count_;
  const SessionSlot slot = sessions_.Add();
  sessions_[slot] = std::move(session);
  const bool added = by_id_.emplace(id, slot).second;
  CHECK(added) << id << " is open already";
  slots_.emplace(id, slot);
  if (!sessions_[slot].is_parked) deadlines_.emplace(deadline, id);
  return slot;
}

void Sessions::End(SessionSlot slot, ClusterTime time) {
  Session& session = sessions_[slot];
  CHECK(!session.is_over) << session.id;
  session.is_over = true;
  ++over_count_;
  // No new leader gives it more time.
  session.grace_used = true;
  Move(slot, time);
  session.memos.ForgetAll();
}

void Sessions::Park(SessionSlot slot) {
  Session& session = sessions_[slot];
  CHECK(session.is_over) << session.id << " is open";
  session.is_parked = true;
  deadlines_.erase({session.deadline, session.id});
}

void Sessions::Remove(SessionSlot slot) {
  const Session& session = sessions_[slot];
  CHECK(session.is_over) << session.id << " is open";
  CHECK(session.held.empty()) << session.id << " still holds locks";
  --over_count_;
  deadlines_.erase({session.deadline, session.id});
  by_id_.erase(session.id);
  slots_.erase(session.id);
  sessions_.Remove(slot);
}

void Sessions::Renew(SessionSlot slot, uint64_t renewal, ClusterTime time) {
  Session& session = sessions_[slot];
  if (renewal <= session.renewal) return;
  session.renewal = renewal;
  session.grace_used = false;
  Move(slot, std::max(session.deadline, time + session.ttl));
}

void Sessions::NoteKeeper(SessionSlot slot, SessionSlot keeper,
                          uint64_t number) {
  Session& lease = sessions_[slot];
  lease.renewal = number;
  lease.name = sessions_[keeper].name;
  lease.shared->keeper = sessions_[keeper].id;
}

void Sessions::SetDeadline(SessionSlot slot, ClusterTime deadline) {
  Session& lease = sessions_[slot];
  if (std::exchange(lease.is_parked, false))
    deadlines_.emplace(lease.deadline, lease.id);
  Move(slot, deadline);
}

void Sessions::GiveGrace(ClusterTime time, absl::Duration grace) {
  for (const auto& [id, slot] : by_id_) {
    Session& session = sessions_[slot];
    if (session.grace_used) continue;
    session.grace_used = true;
    Move(slot, std::max(session.deadline, time + std::min(session.ttl, grace)));
  }
}

std::optional<ClusterTime> Sessions::NextDeadline() const {
  if (deadlines_.empty()) return std::nullopt;
  return deadlines_.begin()->first;
}

std::vector<SessionSlot> Sessions::Due(ClusterTime time, size_t limit) const {
  std::vector<SessionSlot> due;
  for (const auto& [deadline, id] : deadlines_) {
    if (deadline > time || due.size() == limit) break;
    due.push_back(by_id_.at(id));
  }
  return due;
}

bool Sessions::DestroyMore(size_t limit) {
  while (limit > 0 && !by_id_.empty()) {
    const SessionSlot slot = by_id_.begin()->second;
    auto& held = sessions_[slot].held;
    const size_t count = held.size();
    if (!cachalot::DestroyMore(held, limit)) return false;
    limit -= std::min(limit, count + 1);
    sessions_.Remove(slot);
    by_id_.erase(by_id_.begin());
  }
  return by_id_.empty();
}

void Sessions::CheckInvariants() const {
  size_t over = 0;
  size_t parked = 0;
  for (const auto& [id, slot] : by_id_) {
    const Session& session = sessions_[slot];
    if (session.is_over) ++over;
    if (session.is_parked) ++parked;
    CHECK(session.id == id);
    CHECK(Find(id) == slot);
    CHECK(deadlines_.contains({session.deadline, id}) != session.is_parked);
  }
  CHECK(deadlines_.size() + parked == by_id_.size());
  CHECK(slots_.size() == by_id_.size());
  CHECK(sessions_.used() == by_id_.size());
  CHECK(over == over_count_);
}

void Sessions::Move(SessionSlot slot, ClusterTime deadline) {
  Session& session = sessions_[slot];
  if (deadline == session.deadline) return;
  deadlines_.erase({session.deadline, session.id});
  session.deadline = deadline;
  deadlines_.emplace(deadline, session.id);
}

}  // namespace cachalot
