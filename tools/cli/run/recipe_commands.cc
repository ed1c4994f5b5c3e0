#include "tools/cli/run/recipe_commands.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "engine/base/check.h"
#include "io/api/lock_query.h"
#include "io/local/protocol.h"
#include "io/os/escape.h"
#include "io/os/forked_child.h"
#include "io/os/process_id.h"
#include "io/os/socket.h"
#include "io/recipes/election.h"
#include "io/recipes/job_runner.h"
#include "tools/base/child_process.h"
#include "tools/base/interrupt.h"
#include "tools/base/output.h"
#include "tools/cli/client/agent_job_store.h"
#include "tools/cli/commands/inspect_commands.h"
#include "tools/cli/run/zone_rules.h"

namespace cachalot::tools {
namespace {

// Before `cron` asks again: for a job that it has lost, or to record a tick.
constexpr absl::Duration RetryPause() { return absl::Seconds(2); }
constexpr int kEndingSignals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};

ExitCode Write(const ClientOptions& options, const std::string& key,
               FencingToken token, std::string value, bool stays) {
  return AskOrRefuse(options,
                     {.operation = LocalOperation::kSetValue,
                      .lock = {.key = key},
                      .token = token,
                      .value = std::move(value),
                      .stays = stays},
                     absl::StrCat("cannot set the value of ", Escape(key)))
      .exit_code;
}

// Returns the wait status of `tick`. `signals` are blocked, and have
// SIGCHLD. The others stay pending, and are passed on if the child has left
// this process group, as timeout(1) does.
int AwaitTick(ForkedChild& tick, const sigset_t& signals) {
  int ending = 0;
  while (!tick.Poll().has_value()) {
    const int signal = sigwaitinfo(&signals, nullptr);
    if (signal <= 0 || signal == SIGCHLD) continue;
    ending = signal;
    const std::optional<ProcessId> group = ProcessId::From(getpgid(tick.pid()));
    if (group.has_value() && group->number() != getpgrp()) {
      group->SignalGroup(signal);
    }
  }
  if (ending != 0) raise(ending);
  return tick.Wait();
}

// A signal for the group ends the command first, in its own time, and then this
// process. A command that cannot be run ends it, too: another machine is to
// have the job.
void RunTick(const std::vector<std::string>& command, absl::Time tick,
             absl::FunctionRef<void(int)> ended) {
  const std::string when = absl::FormatTime(tick, absl::UTCTimeZone());
  sigset_t ending;
  sigset_t before;
  sigemptyset(&ending);
  for (const int signal : kEndingSignals) sigaddset(&ending, signal);
  sigaddset(&ending, SIGCHLD);
  CHECK(sigprocmask(SIG_BLOCK, &ending, &before) == 0);
  int failed[2];  // has a byte if the command could not be run
  if (pipe2(failed, O_CLOEXEC | O_NONBLOCK) != 0) {
    _exit(static_cast<int>(Fail(kProgram, SystemError("pipe", errno))));
  }
  const FileDescriptor read_end(failed[0]);
  const FileDescriptor write_end(failed[1]);
  absl::StatusOr<ForkedChild> child = ForkedChild::Start([&] {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    sigprocmask(SIG_SETMASK, &before, nullptr);
    setenv("CACHALOT_TICK", when.c_str(), 1);
    const int code = Execute(command);
    static_cast<void>(write(write_end.get(), "", 1) < 0);
    return code;
  });
  if (!child.ok()) _exit(static_cast<int>(Fail(kProgram, child.status())));
  const int code = ExitStatus::FromWaitStatus(AwaitTick(*child, ending)).value;
  ended(code);
  if (char byte; read(read_end.get(), &byte, 1) == 1) _exit(code);
  if (code != 0) {
    Complain(
        absl::StrCat("tick ", when, ": the command exited with code ", code));
  }
  CHECK(sigprocmask(SIG_SETMASK, &before, nullptr) == 0);
}

absl::Status Print(const ClientOptions& options, const Leadership& leader) {
  const bool is_led = !leader.token.IsNone();
  if (options.json) {
    Json body = {{"has_leader", is_led}};
    if (is_led) AddToken(body, leader.token);
    AddText(body, "leader", leader.label);
    AddText(body, "value", leader.value);
    return WriteJson(body);
  }
  if (!is_led) return WriteOutput("no leader\n");
  return WriteOutput(absl::StrCat(
      Escape(leader.label), " is the leader, token ", leader.token.ToString(),
      leader.value.empty() ? "" : ": ", Escape(leader.value), "\n"));
}

}  // namespace

int Elect(const ClientOptions& options, RunArguments run,
          const std::string& value) {
  run.lock.key.insert(0, "election/");
  run.body = [&](const Answer& grant) {
    const ExitCode code =
        value.empty() ? ExitCode::kOk
                      : Write(options, run.lock.key, grant.token,
                              Leadership::ToLockValue(grant.token, value),
                              /*stays=*/false);
    if (code == ExitCode::kOk) return Execute(run.command);
    return static_cast<int>(
        code == ExitCode::kInvalid ? code : ExitCode::kUnreachable);
  };
  return Run(options, run);
}

ExitCode ObserveElection(const ClientOptions& options,
                         const std::string& name) {
  const std::string key = absl::StrCat("election/", name);
  std::optional<Leadership> told;
  const auto look = [&](const LockEvents&) -> std::optional<ExitCode> {
    const Asked asked = AskOrRefuse(
        options, {.operation = LocalOperation::kGet, .lock = {.key = key}},
        "cannot read the leader");
    if (!asked.reply.has_value()) return std::nullopt;  // in the next round
    const Leadership now = Leadership::Of(LockState::From(asked.reply->answer));
    if (std::exchange(told, now) == now) return std::nullopt;
    const absl::Status printed = Print(options, now);
    if (printed.ok()) return std::nullopt;
    return Finish(printed);
  };
  return Follow(options, {.key = key}, look);
}

int Cron(const ClientOptions& options, RunArguments run,
         const CronArguments& cron) {
  const absl::StatusOr<ZoneRules> rules = ZoneRules::Load(cron.zone);
  if (!rules.ok()) return static_cast<int>(Fail(kProgram, rules.status()));
  const absl::StatusOr<CronSchedule> schedule =
      CronSchedule::Parse(cron.schedule, rules->zone());
  if (!schedule.ok()) {
    return static_cast<int>(Fail(kProgram, schedule.status()));
  }
  if (run.lock.key.ends_with(kJobStatusSuffix)) {
    Complain(
        absl::StrCat("warning: a name that ends in ", kJobStatusSuffix,
                     " is the key of another job's status; rename the job"));
  }
  run.lock.key.insert(0, "cron/");
  run.body = [&](const Answer& grant) {
    // They are for the command, which starts without these handlers.
    for (const int number : {SIGUSR1, SIGUSR2}) signal(number, [](int) {});
    signal(SIGCHLD, SIG_DFL);
    // Otherwise the watchdog of `run` ends this process.
    const auto pause = [&rules](absl::Duration duration) {
      absl::SleepFor(duration);
      if (!rules->HaveChanged()) return true;
      Complain("the rules of the time zone have changed; starting again");
      return false;
    };
    // Does not give up while the lock is held.
    const auto record = [&](const std::string& value) {
      while (true) {
        // See TickRunner::record.
        ExitCode code =
            AskOrRefuse(options,
                        {.operation = LocalOperation::kVerify,
                         .lock = {.key = run.lock.key},
                         .token = grant.token},
                        absl::StrCat("cannot verify ", Escape(run.lock.key)))
                .exit_code;
        if (code == ExitCode::kOk) {
          code =
              Write(options, run.lock.key, grant.token, value, /*stays=*/true);
        }
        if (code == ExitCode::kOk) return absl::OkStatus();
        if (code == ExitCode::kNotHeld) return absl::AbortedError("lost");
        absl::SleepFor(RetryPause());
      }
    };
    const auto tick = [&](absl::Time time, absl::FunctionRef<void(int)> ended) {
      RunTick(run.command, time, ended);
    };
    AgentJobStore store(options, run.lock.key);
    // The reason for its end has been printed.
    RunJob(*schedule, cron.missed,
           grant.values.empty() ? "" : grant.values.front(),
           {.token = grant.token,
            .host = NameOfThisHost(),
            .store = &store,
            .now = absl::Now,
            .pause = pause,
            .record = record,
            .run = tick,
            .warn = Complain})
        .IgnoreError();
    return static_cast<int>(ExitCode::kLost);
  };
  bool is_to_end = false;
  run.on_signal = [&is_to_end](int signal) {
    is_to_end |= absl::c_linear_search(kEndingSignals, signal);
  };
  sigset_t mask;
  CHECK(sigprocmask(SIG_SETMASK, nullptr, &mask) == 0);
  const int code = Run(options, run);
  if (is_to_end || Interrupted()) return code;
  if (code != static_cast<int>(ExitCode::kLost) &&
      code != static_cast<int>(ExitCode::kUnreachable) &&
      code != static_cast<int>(ExitCode::kNotAcquired)) {
    return code;
  }
  // Run() has taken over this process's signals for good.
  CHECK(sigprocmask(SIG_SETMASK, &mask, nullptr) == 0);
  absl::SleepFor(RetryPause());
  return Execute(cron.program);
}

}  // namespace cachalot::tools
