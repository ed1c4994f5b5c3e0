// The probes, challenges and verdicts of one member (R3, R4, R15 and R16).

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/membership/membership.h"
#include "engine/membership/timing.h"
#include "gtest/gtest.h"
#include "tests/engine/membership/lone_member.h"

namespace cachalot {
namespace {

class FailureDetectionTest : public LoneMemberTest {
 protected:
  struct Started {
    uint64_t target = 0;
    uint64_t number = 0;
    SlowInstant at;
  };

  Started AwaitProbe() {
    events_.clear();
    for (int timer = 0; timer < 100; ++timer) {
      const auto pings = Only<Ping>(WaitForTimer());
      if (!Observed<ProbeStarted>().empty())
        return {pings.at(0).first.to.low, pings.at(0).second.probe, now_};
    }
    ADD_FAILURE() << "no probe";
    return {};
  }
  absl::Duration LengthOfNextProbe() {
    const SlowInstant start = AwaitProbe().at;
    return AwaitProbe().at - start;
  }
  // The pings by datagram that are not probes.
  size_t ChallengesWithin(absl::Duration time) {
    events_.clear();
    size_t pings = 0;
    for (const auto& [send, ping] : Only<Ping>(Wait(time))) {
      if (send.channel == Channel::kDatagram) ++pings;
    }
    return pings - Observed<ProbeStarted>().size();
  }
  void Stall(absl::Duration time) {
    now_ = now_ + time;
    member_.NoteStall(now_, time);
    member_.CheckInvariants();
  }
};

TEST_F(FailureDetectionTest, ReportsAProbeAndItsAnswer) {
  Prove(2);
  const Started probe = AwaitProbe();
  EXPECT_EQ(Observed<ProbeStarted>().at(0).address, AddressOf(2));
  EXPECT_TRUE(Hear(2, Ack{.probe = probe.number + 2}).empty());
  EXPECT_TRUE(Observed<ProbeAnswered>().empty());
  Hear(2, Ack{.probe = probe.number});
  EXPECT_EQ(Observed<ProbeAnswered>().at(0).target, Id(2));
}

TEST_F(FailureDetectionTest, AsksAnUnknownMemberOnAStream) {
  Outbox out;
  member_.Ask(Id(9), AddressOf(9), out);
  const auto [send, ping] = Only<Ping>(out.sends).at(0);
  EXPECT_EQ(send.address, AddressOf(9));
  EXPECT_EQ(send.channel, Channel::kStream);
  EXPECT_TRUE(IsOnStream(ping.probe));
}

TEST_F(FailureDetectionTest, HelpsOnlyByDatagramAndWithKnownTargets) {
  ProveUpTo(3);
  Outbox out;
  member_.Receive(now_, Id(2), {.source = AddressOf(2), .on_stream = true},
                  PingRequest{.target = Id(3)}, out);
  EXPECT_TRUE(out.sends.empty());
  EXPECT_TRUE(
      Hear(2, PingRequest{.target = Id(9), .target_address = AddressOf(9)})
          .empty());
  EXPECT_EQ(member_.stats().unserved, 2);
  EXPECT_EQ(Only<Nack>(Wait(options_.probe_timeout)).size(), 1);
}

TEST_F(FailureDetectionTest, AProbeOutlastsAnAccusationAndNewsOfOthers) {
  ProveUpTo(4);
  const uint64_t target = AwaitProbe().target;
  const uint64_t other = target == 2 ? 3 : 2;
  HearFacts(other, {Fact(target, kSuspect), Fact(other, kAlive, 1),
                    Fact(other, kLeft, 1)});
  EXPECT_EQ(Only<PingRequest>(Wait(options_.probe_timeout)).size(), 1);
}

TEST_F(FailureDetectionTest, ExplainsAProbeWithoutAVerdict) {
  ProveUpTo(3);
  const uint64_t target = AwaitProbe().target;
  Wait(options_.probe_interval);
  EXPECT_TRUE(WasNoted(absl::StrCat(
      "n", target, " did not answer probe 1, asks n", target == 2 ? 3 : 2)));
  EXPECT_TRUE(WasNoted(
      absl::StrCat("n", target, " silent, but so are the others -> health 1")));
}

TEST_F(FailureDetectionTest, ADuplicatedAnswerIsNoSampleOfTheRoundTrip) {
  Prove(2);
  const Ack ack = {.probe = AwaitProbe().number};
  Hear(2, ack);
  Wait(absl::Milliseconds(400));
  Hear(2, ack);
  EXPECT_EQ(LengthOfNextProbe(), options_.probe_interval);
}

TEST_F(FailureDetectionTest, OnlyTheLastThreeProbesMeasureTheRoundTrip) {
  options_.probe_interval = absl::Milliseconds(100);
  options_.probe_timeout = absl::Milliseconds(30);
  for (const int later_probes : {2, 3}) {
    member_ = Make({});
    Prove(2);
    const Ack ack = {.probe = AwaitProbe().number};
    for (int i = 0; i < later_probes; ++i) AwaitProbe();
    Hear(2, ack);
    EXPECT_EQ(LengthOfNextProbe() > options_.probe_interval, later_probes < 3);
  }
}

TEST_F(FailureDetectionTest, ItsOwnProbeConfirmsASuspicion) {
  ProveUpTo(4);
  HearFacts(2, {Fact(4, kSuspect)});
  WaitAnswering(3 * SuspicionMin(options_, 4), /*silent=*/4);
  EXPECT_EQ(Belief(4), kFailed);
}

TEST_F(FailureDetectionTest, AnotherMembersVerdictShortensASuspicionFully) {
  ProveUpTo(7);
  HearFacts(2, {Fact(7, kFailed)});
  WaitAnswering(SuspicionMin(options_, 7), /*silent=*/7);
  EXPECT_EQ(Belief(7), kFailed);
}

TEST_F(FailureDetectionTest, ChallengesBeyondAPortionWaitForAGossipInterval) {
  std::vector<MemberFact> suspects;
  for (uint64_t n = 2; n <= 41; ++n) suspects.push_back(Fact(n, kSuspect));
  ProveUpTo(41);
  HearFacts(2, suspects);
  EXPECT_EQ(ChallengesWithin(SuspicionMin(options_, 41) / 2), 32);
  EXPECT_TRUE(FireEarly().empty());
  EXPECT_EQ(ChallengesWithin(options_.gossip_interval), 8);
}

TEST_F(FailureDetectionTest, ReportsTheStartAndTheEndOfAnIsolation) {
  ProveUpTo(3);
  Wait(absl::Seconds(2));
  EXPECT_EQ(Observed<Isolated>().at(0).silent, absl::Seconds(1));
  EXPECT_TRUE(WasNoted("hears nobody for 1s -> isolated"));
  HearFacts(3, {});
  EXPECT_EQ(Observed<IsolationEnded>().at(0).heard, Id(3));
  EXPECT_TRUE(WasNoted("hears n3 -> no longer isolated"));
}

TEST_F(FailureDetectionTest, SendsNoChallengeWhileItIsIsolated) {
  ProveUpTo(4);
  HearFacts(2, {Fact(4, kSuspect)});
  EXPECT_EQ(ChallengesWithin(absl::Seconds(1)), 2);
  ASSERT_TRUE(member_.isolated());
  EXPECT_EQ(ChallengesWithin(absl::Seconds(2)), 0);
}

TEST_F(FailureDetectionTest, ASuspicionOutlastsAnIsolationAndIsSpreadAgain) {
  ProveUpTo(4);
  HearFacts(2, {Fact(4, kSuspect)});
  Wait(absl::Milliseconds(500));
  HearFacts(2, {});
  EXPECT_EQ(ChallengesWithin(absl::Seconds(10)), 3);
  EXPECT_EQ(Belief(4), kSuspect);
  EXPECT_EQ(Only<Ack>(Hear(2, Ping())).at(0).second.facts.at(0).id, Id(4));
}

TEST_F(FailureDetectionTest, AfterAStallItDropsItsProbeAndWaitsBeforeTheNext) {
  Prove(2);
  const Started probe = AwaitProbe();
  Wait(options_.probe_timeout);
  Stall(absl::Seconds(1));
  EXPECT_TRUE(WasNoted("stepped 1s late -> health 1"));
  EXPECT_TRUE(Only<Ping>(FireEarly()).empty());
  Hear(2, Ack{.probe = probe.number});
  EXPECT_TRUE(Observed<ProbeAnswered>().empty());
  const SlowInstant resumed = now_;
  EXPECT_EQ(AwaitProbe().at, resumed + options_.probe_timeout);
  EXPECT_EQ(Belief(2), kAlive);
}

TEST_F(FailureDetectionTest, AfterAStallASuspectHasTimeToRefute) {
  constexpr absl::Duration kMoment = absl::Milliseconds(1);
  options_.pause_tolerance = options_.probe_timeout = absl::Milliseconds(50);
  member_ = Make({});
  HearFacts(3, {Fact(2, kSuspect)});
  Wait(SuspicionMin(options_, 2) - kMoment);
  Stall(kMoment);
  Wait(DenialTime(options_, 2) - kMoment);
  EXPECT_EQ(Belief(2), kSuspect);
  Wait(kMoment);
  EXPECT_EQ(Belief(2), kFailed);
}

TEST_F(FailureDetectionTest, TheLastChallengeGetsItsFullTimeAfterAStall) {
  HearFacts(3, {Fact(2, kSuspect)});
  const absl::Duration patience = SuspicionMin(options_, 2) / 6;
  Wait(5 * patience);
  Stall(absl::Milliseconds(1));
  EXPECT_EQ(ChallengesWithin(options_.probe_timeout + 2 * patience), 3);
  EXPECT_EQ(Belief(2), kSuspect);
  Wait(patience);
  EXPECT_EQ(Belief(2), kFailed);
}

TEST_F(FailureDetectionTest, AProofKeepsItsTimeUntilTheMemberIsDemoted) {
  Prove(2);
  const SlowInstant first = now_;
  WaitAnswering(absl::Seconds(1));
  EXPECT_EQ(member_.ProvenSince(Id(2)), first);
  member_.Demote(now_, Id(2));
  EXPECT_EQ(member_.ProvenSince(Id(2)), now_);
}

}  // namespace
}  // namespace cachalot
