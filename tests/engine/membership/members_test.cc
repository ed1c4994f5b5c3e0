#include <cstdint>

#include "absl/time/time.h"
#include "engine/membership/membership.h"
#include "engine/types/limits.h"
#include "engine/types/member.h"
#include "engine/types/options.h"
#include "engine/wire/message.h"
#include "gtest/gtest.h"
#include "tests/engine/membership/membership_network.h"

// Several members, and the network between them.

namespace cachalot {
namespace {

constexpr MemberState kAlive = MemberState::kAlive;
constexpr MemberState kSuspect = MemberState::kSuspect;
constexpr MemberState kFailed = MemberState::kFailed;
constexpr MemberState kLeft = MemberState::kLeft;

// Lists are exchanged so rarely that only gossip can explain what is known.
MembershipOptions WithoutPushPull() {
  return {.push_pull_interval = absl::Hours(1)};
}

TEST(MembershipTest, JoinsThroughOneSeed) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    MembershipNetwork network({.seed = seed, .membership = WithoutPushPull()});
    network.StartAll(5);
    EXPECT_TRUE(
        network.RunUntil([&] { return network.AllAlive(); }, absl::Seconds(1)))
        << "seed " << seed;
    EXPECT_EQ(network.CountOf(kSuspect), 0u);
  }
}

TEST(MembershipTest, WaitsForASeedThatComesLast) {
  MembershipNetwork network({.seed = 3});
  for (uint16_t port = 7001; port <= 7003; ++port) network.Start(port, {7000});
  network.RunFor(absl::Seconds(20));
  EXPECT_TRUE(network.at(0).others().empty());

  network.Start(7000, {});
  EXPECT_TRUE(
      network.RunUntil([&] { return network.AllAlive(); }, absl::Seconds(6)));
}

TEST(MembershipTest, FindsADeadMemberWithinTheBound) {
  for (const size_t count : {2u, 3u, 4u, 5u, 10u, 30u}) {
    for (uint64_t seed = 1; seed <= 5; ++seed) {
      MembershipNetwork network(
          {.seed = seed, .membership = WithoutPushPull()});
      network.StartAll(count);
      network.RunFor(absl::Seconds(5));
      ASSERT_TRUE(network.AllAlive());

      network.Crash(count - 1);
      const auto is_found = [&] {
        return network.AllBelieve(count - 1, kFailed);
      };
      // Half of the time 2.0 to 2.7 s, growing with the number; the worst of a
      // hundred seeds 2.2 to 5.3 s.
      EXPECT_TRUE(network.RunUntil(is_found, absl::Seconds(6)))
          << count << " members, seed " << seed;
      EXPECT_EQ(network.CountOf(kFailed), count - 1) << "nobody else failed";
    }
  }
}

TEST(MembershipTest, FindsTwoOfFiveThatDieAtOnce) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    MembershipNetwork network({.seed = seed});
    network.StartAll(5);
    network.RunFor(absl::Seconds(5));
    network.Crash(3);
    network.Crash(4);
    const auto are_found = [&] {
      return network.AllBelieve(3, kFailed) && network.AllBelieve(4, kFailed);
    };
    EXPECT_TRUE(network.RunUntil(are_found, absl::Seconds(8)))
        << "seed " << seed;
    EXPECT_EQ(network.CountOf(kFailed), 6u);
  }
}

TEST(MembershipTest, CallsNobodyFailedThoughAFifthOfTheDatagramsIsLost) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    for (const size_t count : {2u, 3u, 5u, 12u}) {
      MembershipNetwork network({.seed = seed, .loss_percent = 20});
      network.StartAll(count);
      network.RunFor(absl::Minutes(1));
      EXPECT_EQ(network.CountOf(kFailed), 0u)
          << count << " members, seed " << seed;
      EXPECT_TRUE(network.AllAlive());
    }
  }
}

TEST(MembershipTest, FindsADeadMemberThoughAFifthOfTheDatagramsIsLost) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    MembershipNetwork network({.seed = seed, .loss_percent = 20});
    network.StartAll(5);
    network.RunFor(absl::Seconds(10));
    network.Crash(2);
    EXPECT_TRUE(network.RunUntil([&] { return network.AllBelieve(2, kFailed); },
                                 absl::Seconds(12)))
        << "seed " << seed;
    EXPECT_EQ(network.CountOf(kFailed), 4u);
  }
}

TEST(MembershipTest, TheAccusedDeniesAndEverybodyBelievesIt) {
  MembershipNetwork network({.membership = WithoutPushPull()});
  network.StartAll(5);
  network.RunFor(absl::Seconds(3));
  MemberFact accusation = network.at(1).others().at(network.id(2));
  accusation.state = kSuspect;
  network.Inject(1, network.id(3), Gossip{.facts = {accusation}});
  EXPECT_EQ(network.Belief(1, 2), kSuspect);

  const auto is_denied = [&] {
    return network.at(2).self().incarnation == 1 && network.AllAlive();
  };
  EXPECT_TRUE(network.RunUntil(is_denied, absl::Seconds(1)));
  EXPECT_EQ(network.at(2).stats().denials, 1u);
  EXPECT_EQ(network.CountOf(kFailed), 0u);
}

TEST(MembershipTest, WhoLeavesIsNeverCalledFailed) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    MembershipNetwork network({.seed = seed, .loss_percent = 20});
    network.StartAll(6);
    network.RunFor(absl::Seconds(5));
    network.Leave(4);
    network.RunFor(absl::Milliseconds(200));
    network.Crash(4);

    EXPECT_TRUE(network.RunUntil([&] { return network.AllBelieve(4, kLeft); },
                                 absl::Seconds(1)))
        << "seed " << seed;
    network.RunFor(absl::Seconds(10));
    EXPECT_TRUE(network.AllBelieve(4, kLeft));
    EXPECT_EQ(network.CountOf(kFailed), 0u);
  }
}

TEST(MembershipTest, ANewProcessOnAnAddressReplacesTheOldAtOnce) {
  MembershipNetwork network({.seed = 5});
  network.StartAll(3);
  network.RunFor(absl::Seconds(3));
  network.Crash(2);
  const size_t reborn = network.Start(7002, {7000});

  // Much sooner than a suspicion lasts.
  EXPECT_TRUE(network.RunUntil(
      [&] { return network.AllBelieve(2, kFailed) && network.AllAlive(); },
      absl::Milliseconds(500)));
  EXPECT_EQ(network.Belief(reborn, 2), kFailed);
}

TEST(MembershipTest, ASeedThatStartsAnewIsFoundByTheOthers) {
  MembershipNetwork network({.seed = 5});
  network.StartAll(3);
  network.RunFor(absl::Seconds(3));
  network.Crash(0);
  network.RunFor(absl::Seconds(10));
  ASSERT_TRUE(network.AllBelieve(0, kFailed));

  network.Start(7000, {});  // knows nobody
  EXPECT_TRUE(
      network.RunUntil([&] { return network.AllAlive(); }, absl::Seconds(3)));
}

// The survivor hears nobody and so calls nobody failed, but it must not wait at
// the addresses of processes that are gone.
TEST(MembershipTest, ALoneSurvivorFindsTheProcessesThatReplacedTheOthers) {
  MembershipNetwork network({.seed = 5});
  network.StartAll(3);
  network.RunFor(absl::Seconds(3));
  network.Crash(0);
  network.Crash(1);
  network.RunFor(absl::Seconds(10));
  EXPECT_TRUE(network.at(2).isolated());

  network.Start(7000, {});
  EXPECT_TRUE(
      network.RunUntil([&] { return network.AllAlive(); }, absl::Seconds(6)));
  EXPECT_FALSE(network.at(2).isolated());
}

TEST(MembershipTest, APartitionHealsWithoutCallingAnybodyFailedAgain) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    MembershipNetwork network({.seed = seed, .membership = WithoutPushPull()});
    network.StartAll(6);
    network.RunFor(absl::Seconds(5));
    network.Partition({{0, 1, 2}, {3, 4, 5}});
    const auto is_split = [&] {
      for (size_t i = 0; i < 3; ++i) {
        for (size_t j = 3; j < 6; ++j) {
          if (network.Belief(i, j) != kFailed) return false;
          if (network.Belief(j, i) != kFailed) return false;
        }
      }
      return true;
    };
    ASSERT_TRUE(network.RunUntil(is_split, absl::Seconds(30)));
    EXPECT_EQ(network.CountOf(kFailed), 18u);

    network.Heal();
    EXPECT_TRUE(
        network.RunUntil([&] { return network.AllAlive(); }, absl::Seconds(10)))
        << "seed " << seed;
    network.RunFor(absl::Seconds(10));
    EXPECT_TRUE(network.AllAlive());
    EXPECT_EQ(network.CountOf(kFailed), 18u);
  }
}

TEST(MembershipTest, WhoIsCutOffAccusesNobody) {
  MembershipNetwork network({.seed = 2});
  network.StartAll(5);
  network.RunFor(absl::Seconds(5));
  network.Partition({{0}, {1, 2, 3, 4}});
  network.RunFor(absl::Seconds(30));

  EXPECT_TRUE(network.AllBelieve(0, kFailed));
  EXPECT_TRUE(network.at(0).isolated());
  EXPECT_GT(network.at(0).health(), 0);
  for (size_t i = 1; i < 5; ++i) EXPECT_EQ(network.Belief(0, i), kAlive);

  network.Heal();
  EXPECT_TRUE(
      network.RunUntil([&] { return network.AllAlive(); }, absl::Seconds(10)));
  EXPECT_EQ(network.CountOf(kFailed), 4u);
}

// It sends, but hears nothing.
TEST(MembershipTest, WhoIsDeafAccusesNobody) {
  MembershipNetwork network({.seed = 2});
  network.StartAll(5);
  network.RunFor(absl::Seconds(5));
  for (size_t i = 1; i < 5; ++i) network.Cut(i, 0);
  network.RunFor(absl::Seconds(30));
  for (const MembershipNetwork::Observation& seen : network.observations()) {
    if (seen.change.fact.state == kFailed) {
      EXPECT_EQ(seen.about, network.id(0));
    }
  }
}

TEST(MembershipTest, OneBadLinkAccusesNobody) {
  MembershipNetwork network({.seed = 2});
  network.StartAll(5);
  network.RunFor(absl::Seconds(5));
  network.Cut(1, 2);
  network.Cut(2, 1);
  network.RunFor(absl::Minutes(1));
  EXPECT_EQ(network.CountOf(kSuspect), 0u);
}

TEST(MembershipTest, AStreamAnswersWhereDatagramsAreLost) {
  MembershipNetwork network({.seed = 2});
  network.StartAll(2);
  network.RunFor(absl::Seconds(5));
  network.CutDatagrams(0, 1);
  network.CutDatagrams(1, 0);
  network.RunFor(absl::Minutes(1));
  EXPECT_EQ(network.CountOf(kSuspect), 0u);
}

TEST(MembershipTest, OfTwoTheSilentOneFails) {
  MembershipNetwork network({.seed = 2});
  network.StartAll(2);
  network.RunFor(absl::Seconds(2));
  network.Crash(0);
  EXPECT_TRUE(network.RunUntil([&] { return network.AllBelieve(0, kFailed); },
                               absl::Seconds(3)));
  EXPECT_FALSE(network.at(1).isolated());
}

TEST(MembershipTest, ForgivesAShortPause) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    MembershipNetwork network({.seed = seed});
    network.StartAll(5);
    network.RunFor(absl::Seconds(5));
    network.Pause(3);
    network.RunFor(absl::Milliseconds(1000));
    network.Resume(3);
    network.RunFor(absl::Seconds(10));
    EXPECT_EQ(network.CountOf(kFailed), 0u) << "seed " << seed;
    EXPECT_TRUE(network.AllAlive());
  }
}

// It finds a list that is old and timers that are long due (R4).
TEST(MembershipTest, WhoWakesFromALongPauseAccusesNobody) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    MembershipNetwork network({.seed = seed});
    network.StartAll(5);
    network.RunFor(absl::Seconds(5));
    network.Pause(3);
    network.RunFor(absl::Seconds(20));
    EXPECT_TRUE(network.AllBelieve(3, kFailed));
    network.Resume(3);
    EXPECT_TRUE(
        network.RunUntil([&] { return network.AllAlive(); }, absl::Seconds(5)));
    EXPECT_EQ(network.CountOf(kFailed), 4u) << "seed " << seed;
  }
}

TEST(MembershipTest, ComesBackUnderItsIdWithAHigherIncarnation) {
  MembershipNetwork network({.seed = 4});
  network.StartAll(3);
  network.RunFor(absl::Seconds(3));
  network.Crash(2);
  network.RunFor(absl::Seconds(10));
  const size_t again = network.StartAs(network.id(2), 7002, {7000});

  const auto is_back = [&] {
    return network.Belief(0, again) == kAlive &&
           network.Belief(1, again) == kAlive;
  };
  EXPECT_TRUE(network.RunUntil(is_back, absl::Seconds(2)));
  EXPECT_EQ(network.at(again).self().incarnation, 1u);
}

TEST(MembershipTest, DatagramsStaySmallWithTwoHundredMembers) {
  MembershipNetwork network({.seed = 9});
  network.StartAll(200);
  network.RunFor(absl::Seconds(4));
  EXPECT_TRUE(network.AllAlive());
  network.Crash(17);
  network.Crash(170);
  network.RunFor(absl::Seconds(1));
  EXPECT_LE(network.datagram_bytes_max(), limits::kDatagramBytesMax);
  EXPECT_GT(network.datagram_bytes_max(), limits::kDatagramBytesMax / 2)
      << "the room is used";
}

TEST(MembershipTest, IsQuietWhenNothingHappens) {
  MembershipNetwork network({.seed = 9, .membership = WithoutPushPull()});
  network.StartAll(10);
  network.RunFor(absl::Seconds(10));
  const size_t before = network.datagrams();
  network.RunFor(absl::Seconds(10));
  // A ping and its answer each half second from each of ten.
  EXPECT_NEAR(static_cast<double>(network.datagrams() - before), 400, 20);
}

TEST(MembershipTest, TheSameSeedGivesTheSameRun) {
  const auto run = [](uint64_t seed) {
    MembershipNetwork network({.seed = seed, .loss_percent = 10});
    network.StartAll(5);
    network.RunFor(absl::Seconds(5));
    network.Crash(1);
    network.RunFor(absl::Seconds(5));
    return network.Fingerprint();
  };
  EXPECT_EQ(run(1), run(1));
  EXPECT_NE(run(1), run(2));
}

}  // namespace
}  // namespace cachalot
