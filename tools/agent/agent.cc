#include "tools/agent/agent.h"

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
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "io/api/coordinator.h"
#include "io/api/credentials.h"
#include "io/local/path.h"
#include "io/os/escape.h"
#include "io/os/socket.h"
#include "io/os/wait_deadline.h"
#include "io/record/step_recorder.h"
#include "io/telemetry/log.h"
#include "io/telemetry/log_event.h"
#include "tools/agent/agent_options.h"
#include "tools/agent/dev_agent.h"
#include "tools/agent/http/http_codec.h"
#include "tools/agent/monitor_child.h"
#include "tools/base/interrupt.h"
#include "tools/base/output.h"
#include "tools/base/service_manager.h"
#include "tools/cli/commands/security_commands.h"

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
  bool is_raised() const {
    pollfd wanted = {.fd = fd_.get(), .events = POLLIN, .revents = 0};
    return poll(&wanted, 1, 0) == 1;
  }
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

// Where programs on this machine will look for the agent.
absl::StatusOr<std::string> SocketPath(const AgentOptions& options) {
  if (!options.socket.empty()) return options.socket;
  return LocalSocketPlaces::OfThisUser().Prepare(
      PortOf(options.bind).value_or(0));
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
bool AwaitShutdown(Coordinator& coordinator, const EndSignal& end,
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

// False if the agent is to end first. The directory of a development agent can
// have a cluster that begins with a quarantine.
bool AwaitReady(Coordinator& coordinator, const EndSignal& end) {
  const WaitDeadline quiet = WaitDeadline::After(absl::Seconds(2));
  bool has_explained = false;
  while (true) {
    const absl::Status ready = coordinator.Connect(absl::Milliseconds(100));
    if (!absl::IsDeadlineExceeded(ready)) return ready.ok();
    if (Interrupted() || end.is_raised()) return false;
    if (quiet.has_passed() && !std::exchange(has_explained, true))
      Complain(absl::StrCat("waiting: ", ready.message()));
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
    if (!ready.ok()) return ready;
    if (AwaitReady(**coordinator, end))
      WriteOutput(DescribeDevAgent(chores.options)).IgnoreError();
  }
  const bool is_over = AwaitShutdown(**coordinator, end, manager, chores);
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

ExitCode RunAgent(AgentOptions options, const RereadOptions& reread) {
  DevFiles dev_files;
  if (options.dev) {
    const absl::Status created = dev_files.Create(options);
    if (!created.ok()) return Fail(kCommand, created);
  }
  const absl::Status complete = CheckComplete(options);
  if (!complete.ok()) return Fail(kCommand, complete);
  const absl::StatusOr<std::string> socket = SocketPath(options);
  if (!socket.ok()) return Fail(kCommand, socket.status());
  if (!options.access_file.empty()) {
    const auto read =
        CredentialFiles({.access_file = options.access_file}).Load();
    if (read.ok()) WarnAboutRules(options.access_file, *read->rules);
  }
  StepRecorder::AllowFork();
  // A reader of the log that goes away must not end us.
  signal(SIGPIPE, SIG_IGN);
  // Nor a limit of what it may write: that is an error like a full disk.
  signal(SIGXFSZ, SIG_IGN);
  CatchInterrupts(HangUp::kInterruptsAtTerminal);
  const absl::StatusOr<std::unique_ptr<Logger>> log = OpenLog(options);
  if (!log.ok()) return Fail(kCommand, log.status());
  CoordinatorOptions coordinator = ToCoordinatorOptions(options);
  coordinator.local_socket = *socket;
  coordinator.log = [&log](const LogRecord& record) { (*log)->Write(record); };
  Chores chores = {options, reread, **log, dev_files};
  absl::Status status;
  if (!options.monitor.http.empty()) {
    status = chores.monitor.emplace(options.monitor, *socket).Start();
  }
  if (!options.clients.empty()) RaiseDescriptorLimit();
  if (status.ok()) status = RunMember(std::move(coordinator), chores);
  (*log)->Stop(LogPatience());
  if (status.ok()) return ExitCode::kOk;
  return Fail(kCommand, InAgentTerms(status, options));
}

}  // namespace cachalot::tools
