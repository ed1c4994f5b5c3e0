#include "engine/lifecycle/metadata.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class MetadataTest : public PartTest {
 protected:
  Metadata metadata_{core_};
};

TEST_F(MetadataTest, SavesTheClusterAndTheIdentityOnce) {
  core_.options.memory.emplace();
  Lead();
  metadata_.NoteMemory(core_, /*founders=*/0);
  EXPECT_FALSE(metadata_.is_saved());
  StateChange first;
  metadata_.AddTo(core_, first);
  EXPECT_EQ(first.memory.value().cluster, kCluster);
  EXPECT_EQ(first.identity.value().node, kSelf);
  metadata_.NoteMemory(core_, /*founders=*/0);
  StateChange second;
  metadata_.AddTo(core_, second);
  EXPECT_FALSE(second.memory.has_value() || second.identity.has_value());
}

TEST_F(MetadataTest, TheTokenFloorNeverFalls) {
  metadata_.RaiseTokens(FencingToken(100));
  metadata_.RaiseTokens(FencingToken(50));
  EXPECT_EQ(metadata_.TokenFloor(), FencingToken(100));
}

}  // namespace
}  // namespace cachalot
