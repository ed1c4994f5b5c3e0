#include "engine/holder/agent_chooser.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

// Rules H5 and H6 of engine/holder/README.md, with their times. Connections are
// numbered from 1, and the test decides what becomes of each.
class AgentChooserTest : public testing::Test {
 protected:
  static Greeting Agent(uint64_t member, bool is_ready = true) {
    return {.version = kAgentProtocolVersion,
            .member = {0, member},
            .member_name = absl::StrCat("n", member),
            .cluster = {0, 1},
            .has_leader = is_ready,
            .has_session = true};
  }

  // What the chooser does in so many milliseconds, such as "dial0@50
  // greet1@60": the agent or the connection, and the time from now.
  std::string Run(int milliseconds) {
    const FastInstant start = now_;
    const FastInstant end = now_ + absl::Milliseconds(milliseconds);
    std::string log;
    const auto note = [&](const char* action, uint64_t number) {
      absl::StrAppend(&log, log.empty() ? "" : " ", action, number, "@",
                      absl::ToInt64Milliseconds(now_ - start));
    };
    for (int turn = 0; turn < 1000 && now_ <= end; ++turn) {
      chooser_.OnTime(now_, needs_, out_);
      const HolderOutput out = std::exchange(out_, {});
      for (const SendRequest& sent : out.sends)
        note("greet", sent.link.value());
      for (const LinkId link : out.closes) note("close", link.value());
      for (const OpenLink& open : out.opens) {
        note("dial", open.agent);
        last_ = open.link;
        if (refuses_) chooser_.OnDisconnected(now_, open.link, "refused");
      }
      if (out.opens.empty()) now_ = chooser_.NextDeadline();
    }
    now_ = end;
    return log;
  }
  void Answer(LinkId link, const Greeting& greeting) {
    AgentReply reply;
    reply.greeting.Make() = greeting;
    chooser_.OnGreeting(now_, link, reply, needs_, out_);
  }
  // The latest connection reaches this agent. Whether it is chosen.
  bool Reach(const Greeting& greeting, const LinkFacts& facts = {}) {
    Run(0);
    chooser_.OnConnected(now_, last_, facts, out_);
    out_.sends.clear();
    Answer(last_, greeting);
    return chooser_.active() != nullptr && chooser_.active()->id == last_;
  }
  void Drop() { chooser_.OnDisconnected(now_, chooser_.active()->id, "reset"); }

  FastInstant now_ = FastInstant() + absl::Hours(1);
  AgentChooser chooser_{2};
  AgentChooser::Needs needs_;
  HolderOutput out_;
  LinkId last_;
  bool refuses_ = false;
};

TEST_F(AgentChooserTest, DoesNotOpenAConnectionThatItHasAlreadyGivenUp) {
  Reach(Agent(1));
  needs_.stalled_since = now_ - absl::Minutes(1);
  chooser_.OnTime(now_, needs_, out_);
  ASSERT_EQ(out_.opens.size(), 1);
  needs_.stalled_since = FastInstant::Never();
  EXPECT_EQ(Run(0), "");
}

TEST_F(AgentChooserTest, PausesEverLongerBetweenRoundsOfRefusals) {
  Reach(Agent(1));
  Drop();
  EXPECT_EQ(chooser_.problem(), "reset");
  refuses_ = true;
  EXPECT_EQ(Run(300),
            "dial1@50 dial0@50 dial1@100 dial0@100 dial1@200 dial0@200");
  EXPECT_TRUE(chooser_.is_unreachable());
  EXPECT_EQ(chooser_.problem(), "refused; refused");
  refuses_ = false;
  Run(100);
  Reach(Agent(2, /*is_ready=*/false));
  EXPECT_FALSE(chooser_.has_settled()) << "the other one may be ready by now";
  EXPECT_EQ(chooser_.problem(), "no answer from the agent");
}

TEST_F(AgentChooserTest, TriesEachAddressOfANameInOneRound) {
  chooser_ = AgentChooser(1);
  Reach(Agent(1), {.addresses = 3});
  Drop();
  refuses_ = true;
  EXPECT_EQ(Run(99), "dial0@50 dial0@50 dial0@50");
}

TEST_F(AgentChooserTest, DialsANameAgainWhileItsOnlyAgentIsNotReady) {
  for (const bool is_name : {false, true}) {
    chooser_ = AgentChooser(1);
    Reach(Agent(1, /*is_ready=*/false), {.is_name = is_name});
    EXPECT_EQ(Run(50), is_name ? "dial0@0" : "");
  }
}

TEST_F(AgentChooserTest, AttemptsThatHangOverlapAndGetEverMoreTime) {
  chooser_ = AgentChooser(1);
  EXPECT_EQ(Run(4000),
            "dial0@0 dial0@400 dial0@800 close1@1600 dial0@1600 close2@3600 "
            "dial0@3600");
  Reach(Agent(1));
  Drop();
  EXPECT_EQ(
      Run(1600),
      "close3@0 close4@0 dial0@0 dial0@400 dial0@800 close6@1600 dial0@1600");
}

TEST_F(AgentChooserTest, ReplacesOnlyAnAgentThatStaysSilentWhileItIsNeeded) {
  Reach(Agent(1));
  EXPECT_EQ(Run(9000), "");
  needs_.is_busy = true;
  EXPECT_EQ(Run(500), "greet1@0");
  chooser_.NoteHeard(now_, LinkId(1), /*is_leaving=*/false);
  EXPECT_EQ(Run(1000), "dial1@1000");
  Answer(LinkId(1), Agent(1));
  EXPECT_EQ(Run(2500), "close2@0 greet1@500 dial0@2500")
      << "a slow link gets more time";
  EXPECT_TRUE(Reach(Agent(1, /*is_ready=*/false)));
}

TEST_F(AgentChooserTest, PollsAnUnreadyAgentAndLeavesItOnlyForAReadyOne) {
  Reach(Agent(1, /*is_ready=*/false));
  EXPECT_EQ(Run(100), "dial1@0 greet1@100");
  EXPECT_FALSE(Reach(Agent(2, /*is_ready=*/false)));
  EXPECT_EQ(Run(0), "close2@0 dial0@0");
  EXPECT_FALSE(Reach(Agent(1))) << "the same member";
  Run(50);
  Answer(LinkId(1), Agent(1));
  chooser_.OnConnected(now_, last_, {}, out_);
  Answer(last_, Agent(2));
  EXPECT_EQ(Run(9000), "greet4@0 close4@0");
  chooser_.NoteHeard(now_, LinkId(1), /*is_leaving=*/true);
  EXPECT_TRUE(Reach(Agent(2)));
}

TEST_F(AgentChooserTest, ASlowGreetingDoesNotDelayTheSearchBeyondTheLease) {
  ASSERT_TRUE(Reach(Agent(1)));
  needs_ = {.is_busy = true, .has_grants = true, .span = absl::Seconds(4)};
  EXPECT_EQ(Run(999), "greet1@500");
  Answer(last_, Agent(1));
  needs_.stalled_since = now_;
  EXPECT_TRUE(Run(1500).ends_with("dial1@1500"));
}

TEST_F(AgentChooserTest, LocksThatCannotMoveKeepItAtTheirMember) {
  Reach(Agent(1));
  needs_ = {.member = Agent(1).member, .stalled_since = now_};
  EXPECT_EQ(Run(9000), "");
  Drop();
  EXPECT_FALSE(Reach(Agent(2)));
  EXPECT_NE(chooser_.problem().find("cannot move"), std::string::npos);
  EXPECT_TRUE(Reach(Agent(1)));
}

TEST_F(AgentChooserTest, ItsOnlyAgentIsNotRedialledForAnOutage) {
  chooser_ = AgentChooser(1);
  Reach(Agent(1));
  needs_.stalled_since = now_;
  EXPECT_EQ(Run(9000), "");
}

TEST_F(AgentChooserTest,
       FollowsAKnownMemberIntoASuccessorAndOthersAMinuteLater) {
  Greeting known = Agent(1);
  Greeting stranger = Agent(2);
  Reach(known);
  Run(90'000);
  Drop();
  known.cluster = stranger.cluster = {0, 2};
  EXPECT_FALSE(Reach(stranger));
  EXPECT_TRUE(Reach(known));
  Run(100);
  Drop();
  stranger.cluster = {0, 3};
  EXPECT_FALSE(Reach(stranger));
  Run(60'000);
  EXPECT_TRUE(Reach(stranger));
}

TEST_F(AgentChooserTest, EachAgentHasItsOwnLimitOfAttempts) {
  EXPECT_EQ(Run(2000),
            "dial0@0 dial1@400 dial0@800 dial1@1200 dial0@1600 dial1@2000");
}

TEST_F(AgentChooserTest, ASearchBeginsAfterTheAgentThatWasUsed) {
  Run(400);
  last_ = LinkId(1);
  ASSERT_TRUE(Reach(Agent(1)));
  Drop();
  EXPECT_EQ(Run(0), "close2@0 dial1@0");
}

TEST_F(AgentChooserTest, TriesAllAgentsAgainWhenItLeavesOne) {
  Reach(Agent(1));
  needs_.stalled_since = now_;
  refuses_ = true;
  Run(5000);
  AgentChooser passing = chooser_;
  passing.PassOver(now_, out_);
  EXPECT_FALSE(passing.is_unreachable());
  Drop();
  EXPECT_FALSE(chooser_.is_unreachable());
}

TEST_F(AgentChooserTest, KnowsAMemberWithoutAClusterByItsIdOrItsEntry) {
  Greeting joining = Agent(1);
  joining.cluster = {};
  Reach(joining);
  needs_.has_grants = true;
  Drop();
  Run(50);
  ASSERT_TRUE(Reach(joining)) << "the same id at another entry";
  Drop();
  Run(50);
  joining.member = {0, 9};
  EXPECT_FALSE(Reach(joining));
  EXPECT_TRUE(Reach(joining)) << "another id at the same entry";
}

TEST_F(AgentChooserTest, AdoptsTheClusterThatItsAgentJoinsUnderANewId) {
  Greeting joining = Agent(9);
  joining.cluster = {};
  Reach(joining);
  Answer(last_, Agent(1));
  Drop();
  Run(50);
  Greeting stranger = Agent(2);
  stranger.cluster = {0, 2};
  EXPECT_FALSE(Reach(stranger));
}

TEST_F(AgentChooserTest, ItsOnlyAgentIsUnreachableInAClusterOfAnotherName) {
  chooser_ = AgentChooser(1);
  Greeting greeting = Agent(1);
  Reach(greeting);
  greeting.cluster_name = "other";
  Answer(last_, greeting);
  EXPECT_TRUE(chooser_.is_unreachable());
}

TEST_F(AgentChooserTest, DialsAtOnceWhenItHasAbandonedItsConnections) {
  chooser_ = AgentChooser(1);
  Reach(Agent(1));
  needs_.is_busy = true;
  ASSERT_EQ(Run(2000), "greet1@1000 dial0@2000");
  chooser_.Abandon();
  EXPECT_LE(chooser_.NextDeadline(), now_);
  refuses_ = true;
  EXPECT_EQ(Run(0), "dial0@0");
  EXPECT_TRUE(chooser_.is_unreachable());
}

TEST_F(AgentChooserTest, PassingOverAnAgentClosesItsConnection) {
  Reach(Agent(1));
  chooser_.PassOver(now_, out_);
  chooser_.PassOver(now_, out_);  // no agent is in use
  EXPECT_EQ(Run(0), "close1@0 dial1@0");
  EXPECT_EQ(chooser_.problem(), "the agent does not have the lock");
}

TEST_F(AgentChooserTest, KeepsASilentConnectionUntilAnotherAnswers) {
  Reach(Agent(1));
  needs_.is_busy = true;
  Run(20'000);
  EXPECT_NE(chooser_.active(), nullptr);
}

TEST_F(AgentChooserTest, AnAgentWithoutAGreetingIsRefusedWithAReason) {
  Run(0);
  chooser_.OnConnected(now_, last_, {}, out_);
  chooser_.OnGreeting(now_, last_, {.answer = {.outcome = Outcome::kOk}},
                      needs_, out_);
  EXPECT_EQ(chooser_.active(), nullptr);
  EXPECT_EQ(chooser_.problem(), "the agent sends no greeting; upgrade it");
}

}  // namespace
}  // namespace cachalot
