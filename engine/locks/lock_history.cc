#include "engine/locks/lock_history.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// The texts of most events fit. Memory of more than four times as much is given
// back when a short event takes its place.
constexpr size_t kUsualBytes = 56;
constexpr size_t kEventsAhead = 2;

}  // namespace

void LockHistory::Add(const Event& event) {
  const bool is_full = ring_.size() == capacity_;
  Kept& kept = is_full ? ring_[oldest_] : ring_.emplace_back();
  if (is_full) {
    begin_ = {kept.place.index, kept.place.count + 1};
    if (++oldest_ == capacity_) oldest_ = 0;
    // The ring is larger than the caches of a core.
    if (oldest_ + 2 * kEventsAhead < capacity_) {
      const Kept& later = ring_[oldest_ + 2 * kEventsAhead];
      __builtin_prefetch(&later);
      __builtin_prefetch(&later.bytes);
      __builtin_prefetch(ring_[oldest_ + kEventsAhead].bytes.data());
    }
  }
  kept.place = next_;
  ++next_.count;
  kept.time = time_;
  kept.token = event.token;
  kept.demand = event.demand;
  kept.kind = event.kind;
  const size_t size =
      std::max(kUsualBytes, event.key.size() + event.member.size() +
                                event.owner.size() + event.text.size());
  if (kept.bytes.size() < size || kept.bytes.size() > 4 * size) {
    kept.bytes = std::vector<char>(size);
  }
  char* const bytes = kept.bytes.data();
  char* next = bytes;
  const auto append = [&](absl::string_view text) {
    next = std::copy(text.begin(), text.end(), next);
    return static_cast<uint16_t>(next - bytes);
  };
  kept.ends = {append(event.key), append(event.member), append(event.owner),
               append(event.text)};
}

void LockHistory::VisitKeys(
    EventPlace from,
    absl::FunctionRef<void(EventPlace, absl::string_view)> visit) const {
  for (size_t i = Find(from); i < ring_.size(); ++i) {
    visit(At(i).place, At(i).key());
  }
}

LockEvents LockHistory::Read(const WatchRequest& watch, ClusterId cluster,
                             ClusterTime time) const {
  LockEvents page = {.next = {cluster, end()}};
  page.missed = watch.from.cluster != cluster || !Reaches(watch.from.place);
  if (page.missed) return page;
  size_t bytes = 0;
  for (size_t i = Find(watch.from.place); i < ring_.size(); ++i) {
    const Kept& kept = At(i);
    const bool is_watched = watch.is_prefix
                                ? absl::StartsWith(kept.key(), watch.key)
                                : kept.key() == watch.key;
    if (!is_watched ||
        (IsAnchor(kept.key()) && !absl::StartsWith(watch.key, kAnchorPrefix))) {
      continue;
    }
    if (page.events.size() == limits::kListEventsMax ||
        bytes >= limits::kListEventBytes) {
      page.next.place = kept.place;
      break;
    }
    page.events.push_back(kept.ToEvent(time));
    bytes += kept.ends[3];
  }
  return page;
}

std::vector<LockEvent> LockHistory::LastOf(absl::string_view key,
                                           ClusterTime time) const {
  std::vector<LockEvent> last;
  for (size_t i = ring_.size(); i > 0 && last.size() < kLastMax; --i) {
    if (At(i - 1).key() == key) last.push_back(At(i - 1).ToEvent(time));
  }
  std::reverse(last.begin(), last.end());
  return last;
}

LockEvent LockHistory::Kept::ToEvent(ClusterTime now) const {
  const auto text = [this](size_t i) {
    return std::string(bytes.data() + ends[i - 1], bytes.data() + ends[i]);
  };
  return {.kind = kind,
          .key = std::string(key()),
          .token = token,
          .member = text(1),
          .owner = text(2),
          .demand = demand,
          .text = text(3),
          .age = now - time};
}

size_t LockHistory::Find(EventPlace from) const {
  // The ring has two parts, each in order.
  const auto is_before = [from](const Kept& kept) { return kept.place < from; };
  const auto oldest = ring_.begin() + static_cast<ptrdiff_t>(oldest_);
  return static_cast<size_t>(
      (std::partition_point(oldest, ring_.end(), is_before) - oldest) +
      (std::partition_point(ring_.begin(), oldest, is_before) - ring_.begin()));
}

}  // namespace cachalot
