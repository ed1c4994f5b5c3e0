#include "tests/e2e/own_network.h"

#include <errno.h>
#include <sched.h>
#include <unistd.h>

#include <fstream>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "tools/base/child_process.h"

namespace cachalot::tools {
namespace {

template <typename... Parts>
void Ip(const Parts&... parts) {
  const std::string command = absl::StrCat("/bin/ip ", parts...);
  const CommandResult result =
      RunCommand(absl::StrSplit(command, ' '), absl::Now() + absl::Seconds(30))
          .value();
  CHECK(result.exit_status.ok()) << command << ": " << result.output;
}

}  // namespace

std::string AgentHost(int agent) { return absl::StrCat("10.7.0.", agent + 1); }

void EnterOwnNetwork(int agents) {
  if (unshare(CLONE_NEWNET) != 0) {
    const std::string user = absl::StrCat("0 ", geteuid(), " 1");
    const std::string group = absl::StrCat("0 ", getegid(), " 1");
    CHECK(unshare(CLONE_NEWUSER | CLONE_NEWNET) == 0)
        << "this machine allows no network namespace: errno " << errno;
    std::ofstream("/proc/self/setgroups") << "deny";
    std::ofstream("/proc/self/uid_map") << user;
    std::ofstream("/proc/self/gid_map") << group;
  }
  Ip("link set lo up");
  Ip("address add ", kClientHost, " dev lo");
  for (int i = 0; i < agents; ++i) {
    Ip("address add ", AgentHost(i), " dev lo");
    // Agents bind their sources; whoever does not is a client.
    Ip("route replace table local local ", AgentHost(i), " dev lo src ",
       kClientHost);
  }
  // Table 7 leads into a cable at whose end nobody listens.
  Ip("link add void type veth peer name nobody");
  Ip("link set nobody up");
  Ip("link set void arp off up");
  Ip("route add table 7 default dev void");
  // Rules that cut must come before the one for local addresses.
  Ip("rule add pref 100 lookup local");
  Ip("rule del pref 0");
}

void CutWay(const std::string& from, const std::string& to) {
  Ip("rule add pref 10 from ", from, " to ", to, " lookup 7");
}

void MendAllWays() { Ip("rule flush table 7"); }

}  // namespace cachalot::tools
