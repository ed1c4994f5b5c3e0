#ifndef TESTS_IO_THIN_MEMBER_OR_CLIENT_H_
#define TESTS_IO_THIN_MEMBER_OR_CLIENT_H_

#include <filesystem>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>

#include "absl/synchronization/notification.h"
#include "absl/time/clock.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "tests/io/testing/briefly.h"
#include "tests/io/testing/kept_log.h"
#include "tests/io/testing/three_members.h"
#include "tests/runner/socket_path.h"

namespace cachalot {

using OwnedCoordinator = std::unique_ptr<Coordinator>;

inline void AwaitStop(const std::stop_token& stop) {
  absl::Notification is_told;
  const std::stop_callback on_stop(stop, [&] { is_told.Notify(); });
  EXPECT_TRUE(is_told.WaitForNotificationWithTimeout(LongWait()));
}

// The parameter says whether the process is a client, or a member.
class MemberOrClient : public ThreeMembers,
                       public testing::WithParamInterface<bool> {
 protected:
  static constexpr absl::Duration kTtl = absl::Seconds(2);

  ~MemberOrClient() override { std::filesystem::remove(socket_); }

  OwnedCoordinator StartMember(const std::string& name,
                               const std::string& socket = "") {
    CoordinatorOptions options = Member({ann_->address().ToString()});
    options.local_socket = socket;
    options.vote = VotePolicy::kNever;
    return Start(name, std::move(options));
  }
  OwnedCoordinator StartProcess() {
    CoordinatorOptions options = {.agent = socket_};
    if (!GetParam()) {
      options = Member({ann_->address().ToString()});
      options.vote = VotePolicy::kNever;
    }
    options.log = log_.Function();
    return Start("own", std::move(options));
  }
  // The message of the first `event` that such a process logs; empty if none.
  std::string AwaitLog(LogEvent event) {
    std::string message;
    Eventually([&] {
      message = FindLog(event);
      return !message.empty();
    });
    return message;
  }
  std::string FindLog(LogEvent event) {
    for (const LogRecord& record : log_.Records()) {
      if (record.event == event) return record.message;
    }
    return "";
  }
  // Whether nobody else gets the lock for so long.
  bool StaysHeld(const std::string& key, absl::Duration time) {
    const absl::Time end = absl::Now() + LongWait();
    absl::Status status;
    // On a busy machine, a short wait may end before the leader has answered.
    do {
      status = Briefly(ann_->Lock(key, LongTtl(), {.wait = time})).status();
    } while (absl::IsUnavailable(status) && absl::Now() < end);
    return absl::IsDeadlineExceeded(status);
  }

  KeptLog log_;
  const std::string socket_ = TestSocketPath("ending.sock");
  OwnedCoordinator agent_ = StartMember("agent", socket_);
};

inline constexpr absl::Duration kBriefly = absl::Milliseconds(200);

}  // namespace cachalot

#endif  // TESTS_IO_THIN_MEMBER_OR_CLIENT_H_
