#include "engine/agent/clean_up.h"

#include <algorithm>
#include <cstddef>

#include "engine/agent/renewals.h"

namespace cachalot {
namespace {

// A client retries its acquire, and the agent releases the first grant. The
// release would follow the retry in the log, and end the grant that the retry
// hands out. So the release waits this long while a retry is open.
constexpr absl::Duration kRetryDelay = absl::Milliseconds(200);

}  // namespace

void CleanUp::Begin(ClientConnection& client) {
  core_.clients.SweepAt(client, core_.now.slow);
  keeper_.lapsed().ScheduleAll(client.id, core_.now.fast);
}

void CleanUp::ReleaseDueGrants() {
  const SlowInstant now = core_.now.slow;
  for (size_t i = 0; i < core_.options.limits.grants_per_turn; ++i) {
    Custody* const custody = core_.grants.TakeReleaseDue(now);
    if (custody == nullptr) break;
    if (custody->is_portable() && core_.calls.HasCopies(custody->terms)) {
      core_.grants.ReleaseAt(*custody, now + kRetryDelay);
    } else {
      keeper_.GiveBack(core_, custody->token);
    }
  }
}

void CleanUp::SweepDueClients() {
  for (const ConnectionId id : core_.clients.ListSweepsDue(core_.now.slow)) {
    // The release of its last grant would remove the client.
    core_.Pin(id);
    Sweep(*core_.clients.Find(id));
    core_.Unpin(id);
  }
}

// Goes as far as the lane has room. The answers make room for more, and bring
// the next turn.
void CleanUp::Sweep(ClientConnection& client) {
  const SlowInstant now = core_.now.slow;
  while (core_.calls.HasUpkeepRoom(client.identity.caller)) {
    const auto next = client.bound.After(client.swept);
    if (next == client.bound.end()) {
      const SlowInstant again = client.next_sweep_at;
      return core_.clients.SweepAt(client,
                                   again > now ? again : SlowInstant::Never());
    }
    client.swept = (*next).first;
    Custody& custody = *core_.grants.Find(client.swept);
    const SlowInstant due =
        client.is_dead && !custody.is_reclaimed ? now : PrepareRelease(custody);
    if (due == SlowInstant::Never()) continue;
    client.next_sweep_at = std::max(client.next_sweep_at, due);
    if (due <= now) keeper_.GiveBack(core_, client.swept);
  }
}

SlowInstant CleanUp::PrepareRelease(Custody& custody) {
  // Only the release of a grant at the node fails if its holder has moved it.
  if (!custody.is_at_node()) {
    if (!custody.is_revoked() &&
        custody.lease_end > core_.now.fast + core_.grants.validity_max()) {
      Renewals(core_, keeper_).TakeBack(custody);
    }
    return SlowInstant::Never();
  }
  return core_.calls.HasCopies(custody.terms)
             ? std::max(custody.promised_until, core_.now.slow + kRetryDelay)
             : custody.promised_until;
}

}  // namespace cachalot
