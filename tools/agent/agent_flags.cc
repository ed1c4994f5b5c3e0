#include "tools/agent/agent_flags.h"

#include <string>

#include "engine/types/options.h"
#include "io/telemetry/log_event.h"
#include "tools/agent/log_output.h"
#include "tools/base/flags.h"

namespace cachalot::tools {

void AddMemberFlags(CLI::App& command, AgentOptions& options) {
  AddOption(command, "--bind", "HOST:PORT", options.bind,
            "the address to listen on, TCP and UDP (required without "
            "--dev); port 0 picks a free one");
  AddOption(command, "--join", "HOST:PORT,...", options.join,
            "addresses of members; the agent's own address alone "
            "bootstraps a cluster");
  AddOption(command, "--advertise", "HOST:PORT", options.advertise,
            "the address at which other members reach this agent, if it "
            "is not --bind");
  AddOption(command, "--name", "NAME", options.name,
            "the name of this member [the address]");
  AddOption(command, "--cluster", "NAME", options.cluster,
            "the name of the cluster; agents with another name are "
            "refused [cachalot]");
  AddOption(command, "--founders", "NAME,...", options.founders,
            "the names of the agents that bootstrap the cluster "
            "together; give each the same list");
  AddOption(command, "--bootstrap-expect", "N", options.bootstrap_expect,
            "the older form of --founders: the number of founders, all of "
            "which are in --join")
      ->check(CLI::Range(0, 9));
  AddOption(command, "--key-file", "FILE", options.key_file,
            "the shared secret that authenticates and encrypts traffic "
            "between members; reloaded when it changes");
  command.add_flag(
      "--insecure", options.insecure,
      "without --key-file and --cert: do not authenticate members; "
      "anyone who reaches the port can take any lock");
  command.add_flag(
      "--bootstrap", options.bootstrap,
      "bootstrap the cluster at once; only for its very first start");
  // CLI11 2.7 would leave an optional unset for an empty value.
  command
      .add_option_function<std::string>(
          "--state-dir",
          [&options](const std::string& path) { options.state_dir = path; },
          "instead of --data-dir: keep the log in memory, so that a restart "
          "of all agents loses locks and values, and store only metadata "
          "here; empty for nothing")
      ->type_name("DIR")
      ->expected(0, 1);  // so that "--state-dir=" is an empty one
  AddOption(command, "--data-dir", "DIR", options.data_dir,
            "the directory for the Raft log "
            "[AGENT in /var/lib/cachalot/CLUSTER if root runs the agent, else "
            "in $XDG_STATE_HOME/cachalot/CLUSTER; AGENT is the name or the "
            "port]");
  AddChoice<bool>(
      command, "--fsync", options.fsync, {{"always", true}, {"none", false}},
      "always (a grant waits for the disks of a quorum) or "
      "none (after a power failure a lock may be granted twice) [always]");
  command.add_flag("--await-init", options.await_init,
                   "bootstrap no cluster from blank data directories until "
                   "`cachalot init`; --await-init=false is for throwaway "
                   "clusters [true, except for a single founder on loopback]");
  command.add_flag("--force-bootstrap", options.force_bootstrap,
                   "bootstrap a new cluster although the directory names "
                   "another, which must be permanently gone; for one start");
  AddChoice<VotePolicy>(
      command, "--vote", options.vote,
      {{"auto", VotePolicy::kAuto},
       {"never", VotePolicy::kNever},
       {"prefer", VotePolicy::kPrefer}},
      "whether this agent wants to be a voter: auto, never, or prefer (before "
      "others with the same kind of storage) [auto]");
  AddOption(command, "--zone", "NAME", options.zone,
            "the availability zone or rack of this agent; votes are spread "
            "over the zones")
      ->expected(0, 1);  // so that "--zone=" names none
  AddOption(command, "--leader-zone", "NAME", options.leader_zone,
            "the zone that should lead; give all agents the same")
      ->expected(0, 1);
  AddChoice<OnSplit>(
      command, "--on-split", options.on_split,
      {{"protect", OnSplit::kProtect},
       {"merge", OnSplit::kMerge},
       {"alarm", OnSplit::kAlarm}},
      "if a second cluster has the same name: protect (one "
      "joins the other, but none with data directories, unless it is a single "
      "unused voter), merge (either may) or alarm (only report it) [protect]");
  AddChoice<OnMajorityLoss>(
      command, "--on-majority-loss", options.on_majority_loss,
      {{"wait", OnMajorityLoss::kWait}, {"recover", OnMajorityLoss::kRecover}},
      "after a minute without a quorum: wait, or recover (a majority of "
      "--founders bootstraps a new cluster; in a partition, both may grant a "
      "lock) [wait]");
  AddOption(command, "--socket", "PATH", options.socket,
            "the local socket [PORT.sock in /run/cachalot if root runs "
            "the agent, else in /run/user/UID/cachalot or ~/.cachalot]");
  AddOption(command, "--socket-group", "GROUP", options.socket_group,
            "a group that may use the local socket, besides the agent's "
            "user and root");
  AddOption(command, "--socket-mode", "MODE", options.socket_mode,
            "0600, or 0660 with --socket-group (the default in that case)")
      ->transform([](const std::string& mode) -> std::string {
        // The last of each is what TOML's octal number arrives as.
        for (const char* const form : {"0600", "600", "0o600", "384"}) {
          if (mode == form) return "0600";
        }
        for (const char* const form : {"0660", "660", "0o660", "432"}) {
          if (mode == form) return "0660";
        }
        throw CLI::ValidationError("must be 0600 or 0660");
      });
}

void AddDevFlags(CLI::App& command, AgentOptions& options) {
  const std::string group = "Development";
  command
      .add_flag("--dev", options.dev,
                "run a cluster of one on loopback, serve "
                "the web page, and print how clients connect")
      ->group(group);
  AddOption(command, "--dev-certs", "DIR", options.dev_certs,
            "with --dev: also serve clients over TLS on port 7947 of all "
            "addresses, and write a client certificate to DIR")
      ->group(group);
}

void AddCertificateFlags(CLI::App& command, CertificateFiles& files,
                         const std::string& group) {
  for (CLI::Option* const option :
       {command.add_option("--cert", files.cert,
                           "the certificate; `cachalot cert` creates one"),
        // The first name is that of the variable: CACHALOT_KEY is a lock's key.
        command.add_option("--cert-key,--key", files.key, "its private key"),
        command.add_option("--ca", files.ca,
                           "the trusted certificate authorities"),
        command.add_option("--crl", files.crl,
                           "their certificate revocation lists")}) {
    option->type_name("FILE")->group(group);
  }
}

void AddTrustFlags(CLI::App& command, AgentOptions& options) {
  const std::string group =
      "Certificates and access (files are reloaded when they change)";
  AddCertificateFlags(command, options.certificates, group);
  AddOption(command, "--clients", "HOST:PORT", options.clients,
            "with --cert: serve clients on other machines at this address")
      ->group(group);
  AddOption(command, "--access-file", "FILE", options.access_file,
            "the access rules [root and the agent's user have all rights; "
            "other clients may acquire and read locks]")
      ->group(group);
}

void AddHttpFlags(CLI::App& command, MonitorArguments& monitor,
                  const std::string& group) {
  AddOption(command, "--http", "HOST:PORT", monitor.http,
            "serve /metrics, /healthz and /readyz, without "
            "authentication; :PORT means all addresses")
      ->group(group);
  command
      .add_flag("--page", monitor.page,
                "also serve the web page, and name keys in the metrics; every "
                "visitor then sees keys, owners and tokens")
      ->group(group);
  command
      .add_flag("--no-page", monitor.no_page,
                "serve no page, which is the default; overrides --page")
      ->group(group);
}

void AddSightFlags(CLI::App& command, AgentOptions& options) {
  const std::string group = "Monitoring";
  AddHttpFlags(command, options.monitor, group);
  AddOption(command, "--record", "DIR", options.record,
            "record the agent's latest steps in DIR, for `cachalot replay`")
      ->group(group);
  AddOption(command, "--record-size", "SIZE", options.record_bytes,
            "the disk space for --record [1GiB]")
      ->group(group);
}

// flag_names.cc lists the flags that are not named after their fields.
void AddProtocolFlags(CLI::App& command, AgentOptions& options) {
  LeaseOptions& lease = options.lease;
  ConsensusOptions& consensus = options.consensus;
  MembershipOptions& membership = options.membership;
  const std::string usual_group = command.option_defaults()->get_group();

  command.option_defaults()->group("Leases");
  AddDuration(command, "--session-ttl", lease.session_ttl,
              "the agent's own lease; a longer one survives longer partitions");
  AddDuration(command, "--request-timeout", lease.request_timeout,
              "the timeout of a renewal, release or list");
  AddDuration(command, "--leave-timeout", lease.leave_timeout,
              "when the agent leaves, the time for clients to release their "
              "locks, and again for its vote to be reassigned");
  AddOption(command, "--clock-error", "PPM", lease.rate_bound_ppm,
            "the bound on the rate error of every clock, in parts per "
            "million; the same on all members [1000]");

  command.option_defaults()->group("Elections and voters");
  AddDuration(command, "--heartbeat", consensus.heartbeat_interval,
              "the interval of the leader's heartbeats");
  AddDuration(command, "--election-timeout", consensus.election_timeout,
              "a voter starts an election after one to two times this without "
              "a leader; at least three heartbeats, and raised if round trips "
              "are long");
  AddOption(command, "--voters", "N", consensus.voters_max,
            "the maximum number of voters, which must be odd; 3 tolerate "
            "one failure, 5 two [5]");
  AddDuration(command, "--promote-after", consensus.promote_after,
              "how long a member must be up to date before it gets a vote");
  AddDuration(command, "--replace-voter-after", consensus.replace_voter_after,
              "a failed voter is replaced after this time");
  AddDuration(command, "--replace-disk-voter-after",
              consensus.replace_disk_voter_after,
              "the same for a voter that was given --data-dir, which may "
              "return with its "
              "log");
  AddDuration(command, "--birth-delay", options.birth_delay,
              "how long a founder looks for an existing cluster before it "
              "bootstraps one");
  command.add_flag("--busy-poll", options.busy_poll,
                   "under load, poll for the next request instead of sleeping: "
                   "faster with few clients, but uses most of a core");
  command.add_flag("--no-busy-poll", options.no_busy_poll,
                   "do not poll, which is the default; overrides --busy-poll");

  command.option_defaults()->group("Failure detection");
  AddDuration(command, "--probe-interval", membership.probe_interval,
              "the interval between probes");
  AddDuration(command, "--probe-timeout", membership.probe_timeout,
              "the time after which other members repeat a probe; less than "
              "half of the interval");
  AddDuration(command, "--pause-tolerance", membership.pause_tolerance,
              "how long a member may be silent before it is declared failed");
  AddDuration(command, "--forget-after", membership.reap_after,
              "how long members that have failed or left are listed");
  command.option_defaults()->group(usual_group);
}

void AddLogFlags(CLI::App& command, AgentOptions& options) {
  const std::string log = "Log, on standard output";
  AddChoice<LogLevel>(
      command, "--log-level", options.log_level,
      {{"debug", LogLevel::kDebug},
       {"info", LogLevel::kInfo},
       {"warning", LogLevel::kWarning},
       {"warn", LogLevel::kWarning},
       {"error", LogLevel::kError}},
      "debug (includes every grant), info, warning or error [info]")
      .group(log);
  AddChoice<LogFormat>(command, "--log-format", options.log_format,
                       {{"text", LogFormat::kText}, {"json", LogFormat::kJson}},
                       "text, or json for one object on each line [text]")
      .group(log);
}

}  // namespace cachalot::tools
