#ifndef IO_SERVICE_EXIT_WATCH_H_
#define IO_SERVICE_EXIT_WATCH_H_

#include <future>

#include "absl/status/status.h"
#include "absl/time/time.h"

// Bounds the time for which exit() waits for the holders of locks.
//
// A watchdog calls exit() because a thread is stuck under a lock. The
// destructor of a global Coordinator would wait for that thread forever, and
// renew its lock meanwhile.
namespace cachalot {

// For all waits of one exit() together.
inline constexpr absl::Duration kExitWaitMax = absl::Seconds(10);

// Notices exit() before it destroys any static object that exists by now.
void WatchForExit();
// For another exit handler, which may run before that of WatchForExit().
void NoteExit();
// Whether this thread is in exit(), as far as those two know.
bool IsExiting();

// Waits for `end`. False: the process exits, and has waited for kExitWaitMax.
bool AwaitUnlessExitIsOverdue(const std::shared_future<absl::Status>& end);

}  // namespace cachalot

#endif  // IO_SERVICE_EXIT_WATCH_H_
