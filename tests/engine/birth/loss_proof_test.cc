#include "engine/birth/loss_proof.h"

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "engine/types/ids.h"
#include "engine/types/limits.h"
#include "engine/types/memory.h"
#include "engine/types/saved_state.h"
#include "engine/wire/message.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr ClusterId kCluster = {7, 7};

NodeId Id(uint64_t number) { return {number, 1}; }

std::vector<NodeId> Ids(const std::vector<uint64_t>& numbers) {
  std::vector<NodeId> ids;
  for (const uint64_t number : numbers) ids.push_back(Id(number));
  return ids;
}

VotingRecord Votes(uint64_t id, uint64_t term, uint64_t at,
                   const std::vector<uint64_t>& voters,
                   const std::vector<uint64_t>& outgoing = {}) {
  return {.ids = {Id(id)},
          .last_term = Term(term),
          .configured_at = LogIndex(at),
          .voters = Ids(voters),
          .outgoing = Ids(outgoing)};
}

std::vector<Voter> AsVoters(const std::vector<NodeId>& ids) {
  std::vector<Voter> voters;
  for (const NodeId& id : ids) voters.push_back({.id = id});
  return voters;
}

// A node that remembers `own`, and whose process of that time has ended.
class Seeker {
 public:
  explicit Seeker(VotingRecord own, std::vector<std::string> founders = {})
      : own_(std::move(own)), proof_(kCluster, own_.ids, "n1", founders) {}

  Seeker& Meets(uint64_t id, const VotingRecord& votes,
                ClusterId sought = kCluster) {
    proof_.Observe(Id(100 + id), "", {.sought = sought, .votes = votes}, own_);
    return *this;
  }
  Seeker& MeetsFounder(const std::string& name, const PushPull& introduction) {
    proof_.Observe(Id(200 + ++met_), name, introduction, own_);
    return *this;
  }
  bool Proves() const { return proof_.IsComplete(own_); }
  // To one that has its log.
  bool IsHopeless() const {
    return proof_.IsHopeless(
        {.voters = AsVoters(own_.voters), .outgoing = AsVoters(own_.outgoing)});
  }
  LossProof::Standing Find() const { return proof_.Find(own_); }

 private:
  VotingRecord own_;
  LossProof proof_;
  uint64_t met_ = 0;
};

TEST(LossProofTest, TheOnlyVoterProvesItAlone) {
  EXPECT_TRUE(Seeker(Votes(1, 1, 1, {1})).Proves());
  EXPECT_FALSE(Seeker(Votes(1, 1, 1, {2})).Proves());
  EXPECT_FALSE(LossProof().IsComplete(Votes(1, 1, 1, {1})));
  EXPECT_FALSE(Seeker(VotingRecord()).Proves());
}

TEST(LossProofTest, SoManyAreNeededThatTheOthersAreNoMajority) {
  const std::vector<uint64_t> voters = {1, 2, 3, 4, 5, 6, 7, 8, 9};
  for (size_t size = 1; size <= voters.size(); ++size) {
    const std::vector<uint64_t> some(
        voters.begin(), voters.begin() + static_cast<ptrdiff_t>(size));
    Seeker seeker(Votes(1, 1, 1, some));
    for (uint64_t ended = 1; ended <= size; ++ended) {
      if (ended > 1) seeker.Meets(ended, Votes(ended, 1, 1, some));
      const size_t alive = size - ended;
      EXPECT_EQ(seeker.Proves(), 2 * alive <= size) << ended << " of " << size;
      EXPECT_EQ(seeker.Find().voters, size);
      EXPECT_EQ(seeker.Find().ended, ended);
      EXPECT_EQ(seeker.Find().missing == 0, seeker.Proves());
    }
  }
}

TEST(LossProofTest, OneProcessCountsOnce) {
  Seeker seeker(Votes(1, 1, 1, {1, 2, 3, 4, 5}));
  for (int i = 0; i < 5; ++i) seeker.Meets(2, Votes(2, 1, 1, {1, 2, 3, 4, 5}));
  EXPECT_FALSE(seeker.Proves());
}

TEST(LossProofTest, ManyThatNeverVotedAreNotInTheWay) {
  Seeker seeker(Votes(1, 1, 1, {1, 2, 3, 4, 5}));
  for (uint64_t id = 100; id < 1100; ++id)
    seeker.Meets(id, Votes(id, 0, 0, {}));
  seeker.Meets(2, Votes(2, 1, 1, {1, 2, 3, 4, 5}));
  EXPECT_FALSE(seeker.Proves());
  // It did not know that it had a vote.
  seeker.Meets(3, Votes(3, 0, 0, {}));
  EXPECT_TRUE(seeker.Proves());
}

TEST(LossProofTest, VotesInOtherClustersDoNotCount) {
  Seeker seeker(Votes(1, 1, 1, {1, 2, 3}));
  seeker.Meets(2, Votes(2, 1, 1, {1, 2, 3}), /*sought=*/{8, 8});
  EXPECT_FALSE(seeker.Proves());
}

// 1 and 2 were replaced. 3 has died with them, but 4 and 5 go on.
TEST(LossProofTest, TheNewestConfigurationCounts) {
  Seeker seeker(Votes(1, 1, 1, {1, 2, 3}));
  EXPECT_FALSE(seeker.Proves());
  seeker.Meets(3, Votes(3, 1, 40, {3, 4, 5}));
  seeker.Meets(2, Votes(2, 1, 1, {1, 2, 3}));
  EXPECT_FALSE(seeker.Proves());
  seeker.Meets(5, Votes(5, 1, 40, {3, 4, 5}));
  EXPECT_TRUE(seeker.Proves());
}

// During a change each list could go on: the old one if the change is not
// committed, the new one if it is.
TEST(LossProofTest, BothListsOfAChangeMustBeBroken) {
  Seeker old_broken(Votes(1, 1, 9, {3, 4, 5}, {1, 2, 3}));
  EXPECT_FALSE(old_broken.IsHopeless());
  old_broken.Meets(2, Votes(2, 1, 1, {1, 2, 3}));
  EXPECT_FALSE(old_broken.Proves());
  EXPECT_TRUE(old_broken.IsHopeless()) << "no leader is elected without them";
  old_broken.Meets(4, Votes(4, 1, 9, {3, 4, 5}, {1, 2, 3}));
  EXPECT_FALSE(old_broken.Proves());
  old_broken.Meets(5, Votes(5, 1, 9, {3, 4, 5}, {1, 2, 3}));
  EXPECT_TRUE(old_broken.Proves());
}

// Term 3 began a change to 4 and 5 that only its leader, 1, has seen. Term 4
// then committed another one, to 6 and 7, which voter 2 has acknowledged in
// that term. The change of the higher term counts, though its index is lower.
TEST(LossProofTest, WhatWasConfirmedLaterCounts) {
  Seeker seeker(Votes(1, 3, 20, {1, 4, 5}, {1, 2, 3}));
  seeker.Meets(2, Votes(2, 4, 19, {3, 6, 7}, {1, 2, 3}));
  seeker.Meets(4, Votes(4, 3, 20, {1, 4, 5}, {1, 2, 3}));
  EXPECT_FALSE(seeker.Proves()) << "3, 6 and 7 may have gone on";
}

// Of a birth that failed, some founders know and others do not. All are here,
// so none is in that cluster.
TEST(LossProofTest, AllFoundersAreEnoughWhileNobodyElseEverVoted) {
  const std::vector<std::string> founders = {"n1", "n2", "n3"};
  VotingRecord own = Votes(1, 1, 1, {1, 2, 3});
  own.founders = HashFounders(founders);
  const PushPull other = {.founders = founders, .is_first = true};
  EXPECT_TRUE(Seeker(own, founders)
                  .MeetsFounder("n2", other)
                  .MeetsFounder("n3", other)
                  .Proves());
  EXPECT_FALSE(Seeker(own, founders)
                   .MeetsFounder("n2", other)
                   .MeetsFounder("n2", other)
                   .MeetsFounder("n1", other)
                   .MeetsFounder("n4", other)
                   .Proves());
  EXPECT_FALSE(
      Seeker(own, founders)
          .MeetsFounder("n2", other)
          .MeetsFounder("n3", {.founders = {"n1", "n3"}, .is_first = true})
          .Proves());

  // One that keeps no memory may have voted later, with others that go on.
  EXPECT_FALSE(Seeker(own, founders)
                   .MeetsFounder("n2", other)
                   .MeetsFounder("n3", {.founders = founders})
                   .Proves());

  // Other founders than those who founded that cluster.
  VotingRecord of_others = own;
  of_others.founders = HashFounders({"n1", "n7", "n8"});
  EXPECT_FALSE(Seeker(of_others, founders)
                   .MeetsFounder("n2", other)
                   .MeetsFounder("n3", other)
                   .Proves());

  // The voters have changed since: others may go on.
  PushPull later = {.founders = founders,
                    .sought = kCluster,
                    .votes = Votes(3, 1, 7, {3, 4, 5})};
  later.votes.founders = own.founders;
  EXPECT_FALSE(Seeker(own, founders)
                   .MeetsFounder("n2", other)
                   .MeetsFounder("n3", later)
                   .Proves());

  // It joined that cluster later: so the birth did not fail.
  EXPECT_FALSE(
      Seeker(own, founders)
          .MeetsFounder("n2", other)
          .MeetsFounder("n3", {.founders = founders, .sought = kCluster})
          .Proves());
}

TEST(LossProofTest, KeepsTheLongestQuarantineAndTheHighestValidToken) {
  LossProof proof(kCluster, {}, "n1", {});
  PushPull introduction = {.sought = kCluster};
  introduction.session_ttl_max = absl::Seconds(30);
  introduction.token_base = FencingToken(99);
  proof.Observe(Id(2), "n2", introduction, {});
  introduction.session_ttl_max = absl::Seconds(10);
  introduction.token_base = FencingToken(limits::kTokenFloorMax + 1);
  proof.Observe(Id(3), "n3", introduction, {});
  EXPECT_EQ(proof.quarantine(), absl::Seconds(30));
  EXPECT_EQ(proof.tokens_seen(), FencingToken(99));
}

TEST(LossProofTest, WithoutAClusterNothingIsCollected) {
  LossProof proof;
  proof.Observe(Id(2), "n2", {.session_ttl_max = absl::Seconds(30)}, {});
  EXPECT_EQ(proof.quarantine(), absl::ZeroDuration());
  EXPECT_EQ(proof.Find(Votes(1, 1, 1, {1})).voters, 0U);
}

TEST(LossProofTest, AFullProofStillUpdatesAProcessThatItKnows) {
  Seeker seeker(Votes(1, 1, 1, {1, 2, 3}));
  for (uint64_t id = 100; id < 200; ++id)
    seeker.Meets(id, Votes(id, 1, 1, {1, 2, 3}));
  EXPECT_TRUE(seeker.Meets(100, Votes(2, 1, 1, {1, 2, 3})).Proves());
}

TEST(LossProofTest, AFullProofAdmitsAVoterThatOnlyThisNodeKnowsOf) {
  Seeker seeker(Votes(1, 1, 1, {1, 2, 3, 4, 5}));
  for (uint64_t id = 100; id < 200; ++id) seeker.Meets(id, Votes(id, 0, 0, {}));
  EXPECT_FALSE(seeker.Meets(2, Votes(2, 0, 0, {})).Proves());
  EXPECT_TRUE(seeker.Meets(3, Votes(3, 0, 0, {})).Proves());
}

TEST(LossProofTest, ProcessesThatNeverVotedDisplaceNoRecord) {
  Seeker seeker(Votes(1, 1, 1, {1, 2, 3}));
  seeker.Meets(2, Votes(2, 0, 0, {}));
  for (uint64_t id = 100; id < 200; ++id) seeker.Meets(id, Votes(id, 0, 0, {}));
  EXPECT_TRUE(seeker.Proves());
}

}  // namespace
}  // namespace cachalot
