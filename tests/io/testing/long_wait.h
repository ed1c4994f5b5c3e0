#ifndef TESTS_IO_TESTING_LONG_WAIT_H_
#define TESTS_IO_TESTING_LONG_WAIT_H_

#include "absl/time/time.h"

namespace cachalot {

// So long that reaching it is a failure.
constexpr absl::Duration LongWait() { return absl::Seconds(30); }

}  // namespace cachalot

#endif  // TESTS_IO_TESTING_LONG_WAIT_H_
