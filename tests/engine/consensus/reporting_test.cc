// What Consensus tells its observer: events for the log, and notes for traces.

#include <string>
#include <variant>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/consensus/consensus.h"
#include "engine/types/observer.h"
#include "gtest/gtest.h"
#include "tests/engine/consensus/lone_consensus.h"
#include "tests/engine/consensus/parts.h"

namespace cachalot {
namespace {

using Reason = LeadershipLost::Reason;

class ConsensusReportingTest : public testing::Test, private Observer {
 protected:
  void Lead() {
    lone_.Lead({1, 2, 3});
    lone_.AcknowledgeAll({2, 3});
  }
  void Follow() {
    lone_.Restore(1, Voting({1, 2, 3}), {CommandEntry(1, "a")});
    lone_.Receive(2, Append{.term = Term(1)});
  }
  void Commit() {
    lone_.SaveAll();
    lone_.AcknowledgeAll({2, 3});
  }

  template <typename Kind>
  int Count() const {
    int count = 0;
    for (const Observation& event : events_)
      count += std::holds_alternative<Kind>(event) ? 1 : 0;
    return count;
  }
  template <typename Kind>
  Kind Last() const {
    for (size_t i = events_.size(); i > 0; --i) {
      if (const auto* event = std::get_if<Kind>(&events_[i - 1])) return *event;
    }
    ADD_FAILURE() << "no such event";
    return {};
  }
  void ExpectStepDown(Reason reason, NodeId by) const {
    EXPECT_FALSE(lone_.machine().leads());
    ASSERT_EQ(Count<LeadershipLost>(), 1);
    EXPECT_EQ(Last<LeadershipLost>().term, Term(1));
    EXPECT_EQ(Last<LeadershipLost>().reason, reason);
    EXPECT_EQ(Last<LeadershipLost>().by, by);
  }
  void ExpectNote(absl::string_view text) const {
    EXPECT_TRUE(absl::StrContains(notes_, text)) << text << " is not in\n"
                                                 << notes_;
  }
  void StartOver() {
    events_.clear();
    lone_ = LoneConsensus(1, LoneConsensus::Options(), this);
  }

  LoneConsensus lone_{1, LoneConsensus::Options(), this};

 private:
  void Note(absl::string_view note) override {
    absl::StrAppend(&notes_, note, "\n");
  }
  void Observe(const Observation& event) override { events_.push_back(event); }

  std::string notes_;
  std::vector<Observation> events_;
};

TEST_F(ConsensusReportingTest, ReportsTheFirstElectionAndItsWinner) {
  Lead();
  EXPECT_EQ(Last<ElectionStarted>().reason, ElectionStarted::Reason::kFounding);
  EXPECT_EQ(Last<LeadershipWon>().term, Term(1));
  EXPECT_FALSE(lone_.machine().was_handed_over());
  ExpectNote("candidate in term 1");
  ExpectNote("leader of term 1");
}

TEST_F(ConsensusReportingTest, ReportsANewLeaderOnce) {
  Follow();
  lone_.Receive(2, Append{.term = Term(1)});
  EXPECT_EQ(Count<LeaderFollowed>(), 1);
  EXPECT_EQ(Last<LeaderFollowed>().leader, IdOf(2));
  ExpectNote("00000002 leads term 1");
}

TEST_F(ConsensusReportingTest, ReportsASilentLeaderOnce) {
  Follow();
  lone_.Pass(absl::Seconds(1));
  lone_.PassToDeadline();
  EXPECT_EQ(Count<LeaderLost>(), 1);
  EXPECT_EQ(Last<LeaderLost>().leader, IdOf(2));
  EXPECT_EQ(Last<LeaderLost>().silent, absl::Seconds(1));
}

TEST_F(ConsensusReportingTest, ReportsALeaderWhoseProcessHasEnded) {
  Follow();
  lone_.machine().NoteEnded(lone_.now(), IdOf(2));
  EXPECT_EQ(Last<LeaderLost>().leader, IdOf(2));
}

TEST_F(ConsensusReportingTest, ReportsTheSilenceWhenItReplacesACandidate) {
  Follow();
  lone_.Pass(lone_.machine().election_timeout());
  lone_.Receive(3, VoteRequest{.term = Term(2), .is_pre_vote = true});
  EXPECT_EQ(Last<LeaderLost>().leader, IdOf(2));
}

TEST_F(ConsensusReportingTest, APreVoteIsNotAnElection) {
  Follow();
  lone_.PassToDeadline();
  EXPECT_EQ(Count<ElectionStarted>(), 0);
  ExpectNote("would stand in term 2");
  lone_.WinElection({3});
  EXPECT_EQ(Last<ElectionStarted>().reason, ElectionStarted::Reason::kNoLeader);
}

TEST_F(ConsensusReportingTest, ExplainsWhyItRefusesAVote) {
  Follow();
  lone_.Receive(3, VoteRequest{.term = Term(2), .is_pre_vote = true});
  ExpectNote("would stand in term 2 -> refuse, a leader is heard");
  lone_.Receive(3, VoteRequest{.term = Term(2)});
  ExpectNote("stands in term 2 -> refuse, a leader is heard");
}

TEST_F(ConsensusReportingTest, ASuccessorKnowsThatItWasAsked) {
  Follow();
  lone_.Receive(2, TimeoutNow{Term(1)});
  EXPECT_EQ(Last<ElectionStarted>().reason, ElectionStarted::Reason::kHandover);
  ExpectNote("asked to take over");
  lone_.SaveAll();
  lone_.Receive(3, VoteReply{.term = Term(2), .granted = true});
  ASSERT_TRUE(lone_.machine().was_handed_over());
  EXPECT_EQ(lone_.machine().last_handover(), Term(2));
  EXPECT_EQ(lone_.machine().previous_term(), Term(1));
}

TEST_F(ConsensusReportingTest, AVoterKnowsThatATermBeganByAHandover) {
  Follow();
  lone_.Receive(3, VoteRequest{.term = Term(2), .is_transfer = true});
  EXPECT_EQ(lone_.machine().last_handover(), Term(2));
}

TEST_F(ConsensusReportingTest, NamesTheMemberThatBroughtAHigherTerm) {
  const ConsensusMessage messages[] = {
      Append{.term = Term(2)}, AppendReply{.term = Term(2)},
      VoteRequest{.term = Term(2), .is_transfer = true},
      VoteReply{.term = Term(2)}};
  for (const ConsensusMessage& message : messages) {
    SCOPED_TRACE(message.index());
    StartOver();
    Lead();
    lone_.Receive(3, message);
    ExpectStepDown(Reason::kHigherTerm, IdOf(3));
  }
  ExpectNote("00000003 is in term 2");
}

TEST_F(ConsensusReportingTest, ReportsTheLossOfTheQuorum) {
  Lead();
  lone_.Pass(absl::Seconds(1));
  ExpectStepDown(Reason::kNoQuorum, NodeId());
  ExpectNote("no quorum for 250ms");
}

TEST_F(ConsensusReportingTest, ReportsADiskThatHangs) {
  Lead();
  for (int beat = 0; beat < 50 && lone_.machine().leads(); ++beat) {
    lone_.Propose("never saved");
    lone_.Flush();
    lone_.AcknowledgeAll({2, 3});
    lone_.Pass(absl::Milliseconds(50));
  }
  ExpectStepDown(Reason::kDiskHangs, NodeId());
  ExpectNote("its disk hangs");
}

TEST_F(ConsensusReportingTest, TheTermOfItsSuccessorIsAHandover) {
  Lead();
  lone_.TransferTo(3);
  ExpectNote("until 00000003 leads");
  lone_.Receive(3, AppendReply{.term = Term(2)});
  ExpectStepDown(Reason::kHandedOver, IdOf(3));
}

TEST_F(ConsensusReportingTest, AFailedHandoverIsNoLossOfLeadership) {
  Lead();
  lone_.TransferTo(3);
  for (int beat = 0; beat < 5; ++beat) {
    lone_.Pass(absl::Milliseconds(50));
    Commit();
  }
  EXPECT_EQ(Count<LeadershipLost>(), 0);
  ExpectNote("00000003 has not taken over");
}

TEST_F(ConsensusReportingTest, ALeaderReportsEachStepOfItsRemoval) {
  Lead();
  lone_.machine().ChangeVoters(lone_.now(), VotersOf({3}));
  EXPECT_EQ(Last<VotersChanged>().outgoing, IdsOf(VotersOf({1, 2, 3})));
  ExpectNote("change of voters");
  Commit();
  EXPECT_EQ(Last<VotersChanged>().voters, IdsOf(VotersOf({3})));
  EXPECT_TRUE(Last<VotersChanged>().outgoing.empty());
  ExpectNote("voters are");
  Commit();
  ExpectStepDown(Reason::kNoVoter, IdOf(3));
  ExpectNote("hand over to 00000003");
  EXPECT_EQ(lone_.machine().last_handover(), Term(2));
}

TEST_F(ConsensusReportingTest, AFollowerReportsAChangeAndItsRollback) {
  Follow();
  lone_.Receive(
      2,
      Append{.term = Term(1),
             .entries = {CommandEntry(1, "a"),
                         ConfigurationEntry(1, Joint({1, 2, 4}, {1, 2, 3}))}});
  EXPECT_EQ(Last<VotersChanged>().voters, IdsOf(VotersOf({1, 2, 4})));
  ExpectNote("voters are");
  lone_.Receive(
      3, Append{.term = Term(2),
                .entries = {CommandEntry(1, "a"), CommandEntry(2, "b")}});
  EXPECT_EQ(Last<VotersChanged>().voters, IdsOf(VotersOf({1, 2, 3})));
  ExpectNote("entries from 2 contradict term 2");
}

TEST_F(ConsensusReportingTest, ReportsTheVotersOfAnInstalledSnapshot) {
  Follow();
  lone_.Receive(2, SnapshotChunk{.term = Term(1),
                                 .index = LogIndex(9),
                                 .index_term = Term(1),
                                 .configuration = Voting({2}),
                                 .total = 5,
                                 .bytes = "table"});
  lone_.Apply();
  EXPECT_EQ(Last<VotersChanged>().voters, IdsOf(VotersOf({2})));
  ExpectNote("snapshot up to 9 arrived, 5 bytes");
}

TEST_F(ConsensusReportingTest, ExplainsTheTransferOfASnapshot) {
  lone_.Lead({1, 2, 3});
  lone_.AcknowledgeAll({2});
  lone_.Apply();
  lone_.Receive(3, AppendReply{.term = Term(1)});
  ExpectNote("00000003 is too far behind");
  lone_.StoreSnapshot("table");
  ExpectNote("snapshot up to 2, 5 bytes");
  lone_.Flush();
  lone_.Receive(
      3, SnapshotReply{.term = Term(1), .index = LogIndex(2), .received = 5});
  ExpectNote("00000003 has the snapshot up to 2");
}

}  // namespace
}  // namespace cachalot
