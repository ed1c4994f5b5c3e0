#include "engine/core/voter_survey.h"

#include <vector>

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class VoterSurveyTest : public PartTest {
 protected:
  void Tick() {
    survey_.Fire(core_);
    Pass(absl::Seconds(1));
    survey_.Fire(core_);
  }
  // The round trip to a quorum after the leader has answered so late.
  int64_t Measure(int milliseconds) {
    Tick();
    pings_ = TakeSent<Ping>();
    Pass(absl::Milliseconds(milliseconds));
    // The datagram and the stream.
    survey_.OnAck(core_, kOther, {pings_.at(0).probe});
    survey_.OnAck(core_, kOther, {pings_.at(1).probe});
    return absl::ToInt64Milliseconds(survey_.FindQuorumTrip(core_));
  }

  VoterSurvey survey_;
  std::vector<Ping> pings_;
};

TEST_F(VoterSurveyTest, IgnoresTwoSlowAnswersAndFollowsTheThird) {
  Follow({1, 2, 3});
  for (int round = 0; round < 9; ++round) EXPECT_EQ(Measure(10), 10);
  EXPECT_EQ(Measure(300), 10);
  EXPECT_EQ(Measure(10), 10);
  EXPECT_EQ(Measure(300), 10);
  EXPECT_EQ(pings_[1].leader_trip, absl::Milliseconds(10));
  EXPECT_EQ(Measure(300), 300);
  EXPECT_EQ(pings_[1].leader_trip, absl::Milliseconds(300));
  EXPECT_EQ(pings_[1].quorum_trip, absl::Milliseconds(10));
  EXPECT_EQ(core_.consensus.election_timeout(), absl::Milliseconds(600));
  for (int round = 0; round < 4; ++round) Tick();
  EXPECT_EQ(survey_.FindQuorumTrip(core_), absl::ZeroDuration());
}

TEST_F(VoterSurveyTest, AnswersThatAPartitionHeldBackCountAsOne) {
  Follow({1, 2, 3});
  Measure(10);
  for (int round = 0; round < 4; ++round) Tick();
  Pass(absl::Milliseconds(20));
  for (const Ping& ping : TakeSent<Ping>())
    survey_.OnAck(core_, kOther, {ping.probe});
  EXPECT_EQ(survey_.FindQuorumTrip(core_), absl::Milliseconds(10));
}

TEST_F(VoterSurveyTest, AVoterPingsTheLeaderTwiceAndAlsoWithoutALeader) {
  Follow({1, 2, 3});
  Tick();
  EXPECT_EQ(TakeReceivers<Ping>(), "2 2 3");
  LoseLeader();
  Tick();
  EXPECT_EQ(TakeReceivers<Ping>(), "2 3");
}

TEST_F(VoterSurveyTest, ALearnerPingsATenthAsOftenAndOnlyWithALeader) {
  Follow({2, 3, 4});
  for (int tick = 0; tick <= 20; ++tick) {
    Tick();
    EXPECT_EQ(TakeReceivers<Ping>(), tick % 10 == 0 ? "2 3 4" : "");
  }
  LoseLeader();
  Tick();
  EXPECT_EQ(survey_.NextDeadline(), kNever);
}

TEST_F(VoterSurveyTest, ASoleVoterHasNothingToMeasure) {
  Lead();
  Tick();
  EXPECT_EQ(survey_.NextDeadline(), kNever);
  EXPECT_EQ(survey_.FindQuorumTrip(core_), absl::ZeroDuration());
}

}  // namespace
}  // namespace cachalot
