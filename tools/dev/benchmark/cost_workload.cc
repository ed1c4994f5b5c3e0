#include "tools/dev/benchmark/cost_workload.h"

#include <algorithm>
#include <cmath>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "tools/base/interrupt.h"

namespace cachalot::tools {

Estimate Estimate::Of(std::vector<double> values) {
  CHECK(!values.empty());
  std::sort(values.begin(), values.end());
  // How many lie below the true median is binomial: two standard deviations of
  // that are the root of their number.
  const auto count = static_cast<double>(values.size());
  const auto outside =
      static_cast<size_t>(std::max(0.0, count / 2 - std::sqrt(count)));
  return {values[values.size() / 2], values[outside],
          values[values.size() - 1 - outside]};
}

absl::StatusOr<std::vector<CostFigures>> MeasureCosts(
    std::vector<AgentCluster>& clusters, PairOptions options) {
  constexpr absl::Duration kTurn = absl::Milliseconds(100);
  const auto rounds =
      static_cast<size_t>(std::max<int64_t>(1, options.duration / kTurn));
  options.duration = kTurn;
  options.warm_up = kTurn / 4;
  std::vector<std::vector<double>> rates(clusters.size());
  std::vector<std::vector<double>> times(clusters.size());
  for (size_t round = 0; round < rounds; ++round) {
    if (Interrupted()) return absl::CancelledError("interrupted");
    for (size_t turn = 0; turn < clusters.size(); ++turn) {
      const size_t i = (round + turn) % clusters.size();
      const absl::StatusOr<PairFigures> pairs =
          MeasurePairs(clusters[i], options);
      if (!pairs.ok()) return pairs.status();
      rates[i].push_back(static_cast<double>(pairs->latencies.count()) /
                         absl::ToDoubleSeconds(kTurn));
      times[i].push_back(
          absl::ToDoubleMicroseconds(pairs->latencies.Quantile(0.5)));
    }
  }
  std::vector<CostFigures> figures;
  for (size_t i = 0; i < clusters.size(); ++i) {
    std::vector<double> lost;
    std::vector<double> added;
    for (size_t round = 0; round < rounds; ++round) {
      lost.push_back(100 * (rates[0][round] - rates[i][round]) /
                     std::max(1.0, rates[0][round]));
      added.push_back(times[i][round] - times[0][round]);
    }
    figures.push_back({Estimate::Of(rates[i]), Estimate::Of(times[i]),
                       Estimate::Of(lost), Estimate::Of(added)});
  }
  return figures;
}

}  // namespace cachalot::tools
