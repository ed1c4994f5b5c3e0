#include "tools/cli/agent/agent.h"

#include <poll.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <iterator>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/time.h"
#include "io/api/coordinator.h"
#include "io/discovery/endpoints.h"
#include "io/discovery/host_port.h"
#include "io/discovery/seeds.h"
#include "io/disk/state_dir.h"
#include "io/local/access_rules.h"
#include "io/local/path.h"
#include "io/os/escape.h"
#include "io/os/socket.h"
#include "io/os/wait_deadline.h"
#include "io/record/step_recorder.h"
#include "io/telemetry/log.h"
#include "io/telemetry/log_event.h"
#include "tools/base/interrupt.h"
#include "tools/base/output.h"
#include "tools/base/service_manager.h"
#include "tools/cli/agent/dev_agent.h"
#include "tools/cli/agent/flag_names.h"
#include "tools/cli/agent/monitor_child.h"
#include "tools/cli/agent/state_place.h"
#include "tools/cli/commands/security_commands.h"
#include "tools/http/http_codec.h"

namespace cachalot::tools {

namespace {

constexpr char kCommand[] = "cachalot agent";

// How long the last lines may take, should nobody read them.
constexpr absl::Duration LogPatience() { return absl::Seconds(1); }

// Tells the thread that waits for signals that the node has left, or is to end
// without leaving.
class EndSignal {
 public:
  EndSignal() : fd_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

  bool is_open() const { return fd_.is_open(); }
  // `status`: how it ended, if it is the first.
  void Raise(const absl::Status& status = absl::OkStatus()) {
    {
      const std::lock_guard lock(mutex_);
      if (!status_.has_value()) status_ = status;
    }
    const uint64_t one = 1;
    // It fails only if it was raised before, often.
    [[maybe_unused]] const ssize_t ignored =
        write(fd_.get(), &one, sizeof(one));
  }
  // Readable once it was raised.
  int fd() const { return fd_.get(); }
  // Whatever else comes.
  absl::Status Await() {
    pollfd wanted = {.fd = fd_.get(), .events = POLLIN, .revents = 0};
    while (poll(&wanted, 1, -1) < 1) {
    }
    const std::lock_guard lock(mutex_);
    return status_.value_or(absl::OkStatus());
  }

 private:
  const FileDescriptor fd_;
  std::mutex mutex_;
  std::optional<absl::Status> status_;
};

// Nothing if there is none: that is for the library to refuse.
std::optional<uint16_t> PortOf(const std::string& bind) {
  uint32_t port = 0;
  const size_t colon = bind.rfind(':');
  const bool is_port = colon != std::string::npos &&
                       absl::SimpleAtoi(bind.substr(colon + 1), &port) &&
                       port <= 65535;
  if (!is_port) return std::nullopt;
  return static_cast<uint16_t>(port);
}

// Where the agent keeps what it remembers; empty: nowhere. A place that nobody
// named but this program is not worth refusing to start for.
std::string StateDirectory(const AgentOptions& options) {
  if (options.state_dir.has_value()) return *options.state_dir;
  if (!options.data_dir.empty()) return "";
  const std::string place = StatePlaces::OfThisUser().DirectoryOf(
      options.cluster, options.name, PortOf(options.bind).value_or(0));
  if (place.empty()) return "";
  const absl::Status made = StateDir::MakeDirectory(place);
  if (made.ok()) return place;
  absl::FPrintF(stderr,
                "%s: no cluster metadata will be stored: %s (--state-dir)\n",
                kCommand, made.message());
  return "";
}

// Where programs on this machine will look for the agent.
absl::StatusOr<std::string> SocketPath(const AgentOptions& options) {
  if (!options.socket.empty()) return options.socket;
  const std::optional<uint16_t> port = PortOf(options.bind);
  if (port == 0) {
    return absl::InvalidArgumentError(
        "--bind with port 0 requires --socket PATH, because the default socket "
        "is named after the port");
  }
  return LocalSocketPlaces::OfThisUser().Prepare(port.value_or(0));
}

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
  const absl::Status status = Validate(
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

// With the names of flags, and with the places where they were given.
absl::Status Explain(const absl::Status& status, const AgentOptions& options) {
  return absl::Status(
      status.code(), NameOrigins(NameFlags(status.message()), options.origins));
}

bool HasKeys(const AgentOptions& options) {
  return !options.key_file.empty() || !options.certificates.empty();
}

// Who joins a cluster can take every lock, and grant it twice.
absl::Status RequireKeys(const AgentOptions& options) {
  if (HasKeys(options) || options.insecure) return absl::OkStatus();
  const absl::StatusOr<BindAddress> bind = ResolveBind(options.bind);
  // What is wrong with it is for the library to say.
  if (!bind.ok() || bind->address.IsLoopback()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "anyone who can reach ", options.bind,
      " could join the cluster and take its locks: give all agents the same "
      "--key-file (see `cachalot key`) or each a --cert, or pass --insecure if "
      "only members can reach this network"));
}

// What the library would refuse too, in the words of the command line.
absl::Status RequireSeeds(const AgentOptions& options) {
  const bool is_own_seed =
      options.join.size() == 1 && options.join[0] == options.bind;
  const bool founds = options.founders.empty() ||
                      (options.name.empty() && !options.certificates.empty()) ||
                      absl::c_linear_search(options.founders, options.name);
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
  return absl::InvalidArgumentError(absl::StrCat(
      "no seeds: pass --join HOST:PORT with the address of a member, or "
      "bootstrap a new cluster with this agent's own address: --join ",
      options.bind));
}

CoordinatorOptions ToCoordinatorOptions(const AgentOptions& options,
                                        const std::string& socket) {
  CoordinatorOptions result;
  result.bind = options.bind;
  result.advertise = options.advertise;
  result.seeds = options.join;
  result.name = options.name;
  result.cluster = options.cluster;
  result.founders = options.founders;
  result.bootstrap = options.bootstrap;
  result.state_dir = StateDirectory(options);
  result.data_dir = options.data_dir;
  result.key_file = options.key_file;
  result.certificates = options.certificates;
  result.clients = options.clients;
  result.access_file = options.access_file;
  result.record_dir = options.record;
  result.record_bytes = options.record_bytes;
  result.fsync = options.fsync;
  result.busy_poll = !options.no_busy_poll;
  result.force_bootstrap = options.force_bootstrap;
  result.bootstrap_expect = options.bootstrap_expect;
  result.is_agent = true;
  result.vote = options.vote;
  result.zone = options.zone;
  result.leader_zone = options.leader_zone;
  result.on_split = options.on_split;
  result.on_majority_loss = options.on_majority_loss;
  result.local_socket = socket;
  result.local_socket_group = options.socket_group;
  result.birth_delay = options.birth_delay;
  result.membership = options.membership;
  result.consensus = options.consensus;
  result.lease = options.lease;
  result.log_level = options.log_level;
  return result;
}

absl::StatusOr<std::unique_ptr<Logger>> OpenLog(const AgentOptions& options) {
  const LogFormat format =
      options.log_format == LogFormat::kText && IsJournal(STDOUT_FILENO)
          ? LogFormat::kJournal
          : options.log_format;
  return Logger::Create(
      options.log_level,
      [output = std::make_shared<LogOutput>(STDOUT_FILENO, format,
                                            absl::LocalTimeZone())](
          const LogRecord& record) { output->Write(record); });
}

// The usual 1024 are for programs with select(2), and leave room for 96
// clients.
void RaiseDescriptorLimit() {
  rlimit limit = {};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

// What the agent does beside its member.
struct Chores {
  const AgentOptions& options;
  const RereadOptions& reread;
  Logger& log;
  const DevFiles& dev_files;
  std::optional<MonitorChild> monitor;
};

// After SIGHUP.
void Reload(Coordinator& coordinator, const Chores& chores) {
  const auto ignore = [&chores](absl::string_view why) {
    LogTo(&chores.log, LogEvent::kConfigIgnored,
          [&] { return WithReason("", why); });
  };
  // It tells the log itself.
  coordinator.ReloadKeys().IgnoreError();
  if (!chores.options.given.contains("config")) return;
  const absl::StatusOr<AgentOptions> read = chores.reread();
  if (!read.ok()) {
    return ignore(absl::StrCat("configuration not reloaded: ",
                               Escape(read.status().message())));
  }
  chores.log.set_level(read->log_level);
  coordinator.SetLogLevel(read->log_level);
  LogTo(&chores.log, LogEvent::kConfigRead, [&] {
    return LogText{absl::StrCat("configuration reloaded; log-level is ",
                                LogLevelName(read->log_level))};
  });
  std::map<std::string, std::vector<std::string>> changed;
  absl::c_set_symmetric_difference(chores.options.given, read->given,
                                   std::inserter(changed, changed.end()));
  changed.erase("log-level");
  for (const auto& [name, texts] : changed) {
    ignore(absl::StrCat(name, " has changed, which requires a restart"));
  }
}

// Waits until the member has left or an interrupt comes. The watchdog hears
// from the member's own thread: if that hangs, this one waits for its answer.
bool AwaitEnd(Coordinator& coordinator, const EndSignal& end,
              const ServiceManager& manager, Chores& chores) {
  absl::Duration pause = manager.watchdog() / 2;
  if (chores.monitor.has_value()) pause = std::min(pause, absl::Seconds(1));
  while (true) {
    const WaitDeadline deadline = pause == absl::InfiniteDuration()
                                      ? WaitDeadline::Never()
                                      : WaitDeadline::After(pause);
    std::array<pollfd, 3> wanted = {
        pollfd{.fd = end.fd(), .events = POLLIN, .revents = 0},
        pollfd{.fd = HangUpFd(), .events = POLLIN, .revents = 0},
        pollfd{.fd = InterruptFd(), .events = POLLIN, .revents = 0}};
    poll(wanted.data(), wanted.size(), deadline.PollTimeout());
    if (wanted[0].revents != 0) return true;
    if (Interrupted()) return false;
    if (TakeHangUp()) Reload(coordinator, chores);
    if (chores.monitor.has_value()) chores.monitor->KeepAlive(chores.log);
    if (coordinator.GetStatus().ok()) manager.Tell("WATCHDOG=1");
  }
}

// Runs a member until it has left, or was stopped without leaving.
absl::Status RunMember(CoordinatorOptions options, Chores& chores) {
  EndSignal end;  // outlives the coordinator, which raises it
  if (!end.is_open()) return absl::ResourceExhaustedError("eventfd");
  const ServiceManager manager = ServiceManager::FromEnvironment();
  options.on_standing = [&manager](const Standing& standing) {
    if (standing.has_session) {
      manager.Tell(
          "READY=1\n"
          "STATUS=ready");
    } else {
      manager.Tell(standing.has_leader ? "STATUS=opening a session"
                   : standing.joined   ? "STATUS=waiting for a leader"
                                       : "STATUS=looking for the cluster");
    }
  };
  options.on_standing(Standing{});  // the member reports only changes
  options.client_codec = [] { return MakeHttpCodec(); };
  options.on_left = [&end] { end.Raise(); };
  options.on_stop = [&end] { end.Raise(); };
  options.on_failed_sync = [&end](const absl::Status& status) {
    end.Raise(absl::UnavailableError(absl::StrCat(
        status.message(),
        ". The agent is exiting, because the contents of the log are unknown "
        "after a failed sync. Check the disk, then restart the agent")));
  };
  const absl::StatusOr<std::unique_ptr<Coordinator>> coordinator =
      Coordinator::Create(std::move(options));
  if (!coordinator.ok()) return AboutFile(coordinator.status());
  if (chores.options.dev) {
    absl::Status ready = chores.dev_files.Export(chores.options);
    if (ready.ok()) ready = (*coordinator)->Connect(absl::Seconds(10));
    if (!ready.ok()) return ready;
    WriteOutput(DescribeDevAgent(chores.options)).IgnoreError();
  }
  const bool is_over = AwaitEnd(**coordinator, end, manager, chores);
  manager.Tell("STOPPING=1");
  LetNextInterruptEndTheProcess();
  if (is_over) return end.Await();
  // `cachalot stop` ends one that cannot do that, too.
  (*coordinator)->ShutdownAsync([&end](const absl::Status& status) {
    end.Raise(status);
  });
  return end.Await();
}

}  // namespace

absl::Status CheckValues(const AgentOptions& options) {
  absl::Status status = CheckRanges(options);
  status.Update(CheckSocketMode(options));
  status.Update(CheckClients(options));
  return Explain(status, options);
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
  return Explain(status, options);
}

ExitCode RunAgent(AgentOptions options, const RereadOptions& reread) {
  DevFiles dev_files;
  if (options.dev) {
    const absl::Status created = dev_files.Create(options);
    if (!created.ok()) return Fail(kCommand, created);
  }
  for (const absl::Status& status :
       {Explain(RequireSeeds(options), options),
        Explain(RequireKeys(options), options), CheckValues(options)}) {
    if (!status.ok()) return Fail(kCommand, status);
  }
  const absl::StatusOr<std::string> socket = SocketPath(options);
  if (!socket.ok()) return Fail(kCommand, socket.status());
  if (!options.access_file.empty()) {
    const auto rules = AccessRules::Load(options.access_file);
    if (rules.ok()) WarnAboutRules(options.access_file, *rules);
  }
  StepRecorder::AllowFork();
  // A reader of the log that goes away must not end us.
  signal(SIGPIPE, SIG_IGN);
  // Nor a limit of what it may write: that is an error like a full disk.
  signal(SIGXFSZ, SIG_IGN);
  CatchInterrupts(HangUp::kInterruptsAtTerminal);
  const absl::StatusOr<std::unique_ptr<Logger>> log = OpenLog(options);
  if (!log.ok()) return Fail(kCommand, log.status());
  CoordinatorOptions coordinator = ToCoordinatorOptions(options, *socket);
  coordinator.log = [&log](const LogRecord& record) {
    // The agent says that itself, in the words of its command line.
    if (record.event != LogEvent::kInsecure) (*log)->Write(record);
  };
  if (options.insecure && !HasKeys(options)) {
    LogTo(log->get(), LogEvent::kInsecure, [] {
      return LogText{
          "--insecure: anyone who can reach this agent's port can join the "
          "cluster and take any lock"};
    });
  }
  Chores chores = {options, reread, **log, dev_files};
  absl::Status status;
  if (!options.monitor.http.empty()) {
    status = chores.monitor.emplace(options.monitor, *socket).Start();
  }
  if (!options.clients.empty()) RaiseDescriptorLimit();
  if (status.ok()) status = RunMember(std::move(coordinator), chores);
  (*log)->Stop(LogPatience());
  if (status.ok()) return ExitCode::kOk;
  return Fail(kCommand, Explain(status, options));
}

}  // namespace cachalot::tools
