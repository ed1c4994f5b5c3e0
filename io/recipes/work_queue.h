#ifndef IO_RECIPES_WORK_QUEUE_H_
#define IO_RECIPES_WORK_QUEUE_H_

#include <stop_token>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "io/api/coordinator.h"
#include "io/api/held_lock.h"
#include "io/api/text_view.h"
#include "io/api/time_span.h"

namespace cachalot {

// Items of work, each of which one worker has at a time. An item is the lock
// "queue/NAME/ID" with a value that stays. If its worker dies or lets go of it,
// another one gets it: each is done at least once. Thread-safe.
//
//   absl::StatusOr<HeldLock> item = queue.Claim();
//   if (item.ok() && Send(item->value()).ok()) WorkQueue::Finish(*item);
class WorkQueue {
 public:
  // `coordinator` is not owned and outlives the queue. `ttl`: how soon another
  // worker gets the item of one that died.
  WorkQueue(Coordinator* coordinator, TextView name,
            TimeSpan ttl = absl::Seconds(15));

  // `work` has 1 to 4096 bytes. After Unknown, put it again under the same id.
  // Errors: AlreadyExists (the queue has that id), InvalidArgument, those of
  // Coordinator::Lock() and HeldLock::SetValue().
  absl::Status Put(TextView id, TextView work);
  // Takes the free item with the lowest id, and waits if there is none. Its
  // lock is kept renewed, and SetValue() on it replaces the work that the next
  // worker would get. Errors: DeadlineExceeded, Cancelled,
  // ResourceExhausted, FailedPrecondition or Unknown (closed).
  absl::StatusOr<HeldLock> Claim(TimeSpan wait = absl::InfiniteDuration(),
                                 std::stop_token stop = {});
  // Removes the item, and releases it. Errors: those of HeldLock::SetValue().
  static absl::Status Finish(HeldLock& item);

 private:
  Coordinator* const coordinator_;
  const std::string prefix_;
  const absl::Duration ttl_;
};

}  // namespace cachalot

#endif  // IO_RECIPES_WORK_QUEUE_H_
