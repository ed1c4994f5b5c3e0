#include "engine/requests/leader_path.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class LeaderPathTest : public PartTest {
 protected:
  LeaderPathTest() {
    Meet({2});
    path_.Aim(core_, kOther, /*witness=*/Id(5));
    core_.client.Join(core_.now.fast, FencingToken());
    core_.client.NoteLeader(core_.now.fast, kOther);
    AsksAgain();
  }
  // The relay after a request that gets no answer.
  NodeId RelayAfterSilence() {
    path_.NoteAsked(core_, kOther);
    for (int i = 0; i < 2; ++i) {
      Pass(LeaderPath::Patience(core_));
      path_.Fire(core_);
    }
    return core_.detours.FindRelay(kOther, LeaveIntent());
  }
  bool AsksAgain() { return !core_.client.Take().commands.empty(); }

  LeaderPath path_;
};

TEST_F(LeaderPathTest, TriesTheWitnessFirstAndThenAnotherRelay) {
  Meet({3, 5});
  EXPECT_EQ(RelayAfterSilence(), Id(5));
  EXPECT_TRUE(AsksAgain());
  EXPECT_TRUE(core_.detours.FindRelay(Id(3), LeaveIntent()).IsNone());
  path_.NoteAnswer(core_, kOther, /*is_relayed=*/true);
  EXPECT_TRUE(path_.is_relayed());
  EXPECT_EQ(RelayAfterSilence(), Id(3));
  EXPECT_FALSE(path_.is_relayed());
  for (int n = 6; n < 40; ++n) Meet({n});
  EXPECT_EQ(RelayAfterSilence(), Id(5));
  path_.Aim(core_, Id(3), NodeId());
  EXPECT_TRUE(!path_.is_cut() && core_.detours.own_relay().IsNone());
}

TEST_F(LeaderPathTest, TheRelayIsALiveMemberThatHasBeenHeard) {
  Meet({4});
  HearOf(Fact(4, MemberState::kLeft));
  HearOf(Fact(5));
  EXPECT_TRUE(RelayAfterSilence().IsNone());
  EXPECT_FALSE(AsksAgain());
  Meet({6});
  EXPECT_EQ(RelayAfterSilence(), Id(6));
}

TEST_F(LeaderPathTest, TestsACutPathEachSecondAndReturnsToIt) {
  Meet({3});
  RelayAfterSilence();
  AsksAgain();
  for (int second = 0; second < 3; ++second) {
    EXPECT_EQ(TakeReceivers<Forward>(), "2");
    Pass(absl::Seconds(1));
    path_.Fire(core_);
  }
  path_.NoteAnswer(core_, Id(3), /*is_relayed=*/false);
  EXPECT_TRUE(path_.is_cut());
  path_.NoteAnswer(core_, kOther, /*is_relayed=*/false);
  EXPECT_TRUE(!path_.is_cut() && core_.detours.own_relay().IsNone());
  EXPECT_TRUE(AsksAgain());
  path_.NoteAnswer(core_, kOther, /*is_relayed=*/true);
  EXPECT_FALSE(path_.is_relayed()) << "a late parcel";
  path_.NoteAsked(core_, Id(3));
  EXPECT_EQ(path_.NextDeadline(), kNever);
}

TEST_F(LeaderPathTest, ItsOwnPauseDoesNotCutThePath) {
  path_.NoteAsked(core_, kOther);
  Pass(absl::Minutes(1));
  path_.Fire(core_);
  EXPECT_FALSE(path_.is_cut());
}

TEST_F(LeaderPathTest, ALeaderAnswersTheWayThatItWasLastAsked) {
  Detours& detours = core_.detours;
  const auto admit = [&](int from) {
    Pass(absl::Milliseconds(1));
    return detours.Admit(now(), {.relay = Id(5), .number = 1},
                         {.from = Id(from), .message = LeaveIntent()});
  };
  EXPECT_TRUE(admit(3));
  EXPECT_FALSE(admit(3)) << "a replay";
  detours.NoteDirect({.from = Id(3), .message = Ping()});
  EXPECT_EQ(detours.FindRelay(Id(3), LeaveReply()), Id(5));
  EXPECT_TRUE(detours.FindRelay(Id(3), Ping()).IsNone());
  EXPECT_TRUE(detours.FindRelayed(now()).empty());
  detours.NoteDirect({.from = Id(3), .message = LeaveIntent()});
  EXPECT_TRUE(detours.FindRelayed(SlowInstant()).empty());
  for (int n = 0; n <= int{limits::kMembersMax}; ++n) admit(10 + n);
  EXPECT_FALSE(admit(11));
  EXPECT_EQ(detours.FindRelayed(SlowInstant()).size(), limits::kMembersMax);
}

TEST_F(LeaderPathTest, AnswersOfAFormerFollowerDoNotListItAsRelayed) {
  Detours& detours = core_.detours;
  const SlowInstant asked = now();
  detours.Admit(asked, {.relay = Id(5), .number = 1},
                {.from = kOther, .message = LeaveIntent()});
  Pass(absl::Minutes(1));
  detours.Admit(now(), {.relay = Id(5), .number = 2},
                {.from = kOther, .message = LeaveReply()});
  EXPECT_TRUE(detours.FindRelayed(asked).empty());
}

using PatienceTest = PartTest;

TEST_F(PatienceTest, AnOutageLengthensItToHalfASecondAtMost) {
  OpenOwnSession();
  ASSERT_EQ(LeaderPath::Patience(core_), core_.consensus.election_timeout());
  Client& client = core_.client;
  Pass(absl::Seconds(4));
  client.FireTimers(core_.now.fast);
  Pass(absl::Seconds(4));  // the outage, in which that keep-alive waits
  Reply kept{.kind = Reply::Kind::kKept, .session = client.session()};
  kept.renewal = 1;
  client.Receive(core_.now.fast, kept);
  ASSERT_GE(client.answer_time(), absl::Milliseconds(500));
  EXPECT_EQ(LeaderPath::Patience(core_), absl::Milliseconds(500));
}

}  // namespace
}  // namespace cachalot
