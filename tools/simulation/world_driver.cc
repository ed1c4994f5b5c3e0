#include "tools/simulation/world_driver.h"

#include <utility>
#include <variant>

#include "engine/base/check.h"
#include "engine/base/overloaded.h"

namespace cachalot {

WorldDriver::WorldDriver(DrivenWorld* world, sim::HostId host,
                         Listener* listener, std::shared_ptr<Logger> log)
    : world_(*world),
      host_(host),
      listener_(*listener),
      log_(std::move(log)),
      wake_at_(std::make_shared<sim::RealInstant>(sim::RealInstant::Never())) {
  world_.world().Start(host_);
  world_.Attach(host_, this);
}

WorldDriver::~WorldDriver() { Kill(); }

const Node& WorldDriver::node() const {
  return last_node_.has_value() ? *last_node_ : *world_.world().node(host_);
}

EventLoop* WorldDriver::loop() {
  if (loop_ == nullptr) loop_ = EventLoop::Create().value();
  return loop_.get();
}

// --- The end of the process --------------------------------------------------

void WorldDriver::Detach() {
  CHECK(!is_in_turn_) << "a driver cannot be stopped from its own thread";
  last_node_.emplace(node());
  last_reading_ = world_.world().Read(host_);
  wake_at_ = nullptr;
  world_.Attach(host_, nullptr);
}

void WorldDriver::Kill() {
  if (!is_running()) return;
  Detach();
  world_.world().Crash(host_);
}

// As in the real driver, what was posted runs, so that each call is answered.
void WorldDriver::Stop() {
  if (std::exchange(is_stopped_, true)) return;
  is_in_turn_ = true;
  RunTasks();
  is_in_turn_ = false;
  if (!is_running()) return;
  listener_.OnUsed();
  for (Event& event : std::exchange(learnt_, {}))
    world_.world().Enqueue(host_, std::move(event));
  Detach();
  world_.world().Quit(host_);
}

// --- Calls -------------------------------------------------------------------

Now WorldDriver::ReadClock() {
  if (!is_running()) return last_reading_;
  listener_.OnUsed();
  const Now now = world_.world().Read(host_);
  if (!is_in_turn_) listener_.OnClockRead();
  return now;
}

bool WorldDriver::Post(Task task) {
  if (is_stopped_) return false;
  if (is_running()) listener_.OnUsed();
  tasks_.push_back(std::move(task));
  Wake();
  return true;
}

void WorldDriver::Learn(Event&& event) {
  if (!is_running()) return;
  listener_.OnLearned(event);
  learnt_.push_back(std::move(event));
  Wake();
}

// The end of a turn looks for work by itself.
void WorldDriver::Wake() {
  if (is_running() && !is_in_turn_)
    world_.world().Enqueue(host_, TimeAdvanced{});
}

// --- Turns -------------------------------------------------------------------

// A callback that throws ends the program, as on a real driver's thread.
// NOLINTNEXTLINE(bugprone-exception-escape)
void WorldDriver::Stepped(const sim::World& world, sim::HostId /*host*/,
                          const Event& event, const Actions& actions) noexcept {
  is_in_turn_ = true;
  for (const Action& action : actions) Deliver(action);
  if (!std::holds_alternative<TurnEnded>(event)) {
    is_in_turn_ = false;
    return;
  }
  delegate_->OnTurnEnded(world.reading());
  is_in_turn_ = false;
  listener_.OnTurnEnded();
  if (!tasks_.empty() || !learnt_.empty()) Wake();
  ArmWake();
}

std::vector<Event> WorldDriver::FinishTurn(const sim::World& /*world*/,
                                           sim::HostId /*host*/) noexcept {
  is_in_turn_ = true;
  if (loop_ != nullptr) loop_->Wait(absl::ZeroDuration());
  RunTasks();
  is_in_turn_ = false;
  return std::exchange(learnt_, {});
}

void WorldDriver::Deliver(const Action& action) {
  Delegate& service = *delegate_;
  std::visit(
      Overloaded{[&](const AnswerRequest& answer) {
                   listener_.OnAnswered(answer);
                   service.OnAnswer(answer.request, Answer(answer.answer));
                 },
                 [&](const NotifyHolder& notice) {
                   listener_.OnNotified(notice);
                   service.OnHolderNotified(notice);
                 },
                 [&](const AnnounceStanding& it) { service.OnStanding(it); },
                 [&](const AnnounceSession& it) { service.OnSession(it); },
                 [&](const LeaveRefused& it) { service.OnLeaveRefused(it); },
                 [&](const LeaveCompleted&) { service.OnLeft(); },
                 [](const auto& /*for_the_world*/) {}},
      action);
}

void WorldDriver::RunTasks() {
  for (Task& task : std::exchange(tasks_, {})) task();
}

void WorldDriver::ArmWake() {
  const sim::RealInstant due =
      world_.world().clock(host_).When({.fast = delegate_->NextDeadline()});
  if (due >= *wake_at_) return;
  *wake_at_ = due;
  world_.At(due, [this, due, timer = std::weak_ptr(wake_at_)] {
    const std::shared_ptr<sim::RealInstant> wake_at = timer.lock();
    if (wake_at == nullptr || *wake_at != due) return;
    *wake_at = sim::RealInstant::Never();
    Wake();
  });
}

absl::StatusOr<std::unique_ptr<Coordinator>> CoordinatorPeer::Create(
    std::unique_ptr<EngineDriver> driver, std::shared_ptr<Logger> log,
    CoordinatorOptions options) {
  return Coordinator::Over(std::move(driver), std::move(log),
                           std::move(options));
}

}  // namespace cachalot
