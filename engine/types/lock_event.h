#ifndef ENGINE_TYPES_LOCK_EVENT_H_
#define ENGINE_TYPES_LOCK_EVENT_H_

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"

namespace cachalot {

// Something that happened to one lock.
struct LockEvent {
  enum class Kind : uint8_t {
    kGranted,
    kWanted,      // a request began to wait for it
    kGaveUp,      // and its wait ended without a grant
    kDelayEnded,  // has only a key
    kRevoked,     // an administrator told the holder to release it
    kValueSet,    // with only a key: it ended with the lock's last use
    // The four ends of a grant.
    kReleased,
    kLost,  // its node gave it back for a holder that had lost it, or had died
    kExpired,
    kSessionEnded,
  };
  Kind kind = Kind::kGranted;
  std::string key;
  FencingToken token;  // of the grant; none of a waiter
  // Who holds the lock, or wants it: the member, its caller's label, and how.
  std::string member;
  std::string owner;
  Demand demand;
  std::string text;    // kValueSet: the value; kRevoked: the reason
  absl::Duration age;  // by cluster time, when the leader answered

  bool EndsGrant() const { return kind >= Kind::kReleased; }
  friend bool operator==(const LockEvent&, const LockEvent&) = default;
};

// "granted", "session-ended".
const char* LockEventName(LockEvent::Kind kind);

// A place between two events of a cluster: before the one of log entry `index`
// that `count` others of that entry precede. The same on every node.
struct EventPlace {
  LogIndex index;
  uint32_t count = 0;

  friend auto operator<=>(const EventPlace&, const EventPlace&) = default;
};

// From where a watch goes on. Callers only pass it from an answer to the next
// request, at any member.
struct EventCursor {
  ClusterId cluster;  // none: nothing has been read yet
  EventPlace place;

  friend bool operator==(const EventCursor&, const EventCursor&) = default;
};

// What a watch is told.
struct LockEvents {
  // In the order of the log, so grants are in the order of their tokens.
  std::vector<LockEvent> events;
  // Events before `next` are missing: the cursor was empty, too old, or of
  // another cluster. `events` is empty. Read the locks again, and then go on
  // from `next`.
  bool missed = false;
  EventCursor next;

  friend bool operator==(const LockEvents&, const LockEvents&) = default;
};

}  // namespace cachalot

#endif  // ENGINE_TYPES_LOCK_EVENT_H_
