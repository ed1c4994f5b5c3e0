#ifndef IO_OS_BUSY_POLLING_H_
#define IO_OS_BUSY_POLLING_H_

#include <cstdint>

namespace cachalot {

// Decides whether a loop polls before it sleeps. Waking an idle processor takes
// longer than most turns, above all in a virtual machine, and a request needs
// several such wake-ups in sequence. So a loop polls while its waits are short,
// and never when it is idle. It reads no clock; times are nanoseconds.
class BusyPolling {
 public:
  // The longest poll: a few round trips on loopback, or one in a data center.
  static constexpr int64_t kLimit = 300'000;

  // For how long a wait that begins now is to poll.
  int64_t Allowance(int64_t now) const;
  // The loop has left its processor to other threads for that time.
  void NoteYield(int64_t begin, int64_t end);
  // A wait with that allowance has ended after `length`.
  void NoteWait(int64_t allowance, int64_t length);

 private:
  int score_ = 0;  // rises with each short wait
  int64_t paused_until_ = 0;
};

}  // namespace cachalot

#endif  // IO_OS_BUSY_POLLING_H_
