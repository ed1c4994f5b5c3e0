#include "io/secure/handshakes.h"

#include <sys/socket.h>

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/os/frame_writer.h"
#include "tests/io/secure/test_authority.h"

namespace cachalot {
namespace {

using enum Handshakes::Refusal;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

constexpr int kPlaces = 10;

// Somebody who has connected, and speaks only when he is told to.
struct Visitor {
  // Reads and answers. Whether there was something to read.
  bool Speak() {
    std::string bytes(16 << 10, '\0');
    const ssize_t count = recv(socket.get(), bytes.data(), bytes.size(), 0);
    std::string plain;
    if (count > 0) {
      EXPECT_TRUE(
          secure.Receive({bytes.data(), static_cast<size_t>(count)}, &plain));
    }
    FrameWriter nothing;
    static_cast<void>(secure.Write(nothing, socket.get()));
    return count > 0;
  }

  FileDescriptor socket;
  SecureStream secure;
};

// Visitors are numbered from 0, by their ports. Time stands still.
class HandshakesTest : public testing::Test {
 protected:
  Visitor& Connect(int host) {
    std::array<int, 2> fds;
    CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds.data()) == 0);
    handshakes_.Add(now_, FileDescriptor(fds[0]),
                    Address::V4(10, 0, 0, static_cast<uint8_t>(host),
                                static_cast<uint16_t>(visitors_.size())));
    return *visitors_.emplace_back(new Visitor{
        FileDescriptor(fds[1]), {of_visitors_, SecureStream::Side::kOpened}});
  }
  void Turn() {
    loop_->Wait(absl::ZeroDuration());
    handshakes_.OnTime(now_);
  }

  TestAuthority authority_;
  const std::shared_ptr<const StreamSecurity> of_visitors_ =
      authority_.Issue("visitor");
  std::shared_ptr<const StreamSecurity> own_ = authority_.Issue("own");
  const std::unique_ptr<EventLoop> loop_ = EventLoop::Create().value();
  FastInstant now_ = FastInstant() + absl::Hours(1);
  std::vector<std::unique_ptr<Visitor>> visitors_;
  std::vector<int> proved_;
  std::vector<std::pair<int, Handshakes::Refusal>> refused_;
  Handshakes handshakes_{
      {.security = &own_,
       .loop = loop_.get(),
       .places = kPlaces,
       .on_proved =
           [this](ProvedStream stream) { proved_.push_back(stream.from.port); },
       .on_refused =
           [this](const Address& from, Handshakes::Refusal refusal,
                  absl::string_view) {
             refused_.emplace_back(from.port, refusal);
           }}};
};

TEST_F(HandshakesTest, ATurnHasOneStepAndWhatIsBegunIsFinishedFirst) {
  for (int i = 0; i < kPlaces; ++i) Connect(1).Speak();
  for (size_t turn = 1; turn <= 2 * kPlaces; ++turn) {
    Turn();
    EXPECT_EQ(absl::c_count_if(visitors_, std::mem_fn(&Visitor::Speak)), 1);
    EXPECT_EQ(proved_.size(), turn / 2);
  }
  EXPECT_THAT(refused_, IsEmpty());
}

TEST_F(HandshakesTest, AFloodDelaysAnotherHostByOneStepForEachOfItsOwn) {
  for (int i = 0; i < kPlaces; ++i) Connect(66).Speak();
  Visitor& honest = Connect(1);
  for (int turn = 0; turn < 4; ++turn) {
    honest.Speak();
    now_ = now_ + absl::Seconds(2);
    for (int i = 0; i < kPlaces; ++i) Connect(66).Speak();
    Turn();
  }
  EXPECT_THAT(proved_, ElementsAre(kPlaces));
}

TEST_F(HandshakesTest, AmongEqualsOnlyWhoKeepsUsWaitingLosesHisPlace) {
  for (int i = 0; i <= kPlaces; ++i) {
    Visitor& visitor = Connect(i);
    if (i != 3) visitor.Speak();
  }
  now_ = now_ + absl::Seconds(5);
  Turn();
  Connect(100);
  Connect(101);
  EXPECT_THAT(refused_, ElementsAre(Pair(kPlaces, kTooMany), Pair(3, kTooMany),
                                    Pair(kPlaces + 2, kTooMany)));
}

TEST_F(HandshakesTest, WhoHasGivenUpTakesNoTurn) {
  for (int i = 1; i < kPlaces; ++i) {
    Connect(1).Speak();
    visitors_.back()->socket.Close();
  }
  Connect(1).Speak();
  Turn();
  EXPECT_TRUE(visitors_.back()->Speak());
}

TEST_F(HandshakesTest, EachOneEnds) {
  Connect(1).Speak();
  Turn();
  now_ = now_ + absl::Seconds(10);
  EXPECT_EQ(handshakes_.NextDeadline(), now_);
  Turn();
  EXPECT_THAT(refused_, ElementsAre(Pair(0, kTooSlow)));
  EXPECT_EQ(handshakes_.NextDeadline(), FastInstant::Never());
}

TEST_F(HandshakesTest, ARevocationInTheMiddleCounts) {
  Connect(1).Speak();
  Turn();
  ASSERT_TRUE(authority_.files().Revoke("visitor").ok());
  own_ = authority_.Issue("own");
  visitors_[0]->Speak();
  Turn();
  EXPECT_THAT(refused_, ElementsAre(Pair(0, kUnproven)));
}

}  // namespace
}  // namespace cachalot
