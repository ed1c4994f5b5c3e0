// `cachalot agent --config FILE`, without starting an agent.

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/purity/source_tree.h"
#include "tools/base/child_process.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class ConfigFileTest : public testing::Test {
 protected:
  ~ConfigFileTest() override { remove(path_.c_str()); }

  CommandResult Print(const std::string& file,
                      std::vector<std::string> more = {}) {
    std::ofstream(path_) << file;
    std::vector<std::string> line = {FindCachalot().value(), "agent",
                                     "--config", path_, "--print-config"};
    line.insert(line.end(), more.begin(), more.end());
    return RunCommand(std::move(line), absl::Now() + absl::Seconds(30)).value();
  }

  const std::string path_ =
      absl::StrCat(testing::TempDir(), "/config-", getpid(), ".toml");
};

// What stands between the first `begin` and the next "```".
std::string Block(const std::string& page, const std::string& begin) {
  const size_t at = page.find(begin) + begin.size();
  return page.substr(at, page.find("```", at) - at);
}

TEST_F(ConfigFileTest, DoesWhatThePageSays) {
  const std::string page =
      purity::SourceTree::Find().Read("tools/docs/configuration.md");
  const std::string console = Block(page, "```console\n");
  const CommandResult result =
      Print(Block(page, "```toml\n"), {"--name", "lock1"});
  EXPECT_EQ(result.exit_status.value, 0);
  const size_t first = console.find('\n') + 1;
  EXPECT_THAT(absl::StrReplaceAll(result.output,
                                  {{path_, "/etc/cachalot/cachalot.toml"}}),
              StartsWith(console.substr(first, console.find("...") - first)));
}

TEST_F(ConfigFileTest, TheDefaultsCanBeWrittenIntoAFile) {
  const std::string printed = Print("bind = 'a:1'\nvoters = 3\n").output;
  EXPECT_THAT(printed, AllOf(HasSubstr("\n# session-ttl = '10s'\n"),
                             Not(HasSubstr("# voters"))));
  const CommandResult again = Print(
      absl::StrReplaceAll(printed, {{"\n# By default:", ""}, {"\n# ", "\n"}}));
  EXPECT_EQ(again.exit_status.value, 0) << again.output;
  EXPECT_THAT(again.output, HasSubstr("\nsession-ttl = '10s'  # "));
}

TEST_F(ConfigFileTest, TheCommandLineCounts) {
  EXPECT_THAT(Print("bind = 'a:1'\nvoters = 3\n", {"--voters", "5"}).output,
              AllOf(HasSubstr("bind = 'a:1'"),
                    HasSubstr("voters = '5'  # the command line")));
}

TEST_F(ConfigFileTest, TheEnvironmentSwitchesOffWhatTheFileSwitchesOn) {
  setenv("CACHALOT_INSECURE", "false", 1);
  EXPECT_THAT(Print("bind = 'a:1'\ninsecure = true\n").output,
              HasSubstr("insecure = false  # $CACHALOT_INSECURE"));
  unsetenv("CACHALOT_INSECURE");
  EXPECT_THAT(Print("bind = 'a:1'\ninsecure = []\n").output,
              HasSubstr("insecure must be"));
}

TEST_F(ConfigFileTest, TheEnvironmentCountsBeforeTheFile) {
  setenv("CACHALOT_VOTERS", "5", 1);
  setenv("CACHALOT_FOUNDERS", "a,b", 1);
  setenv("CACHALOT_NAME", "", 1);
  const CommandResult result =
      Print("bind = 'a:1'\nvoters = 3\nname = 'a'\nfsync = 'none'\n",
            {"--fsync", "always"});
  EXPECT_EQ(result.output.substr(0, result.output.find("\n# By default")),
            absl::StrCat("bind = 'a:1'  # ", path_,
                         ":1\n"
                         "name = 'a'  # ",
                         path_,
                         ":3\n"
                         "founders = ['a', 'b']  # $CACHALOT_FOUNDERS\n"
                         "fsync = 'always'  # the command line\n"
                         "voters = '5'  # $CACHALOT_VOTERS\n"));
  unsetenv("CACHALOT_VOTERS");
  unsetenv("CACHALOT_FOUNDERS");
  unsetenv("CACHALOT_NAME");
}

// As with --state-dir=: in a container a directory that nobody named would be a
// new one at each start.
TEST_F(ConfigFileTest, NothingIsAStateDirectory) {
  setenv("CACHALOT_STATE_DIR", "", 1);
  EXPECT_THAT(Print("bind = 'a:1'\n").output,
              HasSubstr("state-dir = ''  # $CACHALOT_STATE_DIR"));
  unsetenv("CACHALOT_STATE_DIR");
}

TEST_F(ConfigFileTest, TheEnvironmentSuffices) {
  setenv("CACHALOT_CONFIG", path_.c_str(), 1);
  std::ofstream(path_) << "bind = 'a:1'\n";
  const auto print = [] {
    return RunCommand({FindCachalot().value(), "agent", "--print-config"},
                      absl::Now() + absl::Seconds(30))
        .value();
  };
  EXPECT_THAT(print().output, HasSubstr("bind = 'a:1'"));
  for (const auto& [name, value, message] :
       {std::tuple("CACHALOT_VOTERS", "many", "CACHALOT_VOTERS: "),
        std::tuple(
            "CACHALOT_BOOTSTRAP", "true",
            "CACHALOT_BOOTSTRAP: bootstrap applies to a single start")}) {
    setenv(name, value, 1);
    EXPECT_EQ(print().exit_status.value, 2);
    EXPECT_THAT(print().output, HasSubstr(message));
    unsetenv(name);
  }
  unsetenv("CACHALOT_CONFIG");
}

// They are an agent's, and may be set for all that runs in its container.
TEST_F(ConfigFileTest, OtherCommandsDoNotReadIt) {
  setenv("CACHALOT_CONFIG", "/no/such.toml", 1);
  setenv("CACHALOT_VOTERS", "seventeen", 1);
  for (const std::vector<std::string>& line :
       {std::vector<std::string>{"status", "--agent", "/no/such.sock"},
        std::vector<std::string>{"agent", "--help"}}) {
    std::vector<std::string> command = {FindCachalot().value()};
    command.insert(command.end(), line.begin(), line.end());
    const CommandResult result =
        RunCommand(command, absl::Now() + absl::Seconds(30)).value();
    EXPECT_THAT(result.output, Not(HasSubstr("such.toml")));
    EXPECT_THAT(result.output, Not(HasSubstr("seventeen")));
  }
  unsetenv("CACHALOT_CONFIG");
  unsetenv("CACHALOT_VOTERS");
}

TEST_F(ConfigFileTest, RefusesWithTheLine) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"bind = ':1'\nsesion-ttl = '9s'",
       ":2: unknown option sesion-ttl; did you mean session-ttl?"},
      {"bind = ':1'\n\nsession-ttl = 'soon'", ":3: "},
      {"bind = ':1'\nsession-ttl = {}", ":2: session-ttl must be a string"},
      {"bind = ':1'\nbootstrap = true",
       ":2: bootstrap applies to a single start"},
      {"bind = ':1'\nvoters = = 3", ":2: "},
      {"bind = ':1'\nbind = ':2'", ":2: "},
      {"bind = ':1'\nvoters = 4", "must be odd (voters: " + path_ + ":2)"},
      {"bind = ':1'\nheartbeat = '1s'",
       "three times --heartbeat (heartbeat: " + path_ + ":2)"},
      {"bind = ':1'\nprobe-timeout = '2s'\nprobe-interval = '1s'",
       "(probe-interval: " + path_ + ":3, probe-timeout: " + path_ + ":2)"},
      {"bind = ':1'\nclients = ':2'", "(clients: " + path_ + ":2)"},
      {"voters = 3", "--bind is required"},
  };
  for (const auto& [file, message] : cases) {
    const CommandResult result = Print(file);
    EXPECT_EQ(result.exit_status.value, 2) << file;
    EXPECT_THAT(result.output, HasSubstr(message)) << file;
  }
  for (const std::string path : {"/no/such.toml", "/tmp"}) {
    const CommandResult none =
        RunCommand({FindCachalot().value(), "agent", "--config", path},
                   absl::Now() + absl::Seconds(30))
            .value();
    EXPECT_EQ(none.exit_status.value, 2);
    EXPECT_THAT(none.output, HasSubstr(path));
  }
}

}  // namespace
}  // namespace cachalot::tools
