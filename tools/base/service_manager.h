#ifndef TOOLS_BASE_SERVICE_MANAGER_H_
#define TOOLS_BASE_SERVICE_MANAGER_H_

#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace cachalot::tools {

// Whoever started this process and wants to know how it is, as systemd does of
// a service with Type=notify. The protocol is that of sd_notify(3). That
// function waits while the manager's queue is full, and the member's own thread
// calls Tell(): so libsystemd is not used. Says nothing if nobody asked.
//
// Thread-safe once it is created.
class ServiceManager {
 public:
  // Reads NOTIFY_SOCKET and WATCHDOG_USEC.
  static ServiceManager FromEnvironment();

  // `news`: lines such as "READY=1" or "STATUS=...". Never waits; what cannot
  // be said is lost.
  void Tell(absl::string_view news) const;
  // "WATCHDOG=1" is expected at least this often; infinite: never.
  absl::Duration watchdog() const { return watchdog_; }

 private:
  std::string socket_;  // empty: nobody listens
  absl::Duration watchdog_ = absl::InfiniteDuration();
};

}  // namespace cachalot::tools

#endif  // TOOLS_BASE_SERVICE_MANAGER_H_
