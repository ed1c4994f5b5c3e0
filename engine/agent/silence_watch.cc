#include "engine/agent/silence_watch.h"

#include <algorithm>
#include <utility>

#include "engine/types/limits.h"

namespace cachalot {

namespace {

constexpr absl::Duration kCheckInterval = absl::Seconds(1);
// A client greets every one or two seconds, however short its leases are.
constexpr absl::Duration kSilenceMin = absl::Seconds(5);

absl::Duration SilenceAllowed(const NodeCall& call) {
  const auto* const acquire = call.as<AcquireCall>();
  return acquire == nullptr ? limits::ValidityMax()
                            : std::max(acquire->terms.ttl, kSilenceMin);
}

}  // namespace

void SilenceWatch::OnWait(FastInstant now, const ClientConnection& client) {
  if (client.greets && check_at_ == FastInstant::Never())
    check_at_ = now + kCheckInterval;
}

void SilenceWatch::OnBackgroundWait(FastInstant now, uint64_t holder) {
  heard_at_[holder] = now;
  if (check_at_ == FastInstant::Never()) check_at_ = now + kCheckInterval;
}

void SilenceWatch::OnHeard(FastInstant now, uint64_t holder) {
  if (heard_at_.empty()) return;
  const auto found = heard_at_.find(holder);
  if (found != heard_at_.end()) found->second = now;
}

std::vector<RequestId> SilenceWatch::OnTime(FastInstant now,
                                            const CallTable& calls,
                                            const ClientTable& clients,
                                            const NoticeBoard& board) {
  if (now < check_at_) return {};
  // After a stall of its own, the agent has yet to read what has arrived.
  const bool has_stalled = now - check_at_ > kCheckInterval;
  check_at_ = now + kCheckInterval;
  if (has_stalled) return {};
  std::vector<RequestId> silent;
  bool has_waits = false;
  const auto before = std::exchange(heard_at_, {});
  for (const auto& [request, call] : calls.all()) {
    if (!call.is_wait() || call.is_withdrawn) continue;
    const auto* const acquire = call.as<AcquireCall>();
    const ClientConnection* const client = clients.Find(call.origin.connection);
    FastInstant heard_at;
    if (acquire != nullptr && !acquire->background_key.empty()) {
      const uint64_t holder = acquire->terms.holder;
      // An open request for notices counts until the next check.
      heard_at = heard_at_[holder] =
          board.IsListening(Audience{holder}) ? check_at_ : before.at(holder);
    } else if (client != nullptr && client->is_open && client->greets) {
      heard_at = client->heard_at;
    } else {
      continue;
    }
    has_waits = true;
    if (heard_at + SilenceAllowed(call) <= now) silent.push_back(request);
  }
  if (!has_waits) check_at_ = FastInstant::Never();
  return silent;
}

}  // namespace cachalot
