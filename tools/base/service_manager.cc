#include "tools/base/service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "absl/strings/numbers.h"
#include "io/os/socket.h"

namespace cachalot::tools {
namespace {

absl::string_view Read(const char* variable) {
  const char* const value = std::getenv(variable);
  return value == nullptr ? "" : value;
}

}  // namespace

ServiceManager ServiceManager::FromEnvironment() {
  ServiceManager manager;
  const absl::string_view socket = Read("NOTIFY_SOCKET");
  const bool is_path =
      !socket.empty() && (socket[0] == '/' || socket[0] == '@');
  // One byte is for the end.
  if (!is_path || socket.size() >= sizeof(sockaddr_un::sun_path)) {
    return manager;
  }
  manager.socket_ = std::string(socket);
  // It may be meant for the process that started us.
  const absl::string_view pid = Read("WATCHDOG_PID");
  int64_t wanted_pid = getpid();
  int64_t microseconds = 0;
  if (!pid.empty() && !absl::SimpleAtoi(pid, &wanted_pid)) return manager;
  const bool is_watched =
      wanted_pid == getpid() &&
      absl::SimpleAtoi(Read("WATCHDOG_USEC"), &microseconds) &&
      microseconds > 0;
  if (is_watched) manager.watchdog_ = absl::Microseconds(microseconds);
  return manager;
}

void ServiceManager::Tell(absl::string_view news) const {
  if (socket_.empty()) return;
  const FileDescriptor fd(
      socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  sockaddr_un to = {.sun_family = AF_UNIX, .sun_path = {}};
  socket_.copy(to.sun_path, sizeof(to.sun_path) - 1);
  // '@': a name that is in no file system.
  if (socket_[0] == '@') to.sun_path[0] = '\0';
  const auto length =
      static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket_.size());
  [[maybe_unused]] const ssize_t ignored =
      sendto(fd.get(), news.data(), news.size(), MSG_NOSIGNAL,
             reinterpret_cast<const sockaddr*>(&to), length);
}

}  // namespace cachalot::tools
