#include "engine/agent/call_table.h"

#include <algorithm>
#include <optional>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"

namespace cachalot {

namespace {

constexpr size_t kReadBytesOpen = size_t{1} << 20;
constexpr size_t kBytesPerItem = 160;  // on the wire, roughly

}  // namespace

Lane* CallTable::LaneOf(const NodeCall& call) {
  if (call.is_wait()) return nullptr;
  return CostOf(call).resource == Resource::kReads ? &read_lane_
                                                   : &upkeep_lane_;
}

RequestId CallTable::Add(FastInstant now, NodeCall&& added, Request&& body,
                         AgentOutbox& outbox, RequestId after) {
  const RequestId request(++added_);
  NodeCall& call =
      calls_.emplace_hint(calls_.end(), request, std::move(added))->second;
  call.asked_at = now;
  if (call.may_be_retried()) {
    const GrantTerms& terms = call.as<AcquireCall>()->terms;
    copies_[{terms.holder, terms.attempt}].push_back(request);
  }
  Submit(now, request, call, std::move(body), after, outbox);
  return request;
}

void CallTable::Submit(FastInstant now, RequestId request, NodeCall& call,
                       Request&& body, RequestId after, AgentOutbox& outbox) {
  const uint64_t caller = call.origin.client.caller;
  Lane* const lane = LaneOf(call);
  call.is_queued =
      after != RequestId() || (lane != nullptr && !lane->HasRoomFor(caller));
  if (after != RequestId()) {
    deferred_[after].push_back({request, std::move(body)});
  } else if (call.is_queued) {
    queue_ends_.emplace_back(now + queue_timeout_, request);
    lane->Enqueue(caller, {request, std::move(body)});
  } else {
    if (lane != nullptr) lane->Open(caller);
    outbox.Submit(request, std::move(body));
  }
}

std::vector<RequestSubmitted> CallTable::TakeDeferred(RequestId request) {
  auto found = deferred_.extract(request);
  if (found.empty()) return {};
  return std::move(found.mapped());
}

void CallTable::Resume(FastInstant now, RequestSubmitted&& deferred,
                       RequestId after, AgentOutbox& outbox) {
  Submit(now, deferred.request, at(deferred.request), std::move(deferred.body),
         after, outbox);
}

// The answers to reads share a connection with those to renewals, and their
// size is not known in advance. So the window starts small, doubles with each
// round trip, and admits about a megabyte of answers like the last one.
void CallTable::AdaptReadWindow(const Answer& answer) {
  size_t bytes =
      1 + kBytesPerItem * (answer.waiters.size() + answer.members.size() +
                           answer.news.events.size());
  for (const LockInfo& lock : answer.locks)
    bytes += kBytesPerItem + lock.key.size() + lock.owner.size();
  for (const std::string& value : answer.values) bytes += value.size();
  const bool is_in_use = read_lane_.open_count() > 0 || read_lane_.has_queue();
  const size_t window =
      is_in_use ? std::min(read_lane_.open_max() + 1, kReadBytesOpen / bytes)
                : 0;
  read_lane_.set_open_max(
      std::min(std::max(window, kReadsOpenMin), reads_open_max_));
}

NodeCall CallTable::Take(RequestId request, const Answer& answer) {
  const auto found = FindOldestFirst(calls_, request);
  CHECK(found != calls_.end()) << "request " << request << " is not open";
  NodeCall call = std::move(found->second);
  calls_.erase(found);
  Lane* const lane = LaneOf(call);
  if (lane != nullptr && !call.is_queued)
    lane->Close(call.origin.client.caller);
  if (lane == &read_lane_ && answer.outcome == Outcome::kOk)
    AdaptReadWindow(answer);
  const auto* const acquire = call.as<AcquireCall>();
  if (acquire == nullptr) return call;
  detached_.erase({acquire->withdraw_at, request});
  if (call.may_be_retried()) {
    const auto copies =
        copies_.find({acquire->terms.holder, acquire->terms.attempt});
    copies->second.erase(absl::c_find(copies->second, request));
    if (copies->second.empty()) copies_.erase(copies);
  }
  return call;
}

void CallTable::Withdraw(RequestId request, AgentOutbox& outbox) {
  NodeCall& call = at(request);
  if (auto* const acquire = call.as<AcquireCall>()) {
    detached_.erase(
        {std::exchange(acquire->withdraw_at, FastInstant::Never()), request});
  }
  if (!std::exchange(call.is_withdrawn, true)) {
    outbox.Add(RequestWithdrawn{request});
  }
}

void CallTable::Detach(RequestId request, FastInstant until) {
  NodeCall& call = at(request);
  FastInstant& withdraw_at = call.as<AcquireCall>()->withdraw_at;
  call.origin.to.connection = ConnectionId();
  if (call.is_withdrawn || withdraw_at != FastInstant::Never()) return;
  withdraw_at = until;
  detached_.emplace(until, request);
}

RequestId CallTable::NextLate(FastInstant now) {
  while (!queue_ends_.empty() && queue_ends_.front().first <= now) {
    const RequestId request = queue_ends_.front().second;
    queue_ends_.pop_front();
    const NodeCall* const call = Find(request);
    if (call != nullptr && call->is_queued) return request;
  }
  return {};
}

void CallTable::OnTime(FastInstant now, AgentOutbox& outbox) {
  while (!detached_.empty() && detached_.begin()->first <= now) {
    Withdraw(detached_.begin()->second, outbox);
  }
  for (Lane* const lane : {&upkeep_lane_, &read_lane_}) {
    if (!lane->has_queue()) continue;
    while (std::optional<RequestSubmitted> next = lane->OpenNext()) {
      const auto call = calls_.find(next->request);
      if (call == calls_.end()) {
        lane->Close(lane->last_served());
        continue;
      }
      call->second.is_queued = false;
      outbox.Submit(next->request, std::move(next->body));
    }
  }
  const bool has_queue = upkeep_lane_.has_queue() || read_lane_.has_queue();
  if (!has_queue && !queue_ends_.empty()) queue_ends_.clear();
}

FastInstant CallTable::NextDeadline() const {
  return std::min(
      detached_.empty() ? FastInstant::Never() : detached_.begin()->first,
      queue_ends_.empty() ? FastInstant::Never() : queue_ends_.front().first);
}

const NodeCall* CallTable::Find(RequestId request) const {
  const auto found = FindOldestFirst(calls_, request);
  return found == calls_.end() ? nullptr : &found->second;
}

absl::Span<const RequestId> CallTable::Copies(uint64_t holder,
                                              uint64_t attempt) const {
  const auto found = copies_.find({holder, attempt});
  if (found == copies_.end()) return {};
  return found->second;
}

void CallTable::CheckInvariants() const {
  size_t open = 0;
  size_t copies = 0;
  size_t detached = 0;
  for (const auto& [request, call] : calls_) {
    if (!call.is_wait() && !call.is_queued) ++open;
    const auto* const acquire = call.as<AcquireCall>();
    if (acquire == nullptr) continue;
    if (acquire->withdraw_at != FastInstant::Never()) {
      ++detached;
      CHECK(detached_.contains({acquire->withdraw_at, request})) << request;
    }
    if (!call.may_be_retried()) continue;
    const auto all = Copies(acquire->terms.holder, acquire->terms.attempt);
    CHECK(std::ranges::contains(all, request)) << request;
    if (all.front() == request) ++copies;
  }
  CHECK(open == upkeep_lane_.open_count() + read_lane_.open_count());
  CHECK(copies == copies_.size());
  CHECK(detached == detached_.size());
  for (const auto& [after, deferred] : deferred_)
    CHECK(!calls_.at(after).takes_back.IsNone()) << after;
}

}  // namespace cachalot
