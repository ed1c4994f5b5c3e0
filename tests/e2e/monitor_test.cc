#include <signal.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tools/base/child_process.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {
namespace {

using testing::AllOf;
using testing::HasSubstr;

constexpr absl::Duration Patience() { return absl::Seconds(30); }

// What a program that knows nothing of us gets, its status code last.
std::string Fetch(const std::string& port, const std::string& page) {
  const auto result =
      RunCommand({"/usr/bin/env", "python3", "-c",
                  "import sys, urllib.request, urllib.error\n"
                  "try:\n"
                  "  answer = urllib.request.urlopen(sys.argv[1], timeout=20)\n"
                  "except urllib.error.HTTPError as error:\n"
                  "  answer = error\n"
                  "print(answer.read().decode(), answer.status)",
                  absl::StrCat("http://127.0.0.1:", port, page)},
                 absl::Now() + Patience());
  return result.ok() ? result->output : result.status().ToString();
}

// The monitor asks the agent again after half a second.
void ExpectSoon(const std::string& port, const std::string& page,
                const std::string& answer) {
  const absl::Status status = Eventually(page, Patience(), [&] {
    return absl::StrContains(Fetch(port, page), answer);
  });
  EXPECT_TRUE(status.ok()) << status << Fetch(port, page);
}

TEST(MonitorTest, TellsWhetherTheAgentIsWell) {
  AgentCluster cluster = AgentCluster::Create({.size = 1}).value();
  ChildProcess monitor =
      ChildProcess::Start({FindCachalot().value(), "monitor", "--http",
                           "127.0.0.1:0", "--agent", cluster.SocketOf(0)})
          .value();
  // "answers at port N: ...": also before there is an agent.
  const std::string line =
      monitor.ReadLine(absl::Now() + Patience()).value_or("");
  const std::vector<std::string> words = absl::StrSplit(line, ' ');
  ASSERT_GT(words.size(), 3u) << line;
  const std::string port = words[3].substr(0, words[3].size() - 1);
  EXPECT_THAT(Fetch(port, "/healthz"),
              AllOf(HasSubstr("no agent"), HasSubstr(" 503")));
  EXPECT_THAT(Fetch(port, "/metrics"),
              AllOf(HasSubstr("cachalot_up 0\n"), HasSubstr(" 200")));

  ASSERT_TRUE(cluster.StartAll().ok());
  ASSERT_TRUE(cluster.AwaitVoters(0, Patience()).ok());
  ExpectSoon(port, "/healthz", " 200");
  ExpectSoon(port, "/readyz", " 200");
  EXPECT_THAT(
      Fetch(port, "/metrics"),
      AllOf(HasSubstr("cachalot_up 1\n"), HasSubstr("cachalot_ready 1\n"),
            HasSubstr("cachalot_is_leader 1\n"),
            HasSubstr("process_resident_memory_bytes ")));
  EXPECT_THAT(Fetch(port, "/else"), HasSubstr(" 404"));

  cluster.ProcessOf(0).Signal(SIGSTOP);
  ExpectSoon(port, "/healthz", " 503");
  cluster.ProcessOf(0).Signal(SIGCONT);
  ExpectSoon(port, "/healthz", " 200");
  monitor.Signal(SIGTERM);
  EXPECT_EQ(monitor.Finish(absl::Now() + Patience()).exit_status.value, 0);
}

}  // namespace
}  // namespace cachalot::tools
