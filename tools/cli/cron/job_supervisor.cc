#include "tools/cli/cron/job_supervisor.h"

#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "io/os/escape.h"
#include "io/os/forked_child.h"
#include "io/recipes/host_name.h"
#include "tools/cli/client/command_session.h"
#include "tools/cli/run/job_cgroup.h"

namespace cachalot::tools {
namespace {

// SIGPIPE is read only so that it ends nothing.
constexpr int kSupervisorSignals[] = {SIGINT,  SIGTERM, SIGHUP,   SIGQUIT,
                                      SIGUSR1, SIGUSR2, SIGWINCH, SIGPIPE};
// Helpers often end just after their command.
constexpr absl::Duration kLeftoverPatience = absl::Milliseconds(500);
// For withdrawals and the last messages.
constexpr absl::Duration kExitPatience = absl::Milliseconds(500);
// A service manager kills the mailers of the last runs when this process exits.
constexpr absl::Duration kRelayTimeout = absl::Seconds(5);

FileDescriptor OpenSupervisorSignals(bool reloads) {
  // Under nohup(1), a crontab is still reloaded, and its jobs ignore SIGHUP.
  const sighandler_t on_hang_up = reloads ? signal(SIGHUP, SIG_DFL) : SIG_DFL;
  FileDescriptor fd = OpenSignals(kSupervisorSignals);
  if (on_hang_up == SIG_IGN) signal(SIGHUP, SIG_IGN);
  return fd;
}

}  // namespace

JobSupervisor::JobSupervisor(Options options, JobSet jobs)
    : options_(std::move(options)),
      signal_fd_(OpenSupervisorSignals(is_crontab())),
      secret_(DrawSecret()),
      loader_(std::move(jobs), options_.reload),
      scheduler_(NameOfThisHost()),
      refusals_(NameOfThisHost()) {}

JobTime JobSupervisor::Now() {
  return {session_->ReadClock().fast, absl::Now()};
}

int JobSupervisor::Run() {
  if (const absl::Status connected = Connect(); !connected.ok()) {
    Complain(connected.message());
    return static_cast<int>(ExitCodeOf(connected));
  }
  // With one secret, each job of a crontab could release the locks of all.
  runs_.emplace(RunProcess::Surroundings{.session = *session_,
                                         .signals = signals_,
                                         .signal_fd = signal_fd_.get(),
                                         .secret = is_crontab() ? 0 : secret_,
                                         .cgroup = JobCgroup::FindDelegated()});
  // The thread starts before the first fork, because a sanitizer's allocator
  // stays locked in a child if another thread was using it.
  streams_->Post([] {});
  streams_->Flush(kExitPatience);
  for (const auto& [file, problems] : loader_.jobs().problems)
    refused_since_start_.insert(file);
  Configure(started_at_);
  while (true) {
    ReadSignals();
    Reload();
    session_->Turn();
    TakeRunEvents();
    scheduler_.OnTime(Now());
    while (CarryOut()) session_->Write(session_->ReadClock().fast);
    if (scheduler_.has_ended()) break;
    ReportAgents();
    LeaveLeftovers();
    Wait();
  }
  const WaitDeadline patience = WaitDeadline::After(kExitPatience);
  while (!session_->holder().is_idle() && !patience.has_passed() &&
         !session_->holder().chooser().is_unreachable()) {
    session_->Wait(patience.left());
    session_->Turn();
  }
  if (streams_ == nullptr) _exit(*exit_code_);
  AwaitRelays();
  streams_->Flush(kExitPatience);
  return *exit_code_;
}

// It waits for an agent that is down, but not for one that it cannot use.
absl::Status JobSupervisor::Connect() {
  auto session = HolderSession::Create(
      AgentsOf(options_.client),
      {.request_timeout = options_.client.timeout, .secret = secret_}, this);
  if (!session.ok()) return session.status();
  session_ = *std::move(session);
  started_at_ = Now();
  const absl::Status connected =
      session_->Connect(options_.client.timeout, signal_fd_.get());
  if (absl::IsDeadlineExceeded(connected))
    Say("waiting: no answer from the agent");
  return absl::IsInvalidArgument(connected) ? connected : absl::OkStatus();
}

// --- Inputs ------------------------------------------------------------------

void JobSupervisor::OnAnswer(RequestId request, Answer&& answer) {
  if (refusals_.OnAnswer(Now(), request, answer)) return;
  scheduler_.OnAnswer(Now(), request, answer);
}

void JobSupervisor::OnNotice(const LeaseNotice& notice) {
  runs_->NoteLease(notice);
  refusals_.OnNotice(notice.change);
  scheduler_.OnNotice(Now(), notice.change);
}

void JobSupervisor::ReadSignals() {
  signalfd_siginfo info = {};
  while (read(signal_fd_.get(), &info, sizeof info) == sizeof info) {
    const int signal = static_cast<int>(info.ssi_signo);
    if (signal == SIGCHLD) {
      runs_->NoteWoken();
    } else if (signal == SIGHUP && is_crontab()) {
      loader_.RequestReload();
    } else if (IsStopSignal(signal)) {
      OnEndingSignal(signal);
    } else if (signal != SIGPIPE && !is_crontab()) {
      runs_->Signal(signal);
    }
  }
}

void JobSupervisor::OnEndingSignal(int signal) {
  const bool drains =
      !exit_code_.has_value() && options_.drain > absl::ZeroDuration();
  exit_code_ = exit_code_.value_or(static_cast<int>(ExitCodeOfSignal(signal)));
  scheduler_.Stop(Now(), drains ? options_.drain : absl::ZeroDuration());
  if (drains && runs_->has_commands()) {
    Say(absl::StrCat("waiting up to ", absl::FormatDuration(options_.drain),
                     " for current runs; a second signal ends them"));
  }
  if (options_.drain <= absl::ZeroDuration()) runs_->Signal(signal);
}

void JobSupervisor::Reload() {
  const absl::StatusOr<JobLoader::Change> change = loader_.Turn();
  if (!change.ok()) {
    for (const absl::string_view line :
         absl::StrSplit(change.status().message(), '\n'))
      Say(line);
    return Say("the crontab was not reloaded; the former jobs continue");
  }
  if (*change == JobLoader::Change::kNone) return;
  Configure(Now());
  if (*change == JobLoader::Change::kReloaded && loader_.jobs().is_refused)
    return Say("the crontab was not reloaded; the former jobs continue");
  const size_t count = loader_.jobs().jobs.size();
  Say(*change == JobLoader::Change::kZones
          ? "loaded new rules of a time zone"
          : absl::StrCat("reloaded the crontab: ", count,
                         count == 1 ? " job" : " jobs"));
}

void JobSupervisor::Configure(const JobTime& loaded_at) {
  std::vector<JobOptions> jobs;
  std::set<std::string> belated;
  for (const auto& [name, job] : loader_.jobs().jobs) {
    jobs.push_back(job.options);
    commands_[name] = job.command;
    if (refused_since_start_.contains(job.file)) belated.insert(name);
  }
  if (!loader_.jobs().is_refused) {
    std::erase_if(refused_since_start_, [this](const std::string& file) {
      return !loader_.jobs().problems.contains(file);
    });
  }
  for (const std::string& warning : loader_.jobs().warnings) Say(warning);
  for (const std::string& line : loader_.jobs().DescribeRefusals()) Say(line);
  refusals_.Set(loader_.jobs().RefusedFiles());
  scheduler_.Configure(loaded_at, std::move(jobs), belated);
  std::erase_if(commands_, [this](const auto& command) {
    return !scheduler_.has_job(command.first);
  });
}

void JobSupervisor::TakeRunEvents() {
  // A lock is not unused if a run is about to start under it.
  while (CarryOut()) session_->Write(session_->ReadClock().fast);
  const RunTable::Events events = runs_->Turn();
  for (const auto& [job, text] : events.messages) Report({job, text});
  for (const auto& [job, end] : events.forced_ends)
    scheduler_.OnForcedEnd(Now(), job, end);
  for (const auto& [job, result] : events.results) {
    scheduler_.OnRunEnded(Now(), job, result.exit_code, result.end);
    // Another host is to have the job.
    if (!result.has_executed && !is_crontab()) Exit(result.exit_code);
  }
  for (const std::string& job : events.unused_locks)
    scheduler_.OnLockUnused(Now(), job);
  if (events.has_lost_lock && exit_code_.has_value())
    exit_code_ = static_cast<int>(ExitCode::kLost);
}

void JobSupervisor::Exit(int code) {
  exit_code_ = exit_code_.value_or(code);
  scheduler_.Stop(Now(), absl::ZeroDuration());
}

// --- Outputs -----------------------------------------------------------------

bool JobSupervisor::CarryOut() {
  SchedulerOutput out = std::exchange(scheduler_.output(), {});
  if (exit_code_.has_value()) refusals_.Set({});
  refusals_.Advance(Now(), out);
  for (StartRun& run : out.starts) {
    std::shared_ptr<const JobCommand> command = commands_.at(run.job);
    runs_->Add(std::move(run), std::move(command));
  }
  for (const EndProcesses& order : out.ends) runs_->End(order);
  const FastInstant now = session_->ReadClock().fast;
  for (auto& [request, body] : out.requests)
    session_->holder().Submit(now, request, std::move(body));
  for (const RequestId request : out.withdrawals)
    session_->holder().Withdraw(now, request);
  for (const JobMessage& message : out.messages) Report(message);
  return !out.requests.empty() || !out.withdrawals.empty() ||
         !out.messages.empty();
}

void JobSupervisor::Report(const JobMessage& message) {
  Say(is_crontab() ? absl::StrCat(Escape(message.job), ": ", message.text)
                   : message.text);
  if (!is_crontab() && message.refusal.has_value() &&
      message.refusal->outcome == Outcome::kInvalid) {
    Exit(static_cast<int>(ExitCode::kInvalid));
  }
}

void JobSupervisor::ReportAgents() {
  const AgentChooser& chooser = session_->holder().chooser();
  const AgentChooser::Link* const link = chooser.active();
  const std::string outage = link != nullptr && link->greeting.has_value()
                                 ? link->greeting->outage
                                 : "";
  if (link != nullptr && outage.empty()) {
    has_reported_outage_ = false;
  } else if ((link != nullptr || chooser.is_unreachable()) &&
             !std::exchange(has_reported_outage_, true)) {
    Say(absl::StrCat("waiting: ",
                     link == nullptr ? chooser.problem() : outage));
  }
}

// With `--leftovers wait` the command returns, and a copy of it keeps the locks
// of the processes that are left.
void JobSupervisor::LeaveLeftovers() {
  if (!exit_code_.has_value() || streams_ == nullptr ||
      !runs_->has_only_lingerers())
    return leftover_patience_.reset();
  if (!leftover_patience_.has_value())
    leftover_patience_ = WaitDeadline::After(kLeftoverPatience);
  if (!leftover_patience_->has_passed()) return;
  leftover_patience_.reset();
  Say("a job has left processes, which hold its lock until they exit "
      "(--leftovers end stops them)");
  streams_->Flush(kExitPatience / 10);
  session_->PrepareFork();
  runs_->Detach();
  auto copy = ForkedChild::Fork();
  if (copy.ok() && copy->has_value()) {
    (*copy)->Detach();
    _exit(*exit_code_);
  }
  // The copy lacks its thread.
  static_cast<void>(streams_.release());
  setsid();
  LeaveStandardStreams();
}

void JobSupervisor::Wait() {
  const FastInstant next =
      std::min(scheduler_.NextDeadline(), refusals_.NextDeadline());
  absl::Duration wait = std::min(runs_->UntilTurn(), loader_.UntilTurn());
  if (next != FastInstant::Never())
    wait = std::min(wait, next - session_->ReadClock().fast);
  if (leftover_patience_.has_value())
    wait = std::min(wait, leftover_patience_->left());
  session_->Wait(wait, signal_fd_.get());
}

void JobSupervisor::AwaitRelays() {
  const WaitDeadline deadline = WaitDeadline::After(kRelayTimeout);
  while (runs_->has_relays() && !deadline.has_passed()) {
    pollfd child = ForInput(signal_fd_.get());
    const timespec left = absl::ToTimespec(deadline.left());
    ppoll(&child, 1, &left, nullptr);
    Drain(signal_fd_.get());
    runs_->NoteWoken();
    runs_->Turn();
  }
}

void JobSupervisor::Say(absl::string_view text) {
  if (streams_ != nullptr)
    streams_->Say(EscapeUnprintable(text), /*waits=*/true);
}

}  // namespace cachalot::tools
