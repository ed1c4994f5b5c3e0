#ifndef IO_RECIPES_ELECTION_TERM_H_
#define IO_RECIPES_ELECTION_TERM_H_

#include <stop_token>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "io/api/held_lock.h"
#include "io/recipes/election.h"

namespace cachalot {

// The stop token of one leadership. That of its lock trips for good, although
// the lock may recover from a suspicion.
class Election::Term {
 public:
  std::stop_source source() {
    const absl::MutexLock lock(&mutex_);
    return source_;
  }
  // A change of `held` that this misses finds the new source.
  void Resume(const HeldLock& held) {
    const absl::MutexLock lock(&mutex_);
    if (source_.stop_requested() && held.state() == Belief::kHeld) source_ = {};
  }

 private:
  absl::Mutex mutex_;
  std::stop_source source_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace cachalot

#endif  // IO_RECIPES_ELECTION_TERM_H_
