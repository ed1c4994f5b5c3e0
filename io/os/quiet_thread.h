#ifndef IO_OS_QUIET_THREAD_H_
#define IO_OS_QUIET_THREAD_H_

#include <functional>
#include <thread>

#include "absl/status/statusor.h"

namespace cachalot {

// Starts a thread that the process's signals do not reach, but for those that
// the thread itself causes, and the profiler's: signals are for the embedder's
// threads.
//
// Errors: ResourceExhausted (no thread).
absl::StatusOr<std::thread> StartQuietThread(std::function<void()> run);

// In a child of fork(): empties the handle of one of the parent's threads.
// detach() would act on whichever new thread has reused that handle.
void ForgetParentThread(std::thread& thread);

}  // namespace cachalot

#endif  // IO_OS_QUIET_THREAD_H_
