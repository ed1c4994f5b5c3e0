#ifndef TESTS_ENGINE_NODE_DURABLE_CLUSTER_TEST_H_
#define TESTS_ENGINE_NODE_DURABLE_CLUSTER_TEST_H_

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "engine/node/node.h"
#include "gtest/gtest.h"
#include "tests/engine/testing/test_cluster.h"

namespace cachalot {

// Members with data directories and correct wall clocks. Node 1 bootstraps.
class DurableClusterTest : public testing::Test {
 protected:
  absl::Time WallTime() const {
    return absl::FromUnixSeconds(1'800'000'000) + cluster_.now();
  }

  void StartWith(int node, SavedState disk) {
    cluster_.Kill(node);
    cluster_.StartWithDisk(node, std::move(disk), [&](NodeOptions& options) {
      options.keeps_log = true;
      options.on_split = on_split_;
      options.token_base =
          static_cast<uint64_t>(absl::ToUnixNanos(WallTime() + wall_error_));
      options.is_own_seed = node == 1;
      if (node != 1) options.seeds = {TestCluster::AddressOf(1)};
      if (edits_.contains(node)) edits_[node](options);
    });
  }
  void StartEmpty(int node) { StartWith(node, {.memory = Memory()}); }
  void Restart(int node) { StartWith(node, cluster_.DiskOf(node)); }
  void StartMembers(int count) {
    for (int node = 1; node <= count; ++node) StartEmpty(node);
    cluster_.Run(absl::Seconds(15));
  }

  // Waits through a quarantine.
  Answer Take(int node, const std::string& key,
              absl::Duration ttl = absl::Seconds(1)) {
    const RequestId request =
        cluster_.Submit(node, Wait(key, absl::Minutes(3), ttl));
    cluster_.RunUntil([&] { return cluster_.AnswerTo(request).has_value(); },
                      absl::Minutes(4));
    Answer answer = cluster_.AnswerTo(request).value_or(Answer());
    EXPECT_EQ(answer.outcome, Outcome::kOk) << answer.text;
    return answer;
  }
  void Store(int node, const std::string& key, const std::string& value) {
    const FencingToken token = Take(node, key).token;
    EXPECT_EQ(
        cluster_.Ask(node, SetValueRequest{key, token, value, true}).outcome,
        Outcome::kOk);
    cluster_.Ask(node, ReleaseRequest{key, token});
  }
  std::string ValueOf(int node, const std::string& key) {
    const std::vector<std::string> values = Take(node, key).values;
    return values.empty() ? "" : values[0];
  }

  TestCluster cluster_;
  std::map<int, std::function<void(NodeOptions&)>> edits_;
  OnSplit on_split_ = OnSplit::kProtect;
  absl::Duration wall_error_;  // of processes that start from now on
};

}  // namespace cachalot

#endif  // TESTS_ENGINE_NODE_DURABLE_CLUSTER_TEST_H_
