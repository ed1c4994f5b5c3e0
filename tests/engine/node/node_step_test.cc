// What a step does and when, and which parts each message reaches.

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "gtest/gtest.h"
#include "tests/engine/node/scripted_node_test.h"
#include "tests/engine/testing/test_cluster.h"

namespace cachalot {
namespace {

class NodeStepTest : public ScriptedNodeTest {
 protected:
  static Append ThreeSessions() {
    std::vector<Entry> entries(3, {.term = Term(1)});
    int member = 1;
    for (Entry& entry : entries) {
      entry.payload = SharedBytes(EncodeCommands({OpenSession{
          .session = {Id(++member), 1}, .ttl = absl::Seconds(10)}}));
    }
    return Committed(entries);
  }
  uint64_t Backlog() const {
    return node_->consensus().commit().value() -
           node_->consensus().applied().value();
  }
};

TEST_F(NodeStepTest, TheEndOfAnIdleTurnOnlyAdvancesTheTime) {
  StartAsLeader();
  Pass(absl::Nanoseconds(1));
  const Actions spare(1, LeaveCompleted());
  EXPECT_TRUE(node_->Step(core_.now, TurnEnded(), spare).empty());
  EXPECT_EQ(node_->now().slow, now());
  Pass(TimeToDeadline());
  Step(TurnEnded());
  EXPECT_GT(TimeToDeadline(), absl::ZeroDuration()) << "timers fire, too";
}

TEST_F(NodeStepTest, ARequestIsSentEvenIfTheDriverEndsNoTurn) {
  StartAsFollower();
  Step(RequestSubmitted{RequestId(1), Try("a")});
  ASSERT_LE(TimeToDeadline(), Turn::Max());
  Pass(Turn::Max());
  Step(TimeAdvanced());
  EXPECT_EQ(TakeReceivers<Forward>(), "2");
}

TEST_F(NodeStepTest, ASoleVoterAnswersWithoutWaitingForATimer) {
  StartAsLeader();
  Submit(Try("a"));
  EXPECT_EQ(Last<AnswerRequest>().answer.outcome, Outcome::kOk);
  Submit(ListLocksRequest());
  EXPECT_EQ(Last<AnswerRequest>().answer.locks.size(), 1);
  Submit(FinalizeUpgradeRequest());
  EXPECT_EQ(Ordered<AnswerRequest>().size(), 3);
}

TEST_F(NodeStepTest, AFollowerDefersApplyingUntilAnEventIsNotRoutine) {
  const FrameReceived parcel = {
      At(3), EncodeParcel({.relay = kSelf, .number = 1, .message = "any"})};
  for (const Event& event :
       {Event(TimeAdvanced()), Event(LinkChanged{At(9)}), Event(parcel)}) {
    StartAsFollower();
    Hear(2, ThreeSessions());
    EXPECT_EQ(Backlog(), 3);
    EXPECT_LE(TimeToDeadline(), Turn::Max());
    Step(event);
    EXPECT_EQ(Backlog(), 0);
  }
}

TEST_F(NodeStepTest, ABacklogContinuesWhenTheTurnEndsOrTimesOut) {
  core_.options.consensus.portions.commands_per_turn = 1;
  StartAsFollower();
  Hear(2, ThreeSessions());
  Step(TimeAdvanced());
  EXPECT_EQ(Backlog(), 2);
  Pass(Turn::Max());
  Step(TimeAdvanced());
  EXPECT_EQ(Backlog(), 1);
  Step(TurnEnded());
  EXPECT_EQ(TimeToDeadline(), absl::Nanoseconds(1));
  Step(TimeAdvanced());
  EXPECT_EQ(Backlog(), 0);
}

TEST_F(NodeStepTest, AGrantIsAnsweredBeforeItsLossInTheSameStep) {
  StartAsFollower();
  Submit(Try("a"));
  Submit(Try("b"));
  const std::vector<Forward> sent = TakeSent<Forward>();
  const SessionId session = node_->client().session();
  LockTable table;
  table.Apply(LogIndex(1), ClusterTime(),
              {BeginTerm{.token_base = FencingToken(1)},
               OpenSession{.session = session, .ttl = absl::Seconds(10)}});
  Replies replies = {
      table.Apply(LogIndex(2), ClusterTime(),
                  {sent.at(0).commands.at(0), sent.at(1).commands.at(0)})};
  std::ranges::reverse(replies.replies);
  replies.replies.push_back(
      {.kind = Reply::Kind::kSessionGone, .session = session});
  actions_.clear();
  Hear(2, replies);
  std::string told;
  for (const Action& action : actions_) {
    if (std::holds_alternative<AnswerRequest>(action)) told += "granted ";
    if (std::holds_alternative<NotifyHolder>(action)) told += "lost ";
  }
  EXPECT_EQ(told, "granted granted lost lost ");
}

TEST_F(NodeStepTest, AnnouncesEachStageOfJoining) {
  Start();
  Greet(2);
  EXPECT_TRUE(Last<AnnounceStanding>().joined);
  Hear(2, Append{.term = Term(1)});
  EXPECT_TRUE(Last<AnnounceStanding>().has_leader);
  EXPECT_TRUE(Ordered<AnnounceSession>().empty());
  GrantSession();
  EXPECT_TRUE(Last<AnnounceStanding>().has_session);
  EXPECT_EQ(Ordered<AnnounceSession>().size(), 1);
}

TEST_F(NodeStepTest, AnnouncesARenewedSessionAtOnce) {
  StartAsLeader();
  const FastInstant first = node_->client().session_belief_end();
  while (node_->client().session_belief_end() == first &&
         core_.now.fast < first)
    RunFor(TimeToDeadline());
  EXPECT_TRUE(Last<AnnounceSession>().belief_end > first);
}

TEST_F(NodeStepTest, LearnsOfItsKickFromTheLogOrFromASnapshot) {
  const Configuration kick = {.voters = Voters({2, 3}), .kicked = {kSelf}};
  StartAsFollower();
  Hear(2, Committed({EntryOf({2, 3}, kick)}));
  EXPECT_TRUE(Last<AnnounceStanding>().was_kicked);

  StartAsFollower();
  const std::string table = LockTable().Encode();
  Hear(2, SnapshotChunk{.term = Term(1),
                        .index = LogIndex(9),
                        .index_term = Term(1),
                        .configuration = kick,
                        .total = table.size(),
                        .bytes = table});
  EXPECT_TRUE(Last<AnnounceStanding>().was_kicked);
}

TEST_F(NodeStepTest, ALateStepSoonAfterAStallIsNotReportedAsAnother) {
  StartAsLeader();
  for (int step = 0; step < 2; ++step) {
    Pass(absl::Seconds(1));
    Deliver(TimeAdvanced());
  }
  EXPECT_EQ(node_->stats().stalls, 2);
  EXPECT_EQ(Observed<Stalled>().size(), 1);
}

TEST_F(NodeStepTest, TheQuorumIsLostOnlyWhileTheNodeRunsAndHearsNoVoter) {
  StartAsFollower();
  RefuseStream(2);
  Pass(absl::Seconds(9));
  RunFor(absl::Seconds(1));
  EXPECT_EQ(node_->FindOutage().kind, Outage::Kind::kElecting);
  RunFor(absl::Seconds(3));
  EXPECT_EQ(node_->FindOutage().kind, Outage::Kind::kMajorityLost);
  Hear(3, Ping());
  EXPECT_EQ(node_->FindOutage().kind, Outage::Kind::kElecting);
}

TEST_F(NodeStepTest, AForcedDepartureEndsTheSessionAndSaysGoodbye) {
  core_.options.lease.leave_timeout = absl::Milliseconds(100);
  StartAsFollower();
  Deliver(LeaveRequested{.is_forced = true});
  RunFor(absl::Milliseconds(99));
  core_.out.sends.clear();
  RunFor(absl::Milliseconds(1));
  EXPECT_TRUE(node_->client().closed());
  bool has_said_goodbye = false;
  for (const Gossip& gossip : TakeSent<Gossip>()) {
    for (const MemberFact& fact : gossip.facts)
      has_said_goodbye |= fact.state == MemberState::kLeft;
  }
  EXPECT_TRUE(has_said_goodbye);
  Submit(Try("a"));
  EXPECT_EQ(Last<AnswerRequest>().answer.text,
            "this node has left the cluster");
}

TEST_F(NodeStepTest, ANodeThatHasLeftWaitsTwoSecondsForItsDisk) {
  StartAsFollower();
  is_disk_hung_ = true;
  Deliver(LeaveRequested{.is_forced = true});
  RunFor(core_.options.lease.leave_timeout);
  EXPECT_EQ(TimeToDeadline(), absl::Seconds(2));
}

class NodeMessagesTest : public ScriptedNodeTest {
 protected:
  NodeMessagesTest() { StartAsFollower(); }

  // Whether a later process of voter 3 is admitted from another address.
  bool AdmitsMovedVoter() {
    Envelope moved = From(3, Gossip());
    moved.from_address = At(9);
    moved.from_process = Witness::ProcessNumber(2, 0);
    const uint64_t before = node_->stats().admitted;
    Deliver(Frame(moved));
    return node_->stats().admitted > before;
  }
  // Both other voters answer all pings, and the leader sends heartbeats.
  void RunWithPeers(absl::Duration time) {
    for (const SlowInstant end = now() + time; now() < end;) {
      RunFor(absl::Milliseconds(50));
      Hear(2, Committed());
      for (const Outgoing& sent : std::exchange(core_.out.sends, {})) {
        if (const auto* ping = std::get_if<Ping>(&sent.message))
          Hear(static_cast<int>(sent.to.low), Ack{ping->probe});
      }
    }
  }
};

TEST_F(NodeMessagesTest, AVoterMovesAsSoonAsItsOldAddressRefusesAStream) {
  Hear(2, Gossip{{{Id(3), At(9), "n3", /*incarnation=*/1}}});
  EXPECT_EQ(node_->Members().at(2).address, At(3));
  EXPECT_FALSE(AdmitsMovedVoter());
  RefuseStream(3);
  EXPECT_TRUE(AdmitsMovedVoter());
}

TEST_F(NodeMessagesTest, TheCloneOfARunningVoterIsReportedUntilTheClusterEnds) {
  for (int second = 0; second < 5; ++second) {
    EXPECT_FALSE(AdmitsMovedVoter());
    RunWithPeers(absl::Seconds(1));
  }
  EXPECT_EQ(node_->Diagnose().duplicates.size(), 1);
  Hear(2, ClusterEnded{kForeign});
  EXPECT_TRUE(node_->Diagnose().duplicates.empty());
}

TEST_F(NodeMessagesTest, AcksCompleteARollCall) {
  Submit(RollCallRequest());
  RunWithPeers(absl::Milliseconds(50));
  EXPECT_EQ(Last<AnswerRequest>().answer.outcome, Outcome::kOk);
}

TEST_F(NodeMessagesTest, AcksMeasureTheRoundTrip) {
  RunWithPeers(absl::Seconds(2));
  EXPECT_GT(node_->Diagnose().round_trip, absl::ZeroDuration());
}

TEST_F(NodeMessagesTest, TakesFailingVotersAndTheTokenClockFromTheEnvelope) {
  Envelope heartbeat = From(2, Committed());
  heartbeat.failing = {Id(3)};
  heartbeat.token_clock = FencingToken(uint64_t{1} << 50);
  Deliver(Frame(heartbeat));
  EXPECT_FALSE(node_->FindSurvival().voters.at(2).is_alive);
  EXPECT_GT(node_->memory().token_lead, 0);
}

TEST_F(NodeMessagesTest, DiskProblemsLowerTheToleranceButLeaveTheQuorum) {
  ASSERT_EQ(node_->FindSurvival().deaths, 1);
  Envelope heartbeat = From(2, Committed());
  heartbeat.disk_problems = {Id(3)};
  Deliver(Frame(heartbeat));
  EXPECT_EQ(node_->FindSurvival().deaths, 0);
  Deliver(DiskChecked{.has_problem = true});
  const Survival survival = node_->FindSurvival();
  EXPECT_EQ(survival.deaths, 0);
  EXPECT_EQ(survival.counted_count(), 1);
  EXPECT_EQ(survival.alive_count(), 3);
  EXPECT_TRUE(survival.has_majority);

  Deliver(DiskChecked{.has_problem = false});
  Hear(2, Committed());
  EXPECT_EQ(node_->FindSurvival().deaths, 1);
}

TEST_F(NodeMessagesTest, TheObserverLearnsWhereAMemberWasHeard) {
  const auto before = Observed<MemberHeard>().size();
  Hear(3, Ping());
  EXPECT_EQ(Observed<MemberHeard>().at(before).source, At(3));
}

TEST_F(NodeMessagesTest, OnlyEntriesAreAcknowledgedOnTheLeadersStream) {
  actions_.clear();
  Hear(2, Committed());
  EXPECT_TRUE(Ordered<AnswerFrame>().empty());
  Hear(2, Committed({EntryOf({1, 2, 3})}));
  EXPECT_FALSE(Ordered<AnswerFrame>().empty());
}

TEST_F(NodeMessagesTest, CountsEntriesAndParcelsThatDoNotDecode) {
  Hear(2, Committed({{.term = Term(1),
                      .payload = SharedBytes(std::string("junk"))}}));
  Deliver(FrameReceived{
      At(3), EncodeParcel({.relay = kSelf, .number = 1, .message = "junk"})});
  EXPECT_EQ(node_->stats().undecodable + node_->stats().other_version, 2);
}

TEST_F(NodeMessagesTest, RelaysNoParcelToItsOwnAddress) {
  Hear(2, Gossip{{{Id(4), At(1), "its predecessor"}}});
  Envelope request = From(3, LeaveIntent());
  request.to = Id(4);
  Deliver(FrameReceived{
      At(3),
      EncodeParcel({.relay = kSelf, .number = 1, .message = Encode(request)})});
  EXPECT_EQ(node_->stats().unroutable, 1);
}

TEST_F(NodeMessagesTest, AQuestionOfAnotherClusterIsPassedOnAndNotDropped) {
  Hear(9, MergeQuestion{kForeign, kCluster, 1, 1}, kForeign);
  EXPECT_EQ(TakeReceivers<MergeQuestion>(), "2");
  EXPECT_EQ(node_->stats().other_cluster, 0);
  EXPECT_EQ(node_->ListDissolutionTargets().at(0).first, kForeign);
}

TEST_F(NodeMessagesTest, ASplitIsOverWhenAMemberSpeaksFromItsAddress) {
  core_.options.on_split = OnSplit::kAlarm;
  StartAsFollower();
  Greet(9, kForeign);
  ASSERT_EQ(node_->other_clusters().size(), 1);
  Greet(9);
  EXPECT_TRUE(node_->other_clusters().empty());
}

TEST_F(NodeMessagesTest, AMemberRetractsAPermissionFromBeforeTheLastArrival) {
  const LeaveReply permission = {Term(1),
                                 static_cast<uint64_t>(now().nanoseconds())};
  const auto retracts = [&] {
    core_.out.sends.clear();
    Hear(2, permission);
    return !TakeSent<LeaveIntent>().empty();
  };
  RunFor(absl::Milliseconds(1));
  Hear(2,
       Gossip{{Fact(3, MemberState::kSuspect), Fact(4, MemberState::kFailed)}});
  EXPECT_FALSE(retracts());
  EXPECT_FALSE(node_->consensus().MayGo());
  Greet(5);
  EXPECT_TRUE(retracts());
  Deliver(LeaveRequested());
  EXPECT_FALSE(retracts());
}

TEST_F(NodeMessagesTest, ALeaderTakesALimitedNumberOfReadsInATurn) {
  core_.options.consensus.portions.proposals_per_turn = 2;
  StartAsLeader();
  Greet(2);
  Hear(2, Forward{.reads = {{1}, {2}, {3}}});
  EXPECT_EQ(TakeReceivers<Replies>(), "2 2");
}

TEST_F(NodeMessagesTest, ALeaderMakesANewMemberALearnerAtOnce) {
  StartAsLeader();
  Greet(2);
  EXPECT_TRUE(node_->consensus().AddressOf(kOther).has_value());
}

TEST_F(NodeMessagesTest, ADamagedSnapshotLeavesNoWorkBehind) {
  Hear(2, SnapshotChunk{.term = Term(1),
                        .index = LogIndex(9),
                        .index_term = Term(1),
                        .configuration = {.voters = Voters({1, 2, 3})},
                        .total = 4,
                        .bytes = "junk"});
  EXPECT_EQ(node_->consensus().applied(), LogIndex(1));
  EXPECT_GT(TimeToDeadline(), absl::ZeroDuration());
}

}  // namespace
}  // namespace cachalot
