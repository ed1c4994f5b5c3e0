#include "engine/core/replica.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

using ReplicaTest = PartTest;

TEST_F(ReplicaTest, ReturnsTheRepliesOfEachEntry) {
  Lead();
  OpenSessionOf(kOther, absl::Seconds(5));
  core_.consensus.Propose(core_.now.slow, "not a command");
  Save();
  const Replica::Applied opened = core_.replica.ApplyNext(core_.consensus);
  ASSERT_EQ(opened.replies.size(), 1);
  EXPECT_EQ(opened.replies[0].session.node, kOther);
  EXPECT_TRUE(core_.replica.ApplyNext(core_.consensus).is_malformed);
  EXPECT_TRUE(core_.consensus.HasAppliedAll());
  EXPECT_EQ(core_.table().session_count(), 1);
}

TEST_F(ReplicaTest, ContinuesWithAnEmptyTableWhenCleared) {
  Lead();
  OpenSessionOf(kOther, absl::Seconds(5));
  Commit();
  core_.replica.Clear(core_.now.slow);
  EXPECT_EQ(core_.table().session_count(), 0);
  EXPECT_EQ(core_.table().applied(), LogIndex());
}

}  // namespace
}  // namespace cachalot
