#include "engine/core/process_probes.h"

#include "absl/time/time.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// A member is gone after at least a second without an answer. Counting pings
// instead of time keeps a stall of this process from deciding that.
constexpr absl::Duration kProcessPingInterval = absl::Milliseconds(250);
constexpr int kUnansweredPingsMax = 4;
// Longer than the pause between two introductions of a claimant.
constexpr absl::Duration kProcessProbeMemory = absl::Seconds(30);

}  // namespace

ProcessProbes::Result ProcessProbes::Probe(SlowInstant now, NodeId id,
                                           const Address& address,
                                           Random& random, Outbox& out) {
  absl::erase_if(targets_, [&](const auto& entry) {
    return entry.second.pinged_at + kProcessProbeMemory <= now ||
           (entry.first == id && entry.second.address != address);
  });
  const auto [entry, is_new] = targets_.try_emplace(id);
  Target& target = entry->second;
  if (is_new) {
    // An odd number is answered on a stream.
    target = {.address = address,
              .number = random.Below(limits::kNumberMax) | 1};
  }
  const bool is_due = is_new || target.pinged_at + kProcessPingInterval <= now;
  if (target.result == Result::kGone ||
      (is_due && target.unanswered == kUnansweredPingsMax)) {
    targets_.erase(entry);
    return Result::kGone;
  }
  if (is_due) {
    target.pinged_at = now;
    ++target.unanswered;
    out.Send({.to = id,
              .address = address,
              .message = Ping{.probe = target.number}});
  }
  return target.result;
}

void ProcessProbes::OnAck(NodeId from, const Ack& ack) {
  const auto entry = targets_.find(from);
  if (entry == targets_.end() || entry->second.number != ack.probe) return;
  entry->second.result = Result::kRuns;
  entry->second.unanswered = 0;
}

void ProcessProbes::OnRefused(const Address& address) {
  for (auto& [id, target] : targets_) {
    if (target.address == address) target.result = Result::kGone;
  }
}

}  // namespace cachalot
