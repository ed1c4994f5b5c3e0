#include "engine/core/node_core.h"

#include <vector>

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

using NodeCoreTest = PartTest;

TEST_F(NodeCoreTest, TheOrderOfListsInTheOptionsDoesNotMatter) {
  const NodeCore core({.name = "a",
                       .address = At(1),
                       .local_addresses = {At(9), At(7), At(5)},
                       .founders = {"b", "a"}},
                      core_.now, core_.identity);
  for (int n = 5; n <= 9; ++n)
    EXPECT_EQ(core.IsOfThisMachine(At(n)), n % 2 == 1) << n;
  EXPECT_EQ(core.options.founders.front(), "a");
}

TEST_F(NodeCoreTest, ListsMembersByIdWithWhatTheyHaveAnnounced) {
  core_.options.zone = "east";
  core_ = NodeCore(core_.options, core_.now, {.node = Id(3)});
  HearOf(Fact(2));
  const std::vector<MemberInfo> members = core_.Members();
  ASSERT_EQ(members.size(), 2);
  EXPECT_EQ(members[0].address, At(2));
  EXPECT_EQ(members[0].release, "");
  EXPECT_EQ(members[1].zone, "east");
  EXPECT_EQ(members[1].release, ReleaseOf(core_.profile));
}

TEST_F(NodeCoreTest, TrustsAProvenAddressThenTheLogThenGossip) {
  EXPECT_EQ(core_.AddressOf(kSelf), At(1));
  EXPECT_FALSE(core_.AddressOf(kOther).has_value());
  HearOf({kOther, At(9)});
  EXPECT_EQ(core_.AddressOf(kOther), At(9));
  Follow({2});
  EXPECT_EQ(core_.AddressOf(kOther), At(2));
  core_.membership.NoteSpeaker(now(), kOther, StreamFrom(9));
  EXPECT_EQ(core_.AddressOf(kOther), At(9));
}

TEST_F(NodeCoreTest, OnlyAnotherClusterCanBeAPredecessor) {
  core_.AddPredecessor({kForeign});
  Join();
  core_.AddPredecessor({ClusterId()});
  core_.AddPredecessor({kCluster});
  EXPECT_TRUE(core_.predecessors.empty());
}

TEST_F(NodeCoreTest, KeepsAFewPredecessorsEachWithItsFirstKnownMember) {
  Join();
  for (const NodeId member : {NodeId(), Id(4), Id(5)})
    core_.AddPredecessor({kForeign, member});
  ASSERT_EQ(core_.predecessors.size(), 1);
  EXPECT_EQ(core_.predecessors[0].member, Id(4));
  for (uint64_t n = 10; n < 30; ++n) core_.AddPredecessor({{n, n}});
  EXPECT_EQ(core_.predecessors.size(), Memory::kPastMax);
}

TEST_F(NodeCoreTest, ARedirectNamesTheLeaderToAllOthers) {
  Follow({1, 2, 3});
  core_.SendRedirect(Id(3), /*busy=*/false);
  core_.SendRedirect(kOther, /*busy=*/false);
  const std::vector<Redirect> sent = TakeSent<Redirect>();
  EXPECT_EQ(sent.at(0).leader, kOther);
  EXPECT_EQ(sent.at(0).address, At(2));
  EXPECT_TRUE(sent.at(1).leader.IsNone());
}

TEST_F(NodeCoreTest, TheRosterRemembersVotersWhileOneVoteIsLeft) {
  core_.roster.NoteVoters({.voters = Voters({1, 2, 3})});
  core_.roster.NoteVoters({.voters = Voters({1})});
  EXPECT_TRUE(core_.roster.HasVoted(kOther));
  core_.roster.NoteVoters({.voters = Voters({1, 3, 4})});
  EXPECT_FALSE(core_.roster.HasVoted(kOther));
}

TEST_F(NodeCoreTest, TheRosterNoticesAReleaseWithoutNewFeatures) {
  Announce(2, Announced({.release = 5}));
  Announce(2, Announced({.release = 6}));
  EXPECT_EQ(core_.FindProfile(kOther).release, 6);
}

// A process at address 9 claims the place of member 2.
class ProbeElsewhereTest : public PartTest {
 protected:
  using enum ProcessProbes::Result;

  ProbeElsewhereTest() { Follow({1, 2, 3}); }

  ProcessProbes::Result Probe() {
    Pass(absl::Milliseconds(250));
    return core_.ProbeElsewhere(kOther, At(9));
  }
  void Acknowledge() {
    core_.probes.OnAck(kOther, {TakeSent<Ping>().at(0).probe});
  }
};

TEST_F(ProbeElsewhereTest, AMemberThatHasFailedOrLostItsAddressNeedsNoPing) {
  EXPECT_EQ(core_.ProbeElsewhere(kOther, At(2)), kGone);
  HearOf(Fact(3, MemberState::kFailed));
  EXPECT_EQ(core_.ProbeElsewhere(Id(3), At(9)), kGone);
  core_.options.address = At(2);
  EXPECT_EQ(Probe(), kGone);
  EXPECT_EQ(TakeReceivers<Ping>(), "");
}

TEST_F(ProbeElsewhereTest, OnlyTheAnswerToItsOwnPingCounts) {
  EXPECT_EQ(Probe(), kUnknown);
  core_.probes.OnAck(kOther, {TakeSent<Ping>().at(0).probe + 2});
  EXPECT_EQ(Probe(), kUnknown);
  Acknowledge();
  EXPECT_EQ(Probe(), kRuns);
}

TEST_F(ProbeElsewhereTest, AMemberIsGoneAfterFourUnansweredPingsInARow) {
  Probe();
  Acknowledge();
  for (int ping = 0; ping < 4; ++ping) EXPECT_EQ(Probe(), kRuns);
  EXPECT_EQ(Probe(), kGone);
  EXPECT_EQ(Probe(), kUnknown) << "the next claim is checked again";
}

TEST_F(ProbeElsewhereTest, AMemberIsGoneWhenItsAddressRefusesAStream) {
  Probe();
  core_.probes.OnRefused(At(3));
  EXPECT_EQ(Probe(), kUnknown);
  core_.probes.OnRefused(At(2));
  EXPECT_EQ(Probe(), kGone);
  EXPECT_EQ(Probe(), kUnknown) << "the next claim is checked again";
}

TEST_F(ProbeElsewhereTest, AnOldAnswerIsForgotten) {
  Probe();
  Acknowledge();
  Pass(absl::Seconds(30));
  EXPECT_EQ(Probe(), kUnknown);
}

}  // namespace
}  // namespace cachalot
