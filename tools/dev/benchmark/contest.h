#ifndef TOOLS_DEV_BENCHMARK_CONTEST_H_
#define TOOLS_DEV_BENCHMARK_CONTEST_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/dev/benchmark/cost_workload.h"
#include "tools/dev/benchmark/pair_workload.h"

namespace cachalot::tools {

// What one system has achieved in one turn.
struct TurnFigures {
  double pairs = 0;
  double per_second = 0;  // pairs; with Wanted::kOne, hand-offs
  double p50_us = 0;
  double p99_us = 0;
  // The processor time of a pair, without and with the servers.
  double client_cpu_us = 0;
  double total_cpu_us = 0;
};

// Runs one turn.
using Contestant =
    std::function<absl::StatusOr<TurnFigures>(const PairOptions&)>;

struct Rival {
  std::string name;  // of a peer: with its version
  Contestant measure;
};

struct Metric {
  const char* name;
  double TurnFigures::* value;
};

// One workload, which Cachalot and its peers run in turns.
struct Contest {
  Metric headline;
  const char* workload;
  PairOptions options;
  Contestant ours;
  std::vector<Rival> peers;  // not empty
};

struct ComparedFigure {
  std::string name;
  std::string peer;
  Estimate ours;
  Estimate peers;
  Estimate ratio;  // ours to the peer's, turn by turn
};

// REQUIRES: both have a value for each turn.
ComparedFigure Compare(std::string name, std::string peer,
                       const std::vector<double>& ours,
                       const std::vector<double>& theirs);

// Warms each contestant until its rate is steady, and then measures `turns`
// turns. For each peer it returns the headline, the 99th percentile and the two
// processor times.
// Errors: those of a contestant, with its name; Cancelled.
absl::StatusOr<std::vector<ComparedFigure>> RunContest(const Contest& contest,
                                                       int turns);

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_CONTEST_H_
