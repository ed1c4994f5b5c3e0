// Real agents that keep their logs on disk, programs that use their locks, and
// faults by chance: killed, stopped, restarted, with damaged, lost, old and
// swapped directories, and full disks. The simulator's checkers judge what the
// programs saw. With --deployed the agents have certificates and records, one
// is a service that embeds the library, some programs come over TLS, and the
// network, clocks and disks misbehave, too. For an hour:
//
//   tools/bazel run -c opt //tools:soak -- --seconds=3600 --graph=/tmp/soak.svg

#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <system_error>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "io/os/wait_deadline.h"
#include "sim/clients/history.h"
#include "sim/clients/linearizability.h"
#include "tests/e2e/own_network.h"
#include "tests/e2e/recorded_client.h"
#include "tests/e2e/soak_report.h"
#include "tests/runner/needs.h"
#include "tools/base/child_process.h"
#include "tools/base/flags.h"
#include "tools/cli/secure/authority.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {
namespace {

namespace fs = std::filesystem;

// What the command line says.
struct Run {
  int seconds = 40;
  uint64_t seed = std::random_device()();
  bool is_deployed = false;
  std::string graph;
  std::string only;
} g_run;

constexpr int kAgents = 3;
constexpr int kClientsPerAgent = 3;
constexpr absl::Duration Patience() { return absl::Seconds(60); }

void RunFor(absl::Duration time) { absl::SleepFor(time); }

// Without the zeros at its end: most of a short journal.
size_t UsedBytesOf(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  const std::string bytes{std::istreambuf_iterator<char>(file), {}};
  return bytes.find_last_not_of('\0') + 1;
}

// Does things to agents. At most one at a time loses what it has saved, and the
// next fault waits until all vote again: more than a minority of the disks is
// for a person.
class Faults {
 public:
  Faults(AgentCluster& cluster, uint64_t seed)
      : cluster_(cluster), random_(seed, "faults") {}

  void StartAll() {
    for (int i = 0; i < kAgents; ++i) Launch(i);
  }

  // One fault, and its end. Its name.
  std::string Next(bool may_restart) {
    struct Choice {
      const char* name;
      void (Faults::*fault)(int agent);
    };
    constexpr Choice kRestarts[] = {
        {"kill one", &Faults::KillOne},
        {"kill all", &Faults::KillAll},
        {"restart one", &Faults::RestartOne},
        {"flip a bit", &Faults::FlipBit},
        {"cut a journal short", &Faults::CutShort},
        {"remove a directory", &Faults::RemoveDirectory},
        {"put an old directory back", &Faults::PutOldDirectoryBack},
        {"kill all, and roll one back", &Faults::RollBack},
    };
    constexpr Choice kOfDeployed[] = {
        {"cut one off", &Faults::CutOff},
        {"cut some ways", &Faults::CutSomeWays},
        {"flap", &Faults::Flap},
        {"cut clients off", &Faults::CutClientsOff},
        {"slow a disk down", &Faults::SlowDisk},
        {"set a wall clock", &Faults::SetClock},
        {"renew a certificate", &Faults::RenewCertificate},
    };
    std::vector<Choice> choices = {
        {"stop one", &Faults::StopOne},
        {"fill a disk", &Faults::FillDisk},
        {"fill all disks", &Faults::FillAllDisks},
    };
    if (may_restart) absl::c_copy(kRestarts, std::back_inserter(choices));
    if (g_run.is_deployed) {
      absl::c_copy(kOfDeployed, std::back_inserter(choices));
    } else {
      // With certificates an agent refuses the directory of another.
      choices.push_back({"swap directories", &Faults::SwapDirectories});
    }
    std::erase_if(choices, [](const Choice& each) {
      return !absl::StartsWith(each.name, g_run.only);
    });
    CHECK(!choices.empty()) << "no such fault in this half: " << g_run.only;
    for (int i = 0; i < kAgents; ++i) ReadLog(i);
    const Choice& choice = choices[random_.Below(choices.size())];
    const int agent = AnyAgent();
    story_.push_back(absl::StrCat("--- ", choice.name, ", n", agent + 1));
    (this->*choice.fault)(agent);
    return choice.name;
  }

  // The last of what happened, and of what the agents printed.
  std::string Story() {
    for (int i = 0; i < kAgents; ++i) ReadLog(i);
    return absl::StrJoin(story_, "\n");
  }

 private:
  int AnyAgent() { return static_cast<int>(random_.Below(kAgents)); }
  void Wait(absl::Duration most) {
    RunFor(random_.Between(absl::ZeroDuration(), most));
  }

  void KillOne(int agent) {
    cluster_.Kill(agent);
    Wait(absl::Seconds(3));
    Start(agent);
  }

  void KillAll(int /*agent*/) {
    std::vector<int> order(kAgents);
    for (int i = 0; i < kAgents; ++i) order[static_cast<size_t>(i)] = i;
    for (const int agent : order) cluster_.Kill(agent);
    random_.Shuffle(order);
    for (const int agent : order) {
      Wait(absl::Milliseconds(500));
      Start(agent);
    }
  }

  // As an operator does for an upgrade.
  void RestartOne(int agent) {
    ChildProcess& process = cluster_.ProcessOf(agent);
    process.Signal(SIGTERM);
    const CommandResult ended = process.Finish(absl::Now() + Patience());
    EXPECT_TRUE(ended.exit_status.ok()) << ended.output;
    Start(agent);
  }

  void StopOne(int agent) {
    cluster_.ProcessOf(agent).Signal(SIGSTOP);
    Wait(absl::Seconds(4));
    cluster_.ProcessOf(agent).Signal(SIGCONT);
  }

  void FlipBit(int agent) {
    cluster_.Kill(agent);
    std::vector<fs::path> files;
    for (const auto& file :
         fs::directory_iterator(cluster_.DirectoryOf(agent))) {
      if (UsedBytesOf(file.path()) > 0) files.push_back(file.path());
    }
    std::sort(files.begin(), files.end());
    const fs::path& path =
        files[static_cast<size_t>(random_.Below(files.size()))];
    const auto at =
        static_cast<std::streamoff>(random_.Below(UsedBytesOf(path)));
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    const int byte = file.seekg(at).get();
    file.seekp(at).put(static_cast<char>(byte ^ 1 << random_.Below(8)));
    file.close();
    Start(agent);
    if (path.filename() != "memory") return;
    // It refuses to start, and says what a person may do.
    const CommandResult said =
        cluster_.ProcessOf(agent).Finish(absl::Now() + Patience());
    EXPECT_FALSE(said.exit_status.ok()) << said.output;
    EXPECT_TRUE(absl::StrContains(said.output, path.string())) << said.output;
    EXPECT_TRUE(absl::StrContains(said.output, "move the file away") ||
                absl::StrContains(said.output, "se another directory"))
        << said.output;
    fs::remove(path);
    Start(agent);
  }

  void CutShort(int agent) {
    cluster_.Kill(agent);
    for (const auto& entry :
         fs::directory_iterator(cluster_.DirectoryOf(agent))) {
      const fs::path& file = entry.path();
      if (!absl::StartsWith(file.filename().string(), "journal.")) continue;
      fs::resize_file(file, random_.Below(UsedBytesOf(file) + 1));
    }
    Start(agent);
  }

  void RemoveDirectory(int agent) {
    cluster_.Kill(agent);
    fs::remove_all(cluster_.DirectoryOf(agent));
    Start(agent);
  }

  void PutOldDirectoryBack(int agent) {
    cluster_.Kill(agent);
    BackUp(agent);
    Start(agent);
    ASSERT_TRUE(cluster_.AwaitVoters(agent, Patience()).ok());
    Wait(absl::Seconds(1));
    cluster_.Kill(agent);
    StartWithBackup(agent);
  }

  // To a snapshot of a machine that ran. Only the disks of the others know that
  // it has promised more since.
  void RollBack(int agent) {
    const std::string id = cluster_.Ask(agent, {"status"}).body.value("id", "");
    cluster_.ProcessOf(agent).Signal(SIGSTOP);
    BackUp(agent);
    cluster_.ProcessOf(agent).Signal(SIGCONT);
    const auto saves = [&] {
      return cluster_.Ask(agent, {"status"}).body.value("saves", 0);
    };
    const int enough = saves() + 50;
    ASSERT_TRUE(
        Eventually("saves", Patience(), [&] { return saves() > enough; }).ok());
    for (int i = 0; i < kAgents; ++i) cluster_.Kill(i);
    for (int i = 1; i < kAgents; ++i) Start((agent + i) % kAgents);
    for (int i = 1; i < kAgents; ++i) {
      ASSERT_TRUE(Eventually("a witness", Patience(), [&] {
                    return cluster_.Ask((agent + i) % kAgents, {"status"})
                        .body.contains("id");
                  }).ok());
    }
    StartWithBackup(agent);
    ASSERT_TRUE(cluster_.AwaitVoters(agent, Patience()).ok());
    EXPECT_NE(cluster_.Ask(agent, {"status"}).body.value("id", ""), id)
        << Story();
  }

  fs::path BackupOf(int agent) {
    return absl::StrCat(cluster_.DirectoryOf(agent), ".backup");
  }
  void BackUp(int agent) {
    fs::copy(cluster_.DirectoryOf(agent), BackupOf(agent));
  }
  void StartWithBackup(int agent) {
    fs::remove_all(cluster_.DirectoryOf(agent));
    fs::rename(BackupOf(agent), cluster_.DirectoryOf(agent));
    Start(agent);
  }

  void SwapDirectories(int agent) {
    const int other = (agent + 1) % kAgents;
    cluster_.Kill(agent);
    cluster_.Kill(other);
    const fs::path one = cluster_.DirectoryOf(agent);
    const fs::path two = cluster_.DirectoryOf(other);
    const fs::path aside = absl::StrCat(one.string(), ".aside");
    fs::rename(one, aside);
    fs::rename(two, one);
    fs::rename(aside, two);
    Start(agent);
    Start(other);
  }

  void FillDisk(int agent) {
    LimitFiles(agent, 0);
    Wait(absl::Seconds(3));
    LimitFiles(agent, RLIM_INFINITY);
  }

  void FillAllDisks(int /*agent*/) {
    for (int i = 0; i < kAgents; ++i) LimitFiles(i, 0);
    Wait(absl::Seconds(3));
    for (int i = 0; i < kAgents; ++i) LimitFiles(i, RLIM_INFINITY);
  }

  // No file may grow beyond that.
  void LimitFiles(int agent, rlim_t bytes) {
    const rlimit limit = {bytes, RLIM_INFINITY};
    ASSERT_EQ(
        prlimit(cluster_.ProcessOf(agent).pid(), RLIMIT_FSIZE, &limit, nullptr),
        0);
  }

  void CutBothWays(int agent, const std::string& other) {
    CutWay(AgentHost(agent), other);
    CutWay(other, AgentHost(agent));
  }
  void Isolate(int agent) {
    for (int i = 1; i < kAgents; ++i) {
      CutBothWays(agent, AgentHost((agent + i) % kAgents));
    }
  }

  void CutOff(int agent) {
    Isolate(agent);
    // Or the cuts would prove nothing.
    EXPECT_TRUE(Eventually("the cut to be noticed", Patience(), [&] {
                  return !cluster_.Ask(agent, {"status"})
                              .body.value("has_leader", true);
                }).ok());
    Wait(absl::Seconds(4));
    MendAllWays();
  }

  void CutSomeWays(int /*agent*/) {
    for (int from = 0; from < kAgents; ++from) {
      for (int to = 0; to < kAgents; ++to) {
        if (from != to && random_.Chance(1, 3)) {
          CutWay(AgentHost(from), AgentHost(to));
        }
      }
    }
    Wait(absl::Seconds(5));
    MendAllWays();
  }

  void Flap(int agent) {
    for (int i = 0; i < 6; ++i) {
      Isolate(agent);
      Wait(absl::Milliseconds(700));
      MendAllWays();
      Wait(absl::Milliseconds(300));
    }
  }

  void CutClientsOff(int agent) {
    CutBothWays(agent, kClientHost);
    Wait(absl::Seconds(9));
    MendAllWays();
  }

  void SlowDisk(int agent) { MakeOdd(agent, ".disk", random_.Below(1000)); }
  // By up to a month, and back.
  void SetClock(int agent) {
    MakeOdd(agent, ".clock", random_.Below(30 * 86400));
  }
  // See odd_machine.cc.
  void MakeOdd(int agent, const char* part, uint64_t amount) {
    const std::string path = cluster_.DirectoryOf(agent) + part;
    std::ofstream{path};
    fs::resize_file(path, amount);
    Wait(absl::Seconds(3));
    fs::remove(path);
  }

  void RenewCertificate(int agent) {
    EXPECT_TRUE(
        Authority(cluster_.folder())
            .Issue(AgentCluster::NameOf(agent), CertificateRole::kMember, {})
            .ok());
    cluster_.ProcessOf(agent).Signal(SIGHUP);
  }

  void Start(int agent) {
    ReadLog(agent);
    Launch(agent);
  }

  void Launch(int agent) {
    if (g_run.is_deployed) {
      // As after a boot, the monotonic clocks of each process begin elsewhere.
      std::vector<std::string> launcher = {
          "/usr/bin/unshare",
          "--time",
          absl::StrCat("--monotonic=", random_.Below(1'000'000)),
          absl::StrCat("--boottime=", random_.Below(1'000'000)),
          "/usr/bin/env",
          "LD_PRELOAD=tests/e2e/odd_machine.so",
          "ODD_MACHINE=" + cluster_.DirectoryOf(agent)};
      if (agent == kAgents - 1) launcher.push_back("tests/e2e/embedded_member");
      cluster_.set_launcher(launcher);
    }
    const absl::Status started = cluster_.Start(agent);
    ASSERT_TRUE(started.ok()) << started;
  }

  void ReadLog(int agent) {
    while (const auto line = cluster_.ProcessOf(agent).ReadLine(absl::Now())) {
      story_.push_back(absl::StrCat("n", agent + 1, ": ", *line));
    }
    constexpr size_t kLines = 300;
    while (story_.size() > kLines) story_.pop_front();
  }

  AgentCluster& cluster_;
  Random random_;
  std::deque<std::string> story_;
};

// Tokens rise over all keys: a grant that was asked for after another was told
// has the higher one.
void CheckTokens(const sim::History& history) {
  std::vector<const sim::Operation*> told;
  for (const sim::Operation& operation : history) {
    if (operation.Grants()) told.push_back(&operation);
  }
  std::vector<const sim::Operation*> asked = told;
  std::sort(told.begin(), told.end(),
            [](auto* a, auto* b) { return a->returned < b->returned; });
  std::sort(asked.begin(), asked.end(),
            [](auto* a, auto* b) { return a->called < b->called; });
  const sim::Operation* highest = nullptr;
  auto next = told.begin();
  for (const sim::Operation* grant : asked) {
    for (; (*next)->returned < grant->called; ++next) {
      if (highest == nullptr || highest->token < (*next)->token) {
        highest = *next;
      }
    }
    if (highest == nullptr) continue;
    ASSERT_GT(grant->token, highest->token) << *grant << "; but " << *highest;
  }
}

AgentCluster CreateCluster() {
  AgentCluster::Options options = {
      .size = kAgents, .session_ttl = absl::Seconds(2), .keeps_log = true};
  if (g_run.is_deployed) {
    EnterOwnNetwork(kAgents);
    options.security = AgentCluster::Security::kCertificates;
    options.records = true;
    for (int i = 0; i < kAgents; ++i) options.hosts.push_back(AgentHost(i));
  }
  return AgentCluster::Create(options).value();
}

ClientOptions AgentOf(const AgentCluster& cluster, int client) {
  if (!g_run.is_deployed || client >= kAgents) {
    return {cluster.SocketOf(client % kAgents)};
  }
  return {.socket = cluster.ClientsOf(client),
          .certificates = Authority(cluster.folder()).FilesOf("client")};
}

std::vector<pid_t> ProcessesOf(AgentCluster& cluster) {
  std::vector<pid_t> processes;
  for (int i = 0; i < kAgents; ++i) {
    processes.push_back(cluster.ProcessOf(i).pid());
  }
  return processes;
}

// Full disks leave parts that cannot be read; all others must be repeated.
void CheckRecords(AgentCluster& cluster) {
  for (int i = 0; i < kAgents; ++i) cluster.Kill(i);
  for (int i = 0; i < kAgents; ++i) {
    const CommandResult replay =
        RunCommand({FindCachalot().value(), "replay", cluster.RecordOf(i)},
                   absl::Now() + Patience() + absl::Seconds(g_run.seconds))
            .value();
    std::cout << replay.output;
    EXPECT_TRUE(
        replay.exit_status.ok() ||
        absl::EndsWith(replay.output, "a part of the record cannot be read\n"));
  }
}

TEST(FaultsTest, NothingThatProgramsSawIsWrong) {
  if (g_run.is_deployed) {
    SKIP_WITHOUT("network-namespaces");
    SKIP_WITHOUT("time-namespaces");
  }
  std::cout << "--seconds=" << g_run.seconds << " --seed=" << g_run.seed
            << "\n";
  AgentCluster cluster = CreateCluster();
  Faults faults(cluster, g_run.seed);
  faults.StartAll();
  ASSERT_TRUE(cluster.AwaitVoters(0, Patience()).ok());
  const std::string id = cluster.Ask(0, {"status"}).body.value("cluster", "");
  std::vector<std::unique_ptr<RecordedClient>> clients;
  for (int i = 0; i < kAgents * kClientsPerAgent; ++i) {
    clients.push_back(std::make_unique<RecordedClient>(
        RecordedClient::Options{.name = absl::StrCat("c", i),
                                .agent = AgentOf(cluster, i),
                                .keys = {"a", "b", "c", "d"},
                                .seed = g_run.seed}));
  }

  SoakReport report;
  report.Look(ProcessesOf(cluster));
  std::map<std::string, int> counts;
  const WaitDeadline end = WaitDeadline::After(absl::Seconds(g_run.seconds));
  while (!end.has_passed() && !HasFailure()) {
    const bool may_restart =
        !g_run.is_deployed || end.left() > absl::Seconds(g_run.seconds) / 2;
    const std::string fault = faults.Next(may_restart);
    if (may_restart) report.BeginLongLives();
    ++counts[fault];
    std::vector<int> before;
    for (const auto& client : clients) before.push_back(client->grants());
    for (int i = 0; i < kAgents; ++i) {
      const absl::Status back = cluster.AwaitVoters(i, Patience());
      ASSERT_TRUE(back.ok()) << back << "\n" << faults.Story();
    }
    const absl::Status served = Eventually("grants to all", Patience(), [&] {
      for (size_t i = 0; i < clients.size(); ++i) {
        if (clients[i]->grants() == before[i]) return false;
      }
      return true;
    });
    ASSERT_TRUE(served.ok()) << served << "\n" << faults.Story();
    // A disk that was lost is no reason to found another cluster.
    ASSERT_EQ(cluster.Ask(0, {"status"}).body.value("cluster", ""), id)
        << faults.Story();
    report.Look(ProcessesOf(cluster));
  }

  sim::History history;
  for (const auto& client : clients) {
    const sim::History seen = client->Stop();
    history.insert(history.end(), seen.begin(), seen.end());
  }
  std::sort(history.begin(), history.end(),
            [](const auto& a, const auto& b) { return a.called < b.called; });
  for (const auto& [fault, count] : counts) {
    std::cout << fault << ": " << count << "\n";
  }
  std::cout << sim::CountResults(history) << "\n";
  const sim::Complaint complaint = sim::CheckHistory(history, {});
  EXPECT_FALSE(complaint.has_value()) << *complaint;
  CheckTokens(history);
  std::cout << "longest time without a grant: " << report.AddGaps(history)
            << "\n";
  EXPECT_EQ(absl::StrJoin(report.FindLeaks(), "; "), "");
  if (!g_run.graph.empty()) {
    EXPECT_TRUE(std::ofstream(g_run.graph) << report.ToSvg()) << g_run.graph;
  }
  if (!g_run.is_deployed) return;
  CheckRecords(cluster);
  if (!HasFailure()) return;
  fs::rename(cluster.folder(), cluster.folder() + ".failed");
  std::cout << "the records are in " << cluster.folder() << ".failed\n";
}

}  // namespace
}  // namespace cachalot::tools

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  const auto parser = cachalot::tools::NewApp(
      "Real agents under faults, judged by what programs saw");
  CLI::App& app = *parser;
  app.add_option("--seconds", cachalot::tools::g_run.seconds,
                 "how long faults go on");
  app.add_option("--seed", cachalot::tools::g_run.seed,
                 "which faults, and what programs do; timing is the machine's");
  app.add_flag("--deployed", cachalot::tools::g_run.is_deployed,
               "with certificates and records, in a network namespace");
  app.add_option(
      "--graph", cachalot::tools::g_run.graph,
      "write memory, descriptors, threads and gaps to this SVG file");
  app.add_option("--only", cachalot::tools::g_run.only,
                 "only faults whose names begin so");
  bool runs_languages = false;
  app.add_flag(
      "--languages", runs_languages,
      "clients in every language contend for one counter instead; needs npm");
  try {
    cachalot::tools::ParseFlags(app, argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error);
  }
  if (runs_languages) {
    const char* const script = "tests/e2e/clients/counter_test.py";
    const std::string seconds =
        "--seconds=" + std::to_string(cachalot::tools::g_run.seconds);
    execl(script, script, seconds.c_str(), "--node", nullptr);
    std::cerr << "cannot run " << script
              << "; start it with: tools/bazel run //tools:soak\n";
    return 1;
  }
  return RUN_ALL_TESTS();
}
