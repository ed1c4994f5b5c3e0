// Real agents that keep their logs on disk, and all die at once.

#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "nlohmann/json.hpp"
#include "tests/e2e/with_agents.h"
#include "tools/base/child_process.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {
namespace {

namespace fs = std::filesystem;
using testing::AllOf;
using testing::HasSubstr;
using Reply = AgentCluster::Reply;

constexpr absl::Duration Patience() { return absl::Seconds(30); }

FencingToken TokenOf(const Reply& reply) {
  if (!reply.body.is_object()) return {};
  return FencingToken::Parse(reply.body.value("token", ""))
      .value_or(FencingToken());
}

class DurableTest : public testing::Test {
 protected:
  void StartAll() {
    ASSERT_TRUE(cluster_.StartAll().ok());
    for (int i = 0; i < cluster_.size(); ++i) {
      const absl::Status status = cluster_.AwaitVoters(i, Patience());
      ASSERT_TRUE(status.ok()) << status;
      ASSERT_EQ(AwaitSavedCluster(cluster_, i, Patience()), absl::OkStatus());
    }
  }
  void KillAll() {
    for (int i = 0; i < cluster_.size(); ++i) cluster_.Kill(i);
  }
  Reply Ask(int agent, std::vector<std::string> command) {
    return cluster_.Ask(agent, std::move(command), Patience());
  }
  void Terminate(int agent) {
    cluster_.ProcessOf(agent).Signal(SIGTERM);
    const Reply ended = AwaitEnd(agent);
    EXPECT_TRUE(ended.exit_status.ok()) << ended.text;
  }
  Reply AwaitEnd(int agent) {
    return AgentCluster::Finish(cluster_.ProcessOf(agent),
                                absl::Now() + Patience());
  }
  std::string IdOf(int agent) {
    return Ask(agent, {"status"}).body.value("id", "");
  }
  // Until it has a session, and is told that another holds the key.
  void AwaitRefusal(int agent, const std::string& key) {
    const absl::Status told = Eventually("the lock's holder", Patience(), [&] {
      const Reply reply = Ask(agent, {"try", key});
      EXPECT_FALSE(reply.exit_status.ok()) << "granted twice";
      return reply.exit_status.value == 1;
    });
    ASSERT_TRUE(told.ok()) << told;
  }
  std::string ClusterOf(int agent) {
    return Ask(agent, {"status"}).body.value("cluster", "");
  }
  std::vector<fs::path> JournalOf(int agent) {
    std::vector<fs::path> files;
    for (const auto& file :
         fs::directory_iterator(cluster_.DirectoryOf(agent))) {
      const std::string name = file.path().filename().string();
      if (name.starts_with("journal.")) files.push_back(file.path());
    }
    return files;
  }

  void Damage(int agent) {
    for (const fs::path& file : JournalOf(agent)) {
      // The byte is part of a random id, so any constant could match it.
      std::fstream bytes(file, std::ios::in | std::ios::out);
      const int byte = bytes.seekg(100).get();
      bytes.seekp(100).put(static_cast<char>(~byte));
    }
  }

  AgentCluster cluster_ =
      AgentCluster::Create(
          {.size = 3, .session_ttl = absl::Seconds(5), .keeps_log = true})
          .value();
};

TEST_F(DurableTest, TheClusterGoesOnWhereItWas) {
  StartAll();
  const std::string cluster = ClusterOf(0);
  ASSERT_NE(cluster, "");
  const Reply held = Ask(0, {"try", "printer", "--ttl", "1h"});
  ASSERT_TRUE(held.exit_status.ok()) << held.text;
  KillAll();
  StartAll();
  for (int i = 0; i < 3; ++i) EXPECT_EQ(ClusterOf(i), cluster);
  const Reply refused = Ask(1, {"try", "printer"});
  EXPECT_EQ(refused.exit_status.value, 1) << refused.text;
  EXPECT_EQ(refused.body["holder"]["name"], "n1") << refused.text;
  Ask(2, {"release", "printer", "--token", TokenOf(held).ToString()});
  const Reply next = Ask(1, {"try", "printer"});
  ASSERT_TRUE(next.exit_status.ok()) << next.text;
  EXPECT_GT(TokenOf(next), TokenOf(held));
}

// As `systemctl stop` on all machines, and later start.
TEST_F(DurableTest, AllThatAreToldToStopAreTheSameClusterAgain) {
  StartAll();
  const std::string cluster = ClusterOf(0);
  std::vector<std::string> ids;
  for (int i = 0; i < 3; ++i) {
    ids.push_back(IdOf(i));
  }
  const Reply held = Ask(0, {"try", "printer", "--ttl", "1h"});
  ASSERT_TRUE(held.exit_status.ok()) << held.text;
  for (int i = 0; i < 3; ++i) cluster_.ProcessOf(i).Signal(SIGTERM);
  for (int i = 0; i < 3; ++i) {
    const Reply ended = AwaitEnd(i);
    EXPECT_TRUE(ended.exit_status.ok()) << ended.text;
  }
  StartAll();
  const Reply released =
      Ask(2, {"release", "printer", "--token", TokenOf(held).ToString()});
  EXPECT_TRUE(released.exit_status.ok()) << released.text;
  const Reply next = Ask(1, {"try", "printer"});
  ASSERT_TRUE(next.exit_status.ok()) << next.text;
  EXPECT_GT(TokenOf(next), TokenOf(held));
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(ClusterOf(i), cluster);
    EXPECT_EQ(IdOf(i), ids[static_cast<size_t>(i)]);
  }
}

TEST_F(DurableTest, AProgramThatLivesOnKeepsItsLockOverAllRestarts) {
  StartAll();
  CoordinatorOptions options;
  options.bind = "127.0.0.1:0";
  options.seeds = {cluster_.AddressOf(0)};
  options.lease.session_ttl = Patience();
  const std::unique_ptr<Coordinator> program =
      Coordinator::Create(options).value();
  ASSERT_TRUE(program->Connect(Patience()).ok());
  HeldLock lock = program->Lock("printer", absl::Hours(1)).value();
  for (int i = 0; i < 3; ++i) {
    Terminate(i);
    EXPECT_EQ(lock.Renew(absl::Hours(1)), absl::OkStatus());
    ASSERT_TRUE(cluster_.Start(i).ok());
    AwaitRefusal(i, "printer");
  }
  KillAll();
  ASSERT_TRUE(cluster_.StartAll().ok());
  AwaitRefusal(0, "printer");
  EXPECT_EQ(lock.Renew(absl::Hours(1)), absl::OkStatus());
  const FencingToken token = lock.token();
  EXPECT_EQ(lock.Release(), absl::OkStatus());
  EXPECT_GT(TokenOf(Ask(0, {"try", "printer"})), token);
}

// As tools/docs/storage.md says.
TEST_F(DurableTest, AClusterMovesToDisksAndBackAgentByAgent) {
  cluster_.set_keeps_log(false);
  StartAll();
  const std::string cluster = ClusterOf(0);
  for (const bool keeps_log : {true, false}) {
    cluster_.set_keeps_log(keeps_log);
    for (int i = 0; i < 3; ++i) {
      const std::string key = absl::StrCat("printer-", keeps_log, i);
      ASSERT_TRUE(
          Ask((i + 1) % 3, {"try", key, "--ttl", "1h"}).exit_status.ok());
      Terminate(i);
      for (const fs::path& file : JournalOf(i)) fs::remove(file);
      ASSERT_TRUE(cluster_.Start(i).ok());
      ASSERT_EQ(cluster_.AwaitVoters(i, Patience()), absl::OkStatus());
      AwaitRefusal(i, key);
      const absl::Status warned = Eventually("the warning", Patience(), [&] {
        const bool warns = Ask(i, {"status"}).text.find("no data directory") !=
                           std::string::npos;
        return warns == (i < 2);
      });
      EXPECT_EQ(warned, absl::OkStatus());
    }
    if (keeps_log) {
      KillAll();
      StartAll();
    }
    EXPECT_EQ(ClusterOf(0), cluster);
  }
}

// The leader would take the record of the tick, and commit it after the outage.
TEST_F(DurableTest, ATickThatIsDueWithoutAQuorumRunsAfterwards) {
  StartAll();
  ASSERT_TRUE(Ask(0, {"status"}).body["role"] == "leader" ||
              Ask(0, {"transfer-leader", "n1"}).exit_status.ok());
  ChildProcess cron =
      ChildProcess::Start({FindCachalot().value(), "cron", "job", "@every 1s",
                           "--missed", "all", "--ttl", "2s", "--agent",
                           cluster_.SocketOf(0), "--", "sh", "-c",
                           "echo tick $CACHALOT_TICK"})
          .value();
  const auto await_line = [&cron](const std::string& part) {
    const absl::Time deadline = absl::Now() + Patience();
    std::optional<std::string> line;
    do {
      line = cron.ReadLine(deadline);
    } while (line.has_value() && line->find(part) == std::string::npos);
    return line.value_or("");
  };
  const auto tick_in = [](const std::string& line) {
    absl::Time tick;
    EXPECT_TRUE(
        absl::ParseTime("tick %Y-%m-%dT%H:%M:%S%Ez", line, &tick, nullptr))
        << line;
    return tick;
  };
  const absl::Time first = tick_in(await_line("tick "));
  // So shortly before a tick that the leader has not noticed the outage.
  absl::SleepFor(first + absl::Milliseconds(800) - absl::Now());
  for (const int i : {1, 2}) cluster_.Kill(i);
  // A busy machine may have missed that moment, and then a tick may be lost.
  const bool is_in_time = absl::Now() < first + absl::Seconds(1);
  ASSERT_NE(await_line("lost cron/job"), "");
  for (const int i : {1, 2}) ASSERT_TRUE(cluster_.Start(i).ok());
  const absl::Time next = tick_in(await_line("tick "));
  EXPECT_TRUE(next == first + absl::Seconds(1) || !is_in_time) << next - first;
}

TEST_F(DurableTest, AFailedSyncEndsTheAgent) {
  StartAll();
  const std::string id = IdOf(2);
  const std::string trigger = absl::StrCat(cluster_.DirectoryOf(2), ".fails");
  cluster_.Kill(2);
  setenv("FAILING_SYNC", trigger.c_str(), 1);
  setenv("ASAN_OPTIONS", "verify_asan_link_order=0", 1);
  setenv("LD_PRELOAD", "tests/e2e/failing_sync.so", 1);
  const absl::Status started = cluster_.Start(2);
  unsetenv("LD_PRELOAD");
  ASSERT_TRUE(started.ok()) << started;
  ASSERT_TRUE(cluster_.AwaitVoters(2, Patience()).ok());
  std::ofstream(trigger).flush();
  EXPECT_TRUE(Ask(0, {"try", "printer", "--ttl", "1h"}).exit_status.ok());
  const Reply ended = AwaitEnd(2);
  EXPECT_EQ(ended.exit_status.value, 4) << ended.text;
  EXPECT_THAT(ended.text,
              AllOf(HasSubstr(cluster_.DirectoryOf(2)), HasSubstr("fdatasync"),
                    HasSubstr("Check the disk")));
  ASSERT_TRUE(cluster_.Start(2).ok());
  AwaitRefusal(2, "printer");
  EXPECT_EQ(IdOf(2), id);
}

// Killed in the midst of what it does: nothing that was granted is forgotten.
TEST_F(DurableTest, TokensRiseOverEveryRestart) {
  FencingToken last;
  for (int round = 0; round < 4; ++round) {
    StartAll();
    std::vector<ChildProcess> busy;
    for (int i = 0; i < 3; ++i) {
      const std::string key = absl::StrCat("r", round, "-", i);
      const Reply granted = Ask(i, {"try", key});
      ASSERT_TRUE(granted.exit_status.ok()) << granted.text;
      EXPECT_GT(TokenOf(granted), last);
      last = std::max(last, TokenOf(granted));
      busy.push_back(
          cluster_.Begin(i, {"lock", absl::StrCat(key, "-busy")}).value());
    }
    KillAll();
    for (ChildProcess& command : busy) {
      const Reply answer =
          AgentCluster::Finish(command, absl::Now() + Patience());
      last = std::max(last, TokenOf(answer));
    }
  }
}

TEST_F(DurableTest, WhoseLogIsDamagedSaysSoAndComesBackWithoutIt) {
  StartAll();
  const std::string id = IdOf(2);
  const Reply held = Ask(0, {"try", "printer", "--ttl", "1h"});
  ASSERT_TRUE(held.exit_status.ok()) << held.text;
  cluster_.Kill(2);
  const std::vector<fs::path> files = JournalOf(2);
  ASSERT_EQ(files.size(), 1);
  Damage(2);
  ASSERT_TRUE(cluster_.Start(2).ok());
  AwaitRefusal(2, "printer");
  EXPECT_NE(IdOf(2), id);
  cluster_.Kill(2);
  const Reply said = AwaitEnd(2);
  EXPECT_THAT(said.text,
              AllOf(HasSubstr("log_damaged"), HasSubstr(files[0].string())));
}

// Nobody has what the cluster has promised: that is for a person to decide.
TEST_F(DurableTest, AClusterWhoseLogIsLostSaysSoAndGrantsNothing) {
  StartAll();
  const std::string cluster = ClusterOf(0);
  KillAll();
  for (int i = 0; i < 2; ++i) Damage(i);
  ASSERT_TRUE(cluster_.StartAll().ok());
  for (int i = 0; i < 3; ++i) {
    const absl::Status told = Eventually("advice", Patience(), [&] {
      const nlohmann::json status = Ask(i, {"status"}).body;
      return status.is_object() && status.value("remembered", "") == cluster &&
             status.value("to_do", "").find("cachalot recover") !=
                 std::string::npos;
    });
    ASSERT_TRUE(told.ok()) << told;
  }
  EXPECT_EQ(Ask(2, {"try", "printer"}).exit_status.value, 4);
  const Reply recovered = Ask(2, {"recover", "--yes"});
  ASSERT_TRUE(recovered.exit_status.ok()) << recovered.text;
  const absl::Status back = cluster_.AwaitVoters(0, Patience());
  ASSERT_TRUE(back.ok()) << back;
  EXPECT_NE(ClusterOf(2), cluster);
}

// No agent may write files any more, as on a full disk.
TEST_F(DurableTest, AFullDiskRefusesWorkAndLosesNothing) {
  StartAll();
  const Reply held = Ask(0, {"try", "printer", "--ttl", "1h"});
  ASSERT_TRUE(held.exit_status.ok()) << held.text;
  const auto limit_files = [&](rlim_t bytes) {
    for (int i = 0; i < cluster_.size(); ++i) {
      const rlimit limit = {bytes, RLIM_INFINITY};
      ASSERT_EQ(
          prlimit(cluster_.ProcessOf(i).pid(), RLIMIT_FSIZE, &limit, nullptr),
          0);
    }
  };
  limit_files(0);
  const Reply refused = Ask(2, {"try", "other"});
  EXPECT_EQ(refused.exit_status.value, 4) << refused.text;
  EXPECT_THAT(refused.text, AllOf(HasSubstr(cluster_.DirectoryOf(2)),
                                  HasSubstr("ulimit -f")));
  limit_files(RLIM_INFINITY);
  const absl::Status back = Eventually("a grant", Patience(), [&] {
    return Ask(1, {"try", "other"}).exit_status.ok();
  });
  ASSERT_TRUE(back.ok()) << back;
}

// An operator puts back what was saved before a restart, or a snapshot of the
// machine.
TEST_F(DurableTest, ABackupOfADirectorySpeaksForNobody) {
  StartAll();
  const std::string id = IdOf(2);
  cluster_.Kill(2);
  const fs::path directory = cluster_.DirectoryOf(2);
  const fs::path backup = absl::StrCat(directory.string(), ".backup");
  fs::copy(directory, backup);
  ASSERT_TRUE(cluster_.Start(2).ok());
  ASSERT_TRUE(cluster_.AwaitVoters(2, Patience()).ok());
  EXPECT_EQ(IdOf(2), id);
  const Reply held = Ask(0, {"try", "printer", "--ttl", "1h"});
  ASSERT_TRUE(held.exit_status.ok()) << held.text;
  cluster_.Kill(2);
  fs::remove_all(directory);
  fs::rename(backup, directory);
  ASSERT_TRUE(cluster_.Start(2).ok());
  const absl::Status back = Eventually("another id", Patience(), [&] {
    const std::string now = IdOf(2);
    return !now.empty() && now != id;
  });
  ASSERT_TRUE(back.ok()) << back;
  ASSERT_TRUE(cluster_.AwaitVoters(0, Patience()).ok());
  EXPECT_EQ(Ask(2, {"try", "printer"}).exit_status.value, 1);
}

TEST_F(DurableTest, ThePeopleWhoLookAtAJournalSeeWhatItSays) {
  StartAll();
  const Reply held = Ask(0, {"try", "printer", "--ttl", "1h"});
  ASSERT_TRUE(held.exit_status.ok()) << held.text;
  const std::string id = IdOf(0);
  const auto look = [this](const std::string& what) {
    return RunCommand({FindCachalot().value(), "journal", what,
                       cluster_.DirectoryOf(0)},
                      absl::Now() + Patience())
        .value();
  };
  // While the agent runs.
  const CommandResult sound = look("verify");
  EXPECT_TRUE(sound.exit_status.ok()) << sound.output;
  EXPECT_THAT(sound.output, AllOf(HasSubstr("is intact"), HasSubstr(id)));
  EXPECT_THAT(look("dump").output, HasSubstr("entries "));
  KillAll();
  const std::vector<fs::path> files = JournalOf(0);
  ASSERT_EQ(files.size(), 1);
  Damage(0);
  const CommandResult damaged = look("verify");
  EXPECT_EQ(damaged.exit_status.value, 1);
  EXPECT_THAT(damaged.output, HasSubstr("is damaged"));
}

}  // namespace
}  // namespace cachalot::tools
