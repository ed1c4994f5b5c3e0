#include "io/thin/agent_driver.h"

#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <mutex>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "engine/agent/client_request.h"
#include "engine/base/check.h"
#include "io/driver/task_queue.h"
#include "io/os/fork_guard.h"
#include "io/os/quiet_thread.h"
#include "io/os/socket.h"
#include "io/thin/holder_session.h"
#include "io/thin/shared_loop.h"

namespace cachalot {

namespace {

// How long the creation of a client waits for its first agent.
constexpr absl::Duration kFirstConnectTimeout = absl::Seconds(2);
// How long a read of the agent's own state may block the driver's thread.
constexpr absl::Duration kLocalReadTimeout = absl::Milliseconds(500);
// How long a caller may borrow the loop, which delays its signals.
constexpr absl::Duration kBorrowMax = absl::Milliseconds(10);

class AgentDriver final : public EngineDriver, private HolderSession::Listener {
 public:
  AgentDriver(NodeOptions options, std::shared_ptr<Logger> log,
              std::unique_ptr<SharedLoop> loop)
      : options_(std::move(options)),
        log_(std::move(log)),
        shared_loop_(std::move(loop)),
        loop_(shared_loop_->loop()),
        tasks_(loop_) {}
  ~AgentDriver() override { Stop(); }

  // Errors: those of CreateAgentDriver().
  absl::Status Connect(Agents agents);

  void SetDelegate(Delegate* delegate) override { delegate_ = delegate; }
  absl::Status Start() override;
  void Stop() override;
  bool Post(Task task) override;
  void Begin(const BlockingCall& call) override;
  bool IsOnThread() const override {
    return thread_id_.load() == std::this_thread::get_id();
  }
  Now ReadClock() override { return session_->ReadClock(); }
  void Learn(Event&& event) override { learnt_.push_back(std::move(event)); }
  const NodeOptions& options() const override { return options_; }
  Answer ReadLocally(const Request& request) override;
  AgentStatus Status() override;
  void AddOutage(Answer& /*answer*/) const override {}
  Answer Recover(bool /*is_confirmed*/) override {
    return {.outcome = Outcome::kRefused,
            .text = "a client cannot recover a cluster"};
  }
  std::string FindLeaveObstacle() const override { return ""; }
  Answer MakeBackup(bool /*with_values*/, Backup& /*backup*/) override {
    return {.outcome = Outcome::kRefused,
            .text = "a client has no state to back up"};
  }
  EventLoop* loop() override { return loop_; }
  Logger* log() const override { return log_.get(); }

 private:
  void Run();
  bool BeginBorrowed(const BlockingCall& call);
  // As on the driver's thread, an exception within a turn ends the process.
  void RunBorrowed(const BlockingCall& call, SharedLoop::Loan& loan) noexcept;
  // `now` is read before anything is sent, because validity counts from it.
  void TakeTurn(const Now& now);
  absl::Duration TimeToWait(FastInstant now);
  void AnnounceStanding();
  bool HasReadyAgent() const;
  absl::StatusOr<LocalReply> CallNow(RequestBody request);

  void OnAnswer(RequestId request, Answer&& answer) override {
    if (!fork_guard_.IsForked())
      delegate_->OnAnswer(request, std::move(answer));
  }
  void OnNotice(const LeaseNotice& notice) override {
    if (!fork_guard_.IsForked()) delegate_->OnHolderNotified(notice.change);
  }
  bool MayWrite() const override { return !fork_guard_.IsForked(); }

  const NodeOptions options_;
  const std::shared_ptr<Logger> log_;  // may be null
  const ForkGuard fork_guard_;
  const std::unique_ptr<SharedLoop> shared_loop_;
  EventLoop* const loop_;
  TaskQueue tasks_;
  Delegate* delegate_ = nullptr;
  bool uses_tls_ = false;  // set by Connect()
  std::thread thread_;
  std::atomic<std::thread::id> thread_id_{};
  // The thread that has borrowed the loop, while it posts its call.
  std::atomic<std::thread::id> borrower_{};

  // Of the thread that has the loop.
  std::vector<Task> borrowers_tasks_;
  std::unique_ptr<HolderSession> session_;
  std::vector<Event> learnt_;
  std::vector<Event> stepping_;
  bool is_ready_ = false;  // as the delegate was told
  bool is_leaving_ = false;
};

absl::Status AgentDriver::Connect(Agents agents) {
  for (size_t i = 0; i < agents.size(); ++i) uses_tls_ |= agents.IsRemote(i);
  HolderOptions holder = {.request_timeout = options_.lease.request_timeout};
  if (getentropy(&holder.secret, sizeof holder.secret) != 0) {
    return SystemError("getentropy", errno);
  }
  auto session = HolderSession::Create(std::move(agents), holder, this, loop_);
  if (!session.ok()) return session.status();
  session_ = *std::move(session);
  absl::Status status = session_->Connect(kFirstConnectTimeout);
  const bool may_pass =
      absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
  return may_pass ? absl::OkStatus() : status;
}

absl::Status AgentDriver::Start() {
  absl::StatusOr<std::thread> thread = StartQuietThread([this] { Run(); });
  if (!thread.ok()) return thread.status();
  thread_ = *std::move(thread);
  pthread_setname_np(thread_.native_handle(), "cachalot");
  return absl::OkStatus();
}

void AgentDriver::Stop() {
  tasks_.BeginStop(/*is_running=*/thread_.joinable());
  if (!thread_.joinable()) return;
  CHECK(!IsOnThread()) << "a driver cannot be stopped from its own thread";
  thread_.join();
}

bool AgentDriver::Post(Task task) {
  if (borrower_.load() != std::this_thread::get_id())
    return tasks_.Post(std::move(task));
  borrowers_tasks_.push_back(std::move(task));
  return true;
}

void AgentDriver::Begin(const BlockingCall& call) {
  // OpenSSL has state in each thread, which belongs to the application.
  if (uses_tls_ || !BeginBorrowed(call)) call.post();
}

bool AgentDriver::BeginBorrowed(const BlockingCall& call) {
  SharedLoop::Loan loan(*shared_loop_);
  if (!loan.is_granted() || !is_ready_ || !call.is_alone() ||
      !tasks_.MaySleep())
    return false;
  {
    borrower_.store(std::this_thread::get_id());
    const absl::Cleanup posted = [this] { borrower_.store({}); };
    call.post();
  }
  RunBorrowed(call, loan);
  return true;
}

// Other tasks, and a change of the standing, may call the application. They
// therefore go to the driver's thread.
void AgentDriver::RunBorrowed(const BlockingCall& call,
                              SharedLoop::Loan& loan) noexcept {
  for (Task& task : borrowers_tasks_) task();
  borrowers_tasks_.clear();
  Now now = ReadClock();
  const FastInstant end = now.fast + kBorrowMax;
  while (true) {
    TakeTurn(now);
    if (!HasReadyAgent()) return loop_->Wake();
    const absl::Duration wait = TimeToWait(now.fast);
    if (call.is_answered() || end <= now.fast || !tasks_.MaySleep())
      return loop_->WakeAfter(wait);
    loan.Wait(std::min(wait, end - now.fast));
    now = ReadClock();
  }
}

void AgentDriver::Run() {
  std::unique_lock ownership = shared_loop_->Own();
  thread_id_.store(std::this_thread::get_id());
  // Each grant has its own promise, so no session limits it.
  delegate_->OnSession({.belief_end = FastInstant::Never()});
  AnnounceStanding();
  for (bool is_running = true; is_running;) {
    if (const absl::Duration wait = TimeToWait(ReadClock().fast);
        wait > absl::ZeroDuration()) {
      loop_->WakeAfter(wait);
      shared_loop_->Sleep(ownership);
    }
    loop_->Wait(absl::ZeroDuration());
    is_running = tasks_.Run(fork_guard_);
    if (!fork_guard_.IsForked()) TakeTurn(ReadClock());
    if (fork_guard_.IsForked()) return;
  }
  // Validity ends before the connections do.
  const FastInstant now = ReadClock().fast;
  session_->holder().Close(now, LossReason::kClosed);
  session_->Write(now);
  if (!fork_guard_.IsForked()) session_->End();
}

absl::Duration AgentDriver::TimeToWait(FastInstant now) {
  const FastInstant next =
      std::min(session_->NextDeadline(), delegate_->NextDeadline());
  const absl::Duration wait =
      next == FastInstant::Never() ? absl::Hours(1) : next - now;
  return wait <= absl::ZeroDuration() || !learnt_.empty() || !tasks_.MaySleep()
             ? absl::ZeroDuration()
             : wait;
}

void AgentDriver::TakeTurn(const Now& now) {
  LeaseHolder& holder = session_->holder();
  session_->Read(now.fast);
  // What the callbacks have asked for is sent in the same turn.
  stepping_.swap(learnt_);
  for (Event& event : stepping_) {
    if (auto* const submitted = std::get_if<RequestSubmitted>(&event)) {
      holder.Submit(now.fast, submitted->request, std::move(submitted->body));
    } else if (const auto* const withdrawn =
                   std::get_if<RequestWithdrawn>(&event)) {
      holder.Withdraw(now.fast, withdrawn->request);
    } else if (std::holds_alternative<LeaveRequested>(event)) {
      is_leaving_ = true;
      holder.Close(now.fast, LossReason::kLeft);
    }
  }
  stepping_.clear();
  session_->Write(now.fast);
  if (fork_guard_.IsForked()) return;
  if (IsOnThread()) AnnounceStanding();
  if (is_leaving_ && holder.is_idle()) {
    is_leaving_ = false;
    delegate_->OnLeft();
  }
  delegate_->OnTurnEnded(now);
}

bool AgentDriver::HasReadyAgent() const {
  const AgentChooser::Link* const link = session_->holder().chooser().active();
  return link != nullptr && link->greeting.has_value() &&
         link->greeting->is_ready();
}

void AgentDriver::AnnounceStanding() {
  const AgentChooser::Link* const link = session_->holder().chooser().active();
  const Greeting none;
  const Greeting& greeting =
      link != nullptr && link->greeting.has_value() ? *link->greeting : none;
  if (std::exchange(is_ready_, greeting.is_ready()) == greeting.is_ready())
    return;
  delegate_->OnStanding({.joined = !greeting.cluster.IsNone(),
                         .has_leader = greeting.has_leader,
                         .has_session = greeting.has_session});
}

absl::StatusOr<LocalReply> AgentDriver::CallNow(RequestBody request) {
  LocalClient* const client = session_->Borrow();
  if (client == nullptr) {
    return absl::UnavailableError(session_->holder().chooser().problem());
  }
  return client->Call(std::move(request), kLocalReadTimeout);
}

Answer AgentDriver::ReadLocally(const Request& request) {
  absl::StatusOr<LocalReply> reply =
      CallNow(ClusterRequest{request, /*is_local=*/true});
  if (reply.ok()) return std::move(reply->answer);
  return {.outcome = Outcome::kUnavailable,
          .text = absl::StrCat(reply.status().message())};
}

AgentStatus AgentDriver::Status() {
  absl::StatusOr<LocalReply> reply = CallNow(StatusRequest());
  if (!reply.ok())
    return {.problems = {absl::StrCat(reply.status().message())}};
  return reply->status.value_or(AgentStatus());
}

}  // namespace

absl::StatusOr<std::unique_ptr<EngineDriver>> CreateAgentDriver(
    Agents agents, NodeOptions options, std::shared_ptr<Logger> log) {
  absl::StatusOr<std::unique_ptr<SharedLoop>> loop = SharedLoop::Create();
  if (!loop.ok()) return loop.status();
  auto driver = std::make_unique<AgentDriver>(std::move(options),
                                              std::move(log), *std::move(loop));
  const absl::Status connected = driver->Connect(std::move(agents));
  if (!connected.ok()) return connected;
  return driver;
}

}  // namespace cachalot
