#include "io/thin/agent_driver.h"

#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/agent/client_request.h"
#include "engine/base/check.h"
#include "io/driver/task_queue.h"
#include "io/os/fork_guard.h"
#include "io/os/quiet_thread.h"
#include "io/os/socket.h"
#include "io/thin/holder_session.h"

namespace cachalot {

namespace {

// How long the creation of a client waits for its first agent.
constexpr absl::Duration kFirstConnectTimeout = absl::Seconds(2);
// How long a read of the agent's own state may block the driver's thread.
constexpr absl::Duration kLocalReadTimeout = absl::Milliseconds(500);

class AgentDriver final : public EngineDriver, private HolderSession::Listener {
 public:
  AgentDriver(NodeOptions options, std::shared_ptr<Logger> log,
              std::unique_ptr<EventLoop> loop)
      : options_(std::move(options)),
        log_(std::move(log)),
        loop_(std::move(loop)),
        tasks_(loop_.get()) {}
  ~AgentDriver() override { Stop(); }

  // Errors: those of CreateAgentDriver().
  absl::Status Connect(Agents agents);

  void SetDelegate(Delegate* delegate) override { delegate_ = delegate; }
  absl::Status Start() override;
  void Stop() override;
  bool Post(Task task) override { return tasks_.Post(std::move(task)); }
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
  EventLoop* loop() override { return loop_.get(); }
  Logger* log() const override { return log_.get(); }

 private:
  void Run();
  void End();
  void TakeTurn();
  absl::Duration TimeToWait();
  void AnnounceStanding();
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
  const std::unique_ptr<EventLoop> loop_;
  TaskQueue tasks_;
  Delegate* delegate_ = nullptr;
  std::thread thread_;
  std::atomic<std::thread::id> thread_id_{};

  // Of the driver's thread.
  std::unique_ptr<HolderSession> session_;
  std::vector<Event> learnt_;
  std::vector<Event> stepping_;
  bool is_ready_ = false;  // as the delegate was told
  bool is_leaving_ = false;
};

absl::Status AgentDriver::Connect(Agents agents) {
  HolderOptions holder = {.request_timeout = options_.lease.request_timeout};
  if (getentropy(&holder.secret, sizeof holder.secret) != 0) {
    return SystemError("getentropy", errno);
  }
  auto session =
      HolderSession::Create(std::move(agents), holder, this, loop_.get());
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

void AgentDriver::Run() {
  thread_id_.store(std::this_thread::get_id());
  // Each grant has its own promise, so no session limits it.
  delegate_->OnSession({.belief_end = FastInstant::Never()});
  AnnounceStanding();
  for (bool is_running = true; is_running;) {
    loop_->Wait(TimeToWait());
    is_running = tasks_.Run(fork_guard_);
    TakeTurn();
    if (fork_guard_.IsForked()) return;
  }
  End();
}

// Without a lifeline, the agent would free the locks at once. Each HeldLock
// keeps this driver, and so the lifeline.
void AgentDriver::End() {
  // This sends the releases of the last tasks.
  TakeTurn();
  if (fork_guard_.IsForked()) return;
  const Holders holders = delegate_->FindHolders();
  if (holders == Holders::kWithoutHandle) session_->KeepLifelineUntilExit();
  if (holders != Holders::kNone) return session_->Disconnect();
  // Validity ends before the connections do.
  const FastInstant now = ReadClock().fast;
  session_->holder().Close(now, LossReason::kClosed);
  session_->Write(now);
  if (!fork_guard_.IsForked()) session_->End();
}

absl::Duration AgentDriver::TimeToWait() {
  const FastInstant next =
      std::min(session_->NextDeadline(), delegate_->NextDeadline());
  const absl::Duration wait =
      next == FastInstant::Never() ? absl::Hours(1) : next - ReadClock().fast;
  return wait <= absl::ZeroDuration() || !learnt_.empty() || !tasks_.MaySleep()
             ? absl::ZeroDuration()
             : wait;
}

void AgentDriver::TakeTurn() {
  if (fork_guard_.IsForked()) return;
  // Read before anything is sent: validity counts from it.
  const Now now = ReadClock();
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
  AnnounceStanding();
  if (is_leaving_ && holder.is_idle()) {
    is_leaving_ = false;
    delegate_->OnLeft();
  }
  delegate_->OnTurnEnded(now);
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
  absl::StatusOr<std::unique_ptr<EventLoop>> loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  auto driver = std::make_unique<AgentDriver>(std::move(options),
                                              std::move(log), *std::move(loop));
  const absl::Status connected = driver->Connect(std::move(agents));
  if (!connected.ok()) return connected;
  return driver;
}

}  // namespace cachalot
