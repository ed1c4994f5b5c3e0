#include "io/os/event_loop.h"

#include <errno.h>
#include <sched.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "engine/base/check.h"

namespace cachalot {
namespace {

constexpr int64_t kNotArmed = std::numeric_limits<int64_t>::max();
constexpr int64_t kNanosecondsPerSecond = 1'000'000'000;
// Handled before the loop looks at the time again.
constexpr int kEventsPerWaitMax = 64;
// No wait is longer, so that the arithmetic stays within 64 bits.
constexpr int64_t kTimeoutMax = 24 * 3600 * kNanosecondsPerSecond;
// How late a timer may be left, as the kernel's default timer slack (prctl(2)).
constexpr int64_t kSlackMax = 50'000;

// The thread's CPU time is read after turns of this length in all.
constexpr int64_t kUnmeteredMax = 1'000'000;

// Suspension counts: who believes in a lock must learn at resume that it is
// over.
int64_t ReadClock(clockid_t clock) {
  timespec time;
  CHECK(clock_gettime(clock, &time) == 0);
  return int64_t{time.tv_sec} * kNanosecondsPerSecond + time.tv_nsec;
}
int64_t BootTime() { return ReadClock(CLOCK_BOOTTIME); }
// A system call, unlike the other clocks.
int64_t ThreadTime() { return ReadClock(CLOCK_THREAD_CPUTIME_ID); }

uint64_t Tag(int fd, uint32_t generation) {
  return uint64_t{generation} << 32 | static_cast<uint32_t>(fd);
}

// Edge triggered, so that neither has to be read to fall silent.
bool Watch(int epoll, int fd) {
  epoll_event event = {.events = EPOLLIN | EPOLLET,
                       .data = {.u64 = Tag(fd, 0)}};
  return epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

}  // namespace

absl::StatusOr<std::unique_ptr<EventLoop>> EventLoop::Create() {
  FileDescriptor epoll(epoll_create1(EPOLL_CLOEXEC));
  if (!epoll.is_open()) return SystemError("epoll_create1", errno);
  FileDescriptor timer(
      timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC));
  if (!timer.is_open()) return SystemError("timerfd_create", errno);
  FileDescriptor waker(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
  if (!waker.is_open()) return SystemError("eventfd", errno);
  if (!Watch(epoll.get(), timer.get()) || !Watch(epoll.get(), waker.get())) {
    return SystemError("epoll_ctl", errno);
  }
  return std::unique_ptr<EventLoop>(
      new EventLoop(std::move(epoll), std::move(timer), std::move(waker)));
}

EventLoop::EventLoop(FileDescriptor epoll, FileDescriptor timer,
                     FileDescriptor waker)
    : epoll_(std::move(epoll)),
      timer_(std::move(timer)),
      waker_(std::move(waker)),
      armed_for_(kNotArmed) {}

absl::Status EventLoop::Add(int fd, uint32_t events, Handler* handler) {
  const auto slot = static_cast<size_t>(fd);
  if (slot >= registrations_.size()) registrations_.resize(slot + 1);
  Registration& registration = registrations_[slot];
  CHECK(registration.handler == nullptr) << "descriptor " << fd;
  ++registration.generation;
  epoll_event event = {.events = events,
                       .data = {.u64 = Tag(fd, registration.generation)}};
  if (epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event) != 0) {
    return SystemError("epoll_ctl", errno);
  }
  registration.handler = handler;
  return absl::OkStatus();
}

void EventLoop::Modify(int fd, uint32_t events) {
  const Registration& registration = registrations_[static_cast<size_t>(fd)];
  CHECK(registration.handler != nullptr) << "descriptor " << fd;
  epoll_event event = {.events = events,
                       .data = {.u64 = Tag(fd, registration.generation)}};
  CHECK(epoll_ctl(epoll_.get(), EPOLL_CTL_MOD, fd, &event) == 0);
}

void EventLoop::Remove(int fd) {
  const auto slot = static_cast<size_t>(fd);
  if (slot >= registrations_.size()) return;
  if (std::exchange(registrations_[slot].handler, nullptr) == nullptr) return;
  CHECK(epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, fd, nullptr) == 0);
}

void EventLoop::Wait(absl::Duration timeout) {
  const bool may_sleep = timeout > absl::ZeroDuration();
  if (may_sleep) {
    WakeAfter(timeout);
  } else if (awake_since_ != 0) {
    NoteTurn(BootTime());
  }
  std::array<epoll_event, kEventsPerWaitMax> events;
  const int count = may_sleep && polling_.has_value()
                        ? PollAndCollect(absl::MakeSpan(events), *polling_)
                        : Collect(absl::MakeSpan(events), may_sleep);
  awake_since_ = BootTime();
  if (worked_until_ == 0) worked_until_ = ThreadTime();
  for (int i = 0; i < count; ++i) Dispatch(events[static_cast<size_t>(i)]);
}

int EventLoop::Collect(absl::Span<epoll_event> events, bool may_sleep) const {
  return epoll_wait(epoll_.get(), events.data(),
                    static_cast<int>(events.size()), may_sleep ? -1 : 0);
}

int EventLoop::PollAndCollect(absl::Span<epoll_event> events,
                              BusyPolling& polling) const {
  const int64_t begin = BootTime();
  const int64_t allowance = polling.Allowance(begin);
  int count = 0;
  for (int64_t now = begin; count == 0 && now - begin < allowance;) {
    // The peer for which it waits may need this processor.
    sched_yield();
    const int64_t before = std::exchange(now, BootTime());
    polling.NoteYield(before, now);
    count = Collect(events, /*may_sleep=*/false);
  }
  if (count == 0) count = Collect(events, /*may_sleep=*/true);
  polling.NoteWait(allowance, BootTime() - begin);
  return count;
}

void EventLoop::NoteTurn(int64_t now) {
  if (awake_since_ == 0) return;
  const int64_t turn = now - std::exchange(awake_since_, 0);
  longest_turn_ = std::max(longest_turn_, turn);
  unmetered_ += turn;
  if (unmetered_ < kUnmeteredMax) return;
  unmetered_ = 0;
  const int64_t worked = ThreadTime();
  busiest_turn_ =
      std::max(busiest_turn_, std::min(turn, worked - worked_until_));
  worked_until_ = worked;
}

void EventLoop::WakeAfter(absl::Duration timeout) {
  const int64_t now = BootTime();
  NoteTurn(now);
  if (timeout > absl::ZeroDuration()) {
    Arm(now, timeout);
  } else {
    Wake();
  }
}

void EventLoop::Wake() {
  const uint64_t one = 1;
  // Fails only if the counter is full, and then the loop is awake.
  // write(2) would let pthread_cancel() end a call that is already posted.
  syscall(SYS_write, waker_.get(), &one, sizeof(one));
}

// A timer that fires early costs one empty turn; moving it on each time that a
// deadline moves back, as a follower's does with each heartbeat, would cost a
// system call in every turn. So would a deadline of the fast clock, which comes
// a little earlier with each reading.
void EventLoop::Arm(int64_t now, absl::Duration timeout) {
  if (timeout == absl::InfiniteDuration()) return;
  const int64_t wait =
      std::clamp<int64_t>(absl::ToInt64Nanoseconds(timeout), 1, kTimeoutMax);
  const int64_t target = now + wait;
  if (armed_for_ <= target + std::min(wait / 16, kSlackMax)) return;
  armed_for_ = target;
  const itimerspec time = {
      .it_interval = {},
      .it_value = {.tv_sec = target / kNanosecondsPerSecond,
                   .tv_nsec = target % kNanosecondsPerSecond}};
  CHECK(timerfd_settime(timer_.get(), TFD_TIMER_ABSTIME, &time, nullptr) == 0);
}

void EventLoop::Dispatch(const epoll_event& event) {
  const auto fd = static_cast<int>(event.data.u64 & 0xffffffff);
  if (fd == timer_.get()) {
    armed_for_ = kNotArmed;
    return;
  }
  if (fd == waker_.get()) return;
  const Registration& registration = registrations_[static_cast<size_t>(fd)];
  if (registration.handler == nullptr) return;
  if (Tag(fd, registration.generation) != event.data.u64) return;
  registration.handler->OnReady(event.events);
}

}  // namespace cachalot
