#include "tools/simulation/stepped_thread.h"

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <cstdlib>
#include <exception>
#include <mutex>
#include <utility>

namespace cachalot {
namespace {

std::atomic<std::terminate_handler> former_terminate_handler = nullptr;

}  // namespace

struct SteppedThread::Baton {
  enum class State : uint8_t { kParked, kRunning, kStuck, kEnded };

  void Set(State next) {
    {
      const std::lock_guard lock(mutex);
      state = next;
    }
    has_changed.notify_one();
  }
  void AwaitRunning(bool is_running) {
    std::unique_lock lock(mutex);
    has_changed.wait(lock,
                     [&] { return (state == State::kRunning) == is_running; });
  }

  std::mutex mutex;
  std::condition_variable has_changed;
  State state = State::kParked;
};

thread_local SteppedThread::Baton* SteppedThread::survivor_ = nullptr;

SteppedThread::SteppedThread(std::function<void()> body)
    : baton_(std::make_shared<Baton>()),
      thread_([baton = baton_, body = std::move(body)]() mutable {
        baton->AwaitRunning(true);
        body();
        body = nullptr;
        baton->Set(Baton::State::kEnded);
      }) {}

SteppedThread::~SteppedThread() {
  if (thread_.joinable()) thread_.detach();
}

void SteppedThread::Resume() {
  baton_->Set(Baton::State::kRunning);
  baton_->AwaitRunning(false);
  // The destructors of its thread_local objects run before anything else does.
  if (has_ended()) thread_.join();
}

bool SteppedThread::has_ended() const {
  return baton_->state == Baton::State::kEnded;
}

bool SteppedThread::can_run() const {
  return baton_->state == Baton::State::kParked;
}

void SteppedThread::Park() {
  Baton& baton = *baton_;
  baton.Set(Baton::State::kParked);
  baton.AwaitRunning(true);
}

void SteppedThread::SurviveTerminate() {
  survivor_ = baton_.get();
  const std::terminate_handler former = std::set_terminate(&OnTerminate);
  if (former != &OnTerminate) former_terminate_handler = former;
}

void SteppedThread::OnTerminate() {
  if (survivor_ != nullptr) {
    survivor_->Set(Baton::State::kStuck);
    survivor_->AwaitRunning(true);  // which it never is again
  }
  if (const std::terminate_handler former = former_terminate_handler) former();
  std::abort();
}

}  // namespace cachalot
