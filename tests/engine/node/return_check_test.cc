#include "engine/lifecycle/return_check.h"

#include <string>

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class ReturnCheckTest : public PartTest {
 protected:
  ReturnCheckTest() { Lead({2, 3}); }

  // Ends a step, and returns the addresses that were asked, such as "23".
  std::string Fire() {
    core_.out.sends.clear();
    check_.Fire(core_, memory_);
    std::string asked;
    for (const Outgoing& sent : core_.out.sends)
      asked += std::to_string(sent.address.ip.back());
    return asked;
  }
  std::string NextRound() {
    Pass(absl::Milliseconds(250));
    return Fire();
  }

  Memory memory_;
  ReturnCheck check_;
};

TEST_F(ReturnCheckTest, AsksEveryKnownAddressForTwoSecondsAfterARestart) {
  core_.options.seeds = {At(4)};
  memory_.peers = {Address(), At(1), At(5)};
  check_.NoteRestart();
  for (int round = 0; round < 8; ++round) {
    EXPECT_EQ(NextRound(), "2345");
    EXPECT_TRUE(core_.is_returning);
  }
  EXPECT_EQ(NextRound(), "");
  EXPECT_FALSE(core_.is_returning);
  EXPECT_EQ(check_.NextDeadline(), kNever);
}

TEST_F(ReturnCheckTest, WithoutARestartItBeginsWhenServiceHasLapsed) {
  EXPECT_EQ(Fire(), "");
  OpenOwnSession();
  EXPECT_EQ(Fire(), "");
  check_.OnIntroduction(core_, kOther, StreamFrom(2));
  EXPECT_EQ(TakeReceivers<Ping>(), "");
  Pass(core_.options.lease.session_ttl);
  EXPECT_EQ(Fire(), "23");
}

TEST_F(ReturnCheckTest, EndsWithTheLeadership) {
  check_.NoteRestart();
  Fire();
  Receive(2, Append{.term = Term(2)});
  EXPECT_EQ(NextRound(), "");
  EXPECT_FALSE(core_.is_returning);
}

TEST_F(ReturnCheckTest, OnlyTheAnswerToANewPingClearsAnAddress) {
  check_.NoteRestart();
  Fire();
  check_.OnIntroduction(core_, kOther, StreamFrom(2));
  const Ack answer = {TakeSent<Ping>().at(0).probe};
  check_.OnAck(Ack(), StreamFrom(2));
  EXPECT_EQ(NextRound(), "23");
  check_.OnAck(answer, {.source = At(2), .claimed = At(9)});
  EXPECT_EQ(NextRound(), "3");
  check_.OnAck(answer, {.source = At(9), .claimed = At(3)});
  EXPECT_EQ(NextRound(), "");
}

}  // namespace
}  // namespace cachalot
