#include "engine/lifecycle/bootstrap.h"

#include "engine/wire/codec.h"
#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class BootstrapTest : public PartTest {
 protected:
  // Its earlier process was one of three voters.
  static VotingRecord FormerVotes() {
    return {.ids = {Id(11)}, .voters = {Id(11), Id(12), Id(13)}};
  }
  // Starts with this metadata on its disk.
  void Remember(const Memory& memory) {
    core_.options.memory = memory;
    metadata_ = Metadata(core_);
    bootstrap_.BeginToSeek(core_, metadata_, core_.options.birth_delay);
  }
  void SaveMetadata() {
    StateChange change;
    metadata_.AddTo(core_, change);
    Save();
  }
  void StartOver(ClusterId other) {
    core_ = NodeCore(core_.options, core_.now, {.node = Id(21)});
    bootstrap_.SeekAgain(core_, metadata_, other);
  }
  PushPull Introduction() const { return core_.membership.IntroduceSelf(); }
  bool Admits(ClusterId cluster, const PushPull& list) {
    return bootstrap_.AdmitFromOtherCluster(
        core_, metadata_, monitor_, admission_,
        {.cluster = cluster, .from = kOther, .to = core_.id(), .message = list},
        StreamFrom(2));
  }
  bool MeetFounder(const PushPull& list) {
    return bootstrap_.MeetFounder(
        core_, metadata_, {.from = kOther, .from_address = At(2)}, list);
  }
  void AnswerSeeker(const PushPull& list) {
    bootstrap_.AnswerSeeker(core_, metadata_, {.from = kOther}, list,
                            StreamFrom(2));
  }

  bool FoundsAfter(absl::Duration time) {
    Pass(time);
    bootstrap_.FireBirth(core_, metadata_);
    return core_.phase == Phase::kMember;
  }

  Metadata metadata_{core_};
  Bootstrap bootstrap_{core_.now.slow};
  QuorumMonitor monitor_{core_.options.consensus};
  Admission admission_{core_.options, now()};
};

TEST_F(BootstrapTest, AFounderListensFirst) {
  core_.options.bootstrap = true;
  bootstrap_.BeginToSeek(core_, metadata_, absl::Seconds(2));
  EXPECT_FALSE(FoundsAfter(absl::Seconds(1)));
  EXPECT_TRUE(FoundsAfter(absl::Seconds(1)));
  EXPECT_NE(bootstrap_.founders(), 0);
}

TEST_F(BootstrapTest, ARememberedClusterPreventsAnotherUntilItIsOver) {
  core_.options.bootstrap = true;
  core_.options.memory.emplace();
  metadata_.mutable_memory().GoTo(kCluster);
  bootstrap_.BeginToSeek(core_, metadata_, absl::ZeroDuration());
  EXPECT_FALSE(FoundsAfter(absl::Hours(1)));
  bootstrap_.NoteEnd(core_, metadata_, kCluster, /*is_lost=*/false);
  EXPECT_TRUE(FoundsAfter(core_.options.birth_delay));
}

TEST_F(BootstrapTest, SaysNothingOfItsVotesUntilTheirEndIsSaved) {
  core_.options.bootstrap = true;
  Remember({.cluster = kCluster, .votes = FormerVotes()});
  metadata_.mutable_memory().past = {{kForeign, FormerVotes()}};
  bootstrap_.SeekAgain(core_, metadata_, ClusterId());
  EXPECT_TRUE(metadata_.memory().has_given_up);
  EXPECT_TRUE(Introduction().sought.IsNone());
  Admits(kCluster, PushPull());
  AnswerSeeker({.sought = kForeign});
  EXPECT_EQ(TakeReceivers<PushPull>(), "");
  bootstrap_.NoteEnd(core_, metadata_, kCluster, /*is_lost=*/true);
  EXPECT_TRUE(Introduction().ended.IsNone());
  EXPECT_FALSE(FoundsAfter(absl::Minutes(1)));
  SaveMetadata();
  EXPECT_FALSE(FoundsAfter(absl::Minutes(1))) << "it listens first";
  EXPECT_EQ(Introduction().ended, kCluster);
  EXPECT_TRUE(FoundsAfter(core_.options.birth_delay));
}

TEST_F(BootstrapTest, IntroducesItselfWithWhatOtherFoundersNeed) {
  Remember({.cluster = kCluster,
            .votes = FormerVotes(),
            .past = {{kForeign, FormerVotes()}}});
  EXPECT_EQ(Introduction().sought, kCluster);
  EXPECT_TRUE(Introduction().votes == FormerVotes());
  bootstrap_.NoteEnd(core_, metadata_, kForeign, /*is_lost=*/false);
  bootstrap_.NoteEnd(core_, metadata_, kCluster, /*is_lost=*/true);
  bootstrap_.NoteEnd(core_, metadata_, kCluster, /*is_lost=*/false);
  EXPECT_EQ(Observed<SearchEnded>().size(), 1);
  EXPECT_FALSE(metadata_.is_saved());
  EXPECT_TRUE(Introduction().is_lost);
  EXPECT_EQ(Introduction().sought, kForeign);
  EXPECT_TRUE(Introduction().votes == FormerVotes());
}

TEST_F(BootstrapTest, TellsASeekerWhatBecameOfAnEarlierCluster) {
  for (const bool is_lost : {false, true}) {
    Remember({.cluster = kCluster,
              .past = {{kForeign, FormerVotes(), !is_lost, is_lost}}});
    AnswerSeeker({.sought = {9, 9}});
    AnswerSeeker({.is_reply = true, .sought = kForeign});
    EXPECT_EQ(TakeReceivers<PushPull>(), "");
    AnswerSeeker({.sought = kForeign});
    const PushPull told = TakeSent<PushPull>().at(0);
    EXPECT_TRUE(told.is_reply && told.votes == FormerVotes());
    EXPECT_TRUE(told.ended == kForeign && told.sought == kForeign);
    EXPECT_EQ(told.is_lost, is_lost);
  }
}

TEST_F(BootstrapTest, TellsALeaderlessClusterOfItsFormerVotesThere) {
  Remember({.cluster = kCluster, .past = {{kForeign, FormerVotes()}}});
  EXPECT_FALSE(Admits({9, 9}, PushPull()));
  EXPECT_EQ(TakeReceivers<PushPull>(), "");
  EXPECT_FALSE(Admits(kForeign, PushPull()));
  const PushPull told = TakeSent<PushPull>().at(0);
  EXPECT_TRUE(told.is_reply && told.votes == FormerVotes());
  EXPECT_EQ(told.sought, kForeign);
}

TEST_F(BootstrapTest, AProofOfLossBringsTheTokensAndLeasesOfItsWitnesses) {
  Remember({.cluster = kCluster, .votes = FormerVotes()});
  EXPECT_FALSE(
      Admits(kCluster, PushPull{.token_base = FencingToken(777),
                                .is_led = true,
                                .sought = kCluster,
                                .votes = {.ids = {Id(12)}},
                                .session_ttl_max = absl::Seconds(42)}));
  FoundsAfter(absl::ZeroDuration());
  EXPECT_TRUE(metadata_.memory().is_lost);
  EXPECT_EQ(metadata_.TokenFloor(), FencingToken(777));
  EXPECT_EQ(metadata_.FindSessionTtlMax(core_), absl::Seconds(42));
}

TEST_F(BootstrapTest, TakesALossFromAFounderThatDescribesItself) {
  Remember({.cluster = kCluster});
  PushPull list = {
      .ended = kCluster, .is_lost = true, .session_ttl_max = absl::Seconds(42)};
  EXPECT_FALSE(MeetFounder(list));
  list.members = {{kOther, At(3)}};
  EXPECT_FALSE(MeetFounder(list));
  list.members = {Fact(2)};
  EXPECT_TRUE(MeetFounder(list));
  EXPECT_TRUE(Introduction().is_lost);
  EXPECT_EQ(Introduction().session_ttl_max, absl::Seconds(42));
}

TEST_F(BootstrapTest, EmptyMetadataIsNoFirstStartIfAnotherSeeksACluster) {
  core_.options.bootstrap = true;
  Remember({.past = {{kForeign, FormerVotes()}}});
  MeetFounder({.members = {Fact(2)}});
  MeetFounder({.sought = kForeign, .members = {Fact(2)}});
  EXPECT_FALSE(Introduction().knows_predecessor) << "an abandoned bootstrap";
  MeetFounder({.sought = kCluster, .members = {Fact(2)}});
  EXPECT_TRUE(Introduction().knows_predecessor);
  ASSERT_TRUE(FoundsAfter(absl::Seconds(2)));
  EXPECT_GE(core_.identity.quarantine, limits::ValidityMax());
  EXPECT_EQ(metadata_.TokenFloor(), core_.identity.token_base);
}

TEST_F(BootstrapTest, WaitsForAFounderThatWasOrderedToRecover) {
  core_.options.bootstrap = true;
  Remember({});
  MeetFounder({.founds_by_order = true, .members = {Fact(2)}});
  EXPECT_FALSE(FoundsAfter(absl::Seconds(29)));
  EXPECT_TRUE(FoundsAfter(absl::Seconds(1)));
}

TEST_F(BootstrapTest, OfTwoThatWereOrderedToRecoverTheLowerIdGoesFirst) {
  for (const int own : {1, 3}) {
    core_ = NodeCore(core_.options, core_.now, {.node = Id(own)});
    Remember({.cluster = kCluster});
    bootstrap_.FoundByOrder(core_, metadata_);
    MeetFounder({.founds_by_order = true, .members = {Fact(2)}});
    EXPECT_FALSE(Admits(kCluster, PushPull{.is_led = true}));
    EXPECT_FALSE(FoundsAfter(absl::Seconds(1)));
    bootstrap_.FoundByOrder(core_, metadata_);  // a repetition changes nothing
    EXPECT_EQ(FoundsAfter(absl::Seconds(1)), own == 1);
    EXPECT_EQ(bootstrap_.seeks_freely(), own == 1);
  }
  EXPECT_EQ(Observed<SearchEnded>().size(), 2);
}

TEST_F(BootstrapTest, AMemberThatTookNoPartStillQuarantinesTheSuccessor) {
  Remember({});
  ASSERT_TRUE(Admits(kCluster,
                     PushPull{.token_base = FencingToken(55), .is_led = true}));
  EXPECT_EQ(Introduction().token_base, FencingToken(55));
  EXPECT_EQ(metadata_.TokenFloor(), FencingToken(55));
  EXPECT_TRUE(monitor_.MayBeLed(core_));
  ASSERT_TRUE(bootstrap_.FoundByOrder(core_, metadata_));
  StartOver(ClusterId());
  EXPECT_EQ(Introduction().ended, kCluster);
  ASSERT_TRUE(FoundsAfter(absl::Seconds(2)));
  EXPECT_GE(core_.identity.quarantine, limits::ValidityMax());
}

TEST_F(BootstrapTest, WaitsForTheClusterForWhichItGaveUpItsOwn) {
  core_.options.bootstrap = true;
  Remember({});
  ASSERT_TRUE(FoundsAfter(absl::Seconds(2)));
  StartOver(kForeign);
  EXPECT_EQ(bootstrap_.founders(), 0);
  EXPECT_EQ(bootstrap_.NextDeadline(core_), now() + absl::Seconds(30));
  EXPECT_FALSE(FoundsAfter(absl::Seconds(29)));
  EXPECT_TRUE(FoundsAfter(absl::Seconds(1)));
}

TEST_F(BootstrapTest, BootstrapsForItsOwnSeedOnlyIfNothingSpeaksAgainstIt) {
  Remember({});
  const NodeCore alone = core_;
  const auto becomes_founder = [&] {
    core_.options.is_agent = true;
    bootstrap_.FoundAfterAll(core_, metadata_);
    return std::exchange(core_, alone).profile.is_founder;
  };
  Meet({2});
  EXPECT_FALSE(becomes_founder());
  core_.profile.declines = true;
  EXPECT_FALSE(becomes_founder());
  core_.options.founders = {"n1", "n2"};
  EXPECT_FALSE(becomes_founder());
  EXPECT_TRUE(becomes_founder());
}

TEST_F(BootstrapTest, AsksMissingFoundersOnceASecond) {
  core_.options.founders = {"n1", "n2", "n3", "n4"};
  Remember({});
  Meet({2, 3, 5});
  HearOf(Fact(4, MemberState::kFailed));
  MeetFounder({.founders = core_.options.founders, .members = {Fact(2)}});
  for (const char* const asked : {"3", "", "3"}) {
    FoundsAfter(absl::Milliseconds(500));
    EXPECT_EQ(TakeReceivers<PushPull>(), asked);
  }
}

TEST_F(BootstrapTest, RejoinsAClusterWithoutALeaderThatCountsOnItsVote) {
  Remember({.past = {{kCluster, {.ids = {kSelf}}}}});
  EXPECT_TRUE(Admits(kCluster, PushPull()));
  EXPECT_NE(bootstrap_.founders(), 0);
  EXPECT_EQ(core_.identity.quarantine, core_.options.lease.session_ttl);
}

TEST_F(BootstrapTest, GivesUpAClusterThatShowsNoSignOfLifeForThirtySeconds) {
  const auto gives_up_after = [this](int seconds) {
    Pass(absl::Seconds(seconds));
    return bootstrap_.GiveUpDeadBirth(core_, metadata_);
  };
  Remember({});
  Admits(kCluster, PushPull{.is_led = true});
  EXPECT_FALSE(gives_up_after(29));
  core_.served_by = kOther;
  bootstrap_.NoteProgress(core_);
  EXPECT_EQ(bootstrap_.NextDeadline(core_), now() + absl::Seconds(30));
  EXPECT_FALSE(gives_up_after(30)) << "it has a leader";
  core_.served_by = NodeId();
  core_.phase = Phase::kLeaving;
  EXPECT_FALSE(gives_up_after(30));
  core_.phase = Phase::kMember;
  EXPECT_TRUE(gives_up_after(30));

  bootstrap_.ComeBackToCluster(core_, metadata_, monitor_);
  EXPECT_TRUE(monitor_.MayBeLed(core_));
  metadata_.Save(core_);
  core_.consensus.Flush(now(), core_.out);
  EXPECT_FALSE(gives_up_after(30)) << "slow disks need longer for an election";
  EXPECT_TRUE(bootstrap_.NextDeadline(core_) > now());
  Follow({2});
  LoseLeader();
  bootstrap_.NoteProgress(core_);
  EXPECT_EQ(bootstrap_.NextDeadline(core_), kNever);
}

TEST_F(BootstrapTest, AFounderWithStoredEntriesAwaitsARestartOfItsLeader) {
  core_.options.keeps_log = true;
  Remember({.past = {{kCluster, {.ids = {kSelf}}}}});
  ASSERT_TRUE(Admits(kCluster, PushPull()));
  const Entry first = {.term = Term(1),
                       .kind = EntryKind::kConfiguration,
                       .payload = SharedBytes(
                           EncodeConfiguration({.voters = Voters({1, 2, 3})}))};
  Receive(2, Append{.term = Term(1), .entries = {first}});
  Save();
  LoseLeader();
  Pass(absl::Seconds(29));
  EXPECT_FALSE(bootstrap_.GiveUpDeadBirth(core_, metadata_));
  Pass(absl::Seconds(2));
  EXPECT_TRUE(bootstrap_.GiveUpDeadBirth(core_, metadata_));
}

TEST_F(BootstrapTest, FoundersWithEmptyDirectoriesMayHaveGrantedAnything) {
  const auto& founders = core_.options.founders = {"n1", "n2", "n3"};
  VotingRecord votes = FormerVotes();
  votes.founders = HashFounders(founders);
  Remember({.cluster = kCluster, .votes = votes});
  for (const int n : {2, 3}) {
    bootstrap_.MeetFounder(
        core_, metadata_, {.from = Id(n), .from_address = At(n)},
        {.founders = founders, .is_first = true, .members = {Fact(n)}});
  }
  FoundsAfter(absl::ZeroDuration());
  EXPECT_TRUE(Introduction().is_lost);
  EXPECT_EQ(Introduction().session_ttl_max, limits::ValidityMax());
}

TEST_F(BootstrapTest, WithoutADirectoryAFounderStartsOverWithoutAProof) {
  core_.options.bootstrap = true;
  metadata_.mutable_memory() = {.cluster = kCluster, .votes = FormerVotes()};
  StartOver(ClusterId());
  EXPECT_TRUE(FoundsAfter(core_.options.birth_delay));
}

TEST_F(BootstrapTest, AFounderThatIsLeavingFoundsAndJoinsNothing) {
  core_.options.bootstrap = true;
  core_.phase = Phase::kLeaving;
  bootstrap_.SeekAgain(core_, metadata_, ClusterId());
  EXPECT_FALSE(bootstrap_.birth().takes_part());
  EXPECT_FALSE(Admits(kCluster, PushPull{.is_led = true}));
  MeetFounder({.sought = kCluster, .members = {Fact(2)}});
  EXPECT_FALSE(Introduction().knows_predecessor);
  metadata_.mutable_memory().GoTo(kCluster);
  bootstrap_.NoteEnd(core_, metadata_, kCluster, /*is_lost=*/true);
  EXPECT_TRUE(metadata_.memory().remembers_cluster());
}

TEST_F(BootstrapTest, AnOrderSuspendsABootstrapUntilTheEndOfItsVotesIsSaved) {
  core_.options.bootstrap = true;
  Remember({.cluster = kCluster, .votes = FormerVotes(), .is_lost = true});
  ASSERT_TRUE(bootstrap_.birth().takes_part());
  bootstrap_.FoundByOrder(core_, metadata_);
  EXPECT_FALSE(bootstrap_.birth().takes_part());
}

TEST_F(BootstrapTest, AClusterThatIsKnownToBeOverNeedsNoQuarantine) {
  core_.options.bootstrap = true;
  Remember({.cluster = kCluster, .is_over = true});
  Admits(kForeign, PushPull());
  ASSERT_TRUE(FoundsAfter(core_.options.birth_delay));
  EXPECT_EQ(core_.identity.quarantine, absl::ZeroDuration());
}

TEST_F(BootstrapTest, EmptyMetadataIsNoFirstStartBesideALeaderlessCluster) {
  Remember({});
  EXPECT_FALSE(Admits(kCluster, PushPull()));
  EXPECT_TRUE(Introduction().knows_predecessor);
}

TEST_F(BootstrapTest, ARestartedVoterDoesNotCountItsOwnVoteAsLost) {
  Remember({.cluster = kCluster, .votes = {.ids = {kSelf, Id(2)}}});
  Join();
  bootstrap_.ComeBackToCluster(core_, metadata_, monitor_);
  EXPECT_FALSE(
      bootstrap_.loss_proof().IsHopeless({.voters = Voters({1, 2, 3})}));
}

TEST_F(BootstrapTest, ALateIntroductionOfAFailedFounderDoesNotCount) {
  core_.options.founders = {"n1", "n2"};
  Remember({});
  HearOf(Fact(2, MemberState::kFailed));
  MeetFounder({.founders = core_.options.founders, .members = {Fact(2)}});
  EXPECT_TRUE(bootstrap_.birth().MissesFounder(kOther, "n2"));
}

TEST_F(BootstrapTest, AFounderJoinsItsClusterAsAnyMemberOnceThatHasALeader) {
  core_.options.bootstrap = true;
  Remember({.past = {{kCluster, {.ids = {kSelf}}}}});
  EXPECT_TRUE(Admits(kCluster, PushPull{.is_led = true}));
  EXPECT_EQ(bootstrap_.founders(), 0);
  EXPECT_FALSE(bootstrap_.birth().takes_part());
  EXPECT_EQ(Observed<ClusterJoined>().size(), 1);
}

TEST_F(BootstrapTest, ItsVoteDoesNotDrawItBackIntoAClusterDeclaredLost) {
  Remember({.cluster = kCluster, .votes = {.ids = {kSelf}}});
  bootstrap_.FoundByOrder(core_, metadata_);
  EXPECT_FALSE(Admits(kCluster, PushPull()));
}

}  // namespace
}  // namespace cachalot
