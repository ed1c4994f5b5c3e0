// Measures three real agents on loopback through their local sockets.
//
//   bazel run -c opt //tools:bench -- --clients=1,64,256 --seconds=3 --json
//   bazel run -c opt //tools:bench -- --workload=contended --clients=16
//   bazel run -c opt //tools:bench -- --table=1000000 --mode=disk --clients=64
//   bazel run -c opt //tools:bench -- --workload=held --seconds=20 --json
//   bazel run -c opt //tools:bench -- --workload=failover_kill --mode=disk
//
// Each client takes a lock and releases it, again and again, over a connection
// that it shares with others; a figure counts pairs, from the request for the
// lock to the answer to its release. With `contended`, `shared` and `mixed` all
// want the same lock, and what is measured is how long they wait for it.

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "nlohmann/json.hpp"
#include "tools/base/exit_codes.h"
#include "tools/base/flags.h"
#include "tools/base/interrupt.h"
#include "tools/dev/benchmark/client_workload.h"
#include "tools/dev/benchmark/cost_workload.h"
#include "tools/dev/benchmark/delayed_loopback.h"
#include "tools/dev/benchmark/embedded_workload.h"
#include "tools/dev/benchmark/failover_comparison.h"
#include "tools/dev/benchmark/held_workload.h"
#include "tools/dev/benchmark/histogram.h"
#include "tools/dev/benchmark/idle_workload.h"
#include "tools/dev/benchmark/outage_workload.h"
#include "tools/dev/benchmark/pair_workload.h"
#include "tools/dev/benchmark/peer_comparison.h"
#include "tools/dev/benchmark/reconnect_workload.h"
#include "tools/dev/benchmark/renewal_workload.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {
namespace {

constexpr int kAgents = 3;

struct Options {
  std::string workload = "uncontended";
  std::string mode = "memory";
  std::string via = "all";
  std::string peer;
  bool in_go = false;
  bool kills_leader = false;
  std::vector<int> clients = {1, 64, 256};
  std::vector<int> locks = {10'000, 50'000, 100'000};
  double seconds = 3;
  double rate = 0;
  double round_trip_ms = 0;
  int runs = 5;
  AgentCluster::Security security = AgentCluster::Security::kNone;
  bool records = false;
  int table = 0;
  int agents = kAgents;
  bool json = false;

  bool wants_one_key() const {
    return workload != "uncontended" && workload != "cached";
  }
};

Wanted WantedBy(const std::string& workload) {
  if (workload == "contended") return Wanted::kOne;
  if (workload == "shared") return Wanted::kShared;
  return workload == "mixed" ? Wanted::kMixed : Wanted::kOwn;
}

double Rounded(double value, double parts) {
  return std::round(value * parts) / parts;
}

double InMicroseconds(absl::Duration duration) {
  return Rounded(absl::ToDoubleMicroseconds(duration), 10);
}

double InMilliseconds(absl::Duration duration) {
  return Rounded(absl::ToDoubleMilliseconds(duration), 10);
}

// Jain's index: 1 if all clients have had as many, 1 / clients if one has had
// all.
double FairnessOf(const std::vector<uint64_t>& pairs) {
  double sum = 0;
  double squares = 0;
  for (const uint64_t count : pairs) {
    const auto value = static_cast<double>(count);
    sum += value;
    squares += value * value;
  }
  return squares == 0
             ? 0
             : sum * sum / (squares * static_cast<double>(pairs.size()));
}

void PrintTitles(const Options& options) {
  if (options.json) return;
  if (options.wants_one_key()) {
    std::printf("%-12s %7s %9s %6s %9s %9s %9s %6s %6s\n", "workload",
                "clients", "grants/s", "jain", "p50 us", "p99 us", "max us",
                "cores", "MiB");
  } else {
    std::printf("%-12s %7s %9s %9s %9s %9s %9s %6s %6s\n", "workload",
                "clients", "pairs/s", "mean us", "p50 us", "p99 us", "max us",
                "cores", "MiB");
  }
}

// Of one key it counts how long clients wait for it; of many, how long a lock
// and its release take.
void Print(const Options& options, int clients, const PairFigures& figures) {
  const Histogram& times =
      options.wants_one_key() ? figures.waits : figures.latencies;
  const double per_s =
      std::round(static_cast<double>(times.count()) / options.seconds);
  const double mean = InMicroseconds(times.Mean());
  const double p50 = InMicroseconds(times.Quantile(0.5));
  const double p99 = InMicroseconds(times.Quantile(0.99));
  const double max = InMicroseconds(times.Max());
  const double jain = Rounded(FairnessOf(figures.pairs), 1000);
  const double cores = Rounded(figures.cores, 100);
  const double mib = Rounded(figures.largest_mib, 10);
  if (options.json) {
    nlohmann::ordered_json line;
    line["workload"] = options.workload;
    line["mode"] = options.mode;
    line["via"] = options.via;
    line["clients"] = clients;
    if (options.rate > 0) line["rate"] = options.rate;
    if (options.wants_one_key()) {
      line["handoffs_per_s"] = per_s;
      line["jain"] = jain;
      line["wait_p50_us"] = p50;
      line["wait_p99_us"] = p99;
      line["wait_max_us"] = max;
    } else {
      line["pairs_per_s"] = per_s;
      line["mean_us"] = mean;
      line["p50_us"] = p50;
      line["p99_us"] = p99;
      line["max_us"] = max;
    }
    line["agents_cores"] = cores;
    line["largest_agent_mib"] = mib;
    std::printf("%s\n", line.dump().c_str());
  } else if (options.wants_one_key()) {
    std::printf("%-12s %7d %9.0f %6.3f %9.1f %9.1f %9.1f %6.2f %6.1f\n",
                options.workload.c_str(), clients, per_s, jain, p50, p99, max,
                cores, mib);
  } else {
    std::printf("%-12s %7d %9.0f %9.1f %9.1f %9.1f %9.1f %6.2f %6.1f\n",
                options.workload.c_str(), clients, per_s, mean, p50, p99, max,
                cores, mib);
  }
  std::fflush(stdout);
}

absl::StatusOr<AgentCluster> StartCluster(const Options& options,
                                          int size = kAgents) {
  absl::StatusOr<AgentCluster> cluster =
      AgentCluster::Create({.size = size,
                            .keeps_log = options.mode == "disk",
                            .security = options.security,
                            .records = options.records});
  if (!cluster.ok()) return cluster;
  if (absl::Status status = cluster->StartAll(); !status.ok()) return status;
  if (absl::Status status = cluster->AwaitVoters(0, absl::Seconds(30));
      !status.ok()) {
    return status;
  }
  return cluster;
}

// What a large table has cost the agents, from their start on.
void PrintStalls(const Options& options, const AgentCluster& cluster,
                 int64_t first_term) {
  nlohmann::ordered_json line;
  for (const char* const figure :
       {"locks", "longest_turn_ms", "busiest_turn_ms", "longest_save_ms"}) {
    line[figure] = FindHighest(cluster, figure);
  }
  line["elections"] = FindHighest(cluster, "term") - first_term;
  std::printf("%s\n", line.dump(options.json ? -1 : 2).c_str());
}

// Measures and prints a line for each of --clients.
absl::Status PrintPairs(
    const Options& options,
    absl::FunctionRef<absl::StatusOr<PairFigures>(const PairOptions&)>
        measure) {
  PrintTitles(options);
  for (const int clients : options.clients) {
    if (Interrupted()) return absl::CancelledError("interrupted");
    const absl::StatusOr<PairFigures> figures =
        measure({.wanted = WantedBy(options.workload),
                 .clients = clients,
                 .duration = absl::Seconds(options.seconds),
                 .rate = options.rate,
                 .via = options.via});
    if (!figures.ok()) return figures.status();
    Print(options, clients, *figures);
  }
  return absl::OkStatus();
}

absl::Status RunPairs(const Options& options) {
  absl::StatusOr<AgentCluster> cluster = StartCluster(options);
  if (!cluster.ok()) return cluster.status();
  const int64_t first_term = FindHighest(*cluster, "term");
  const absl::Status filled = FillTable(cluster->AddressOf(0), options.table);
  if (!filled.ok()) return filled;
  const absl::Status measured = PrintPairs(
      options,
      [&](const PairOptions& pairs) { return MeasurePairs(*cluster, pairs); });
  if (!measured.ok()) return measured;
  if (options.table > 0) PrintStalls(options, *cluster, first_term);
  return absl::OkStatus();
}

// One line for each run: of longest gaps it is the spread that tells.
absl::Status RunOutage(const Options& options, Outage outage) {
  absl::StatusOr<AgentCluster> cluster = StartCluster(options);
  if (!cluster.ok()) return cluster.status();
  if (!options.json) {
    std::printf("%-13s %5s %14s %16s %12s\n", "workload", "run",
                "any client ms", "worst client ms", "before ms");
  }
  for (int run = 1; run <= options.runs; ++run) {
    if (Interrupted()) return absl::CancelledError("interrupted");
    const absl::StatusOr<OutageFigures> figures =
        MeasureOutage(*cluster, outage);
    if (!figures.ok()) return figures.status();
    const double any = InMilliseconds(figures->any_client);
    const double worst = InMilliseconds(figures->worst_client);
    const double before = InMilliseconds(figures->before);
    if (options.json) {
      nlohmann::ordered_json line;
      line["workload"] = options.workload;
      line["mode"] = options.mode;
      line["run"] = run;
      line["gap_any_client_ms"] = any;
      line["gap_worst_client_ms"] = worst;
      line["gap_before_kill_ms"] = before;
      std::printf("%s\n", line.dump().c_str());
    } else {
      std::printf("%-13s %5d %14.1f %16.1f %12.1f\n", options.workload.c_str(),
                  run, any, worst, before);
    }
    std::fflush(stdout);
  }
  return absl::OkStatus();
}

void PrintHeld(const Options& options, const HeldFigures& figures) {
  if (options.json) {
    nlohmann::ordered_json line;
    line["workload"] = options.workload;
    line["held"] = figures.held;
    line["longest_stall_ms"] = InMilliseconds(figures.longest_stall);
    line["holders_stall_ms"] = InMilliseconds(figures.holders_stall);
    line["release_stall_ms"] = InMilliseconds(figures.release_stall);
    line["busiest_turn_ms"] = InMilliseconds(figures.busiest_turn);
    line["lost"] = figures.lost;
    line["taking_ms"] = InMilliseconds(figures.taking);
    std::printf("%s\n", line.dump().c_str());
  } else {
    std::printf("%-12s %8d %17.1f %17.1f %17.1f %15.1f %6lu %10.1f\n",
                options.workload.c_str(), figures.held,
                InMilliseconds(figures.longest_stall),
                InMilliseconds(figures.holders_stall),
                InMilliseconds(figures.release_stall),
                InMilliseconds(figures.busiest_turn),
                static_cast<unsigned long>(figures.lost),
                InMilliseconds(figures.taking));
  }
  std::fflush(stdout);
}

absl::Status RunHeld(const Options& options) {
  if (!options.json) {
    std::printf("%-12s %8s %17s %17s %17s %15s %6s %10s\n", "workload", "held",
                "longest stall ms", "holder's stall ms", "release stall ms",
                "busiest turn ms", "lost", "taking ms");
  }
  for (const int locks : options.locks) {
    if (Interrupted()) return absl::CancelledError("interrupted");
    std::string folder;
    if (options.mode == "disk") {
      folder =
          (std::filesystem::temp_directory_path() / "held.XXXXXX").string();
      if (mkdtemp(folder.data()) == nullptr) {
        return absl::InternalError(absl::StrCat("cannot make ", folder));
      }
    }
    const absl::StatusOr<HeldFigures> figures =
        MeasureHeld({.locks = locks,
                     .duration = absl::Seconds(options.seconds),
                     .renews = options.workload == "renewed",
                     .folder = folder});
    if (!folder.empty()) std::filesystem::remove_all(folder);
    if (!figures.ok()) return figures.status();
    PrintHeld(options, *figures);
  }
  return absl::OkStatus();
}

absl::Status RunCached(const Options& options) {
  if (options.rate > 0 || options.table > 0 || options.mode == "disk") {
    return absl::InvalidArgumentError(
        "the workload cached has no --rate, --table and --mode");
  }
  return PrintPairs(options, [](const PairOptions& pairs) {
    return MeasureCached(pairs.clients, pairs.duration);
  });
}

absl::Status RunEmbedded(const Options& options) {
  if (options.rate > 0 || options.table > 0 || options.mode == "disk" ||
      (options.workload != "uncontended" && options.workload != "contended")) {
    return absl::InvalidArgumentError(
        "--via=embedded has the workloads uncontended and contended, without "
        "--rate, --table and --mode");
  }
  absl::StatusOr<EmbeddedCluster> cluster = EmbeddedCluster::Start();
  if (!cluster.ok()) return cluster.status();
  return PrintPairs(options, [&](const PairOptions& pairs) {
    return cluster->MeasurePairs(pairs);
  });
}

absl::StatusOr<std::vector<ComparedFigure>> CompareWithPeer(Options options) {
  const absl::Duration turn = absl::Seconds(options.seconds);
  if (options.peer == "etcd-failover")
    return CompareFailoversWithEtcd(options.runs);
  if (options.peer == "etcd") {
    options.mode = "disk";
    options.security = AgentCluster::Security::kCertificates;
    absl::StatusOr<AgentCluster> secured = StartCluster(options);
    if (!secured.ok()) return secured.status();
    return CompareWithEtcd(*secured, options.runs, turn);
  }
  if (options.peer == "curator") {
    options.mode = "disk";
    absl::StatusOr<AgentCluster> on_disks = StartCluster(options);
    if (!on_disks.ok()) return on_disks.status();
    return CompareWithCurator(*on_disks, options.runs, turn);
  }
  options.mode = "memory";
  if (options.peer == "redis-py") {
    absl::StatusOr<AgentCluster> single = StartCluster(options, 1);
    if (!single.ok()) return single.status();
    return CompareWithRedisPy(*single, options.runs, turn);
  }
  absl::StatusOr<AgentCluster> in_memory = StartCluster(options);
  if (!in_memory.ok()) return in_memory.status();
  options.mode = "disk";
  absl::StatusOr<AgentCluster> on_disks = StartCluster(options);
  if (!on_disks.ok()) return on_disks.status();
  return CompareWithRedlock(*in_memory, *on_disks, options.runs, turn);
}

absl::Status RunPeer(const Options& options) {
  const auto figures = CompareWithPeer(options);
  if (!figures.ok()) return figures.status();
  const absl::StatusOr<absl::Duration> floor =
      MeasureRoundTrip(absl::Seconds(options.seconds));
  if (!floor.ok()) return floor.status();
  if (!options.json)
    std::printf("%-41s %-38s %9s %9s  %s\n", "", "against", "cachalot", "peer",
                "ratio");
  for (const auto& [name, peer, ours, peers, ratio] : *figures) {
    if (options.json) {
      const nlohmann::ordered_json line = {
          {"figure", name},
          {"against", peer},
          {"cachalot", ours.median},
          {"cachalot_range", {ours.low, ours.high}},
          {"peer", peers.median},
          {"peer_range", {peers.low, peers.high}},
          {"ratio", ratio.median},
          {"ratio_range", {ratio.low, ratio.high}},
          {"round_trip_us", InMicroseconds(*floor)}};
      std::printf("%s\n", line.dump().c_str());
    } else {
      std::printf("%-41s %-38s %9.1f %9.1f  %.2f (%.2f to %.2f)\n",
                  name.c_str(), peer.c_str(), ours.median, peers.median,
                  ratio.median, ratio.low, ratio.high);
    }
  }
  if (!options.json)
    std::printf("a round trip on loopback takes %.0f us\n",
                InMicroseconds(*floor));
  return absl::OkStatus();
}

absl::Status RunReconnect(Options options) {
  options.security = AgentCluster::Security::kCertificates;
  absl::StatusOr<AgentCluster> cluster = StartCluster(options);
  if (!cluster.ok()) return cluster.status();
  for (const int clients : options.clients) {
    const absl::StatusOr<absl::Duration> time =
        MeasureReconnect(*cluster, clients);
    if (!time.ok()) return time.status();
    const nlohmann::ordered_json line = {
        {"workload", options.workload},
        {"clients", clients},
        {"all_locked_ms", InMilliseconds(*time)}};
    if (options.json) {
      std::printf("%s\n", line.dump().c_str());
    } else {
      std::printf("%d clients have locks after %.0f ms\n", clients,
                  InMilliseconds(*time));
    }
  }
  return absl::OkStatus();
}

absl::Status RunInterfaces(const Options& options) {
  absl::StatusOr<AgentCluster> cluster = StartCluster(options);
  if (!cluster.ok()) return cluster.status();
  const absl::StatusOr<std::vector<int>> agents =
      ChooseAgents(*cluster, options.via);
  if (!agents.ok()) return agents.status();
  const auto figures = MeasureInterfaces(*cluster, agents->front(),
                                         absl::Seconds(options.seconds));
  if (!figures.ok()) return figures.status();
  for (const auto& [name, p50_us, ratio] : *figures) {
    if (options.json) {
      const nlohmann::ordered_json line = {
          {"workload", options.workload},
          {"through", name},
          {"p50_us", p50_us.median},
          {"ratio", ratio.median},
          {"ratio_range", {ratio.low, ratio.high}}};
      std::printf("%s\n", line.dump().c_str());
    } else {
      std::printf("%-6s %6.0f us a pair, %.2f times local (%.2f to %.2f)\n",
                  name.c_str(), p50_us.median, ratio.median, ratio.low,
                  ratio.high);
    }
  }
  return absl::OkStatus();
}

absl::Status RunCrowd(const Options& options) {
  for (const int clients : options.clients) {
    absl::StatusOr<AgentCluster> cluster = StartCluster(options);
    if (!cluster.ok()) return cluster.status();
    const auto figures =
        MeasureCrowd(*cluster, clients, absl::Seconds(options.seconds));
    if (!figures.ok()) return figures.status();
    const nlohmann::ordered_json line = {
        {"workload", options.workload},
        {"clients", clients},
        {"kib_per_client", Rounded(figures->kib_per_client, 10)},
        {"elections", figures->elections}};
    std::printf("%s\n", line.dump(options.json ? -1 : 2).c_str());
  }
  return absl::OkStatus();
}

absl::Status RunRenewals(const Options& options) {
  for (const int clients : options.clients) {
    for (const int locks : options.locks) {
      absl::StatusOr<AgentCluster> cluster =
          StartCluster(options, options.agents);
      if (!cluster.ok()) return cluster.status();
      const auto figures =
          MeasureRenewals(*cluster, {.clients = clients,
                                     .locks = locks,
                                     .duration = absl::Seconds(options.seconds),
                                     .in_go = options.in_go,
                                     .kills_leader = options.kills_leader,
                                     .rate = options.rate});
      if (!figures.ok()) return figures.status();
      const nlohmann::ordered_json line = {
          {"workload", options.workload},
          {"clients", clients},
          {"held", locks},
          {"taking_ms", InMilliseconds(figures->taking)},
          {"lost", figures->lost},
          {"elections", figures->elections},
          {"pairs_per_s", std::round(figures->pairs_per_second)},
          {"leader_bytes_per_s", Rounded(figures->leader_bytes_per_second, 1)},
          {"leader_cores", Rounded(figures->leader_cores, 1000)},
          {"agents_cores", Rounded(figures->agents_cores, 1000)}};
      std::printf("%s\n", line.dump(options.json ? -1 : 2).c_str());
    }
  }
  return absl::OkStatus();
}

absl::Status RunIdle(const Options& options) {
  const auto figures =
      MeasureIdle(options.agents, absl::Seconds(options.seconds));
  if (!figures.ok()) return figures.status();
  const nlohmann::ordered_json line = {
      {"workload", options.workload},
      {"agents", options.agents},
      {"packets_per_agent_and_s", Rounded(figures->packets, 10)},
      {"bytes_per_agent_and_s", std::round(figures->bytes)},
      {"agents_cores", Rounded(figures->cores, 1000)}};
  std::printf("%s\n", line.dump(options.json ? -1 : 2).c_str());
  return absl::OkStatus();
}

void PrintCost(const Options& options, const char* name, int clients,
               const CostFigures& figures) {
  const Estimate& lost = figures.lost_percent;
  const Estimate& added = figures.added_p50_us;
  if (!options.json) {
    std::printf(
        "%-12s %7d %9.0f %7.0f %7.1f (%5.1f to %5.1f) %6.0f (%.0f to %.0f)\n",
        name, clients, figures.pairs_per_s.median, figures.p50_us.median,
        lost.median, lost.low, lost.high, added.median, added.low, added.high);
    return;
  }
  const nlohmann::ordered_json line = {
      {"workload", options.workload},
      {"with", name},
      {"clients", clients},
      {"pairs_per_s", figures.pairs_per_s.median},
      {"p50_us", figures.p50_us.median},
      {"lost_percent", lost.median},
      {"lost_percent_range", {lost.low, lost.high}},
      {"added_p50_us", added.median},
      {"added_p50_us_range", {added.low, added.high}}};
  std::printf("%s\n", line.dump().c_str());
}

absl::Status RunCosts(Options options) {
  using enum AgentCluster::Security;
  if (options.rate > 0 || options.table > 0 || options.records ||
      options.security != kNone) {
    return absl::InvalidArgumentError(
        "the workload costs has no --rate, --table, --record and --security");
  }
  // The last one shows what chance alone makes of it.
  static constexpr struct {
    const char* name;
    AgentCluster::Security security;
    bool records;
  } kKinds[] = {{"none", kNone},
                {"key", kKey},
                {"certificates", kCertificates},
                {"record", kNone, true},
                {"none again", kNone}};
  std::vector<AgentCluster> clusters;
  for (const auto& kind : kKinds) {
    options.security = kind.security;
    options.records = kind.records;
    absl::StatusOr<AgentCluster> cluster = StartCluster(options);
    if (!cluster.ok()) return cluster.status();
    clusters.push_back(*std::move(cluster));
  }
  if (!options.json) {
    std::printf("%-12s %7s %9s %7s %24s    %s\n", "with", "clients", "pairs/s",
                "p50 us", "pairs lost, %", "p50 added, us");
  }
  for (const int clients : options.clients) {
    const auto figures =
        MeasureCosts(clusters, {.clients = clients,
                                .duration = absl::Seconds(options.seconds),
                                .via = options.via});
    if (!figures.ok()) return figures.status();
    for (size_t i = 0; i < figures->size(); ++i) {
      PrintCost(options, kKinds[i].name, clients, (*figures)[i]);
    }
  }
  return absl::OkStatus();
}

absl::Status RunWorkload(const Options& options) {
  absl::StatusOr<std::jthread> network = std::jthread();
  if (options.round_trip_ms > 0)
    network = DelayLoopback(absl::Milliseconds(options.round_trip_ms));
  if (!network.ok()) return network.status();
  const std::string& name = options.workload;
  if (!options.peer.empty()) return RunPeer(options);
  if (options.via == "embedded") return RunEmbedded(options);
  if (name == "held" || name == "renewed") return RunHeld(options);
  if (name == "reconnect") return RunReconnect(options);
  if (name == "interfaces") return RunInterfaces(options);
  if (name == "crowd") return RunCrowd(options);
  if (name == "renewals") return RunRenewals(options);
  if (name == "idle") return RunIdle(options);
  if (name == "costs") return RunCosts(options);
  if (name == "cached") return RunCached(options);
  if (name == "failover_kill") return RunOutage(options, Outage::kKillLeader);
  if (name == "failover_stop") return RunOutage(options, Outage::kStopLeader);
  if (name == "restart_all") return RunOutage(options, Outage::kRestartAll);
  return RunPairs(options);
}

ExitCode Main(int argc, char** argv) {
  Options options;
  const auto parser =
      NewApp("Measures lock and release on three agents on loopback.");
  CLI::App& app = *parser;
  app.add_option("--workload", options.workload,
                 "uncontended: every client has a key of its own; contended: "
                 "all have the same one; shared: they hold it together; mixed: "
                 "the same, but one in ten wants it alone; cached: threads of "
                 "this process, each with a cached lock; held: one of three "
                 "members in this "
                 "process holds many locks for --seconds; renewed: the same, "
                 "and they renew themselves; failover_kill, failover_stop, "
                 "restart_all: the longest time without a grant when the "
                 "leader is killed, or stopped, or all agents are killed and "
                 "started again; reconnect: clients connect over TLS at once, "
                 "until all have a lock; costs: what a key, certificates and a "
                 "record cost, side by side; interfaces: one client through "
                 "the local protocol, the thin "
                 "C++ client and HTTP; crowd: what --clients connections with "
                 "a lock each cost one agent; idle: the packets and CPU time "
                 "of --agents without clients; renewals: --clients clients "
                 "of --agents hold --locks for --seconds")
      ->check(CLI::IsMember({"uncontended", "contended", "shared", "mixed",
                             "cached", "held", "renewed", "reconnect", "costs",
                             "interfaces", "crowd", "idle", "renewals",
                             "failover_kill", "failover_stop", "restart_all"}));
  app.add_option("--mode", options.mode,
                 "where the agents keep the locks; disk: in a --data-dir in "
                 "/tmp")
      ->check(CLI::IsMember({"memory", "disk"}));
  using enum AgentCluster::Security;
  AddChoice(app, "--security", options.security,
            {{"none", kNone}, {"key", kKey}, {"certificates", kCertificates}},
            "of the agents: none, key or certificates [none]");
  app.add_flag("--record", options.records, "the agents record their steps");
  app.add_option("--locks", options.locks,
                 "held, renewed, renewals: how many, each in turn")
      ->delimiter(',')
      ->check(CLI::Range(1, 1'000'000));
  app.add_flag("--go", options.in_go,
               "renewals: Go clients instead of C++ ones");
  app.add_flag("--kill", options.kills_leader,
               "renewals: then kill the leader, and hold for another lease");
  app.add_option("--agents", options.agents, "idle, renewals: how many")
      ->check(CLI::Range(3, 500));
  app.add_option("--table", options.table,
                 "uncontended, contended, shared, mixed: so many other locks "
                 "are held meanwhile; says what they cost the agents")
      ->check(CLI::Range(0, 4'000'000));
  app.add_option("--via", options.via,
                 "the agents that clients are connected to; a single client "
                 "takes the leader's; embedded: three members in this process, "
                 "with the clients in the leader's loop")
      ->check(CLI::IsMember({"all", "leader", "follower", "embedded"}));
  app.add_option(
         "--peer", options.peer,
         "runs a fixed set of workloads in turns with a peer, and prints the "
         "ratios. redlock: three redis-servers; etcd: Go clients, disks and "
         "TLS; redis-py: Python clients of one server; curator: Java clients "
         "and disks, against ZooKeeper; etcd-failover: the time without a "
         "grant, with default and with equal election timeouts")
      ->check(CLI::IsMember(
          {"redlock", "etcd", "redis-py", "curator", "etcd-failover"}));
  app.add_option("--round-trip-ms", options.round_trip_ms,
                 "added to each round trip over TCP and UDP, between all "
                 "servers and clients")
      ->check(CLI::Range(0.0, 1000.0));
  app.add_option("--clients", options.clients,
                 "how many at a time, each in turn")
      ->delimiter(',')
      ->check(CLI::Range(1, 16384));
  app.add_option("--rate", options.rate,
                 "pairs that all clients together begin in a second, also "
                 "while earlier ones wait; times count from when a pair was "
                 "due. Without it each begins when the last one is done. "
                 "renewals: the load beside the held locks")
      ->check(CLI::Range(0.1, 1e7));
  app.add_option("--seconds", options.seconds, "of each measurement")
      ->check(CLI::Range(0.1, 3600.0));
  app.add_option("--runs", options.runs,
                 "failover_*, restart_all, --peer: how often")
      ->check(CLI::Range(1, 1000));
  app.add_flag("--json", options.json, "one line of JSON for each figure");
  app.footer("Example:\n  bench --clients=1,64,256 --seconds=3 --json\n");
  try {
    ParseFlags(app, argc, argv);
  } catch (const CLI::ParseError& error) {
    return EndParsing(app, error, "bench");
  }
  CatchInterrupts();
  const absl::Status status = RunWorkload(options);
  return status.ok() ? ExitCode::kOk : Fail("bench", status);
}

}  // namespace
}  // namespace cachalot::tools

int main(int argc, char** argv) {
  return static_cast<int>(cachalot::tools::Main(argc, argv));
}
