#include "io/os/forked_child.h"

#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <utility>

#include "io/os/socket.h"

namespace cachalot {

absl::StatusOr<ForkedChild> ForkedChild::Start(absl::FunctionRef<int()> body) {
  absl::StatusOr<std::optional<ForkedChild>> child = Fork();
  if (!child.ok()) return child.status();
  if (!child->has_value()) _exit(body());
  return **std::move(child);
}

absl::StatusOr<std::optional<ForkedChild>> ForkedChild::Fork() {
  const pid_t pid = fork();
  if (pid == 0) return std::optional<ForkedChild>();
  const std::optional<ProcessId> id = ProcessId::From(pid);
  if (!id.has_value()) return SystemError("fork", errno);
  return std::optional(ForkedChild(*id));
}

ForkedChild::ForkedChild(ProcessId id) : id_(id), owner_(getpid()) {}

ForkedChild::ForkedChild(ForkedChild&& other) noexcept
    : id_(other.id_),
      owner_(std::exchange(other.owner_, 0)),
      status_(other.status_) {}

ForkedChild& ForkedChild::operator=(ForkedChild&& other) noexcept {
  if (this == &other) return *this;
  Kill();
  id_ = other.id_;
  owner_ = std::exchange(other.owner_, 0);
  status_ = other.status_;
  return *this;
}

void ForkedChild::Signal(int signal) const {
  if (IsOwned()) id_.Signal(signal);
}

int ForkedChild::Wait() { return *Reap(0); }

std::optional<int> ForkedChild::Poll(int options) {
  return Reap(options | WNOHANG);
}

int ForkedChild::Kill() {
  Signal(SIGKILL);
  while (IsOwned()) Wait();
  return status_;
}

bool ForkedChild::IsOwned() const { return owner_ == getpid(); }

std::optional<int> ForkedChild::Reap(int options) {
  if (!IsOwned()) return status_;
  int status = 0;
  pid_t reaped = 0;
  do {
    reaped = waitpid(pid(), &status, options);
  } while (reaped < 0 && errno == EINTR);
  if (reaped == 0) return std::nullopt;
  if (WIFEXITED(status) || WIFSIGNALED(status)) {
    owner_ = 0;
    status_ = status;
  }
  return status;
}

}  // namespace cachalot
