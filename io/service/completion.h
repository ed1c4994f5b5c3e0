#ifndef IO_SERVICE_COMPLETION_H_
#define IO_SERVICE_COMPLETION_H_

#include <atomic>
#include <cstdint>

namespace cachalot {

// Lets one thread wait until another has done something, once. The waiter may
// destroy it as soon as Wait() returns.
//
// Unlike absl::Notification it has no mutex, for which the woken thread would
// have to wait again. Unlike sem_wait(3), Wait() is no cancellation point.
class Completion {
 public:
  void Complete();
  void Wait();

 private:
  enum State : uint32_t { kPending, kAwaited, kComplete };

  std::atomic<State> state_{kPending};
};

}  // namespace cachalot

#endif  // IO_SERVICE_COMPLETION_H_
