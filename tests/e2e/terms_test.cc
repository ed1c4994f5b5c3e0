// Several keys, values, delays, watches, elections and cron at the command
// line.

#include <signal.h>

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/e2e/with_agents.h"
#include "tools/base/child_process.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {
namespace {

using testing::HasSubstr;
using testing::StartsWith;
using Words = std::vector<std::string>;

absl::Time Soon() { return absl::Now() + absl::Seconds(30); }

// The next line that begins so.
std::string Line(ChildProcess& process, const char* begin = "") {
  const absl::Time deadline = Soon();
  while (const auto line = process.ReadLine(deadline)) {
    if (absl::StartsWith(*line, begin)) return *line;
  }
  ADD_FAILURE() << "no line begins with " << begin;
  return "";
}

class TermsTest : public WithAgents<3> {
 protected:
  // In words, not in JSON.
  static ChildProcess Begin(int agent, Words words) {
    words.insert(words.begin() + 1, {"--agent", cluster_->SocketOf(agent)});
    words.insert(words.begin(), FindCachalot().value());
    return ChildProcess::Start(words).value();
  }
  static std::string Output(int agent, const Words& words, int code = 0) {
    const CommandResult result = Begin(agent, words).Finish(Soon());
    EXPECT_EQ(result.exit_status.value, code) << result.output;
    return result.output;
  }
  static std::string Take(int agent, const Words& words) {
    return cluster_->Ask(agent, words).body.at("token");
  }
};

TEST_F(TermsTest, WhyFollowsWhoWaitsForWhat) {
  ChildProcess watch = Begin(2, {"watch", "--prefix", "w/", "--count=3"});
  EXPECT_EQ(Line(watch), "watching");
  const std::string token = Take(0, {"try", "w/b", "--owner=ann"});
  ChildProcess both =
      Begin(1, {"run", "w/a", "--also-shared=w/b", "--", "true"});
  EXPECT_EQ(watch.Finish(Soon()).output,
            "granted w/b: n1 for ann (exclusive), token " + token +
                "\nwanted w/a: n2 (exclusive)\nwanted w/b: n2 (shared)\n");
  const std::string why = Output(2, {"why", "w/a"});
  EXPECT_THAT(why, HasSubstr("w/a\n"
                             "  no holder\n"
                             "  waiter 1: n2 (exclusive)\n"
                             "    also waiting for w/b\n"));
  EXPECT_THAT(why, HasSubstr("w/b\n  held by n1 for ann"));
  EXPECT_EQ(
      cluster_->Ask(2, {"why", "w/a"}).body["locks"][1]["holders"][0]["token"],
      token);
  EXPECT_THAT(Output(2, {"try", "w/a"}, 1),
              HasSubstr("reserved for an earlier request"));
  EXPECT_EQ(cluster_->Ask(2, {"locks", "--holder=ann"}).body["locks"].size(),
            1u);
  Output(0, {"release", "w/b", "--token", token});
  EXPECT_TRUE(both.Finish(Soon()).exit_status.ok());
}

TEST_F(TermsTest, AValueIsWrittenUnderTheTokenAndGoesToTheHeir) {
  const std::string token = Take(0, {"try", "v"});
  Output(0, {"value", "v", "--set=a b", "--stay", "--token", token});
  Output(1, {"verify", "v", "--token", token});
  EXPECT_THAT(
      Output(0,
             {"value", "v", "--token", token, "--set", std::string(5000, 'x')},
             2),
      HasSubstr("the limit is 4096"));
  ChildProcess watch = Begin(2, {"watch", "v"});
  Line(watch);
  ChildProcess heir = Begin(1, {"run", "v", "--owner=heir", "--", "sh", "-c",
                                "$0 value v; echo .", FindCachalot().value()});
  Line(watch, "wanted");
  EXPECT_THAT(Output(0, {"release", "v", "--token", token, "--to=heir"}),
              StartsWith("handed over v"));
  EXPECT_EQ(heir.Finish(Soon()).output, "a b.\n");
  EXPECT_EQ(cluster_->Ask(1, {"verify", "v", "--token", token}).body["outcome"],
            "not-held");
  EXPECT_EQ(cluster_->Ask(0, {"value", "v", "--set=late", "--token", token})
                .body["outcome"],
            "not-held");
  EXPECT_THAT(Output(2, {"locks", "--unheld", "--prefix=v"}),
              HasSubstr("stays"));
  EXPECT_GE(cluster_->Ask(2, {"status"}).body["limits"]["value_bytes"]["used"],
            3);
}

TEST_F(TermsTest, TheLockOfACommandThatIsKilledIsDelayed) {
  Output(0, {"run", "d", "--delay=1m", "--", "true"});
  ChildProcess watch = Begin(2, {"watch", "d"});
  Line(watch);
  Output(1, {"run", "d", "--delay=1m", "--", "sh", "-c", "kill -9 $$"}, 137);
  Line(watch, "lost d");
  EXPECT_THAT(Output(2, {"try", "d"}, 1), HasSubstr("its delay lasts"));
}

TEST_F(TermsTest, TheNextCandidateLeadsWhenTheLeaderDies) {
  ChildProcess observer = Begin(2, {"elect", "e"});
  EXPECT_EQ(Line(observer), "no leader");
  ChildProcess first = Begin(0, {"elect", "e", "--", "sleep", "600"});
  EXPECT_THAT(Line(observer), StartsWith("n1 is the leader"));
  ChildProcess second =
      Begin(1, {"elect", "e", "--value=[::1]", "--", "sleep", "600"});
  first.Kill();
  std::string line = Line(observer, "n2 is the leader");
  if (!absl::EndsWith(line, "]")) line = Line(observer);
  EXPECT_THAT(line, testing::EndsWith(": [::1]"));
}

TEST_F(TermsTest, CronThatIsToEndDoesSoAlsoIfItsLockIsLostMeanwhile) {
  ChildProcess cron = Begin(
      0, {"cron", "t", "@every 10ms", "--grace=100ms", "--", "sh", "-c",
          "trap 'echo told' TERM USR1; echo ran; while :; do sleep 0.1; done"});
  Line(cron, "ran");
  for (const int signal : {SIGUSR1, SIGTERM}) {
    cron.Signal(signal);
    Line(cron, "told");
  }
  Output(1, {"release", "cron/t", "--force", "--reason=test"});
  EXPECT_EQ(cron.Finish(Soon()).exit_status.value, 76);
}

TEST_F(TermsTest, CronMovesOnWhenAnAgentIsStoppedAndComesBack) {
  EXPECT_THAT(Output(0, {"cron", "c", "daily", "--", "true"}, 2),
              HasSubstr("must have five fields"));
  Output(0, {"cron", "c", "@every 10ms", "--", "/no/such/command"}, 127);
  const Words cron = {"cron", "c",  "@every 1s", "--ttl=2s",
                      "--",   "sh", "-c",        "echo ran $CACHALOT_TICK"};
  ChildProcess first = Begin(0, cron);
  const std::string before = Line(first, "ran");
  ChildProcess second = Begin(1, cron);
  cluster_->ProcessOf(0).Signal(SIGSTOP);
  const std::string meanwhile = Line(second, "ran");
  cluster_->ProcessOf(0).Signal(SIGCONT);
  EXPECT_LT(before, meanwhile);
  second.Signal(SIGTERM);
  EXPECT_EQ(second.Finish(Soon()).exit_status.value, 128 + SIGTERM);
  std::string after = before;
  while (!after.empty() && after < meanwhile) after = Line(first, "ran");
  EXPECT_GT(after, meanwhile);
}

}  // namespace
}  // namespace cachalot::tools
