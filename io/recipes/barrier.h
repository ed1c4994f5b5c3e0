#ifndef IO_RECIPES_BARRIER_H_
#define IO_RECIPES_BARRIER_H_

#include <cstddef>
#include <optional>
#include <stop_token>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "io/api/coordinator.h"
#include "io/api/held_lock.h"
#include "io/api/text_view.h"
#include "io/api/time_span.h"

namespace cachalot {

// A gate that anybody may close, open, or wait at. It is closed while the lock
// "barrier/NAME" has a value, also after the death of who closed it.
// Thread-safe.
class Barrier {
 public:
  // `coordinator` is not owned and outlives the barrier.
  Barrier(Coordinator* coordinator, TextView name);

  // Errors: those of Coordinator::Lock() and HeldLock::SetValue().
  absl::Status Close() { return Set("closed"); }
  absl::Status Open() { return Set(""); }
  // Waits until the gate is open, even for a moment.
  // Errors: DeadlineExceeded, Cancelled, InvalidArgument, ResourceExhausted,
  // FailedPrecondition.
  absl::Status Wait(TimeSpan wait = absl::InfiniteDuration(),
                    std::stop_token stop = {}) const;

 private:
  absl::Status Set(absl::string_view value);

  Coordinator* const coordinator_;
  const std::string key_;
};

// One of `parties` that begin a piece of work together and end it together.
// Each round needs a name of its own. A party that dies, or is cut off, counts
// as having left when its lease ends; one that is so slow that all others are
// gone by then waits in vain. For one thread at a time.
//
// Parties share the lock "double-barrier/NAME/working" from Enter() to Leave(),
// and ".../begun" from when they have seen that all are there until all have
// left: so a slow party need not see them all at once.
class DoubleBarrier {
 public:
  // `coordinator` is not owned and outlives the barrier.
  // `party` is its own name, up to 64 bytes: after a restart it counts once.
  DoubleBarrier(Coordinator* coordinator, TextView name, std::string party,
                size_t parties, TimeSpan ttl = absl::Seconds(15));

  // Waits until all have entered. After an error this party has not.
  // Errors: those of Coordinator::Lock(); FailedPrecondition (entered before,
  // or it lost its place while it waited).
  absl::Status Enter(TimeSpan wait = absl::InfiniteDuration(),
                     std::stop_token stop = {});
  // Waits until all have left; can be called again after an error.
  // Errors: those of Barrier::Wait().
  absl::Status Leave(TimeSpan wait = absl::InfiniteDuration(),
                     std::stop_token stop = {});

 private:
  Coordinator* const coordinator_;
  const std::string prefix_;
  const std::string party_;
  const size_t parties_;
  const absl::Duration ttl_;
  std::optional<HeldLock> working_;
  std::optional<HeldLock> begun_;
};

}  // namespace cachalot

#endif  // IO_RECIPES_BARRIER_H_
