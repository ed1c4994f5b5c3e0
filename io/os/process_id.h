#ifndef IO_OS_PROCESS_ID_H_
#define IO_OS_PROCESS_ID_H_

#include <sys/types.h>

#include <csignal>
#include <optional>

namespace cachalot {

// The id of one process or process group. kill(2) takes 0 for the caller's
// group and -1 for every process, and a failed call often leaves such a number
// behind, so all signals are sent through this type.
class ProcessId {
 public:
  // Nothing if `number` is below 2. The group of process 1 would be -1.
  static std::optional<ProcessId> From(pid_t number) {
    if (number < 2) return std::nullopt;
    return ProcessId(number);
  }

  pid_t number() const { return number_; }

  // These return false if no process received the signal.
  bool Signal(int signal) const { return kill(number_, signal) == 0; }
  bool SignalGroup(int signal) const { return kill(-number_, signal) == 0; }

 private:
  explicit ProcessId(pid_t number) : number_(number) {}

  pid_t number_;
};

}  // namespace cachalot

#endif  // IO_OS_PROCESS_ID_H_
