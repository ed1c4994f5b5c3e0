// The machine by which founders agree on one birth (engine/birth/README.md),
// driven by hand.

#include "engine/birth/birth.h"

#include <algorithm>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/random.h"
#include "engine/locks/token_counter.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/observer.h"
#include "engine/wire/message.h"
#include "engine/wire/outbox.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr absl::Duration kSessionTtl = absl::Seconds(10);
const std::vector<std::string> kFounders = {"n1", "n2", "n3"};

NodeId IdOf(uint64_t number) { return {.high = number, .low = 1}; }
Address AddressOf(uint64_t number) {
  return Address::V4(10, 0, 0, static_cast<uint8_t>(number), 7946);
}

Birth::Self Founder(uint64_t number) {
  return {.id = IdOf(number),
          .name = "n" + std::to_string(number),
          .address = AddressOf(number),
          .is_first = true,
          .session_ttl_max = kSessionTtl,
          .token_base = FencingToken(1)};
}

Birth Make(Birth::Self self, std::vector<std::string> founders = kFounders) {
  const uint64_t seed = self.id.high;
  return Birth(std::move(founders), std::move(self), SlowInstant(),
               Random(seed), nullptr);
}
Birth Make(uint64_t number, std::vector<std::string> founders = kFounders) {
  return Make(Founder(number), std::move(founders));
}

PushPull Introduction(std::vector<std::string> founders = kFounders) {
  return {.founders = std::move(founders),
          .is_first = true,
          .session_ttl_max = kSessionTtl};
}

// `birth` meets the founder n`number`, whose process has the id `id`.
void Meet(Birth& birth, uint64_t number, uint64_t id) {
  birth.Meet(IdOf(id), AddressOf(number), "n" + std::to_string(number),
             Introduction());
}
void Meet(Birth& birth, uint64_t number) { Meet(birth, number, number); }

template <typename Kind>
std::vector<Kind> Only(const Outbox& out) {
  std::vector<Kind> messages;
  for (const Outgoing& outgoing : out.sends) {
    if (const auto* message = std::get_if<Kind>(&outgoing.message)) {
      messages.push_back(*message);
    }
  }
  return messages;
}

class BirthTest : public testing::Test {
 protected:
  SlowInstant At(absl::Duration time) const { return SlowInstant() + time; }
  std::vector<BirthInvitation> Fire(Birth& birth, absl::Duration time) {
    Outbox out;
    birth.FireTimers(At(time), out);
    return Only<BirthInvitation>(out);
  }
  // Whether `guest` accepts it.
  bool Accepts(Birth& guest, uint64_t from, const BirthInvitation& invitation,
               absl::Duration time = absl::ZeroDuration()) {
    Outbox out;
    guest.Receive(At(time), IdOf(from), invitation, out);
    const auto acceptances = Only<BirthAcceptance>(out);
    return acceptances.size() == 1 &&
           acceptances[0].cluster == invitation.cluster;
  }
  BirthInvitation InvitationTo(ClusterId cluster, uint64_t attempt,
                               std::vector<uint64_t> ids = {1, 2, 3}) {
    BirthInvitation invitation = {.attempt = attempt, .cluster = cluster};
    for (uint64_t i = 1; i <= ids.size(); ++i) {
      invitation.voters.push_back({.id = IdOf(ids[static_cast<size_t>(i - 1)]),
                                   .address = AddressOf(i)});
    }
    std::sort(invitation.voters.begin(), invitation.voters.end());
    return invitation;
  }

  const ClusterId kX = {.high = 1, .low = 7};
  const ClusterId kY = {.high = 2, .low = 7};
};

TEST_F(BirthTest, WhoGivesWayInvitesNobodyForSomeTime) {
  Birth first = Make(1);
  Meet(first, 2);
  Meet(first, 3);
  ASSERT_EQ(Fire(first, absl::Seconds(1)).size(), 2u);
  first.Defer(At(absl::Seconds(30)));
  EXPECT_EQ(first.NextDeadline(), At(absl::Seconds(30)));
  EXPECT_TRUE(Fire(first, absl::Seconds(29)).empty());
  EXPECT_EQ(Fire(first, absl::Seconds(30)).size(), 2u);
}

TEST_F(BirthTest, IsBoundWhileAnInvitationIsAccepted) {
  Birth second = Make(2);
  Meet(second, 1);
  Meet(second, 3);
  EXPECT_FALSE(second.is_bound());
  ASSERT_TRUE(Accepts(second, 1, InvitationTo(kX, 1)));
  EXPECT_TRUE(second.is_bound());
  Fire(second, Birth::Patience());
  EXPECT_FALSE(second.is_bound());
}

TEST_F(BirthTest, TheFirstOfTheListInvitesOnceAllAreThere) {
  Birth first = Make(1);
  Meet(first, 2);
  EXPECT_TRUE(Fire(first, absl::Seconds(1)).empty());
  Meet(first, 3);
  const auto invitations = Fire(first, absl::Seconds(1));
  ASSERT_EQ(invitations.size(), 2u);
  EXPECT_EQ(invitations[0], invitations[1]);
  EXPECT_EQ(invitations[0].voters.size(), 3u);
  EXPECT_EQ(invitations[0].quarantine, absl::ZeroDuration());
  Birth second = Make(2);
  Meet(second, 1);
  Meet(second, 3);
  EXPECT_TRUE(Fire(second, absl::Seconds(1)).empty());
}

// A majority of all founders is needed all the same (B14).
TEST_F(BirthTest, ThoseWhoAreMissingKeepTheirPlaces) {
  const std::vector<std::string> founders = {"n1", "n2", "n3", "n4", "n5"};
  const auto make = [&founders](uint64_t number) {
    Birth::Self self = Founder(number);
    self.may_begin_with_most = true;
    return Make(self, founders);
  };
  const auto meet = [&founders](Birth& birth, uint64_t number) {
    birth.Meet(IdOf(number), AddressOf(number), "n" + std::to_string(number),
               Introduction(founders));
  };
  Birth second = make(2);
  meet(second, 3);
  second.BeginWithMost();
  EXPECT_TRUE(Fire(second, absl::Seconds(1)).empty()) << "two of five";
  meet(second, 4);
  const auto invitations = Fire(second, absl::Seconds(1));
  ASSERT_EQ(invitations.size(), 2u);
  const std::vector<Voter>& voters = invitations[0].voters;
  ASSERT_EQ(voters.size(), 5u);
  EXPECT_EQ(
      std::count_if(voters.begin(), voters.end(),
                    [](const Voter& voter) { return voter.address.IsNone(); }),
      2);
  for (size_t i = 1; i < voters.size(); ++i)
    EXPECT_LT(voters[i - 1].id, voters[i].id) << "each place has its own id";
  for (const uint64_t number : {3u, 4u}) {
    EXPECT_FALSE(second.TakeFounding().has_value());
    Birth guest = make(number);
    meet(guest, 2);
    EXPECT_TRUE(Accepts(guest, 2, invitations[0]));
    second.Receive(IdOf(number), {.cluster = invitations[0].cluster});
  }
  const std::optional<Birth::Founding> founding = second.TakeFounding();
  ASSERT_TRUE(founding.has_value());
  EXPECT_EQ(founding->voters, voters);
  // Who may not do without the first of the list accepts no other.
  Birth strict = Make(3, founders);
  meet(strict, 2);
  EXPECT_FALSE(Accepts(strict, 2, invitations[0]));
}

TEST_F(BirthTest, AFounderWithAnotherListIsNotMet) {
  Birth first = Make(1);
  Meet(first, 2);
  first.Meet(IdOf(3), AddressOf(3), "n3", Introduction({"n1", "n3"}));
  EXPECT_TRUE(Fire(first, absl::Seconds(1)).empty());
  Meet(first, 3);
  EXPECT_EQ(Fire(first, absl::Seconds(1)).size(), 2u);
}

// An earlier cluster may have had sessions that long.
TEST_F(BirthTest, TheQuarantineIsAsLongAsTheLongestSessionOfAnyFounder) {
  Birth::Self self = Founder(1);
  self.is_first = false;
  Birth first = Make(self);
  Meet(first, 2);
  PushPull introduction = Introduction();
  introduction.is_first = false;
  introduction.session_ttl_max = 3 * kSessionTtl;
  first.Meet(IdOf(3), AddressOf(3), "n3", introduction);
  const auto invitations = Fire(first, absl::Seconds(1));
  ASSERT_EQ(invitations.size(), 2u);
  EXPECT_EQ(invitations[0].quarantine, 3 * kSessionTtl);
  for (const uint64_t guest : {uint64_t{2}, uint64_t{3}}) {
    first.Receive(IdOf(guest), BirthAcceptance{invitations[0].cluster});
  }
  const std::optional<Birth::Founding> founding = first.TakeFounding();
  ASSERT_TRUE(founding.has_value());
  EXPECT_EQ(founding->session_ttl_max, 3 * kSessionTtl);
}

// The others have lost their memories, or are new.
TEST_F(BirthTest, OneFounderThatKnowsOfALossSufficesForAQuarantine) {
  Birth first = Make(1);
  Meet(first, 2);
  Meet(first, 3);
  const auto before = Fire(first, absl::Seconds(1));
  ASSERT_EQ(before.size(), 2u);
  EXPECT_EQ(before[0].quarantine, absl::ZeroDuration());

  // The third has learned of it since it introduced itself.
  Birth::Self self = Founder(3);
  self.knows_loss = true;
  Birth third = Make(self);
  Meet(third, 1);
  Meet(third, 2);
  EXPECT_FALSE(Accepts(third, 1, before[0]));
  PushPull introduction = Introduction();
  introduction.is_first = false;
  introduction.is_lost = true;
  first.Meet(IdOf(3), AddressOf(3), "n3", introduction);
  const auto after = Fire(first, absl::Seconds(2));
  ASSERT_EQ(after.size(), 2u);
  EXPECT_EQ(after[0].quarantine, kSessionTtl);
  EXPECT_NE(after[0].cluster, before[0].cluster);
  EXPECT_TRUE(Accepts(third, 1, after[0]));
}

TEST_F(BirthTest, TokensBeginAboveWhatAnyFounderHasSeen) {
  constexpr FencingToken kSeen(uint64_t{1} << 60);
  Birth first = Make(1);
  Meet(first, 2);
  PushPull introduction = Introduction();
  introduction.token_base = kSeen;
  first.Meet(IdOf(3), AddressOf(3), "n3", introduction);
  // The next token is above.
  EXPECT_GE(Fire(first, absl::Seconds(1)).at(0).token_base.number() +
                TokenCounter::kStep,
            kSeen.number() + 1);
}

TEST_F(BirthTest, ItIsBornWhenAllHaveAccepted) {
  Birth first = Make(1);
  Meet(first, 2);
  Meet(first, 3);
  const BirthInvitation invitation = Fire(first, absl::Seconds(1)).at(0);
  first.Receive(IdOf(2), {.cluster = invitation.cluster});
  first.Receive(IdOf(2), {.cluster = invitation.cluster});
  EXPECT_FALSE(first.TakeFounding().has_value());
  first.Receive(IdOf(9), {.cluster = invitation.cluster});  // no founder
  first.Receive(IdOf(3), {.cluster = kY});                  // another birth
  EXPECT_FALSE(first.TakeFounding().has_value());
  // Those who have not accepted are asked again.
  EXPECT_EQ(Fire(first, absl::Seconds(2)).size(), 1u);
  first.Receive(IdOf(3), {.cluster = invitation.cluster});
  const std::optional<Birth::Founding> founding = first.TakeFounding();
  ASSERT_TRUE(founding.has_value());
  EXPECT_EQ(founding->cluster, invitation.cluster);
  EXPECT_EQ(founding->voters, invitation.voters);
  EXPECT_FALSE(first.TakeFounding().has_value());
}

TEST_F(BirthTest, ARestartedFounderMakesAnotherAttempt) {
  Birth first = Make(1);
  Meet(first, 2);
  Meet(first, 3);
  const BirthInvitation old = Fire(first, absl::Seconds(1)).at(0);
  first.Receive(IdOf(2), {.cluster = old.cluster});
  Meet(first, 2, /*id=*/22);
  const BirthInvitation next = Fire(first, absl::Seconds(1)).at(0);
  EXPECT_NE(next.cluster, old.cluster);
  EXPECT_GT(next.attempt, old.attempt);
  first.Receive(IdOf(3), {.cluster = old.cluster});
  EXPECT_FALSE(first.TakeFounding().has_value());
}

TEST_F(BirthTest, AGuestIsBoundToOneInvitation) {
  Birth guest = Make(2);
  Meet(guest, 1);
  EXPECT_TRUE(Accepts(guest, 1, InvitationTo(kX, 5)));
  EXPECT_TRUE(Accepts(guest, 1, InvitationTo(kX, 5)));  // again
  EXPECT_NE(guest.FindBinding(kX), nullptr);
  // The inviter has restarted.
  Meet(guest, 1, /*id=*/11);
  const BirthInvitation other = InvitationTo(kY, 1, {11, 2, 3});
  EXPECT_FALSE(Accepts(guest, 11, other));
  EXPECT_EQ(guest.FindBinding(kY), nullptr);
  Fire(guest, Birth::Patience());
  EXPECT_EQ(guest.FindBinding(kX), nullptr);
  EXPECT_TRUE(Accepts(guest, 11, other, Birth::Patience()));
}

TEST_F(BirthTest, ALaterInvitationOfOneInviterReplacesItsEarlierOne) {
  Birth guest = Make(2);
  Meet(guest, 1);
  EXPECT_TRUE(Accepts(guest, 1, InvitationTo(kX, 5)));
  EXPECT_FALSE(Accepts(guest, 1, InvitationTo(kY, 4)));
  EXPECT_TRUE(Accepts(guest, 1, InvitationTo(kY, 6)));
  EXPECT_EQ(guest.FindBinding(kX), nullptr);
  EXPECT_NE(guest.FindBinding(kY), nullptr);
}

TEST_F(BirthTest, WhatIsNoInvitationOfTheFirstFounderIsIgnored) {
  Birth guest = Make(2);
  EXPECT_FALSE(Accepts(guest, 1, InvitationTo(kX, 1)));  // never met
  Meet(guest, 1);
  Meet(guest, 3);
  EXPECT_FALSE(Accepts(guest, 3, InvitationTo(kX, 1)));  // not the first
  EXPECT_FALSE(Accepts(guest, 1, InvitationTo(kX, 1, {1, 2})));
  EXPECT_FALSE(Accepts(guest, 1, InvitationTo(kX, 1, {1, 22, 3})));
  EXPECT_FALSE(Accepts(guest, 1, InvitationTo(ClusterId(), 1)));
  Birth stranger = Make(4);  // not in the list
  Meet(stranger, 1);
  EXPECT_FALSE(Accepts(stranger, 1, InvitationTo(kX, 1, {1, 4, 3})));
  EXPECT_TRUE(Accepts(guest, 1, InvitationTo(kX, 1)));
}

TEST_F(BirthTest, AFounderThatIsGoneIsWaitedForAgain) {
  Birth first = Make(1);
  Meet(first, 2);
  Meet(first, 3);
  ASSERT_EQ(Fire(first, absl::Seconds(1)).size(), 2u);
  first.Forget(IdOf(3));
  EXPECT_TRUE(Fire(first, absl::Seconds(2)).empty());
}

TEST_F(BirthTest, TheOnlyFounderWaitsForNobody) {
  Birth alone = Make(1, {"n1"});
  Fire(alone, absl::Seconds(1));
  EXPECT_TRUE(alone.TakeFounding().has_value());
}

struct CountingObserver : Observer {
  void Note(absl::string_view /*decision*/) override { ++notes; }
  void Observe(const Observation& observation) override {
    if (std::holds_alternative<FoundersDiffer>(observation)) ++other_lists;
  }

  int notes = 0;
  int other_lists = 0;
};

TEST_F(BirthTest, ReportsAnotherListAndAnAttemptOnceEach) {
  CountingObserver observer;
  Birth joiner({}, Founder(4), SlowInstant(), Random(4), &observer);
  Birth alone({"n1"}, Founder(1), SlowInstant(), Random(1), &observer);
  Meet(joiner, 2);
  alone.Meet(IdOf(4), AddressOf(4), "n4", Introduction({}));
  EXPECT_EQ(observer.other_lists, 0);
  for (const int second : {1, 2}) {
    Meet(alone, 2);
    Fire(alone, absl::Seconds(second));
    EXPECT_EQ(observer.other_lists, 1);
    EXPECT_EQ(observer.notes, 1);
  }
}

TEST_F(BirthTest, NeitherANamesakeNorAStrangerCountsAsAFounder) {
  Birth first = Make(1);
  EXPECT_TRUE(first.MissesFounder(IdOf(2), "n2"));
  EXPECT_FALSE(first.MissesFounder(IdOf(11), "n1"));
  EXPECT_FALSE(first.MissesFounder(IdOf(4), "n4"));
  Meet(first, 1, /*id=*/11);
  for (const uint64_t number : {2U, 3U, 4U}) Meet(first, number);
  EXPECT_EQ(Fire(first, absl::Seconds(1)).size(), 2U);
}

TEST_F(BirthTest, ANodeOutsideTheListTakesNoPart) {
  Birth stranger = Make(4, {"n1"});
  EXPECT_FALSE(stranger.MissesFounder(IdOf(1), "n1"));
  PushPull introduction = Introduction({"n1"});
  introduction.is_lost = true;
  stranger.Meet(IdOf(1), AddressOf(1), "n1", introduction);
  EXPECT_FALSE(stranger.hears_of_loss());
  Fire(stranger, absl::Seconds(1));
  EXPECT_FALSE(stranger.TakeFounding().has_value());
}

TEST_F(BirthTest, AKnownPredecessorImposesItsQuarantineOnAFirstStart) {
  Birth alone = Make(1, {"n1"});
  alone.NotePredecessor(3 * kSessionTtl);
  Fire(alone, absl::Seconds(1));
  EXPECT_EQ(alone.TakeFounding().value().quarantine, 3 * kSessionTtl);
}

TEST_F(BirthTest, RepeatsAnInvitationAtItsDeadlineUntilAFounderIsGone) {
  Birth first = Make(1);
  Meet(first, 2, /*id=*/22);
  Meet(first, 3);
  const BirthInvitation invitation = Fire(first, absl::Seconds(1)).at(0);
  EXPECT_EQ(invitation.voters.back().id, IdOf(22)) << "ordered by id";
  EXPECT_TRUE(Fire(first, absl::Seconds(1)).empty());
  ASSERT_LT(first.NextDeadline(), At(Birth::Patience()));
  EXPECT_EQ(Fire(first, first.NextDeadline() - At({})).size(), 2U);
  first.Forget(IdOf(3));
  Fire(first, Birth::Patience());
  first.Receive(IdOf(2), {.cluster = invitation.cluster});
  EXPECT_TRUE(first.agreed_to().IsNone());
}

TEST_F(BirthTest, AnInviterThatAcceptsAnInvitationDropsItsOwn) {
  Birth::Self self = Founder(1);
  self.may_begin_with_most = true;
  Birth first = Make(self);
  Meet(first, 2);
  Meet(first, 3);
  const ClusterId own = Fire(first, {}).at(0).cluster;
  ASSERT_TRUE(Accepts(first, 2, InvitationTo(kX, 1)));
  first.Receive(IdOf(2), {.cluster = own});
  first.Receive(IdOf(3), {.cluster = own});
  EXPECT_FALSE(first.TakeFounding().has_value());
  EXPECT_TRUE(Fire(first, Birth::Patience() / 2).empty());
  EXPECT_EQ(first.agreed_to(), kX);
  EXPECT_EQ(first.NextDeadline(), At(Birth::Patience()));
}

}  // namespace
}  // namespace cachalot
