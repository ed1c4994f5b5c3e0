#include "engine/birth/merge.h"

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "engine/locks/succession.h"
#include "engine/types/address.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/limits.h"
#include "engine/wire/message.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr ClusterId kA = {.high = 1, .low = 1};
constexpr ClusterId kB = {.high = 1, .low = 2};
const Address kThere = Address::V4(10, 0, 0, 2, 7946);

SlowInstant At(absl::Duration time) {
  return SlowInstant() + absl::Hours(1) + time;
}

// The leader of one cluster, with the part of its table that matters here.
struct Leader {
  ClusterId cluster;
  size_t voters = 0;
  Merge merge;
  Succession succession;

  Merge::Standing standing() const {
    return {.cluster = cluster,
            .voters = voters,
            .welcome = succession.welcome,
            .last_token = FencingToken(1000)};
  }
  void Meet(ClusterId other, absl::Duration time = absl::ZeroDuration()) {
    merge.NoteMet(other, {.id = {.high = 9, .low = other.low},
                          .address = kThere,
                          .met = At(time)});
  }
  std::optional<MergeQuestion> Ask(ClusterId host, uint64_t number) {
    return merge.Ask(At(absl::ZeroDuration()), standing(), host, number);
  }
  // Answers if it welcomes the guest, and has committed that.
  std::optional<MergeAnswer> Answer(const MergeQuestion& question) {
    const std::optional<WelcomeCluster> welcome =
        merge.Receive(standing(), question);
    if (!welcome.has_value()) return std::nullopt;
    EXPECT_TRUE(merge.TakeAnswers(standing()).empty()) << "not committed yet";
    succession.Apply(*welcome);
    const std::vector<MergeAnswer> answers = merge.TakeAnswers(standing());
    EXPECT_EQ(answers.size(), 1u);
    if (answers.empty()) return std::nullopt;
    return answers.front();
  }
};

TEST(MergeTest, TheSmallerGivesWayAndOfTwoEqualsTheHigherId) {
  EXPECT_TRUE(Merge::GivesWay({kA, 1}, {kB, 3}));
  EXPECT_FALSE(Merge::GivesWay({kB, 3}, {kA, 1}));
  EXPECT_FALSE(Merge::GivesWay({kA, 3}, {kB, 3}));
  EXPECT_TRUE(Merge::GivesWay({kB, 3}, {kA, 3}));
}

TEST(MergeTest, ExactlyOneOfAnyTwoClustersGivesWay) {
  const auto rank = [](ClusterId cluster, size_t number) -> Merge::Rank {
    return {cluster,
            number % 4,
            {number / 4 % 2 == 1, static_cast<uint8_t>(number / 8)}};
  };
  for (size_t a = 0; a < 24; ++a) {
    for (size_t b = 0; b < 24; ++b) {
      EXPECT_NE(Merge::GivesWay(rank(kA, a), rank(kB, b)),
                Merge::GivesWay(rank(kB, b), rank(kA, a)))
          << a << " " << b;
    }
  }
}

TEST(MergeTest, OnlyAnUnusedYoungerClusterGivesWayToASmallerOne) {
  const Merge::Rank single = {kB, 1, {.is_used = true, .age = 9}};
  EXPECT_TRUE(Merge::GivesWay({kA, 3, {.is_used = false, .age = 8}}, single));
  EXPECT_FALSE(Merge::GivesWay({kA, 3, {.is_used = true, .age = 8}}, single));
  EXPECT_FALSE(Merge::GivesWay({kA, 3, {.is_used = false, .age = 9}}, single));
}

TEST(MergeTest, TheGuestEndsOnceTheHostHasCommittedItsWelcome) {
  Leader guest{.cluster = kA, .voters = 1};
  Leader host{.cluster = kB, .voters = 3};
  guest.Meet(kB);
  const std::optional<MergeQuestion> question = guest.Ask(kB, 77);
  ASSERT_TRUE(question.has_value());
  EXPECT_GT(question->token_floor, FencingToken(1000));
  const std::optional<MergeAnswer> answer = host.Answer(*question);
  ASSERT_TRUE(answer.has_value());
  ASSERT_TRUE(guest.merge.HasAsked(At(absl::Seconds(1)), *answer));
  const std::optional<EndCluster> end =
      guest.merge.Receive(guest.standing(), *answer);
  ASSERT_TRUE(end.has_value());
  EXPECT_EQ(end->successor, kB);
  EXPECT_EQ(end->address, kThere);
  guest.succession.Apply(*end);
  EXPECT_TRUE(guest.succession.end.has_value());
}

TEST(MergeTest, TheLargerIsNotWelcome) {
  Leader guest{.cluster = kA, .voters = 3};
  Leader host{.cluster = kB, .voters = 1};
  guest.Meet(kB);
  EXPECT_FALSE(host.Answer(*guest.Ask(kB, 1)).has_value());
}

TEST(MergeTest, AnAnswerCountsOnlyWithItsNumberAndInTime) {
  Leader guest{.cluster = kA, .voters = 1};
  Leader host{.cluster = kB, .voters = 3};
  guest.Meet(kB);
  MergeAnswer answer = host.Answer(*guest.Ask(kB, 77)).value();
  EXPECT_FALSE(guest.merge.HasAsked(At(Merge::AnswerPatience()), answer));
  answer.number = 78;
  EXPECT_FALSE(guest.merge.HasAsked(At(absl::ZeroDuration()), answer));
}

TEST(MergeTest, OneThatHasGrownMeanwhileDoesNotEnd) {
  Leader guest{.cluster = kA, .voters = 1};
  Leader host{.cluster = kB, .voters = 3};
  guest.Meet(kB);
  const MergeAnswer answer = host.Answer(*guest.Ask(kB, 1)).value();
  guest.voters = 5;
  EXPECT_FALSE(guest.merge.Receive(guest.standing(), answer).has_value());
}

// Each takes the other for larger, and welcomes it. Neither can end by what it
// was told then; once they agree on the sizes, one can.
TEST(MergeTest, TwoThatHaveWelcomedEachOtherDoNotBothEnd) {
  Leader a{.cluster = kA, .voters = 1};
  Leader b{.cluster = kB, .voters = 1};
  a.Meet(kB);
  b.Meet(kA);
  const MergeQuestion from_a = *a.Ask(kB, 1);
  const MergeQuestion from_b = *b.Ask(kA, 2);
  b.voters = 3;
  const MergeAnswer to_a = b.Answer(from_a).value();
  a.voters = 3;
  const MergeAnswer to_b = a.Answer(from_b).value();
  a.succession.Apply(EndCluster{.successor = kB, .number = to_a.welcome});
  b.succession.Apply(EndCluster{.successor = kA, .number = to_b.welcome});
  EXPECT_FALSE(a.succession.end.has_value());
  EXPECT_FALSE(b.succession.end.has_value());

  a.voters = 1;
  a.merge.StopLeading();  // it forgets what it has asked
  const MergeAnswer again = b.Answer(*a.Ask(kB, 3)).value();
  a.succession.Apply(EndCluster{.successor = kB, .number = again.welcome});
  EXPECT_TRUE(a.succession.end.has_value());
}

TEST(MergeTest, ForgetsAClusterThatIsNotMetAnyMore) {
  Merge merge;
  const Merge::Contact contact = {.address = kThere,
                                  .met = At(absl::ZeroDuration())};
  EXPECT_TRUE(merge.NoteMet(kA, contact));
  EXPECT_FALSE(merge.NoteMet(kA, contact)) << "told already";
  EXPECT_EQ(merge.NextDeadline(), At(Merge::Memory()));
  EXPECT_TRUE(merge.TakeGone(At(Merge::Memory() / 2)).empty());
  EXPECT_EQ(merge.TakeGone(At(Merge::Memory())), (std::vector<ClusterId>{kA}));
  EXPECT_EQ(merge.Find(kA), nullptr);
}

TEST(MergeTest, RemembersFewClusters) {
  Merge merge;
  for (uint64_t i = 1; i <= 100; ++i) {
    merge.NoteMet({.high = 1, .low = i}, {.met = At(absl::ZeroDuration())});
  }
  EXPECT_EQ(merge.contacts().size(), Merge::kContactsMax);
}

TEST(MergeTest, WhatIsAtStakeDecidesBeforeSize) {
  using Stake = ClusterUse::Stake;
  const struct {
    Stake own;
    uint8_t voters;
    Stake other;
    bool gives_way;
  } cases[] = {
      {Stake::kAbandoned, 5, Stake::kRanked, true},
      {Stake::kRanked, 1, Stake::kAbandoned, false},
      {Stake::kProtected, 1, Stake::kRanked, false},
      {Stake::kSuccessor, 1, Stake::kRanked, false},
      {Stake::kNothing, 5, Stake::kProtected, true},
      {Stake::kRanked, 5, Stake::kProtected, false},
      {Stake::kNothing, 5, Stake::kRanked, false},
  };
  for (const auto& c : cases) {
    EXPECT_EQ(Merge::GivesWay({kA, c.voters, {.stake = c.own}},
                              {kB, 3, {.stake = c.other}}),
              c.gives_way)
        << "case " << &c - cases;
  }
}

TEST(MergeTest, AKnownClusterIsRefreshedInAFullListAndKeepsItsAddress) {
  Merge merge;
  for (uint64_t i = 1; i <= Merge::kContactsMax; ++i)
    merge.NoteMet({1, i}, {.address = kThere, .met = At({})});
  merge.NoteMet(kA, {.is_of_ours = true, .met = At(absl::Seconds(1))});
  EXPECT_EQ(merge.contacts().at(kA).met, At(absl::Seconds(1)));
  EXPECT_EQ(merge.contacts().at(kA).address, kThere);
}

TEST(MergeTest, AClusterThatDoesNotMergeIsGoneWhenAnotherHasItsAddress) {
  Merge merge;
  merge.NoteMet(kA, {.address = kThere, .met = At({}), .merges = false});
  merge.NoteMemberAt(Address::V4(10, 0, 0, 3, 7946));
  EXPECT_TRUE(merge.TakeGone(At({})).empty());
  merge.NoteMet(kB, {.address = kThere, .met = At({})});
  EXPECT_EQ(merge.TakeGone(At({})), std::vector{kA});
  merge.NoteMemberAt(kThere);
  EXPECT_TRUE(merge.TakeGone(At({})).empty());
}

TEST(MergeTest, AsksAndBelievesOnlyAClusterThatItRemembers) {
  Leader guest{.cluster = kA, .voters = 1};
  EXPECT_FALSE(guest.Ask(kB, 1).has_value());
  guest.Meet(kB);
  EXPECT_TRUE(guest.Ask(kB, 2).has_value());
  EXPECT_FALSE(guest.Ask(kB, 3).has_value()) << "an answer may still come";
  const SlowInstant later = At(Merge::Memory());
  EXPECT_TRUE(guest.merge.Ask(later, guest.standing(), kB, 4).has_value());
  guest.merge.TakeGone(later);
  EXPECT_FALSE(guest.merge.HasAsked(later, {.host = kB, .number = 4}));
}

TEST(MergeTest, WelcomesALimitedNumberOfGuestsWithRisingNumbers) {
  Merge merge;
  const Merge::Standing host = {.cluster = kA, .voters = 3};
  EXPECT_FALSE(merge
                   .Receive(host, MergeQuestion{.guest = kB,
                                                .welcome = limits::kWelcomeMax})
                   .has_value());
  for (uint64_t i = 1; i <= Merge::kContactsMax; ++i) {
    EXPECT_EQ(
        merge.Receive(host, MergeQuestion{.guest = {2, i}}).value().number, i);
  }
  EXPECT_FALSE(merge.Receive(host, MergeQuestion{.guest = kB}).has_value());
  merge.StopLeading();
  EXPECT_FALSE(merge.has_guests());
}

}  // namespace
}  // namespace cachalot
