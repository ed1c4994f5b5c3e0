#ifndef TOOLS_CLI_REPLAY_REPLAY_COMMAND_H_
#define TOOLS_CLI_REPLAY_REPLAY_COMMAND_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace cachalot {
class Replay;
}  // namespace cachalot

namespace cachalot::tools {

struct ReplayArguments {
  std::vector<std::string> directories;  // one for each member
  // What is shown. The replay itself begins at a checkpoint before.
  absl::Time from = absl::InfinitePast();
  absl::Duration last;  // in place of `from`, if above zero: before the end
  absl::Time until = absl::InfiniteFuture();
  uint64_t until_token = 0;  // ends when a member knows of its grant; 0: none
  bool trace = false;
  // Also takes the step in which a CHECK has failed: it fails again.
  bool repeats_failure = false;
  std::string html;  // empty: no page
};

// `cachalot replay`. Prints the trace and a summary.
// Errors: Aborted (a node did not do what was recorded, or a part of a record
// was skipped), InvalidArgument, and those of Replay.
absl::Status RunReplay(const ReplayArguments& arguments);

// A replay whose node is as it was at `time`; infinite: at the end.
// Errors: OutOfRange (the record does not have that time), those of Replay.
absl::StatusOr<std::unique_ptr<Replay>> ReplayUntil(
    const std::string& directory, absl::Time time);

// "2026-12-24 03:00", with seconds or without, in local time; RFC 3339; or "2h"
// for so long ago.
std::optional<absl::Time> ReadMoment(const std::string& text);
std::string MomentInWords(absl::Time time);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_REPLAY_REPLAY_COMMAND_H_
