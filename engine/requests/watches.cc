#include "engine/requests/watches.h"

#include "engine/base/check.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// Those that their callers have given up wait on until their round ends.
constexpr size_t kWaitingPerNodeMax = 4 * limits::kWatchesPerNodeMax;

}  // namespace

bool Watches::Add(SlowInstant now, Watch watch) {
  const Id id(watch.from, watch.number);
  if (waiting_.contains(id)) return true;  // it was sent again
  if (size() >= limits::kWatchesMax ||
      counts_[watch.from] >= kWaitingPerNodeMax) {
    return false;
  }
  ++counts_[watch.from];
  WatchRequest& request = watch.request;
  (request.is_prefix ? by_prefix_ : by_key_)[request.key].insert(id);
  if (request.is_prefix) prefix_lengths_.insert(request.key.size());
  const SlowInstant until = now + request.wait;
  deadlines_.emplace(until, id);
  waiting_[id] = {std::move(request), until};
  return true;
}

void Watches::Notice(SlowInstant now, const LockHistory& history) {
  const EventPlace from = std::exchange(seen_, history.end());
  // More has happened at once than is kept: they are told that they missed it.
  while (!waiting_.empty() && !history.Reaches(from)) {
    Wake(waiting_.begin()->first, from);
  }
  if (waiting_.empty()) return;
  history.VisitKeys(from, [this](EventPlace place, absl::string_view key) {
    WakeAll(by_key_, key, place);
    auto next = prefix_lengths_.begin();
    while (next != prefix_lengths_.end() && *next <= key.size()) {
      const size_t length = *next;
      WakeAll(by_prefix_, key.substr(0, length), place);
      next = prefix_lengths_.upper_bound(length);
    }
  });
  while (NextDeadline() <= now) Wake(deadlines_.begin()->second, seen_);
}

Watches::Watch Watches::TakeDue() {
  Watch watch = std::move(due_.front());
  due_.pop_front();
  return watch;
}

void Watches::CheckInvariants() const {
  Watches rebuilt;
  for (const auto& [id, waiting] : waiting_) {
    const WatchRequest& request = waiting.request;
    rebuilt.Add(waiting.until,
                {id.first, id.second, {request.key, request.is_prefix}});
  }
  CHECK(by_key_ == rebuilt.by_key_);
  CHECK(by_prefix_ == rebuilt.by_prefix_);
  CHECK(prefix_lengths_ == rebuilt.prefix_lengths_);
  CHECK(counts_ == rebuilt.counts_);
  CHECK(deadlines_ == rebuilt.deadlines_);
}

void Watches::WakeAll(const ByKey& by_key, absl::string_view key,
                      EventPlace place) {
  const auto found = by_key.find(key);
  if (found == by_key.end()) return;
  const absl::btree_set<Id> ids = found->second;  // Wake() changes them
  for (const Id& id : ids) Wake(id, place);
}

void Watches::Wake(Id id, EventPlace place) {
  auto [request, until] = std::move(waiting_.extract(id).mapped());
  deadlines_.erase({until, id});
  if (--counts_[id.first] == 0) counts_.erase(id.first);
  ByKey& by_key = request.is_prefix ? by_prefix_ : by_key_;
  const auto ids = by_key.find(request.key);
  ids->second.erase(id);
  if (ids->second.empty()) by_key.erase(ids);
  if (request.is_prefix) {
    prefix_lengths_.erase(prefix_lengths_.find(request.key.size()));
  }
  request.from.place = place;
  request.wait = absl::ZeroDuration();
  due_.push_back({id.first, id.second, std::move(request)});
}

}  // namespace cachalot
