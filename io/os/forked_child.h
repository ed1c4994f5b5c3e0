#ifndef IO_OS_FORKED_CHILD_H_
#define IO_OS_FORKED_CHILD_H_

#include <sys/types.h>

#include <optional>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "io/os/process_id.h"

namespace cachalot {

// Owns a child process, and kills and reaps it when it is destroyed.
//
// An object exists only if the fork has succeeded. It sends no signal once the
// child has been reaped or detached, after a move, or in another process that
// inherited it.
//
// A status is that of waitpid(2). It is 0 if the kernel has discarded it
// because SIGCHLD is ignored.
class ForkedChild {
 public:
  // The child runs `body`, and passes the result to _exit(2).
  // Errors: those of SystemError().
  static absl::StatusOr<ForkedChild> Start(absl::FunctionRef<int()> body);
  // Returns in both processes, and without a value in the child.
  // Errors: those of SystemError().
  static absl::StatusOr<std::optional<ForkedChild>> Fork();

  ForkedChild(ForkedChild&& other) noexcept;
  ForkedChild& operator=(ForkedChild&& other) noexcept;
  ~ForkedChild() { Kill(); }

  pid_t pid() const { return id_.number(); }

  void Signal(int signal) const;
  // Blocks until the child has ended or, if it is traced, stopped.
  int Wait();
  // Nothing if the child is running. `options` are those of waitpid(2).
  std::optional<int> Poll(int options = 0);
  // Sends SIGKILL, and waits for the end.
  int Kill();
  // Lets the child outlive this object.
  void Detach() { owner_ = 0; }

 private:
  explicit ForkedChild(ProcessId id);

  bool IsOwned() const;
  std::optional<int> Reap(int options);

  ProcessId id_;
  pid_t owner_;  // the process that may signal the child; 0: none
  int status_ = 0;
};

}  // namespace cachalot

#endif  // IO_OS_FORKED_CHILD_H_
