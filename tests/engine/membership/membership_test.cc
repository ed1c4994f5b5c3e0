#include "engine/membership/membership.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/random.h"
#include "engine/membership/probe.h"
#include "engine/record/fingerprint.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/limits.h"
#include "engine/types/member.h"
#include "engine/types/observer.h"
#include "engine/types/options.h"
#include "engine/types/request.h"
#include "engine/wire/codec.h"
#include "engine/wire/message.h"
#include "engine/wire/outbox.h"
#include "gtest/gtest.h"
#include "tests/engine/membership/lone_member.h"

// One member and what it is sent. Several are in members_test.cc.

namespace cachalot {
namespace {

class OneMember : public LoneMemberTest {};

// Whatever a member says on a stream shows that somebody is heard again.
TEST_F(OneMember, IsolationEndsByAnyMessage) {
  MemberFact successor = Fact(3, kAlive);
  successor.address = AddressOf(2);
  HearFacts(2, {Fact(2, kAlive), successor});
  Wait(absl::Seconds(4));
  ASSERT_TRUE(member_.isolated());
  member_.NoteSpeaker(
      now_, Id(3),
      {.source = AddressOf(2), .claimed = AddressOf(2), .on_stream = true});
  member_.CheckInvariants();
  EXPECT_FALSE(member_.isolated());
  Wait(absl::Minutes(1));
  EXPECT_EQ(Belief(3), kFailed);
}

TEST_F(OneMember, AsksAllSeedsAtOnceAndNeverItself) {
  member_ = Make({AddressOf(2), AddressOf(1), AddressOf(3)});
  member_.Introduce(
      {.token_base = FencingToken(5), .founders = {"n1", "n2", "n3"}});
  const auto joins = Only<PushPull>(Wait(absl::Milliseconds(1)));

  ASSERT_EQ(joins.size(), 2u);
  EXPECT_EQ(joins[0].first.address, AddressOf(2));
  EXPECT_EQ(joins[1].first.address, AddressOf(3));
  for (const auto& [send, join] : joins) {
    EXPECT_TRUE(send.to.IsNone());
    EXPECT_EQ(send.channel, Channel::kStream);
    EXPECT_TRUE(join.is_join);
    EXPECT_FALSE(join.is_reply);
    EXPECT_EQ(join.token_base, FencingToken(5));
    EXPECT_EQ(join.founders, (std::vector<std::string>{"n1", "n2", "n3"}));
    EXPECT_EQ(join.members, std::vector<MemberFact>({member_.self()}));
  }
}

TEST_F(OneMember, AsksSeedsEverLessOftenButForEver) {
  member_ = Make({AddressOf(2)});
  const size_t early = Wait(absl::Seconds(10)).size();
  Wait(absl::Hours(1));
  const size_t late = Wait(absl::Seconds(100)).size();
  EXPECT_GE(early, 5u);
  // Every 2.5 s on average.
  EXPECT_GE(late, 20u);
  EXPECT_LE(late, 80u);
}

TEST_F(OneMember, AnswersAWholeListWithItsOwn) {
  HearFacts(2, {Fact(2, kAlive)});
  const auto sends =
      Hear(3, PushPull{.is_join = true, .members = {Fact(3, kAlive)}});
  const auto replies = Only<PushPull>(sends);
  ASSERT_EQ(replies.size(), 1u);
  EXPECT_EQ(replies[0].first.to, Id(3));
  EXPECT_EQ(replies[0].first.channel, Channel::kSameStream);
  EXPECT_TRUE(replies[0].second.is_reply);
  EXPECT_EQ(replies[0].second.members,
            std::vector<MemberFact>(
                {member_.self(), Fact(2, kAlive), Fact(3, kAlive)}));
  EXPECT_TRUE(Hear(3, PushPull{.is_reply = true}).empty());
}

TEST_F(OneMember, AnswersAPingOnTheChannelItCameBy) {
  HearFacts(2, {Fact(2, kAlive)});
  const auto by_datagram = Only<Ack>(Hear(2, Ping{.probe = 8}));
  ASSERT_EQ(by_datagram.size(), 1u);
  EXPECT_EQ(by_datagram[0].second.probe, 8u);
  EXPECT_EQ(by_datagram[0].first.channel, Channel::kDatagram);
  EXPECT_EQ(by_datagram[0].first.to, Id(2));

  const auto by_stream = Only<Ack>(Hear(2, Ping{.probe = 8 | kStreamBit}));
  ASSERT_EQ(by_stream.size(), 1u);
  EXPECT_EQ(by_stream[0].second.probe, 8 | kStreamBit);
  EXPECT_EQ(by_stream[0].first.channel, Channel::kSameStream);
}

TEST_F(OneMember, PassesAPingOnAndTheAnswerBack) {
  HearFacts(2, {Fact(2, kAlive), Fact(3, kAlive)});
  const auto pings =
      Only<Ping>(Hear(2, PingRequest{.probe = 40,
                                     .target = Id(3),
                                     .target_address = AddressOf(3),
                                     .timeout = absl::Milliseconds(300)}));
  ASSERT_EQ(pings.size(), 1u);
  EXPECT_EQ(pings[0].first.to, Id(3));

  const auto acks = Only<Ack>(Hear(3, Ack{.probe = pings[0].second.probe}));
  ASSERT_EQ(acks.size(), 1u);
  EXPECT_EQ(acks[0].first.to, Id(2));
  EXPECT_EQ(acks[0].second.probe, 40u);
}

TEST_F(OneMember, SaysAtHalfTimeThatAHelpedPingHasNoAnswer) {
  HearFacts(2, {Fact(2, kAlive), Fact(3, kAlive)});
  Hear(2, PingRequest{.probe = 40,
                      .target = Id(3),
                      .target_address = AddressOf(3),
                      .timeout = absl::Milliseconds(300)});
  EXPECT_TRUE(Only<Nack>(Wait(absl::Milliseconds(149))).empty());
  const auto nacks = Only<Nack>(Wait(absl::Milliseconds(1)));
  ASSERT_EQ(nacks.size(), 1u);
  EXPECT_EQ(nacks[0].first.to, Id(2));
  EXPECT_EQ(nacks[0].second.probe, 40u);
}

TEST_F(OneMember, AsksOthersAndAStreamWhenAProbeIsNotAnswered) {
  HearFacts(2, {Fact(2, kAlive)});
  const auto sends = Wait(absl::Milliseconds(660));
  const auto pings = Only<Ping>(sends);
  ASSERT_GE(pings.size(), 2u);
  EXPECT_EQ(pings[0].first.channel, Channel::kDatagram);
  EXPECT_EQ(pings[1].first.channel, Channel::kStream);
  EXPECT_EQ(pings[1].second.probe, pings[0].second.probe | kStreamBit);
  EXPECT_TRUE(WasNoted("n2 did not answer probe 1"));
}

TEST_F(OneMember, TellsTheSuspectThatItIsSuspected) {
  HearFacts(2, {Fact(2, kAlive), Fact(3, kAlive), Fact(3, kSuspect)});
  const auto sends = Wait(absl::Seconds(1));
  bool pinged = false;
  for (const auto& [send, ping] : Only<Ping>(sends)) {
    if (send.to != Id(3)) continue;
    pinged = true;
    ASSERT_FALSE(ping.facts.empty());
    EXPECT_EQ(ping.facts[0], Fact(3, kSuspect));
  }
  EXPECT_TRUE(pinged);
}

TEST_F(OneMember, DeniesAnAccusationAtOnce) {
  HearFacts(2, {Fact(2, kAlive), Fact(3, kAlive)});
  const auto sends = HearFacts(2, {Fact(1, kSuspect)});
  EXPECT_EQ(member_.self().incarnation, 1u);
  EXPECT_TRUE(WasNoted("called suspect by n2 -> alive in incarnation 1"));
  const auto gossip = Only<Gossip>(sends);
  ASSERT_GE(gossip.size(), 2u);
  for (const auto& [send, message] : gossip) {
    ASSERT_FALSE(message.facts.empty());
    EXPECT_EQ(message.facts[0], member_.self());
  }
}

TEST_F(OneMember, AnswersAPingThatAccusesItWithTheDenial) {
  HearFacts(2, {Fact(2, kAlive)});
  const auto acks =
      Only<Ack>(Hear(2, Ping{.probe = 2, .facts = {Fact(1, kFailed)}}));
  ASSERT_EQ(acks.size(), 1u);
  ASSERT_FALSE(acks[0].second.facts.empty());
  EXPECT_EQ(acks[0].second.facts[0], Fact(1, kAlive, 1));
}

TEST_F(OneMember, RepeatsADenialToWhoMissedIt) {
  HearFacts(2, {Fact(2, kAlive)});
  HearFacts(2, {Fact(1, kSuspect)});
  Wait(absl::Seconds(2));
  const auto gossip = Only<Gossip>(HearFacts(2, {Fact(1, kSuspect)}));
  ASSERT_EQ(gossip.size(), 1u);
  EXPECT_EQ(gossip[0].second.facts[0], Fact(1, kAlive, 1));
  EXPECT_EQ(member_.self().incarnation, 1u);
}

TEST_F(OneMember, GoesOnFromTheIncarnationOfAnEarlierLife) {
  HearFacts(2, {Fact(2, kAlive), Fact(1, kAlive, 6)});
  EXPECT_EQ(member_.self().incarnation, 7u);
  EXPECT_EQ(member_.stats().denials, 0u);
}

TEST_F(OneMember, IgnoresIncarnationsThatJumpTooFar) {
  HearFacts(2, {Fact(2, kAlive), Fact(3, kAlive)});
  HearFacts(2, {Fact(1, kSuspect, UINT64_MAX), Fact(3, kFailed, UINT64_MAX)});
  EXPECT_EQ(member_.self().incarnation, 0u);
  EXPECT_EQ(Belief(3), kAlive);
  EXPECT_EQ(member_.stats().implausible, 2u);
}

TEST_F(OneMember, BelievesAMemberThatSaysThatItWasAccusedOften) {
  const uint64_t often = kIncarnationJumpMax + 1;
  HearFacts(2, {Fact(3, kAlive, often)});
  EXPECT_EQ(Belief(3), std::nullopt);
  HearFacts(3, {Fact(3, kAlive, often)});
  EXPECT_EQ(Belief(3), kAlive);
  HearFacts(4, {Fact(4, kAlive, UINT64_MAX)});
  EXPECT_EQ(Belief(4), std::nullopt);
}

TEST_F(OneMember, IgnoresFactsWithoutIdOrAddress) {
  MemberFact nowhere = Fact(2, kAlive);
  nowhere.address = Address();
  MemberFact nobody = Fact(2, kAlive);
  nobody.id = NodeId();
  HearFacts(3, {nowhere, nobody});
  EXPECT_TRUE(member_.others().empty());
  EXPECT_EQ(member_.stats().implausible, 2u);
}

TEST_F(OneMember, OldNewsDoesNotBringTheDeadBack) {
  HearFacts(2, {Fact(2, kAlive), Fact(3, kFailed, 4)});
  HearFacts(2, {Fact(3, kAlive, 4)});
  EXPECT_EQ(Belief(3), kFailed);
  HearFacts(2, {Fact(3, kAlive, 5)});
  EXPECT_EQ(Belief(3), kAlive);
}

TEST_F(OneMember, TellsWhoBringsOldNewsOncePerSecond) {
  HearFacts(2, {Fact(2, kAlive), Fact(3, kFailed)});
  const auto told = Only<Gossip>(HearFacts(2, {Fact(3, kAlive)}));
  ASSERT_EQ(told.size(), 1u);
  EXPECT_EQ(told[0].first.to, Id(2));
  EXPECT_EQ(told[0].second.facts, std::vector<MemberFact>({Fact(3, kFailed)}));

  EXPECT_TRUE(HearFacts(2, {Fact(3, kAlive)}).empty());
  Wait(absl::Seconds(1));
  EXPECT_EQ(HearFacts(2, {Fact(3, kAlive)}).size(), 1u);
}

TEST_F(OneMember, TellsTheDeadThatTheyAreTakenForDead) {
  HearFacts(2, {Fact(3, kFailed)});
  const auto told = Only<Gossip>(Hear(3, Ack{.probe = 2}));
  ASSERT_EQ(told.size(), 1u);
  EXPECT_EQ(told[0].first.to, Id(3));
  EXPECT_EQ(told[0].second.facts, std::vector<MemberFact>({Fact(3, kFailed)}));
}

TEST_F(OneMember, LeavingIsFinal) {
  HearFacts(2, {Fact(2, kAlive), Fact(2, kLeft)});
  HearFacts(3, {Fact(2, kAlive, 9), Fact(2, kFailed, 9)});
  EXPECT_EQ(Belief(2), kLeft);
}

TEST_F(OneMember, SuspectsFirstWhomOthersCallFailed) {
  HearFacts(2, {Fact(2, kAlive), Fact(3, kAlive)});
  HearFacts(2, {Fact(3, kFailed)});
  EXPECT_EQ(Belief(3), kSuspect);
  // Long enough for a denial, which may be on its way.
  HearFacts(3, {Fact(3, kAlive, 1)});
  EXPECT_EQ(Belief(3), kAlive);
}

TEST_F(OneMember, DoesNotLearnTheLongGoneFromWholeLists) {
  Hear(2, PushPull{.members = {Fact(2, kAlive), Fact(3, kFailed),
                               Fact(4, kLeft), Fact(5, kSuspect)}});
  EXPECT_EQ(Belief(3), std::nullopt);
  EXPECT_EQ(Belief(4), std::nullopt);
  EXPECT_EQ(Belief(5), kSuspect);
}

TEST_F(OneMember, KnowsThatWhoHadItsOwnAddressIsGone) {
  MemberFact predecessor = Fact(2, kAlive);
  predecessor.address = AddressOf(1);
  HearFacts(3, {Fact(3, kAlive), predecessor});
  EXPECT_EQ(Belief(2), kFailed);
}

TEST_F(OneMember, ReportsEachChangeOnceAndInOrder) {
  HearFacts(2, {Fact(2, kAlive)});
  HearFacts(2, {Fact(2, kAlive), Fact(3, kAlive)});
  HearFacts(3, {Fact(2, kLeft)});
  const std::vector<Membership::Change> changes = member_.TakeChanges();
  ASSERT_EQ(changes.size(), 3u);
  EXPECT_EQ(changes[0].fact, Fact(2, kAlive));
  EXPECT_TRUE(changes[0].is_new);
  EXPECT_EQ(changes[0].was, kLeft);
  EXPECT_EQ(changes[1].fact, Fact(3, kAlive));
  EXPECT_EQ(changes[2].fact, Fact(2, kLeft));
  EXPECT_EQ(changes[2].was, kAlive);
  EXPECT_FALSE(changes[2].is_new);
  EXPECT_TRUE(member_.TakeChanges().empty());
}

TEST_F(OneMember, SaysGoodbyeToEveryoneAndReliablyToThree) {
  for (uint64_t i = 2; i <= 6; ++i) HearFacts(i, {Fact(i, kAlive)});
  Outbox out;
  member_.Leave(now_, out);
  size_t by_stream = 0;
  size_t by_datagram = 0;
  for (const auto& [send, gossip] : Only<Gossip>(out.sends)) {
    ++(send.channel == Channel::kStream ? by_stream : by_datagram);
    EXPECT_EQ(gossip.facts, std::vector<MemberFact>({Fact(1, kLeft)}));
  }
  EXPECT_EQ(by_datagram, 5u);
  EXPECT_EQ(by_stream, 3u);
}

TEST_F(OneMember, ProbesNobodyAfterLeavingAndDeniesNothing) {
  HearFacts(2, {Fact(2, kAlive)});
  Outbox out;
  member_.Leave(now_, out);
  HearFacts(2, {Fact(1, kSuspect)});
  EXPECT_EQ(member_.self(), Fact(1, kLeft));
  for (const Outgoing& send : Wait(absl::Minutes(1))) {
    EXPECT_TRUE(std::holds_alternative<Gossip>(send.message));
  }
  EXPECT_EQ(member_.NextDeadline(), SlowInstant::Never());
}

TEST_F(OneMember, IntroducesItselfToAStrangerOncePerSecond) {
  const auto sends = Hear(9, Ping{.probe = 2});
  EXPECT_EQ(Only<Ack>(sends).size(), 1u);
  const auto lists = Only<PushPull>(sends);
  ASSERT_EQ(lists.size(), 1u);
  EXPECT_EQ(lists[0].first.address, AddressOf(9));
  EXPECT_TRUE(Only<PushPull>(Hear(9, Ping{.probe = 4})).empty());
}

TEST_F(OneMember, ReapsTheGoneWhenTheyHaveBeenGoneForLong) {
  HearFacts(2, {Fact(2, kLeft)});
  Wait(options_.reap_after - absl::Seconds(1));
  EXPECT_EQ(Belief(2), kLeft);
  Wait(absl::Seconds(1) + options_.reconnect_interval);
  EXPECT_EQ(Belief(2), std::nullopt);
}

TEST_F(OneMember, ForgetsNoMemberBecauseOfItsOwnStall) {
  HearFacts(2, {Fact(2, kLeft)});
  now_ = now_ + 2 * options_.reap_after;
  member_.NoteStall(now_, 2 * options_.reap_after);
  Outbox out;
  member_.FireTimers(now_, out);
  Wait(options_.reap_after / 2);
  EXPECT_EQ(Belief(2), kLeft);
  Wait(options_.reap_after);
  EXPECT_EQ(Belief(2), std::nullopt);
}

// A node that is late twice in a row does not call NoteStall() again.
TEST_F(OneMember, ForgetsNoMemberBecauseOfARepeatedStall) {
  HearFacts(2, {Fact(2, kLeft)});
  now_ = now_ + 2 * options_.reap_after;
  Outbox out;
  member_.FireTimers(now_, out);
  Wait(options_.reap_after / 2);
  EXPECT_EQ(Belief(2), kLeft);
  Wait(options_.reap_after);
  EXPECT_EQ(Belief(2), std::nullopt);
}

TEST_F(OneMember, KeepsThePresentWithinTheLimitAndForgetsTheGoneFirst) {
  HearFacts(2, {Fact(2, kLeft)});
  std::vector<MemberFact> many;
  for (uint64_t i = 0; i < limits::kMembersMax + 5; ++i) {
    many.push_back(Fact(10 + i, kAlive));
  }
  Outbox out;
  const Origin origin = {
      .source = AddressOf(10), .claimed = AddressOf(10), .on_stream = true};
  member_.Receive(now_, Id(10), origin, PushPull{.members = many}, out);
  EXPECT_EQ(member_.others().size(), limits::kMembersMax - 1);
  EXPECT_EQ(Belief(2), std::nullopt);
  EXPECT_EQ(member_.stats().refused, 6u);
  member_.CheckInvariants();
  // Or nobody could join any more, nor partitions heal.
  const Envelope list = {.from = Id(1),
                         .from_address = AddressOf(1),
                         .message = member_.WholeList()};
  EXPECT_TRUE(Decode(Encode(list)).ok()) << "a full list can be read";
}

// It may be known at another address, and answers with the whole list.
TEST_F(OneMember, OfManyAFewAskASeedThatIsNotKnown) {
  const Address seed = AddressOf(9999);
  member_ = Make({seed});
  std::vector<MemberFact> many;
  for (uint64_t i = 2; i <= 320; ++i) many.push_back(Fact(i, kAlive));
  Hear(2, PushPull{.members = many});
  int asked = 0;
  for (int i = 0; i < 120; ++i) {
    Hear(2, Ping{.probe = 2});
    for (const auto& [outgoing, list] :
         Only<PushPull>(Wait(options_.reconnect_interval / 4))) {
      if (outgoing.address == seed) ++asked;
    }
  }
  EXPECT_FALSE(member_.isolated());
  EXPECT_LT(asked, 10) << "of 30 times";
}

TEST_F(OneMember, AsksOthersToProbeForNoLongerThanTheyWould) {
  options_.probe_interval = limits::ProbeMax();
  options_.probe_timeout = absl::Seconds(20);
  member_ = Make({});
  HearFacts(2, {Fact(2, kAlive), Fact(3, kAlive), Fact(4, kAlive)});
  member_.NoteStall(now_, absl::Seconds(60));
  ASSERT_GT(member_.health(), 0);
  const auto requests = Only<PingRequest>(Wait(absl::Minutes(5)));
  ASSERT_FALSE(requests.empty());
  for (const auto& [outgoing, request] : requests) {
    EXPECT_LE(request.timeout, limits::ProbeMax());
  }
}

TEST_F(OneMember, AStallVoidsTheProbeAndDelaysVerdicts) {
  HearFacts(2, {Fact(2, kAlive)});
  Wait(absl::Milliseconds(1500));
  ASSERT_EQ(Belief(2), kSuspect);
  const int health = member_.health();

  now_ = now_ + absl::Seconds(60);
  member_.NoteStall(now_, absl::Seconds(60));
  Wait(absl::Milliseconds(100));
  EXPECT_EQ(Belief(2), kSuspect);
  EXPECT_EQ(member_.health(), health + 1);
  Wait(absl::Seconds(3));
  EXPECT_EQ(Belief(2), kFailed);
}

TEST_F(OneMember, ARefutationVoidsTheProbe) {
  HearFacts(2, {Fact(2, kAlive)});
  const auto begins_probe = [&] {
    return !Only<Ping>(Wait(absl::Milliseconds(1))).empty();
  };
  for (int i = 0; i < 2000 && !begins_probe();) ++i;
  Wait(options_.probe_interval - absl::Milliseconds(10));
  ASSERT_EQ(Belief(2), kAlive);
  MemberFact refutation = Fact(2, kAlive);
  refutation.incarnation = 1;
  HearFacts(2, {refutation});
  Wait(absl::Milliseconds(20));
  EXPECT_EQ(Belief(2), kAlive);
}

TEST_F(OneMember, ACopyGoesOnByItself) {
  HearFacts(2, {Fact(2, kAlive), Fact(3, kAlive)});
  Membership copy = member_;
  EXPECT_EQ(FingerprintOf(copy), FingerprintOf(member_));
  const SlowInstant start = now_;
  Wait(absl::Seconds(5));
  EXPECT_NE(FingerprintOf(copy), FingerprintOf(member_));

  std::swap(copy, member_);
  now_ = start;
  Wait(absl::Seconds(5));
  EXPECT_EQ(FingerprintOf(copy), FingerprintOf(member_));
}

TEST_F(OneMember, ExplainsItsDecisions) {
  HearFacts(2, {Fact(2, kAlive)});
  Wait(absl::Seconds(5));
  EXPECT_TRUE(WasNoted("n2 is new, alive in incarnation 0, says itself"));
  EXPECT_TRUE(WasNoted("n2 did not answer probe 1"));
  EXPECT_TRUE(WasNoted("n2 silent -> suspect"));
  EXPECT_TRUE(WasNoted("n2 suspect for 1.2s -> failed"));
}

// R15. The other side of a partition reports all of ours as failed.
TEST_F(OneMember, CallsNobodyFailedWhoAnswersItsChallenge) {
  constexpr uint64_t kLast = 700;
  PushPull list;
  for (uint64_t i = 2; i <= kLast; ++i) list.members.push_back(Fact(i, kAlive));
  Hear(2, list);
  for (uint64_t i = 3; i <= kLast; ++i) list.members[i - 2].state = kFailed;
  Hear(2, list);
  // No denial comes by gossip, and every second ping to a member is lost.
  std::vector<int> pings(kLast + 1);
  for (int tick = 0; tick < 150; ++tick) {
    const auto sent = Only<Ping>(Wait(absl::Milliseconds(100)));
    EXPECT_LE(sent.size(), 66U);
    for (const auto& [send, ping] : sent) {
      const uint64_t to = send.to.low;
      if (++pings[to] % 2 == 0)
        Hear(to, Ack{.probe = ping.probe, .facts = {Fact(to, kAlive, 1)}});
    }
    HearFacts(2, {});
    for (uint64_t i = 3; i <= kLast; ++i) ASSERT_NE(Belief(i), kFailed) << i;
  }
}

// R16.
TEST_F(OneMember, WaitsForAMemberThatIsFarAway) {
  constexpr absl::Duration kTick = absl::Milliseconds(50);
  constexpr int kTicksPerTrip = 14;
  Hear(2, PushPull{.members = {Fact(2, kAlive)}});
  std::vector<std::vector<Outgoing>> sent;
  for (int tick = 0; tick < 600; ++tick) {
    sent.push_back(Wait(kTick));
    if (tick < kTicksPerTrip) continue;
    for (const auto& [send, ping] :
         Only<Ping>(sent[sent.size() - 1 - kTicksPerTrip])) {
      Hear(
          2,
          Ack{.probe = ping.probe,
              .facts = {Fact(2, kAlive,
                             tick < 100 ? static_cast<uint64_t>(tick) : 100)}});
    }
    if (tick > 100) {
      ASSERT_EQ(Belief(2), kAlive) << tick;
    }
  }
}

// One late answer stretches its probes beyond the time for isolation.
TEST_F(OneMember, IsIsolatedOnlyAfterAnUnansweredProbe) {
  Hear(2, PushPull{.members = {Fact(2, kAlive), Fact(3, kAlive)}});
  const auto answer_next_probe = [&](absl::Duration trip) {
    for (int tick = 0; tick < 300; ++tick) {
      ASSERT_FALSE(member_.isolated());
      const auto pings = Only<Ping>(Wait(absl::Milliseconds(10)));
      if (pings.empty()) continue;
      const auto& [send, ping] = pings.front();
      const uint64_t probe = ping.probe;
      const uint64_t target = send.to == Id(2) ? 2 : 3;
      Wait(trip);
      Hear(target, Ack{.probe = probe});
      return;
    }
    FAIL() << "no probe";
  };
  answer_next_probe(absl::Milliseconds(450));
  for (int i = 0; i < 4; ++i) answer_next_probe(absl::ZeroDuration());
  Wait(absl::Seconds(2));
  EXPECT_TRUE(member_.isolated());
}

TEST_F(OneMember, LearnsFromEveryKindOfMessage) {
  Hear(2, Ack{.facts = {Fact(3, kAlive)}});
  Hear(2, Nack{.facts = {Fact(4, kAlive)}});
  Hear(2, PingRequest{.target = Id(3), .facts = {Fact(5, kAlive)}});
  EXPECT_EQ(member_.others().size(), 3u);
}

TEST_F(OneMember, TakesOnlyAStreamFromItsAddressOrItsAnswerAsProof) {
  HearFacts(2, {Fact(2, kAlive)});
  member_.NoteSpeaker(now_, Id(2), {AddressOf(9), AddressOf(2), true});
  EXPECT_FALSE(IsProven(2));
  const Ping ping = Only<Ping>(Wait(options_.probe_interval)).at(0).second;
  Hear(2, Ack{ping.probe});
  EXPECT_TRUE(IsProven(2));
}

TEST_F(OneMember, TakesFewUnprovenMembersFromOneSourceOnceItHasJoined) {
  std::vector<MemberFact> crowd;
  for (uint64_t n = 10; n < 140; ++n) crowd.push_back(Fact(n, kAlive));
  Hear(2, PushPull{.members = crowd});
  EXPECT_EQ(member_.others().size(), crowd.size());
  Prove(2);
  EXPECT_EQ(Belief(2), kAlive);
  Prove(10);
  HearFacts(
      2, {Fact(11, kLeft), Fact(12, kLeft), Fact(3, kAlive), Fact(4, kAlive)});
  EXPECT_EQ(Belief(3), kAlive);
  EXPECT_EQ(Belief(4), std::nullopt);
}

TEST_F(OneMember, ForgetsFailedHearsayAfterAMinuteUnlessALeaverVouchesForIt) {
  Prove(2);
  const auto tell = [this](const Gossip& gossip, bool on_stream) {
    Outbox out;
    member_.Receive(now_, Id(2), {AddressOf(2), AddressOf(2), on_stream},
                    gossip, out);
  };
  tell({{Fact(3, kFailed)}, /*are_absent=*/true}, true);
  tell({{Fact(4, kFailed)}, /*are_absent=*/true}, false);
  tell({{Fact(5, kFailed)}, /*are_absent=*/false}, true);
  tell({std::vector(Gossip::kAbsentMax + 1, Fact(6, kFailed)), true}, true);
  Wait(absl::Seconds(9));
  HearFacts(7, {Fact(7, kAlive)});
  Wait(absl::Seconds(50));
  EXPECT_EQ(member_.others().size(), 6u);
  Wait(absl::Seconds(30));
  EXPECT_EQ(member_.others().size(), 2u);
  EXPECT_EQ(Belief(3), kFailed);
}

TEST_F(OneMember, AsksSuspectsAndHearsayForHelpLastAndTheRestAtRandom) {
  for (uint64_t n = 2; n < 20; ++n) Prove(n);
  for (uint64_t n = 2; n < 10; ++n)
    HearFacts(10, {Fact(n, kSuspect), Fact(n + 20, kAlive)});
  std::set<uint64_t> helpers;
  for (const auto& [sent, request] : Only<PingRequest>(Wait(absl::Seconds(30))))
    helpers.insert(sent.to.low);
  ASSERT_EQ(helpers.size(), 10u);
  EXPECT_TRUE(*helpers.begin() == 10 && *helpers.rbegin() == 19);
}

TEST_F(OneMember, AsksSeedsQuicklyAgainWhenTheyChangeOrItIsLeftAlone) {
  const auto attempts = [this] {
    const size_t count = Only<PushPull>(Wait(absl::Milliseconds(800))).size();
    Wait(absl::Minutes(1));
    return count;
  };
  for (const uint64_t seed : {2u, 3u}) {
    member_.SetSeeds(now_, {AddressOf(seed)});
    EXPECT_GE(attempts(), 4u);
  }
  member_.SetSeeds(now_, {AddressOf(3)});
  EXPECT_LT(attempts(), 3u);
  HearFacts(4, {Fact(4, kAlive), Fact(4, kLeft)});
  EXPECT_GE(attempts(), 4u);
}

TEST_F(OneMember, HelpsWithOnlySoManyProbesAtATime) {
  Prove(2);
  size_t pings = 0;
  for (size_t i = 0; i <= Relays::kMax; ++i)
    pings += Only<Ping>(Hear(2, PingRequest{.target = Id(2)})).size();
  EXPECT_EQ(pings, Relays::kMax);
  EXPECT_EQ(Only<Ack>(Hear(2, PingRequest{.target = Id(1)})).size(), 1u);
}

TEST_F(OneMember, OpensFewStreamsForTheDatagramsOfStrangers) {
  size_t lists = 0;
  for (uint64_t n = 2; n < 50; ++n)
    lists += Only<PushPull>(Hear(n, Ping())).size();
  EXPECT_EQ(lists, 16u);
  EXPECT_EQ(Only<PushPull>(Hear(50, Ping{kStreamBit})).size(), 1u);
  EXPECT_TRUE(Hear(51, PushPull{.is_reply = true}).empty());
}

TEST_F(OneMember, ASuspicionRunsOnlyWhileItCanHear) {
  for (const bool is_paused : {true, false}) {
    member_ = Make({});
    for (uint64_t n = 2; n < 6; ++n) Prove(n);
    HearFacts(2, {Fact(3, kSuspect)});
    if (is_paused) {
      now_ = now_ + absl::Minutes(1);
      member_.NoteStall(now_, absl::Minutes(1));
      Outbox out;
      member_.FireTimers(now_, out);
    } else {
      Wait(absl::Minutes(1));
    }
    for (int step = 0; step < 20; ++step) {
      Prove(2);
      Wait(absl::Milliseconds(100));
    }
    EXPECT_EQ(Belief(3), kSuspect);
  }
}

TEST_F(OneMember, EachAccuserShortensASuspicion) {
  int longer = 1000;
  for (uint64_t accusers = 1; accusers <= 4; ++accusers) {
    member_ = Make({});
    for (uint64_t n = 2; n < 12; ++n) Prove(n);
    for (uint64_t n = 0; n < accusers; ++n)
      HearFacts(4 + n, {Fact(3, kSuspect)});
    int steps = 0;
    for (; Belief(3) == kSuspect && steps < longer; ++steps) {
      Prove(2);
      Wait(absl::Milliseconds(100));
    }
    EXPECT_LT(steps, std::exchange(longer, steps));
  }
}

TEST_F(OneMember, ChallengesManySuspectsInPortions) {
  for (uint64_t n = 2; n < 102; ++n) HearFacts(2, {Fact(n, kSuspect)});
  size_t most = 0;
  for (int step = 0; step < 30; ++step) {
    Hear(2, Gossip());
    most = std::max(most, Only<Ping>(Wait(absl::Milliseconds(50))).size());
  }
  EXPECT_TRUE(most >= 32 && most < 64) << most;
}

TEST_F(OneMember, ProbesMoreSlowlyUntilItsProbesAreAnsweredAgain) {
  Prove(2);
  Prove(3);
  Wait(absl::Seconds(9));
  EXPECT_EQ(member_.health(), 1) << "an isolation does not make it worse";
  for (int step = 0; step < 30; ++step) {
    for (const auto& [sent, ping] : Only<Ping>(Wait(absl::Milliseconds(100))))
      Hear(sent.to.low, Ack{ping.probe});
  }
  EXPECT_EQ(member_.health(), 0);
}

}  // namespace
}  // namespace cachalot
