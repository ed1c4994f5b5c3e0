#include "engine/lifecycle/successor_claims.h"

#include <cstdint>

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class SuccessorClaimsTest : public PartTest {
 protected:
  using enum SuccessorClaims::Verdict;

  SuccessorClaimsTest() { Join(); }

  // Of a cluster that was recovered from the directory of this member.
  static PushPull Claim(int member) {
    return {.predecessors = {{kCluster, Id(member)}}};
  }
  SuccessorClaims::Verdict Hear(const PushPull& list, NodeId to = kSelf) {
    return SuccessorClaims::Hear(core_, metadata_, admission_,
                                 {.cluster = sender_,
                                  .from = Id(9),
                                  .to = to,
                                  .from_address = At(9),
                                  .message = list},
                                 origin_);
  }

  ClusterId sender_ = kForeign;
  Origin origin_ = StreamFrom(9);
  Metadata metadata_{core_};
  Admission admission_{core_.options, now()};
};

TEST_F(SuccessorClaimsTest, AClaimMustAnswerToTheIdOfAMemberOnAStream) {
  EXPECT_EQ(Hear(Claim(2), NodeId()), kUndecided);
  EXPECT_FALSE(TakeSent<PushPull>().at(0).is_reply);
  EXPECT_EQ(Hear(Claim(2)), kReplaced);
  origin_.on_stream = false;
  EXPECT_EQ(Hear(Claim(2)), kUnrelated);
  origin_.on_stream = true;
  core_.phase = Phase::kLeaving;
  EXPECT_EQ(Hear(Claim(2)), kUnrelated);
}

TEST_F(SuccessorClaimsTest, ASuccessorAnswersTheQuestionsOfItsPredecessor) {
  core_.options.on_split = OnSplit::kAlarm;
  core_.AddPredecessor({kForeign});
  Hear({});
  const PushPull answer = TakeSent<PushPull>().at(0);
  EXPECT_TRUE(answer.is_reply && answer.is_protected);
  Hear({.is_reply = true});
  EXPECT_EQ(TakeReceivers<PushPull>(), "");
}

TEST_F(SuccessorClaimsTest, RemembersTheLatestClustersThatCameFromItsClone) {
  for (uint64_t n = 10; n < 30; ++n) {
    sender_ = {n, n};
    EXPECT_EQ(Hear(Claim(1)), kUnrelated);
  }
  EXPECT_EQ(metadata_.memory().past.size(), Memory::kPastMax);
  EXPECT_EQ(Hear(Claim(2)), kUnrelated);
}

TEST_F(SuccessorClaimsTest, ARefutationAddsNoSecondRecordOfAPastCluster) {
  metadata_.mutable_memory().NoteId(kForeign, Id(11));
  Hear(Claim(1));
  EXPECT_EQ(metadata_.memory().past.size(), 1);
}

TEST_F(SuccessorClaimsTest, SendsTheLiveMembersToTheSuccessor) {
  Meet({2, 4});
  HearOf(Fact(3, MemberState::kFailed));
  SuccessorClaims::TellMembers(core_, kForeign, At(9));
  EXPECT_EQ(TakeReceivers<ClusterMet>(), "2 4");
}

}  // namespace
}  // namespace cachalot
