#include <optional>

#include "absl/time/time.h"
#include "engine/consensus/consensus.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/wire/message.h"
#include "gtest/gtest.h"
#include "tests/engine/consensus/lone_consensus.h"
#include "tests/engine/consensus/parts.h"

// A leader has another voter take over and votes on (rule 9; dissertation,
// 3.10). Node 1 is the one that is tested.

namespace cachalot {
namespace {

TEST(TransferTest, AsksTheHeirOnceItHasTheWholeLog) {
  LoneConsensus lone = LeaderOfThree();
  lone.Propose("x");
  lone.SaveAll();
  lone.TransferTo(2);
  lone.Acknowledge(3, lone.machine().last_index());
  EXPECT_FALSE(lone.Take<TimeoutNow>(2).has_value()) << "lacks an entry";
  lone.Acknowledge(2, lone.machine().last_index());
  const std::optional<TimeoutNow> asked = lone.Take<TimeoutNow>(2);
  ASSERT_TRUE(asked.has_value());
  EXPECT_EQ(asked->term, lone.machine().term());
  lone.Acknowledge(2, lone.machine().last_index());
  EXPECT_FALSE(lone.Take<TimeoutNow>(2).has_value()) << "once";
  EXPECT_FALSE(lone.Take<TimeoutNow>(3).has_value());
}

TEST(TransferTest, ProposesNothingUntilItIsOver) {
  LoneConsensus lone = LeaderOfThree();
  const LogIndex last = lone.machine().last_index();
  lone.TransferTo(2);
  ASSERT_TRUE(lone.Take<TimeoutNow>(2).has_value()) << "it has the whole log";
  EXPECT_FALSE(lone.machine().Propose(lone.now(), "x"));
  EXPECT_FALSE(lone.machine().CanChangeVoters());
  EXPECT_EQ(lone.machine().last_index(), last);
}

TEST(TransferTest, StepsDownForTheHeir) {
  LoneConsensus lone = LeaderOfThree();
  lone.TransferTo(2);
  const Term next = lone.machine().term().Next();
  lone.Receive(2, VoteRequest{.term = next,
                              .last_index = lone.machine().last_index(),
                              .last_term = lone.machine().term(),
                              .is_transfer = true});
  EXPECT_FALSE(lone.machine().leads());
  EXPECT_FALSE(lone.machine().is_handing_over());
  EXPECT_EQ(lone.machine().vote(), IdOf(2));
}

TEST(TransferTest, GoesOnIfNobodyHasTakenOverWithinAnElectionTimeout) {
  LoneConsensus lone = LeaderOfThree();
  const SlowInstant begun = lone.now();
  lone.TransferTo(2);
  while (lone.machine().is_handing_over()) {
    lone.PassToDeadline();
    lone.Flush();
    for (const uint64_t other : {uint64_t{2}, uint64_t{3}}) {
      lone.Acknowledge(other, lone.machine().last_index());
    }
  }
  EXPECT_EQ(lone.now() - begun, LoneConsensus::Options().election_timeout);
  EXPECT_TRUE(lone.machine().leads());
  lone.Propose("x");
  EXPECT_TRUE(lone.machine().CanChangeVoters());
}

TEST(TransferTest, TheHeirIsTheVoterWithTheMostOfTheLog) {
  LoneConsensus lone = LeaderOfThree();
  lone.Propose("x");
  lone.SaveAll();
  lone.Acknowledge(3, lone.machine().last_index());
  EXPECT_EQ(lone.machine().FindHeir(), IdOf(3));
  lone.Pass(absl::Milliseconds(10));
  lone.Acknowledge(2, lone.machine().last_index());
  EXPECT_EQ(lone.machine().FindHeir(), IdOf(2)) << "it answered last";

  LoneConsensus alone;
  alone.Lead({1});
  EXPECT_TRUE(alone.machine().FindHeir().IsNone());
}

TEST(HandoverTest, IsRecognizedIfAReplyBringsItsTermUnlessItWasGivenUp) {
  for (const bool is_late : {false, true}) {
    LoneConsensus lone = LeaderOfThree();
    lone.TransferTo(2);
    while (is_late && lone.machine().is_handing_over()) {
      lone.PassToDeadline();
      lone.AcknowledgeAll({3});
    }
    lone.Receive(2, AppendReply{.term = Term(2)});
    EXPECT_EQ(lone.machine().last_handover() == Term(2), !is_late);
  }
}

}  // namespace
}  // namespace cachalot
