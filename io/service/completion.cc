#include "io/service/completion.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "io/os/virtual_thread.h"

namespace cachalot {

void Completion::Complete() {
  // The object may be gone after the exchange. FUTEX_WAKE does not access it,
  // and every user of futex(2) must tolerate a spurious wake-up.
  void* const address = &state_;
  if (state_.exchange(kComplete) == kAwaited)
    syscall(SYS_futex, address, FUTEX_WAKE_PRIVATE, 1);
}

void Completion::Wait() {
  if (VirtualThread* const thread = VirtualThread::Current()) {
    thread->Await([this] { return state_.load() == kComplete; },
                  absl::InfiniteDuration());
    return thread->Checkpoint();
  }
  State expected = kPending;
  state_.compare_exchange_strong(expected, kAwaited);
  while (state_.load() != kComplete)
    syscall(SYS_futex, &state_, FUTEX_WAIT_PRIVATE, kAwaited, nullptr);
}

}  // namespace cachalot
