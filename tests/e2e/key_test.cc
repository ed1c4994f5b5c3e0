// Agents with a key, and those that have another one, or none.

#include <signal.h>
#include <sys/stat.h>

#include <fstream>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "io/secure/key_ring.h"
#include "tools/base/child_process.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {
namespace {

constexpr absl::Duration LongWait() { return absl::Seconds(30); }

void WriteKeys(const std::string& path, const std::string& keys) {
  std::ofstream(path) << keys;
  ASSERT_EQ(chmod(path.c_str(), 0600), 0);
}

std::string KeyFile(const std::string& name, const std::string& keys) {
  std::string path = absl::StrCat(testing::TempDir(), "/", name);
  WriteKeys(path, keys);
  return path;
}

// Whether it prints a line with `text` in time.
bool Prints(ChildProcess& agent, const std::string& text) {
  const absl::Time deadline = absl::Now() + LongWait();
  while (const std::optional<std::string> line = agent.ReadLine(deadline)) {
    if (absl::StrContains(*line, text)) return true;
  }
  return false;
}

// `near`: an agent beside whose local socket it has its own.
ChildProcess StartAgent(const AgentCluster& near, const std::string& bind,
                        const std::vector<std::string>& flags) {
  std::vector<std::string> arguments = {FindCachalot().value(),
                                        "agent",
                                        "--bind",
                                        bind,
                                        "--join",
                                        near.AddressOf(0),
                                        "--state-dir=",
                                        "--socket",
                                        near.SocketOf(0) + "2"};
  arguments.insert(arguments.end(), flags.begin(), flags.end());
  return ChildProcess::Start(std::move(arguments)).value();
}

TEST(KeyTest, OnlyAgentsWithTheKeyAreMembers) {
  const std::string key = KeyFile("key", KeyRing::MakeKey());
  AgentCluster cluster = AgentCluster::Create({}).value();
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(cluster.Start(i, {"--key-file", key}).ok());
  }
  ASSERT_TRUE(cluster.AwaitVoters(0, LongWait()).ok());
  const auto join = [&cluster](const std::vector<std::string>& flags) {
    return StartAgent(cluster, "127.0.0.1:0", flags);
  };
  const std::string other = KeyFile("other", KeyRing::MakeKey());
  for (const std::vector<std::string>& flags :
       {std::vector<std::string>{}, {"--key-file", other}}) {
    ChildProcess stranger = join(flags);
    EXPECT_TRUE(Prints(stranger, "key_refused"));
  }
  EXPECT_EQ(cluster.Ask(0, {"members"}).body["members"].size(), 3u);
  EXPECT_GT(cluster.Ask(0, {"status"}).body["dropped"].value("without_key", 0),
            0);
  ChildProcess member = join({"--key-file", key});
  EXPECT_TRUE(Prints(member, "session_opened"));
}

TEST(KeyTest, AKeyIsExchangedWhileTheClusterRuns) {
  const std::string old_key = KeyRing::MakeKey() + "\n";
  const std::string new_key = KeyRing::MakeKey() + "\n";
  const std::string file = KeyFile("ring", old_key);
  AgentCluster cluster = AgentCluster::Create({}).value();
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(cluster.Start(i, {"--key-file", file}).ok());
  }
  ASSERT_TRUE(cluster.AwaitVoters(0, LongWait()).ok());
  ASSERT_TRUE(cluster.Ask(0, {"try", "k", "--ttl", "1h"}).exit_status.ok());
  for (const std::string& keys :
       {old_key + new_key, new_key + old_key, new_key}) {
    WriteKeys(file, keys);
    for (int i = 0; i < 3; ++i) {
      cluster.ProcessOf(i).Signal(SIGHUP);
      EXPECT_TRUE(Prints(cluster.ProcessOf(i), "keys_read")) << i;
    }
  }
  // What cannot be used changes nothing.
  WriteKeys(file, "no key");
  cluster.ProcessOf(0).Signal(SIGHUP);
  EXPECT_TRUE(Prints(cluster.ProcessOf(0), "keys_unreadable"));
  // One that knows the new key alone.
  cluster.Kill(1);
  ASSERT_TRUE(cluster.Start(1, {"--key-file", KeyFile("new", new_key)}).ok());
  EXPECT_TRUE(Eventually("it knows the lock", LongWait(), [&] {
                return cluster.Ask(1, {"locks"}).body["locks"].size() == 1;
              }).ok());
}

TEST(KeyTest, WithoutAKeyAnAgentStaysOnItsMachine) {
  const AgentCluster cluster = AgentCluster::Create({.size = 1}).value();
  const CommandResult refused =
      StartAgent(cluster, ":0", {}).Finish(absl::Now() + LongWait());
  EXPECT_EQ(refused.exit_status.value, 2);
  EXPECT_TRUE(absl::StrContains(refused.output, "--insecure"))
      << refused.output;
  ChildProcess insecure = StartAgent(cluster, ":0", {"--insecure"});
  EXPECT_TRUE(Prints(insecure, "started"));
}

}  // namespace
}  // namespace cachalot::tools
