// What one member believes, reports and tells the others (R1, R2, R6 to R8).

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/membership/membership.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"
#include "gtest/gtest.h"
#include "tests/engine/membership/lone_member.h"

namespace cachalot {
namespace {

class DisseminationTest : public LoneMemberTest {
 protected:
  // The lists that are sent to whichever process listens at an address.
  static std::vector<Address> Introductions(
      const std::vector<Outgoing>& sends) {
    std::vector<Address> addresses;
    for (const Outgoing& send : sends) {
      if (send.to.IsNone()) addresses.push_back(send.address);
    }
    return addresses;
  }
  // A new process proves that it listens at the address of `former`.
  void Replace(uint64_t former, uint64_t successor) {
    MemberFact fact = Fact(successor, kAlive);
    fact.address = AddressOf(former);
    HearFacts(successor, {fact});
    member_.NoteSpeaker(now_, fact.id,
                        {.source = fact.address, .on_stream = true});
  }
};

TEST_F(DisseminationTest, AsksToJoinOnlyWhileItHasSeedsAndIsAlone) {
  Wait(absl::Seconds(1));
  EXPECT_TRUE(notes_.empty());
  member_.SetSeeds(now_, {AddressOf(2)});
  EXPECT_EQ(Introductions(Wait(absl::Nanoseconds(1))).size(), 1);
  EXPECT_TRUE(WasNoted("alone, asks 10.0.0.2:7946"));
  Prove(2);
  EXPECT_TRUE(Introductions(WaitAnswering(absl::Seconds(2))).empty());
}

TEST_F(DisseminationTest, ExchangesListsOncePerInterval) {
  Prove(2);
  const auto lists = Only<PushPull>(WaitAnswering(options_.push_pull_interval));
  ASSERT_EQ(lists.size(), 1);
  EXPECT_EQ(lists[0].first.to, Id(2));
  EXPECT_EQ(lists[0].second.members.size(), 2);
}

TEST_F(DisseminationTest, ContactsAFailedMemberUntilAnotherHasItsAddress) {
  ProveUpTo(5);
  HearFacts(3, {Fact(2, kFailed)});
  WaitAnswering(absl::Seconds(2), /*silent=*/2);
  ASSERT_EQ(Belief(2), kFailed);
  EXPECT_EQ(Introductions(WaitAnswering(options_.reconnect_interval)),
            std::vector<Address>{AddressOf(2)});
  Replace(2, 9);
  EXPECT_TRUE(
      Introductions(WaitAnswering(options_.reconnect_interval)).empty());
}

TEST_F(DisseminationTest, ContactsMissingSeedsAndInIsolationAllOfThem) {
  member_ = Make({AddressOf(2), AddressOf(9)});
  ProveUpTo(3);
  EXPECT_EQ(Introductions(WaitAnswering(options_.reconnect_interval)),
            std::vector<Address>{AddressOf(9)});
  Wait(absl::Seconds(2));
  ASSERT_TRUE(member_.isolated());
  EXPECT_EQ(Introductions(Wait(options_.reconnect_interval)).size(), 3)
      << "both seeds and one member";
}

TEST_F(DisseminationTest, StopsSpreadingNewsOfAMemberThatItHasForgotten) {
  // Hearsay is forgotten after a minute at the latest.
  for (const absl::Duration memory : {absl::Seconds(10), absl::Hours(1)}) {
    options_.reap_after = memory;
    member_ = Make({});
    HearFacts(2, {Fact(3, kFailed)});
    Wait(absl::Seconds(63));
    EXPECT_TRUE(member_.others().empty());
    EXPECT_TRUE(Only<Ack>(Hear(2, Ping())).at(0).second.facts.empty());
  }
}

TEST_F(DisseminationTest, GossipsOncePerInterval) {
  ProveUpTo(5);
  HearFacts(2, {Fact(9, kLeft)});
  EXPECT_EQ(Only<Gossip>(Wait(options_.gossip_interval)).size(), 3);
  HearFacts(2, {Fact(8, kLeft)});
  EXPECT_TRUE(FireEarly().empty());
}

TEST_F(DisseminationTest, SendsNoEmptyGossip) {
  Prove(2);
  EXPECT_TRUE(Only<Gossip>(Wait(options_.gossip_interval)).empty());
}

TEST_F(DisseminationTest, EachRoundOfGossipReachesDifferentMembers) {
  ProveUpTo(5);
  for (uint64_t incarnation = 0; incarnation < 20; ++incarnation) {
    std::set<uint64_t> receivers;
    for (const auto& [send, gossip] :
         Only<Gossip>(HearFacts(9, {Fact(1, kSuspect, incarnation)})))
      receivers.insert(send.to.low);
    EXPECT_EQ(receivers.size(), 3);
  }
}

TEST_F(DisseminationTest,
       AnAccusationIsReportedAndAnsweredAndWorsensItsHealth) {
  ProveUpTo(5);
  const auto denials = Only<Gossip>(HearFacts(2, {Fact(1, kSuspect)}));
  ASSERT_EQ(denials.size(), 4) << "the accuser and one round of gossip";
  EXPECT_EQ(denials[0].first.to, Id(2));
  EXPECT_EQ(Observed<SelfAccused>().at(0).by, Id(2));
  EXPECT_EQ(member_.health(), 1);
}

TEST_F(DisseminationTest, SendsNoNeedlessCorrection) {
  Prove(2);
  HearFacts(2, {Fact(3, kLeft)});
  EXPECT_TRUE(HearFacts(2, {Fact(3, kLeft)}).empty());
  EXPECT_TRUE(
      Only<Gossip>(Hear(2, PushPull{.members = {Fact(3, kAlive)}})).empty())
      << "the list in the reply corrects it";
}

TEST_F(DisseminationTest, CorrectionsFitADatagram) {
  Prove(2);
  std::vector<MemberFact> facts;
  for (uint64_t n = 3; n < 60; ++n) facts.push_back(Fact(n, kLeft));
  HearFacts(2, facts);
  for (MemberFact& fact : facts) fact.state = kAlive;
  const Gossip answer = Only<Gossip>(HearFacts(2, facts)).at(0).second;
  EXPECT_LE(EncodedSizeMax(answer.facts) + kEnvelopeBytesMax,
            limits::kDatagramBytesMax);
}

TEST_F(DisseminationTest, ALeaverTellsRandomMembersAndKeepsGossiping) {
  ProveUpTo(12);
  WaitAnswering(absl::Seconds(1));
  Outbox out;
  member_.Leave(now_, out);
  std::string on_streams;
  for (const Outgoing& send : out.sends) {
    if (send.channel == Channel::kStream)
      absl::StrAppend(&on_streams, " ", send.to.low);
  }
  EXPECT_NE(on_streams, " 2 3 4");
  EXPECT_EQ(Only<Gossip>(Wait(options_.gossip_interval)).size(), 3);
  EXPECT_TRUE(HearFacts(99, {}).empty()) << "a stranger gets no list";
}

TEST_F(DisseminationTest, TheHashCoversAliveAndSuspectMembers) {
  const uint64_t alone = member_.HashOfPresent();
  Prove(2);
  const uint64_t together = member_.HashOfPresent();
  EXPECT_NE(together, alone);
  HearFacts(3, {Fact(2, kSuspect)});
  EXPECT_EQ(member_.HashOfPresent(), together);
  HearFacts(2, {Fact(2, kLeft)});
  EXPECT_EQ(member_.HashOfPresent(), alone);
}

TEST_F(DisseminationTest, CallsAMemberWithoutANameByItsId) {
  HearFacts(2, {{.id = Id(2), .address = AddressOf(2)}});
  EXPECT_EQ(member_.NameOf(Id(2)), Id(2).ToShortString());
}

TEST_F(DisseminationTest, RefusesTheLoopbackAddressesOfAnotherMachine) {
  std::vector<MemberFact> facts = {Fact(3, kLeft), Fact(4, kAlive)};
  for (MemberFact& fact : facts) fact.address = Address::V4(127, 0, 0, 1, 7946);
  HearFacts(2, facts);
  EXPECT_TRUE(member_.others().empty());
  EXPECT_EQ(member_.stats().misplaced, 2);
  ASSERT_EQ(Observed<AddressRefused>().size(), 1);
  EXPECT_EQ(Observed<AddressRefused>()[0].id, Id(4));
}

TEST_F(DisseminationTest, LaterBadNewsDoesNotReviveAFailedMember) {
  HearFacts(2, {Fact(3, kFailed), Fact(3, kFailed, 1)});
  EXPECT_EQ(Belief(3), kFailed);
  HearFacts(2, {Fact(3, kLeft, 1)});
  EXPECT_EQ(Belief(3), kLeft);
}

TEST_F(DisseminationTest, ReportsNewMembersAndStatesButNotIncarnations) {
  HearFacts(2, {Fact(3, kAlive), Fact(3, kAlive, 1), Fact(3, kSuspect, 1)});
  EXPECT_EQ(notes_.size(), 2);
  HearFacts(2, {Fact(4, kLeft)});
  const auto changes = Observed<MemberChanged>();
  ASSERT_EQ(changes.size(), 3);
  EXPECT_TRUE(changes[0].is_new);
  EXPECT_EQ(changes[1].state, kSuspect);
  EXPECT_EQ(changes[1].reported_by, Id(2));
  EXPECT_EQ(changes[2].id, Id(4));
}

TEST_F(DisseminationTest, OnlyANewcomerTakesOverAnAddress) {
  Prove(2);
  Replace(2, 9);
  EXPECT_EQ(Belief(2), kFailed);
  EXPECT_TRUE(absl::StrContains(notes_.back(), "has the address of n2"));
  Hear(2, Ping{.probe = kStreamBit, .facts = {Fact(2, kAlive, 1)}});
  EXPECT_TRUE(IsProven(2));
  EXPECT_EQ(Belief(9), kAlive);
}

}  // namespace
}  // namespace cachalot
