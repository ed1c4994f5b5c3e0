#ifndef IO_RECIPES_LOCK_SET_H_
#define IO_RECIPES_LOCK_SET_H_

#include <functional>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "io/api/coordinator.h"
#include "io/api/coordinator_options.h"
#include "io/api/held_lock.h"
#include "io/api/text_view.h"
#include "io/api/time_span.h"

namespace cachalot {

// The locks of one caller, by key. The destructor releases those that remain.
//
//   LockSet locks(coordinator.get());
//   if (locks.Lock("example-key", 30s).ok()) {
//     Work();
//     absl::Status released = locks.Release("example-key");
//   }
//
// Like a container, it is not thread-safe. Give each thread or task its own
// set, so that none can renew or release the lock of another.
class LockSet {
 public:
  // `coordinator` is not owned, and outlives the calls of Lock().
  explicit LockSet(Coordinator* coordinator) : coordinator_(coordinator) {}

  // Waits for `key`, and holds it for `ttl` or until Release().
  // Errors: those of Coordinator::Lock(); FailedPrecondition (this set holds
  // `key` already).
  absl::Status Lock(TextView key, TimeSpan ttl, LockOptions options = {});
  // Extends the lease to `ttl` from now.
  // Errors: those of HeldLock::Renew(); FailedPrecondition (not locked).
  absl::Status Renew(TextView key, TimeSpan ttl);
  // Errors: those of HeldLock::Release(); FailedPrecondition (not locked, or
  // lost before this call).
  absl::Status Release(TextView key);

  // The lock, for its token(), remaining() and value; it may be lost. Null if
  // `key` is not locked. Valid until the next Lock() or Release() of `key`.
  HeldLock* Find(TextView key);

 private:
  Coordinator* coordinator_;
  std::map<std::string, HeldLock, std::less<>> locks_;
};

}  // namespace cachalot

#endif  // IO_RECIPES_LOCK_SET_H_
