#include "tools/base/exit_codes.h"

#include <cstdio>

#include "absl/strings/str_cat.h"
#include "io/os/escape.h"

namespace cachalot::tools {

ExitCode ExitCodeOf(const absl::Status& status) {
  // The codes' meanings: the top of io/api/coordinator.h.
  switch (status.code()) {
    case absl::StatusCode::kOk:
      return ExitCode::kOk;
    case absl::StatusCode::kAlreadyExists:
    case absl::StatusCode::kDeadlineExceeded:
      return ExitCode::kRefused;
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kPermissionDenied:  // a port, a socket's folder
    case absl::StatusCode::kNotFound:
    case absl::StatusCode::kOutOfRange:
      return ExitCode::kInvalid;
    case absl::StatusCode::kFailedPrecondition:
      return ExitCode::kNotHeld;
    case absl::StatusCode::kCancelled:
    case absl::StatusCode::kResourceExhausted:
    case absl::StatusCode::kUnavailable:
      return ExitCode::kUnavailable;
    case absl::StatusCode::kDataLoss:
      return ExitCode::kOutput;
    case absl::StatusCode::kInternal:
      // The operating system said no: that much is known.
      return ExitCode::kUnavailable;
    default:
      return ExitCode::kUnknown;
  }
}

ExitCode ExitCodeOfSignal(int signal) {
  return static_cast<ExitCode>(128 + signal);
}

absl::string_view ExitCodesHelp() {
  return "Exit codes:\n"
         "  0  success\n"
         "  1  refused: held by another client, the wait timed out, or not "
         "possible\n"
         "  2  invalid: the command line, a limit or an address\n"
         "  3  not held by this caller\n"
         "  4  unavailable: no agent, no cluster, no leader, or overloaded\n"
         "  5  unknown: the operation may or may not have taken effect\n"
         "  6  the output could not be written; a lock just acquired is "
         "released\n"
         "  128 + N  interrupted by signal N (130: Ctrl+C); nothing is held\n";
}

absl::string_view RunExitCodesHelp() {
  return "Exit codes:\n"
         "  the command's own, or 128 + N if signal N ended it\n"
         "  2    invalid: the command line, a limit or an address\n"
         "  75   not acquired: the wait timed out\n"
         "  76   lost: the command was terminated because the lock was lost\n"
         "  77   unavailable: no agent, no cluster, no leader, or overloaded\n"
         "  124  the command was terminated at its --time-limit\n"
         "  126  the command cannot be executed\n"
         "  127  the command was not found\n";
}

absl::Status AboutFile(const absl::Status& status) {
  const bool is_unusable = absl::IsDataLoss(status) ||
                           absl::IsUnimplemented(status) ||
                           absl::IsFailedPrecondition(status);
  if (!is_unusable) return status;
  return absl::InvalidArgumentError(status.message());
}

ExitCode Fail(absl::string_view program, const absl::Status& status) {
  std::fputs(
      absl::StrCat(program, ": ", EscapeUnprintable(status.message()), "\n")
          .c_str(),
      stderr);
  return ExitCodeOf(status);
}

}  // namespace cachalot::tools
