// Two clusters of one name, founded by agents that did not know each other, and
// a third agent that knows both.

#include <stdlib.h>

#include <filesystem>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "nlohmann/json.hpp"
#include "tools/base/child_process.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {
namespace {

using nlohmann::json;

constexpr absl::Duration Patience() { return absl::Seconds(30); }

class SplitTest : public testing::Test {
 protected:
  SplitTest() {
    folder_ = "/tmp/cachalot-split-XXXXXX";
    EXPECT_NE(mkdtemp(folder_.data()), nullptr);
    const std::vector<int> ports = FreePorts(3).value();
    for (const int port : ports) {
      addresses_.push_back(absl::StrCat("127.0.0.1:", port));
    }
  }
  ~SplitTest() override {
    agents_.clear();
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
  }

  std::string SocketOf(size_t agent) const {
    return absl::StrCat(folder_, "/", agent, ".sock");
  }
  // Agents are numbered in the order in which they start.
  void Start(const std::vector<size_t>& join, const std::string& on_split) {
    const size_t agent = agents_.size();
    std::vector<std::string> line = {FindCachalot().value(),
                                     "agent",
                                     "--bind",
                                     addresses_[agent],
                                     "--socket",
                                     SocketOf(agent),
                                     "--state-dir=",
                                     "--on-split",
                                     on_split,
                                     "--birth-delay",
                                     "50ms",
                                     "--session-ttl",
                                     "1s",
                                     "--join"};
    for (const size_t other : join) line.push_back(addresses_[other]);
    agents_.push_back(ChildProcess::Start(std::move(line)).value());
  }
  json Status(size_t agent) const {
    const CommandResult result =
        RunCommand({FindCachalot().value(), "status", "--json", "--agent",
                    SocketOf(agent)},
                   absl::Now() + Patience())
            .value();
    return json::parse(result.output, nullptr, /*allow_exceptions=*/false);
  }
  bool IsReady(size_t agent) const {
    const json status = Status(agent);
    return status.is_object() && status.value("has_session", false);
  }
  void StartBoth(const std::string& on_split) {
    for (const size_t agent : {0u, 1u}) Start({agent}, on_split);
    ASSERT_TRUE(Eventually("two clusters", Patience(), [&] {
                  return IsReady(0) && IsReady(1);
                }).ok());
    Start({0, 1}, on_split);
  }
  std::set<std::string> Clusters() const {
    std::set<std::string> clusters;
    for (const size_t agent : {0u, 1u, 2u}) {
      clusters.insert(Status(agent).value("cluster", ""));
    }
    return clusters;
  }
  bool HasProblem(size_t agent, const std::string& text) const {
    const json status = Status(agent);
    for (const json& problem : status["problems"]) {
      if (absl::StrContains(problem.get<std::string>(), text)) return true;
    }
    return false;
  }

  std::string folder_;
  std::vector<std::string> addresses_;
  std::vector<ChildProcess> agents_;
};

TEST_F(SplitTest, TwoClustersBecomeOne) {
  StartBoth("merge");
  const absl::Status merged = Eventually("one cluster", Patience(), [&] {
    return IsReady(0) && IsReady(1) && IsReady(2) && Clusters().size() == 1;
  });
  EXPECT_TRUE(merged.ok()) << merged;
}

TEST_F(SplitTest, ToldToAlarmTheyStayAndStatusSaysWhatToDo) {
  StartBoth("alarm");
  const absl::Status told = Eventually("a problem", Patience(), [&] {
    return HasProblem(0, "Run `cachalot dissolve`") &&
           HasProblem(1, "Run `cachalot dissolve`");
  });
  EXPECT_TRUE(told.ok()) << told;
  EXPECT_EQ(Clusters().size(), 2u);
}

}  // namespace
}  // namespace cachalot::tools
