#ifndef ENGINE_LOCKS_DEADLOCK_H_
#define ENGINE_LOCKS_DEADLOCK_H_

#include <cstddef>
#include <vector>

#include "engine/locks/lock.h"

namespace cachalot {

// Whether somebody waits for himself: for a lock whose holder waits for a lock,
// and so on, whose holder is the one who waits first (Holt, *Some deadlock
// properties of computer systems*, ACM Computing Surveys 4, 1972). Callers say
// what they hold while they wait, so nobody is blamed who might release it.
//
// Returns the grants in the ring: each is in the way of the one before, and the
// last is held by who waits at `place`, or he is in the way there by his place
// in the queue. One without a token stands for a lock in whose queue somebody
// comes first who waits for several. Nothing if there is no ring, or none was
// found within `steps_left`, of which it takes what it needs. Of a semaphore's
// holders only those count who take so many permits that nobody else can make
// room: a ring through others is not found. `place` is that of his first key.
std::vector<GrantOfLock> FindDeadlock(const Locks& locks, const Place& place,
                                      size_t& steps_left);

}  // namespace cachalot

#endif  // ENGINE_LOCKS_DEADLOCK_H_
