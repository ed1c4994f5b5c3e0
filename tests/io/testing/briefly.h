#ifndef TESTS_IO_TESTING_BRIEFLY_H_
#define TESTS_IO_TESTING_BRIEFLY_H_

#include "absl/status/statusor.h"
#include "io/api/held_lock.h"

namespace cachalot {

// For a test that only asks whether a lock is granted. The lock is released at
// the end of the statement.
inline absl::StatusOr<HeldLock> Briefly(absl::StatusOr<HeldLock> result) {
  return result;
}

}  // namespace cachalot

#endif  // TESTS_IO_TESTING_BRIEFLY_H_
