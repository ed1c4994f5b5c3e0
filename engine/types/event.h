#ifndef ENGINE_TYPES_EVENT_H_
#define ENGINE_TYPES_EVENT_H_

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"

namespace cachalot {

// Everything that a driver can tell a node: facts, in the past tense.

// Only time has passed: the node's deadline has come.
struct TimeAdvanced {};

// The driver has handed over all events that had arrived and is about to sleep.
// The node now sends what it has gathered: one order to save, and the new
// entries to its followers. Comes after every batch of other events.
struct TurnEnded {};

// Who has sent a message, if the driver has proof of that (README.md, D6).
struct Speaker {
  uint64_t id_mark = 0;  // its NodeOptions::id_mark; 0: there is no proof
  std::string name;
};

// Unverified bytes that anybody may have sent. The address is where they seem
// to come from.
struct DatagramReceived {
  Address from;
  std::string bytes;
  Speaker speaker;
};

// One frame of a stream, whole: unverified bytes. Frames of one stream come in
// the order in which they were sent; a stream may break and lose its tail.
struct FrameReceived {
  Address from;
  std::string bytes;
  Speaker speaker;
};

// The stream towards `peer` came up, or broke: what had been sent on it and
// was not yet delivered may be lost.
struct LinkChanged {
  Address peer;
  bool up = false;
  // It could not be opened: the peer's machine answers that no process listens
  // there. A peer that is cut off or stopped gives no such answer.
  bool is_refused = false;
};

// The seeds' names were resolved, or resolved anew. Replaces the list.
struct SeedsResolved {
  std::vector<Address> seeds;
  // The names resolve to this node alone and never resolved to another. A node
  // that was only to join then founds a cluster, as if it had been started with
  // NodeOptions::is_own_seed.
  bool is_self_only = false;
};

// Every SaveState up to and including `save` is on stable storage.
struct StateSaved {
  SaveId save;
};

// A caller asks. Answered by exactly one AnswerRequest.
struct RequestSubmitted {
  RequestId request;
  Request body;
};

// The caller is gone or no longer interested. An AcquireRequest without an
// answer is answered kWithdrawn, and a grant that still arrives is released.
// A WatchRequest is answered kWithdrawn, too. Other requests go on and are
// answered as usual.
struct RequestWithdrawn {
  RequestId request;
};

// The node is to release its locks, give up its vote and tell the others. Ends
// with LeaveCompleted or LeaveRefused.
struct LeaveRequested {
  // The process ends, and the next one goes on from its SavedState: the node
  // hands over if it leads, but stays a member and keeps its vote. Counts only
  // if NodeOptions::keeps_log is set.
  bool comes_back = false;
  // It leaves after LeaseOptions::leave_timeout even if its vote may be needed.
  bool is_forced = false;
};

// An administrator allows the first bootstrap (NodeOptions::await_init).
// Without effect unless the node is a founder with a blank directory.
struct InitOrdered {};

// An administrator says that the voters which do not answer are gone for good.
// The node gives up its cluster, whose majority is lost, and founds another one
// alone, unless it finds one that is led. Without effect if
// Node::FindRecovery() is not Recovery::kPossible.
struct RecoveryOrdered {};

// An administrator ends this node's cluster in favour of another that it has
// met. Without a leader, only this node goes there.
struct DissolutionOrdered {
  // An order that has not taken effect by then lapses.
  static constexpr absl::Duration Timeout() { return absl::Seconds(15); }

  ClusterId into;
};

// The wall clock was set, or has drifted (Node::KnowsWallClock). No lease
// depends on it.
struct WallClockRead {
  int64_t nanoseconds = 0;  // since 1970
};

// The disk has become full or has begun to fail or hang, or it works again.
// Only the reported failure tolerance depends on this; StateSaved says what is
// saved.
struct DiskChecked {
  bool has_problem = false;
};

using Event =
    std::variant<TimeAdvanced, TurnEnded, DatagramReceived, FrameReceived,
                 LinkChanged, SeedsResolved, StateSaved, RequestSubmitted,
                 RequestWithdrawn, LeaveRequested, RecoveryOrdered,
                 WallClockRead, DissolutionOrdered, InitOrdered, DiskChecked>;

}  // namespace cachalot

#endif  // ENGINE_TYPES_EVENT_H_
