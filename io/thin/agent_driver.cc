#include "io/thin/agent_driver.h"

#include <errno.h>
#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <optional>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "io/driver/task_queue.h"
#include "io/os/clock.h"
#include "io/os/fork_guard.h"
#include "io/os/quiet_thread.h"
#include "io/os/unshared.h"
#include "io/thin/thin_client.h"
#include "io/thin/translation.h"

namespace cachalot {
namespace {

constexpr absl::Duration kConnectTimeout = absl::Seconds(1);
constexpr absl::Duration kConnectPause = absl::Milliseconds(50);
// One of several agents is asked for its status at this interval, and given up
// when it has not been ready for kAgentPatience.
constexpr absl::Duration kProbeInterval = absl::Milliseconds(250);
constexpr absl::Duration kAgentPatience = absl::Seconds(1);
// How long a read of the agent's own state may block the driver's thread.
constexpr absl::Duration kLocalReadTimeout = absl::Milliseconds(500);

using Connected = absl::StatusOr<std::unique_ptr<LocalClient>>;

class AgentDriver final : public EngineDriver, private ThinClient::Output {
 public:
  AgentDriver(Agents agents, NodeOptions options, std::shared_ptr<Logger> log,
              std::unique_ptr<EventLoop> loop, uint64_t salt)
      : agents_(std::move(agents)),
        options_(std::move(options)),
        log_(std::move(log)),
        loop_(std::move(loop)),
        tasks_(loop_.get()),
        client_(options_.lease.request_timeout, salt, this),
        lines_(agents_.size()) {}
  ~AgentDriver() override { Stop(); }

  // Uses the agent at `place`, or tries the next one after a pause.
  void OnConnected(size_t place, Connected connected);

  void SetDelegate(Delegate* delegate) override { delegate_ = delegate; }
  absl::Status Start() override;
  void Stop() override;
  bool Post(Task task) override { return tasks_.Post(std::move(task)); }
  bool IsOnThread() const override {
    return thread_id_.load() == std::this_thread::get_id();
  }
  Now ReadClock() override { return clock_.Read(); }
  void Learn(Event&& event) override { learnt_.push_back(std::move(event)); }
  const NodeOptions& options() const override { return options_; }
  Answer ReadLocally(const Request& request) override;
  AgentStatus Status() override;
  void AddOutage(Answer&) const override {}
  Answer Recover(bool) override {
    return {.outcome = Outcome::kRefused,
            .text = "a client cannot recover a cluster"};
  }
  std::string FindLeaveObstacle() const override { return ""; }
  Answer MakeBackup(bool, Backup&) override {
    return {.outcome = Outcome::kRefused,
            .text = "a client has no state to back up"};
  }
  EventLoop* loop() override { return loop_.get(); }
  Logger* log() const override { return log_.get(); }

 private:
  // The connection to one agent. It stays open when another agent is used,
  // because locks may hang on it.
  struct Line : EventLoop::Handler {
    void OnReady(uint32_t) override { is_ready = true; }

    std::unique_ptr<LocalClient> client;  // null: not connected
    uint32_t watched = EPOLLIN;
    bool is_ready = false;
    uint64_t probe = 0;  // the kStatus that is not answered; zero: none
  };

  void Run();
  void TakeTurn();
  absl::Duration TimeToWait();
  void Read(FastInstant now, size_t place);
  void Write(FastInstant now, size_t place);
  void Disconnect(FastInstant now, size_t place, std::string problem);
  void Use(FastInstant now, size_t place);
  // Connects, probes, or gives the present agent up, as is due.
  void LookAfterAgent(FastInstant now);
  bool NeedsLook() const;
  void OnStatus(FastInstant now, const AgentStatus& status);
  absl::StatusOr<LocalReply> CallNow(LocalRequest request);

  uint64_t Send(size_t place, const LocalRequest& request) override {
    return lines_[place].client->Send(request);
  }
  void OnAnswer(RequestId request, Answer&& answer) override {
    if (!fork_guard_.IsForked())
      delegate_->OnAnswer(request, std::move(answer));
  }
  void OnHolderNotified(const NotifyHolder& notice) override {
    if (!fork_guard_.IsForked()) delegate_->OnHolderNotified(notice);
  }

  const Agents agents_;
  const NodeOptions options_;
  const std::shared_ptr<Logger> log_;  // may be null
  const ForkGuard fork_guard_;
  const std::unique_ptr<EventLoop> loop_;
  TaskQueue tasks_;
  Clock clock_;
  Delegate* delegate_ = nullptr;
  std::thread thread_;
  std::atomic<std::thread::id> thread_id_{};
  // Connects, since that may wait for a name server, a disk or a handshake.
  std::thread dialer_;
  std::atomic<bool> is_stopping_{false};

  // Of the driver's thread.
  ThinClient client_;
  std::vector<Event> learnt_;
  std::vector<Line> lines_;
  size_t place_ = 0;       // of the agent that is used, or is tried next
  bool is_used_ = false;   // it is connected
  bool is_ready_ = false;  // it has said that it can take locks
  FastInstant ready_at_;   // when it last said so, or was chosen
  FastInstant look_at_;
  std::string problem_;  // why no agent is used
  bool is_leaving_ = false;
};

absl::Status AgentDriver::Start() {
  absl::StatusOr<std::thread> thread = StartQuietThread([this] { Run(); });
  if (!thread.ok()) return thread.status();
  thread_ = *std::move(thread);
  pthread_setname_np(thread_.native_handle(), "cachalot");
  return absl::OkStatus();
}

void AgentDriver::Stop() {
  is_stopping_ = true;
  tasks_.BeginStop(/*is_running=*/thread_.joinable());
  if (!thread_.joinable()) return;
  CHECK(!IsOnThread()) << "a driver cannot be stopped from its own thread";
  thread_.join();
  if (dialer_.joinable()) dialer_.join();
}

void AgentDriver::Run() {
  thread_id_.store(std::this_thread::get_id());
  // Each grant has its own promise, so no session limits it.
  delegate_->OnSession({.belief_end = FastInstant::Never()});
  for (bool is_running = true; is_running;) {
    loop_->Wait(TimeToWait());
    is_running = tasks_.Run(fork_guard_);
    TakeTurn();
    if (fork_guard_.IsForked()) return;
  }
  // Belief ends before the connections do.
  const FastInstant now = clock_.Read().fast;
  client_.Close(now, LossReason::kClosed);
  for (size_t place = 0; place < lines_.size(); ++place) {
    Write(now, place);
    Disconnect(now, place, "this client is closed");
  }
}

absl::Duration AgentDriver::TimeToWait() {
  const bool has_news =
      std::any_of(lines_.begin(), lines_.end(),
                  [](const Line& line) { return line.is_ready; });
  if (has_news || !learnt_.empty() || !tasks_.MaySleep())
    return absl::ZeroDuration();
  FastInstant next =
      std::min(client_.NextDeadline(), delegate_->NextDeadline());
  if (NeedsLook()) next = std::min(next, look_at_);
  if (next == FastInstant::Never()) return absl::Hours(1);
  return std::max(next - clock_.Read().fast, absl::ZeroDuration());
}

void AgentDriver::TakeTurn() {
  if (fork_guard_.IsForked()) return;
  // Read before anything is sent: belief counts from it.
  const Now now = clock_.Read();
  client_.OnTime(now.fast);
  for (size_t place = 0; place < lines_.size(); ++place) {
    if (std::exchange(lines_[place].is_ready, false)) Read(now.fast, place);
  }
  for (Event& event : std::exchange(learnt_, {})) {
    if (auto* const submitted = std::get_if<RequestSubmitted>(&event)) {
      client_.Submit(now.fast, submitted->request, std::move(submitted->body));
    } else if (const auto* const withdrawn =
                   std::get_if<RequestWithdrawn>(&event)) {
      client_.Withdraw(withdrawn->request);
    } else if (std::holds_alternative<LeaveRequested>(event)) {
      is_leaving_ = true;
      client_.Close(now.fast, LossReason::kLeft);
    }
  }
  if (fork_guard_.IsForked()) return;
  if (look_at_ <= now.fast && NeedsLook()) LookAfterAgent(now.fast);
  for (size_t place = 0; place < lines_.size(); ++place) Write(now.fast, place);
  if (is_leaving_ && client_.is_idle()) {
    is_leaving_ = false;
    delegate_->OnLeft();
  }
  delegate_->OnTurnEnded(now);
}

void AgentDriver::Read(FastInstant now, size_t place) {
  Line& line = lines_[place];
  if (line.client == nullptr) return;
  const absl::Status read = line.client->ReadSome();
  while (std::optional<LocalReply> reply = line.client->TakeReply()) {
    if (reply->id != line.probe) {
      client_.OnReply(now, place, *std::move(reply));
      continue;
    }
    line.probe = 0;
    if (place == place_ && is_used_ && reply->status.has_value())
      OnStatus(now, *reply->status);
  }
  if (!read.ok()) Disconnect(now, place, absl::StrCat(read.message()));
}

void AgentDriver::Write(FastInstant now, size_t place) {
  Line& line = lines_[place];
  if (line.client == nullptr) return;
  const FrameWriter::Progress progress = line.client->WriteSome();
  if (progress == FrameWriter::Progress::kBroken) {
    return Disconnect(now, place, "the agent closed the connection");
  }
  const uint32_t wanted = progress == FrameWriter::Progress::kBlocked
                              ? EPOLLIN | EPOLLOUT
                              : EPOLLIN;
  if (std::exchange(line.watched, wanted) != wanted)
    loop_->Modify(line.client->fd(), wanted);
}

void AgentDriver::Disconnect(FastInstant now, size_t place,
                             std::string problem) {
  Line& line = lines_[place];
  if (line.client == nullptr) return;
  if (is_used_ && place == place_) {
    is_used_ = false;
    place_ = (place_ + 1) % lines_.size();
    look_at_ = now + kConnectPause;
    problem_ = std::move(problem);
    client_.Use(now, std::nullopt, problem_);
    if (std::exchange(is_ready_, false)) delegate_->OnStanding({});
  }
  client_.OnDisconnected(now, place);
  loop_->Remove(line.client->fd());
  line = Line();
}

void AgentDriver::OnConnected(size_t place, Connected connected) {
  if (dialer_.joinable()) dialer_.join();
  const FastInstant now = clock_.Read().fast;
  const absl::Status added =
      connected.ok() ? loop_->Add((*connected)->fd(), EPOLLIN, &lines_[place])
                     : connected.status();
  if (added.ok()) {
    CloseInChildren((*connected)->fd());
    lines_[place].client = *std::move(connected);
    return Use(now, place);
  }
  problem_ = absl::StrCat(added.message());
  client_.Use(now, std::nullopt, problem_);
  place_ = (place + 1) % lines_.size();
  look_at_ = now + kConnectPause;
}

void AgentDriver::Use(FastInstant now, size_t place) {
  place_ = place;
  is_used_ = true;
  look_at_ = ready_at_ = now;
  client_.Use(now, place);
}

bool AgentDriver::NeedsLook() const {
  return !dialer_.joinable() &&
         (!is_ready_ || (lines_.size() > 1 && !client_.is_idle()));
}

void AgentDriver::LookAfterAgent(FastInstant now) {
  Line& line = lines_[place_];
  // The time in which nobody has asked the agent does not count against it.
  if (is_ready_ && line.probe == 0) ready_at_ = now;
  look_at_ = now + (is_ready_ ? kProbeInterval : kConnectPause);
  if (is_used_ && lines_.size() > 1 && now - ready_at_ > kAgentPatience) {
    is_used_ = false;
    place_ = (place_ + 1) % lines_.size();
    problem_ = "no agent in the list is ready";
    client_.Use(now, std::nullopt, problem_);
    if (std::exchange(is_ready_, false)) delegate_->OnStanding({});
    look_at_ = now;
  } else if (is_used_) {
    if (line.probe == 0)
      line.probe = line.client->Send({.operation = LocalOperation::kStatus});
  } else if (line.client != nullptr) {
    Use(now, place_);
  } else if (!is_stopping_) {
    absl::StatusOr<std::thread> dialer =
        StartQuietThread([this, place = place_] {
          Connected connected = agents_.ConnectTo(
              place, {.timeout = kConnectTimeout, .is_interrupted = [this] {
                        return is_stopping_.load();
                      }});
          Post([this, place, connected = std::move(connected)]() mutable {
            OnConnected(place, std::move(connected));
          });
        });
    if (dialer.ok()) dialer_ = *std::move(dialer);
  }
}

void AgentDriver::OnStatus(FastInstant now, const AgentStatus& status) {
  Standing standing = status.standing;
  standing.was_kicked = false;  // that ends the agent, not its clients
  standing.has_session &= !status.is_leaving;
  const bool is_ready =
      standing.joined && standing.has_leader && standing.has_session;
  if (is_ready) ready_at_ = now;
  if (std::exchange(is_ready_, is_ready) != is_ready)
    delegate_->OnStanding(standing);
}

absl::StatusOr<LocalReply> AgentDriver::CallNow(LocalRequest request) {
  if (!is_used_) return absl::UnavailableError(problem_);
  Line& line = lines_[place_];
  // Replies to other requests may be read with it.
  line.is_ready = true;
  return line.client->Call(std::move(request), kLocalReadTimeout);
}

Answer AgentDriver::ReadLocally(const Request& request) {
  LocalRequest local = ToLocalRequest(request);
  local.is_local = true;
  absl::StatusOr<LocalReply> reply = CallNow(std::move(local));
  if (reply.ok()) return std::move(reply->answer);
  return {.outcome = Outcome::kUnavailable,
          .text = absl::StrCat(reply.status().message())};
}

AgentStatus AgentDriver::Status() {
  absl::StatusOr<LocalReply> reply =
      CallNow({.operation = LocalOperation::kStatus});
  if (!reply.ok())
    return {.problems = {absl::StrCat(reply.status().message())}};
  return reply->status.value_or(AgentStatus());
}

}  // namespace

absl::StatusOr<std::unique_ptr<EngineDriver>> CreateAgentDriver(
    Agents agents, NodeOptions options, std::shared_ptr<Logger> log) {
  absl::StatusOr<std::unique_ptr<EventLoop>> loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  uint64_t salt = 0;
  if (getentropy(&salt, sizeof salt) != 0)
    return SystemError("getentropy", errno);
  size_t place = 0;
  Connected first = agents.Connect({.timeout = 2 * kConnectTimeout}, &place);
  if (!first.ok() && !absl::IsUnavailable(first.status()))
    return first.status();
  auto driver =
      std::make_unique<AgentDriver>(std::move(agents), std::move(options),
                                    std::move(log), *std::move(loop), salt);
  driver->OnConnected(place, std::move(first));
  return driver;
}

}  // namespace cachalot
