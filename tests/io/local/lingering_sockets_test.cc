#include "io/local/lingering_sockets.h"

#include <sys/socket.h>

#include <array>
#include <memory>

#include "absl/time/time.h"
#include "engine/base/check.h"
#include "engine/types/instant.h"
#include "gtest/gtest.h"
#include "io/os/event_loop.h"
#include "io/os/socket.h"

namespace cachalot {
namespace {

class LingeringSocketsTest : public testing::Test {
 protected:
  // Returns the client's end of a connection that lingers from `now`.
  FileDescriptor Add(FastInstant now = FastInstant()) {
    std::array<int, 2> ends = {};
    CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) ==
          0);
    sockets_.Add(FileDescriptor(ends[0]), now);
    return FileDescriptor(ends[1]);
  }
  static bool CanSend(const FileDescriptor& client) {
    return send(client.get(), "x", 1, MSG_NOSIGNAL) == 1;
  }

  const std::unique_ptr<EventLoop> loop_ = EventLoop::Create().value();
  LingeringSockets sockets_{loop_.get()};
};

TEST_F(LingeringSocketsTest, EndsItsOutputAndReadsUntilTheClientCloses) {
  FileDescriptor client = Add();
  char byte = 0;
  EXPECT_EQ(recv(client.get(), &byte, 1, 0), 0);
  for (int turn = 0; turn < 3; ++turn) {
    EXPECT_TRUE(CanSend(client));
    loop_->Wait(absl::ZeroDuration());
  }
  client.Close();
  loop_->Wait(absl::ZeroDuration());
  EXPECT_EQ(sockets_.size(), 0);
}

TEST_F(LingeringSocketsTest, AClientThatNeverClosesIsCutOff) {
  const FileDescriptor early = Add();
  const FileDescriptor late = Add(FastInstant() + absl::Seconds(1));
  sockets_.OnTime(FastInstant() + LingeringSockets::kTimeMax);
  EXPECT_FALSE(CanSend(early));
  EXPECT_TRUE(CanSend(late));
}

TEST_F(LingeringSocketsTest, TheOldestMakesRoom) {
  EXPECT_FALSE(sockets_.CloseOldest());
  const FileDescriptor early = Add();
  const FileDescriptor late = Add();
  EXPECT_TRUE(sockets_.CloseOldest());
  EXPECT_FALSE(CanSend(early));
  EXPECT_TRUE(CanSend(late));
}

}  // namespace
}  // namespace cachalot
