#ifndef ENGINE_JOBS_FORCED_END_H_
#define ENGINE_JOBS_FORCED_END_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace cachalot {

// Why the processes of a run are ended.
enum class EndCause : uint8_t {
  kKilled,  // the first process has ended by a signal or a timeout
  kTimeLimit,
  kStop,  // of the runner, with or without a drain
  kLockLost,
  kRunnerDied,
  kWatchdogDied,
  // These concern only leftovers.
  kHandOver,  // the job moves to another host
  kRelease,   // the lock is to be released for any other reason
};

// The word for `cause` in the status and in JSON.
absl::string_view NameCause(EndCause cause);
// A clause that can follow "because".
absl::string_view ExplainCause(EndCause cause);

// The report that Cachalot has ended processes of a run.
struct ForcedEnd {
  // The stored form. Nothing if `line` is malformed.
  static std::optional<ForcedEnd> Parse(absl::string_view line);
  std::string ToLine() const;
  // A sentence for the log and the history.
  std::string ToString() const;

  absl::Time tick;
  uint32_t attempt = 1;
  std::string cause;  // a later release may store other words than NameCause()
  bool is_of_leftovers = false;
  bool has_killed = false;  // SIGKILL was sent

  friend bool operator==(const ForcedEnd&, const ForcedEnd&) = default;
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_FORCED_END_H_
