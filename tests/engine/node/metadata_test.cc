#include "engine/lifecycle/metadata.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class MetadataTest : public PartTest {
 protected:
  static constexpr int64_t kDay = 86'400'000'000'000;

  // Ends a step. Whether that writes the metadata to `disk_`.
  bool Saves() {
    metadata_.NoteMemory(core_, /*founders=*/0);
    StateChange change;
    if (core_.consensus.NeedsFlush()) metadata_.AddTo(core_, change);
    Save();
    disk_ = change.memory.value_or(disk_);
    return change.memory.has_value();
  }

  Memory disk_;

  Metadata metadata_{core_};
};

TEST_F(MetadataTest, SavesTheClusterAndTheIdentityOnce) {
  core_.options.memory.emplace();
  Lead();
  metadata_.NoteMemory(core_, /*founders=*/0);
  EXPECT_FALSE(metadata_.is_saved());
  StateChange first;
  metadata_.AddTo(core_, first);
  EXPECT_EQ(first.memory.value().cluster, kCluster);
  EXPECT_EQ(first.identity.value().node, kSelf);
  metadata_.NoteMemory(core_, /*founders=*/0);
  StateChange second;
  metadata_.AddTo(core_, second);
  EXPECT_FALSE(second.memory.has_value() || second.identity.has_value());
}

TEST_F(MetadataTest, TheTokenFloorNeverFalls) {
  metadata_.RaiseTokens(FencingToken(100));
  metadata_.RaiseTokens(FencingToken(50));
  EXPECT_EQ(metadata_.TokenFloor(), FencingToken(100));
}

TEST_F(MetadataTest, SavesEachChangeByItself) {
  core_.options.memory.emplace();
  EXPECT_FALSE(Saves());
  Join();
  Receive(2, Append{.term = Term(1), .entries = {{.term = Term(1)}}});
  EXPECT_TRUE(Saves());
  EXPECT_NE(disk_.FindVotes(kCluster), nullptr) << "it may get a vote now";
  EXPECT_FALSE(disk_.remembers_cluster());
  Receive(2, Append{.term = Term(1),
                    .commit = LogIndex(1),
                    .entries = {{.term = Term(1)}}});
  EXPECT_TRUE(Saves());
  EXPECT_TRUE(disk_.remembers_cluster());
  OpenOwnSession();
  EXPECT_TRUE(Saves());
  EXPECT_EQ(disk_.tokens_told_to, kCluster);
  metadata_.RaiseTokens(FencingToken(77));
  EXPECT_TRUE(Saves());
  EXPECT_GE(disk_.tokens_seen, FencingToken(77));
  metadata_.HearTokenClock(core_, FencingToken(kDay));
  EXPECT_TRUE(Saves());
  EXPECT_EQ(core_.token_lead, kDay - 1);
  metadata_.RaiseTokens(FencingToken(limits::kTokenFloorMax + 1));
  EXPECT_TRUE(Saves());
  EXPECT_FALSE(Saves());
}

TEST_F(MetadataTest, AClusterThatWorksIsRememberedWhateverWasSaidOfIt) {
  core_.options.memory.emplace();
  Lead();
  Saves();
  for (bool Memory::* flag : {&Memory::is_lost, &Memory::has_given_up}) {
    metadata_.mutable_memory().*flag = true;
    EXPECT_TRUE(Saves());
    EXPECT_FALSE(disk_.*flag);
  }
  metadata_.mutable_memory().GoTo(kForeign);
  Saves();
  EXPECT_EQ(metadata_.memory().cluster, kCluster);
}

TEST_F(MetadataTest, RecordsTheLatestConfigurationInWhichItVotes) {
  core_.options.memory.emplace();
  Lead({2, 3});
  metadata_.NoteMemory(core_, /*founders=*/5);
  Saves();
  core_.consensus.ChangeVoters(now(), Voters({2, 3, 4}));
  EXPECT_TRUE(Saves());
  const VotingRecord joint = {{kSelf},
                              Term(1),
                              LogIndex(3),
                              {Id(2), Id(3), Id(4)},
                              {Id(1), Id(2), Id(3)},
                              5};
  EXPECT_TRUE(disk_.votes == joint);
  Commit();
  EXPECT_FALSE(Saves());
}

TEST_F(MetadataTest, SavesAddressesEveryFiveSecondsOrWithOtherNews) {
  core_.options.memory.emplace();
  const auto peers_after_meeting = [this](int member) {
    Meet({member});
    metadata_.NoteMembersChanged();
    Saves();
    return disk_.peers.size();
  };
  EXPECT_EQ(peers_after_meeting(2), 0) << "it has no cluster";
  Lead();
  EXPECT_EQ(peers_after_meeting(3), 3);
  EXPECT_EQ(metadata_.NextDeadline(core_), kNever);
  EXPECT_EQ(peers_after_meeting(4), 3);
  EXPECT_EQ(metadata_.NextDeadline(core_), now() + absl::Seconds(5));
  core_.now.slow = now() + absl::Seconds(5);  // the wall clock would be news
  EXPECT_EQ(peers_after_meeting(5), 5);
  core_.consensus.AllowSessions(now(), absl::Minutes(1));
  EXPECT_EQ(peers_after_meeting(6), 6);
  core_.now.slow = now() + absl::Minutes(1);
  EXPECT_FALSE(Saves());
  EXPECT_EQ(peers_after_meeting(7), 7);
}

TEST_F(MetadataTest, RemembersVotersFirstAndNoMemberThatCannotReturn) {
  core_.options.memory.emplace();
  HearOf(Fact(2, MemberState::kFailed));
  HearOf({Id(3), At(1), "its predecessor"});
  Announce(3, Announced({.keeps_log = true}));
  for (int n = 4; n <= 100; ++n) Meet({n});
  Lead({99, 100});
  metadata_.NoteMembersChanged();
  Saves();
  ASSERT_EQ(disk_.peers.size(), limits::kSeedsMax - 1);
  EXPECT_EQ(disk_.peers[1], At(4));
  EXPECT_EQ(disk_.peers.back(), At(100));

  core_.options.seeds = {At(4), At(201), At(202), At(203)};
  metadata_.AddRememberedSeeds(core_);
  EXPECT_EQ(core_.options.seeds.size(), limits::kSeedsMax);
  EXPECT_EQ(core_.options.seeds[4], At(5));
}

TEST_F(MetadataTest, AMemberThatLeavesDuringAMergeRestartsInTheSuccessor) {
  core_.options.memory.emplace();
  Lead();
  OpenOwnSession();
  Saves();
  metadata_.mutable_memory().peers.resize(limits::kSeedsMax, At(2));
  core_.ended = {kForeign, At(9)};
  core_.phase = Phase::kLeft;
  metadata_.RememberLeaving(core_);
  EXPECT_TRUE(Saves());
  EXPECT_EQ(disk_.cluster, kForeign);
  EXPECT_TRUE(disk_.HasGivenUp(kSelf));
  EXPECT_TRUE(disk_.tokens_told_to.IsNone());
  EXPECT_EQ(disk_.peers.size(), limits::kSeedsMax);
  EXPECT_EQ(disk_.peers.back(), At(9));
}

TEST_F(MetadataTest, AClusterThatEndsInItsQuarantineCountsAsLost) {
  core_.options.memory.emplace();
  metadata_.RememberLeaving(core_);
  EXPECT_FALSE(Saves()) << "it has no cluster to leave";
  core_.identity.quarantine = absl::Seconds(10);
  Lead();
  Saves();
  metadata_.RememberLeaving(core_);
  EXPECT_TRUE(metadata_.memory().is_lost);
  Pass(absl::Minutes(1));
  metadata_.RememberLeaving(core_);
  EXPECT_TRUE(metadata_.memory().is_over && !metadata_.memory().is_lost);
}

TEST_F(MetadataTest, AClusterHearsOfItsTokensAgainAfterAStayInAnother) {
  core_.options.memory.emplace();
  Join();
  const NodeCore joined = core_;
  for (const ClusterId told : {kCluster, ClusterId(), kForeign}) {
    core_ = joined;
    metadata_.mutable_memory().tokens_told_to = told;
    metadata_.JoinSession(core_);
    EXPECT_EQ(Saves(), told == kForeign);
  }
  EXPECT_TRUE(disk_.tokens_told_to.IsNone());
}

TEST_F(MetadataTest, TheLeadEndsWhenTheWallClockHasPassedTheTokens) {
  core_.options.memory.emplace();
  metadata_.HearTokenClock(core_, FencingToken(kDay));
  EXPECT_FALSE(Saves()) << "the sender is a stranger";
  Join();
  OpenOwnSession(FencingToken(kDay));
  Saves();
  ASSERT_GT(disk_.token_lead, 0);
  core_.wall_offset += 2 * kDay;
  EXPECT_TRUE(Saves());
  metadata_.HearTokenClock(core_, FencingToken(3 * kDay));
  EXPECT_FALSE(Saves());
  EXPECT_EQ(disk_.token_lead, 0);
}

TEST_F(MetadataTest, AMemberWithoutATableAddsLittleToALead) {
  core_.options.memory.emplace();
  Join();
  core_.client.Join(core_.now.fast, FencingToken(kDay));
  ASSERT_TRUE(Saves());
  ASSERT_GT(disk_.token_lead, 0);
  EXPECT_GT(disk_.tokens_seen, FencingToken(kDay));
  EXPECT_LT(disk_.tokens_seen, FencingToken(kDay + 1'000'000'000));
}

TEST_F(MetadataTest, TellsItsFormerVotesOnlyWhereTheyCount) {
  const QuorumMonitor monitor(core_.options.consensus);
  const auto answer = [&](ClusterId sought, int voter) {
    return metadata_.AnswerVotes(
        core_, monitor, {.sought = sought, .votes = {.voters = {Id(voter)}}});
  };
  Join();
  metadata_.mutable_memory() = {.cluster = kCluster,
                                .votes = {.ids = {kSelf, Id(5)}}};
  EXPECT_TRUE(answer(kCluster, 5).value().votes.ids == std::vector{Id(5)});
  EXPECT_FALSE(answer(kCluster, 6).has_value());
  EXPECT_FALSE(answer(kForeign, 5).has_value());
  core_.phase = Phase::kLeaving;
  EXPECT_FALSE(answer(kCluster, 5).has_value());
}

TEST_F(MetadataTest, TheLastTokenOfAMergedClusterIsTheNextFloor) {
  Join();
  core_.ended = {kForeign, At(9), FencingToken(kDay)};
  metadata_.GiveUpIdentity(core_, QuorumMonitor(core_.options.consensus));
  EXPECT_EQ(metadata_.TokenFloor(), FencingToken(kDay));
}

TEST_F(MetadataTest, OnlyTheFounderOfASuccessorPassesOnWhatWasDeclaredLost) {
  Meet({2});
  HearOf(Fact(3, MemberState::kFailed));
  Lead();
  const NodeCore start = core_;
  // How many hear of a predecessor. Only a founder has a quarantine.
  const auto told = [&](const Memory& memory, int quarantine_seconds) {
    core_ = start;
    core_.identity.quarantine = absl::Seconds(quarantine_seconds);
    metadata_.mutable_memory() = memory;
    Saves();
    return TakeSent<PushPull>().size();
  };
  Memory memory = {.cluster = kForeign, .past = {{{5, 5}}}, .is_lost = true};
  EXPECT_EQ(told(memory, 10), 0) << "a proven loss leaves nothing to replace";
  memory.DeclareLost();
  EXPECT_EQ(told(memory, 0), 0);
  EXPECT_EQ(told(memory, 10), 1);
  EXPECT_TRUE(core_.HasReplaced(kForeign));
  EXPECT_TRUE(metadata_.memory().HasReplaced(kForeign));
  memory.is_lost = false;
  EXPECT_EQ(told(memory, 10), 0);
}

TEST_F(MetadataTest, RecallsThePredecessorsOfItsClusterAfterARestart) {
  metadata_.mutable_memory().GoTo(kCluster);
  metadata_.mutable_memory().NoteReplaced(kForeign);
  Join();
  Saves();
  EXPECT_TRUE(core_.HasReplaced(kForeign));
}

TEST_F(MetadataTest, WithoutADirectoryNothingIsStoredForTheNextProcess) {
  Lead();
  metadata_.Save(core_);
  EXPECT_FALSE(Saves());
  metadata_.RememberLeaving(core_);
  metadata_.RememberSuccessor(core_, {kForeign});
  EXPECT_TRUE(metadata_.is_saved());
  EXPECT_TRUE(metadata_.memory().remembers_cluster());
  EXPECT_TRUE(metadata_.memory().tokens_seen.IsNone());
}

TEST_F(MetadataTest, EachIdentityIsSavedOnceItHasACluster) {
  const auto saves_identity = [this] {
    StateChange change;
    metadata_.AddTo(core_, change);
    return change.identity.has_value();
  };
  EXPECT_FALSE(saves_identity());
  Join();
  EXPECT_TRUE(saves_identity());
  metadata_.GiveUpIdentity(core_, QuorumMonitor(core_.options.consensus));
  EXPECT_TRUE(saves_identity());
}

TEST_F(MetadataTest, ALearnerSavesALongerSessionOfAClusterThatHasCommitted) {
  const auto append = [this](uint64_t previous, int ttl_seconds) {
    const SharedBytes payload(
        EncodeConfiguration({.voters = Voters({2}),
                             .session_ttl_max = absl::Seconds(ttl_seconds)}));
    Receive(2, Append{.term = Term(1),
                      .previous_index = LogIndex(previous),
                      .previous_term = Term(previous == 0 ? 0U : 1U),
                      .commit = LogIndex(previous),
                      .entries = {{.term = Term(1),
                                   .kind = EntryKind::kConfiguration,
                                   .payload = payload}}});
    Saves();
    return disk_.session_ttl_max;
  };
  core_.options.memory.emplace();
  Join();
  EXPECT_EQ(append(0, 20), absl::ZeroDuration());
  EXPECT_EQ(append(1, 30), absl::Seconds(30));
  EXPECT_EQ(append(2, 40), absl::Seconds(40));
}

TEST_F(MetadataTest, AMemberThatLeavesBeforeItTookPartGivesUpItsId) {
  core_.options.memory.emplace();
  Join();
  metadata_.RememberLeaving(core_);
  EXPECT_TRUE(metadata_.memory().HasGivenUp(kSelf));
}

TEST_F(MetadataTest, UnknownGrantsRaiseTheTokenFloorToTheWallClock) {
  core_.wall_offset += kDay;
  metadata_.AssumeUnknownGrants(core_);
  EXPECT_GE(metadata_.TokenFloor(), FencingToken(kDay));
}

}  // namespace
}  // namespace cachalot
