#ifndef TOOLS_CLI_RUN_JOB_PROCESS_H_
#define TOOLS_CLI_RUN_JOB_PROCESS_H_

#include <poll.h>
#include <signal.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/types/span.h"
#include "engine/types/ids.h"
#include "io/os/socket.h"
#include "io/thin/holder_session.h"

// What the processes around a job do with their signals, descriptors and
// environment.
namespace cachalot::tools {

// What this process was started with, for the command.
struct SignalState {
  // Also makes sure that SIGCHLD is not ignored.
  static SignalState Take();
  void Restore() const;

  sigset_t mask;
  struct sigaction child;
};

// A signalfd(2) for SIGCHLD and those of `signals` that are not ignored. They
// are blocked from now on, as are the signals with which a terminal stops a
// process in the background.
FileDescriptor OpenSignals(absl::Span<const int> signals);

void BlockAllSignals();

// Prints a warning if processes of a job could escape on this system.
void WarnOfWeakness();

// In the process that becomes the command: sets its variables, and lets it
// inherit the session, with which it keeps the lock if its supervisors die.
// `secret` may be zero.
void PrepareJob(HolderSession& session, const std::string& key,
                FencingToken token, uint64_t secret);

// This process becomes `command`. If it cannot, it says why and returns the
// exit code 126 or 127.
int Execute(const std::vector<std::string>& command);

// Closes what this process has inherited besides the standard streams, so that
// no reader of an inherited pipe waits for it.
void CloseInherited();
// Closes every other descriptor but the standard streams. For a child of fork()
// that does not return to their owners.
void CloseAllBut(std::vector<int> kept);
void RedirectToNull(int fd);
// Both, for all three standard streams.
void LeaveStandardStreams();
// Reads all that a descriptor without blocking has. False at its end.
bool Drain(int fd);
inline pollfd ForInput(int fd) {
  return {.fd = fd, .events = POLLIN, .revents = 0};
}

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_JOB_PROCESS_H_
