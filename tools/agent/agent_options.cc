#include "tools/agent/agent_options.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "io/discovery/host_port.h"
#include "io/discovery/seeds.h"
#include "tools/agent/flag_names.h"

namespace cachalot::tools {
namespace {

absl::Status CheckSocketMode(const AgentOptions& options) {
  if (options.socket_mode.empty() ||
      (options.socket_mode == "0660") == !options.socket_group.empty()) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "--socket-mode 0660 and --socket-group GROUP must be used together; they "
      "give that group access to the local socket");
}

absl::Status CheckRanges(const AgentOptions& options) {
  absl::Status status = Validate(
      NodeOptions{.name = options.name,
                  .cluster = options.cluster,
                  .address = Address::V4(127, 0, 0, 1, 1),  // any will do
                  .founders = options.founders,
                  .vote = options.vote,
                  .birth_delay = options.birth_delay,
                  .membership = options.membership,
                  .consensus = options.consensus,
                  .lease = options.lease,
                  .zone = options.zone,
                  .leader_zone = options.leader_zone});
  if (!absl::StartsWith(status.message(), "consensus.election_timeout")) {
    return status;
  }
  return absl::InvalidArgumentError(absl::StrCat(
      status.message(), ", and at least three times heartbeat_interval"));
}

absl::Status CheckClients(const AgentOptions& options) {
  if (options.clients.empty() || !options.certificates.empty() ||
      (options.dev && !options.dev_certs.empty())) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "--clients needs certificates (--cert, --key, --ca)");
}

// What the library would refuse too, in the words of the command line.
absl::Status RequireSeeds(const AgentOptions& options) {
  const bool is_own_seed =
      options.join.size() == 1 && options.join[0] == options.bind;
  const bool founds = options.founders.empty() ||
                      (options.name.empty() && !options.certificates.empty()) ||
                      std::ranges::contains(options.founders, options.name);
  if (is_own_seed && !founds) {
    return absl::InvalidArgumentError(
        "--founders does not include this agent's --name, and --join lists "
        "only this agent: add another member to --join");
  }
  if (!options.join.empty() || options.bootstrap_expect > 0 ||
      options.bootstrap || options.force_bootstrap ||
      !options.founders.empty()) {
    return absl::OkStatus();
  }
  // The advice below repeats the address.
  if (const absl::Status bind = ParseHostPort(options.bind).status();
      !bind.ok()) {
    return absl::InvalidArgumentError(absl::StrCat("--bind ", bind.message()));
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "no seeds: pass --join HOST:PORT with the address of a member, or "
      "bootstrap a new cluster with this agent's own address: --join ",
      options.bind));
}

absl::Status RequireDataDirectory(const AgentOptions& options) {
  if (!options.await_init || !options.data_dir.empty() ||
      !options.state_dir.has_value()) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "--await-init excludes --state-dir, because a cluster in memory must "
      "bootstrap again by itself: omit one of them");
}

absl::Status RequireSocket(const AgentOptions& options) {
  if (!options.socket.empty() || PortOf(options.bind) != 0) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "--bind with port 0 requires --socket PATH, because the default socket "
      "is named after the port");
}

}  // namespace

absl::Status CheckValues(const AgentOptions& options) {
  absl::Status status = CheckRanges(options);
  status.Update(CheckSocketMode(options));
  status.Update(CheckClients(options));
  return InAgentTerms(status, options);
}

absl::Status CheckAddresses(const AgentOptions& options) {
  absl::Status status = ParseSeeds(options.join).status();
  for (const auto& [flag, address] :
       {std::pair("--bind ", options.bind),
        std::pair("--advertise ", options.advertise),
        std::pair("--clients ", options.clients),
        std::pair("--http ", options.monitor.http)}) {
    const absl::Status parsed = ParseHostPort(address).status();
    if (address.empty() || parsed.ok()) continue;
    status.Update(
        absl::InvalidArgumentError(absl::StrCat(flag, parsed.message())));
  }
  return InAgentTerms(status, options);
}

absl::Status CheckComplete(const AgentOptions& options) {
  absl::Status status = InAgentTerms(RequireSeeds(options), options);
  status.Update(InAgentTerms(RequireDataDirectory(options), options));
  status.Update(CheckValues(options));
  status.Update(RequireSocket(options));
  return status;
}

absl::Status InAgentTerms(const absl::Status& status,
                          const AgentOptions& options) {
  return absl::Status(
      status.code(), NameOrigins(NameFlags(status.message()), options.origins));
}

std::optional<uint16_t> PortOf(const std::string& bind) {
  uint32_t port = 0;
  const size_t colon = bind.rfind(':');
  const bool is_port = colon != std::string::npos &&
                       absl::SimpleAtoi(bind.substr(colon + 1), &port) &&
                       port <= 65535;
  if (!is_port) return std::nullopt;
  return static_cast<uint16_t>(port);
}

CoordinatorOptions ToCoordinatorOptions(const AgentOptions& options) {
  CoordinatorOptions result;
  result.bind = options.bind;
  result.advertise = options.advertise;
  result.seeds = options.join;
  result.name = options.name;
  result.cluster = options.cluster;
  result.founders = options.founders;
  result.bootstrap = options.bootstrap;
  result.state_dir = options.state_dir.value_or("");
  result.data_dir = options.data_dir;
  result.key_file = options.key_file;
  result.certificates = options.certificates;
  result.clients = options.clients;
  result.access_file = options.access_file;
  result.record_dir = options.record;
  result.record_bytes = options.record_bytes;
  result.fsync = options.fsync;
  result.busy_poll = options.busy_poll && !options.no_busy_poll;
  result.force_bootstrap = options.force_bootstrap;
  if (options.given.contains("await-init"))
    result.await_init = options.await_init;
  result.insecure = options.insecure;
  result.in_memory = options.state_dir == "" && options.data_dir.empty();
  result.bootstrap_expect = options.bootstrap_expect;
  result.is_agent = true;
  result.vote = options.vote;
  result.zone = options.zone;
  result.leader_zone = options.leader_zone;
  result.on_split = options.on_split;
  result.on_majority_loss = options.on_majority_loss;
  result.local_socket = options.socket;
  result.local_socket_group = options.socket_group;
  result.birth_delay = options.birth_delay;
  result.membership = options.membership;
  result.consensus = options.consensus;
  result.lease = options.lease;
  result.log_level = options.log_level;
  return result;
}

}  // namespace cachalot::tools
