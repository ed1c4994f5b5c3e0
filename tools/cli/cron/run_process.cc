#include "tools/cli/cron/run_process.h"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <bit>
#include <csignal>
#include <cstdlib>
#include <new>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/jobs/job_status.h"
#include "engine/types/backup.h"
#include "io/os/escape.h"
#include "io/os/forked_child.h"
#include "tools/cli/cron/job_environment.h"
#include "tools/cli/run/job_enclosure.h"
#include "tools/cli/run/watchdog.h"

namespace cachalot::tools {

// Written once.
struct SharedLockEnd {
  void Store(const std::optional<LockEnd>& end) {
    if (!end.has_value() || is_set) return;
    reason = end->reason;
    end->text.copy(text.data(), text.size() - 1);
    is_set = true;
  }
  std::optional<LockEnd> Load() const {
    if (!is_set) return std::nullopt;
    return LockEnd{reason, text.data()};
  }

  std::atomic<bool> is_set = false;
  LossReason reason = LossReason::kNone;
  std::array<char, 512> text = {};
};

struct RunMemory {
  // Written by the supervisor.
  std::atomic<int64_t> end_boottime = 0;  // of the lock's validity
  std::atomic<int64_t> end_raw = 0;
  std::atomic<int64_t> span = 0;  // nanoseconds
  SharedLockEnd loss;
  SharedLockEnd revocation;
  std::atomic<uint64_t> signals = 0;  // a bit for each that is to be passed on
  std::atomic<uint64_t> ends = 0;     // a bit for each EndCause
  std::atomic<bool> is_detached = false;

  // Written by the watchdog, the relay and the command's process.
  JobState job;
  std::atomic<pid_t> proc_pid = 0;
  std::atomic<pid_t> relay_proc_pid = 0;
  std::atomic<bool> has_relayed = false;
  std::atomic<bool> was_too_late = false;  // to start the command
  std::atomic<bool> lacks_process = false;
  std::atomic<bool> cannot_execute = false;
};

namespace {

// How often a watchdog looks at its memory when nobody wakes it.
constexpr absl::Duration kDetachedInterval = absl::Milliseconds(100);

// The supervisor renews and releases the lock.
class SupervisorsLock : public WatchedLock {
 public:
  explicit SupervisorsLock(const RunMemory* memory) : memory_(memory) {}

  void Turn() override {
    loss_ = memory_->loss.Load();
    revocation_ = memory_->revocation.Load();
  }
  absl::Duration UntilTurn() override {
    return memory_->is_detached ? kDetachedInterval : absl::InfiniteDuration();
  }
  void AppendPollFds(std::vector<pollfd>& /*fds*/) const override {}
  absl::Duration Left() override {
    return BeliefInstant{memory_->end_boottime, memory_->end_raw}.Until();
  }
  absl::Duration span() const override {
    return absl::Nanoseconds(memory_->span.load());
  }
  const std::optional<LockEnd>& loss() const override { return loss_; }
  const std::optional<LockEnd>& revocation() const override {
    return revocation_;
  }
  bool has_other_agents() const override { return false; }
  Answer Release(absl::Duration /*timeout*/, bool /*is_lost*/) override {
    return {.outcome = Left() > absl::ZeroDuration() ? Outcome::kOk
                                                     : Outcome::kNotHeld};
  }

 private:
  const RunMemory* const memory_;
  std::optional<LockEnd> loss_;
  std::optional<LockEnd> revocation_;
};

void PassOnOrders(RunMemory& memory, Watchdog& watchdog) {
  // The signal of a stop is written before its order, and must be seen with it.
  const uint64_t ends = memory.ends.exchange(0);
  for (uint64_t bits = memory.signals.exchange(0); bits != 0;
       bits &= bits - 1) {
    const int signal = std::countr_zero(bits);
    IsStopSignal(signal) ? watchdog.Stop(signal) : watchdog.Forward(signal);
  }
  for (uint64_t bits = ends; bits != 0; bits &= bits - 1)
    watchdog.End(static_cast<EndCause>(std::countr_zero(bits)));
}

}  // namespace

const RunProcess::Result RunProcess::kNoProcess = {
    .exit_code = static_cast<int>(ExitCode::kNotExecutable),
    .end = RunEnd::kNotStarted};

std::unique_ptr<RunProcess> RunProcess::Create(
    StartRun run, std::shared_ptr<const JobCommand> command, uint64_t number) {
  void* const memory = mmap(nullptr, sizeof(RunMemory), PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) return nullptr;
  return std::unique_ptr<RunProcess>(new RunProcess(
      std::move(run), std::move(command), number, new (memory) RunMemory));
}

RunProcess::RunProcess(StartRun run, std::shared_ptr<const JobCommand> command,
                       uint64_t number, RunMemory* memory)
    : run_(std::move(run)),
      tick_(absl::FormatTime(run_.tick, absl::UTCTimeZone())),
      command_(std::move(command)),
      number_(number),
      memory_(memory) {}

RunProcess::~RunProcess() { munmap(memory_, sizeof(RunMemory)); }

// --- In the supervisor -------------------------------------------------------

void RunProcess::NoteLease(const LeaseNotice& notice, HolderSession& session) {
  const FastInstant former_end = lock_.end();
  lock_.Note(notice);
  const BeliefInstant before = BeliefInstant::Now();
  const BeliefInstant end = before + (lock_.end() - session.ReadClock().fast);
  memory_->end_boottime = end.boottime;
  memory_->end_raw = end.raw;
  memory_->span = absl::ToInt64Nanoseconds(lock_.span);
  memory_->loss.Store(lock_.loss);
  memory_->revocation.Store(lock_.revocation);
  if (lock_.end() < former_end || notice.change.belief != Belief::kHeld) Wake();
}

void RunProcess::Signal(int signal) {
  memory_->signals |= uint64_t{1} << signal;
  Wake();
}

void RunProcess::End(EndCause cause) {
  memory_->ends |= uint64_t{1} << static_cast<int>(cause);
  Wake();
}

void RunProcess::Detach() {
  memory_->is_detached = true;
  Wake();
  watchdog_.reset();
  relay_.reset();
}

void RunProcess::Wake() const {
  if (watchdog_.has_value()) watchdog_->Signal(SIGCHLD);
}

bool RunProcess::StartRelay(const Surroundings& surroundings,
                            OutputRelay& output) {
  if (!output.Open().ok()) return false;
  if (!output.is_needed()) return true;
  absl::StatusOr<ForkedChild> relay = ForkedChild::Start([&] {
    if (const std::optional<ProcEntry> self = ProcEntry::Self())
      memory_->relay_proc_pid = self->pid();
    output.Run(surroundings.signal_fd);
    memory_->has_relayed = true;
    OutputRelay::AwaitDeliveries();
    return 0;
  });
  if (!relay.ok()) return false;
  relay->Detach();
  relay_ = ProcessId::From(relay->pid());
  return true;
}

void RunProcess::Start(const Surroundings& surroundings, bool mails) {
  const pid_t supervisor = getpid();
  OutputRelay output(run_.job, *command_, mails);
  absl::StatusOr<ForkedChild> watchdog;
  if (StartRelay(surroundings, output)) {
    watchdog = ForkedChild::Start(
        [&] { return BecomeWatchdog(surroundings, output, supervisor); });
  }
  if (!watchdog.ok()) {
    memory_->lacks_process = true;
    memory_->job.is_finished = true;
    return;
  }
  watchdog->Detach();  // the supervisor reaps all its children
  watchdog_ = ProcessId::From(watchdog->pid());
}

void RunProcess::BeginKilling(const Surroundings& surroundings) {
  memory_->job.lifecycle.Kill(EndCause::kWatchdogDied);
  memory_->job.lifecycle.Advance(Watchdog::Now());
  JobCgroup(surroundings.cgroup, CgroupName()).Kill();
}

void RunProcess::NoteProcessesGone(const Surroundings& surroundings) {
  memory_->job.lifecycle.OnNoProcessLeft();
  memory_->job.is_finished = true;
  JobCgroup(surroundings.cgroup, CgroupName()).Remove();
}

std::optional<RunProcess::Result> RunProcess::TakeResult() {
  const JobState& job = memory_->job;
  if ((!job.is_finished && !job.has_only_leftovers) ||
      std::exchange(is_result_taken_, true)) {
    return std::nullopt;
  }
  if (relay_.has_value()) relay_->Signal(SIGCHLD);
  if (memory_->was_too_late) return Result{JobRun::kInterrupted};
  if (memory_->lacks_process) return kNoProcess;
  return Result{.exit_code = job.lifecycle.exit_code(),
                .end = job.is_lost ? RunEnd::kInterrupted : job.lifecycle.end(),
                .has_executed = !memory_->cannot_execute};
}

std::optional<ForcedEnd> RunProcess::forced_end() const {
  return memory_->job.lifecycle.Report(run_);
}

bool RunProcess::is_finished() const { return memory_->job.is_finished; }
bool RunProcess::has_relayed() const { return memory_->has_relayed; }
bool RunProcess::is_disarmed() const { return memory_->job.is_disarmed; }
bool RunProcess::has_lost_lock() const { return memory_->job.is_lost; }

bool RunProcess::is_stuck() const {
  return memory_->job.is_over && memory_->job.has_killed;
}

pid_t RunProcess::proc_pid() const {
  const pid_t pid = memory_->proc_pid;
  return pid == 0 && watchdog_.has_value() ? watchdog_->number() : pid;
}

pid_t RunProcess::relay_proc_pid() const {
  const pid_t pid = memory_->relay_proc_pid;
  return pid == 0 && relay_.has_value() ? relay_->number() : pid;
}

std::string RunProcess::CgroupName() const {
  return absl::StrCat("cachalot-job.", run_.token.ToString(), ".", number_);
}

// --- In its children ---------------------------------------------------------

int RunProcess::BecomeWatchdog(const Surroundings& surroundings,
                               OutputRelay& output, pid_t supervisor) {
  // No terminal can stop the run, and no signal for a group reaches this
  // process.
  setsid();
  BlockAllSignals();
  prctl(PR_SET_PDEATHSIG, SIGCHLD);
  if (const std::optional<ProcEntry> self = ProcEntry::Self())
    memory_->proc_pid = self->pid();
  JobState& state = memory_->job;
  SupervisorsLock lock(memory_);
  lock.Turn();
  if (lock.Left() <= lock.span() / 8 || lock.loss().has_value() ||
      lock.revocation().has_value() || getppid() != supervisor) {
    memory_->was_too_late = state.is_finished = true;
    return 0;
  }
  ProcessTree tree;
  JobEnclosure enclosure(surroundings.cgroup, CgroupName());
  if (!enclosure.Start(state,
                       [&] { return BecomeCommand(surroundings, output); })) {
    enclosure.cgroup().Remove();
    memory_->lacks_process = state.is_finished = true;
    return 0;
  }
  output.Close();

  state.lifecycle =
      RunLifecycle(Watchdog::Now(),
                   {.grace = command_->grace, .time_limit = run_.time_limit});
  StreamThread streams;
  Watchdog watchdog({.on_lost = command_->on_lost,
                     .grace = command_->grace,
                     .key = kCronPrefix + run_.job,
                     .announces_leftovers = false,
                     .cgroup = &enclosure.cgroup()},
                    &state, std::move(tree), &lock, &streams);
  std::optional<ProcessId> parent = ProcessId::From(supervisor);
  while (true) {
    Drain(surroundings.signal_fd);
    if (parent.has_value() && getppid() != supervisor) {
      parent.reset();
      // Nobody renews the lock any more.
      if (!memory_->is_detached) watchdog.KillForDeadRunner();
      streams.Post(LeaveStandardStreams);
    }
    PassOnOrders(*memory_, watchdog);
    watchdog.Turn();
    if (state.is_finished) break;
    if (parent.has_value()) parent->Signal(SIGCHLD);
    watchdog.Wait({ForInput(surroundings.signal_fd)});
  }
  enclosure.Disarm();
  _exit(0);
}

int RunProcess::BecomeCommand(const Surroundings& surroundings,
                              const OutputRelay& output) {
  PrepareJob(surroundings.session, kCronPrefix + run_.job, run_.token,
             surroundings.secret);
  setenv("CACHALOT_TICK", tick_.c_str(), 1);
  setenv("CACHALOT_ATTEMPT", absl::StrCat(run_.attempt).c_str(), 1);
  output.Attach();
  if (command_->is_isolated()) CloseAllBut({});
  if (const std::optional<Crontab::Job>& line = command_->line) {
    absl::Status entered = EnterAccount(line->user, command_->format);
    if (entered.ok()) entered = EnterJob(*line, command_->format);
    if (!entered.ok()) {
      Complain(absl::StrCat("cannot start ", Escape(run_.job), ": ",
                            entered.message()));
      return static_cast<int>(ExitCode::kNotExecutable);
    }
  } else {
    // A service manager ignores it for the runner's sake.
    signal(SIGPIPE, SIG_DFL);
    surroundings.signals.Restore();
  }
  const int code = Execute(command_->Arguments());
  memory_->cannot_execute = true;
  return code;
}

}  // namespace cachalot::tools
