#ifndef TOOLS_AGENT_AGENT_OPTIONS_H_
#define TOOLS_AGENT_AGENT_OPTIONS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "engine/types/options.h"
#include "io/api/coordinator.h"
#include "io/telemetry/log_event.h"
#include "tools/agent/log_output.h"
#include "tools/cli/commands/monitor_command.h"

namespace cachalot::tools {

// `cachalot agent`: a member of a cluster as a process of its own, for programs
// that do not link the library.
struct AgentOptions {
  bool dev = false;
  std::string dev_certs;  // with `dev`; empty: no remote clients
  std::string bind;
  std::vector<std::string> join;
  std::string advertise;  // empty: see CoordinatorOptions
  std::string name;
  std::string cluster = kDefaultCluster;
  std::vector<std::string> founders;
  bool bootstrap = false;
  std::optional<int> bootstrap_expect;
  // Without either, the default data directory.
  std::optional<std::string> state_dir;  // empty: nothing is stored
  std::string data_dir;
  std::string key_file;  // empty: none
  CertificateFiles certificates;
  std::string clients;      // empty: none
  std::string access_file;  // empty: none
  std::string record;       // empty: none
  uint64_t record_bytes = CoordinatorOptions().record_bytes;
  MonitorArguments monitor;  // without `http`: none
  bool insecure = false;
  bool fsync = true;
  bool busy_poll = false;
  bool no_busy_poll = false;  // overrides `busy_poll`
  bool force_bootstrap = false;
  bool await_init = false;  // counts only if it is in `given`
  std::string zone;
  std::string leader_zone;
  VotePolicy vote = VotePolicy::kAuto;
  OnSplit on_split = OnSplit::kProtect;
  OnMajorityLoss on_majority_loss = OnMajorityLoss::kWait;
  absl::Duration birth_delay = CoordinatorOptions().birth_delay;
  MembershipOptions membership;
  ConsensusOptions consensus;
  LeaseOptions lease;
  std::string socket;        // empty: LocalSocketPlaces::Prepare() of the port
  std::string socket_group;  // empty: none
  std::string socket_mode;   // "0600", "0660"; empty: as the group has it
  LogLevel log_level = LogLevel::kInfo;
  LogFormat log_format = LogFormat::kText;
  // What was given for each option, by its name.
  std::map<std::string, std::vector<std::string>> given;
  // ConfigFile::Origins().
  std::map<std::string, std::string> origins;
};

// Whether the values are within their ranges, and fit each other. It looks at
// no file and no address, and does not ask whether enough is given for a start.
// Errors: InvalidArgument, which names the flags and where they were given.
absl::Status CheckValues(const AgentOptions& options);
// Whether the addresses are well-formed. No name is looked up.
absl::Status CheckAddresses(const AgentOptions& options);
// CheckValues(), and whether enough is given for a start.
absl::Status CheckComplete(const AgentOptions& options);

// With the names of flags, and with the places where they were given.
absl::Status InAgentTerms(const absl::Status& status,
                          const AgentOptions& options);

// Nothing if there is none: that is for the library to refuse.
std::optional<uint16_t> PortOf(const std::string& bind);

// Without the default socket.
CoordinatorOptions ToCoordinatorOptions(const AgentOptions& options);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_AGENT_OPTIONS_H_
