#ifndef TOOLS_EXAMPLES_DEMO_MEMBER_H_
#define TOOLS_EXAMPLES_DEMO_MEMBER_H_

#include <cstdint>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "io/api/coordinator_options.h"
#include "io/os/forked_child.h"
#include "io/os/socket.h"

namespace cachalot::tools {

// Bounds every wait of the demo.
inline constexpr absl::Duration kDemoPatience = absl::Minutes(1);

// A child process that embeds a member, and calls the library for the lock
// "demo" when it is told to. It does not outlive this object or this process.
class DemoMember {
 public:
  // Each call has a number as its result.
  enum class Call : uint8_t {
    kPort,
    kLeaderPort,
    kVoters,  // that are alive
    kWaiters,
    kLock,  // the token, as for the next three
    kTryLock,
    kRenew,
    kLocalCopy,
    kRemainingMs,
    kRelease,
    kLeave,  // the process then exits
  };

  // REQUIRES: this process has one thread.
  static absl::StatusOr<DemoMember> Start(const CoordinatorOptions& options);

  // Errors: those of the library, and Unavailable (no answer).
  absl::StatusOr<int64_t> Ask(Call call) {
    Begin(call);
    return Finish();
  }
  // The two halves of Ask(), for a call that blocks.
  void Begin(Call call);
  absl::StatusOr<int64_t> Finish();

  void Kill() { process_.Kill(); }

 private:
  DemoMember(FileDescriptor channel, ForkedChild process)
      : channel_(std::move(channel)), process_(std::move(process)) {}

  FileDescriptor channel_;
  ForkedChild process_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_EXAMPLES_DEMO_MEMBER_H_
