// How a node starts from its disk, and starts over when its cluster ends.

#include <cstdint>
#include <optional>

#include "gtest/gtest.h"
#include "tests/engine/node/scripted_node_test.h"

namespace cachalot {
namespace {

using NodeStartTest = ScriptedNodeTest;

Boxed<Backup> BackupOf(ClusterId cluster) {
  Boxed<Backup> backup;
  backup.Make() = {{.cluster = cluster, .is_lost = true}, {{"a", "1"}}};
  return backup;
}

TEST_F(NodeStartTest, ABackupProvidesTheMetadataOnlyOfAnEmptyDirectory) {
  Start(std::nullopt, BackupOf(kForeign));
  EXPECT_EQ(node_->memory().cluster, kCluster);
  Remember({.starts = 5});
  Start(Disk({1}), BackupOf(kForeign));
  EXPECT_TRUE(node_->memory().cluster.IsNone());
  Start(std::nullopt, BackupOf(kForeign));
  EXPECT_EQ(node_->memory().cluster, kForeign);
  EXPECT_EQ(node_->memory().starts, 5);
  core_.options.memory.reset();
  Start(std::nullopt, BackupOf(kForeign));
  EXPECT_FALSE(node_->options().memory.has_value());
}

TEST_F(NodeStartTest, RestoredValuesAreRemovedFromTheDisk) {
  Start(Disk({1}), BackupOf(kForeign));
  RunFor(absl::Seconds(1));
  int removals = 0;
  for (const SaveState& order : Ordered<SaveState>()) {
    if (order.change.restore != nullptr && order.change.restore->values.empty())
      ++removals;
  }
  EXPECT_EQ(removals, 1);
}

TEST_F(NodeStartTest, AQuarantinedNodeAwaitsValuesUnlessItOffersItsOwn) {
  SavedState saved = Disk({1});
  saved.identity.quarantine = absl::Minutes(1);
  for (const bool has_values : {false, true}) {
    Start(saved, has_values ? BackupOf(kForeign) : Boxed<Backup>());
    RunFor(absl::Seconds(1));
    EXPECT_EQ(node_->AwaitsValues(), !has_values);
  }
}

TEST_F(NodeStartTest, WithoutMetadataNoProcessIsNumbered) {
  core_.options.memory.reset();
  StartAsFollower();
  EXPECT_EQ(Decode(Last<SendFrame>().bytes).value().from_process, 0);
}

TEST_F(NodeStartTest, AForcedBootstrapDeclaresTheRememberedClusterLost) {
  core_.options.force_bootstrap = true;
  Start();
  EXPECT_TRUE(node_->memory().past.at(0).is_replaced());
}

TEST_F(NodeStartTest, ALogResumesOnlyWithTheCertificateOfItsId) {
  for (const NodeId owner : {kSelf, Id(3)}) {
    core_.options.id_mark = owner.low;
    EXPECT_EQ(Node::Create(core_.options, core_.now, Disk({1})).ok(),
              owner == kSelf);
  }
}

TEST_F(NodeStartTest, TheStoredTokenBaseCountsBeforeTheLogIsApplied) {
  SavedState saved = Disk({1, 2, 3});
  saved.identity.token_base = FencingToken(uint64_t{1} << 50);
  Start(saved);
  EXPECT_GE(node_->MemoryForBackup().tokens_seen, saved.identity.token_base);
}

TEST_F(NodeStartTest, AsksTheVotersOfItsLogThatHaveAnAddress) {
  SavedState saved = Disk({1});
  saved.entries[0].payload = SharedBytes(EncodeConfiguration(
      {.voters = {{kSelf, At(1)}, {kOther, At(2)}, {Id(3), Address()}}}));
  Start(saved);
  RunFor(absl::Milliseconds(1));
  EXPECT_EQ(TakeReceivers<PushPull>(), "2");
  EXPECT_EQ(node_->options().seeds.size(), 1);
}

TEST_F(NodeStartTest, RememberedPeersAreSeedsUntilItHasACluster) {
  Remember({.cluster = kCluster, .peers = {At(1), At(5)}});
  Start();
  RunFor(absl::Milliseconds(1));
  EXPECT_EQ(TakeReceivers<PushPull>(), "5");
  Greet(2, ClusterId());
  Deliver(SeedsResolved());
  EXPECT_EQ(node_->options().seeds.size(), 1);
}

TEST_F(NodeStartTest, EachProcessOfAnIdHasOtherSessions) {
  Start(Disk({1}));
  const SessionId earlier = node_->client().session();
  Remember({.starts = 3, .cluster = kCluster});
  Start(Disk({1}));
  EXPECT_FALSE(node_->client().session() == earlier);
}

TEST_F(NodeStartTest, ARestartedVoterDoesNotWaitForAWitnessThatIsDown) {
  Start(Disk({1, 2, 3}));
  Hear(2, Committed());
  EXPECT_TRUE(node_->leader().IsNone());
  RefuseStream(3);
  Hear(2, Committed());
  EXPECT_EQ(node_->leader(), kOther);
}

TEST_F(NodeStartTest, ARestartedLeaderAnswersNoReadWhileASuccessorMayExist) {
  core_.options.seeds = {At(5)};
  StartAsLeader();
  Greet(2);
  const Forward read = {.reads = {{1, ListMembersRequest()}}};
  Hear(2, read);
  EXPECT_EQ(TakeReceivers<Replies>(), "");
  RefuseStream(5);
  Hear(2, read);
  EXPECT_EQ(TakeReceivers<Replies>(), "2");
}

TEST_F(NodeStartTest, TellsAnotherSeekerThatAPastClusterIsOver) {
  core_.options.keeps_log = false;
  Remember(
      {.cluster = kCluster, .past = {{.cluster = kForeign, .is_over = true}}});
  Start();
  Hear(2, PushPull{.sought = kForeign, .members = {Fact(2)}}, ClusterId());
  EXPECT_EQ(TakeSent<PushPull>().at(0).ended, kForeign);
}

class NodeDissolutionTest : public ScriptedNodeTest {
 protected:
  using enum ClusterDissolved::Reason;

  bool HasCluster() const { return !node_->identity().cluster.IsNone(); }
  ClusterDissolved::Reason reason() const {
    return Observed<ClusterDissolved>().at(0).reason;
  }
  void HearOfEnd() { Hear(2, ClusterEnded{kForeign, At(9)}); }
  void HearSuccessor() {
    Hear(9, PushPull{.predecessors = {{kCluster, Id(8)}}}, kForeign);
  }
  void AllowRecovery() {
    core_.options.founders = {"n1", "n2", "n3"};
    core_.options.on_majority_loss = OnMajorityLoss::kRecover;
    core_.options.recovery_delay = absl::Seconds(1);
  }
};

TEST_F(NodeDissolutionTest, AsksTheSuccessorAndTheLiveMembers) {
  StartAsFollower();
  Hear(2, Gossip{{Fact(4, MemberState::kFailed)}});
  HearOfEnd();
  RunFor(absl::Milliseconds(1));
  EXPECT_EQ(TakeReceivers<PushPull>(), "2 3 9");
}

TEST_F(NodeDissolutionTest, AsksALimitedNumberOfMembers) {
  StartAsFollower();
  PushPull list = {.is_reply = true};
  for (int n = 2; n < 100; ++n) list.members.push_back(Fact(n));
  Hear(2, list);
  HearOfEnd();
  core_.out.sends.clear();
  RunFor(absl::Milliseconds(1));
  EXPECT_LE(TakeSent<PushPull>().size(), limits::kSeedsMax);
}

TEST_F(NodeDissolutionTest, TheNextIdInheritsNothingFromTheCluster) {
  StartAsFollower();
  Hear(2, PushPull{.is_reply = true, .predecessors = {{{5, 5}, Id(5)}}});
  Hear(2, ClusterMet{kForeign, At(9)});
  Hear(2, Redirect{.term = Term(1), .was_kicked = true});
  HearOfEnd();
  RunFor(absl::Milliseconds(1));
  EXPECT_TRUE(node_->other_clusters().empty());
  EXPECT_FALSE(Last<AnnounceStanding>().was_kicked);
  EXPECT_TRUE(TakeSent<PushPull>().at(0).predecessors.empty());
  EXPECT_EQ(Decode(Last<SendFrame>().bytes).value().from_process, 0);
}

TEST_F(NodeDissolutionTest, AMemberWithoutTheLogForgetsWhoServedIt) {
  Start();
  Greet(2);
  GrantSession();
  ASSERT_EQ(node_->leader(), kOther);
  HearOfEnd();
  EXPECT_TRUE(node_->leader().IsNone());
  EXPECT_TRUE(Last<SaveState>().change.memory.value_or(Memory()).cluster ==
              kForeign);
}

TEST_F(NodeDissolutionTest, EvenWithoutMetadataItNeverRejoinsAnEndedCluster) {
  core_.options.memory.reset();
  for (const bool is_replaced : {false, true}) {
    StartAsFollower();
    is_replaced ? HearSuccessor() : HearOfEnd();
    Greet(3);
    EXPECT_FALSE(HasCluster()) << is_replaced;
    Greet(9, kForeign);
    EXPECT_TRUE(HasCluster());
  }
}

TEST_F(NodeDissolutionTest, RemembersASuccessorAndSendsTheOthersThere) {
  StartAsFollower();
  HearSuccessor();
  EXPECT_EQ(reason(), kReplaced);
  EXPECT_EQ(TakeReceivers<ClusterMet>(), "2 3");
  EXPECT_EQ(node_->memory().cluster, kForeign);
  EXPECT_TRUE(node_->memory().HasReplaced(kCluster));
}

TEST_F(NodeDissolutionTest, ALeaderDropsTheWatchesOfItsMembers) {
  const auto watches = [this] {
    uint64_t used = 0;
    for (const LimitUse& use : node_->ListLimits()) {
      if (use.name == "watches") used = use.used;
    }
    return used;
  };
  StartAsLeader();
  Greet(2);
  const WatchRequest watch = {
      .key = "a",
      .from = node_->LocalLock({"a"}, core_.now).news.next,
      .wait = limits::WatchRoundMax()};
  Hear(2, Forward{.reads = {{1, watch}}});
  ASSERT_EQ(watches(), 1);
  HearSuccessor();
  EXPECT_EQ(watches(), 0);
}

TEST_F(NodeDissolutionTest, AsksToJoinALedClusterInTheStepThatGivesUpItsOwn) {
  core_.options.on_split = OnSplit::kMerge;
  StartAsFollower();
  RunFor(absl::Seconds(11));
  Envelope stranger = From(9, PushPull{.is_led = true}, kForeign);
  stranger.to = NodeId();
  Deliver(Frame(stranger));
  core_.out.sends.clear();
  Greet(9, kForeign);
  EXPECT_EQ(reason(), kOtherHasLeader);
  EXPECT_TRUE(TakeSent<PushPull>().at(0).is_join);
}

TEST_F(NodeDissolutionTest, OnlyAMemberCanBeOrderedIntoARefusedNewcomer) {
  StartAsFollower();
  RunFor(absl::Seconds(11));
  EXPECT_TRUE(node_->ListDissolutionTargets().empty());
  Deliver(DissolutionOrdered());
  Hear(9, PushPull{.is_led = true, .is_newcomer = true}, kForeign);
  EXPECT_EQ(node_->ListDissolutionTargets().at(0).second, At(9));
  Deliver(LeaveRequested());
  Deliver(DissolutionOrdered{kForeign});
  EXPECT_TRUE(HasCluster());
  RunFor(core_.options.lease.leave_timeout);  // it has to stay
  Deliver(DissolutionOrdered{kForeign});
  EXPECT_EQ(reason(), kAbandoned);
}

TEST_F(NodeDissolutionTest, TakesALossFromAFounderAndLetsItGoFirst) {
  core_.options.keeps_log = false;
  core_.options.is_own_seed = true;
  StartAsFollower();
  RunFor(absl::Seconds(5));
  Hear(9,
       PushPull{.is_reply = true,
                .ended = kCluster,
                .is_lost = true,
                .session_ttl_max = absl::Seconds(42),
                .founds_by_order = true},
       ClusterId());
  EXPECT_TRUE(node_->memory().is_lost);
  EXPECT_EQ(node_->FindSessionTtlMax(), absl::Seconds(42));
  RunFor(2 * core_.options.birth_delay);
  EXPECT_FALSE(HasCluster());
}

TEST_F(NodeDissolutionTest, ItsOwnFormerIdsCanShowThatTheQuorumIsLost) {
  core_.options.keeps_log = false;
  Remember(
      {.starts = 2, .cluster = kCluster, .votes = {.ids = {Id(2), Id(3)}}});
  Start(Disk({1, 2, 3}));
  RunFor(absl::Seconds(6));
  EXPECT_EQ(reason(), kVotersLost);
}

TEST_F(NodeDissolutionTest, MostFoundersGiveUpALostClusterAndKeepItsValues) {
  AllowRecovery();
  Start(Disk({1, 4, 5}));
  RunFor(absl::Seconds(6));
  const PushPull no_leader = {.is_reply = true, .sought = kCluster};
  Hear(2, no_leader);
  RunFor(absl::Seconds(1));
  ASSERT_TRUE(HasCluster()) << "the sender's name is not known";
  Greet(2);
  Hear(2, no_leader);
  RunFor(absl::Seconds(1));
  EXPECT_EQ(reason(), kRecovers);
  EXPECT_TRUE(node_->has_pending_values());
}

TEST_F(NodeDissolutionTest, MostFoundersDeclareTheClusterThatTheySeekLost) {
  AllowRecovery();
  Start();
  Greet(2, ClusterId());
  RunFor(absl::Seconds(2));
  EXPECT_TRUE(node_->memory().past.at(0).is_replaced());
}

}  // namespace
}  // namespace cachalot
