#include "engine/birth/majority_watch.h"

#include <vector>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

using News = MajorityWatch::News;

constexpr NodeId kSelf = {1, 1};
constexpr NodeId kPeer = {1, 2};
constexpr NodeId kSilent = {1, 3};
constexpr NodeId kLearner = {1, 4};

// One of three voters, which knows no leader.
class MajorityNewsTest : public testing::Test {
 protected:
  News After(absl::Duration time) {
    now_ = now_ + time;
    asked_.clear();
    return watch_.Update(now_, facts_, &asked_);
  }
  bool Watches() {
    After({});
    return watch_.is_watching();
  }

  const absl::Duration patience_ = MajorityWatch::Patience({});
  Configuration configuration_ = {.voters = {{kSelf}, {kPeer}, {kSilent}}};
  MajorityWatch::Facts facts_ = {
      .configuration = configuration_, .self = kSelf, .has_history = true};
  MajorityWatch watch_{ConsensusOptions()};
  SlowInstant now_ = SlowInstant() + absl::Hours(1);
  std::vector<Voter> asked_;
};

TEST_F(MajorityNewsTest, ReportsTheLossAndTheReturnOnceEach) {
  EXPECT_EQ(After({}), News::kNone);
  EXPECT_TRUE(asked_.empty());
  EXPECT_EQ(After(patience_), News::kLost);
  EXPECT_GT(watch_.NextDeadline(), now_);
  EXPECT_EQ(After(patience_), News::kNone);
  watch_.NoteHeard(now_, kPeer);
  EXPECT_EQ(After(patience_ / 2), News::kBack);
  EXPECT_GT(watch_.NextDeadline(), now_);
  EXPECT_EQ(After({}), News::kNone);
}

TEST_F(MajorityNewsTest, ALeaderEndsTheLossAndTheWatch) {
  After({});
  ASSERT_EQ(After(patience_), News::kLost);
  watch_.NoteHeard(now_, kPeer);
  facts_.follows = true;
  EXPECT_EQ(After({}), News::kBack);
  EXPECT_EQ(After({}), News::kNone);
  EXPECT_FALSE(watch_.is_watching());
  EXPECT_FALSE(watch_.Answers(now_, kPeer));
  EXPECT_EQ(watch_.NextDeadline(), SlowInstant::Never());
}

TEST_F(MajorityNewsTest, ANodeWithoutHistoryOrKnownVotersDoesNotWatch) {
  facts_.follows = true;
  After({});
  facts_.follows = false;
  facts_.has_history = false;
  EXPECT_FALSE(Watches());
  facts_.has_history = true;
  configuration_.voters.clear();
  EXPECT_FALSE(Watches());
}

TEST_F(MajorityNewsTest, ANonVoterWatchesOnlyWhileItReceivesTheLog) {
  facts_.self = kLearner;
  EXPECT_FALSE(Watches());
  facts_.follows = true;
  After({});
  facts_.follows = false;
  EXPECT_TRUE(Watches());
  facts_.is_served = true;
  EXPECT_EQ(After(patience_), News::kNone);
  facts_.is_served = false;
  EXPECT_FALSE(Watches());
}

}  // namespace
}  // namespace cachalot
