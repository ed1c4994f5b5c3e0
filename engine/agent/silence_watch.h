#ifndef ENGINE_AGENT_SILENCE_WATCH_H_
#define ENGINE_AGENT_SILENCE_WATCH_H_

#include <cstdint>
#include <vector>

#include "absl/container/btree_map.h"
#include "engine/agent/call_table.h"
#include "engine/agent/client_table.h"
#include "engine/agent/notice_board.h"

namespace cachalot {

// Finds the waits of clients that show no sign of life (README.md, A3). While
// there are waits that it applies to, it checks all of them once a second.
class SilenceWatch {
 public:
  void OnWait(FastInstant now, const ClientConnection& client);
  void OnBackgroundWait(FastInstant now, uint64_t holder);
  // A request with this Portable::holder has arrived.
  void OnHeard(FastInstant now, uint64_t holder);
  // Returns the waits that are to end.
  std::vector<RequestId> OnTime(FastInstant now, const CallTable& calls,
                                const ClientTable& clients,
                                const NoticeBoard& board);
  FastInstant NextDeadline() const { return check_at_; }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  FastInstant check_at_ = FastInstant::Never();
  // The last sign of life of each holder that waits in the background.
  absl::btree_map<uint64_t, FastInstant> heard_at_;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_SILENCE_WATCH_H_
