#include "engine/types/memory.h"

#include <cstdint>
#include <set>
#include <vector>

#include "engine/types/fingerprint.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr NodeId kOne = {1, 1};
constexpr NodeId kTwo = {1, 2};
constexpr ClusterId kOld = {2, 1};
constexpr ClusterId kNew = {2, 2};

// It has voted in as many earlier clusters as it can remember: {3, 0} onward.
Memory WithFullPast() {
  Memory memory;
  for (uint64_t i = 0; i < Memory::kPastMax; ++i)
    memory.past.push_back({.cluster = {3, i}, .votes = {.voters = {kOne}}});
  return memory;
}

TEST(ClusterMemoryTest, NotesEachIdOnceInItsCluster) {
  Memory memory = {.cluster = kNew};
  for (const ClusterId& cluster : {kNew, kOld}) {
    EXPECT_TRUE(memory.NoteId(cluster, kOne));
    EXPECT_TRUE(memory.NoteId(cluster, kTwo));
    EXPECT_FALSE(memory.NoteId(cluster, kOne));
    ASSERT_NE(memory.FindVotes(cluster), nullptr);
    EXPECT_EQ(memory.FindVotes(cluster)->ids, (std::vector{kOne, kTwo}));
  }
  EXPECT_EQ(Memory().FindVotes(ClusterId()), nullptr);
}

TEST(ClusterMemoryTest, AFullRecordDropsTheOldestIdThatIsNoVoter) {
  VotingRecord votes = {.voters = {kOne}, .outgoing = {kTwo}};
  for (uint64_t i = 1; i <= VotingRecord::kIdsMax + 1; ++i) votes.AddId({1, i});
  EXPECT_EQ(votes.ids.size(), VotingRecord::kIdsMax);
  votes.ids.resize(3);
  EXPECT_EQ(votes.ids, (std::vector<NodeId>{kOne, kTwo, {1, 4}}));
}

TEST(ClusterMemoryTest, ABirthIsAgreedToOnceAndBecomesTheCluster) {
  Memory memory;
  EXPECT_TRUE(memory.AgreeToBirth(kNew, kOne, 7));
  EXPECT_FALSE(memory.AgreeToBirth(kNew, kTwo, 8));
  memory.GoTo(kNew);
  EXPECT_EQ(memory,
            (Memory{.cluster = kNew, .votes = {.ids = {kOne}, .founders = 7}}));
}

TEST(ClusterMemoryTest, TheFormerClusterTakesItsVotesAndItsEndIntoThePast) {
  Memory memory = {.cluster = kOld,
                   .votes = {.ids = {kOne}},
                   .has_given_up = true,
                   .has_left = true,
                   .is_over = true};
  const PastCluster former = {
      .cluster = kOld, .votes = memory.votes, .is_over = true};
  memory.GoTo(kNew);
  EXPECT_EQ(memory, (Memory{.cluster = kNew, .past = {former}}));
}

TEST(ClusterMemoryTest, TheLossOfTheFormerClusterIsRemembered) {
  Memory memory = {.cluster = kOld, .is_lost = true};
  memory.GoTo(kNew);
  const PastCluster former = {.cluster = kOld, .is_lost = true};
  EXPECT_EQ(memory, (Memory{.cluster = kNew, .past = {former}}));
}

TEST(ClusterMemoryTest, AFullPastDropsAnUnfinishedBirthBeforeTheOldest) {
  Memory memory = WithFullPast();
  memory.AgreeToBirth(kOld, kOne, 7);
  EXPECT_EQ(memory.FindPast({3, 0}), nullptr);
  memory.AgreeToBirth(kNew, kOne, 7);
  EXPECT_EQ(memory.FindPast(kOld), nullptr);
  EXPECT_EQ(memory.past.size(), Memory::kPastMax);
}

TEST(ClusterMemoryTest, AReturnToAPastClusterForgetsNoOther) {
  Memory memory = WithFullPast();
  memory.cluster = kOld;
  memory.GoTo({3, 4});
  EXPECT_EQ(memory.past.size(), Memory::kPastMax);
}

TEST(ClusterMemoryTest, AReturnUndoesADeclaredLoss) {
  Memory memory = {.cluster = kOld};
  memory.DeclareLost();
  memory.DeclareLost();
  EXPECT_FALSE(memory.remembers_cluster());
  EXPECT_EQ(memory.past.size(), 1U);
  memory.GoTo(kOld);
  EXPECT_EQ(memory, Memory{.cluster = kOld});
}

TEST(ClusterMemoryTest, AReplacedClusterDisplacesOnlyOneThatWasNotReplaced) {
  Memory memory = WithFullPast();
  memory.cluster = kNew;
  for (uint64_t i = 1; i <= Memory::kPastMax; ++i) {
    EXPECT_TRUE(memory.NoteReplaced({3, i}));
    EXPECT_FALSE(memory.NoteReplaced({3, i}));
    EXPECT_TRUE(memory.HasReplaced({3, i}));
  }
  EXPECT_EQ(memory.FindPast({3, 0}), nullptr);
  EXPECT_FALSE(memory.NoteReplaced(kOld));
}

TEST(ClusterMemoryTest, DifferentMemoriesHaveDifferentFingerprints) {
  const std::vector<Memory> memories = {
      {},
      {.starts = 2},
      {.cluster = kOld},
      {.votes = {.ids = {kOne}}},
      {.votes = {.voters = {kOne}}},
      {.votes = {.last_term = Term(1)}},
      {.past = {{.cluster = kOld}}},
      {.past = {{.cluster = kNew}}},
      {.past = {{.cluster = kOld, .votes = {.founders = 7}}}},
      {.past = {{.cluster = kOld, .is_lost = true}}},
      {.given_up_id = kOne},
      {.token_lead = 1},
      {.peers = {Address::V4(10, 0, 0, 1, 7946)}},
      {.has_left = true},
      {.is_lost = true},
  };
  std::set<uint64_t> seen;
  for (const Memory& memory : memories) {
    Fingerprint hash;
    memory.AddTo(hash);
    EXPECT_TRUE(seen.insert(hash.value()).second)
        << "memory " << &memory - memories.data();
  }
}

}  // namespace
}  // namespace cachalot
