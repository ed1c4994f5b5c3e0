#include "engine/locks/restore_progress.h"

#include "absl/time/time.h"

namespace cachalot {

bool RestoreProgress::Take(const RestoreValues& command, ClusterTime time,
                           bool is_closed) {
  constexpr absl::Duration kSourcePatience = absl::Minutes(1);
  if (command.needs_quarantine && !is_closed) return false;
  const uint64_t end = uint64_t{command.first} + command.values.size();
  if (command.source == 0 || (source != 0 && command.source != source))
    return false;
  if (command.first != taken || end > command.total) return false;
  source = command.source;
  taken = static_cast<uint32_t>(end);
  closed_until = is_closed && taken < command.total ? time + kSourcePatience
                                                    : ClusterTime();
  return true;
}

}  // namespace cachalot
