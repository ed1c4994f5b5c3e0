#include "tools/dev/benchmark/delayed_loopback.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <chrono>
#include <deque>
#include <fstream>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "io/os/socket.h"
#include "tools/base/child_process.h"

namespace cachalot::tools {
namespace {

// Packets that this network sends go to the device. Those that come back from
// it skip that rule, and are delivered.
constexpr char kRouteThroughDevice[] = R"(
  PATH="$PATH:/usr/sbin:/sbin"
  for option in route_localnet=1 accept_local=1 rp_filter=0; do
    for device in all delay; do
      echo "${option#*=}" >"/proc/sys/net/ipv4/conf/$device/${option%=*}"
    done
  done
  ip link set lo up
  ip link set delay up mtu 65535 txqueuelen 10000
  ip route add 127.0.0.1 dev delay src 127.0.0.1 table 1
  ip rule add pref 1 iif lo lookup 1
  ip rule add pref 2 lookup local
  ip rule del pref 0
)";

absl::Status EnterOwnNetwork() {
  if (unshare(CLONE_NEWNET) == 0) return absl::OkStatus();
  const uid_t user = getuid();
  const gid_t group = getgid();
  if (unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0)
    return SystemError("cannot create a network namespace", errno);
  std::ofstream("/proc/self/setgroups") << "deny";
  std::ofstream("/proc/self/uid_map") << absl::StrCat("0 ", user, " 1");
  std::ofstream("/proc/self/gid_map") << absl::StrCat("0 ", group, " 1");
  return absl::OkStatus();
}

void ReturnPackets(const std::stop_token& stop, int device,
                   absl::Duration delay) {
  using Clock = std::chrono::steady_clock;
  constexpr absl::Duration kStopCheckInterval = absl::Milliseconds(50);
  // The default would add 50 us to each packet.
  prctl(PR_SET_TIMERSLACK, 1);
  std::deque<std::pair<Clock::time_point, std::string>> packets;
  std::string buffer(size_t{1} << 16, '\0');
  while (!stop.stop_requested()) {
    const Clock::time_point now = Clock::now();
    for (; !packets.empty() && packets.front().first <= now;
         packets.pop_front()) {
      const std::string& packet = packets.front().second;
      // A failure loses the packet, as a network may.
      if (write(device, packet.data(), packet.size()) < 0) continue;
    }
    const timespec wait = absl::ToTimespec(
        packets.empty() ? kStopCheckInterval
                        : absl::FromChrono(packets.front().first - now));
    pollfd readable = {.fd = device, .events = POLLIN};
    if (ppoll(&readable, 1, &wait, nullptr) <= 0) continue;
    const ssize_t size = read(device, buffer.data(), buffer.size());
    if (size <= 0) continue;
    packets.emplace_back(Clock::now() + absl::ToChronoNanoseconds(delay),
                         buffer.substr(0, static_cast<size_t>(size)));
  }
}

}  // namespace

absl::StatusOr<std::jthread> DelayLoopback(absl::Duration round_trip) {
  if (absl::Status entered = EnterOwnNetwork(); !entered.ok()) return entered;
  FileDescriptor device(open("/dev/net/tun", O_RDWR | O_CLOEXEC));
  ifreq request = {};
  absl::string_view("delay").copy(request.ifr_name, IFNAMSIZ);
  request.ifr_flags = IFF_TUN | IFF_NO_PI;
  if (!device.is_open() || ioctl(device.get(), TUNSETIFF, &request) != 0)
    return SystemError("/dev/net/tun", errno);
  const absl::StatusOr<CommandResult> routed = RunCommand(
      {"/bin/sh", "-ec", kRouteThroughDevice}, absl::Now() + absl::Minutes(1));
  if (!routed.ok()) return routed.status();
  if (!routed->exit_status.ok()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "cannot set up the delay; install iproute2\n", routed->output));
  }
  return std::jthread(
      [device = std::move(device), round_trip](const std::stop_token& stop) {
        ReturnPackets(stop, device.get(), round_trip / 2);
      });
}

}  // namespace cachalot::tools
