#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "tests/engine/node/durable_cluster_test.h"

namespace cachalot {
namespace {

// What may end a cluster with stored values, and what may not.
class ContinuityTest : public DurableClusterTest {
 protected:
  using Disks = std::map<int, SavedState>;

  ClusterId ClusterOf(int node) {
    return cluster_.node(node).identity().cluster;
  }
  Disks CopyDisks(const std::vector<int>& nodes) {
    Disks disks;
    for (const int node : nodes) disks[node] = cluster_.DiskOf(node);
    return disks;
  }
  void Lose(const std::vector<int>& nodes) {
    cluster_.Run(absl::Seconds(1));
    for (const int node : nodes) cluster_.Kill(node);
    cluster_.Run(absl::Seconds(12));
  }
  // These nodes reach only each other. An empty side heals the network.
  void Isolate(const std::set<int>& side) {
    cluster_.filter = [side](int from, const Address& to, const std::string&) {
      return side.contains(from) == side.contains(to.ip[15]);
    };
  }
};

TEST_F(ContinuityTest, TokensRiseAfterAStartWithoutTheDirectories) {
  StartMembers(3);
  Lose({1, 2, 3});
  const Disks disks = CopyDisks({1, 2, 3});
  StartMembers(3);
  const FencingToken before = Take(1, "k").token;
  Lose({1, 2, 3});
  for (const auto& [node, disk] : disks) StartWith(node, disk);
  EXPECT_GT(Take(1, "k").token, before);
}

TEST_F(ContinuityTest, TokensRiseAfterOneMemberHasRunAlone) {
  StartMembers(3);
  Lose({1});
  const SavedState disk = cluster_.DiskOf(1);
  Isolate({1});
  StartEmpty(1);
  const FencingToken before = Take(1, "k").token;
  Lose({1});
  Isolate({});
  StartWith(1, disk);
  EXPECT_GT(Take(1, "k").token, before);
}

}  // namespace
}  // namespace cachalot
