#ifndef IO_API_LOCK_QUERY_H_
#define IO_API_LOCK_QUERY_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/lock_event.h"
#include "engine/types/request.h"
#include "io/api/time_span.h"

// What can be asked about locks without holding them.
namespace cachalot {

// Which locks a list is to have. The leader applies `prefix`, the member that
// asks applies the rest: so a list costs as much as all locks of its prefix.
struct LockFilter {
  std::string prefix;
  std::string holder;  // the name of a member, or an owner; empty: any
  SessionId session;   // none: any
  // Instead of the locks that are held: those without a holder that have a
  // value, a delay or waiters.
  bool unheld = false;
  size_t limit = std::numeric_limits<size_t>::max();  // the first so many

  bool Accepts(const LockInfo& lock) const;
};

struct GetOptions {
  // From this member's copy, perhaps out of date, instead of the leader's.
  bool local = false;
  bool with_events = false;
};

// One lock at one instant.
struct LockState {
  // From the answer to a GetRequest.
  static LockState From(Answer answer);

  std::vector<LockInfo> holders;    // by token
  std::vector<WaiterInfo> waiters;  // the next one first
  bool more = false;  // there are more than the first 1000 of either
  std::string value;
  bool value_stays = false;
  absl::Duration delay_remaining;  // LockOptions::delay; zero: none
  // With GetOptions::with_events: its last 16, the oldest first, as far as they
  // are among the last 16,384 of the cluster.
  std::vector<LockEvent> events;
  EventCursor cursor;  // a watch from here misses nothing
  // The voters' wall clocks in nanoseconds since 1970, which RunCron() compares
  // with its own. Empty with GetOptions::local.
  std::vector<int64_t> voter_clocks;
};

struct WatchOptions {
  bool prefix = false;  // all locks whose keys begin with the one that is given
  // LockState::cursor, or LockEvents::next of the last call. Empty: the call
  // returns at once, with LockEvents::missed and the present cursor.
  EventCursor from;
  TimeSpan wait = absl::InfiniteDuration();  // a week at most
  std::stop_token stop;
};

}  // namespace cachalot

#endif  // IO_API_LOCK_QUERY_H_
