#ifndef IO_RECIPES_FENCE_GUARD_H_
#define IO_RECIPES_FENCE_GUARD_H_

#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "engine/types/ids.h"

namespace cachalot {

// Stands before what a lock protects, and turns away whoever comes too late: a
// holder that was paused, and after whose grant there was another one
// (tools/docs/fencing.md).
//
//   FenceGuard guard("/srv/accounts/fence");
//   absl::Status saved = guard.Write(lock.token(), [&] { return Save(); });
//
// Thread-safe.
class FenceGuard {
 public:
  // For what this process has alone.
  FenceGuard() = default;
  // For what several processes write. The highest token is kept in the file
  // `path`, which is made if it is not there, and which each of them names.
  // They may run on several machines if the file system has its locks,
  // flock(2), for all of them.
  explicit FenceGuard(std::string path) : path_(std::move(path)) {}
  // Not inline: with a release build of Abseil, a program that is compiled
  // without NDEBUG may be unable to link the destructor of a Mutex.
  ~FenceGuard();

  // Calls `write`, unless somebody was here with a higher token, and returns
  // what it does. One at a time; `write` must not use the guard.
  //
  // Errors, without a call: FailedPrecondition (too late), InvalidArgument (no
  // token), DataLoss (the file has something else in it), ResourceExhausted,
  // PermissionDenied, NotFound (the directory), Internal.
  absl::Status Write(FencingToken token,
                     absl::FunctionRef<absl::Status()> write);

 private:
  absl::Status WriteInFile(FencingToken token,
                           absl::FunctionRef<absl::Status()> write)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::string path_;  // empty: there is no file
  absl::Mutex mutex_;
  // That was here or, if there is a file, that this object has made safe in it.
  FencingToken highest_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace cachalot

#endif  // IO_RECIPES_FENCE_GUARD_H_
