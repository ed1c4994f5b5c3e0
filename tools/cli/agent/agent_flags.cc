#include "tools/cli/agent/agent_flags.h"

#include <string>

#include "engine/types/options.h"
#include "io/telemetry/log_event.h"
#include "tools/base/flags.h"
#include "tools/cli/agent/log_output.h"

namespace cachalot::tools {

void AddMemberFlags(CLI::App& command, AgentOptions& options) {
  command.add_option("--bind", options.bind, "where to listen; port 0: any")
      ->required()
      ->type_name("HOST:PORT");
  command
      .add_option("--join", options.join,
                  "where members may be found; the own address alone founds a "
                  "cluster")
      ->type_name("HOST:PORT...");
  command
      .add_option("--advertise", options.advertise,
                  "where others reach this agent, if not at --bind")
      ->type_name("HOST:PORT");
  command.add_option("--name", options.name, "for people [the address]")
      ->type_name("NAME");
  command
      .add_option("--cluster", options.cluster,
                  "the cluster's name; agents of other names are refused "
                  "[cachalot]")
      ->type_name("NAME");
  command
      .add_option("--founders", options.founders,
                  "the names of the agents that found the cluster together, "
                  "the same list at each of them")
      ->delimiter(',')
      ->type_name("NAME,...");
  command
      .add_option(
          "--key-file", options.key_file,
          "the secret keys of the cluster, the same at all agents: what "
          "they say is encrypted, and nobody else is heard; read again "
          "when it changes")
      ->type_name("FILE");
  command.add_flag("--insecure", options.insecure,
                   "listen beyond this machine without --key-file: whoever "
                   "reaches the port can take every lock");
  command.add_flag("--bootstrap", options.bootstrap,
                   "this is the cluster's first start: found it at once");
  command
      .add_option("--state-dir", options.state_dir,
                  "where to keep what must not be forgotten of the cluster; "
                  "empty: nowhere [AGENT in /var/lib/cachalot/CLUSTER if root "
                  "runs the agent, else in "
                  "$XDG_STATE_HOME/cachalot/CLUSTER; AGENT is the name or the "
                  "port]")
      ->expected(0, 1)  // so that "--state-dir=" is an empty one
      ->type_name("DIR");
  command
      .add_option("--data-dir", options.data_dir,
                  "in place of --state-dir: keep the locks there, too, so that "
                  "the cluster goes on where it was when all its agents have "
                  "ended")
      ->type_name("DIR");
  AddChoice<bool>(command, "--fsync", options.fsync,
                  {{"always", true}, {"none", false}},
                  "with --data-dir: always (a grant waits for the disks of a "
                  "majority) or none (locks survive the end of all agents, but "
                  "after a loss of power they may be granted twice) [always]");
  command.add_flag("--force-bootstrap", options.force_bootstrap,
                   "the remembered cluster is gone for good: found another; "
                   "for one start, of all founders or of one agent");
  AddChoice<OnSplit>(
      command, "--on-split", options.on_split,
      {{"merge", OnSplit::kMerge}, {"alarm", OnSplit::kAlarm}},
      "if another cluster of this name is met: merge (the smaller one ends for "
      "the other) or alarm (both stay, and say so) [merge]");
  AddChoice<OnMajorityLoss>(
      command, "--on-majority-loss", options.on_majority_loss,
      {{"wait", OnMajorityLoss::kWait}, {"recover", OnMajorityLoss::kRecover}},
      "if the majority of the voters is lost for a minute: wait (for them, or "
      "for a person who types cachalot recover) or recover (most --founders, "
      "if they are there, found another cluster; if the others were only cut "
      "off, both may grant a lock) [wait]");
  command
      .add_option("--socket", options.socket,
                  "the local socket [PORT.sock in /run/cachalot if root runs "
                  "the agent, else in /run/user/UID/cachalot or ~/.cachalot]")
      ->type_name("PATH");
  command
      .add_option("--socket-group", options.socket_group,
                  "members of this group may use the local socket, besides "
                  "this user and root")
      ->type_name("GROUP");
  command
      .add_option("--socket-mode", options.socket_mode,
                  "0600, or 0660 with --socket-group, which it is by itself")
      ->check([](const std::string& mode) -> std::string {
        if (mode != "0600" && mode != "0660") return "must be 0600 or 0660";
        return "";
      })
      ->type_name("MODE");
}

void AddCertificateFlags(CLI::App& command, CertificateFiles& files,
                         const std::string& group) {
  for (CLI::Option* const option :
       {command.add_option("--cert", files.cert,
                           "the own certificate; `cachalot cert` makes a set"),
        // The first name is that of the variable: CACHALOT_KEY is a lock's key.
        command.add_option("--cert-key,--key", files.key, "its private key"),
        command.add_option("--ca", files.ca,
                           "the authorities that are trusted"),
        command.add_option("--crl", files.crl,
                           "their lists of revoked certificates")}) {
    option->type_name("FILE")->group(group);
  }
}

void AddTrustFlags(CLI::App& command, AgentOptions& options) {
  const std::string group =
      "Certificates and access (files are read again when they change)";
  AddCertificateFlags(command, options.certificates, group);
  command
      .add_option("--clients", options.clients,
                  "with --cert: serve programs on other machines here")
      ->type_name("HOST:PORT")
      ->group(group);
  command
      .add_option("--access-file", options.access_file,
                  "who may do what [users of this machine everything; other "
                  "machines take and read locks]")
      ->type_name("FILE")
      ->group(group);
}

void AddHttpFlags(CLI::App& command, MonitorArguments& monitor,
                  const std::string& group) {
  command
      .add_option("--http", monitor.http,
                  "serve /metrics, /healthz, /readyz and a web page here, "
                  "without a password; :PORT is all addresses")
      ->type_name("HOST:PORT")
      ->group(group);
  command
      .add_flag("--no-page", monitor.no_page,
                "leave out the page, which shows keys and owners")
      ->group(group);
}

void AddSightFlags(CLI::App& command, AgentOptions& options) {
  const std::string group = "What happens, and what happened";
  AddHttpFlags(command, options.monitor, group);
  command
      .add_option("--record", options.record,
                  "keep this agent's latest steps there, for `cachalot replay`")
      ->type_name("DIR")
      ->group(group);
  command
      .add_option("--record-size", options.record_bytes,
                  "how much they take on the disk [1GiB]")
      ->transform(CLI::AsSizeValue(/*kb_is_1000=*/true).description(""))
      ->type_name("SIZE")
      ->group(group);
}

// Each flag is in the list of flag_names.cc too.
void AddProtocolFlags(CLI::App& command, AgentOptions& options) {
  LeaseOptions& lease = options.lease;
  ConsensusOptions& consensus = options.consensus;
  MembershipOptions& membership = options.membership;

  const std::string leases = "Leases";
  AddDuration(command, "--session-ttl", lease.session_ttl,
              "locks of an agent that dies are free after this")
      ->group(leases);
  AddDuration(command, "--request-timeout", lease.request_timeout,
              "a renewal, release or list without an answer ends after this")
      ->group(leases);
  AddDuration(command, "--leave-timeout", lease.leave_timeout,
              "leaving takes no longer than this")
      ->group(leases);
  command
      .add_option("--clock-error", lease.rate_bound_ppm,
                  "no clock is faster or slower than this, in parts per "
                  "million; the same in all members [1000]")
      ->check([](const std::string& text) {
        return std::string(text.empty() ? "is empty" : "");
      })
      ->type_name("PPM")
      ->group(leases);

  const std::string elections = "Elections and voters";
  AddDuration(command, "--heartbeat", consensus.heartbeat_interval,
              "the leader speaks to each follower at least this often")
      ->group(elections);
  AddDuration(command, "--election-timeout", consensus.election_timeout,
              "a voter that hears no leader for one to two times this asks for "
              "votes; at least three heartbeats")
      ->group(elections);
  command
      .add_option("--voters", consensus.voters_max,
                  "at most so many members vote, an odd number: 5 survive two "
                  "deaths at once, 3 one [5]")
      ->type_name("N")
      ->group(elections);
  AddDuration(command, "--promote-after", consensus.promote_after,
              "a member must have kept up for so long before it votes")
      ->group(elections);
  AddDuration(command, "--replace-voter-after", consensus.replace_voter_after,
              "a voter that failed is replaced after this")
      ->group(elections);
  AddDuration(command, "--replace-disk-voter-after",
              consensus.replace_disk_voter_after,
              "the same with --data-dir: it may come back with its log")
      ->group(elections);
  AddDuration(command, "--birth-delay", options.birth_delay,
              "a founder listens for other clusters for so long")
      ->group(elections);

  const std::string failures = "Finding the dead";
  AddDuration(command, "--probe-interval", membership.probe_interval,
              "one member is probed each interval")
      ->group(failures);
  AddDuration(command, "--probe-timeout", membership.probe_timeout,
              "a probed member has so long to answer before others probe it; "
              "less than half of the interval")
      ->group(failures);
  AddDuration(command, "--pause-tolerance", membership.pause_tolerance,
              "a member may be silent for so long without being called failed")
      ->group(failures);
  AddDuration(command, "--forget-after", membership.reap_after,
              "failed and left members are remembered for so long")
      ->group(failures);
}

void AddLogFlags(CLI::App& command, AgentOptions& options) {
  const std::string log = "Log, on standard output";
  AddChoice<LogLevel>(
      command, "--log-level", options.log_level,
      {{"debug", LogLevel::kDebug},
       {"info", LogLevel::kInfo},
       {"warning", LogLevel::kWarning},
       {"error", LogLevel::kError}},
      "how much is told: debug (also grants, waits and decisions), info, "
      "warning or error [info]")
      .group(log);
  AddChoice<LogFormat>(command, "--log-format", options.log_format,
                       {{"text", LogFormat::kText}, {"json", LogFormat::kJson}},
                       "text, or json: one object a line [text]")
      .group(log);
}

}  // namespace cachalot::tools
