#include "tools/dev/benchmark/contest.h"

#include <cstddef>
#include <ranges>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "tools/base/interrupt.h"

namespace cachalot::tools {
namespace {

absl::StatusOr<TurnFigures> RunTurn(const Contest& contest, const Rival& side) {
  if (Interrupted()) return absl::CancelledError("interrupted");
  absl::StatusOr<TurnFigures> figures = side.measure(contest.options);
  if (figures.ok()) return figures;
  return absl::Status(figures.status().code(),
                      absl::StrCat(side.name, ", ", contest.workload, ": ",
                                   figures.status().message()));
}

// A rate is steady when several turns in a row set no record. Each record must
// exceed the last by a factor, so noise cannot prolong this for ever.
absl::Status WarmUntilSteady(const Contest& contest, const Rival& side) {
  constexpr int kSteadyTurns = 3;
  constexpr double kRecordFactor = 1.05;
  double record = 0;
  for (int steady = 0; steady < kSteadyTurns;) {
    const absl::StatusOr<TurnFigures> figures = RunTurn(contest, side);
    if (!figures.ok()) return figures.status();
    if (figures->per_second > record * kRecordFactor) {
      record = figures->per_second;
      steady = 0;
    } else {
      ++steady;
    }
  }
  return absl::OkStatus();
}

std::vector<double> ValuesOf(const Metric& metric,
                             const std::vector<TurnFigures>& turns) {
  std::vector<double> values;
  values.reserve(turns.size());
  for (const TurnFigures& turn : turns) values.push_back(turn.*metric.value);
  return values;
}

// A divisor of zero counts as one, because JSON has no infinity.
std::vector<double> RatiosOf(std::vector<double> ours,
                             const std::vector<double>& theirs) {
  for (auto [our, their] : std::views::zip(ours, theirs)) {
    if (their > 0) our /= their;
  }
  return ours;
}

}  // namespace

ComparedFigure Compare(std::string name, std::string peer,
                       const std::vector<double>& ours,
                       const std::vector<double>& theirs) {
  return {std::move(name), std::move(peer), Estimate::Of(ours),
          Estimate::Of(theirs), Estimate::Of(RatiosOf(ours, theirs))};
}

absl::StatusOr<std::vector<ComparedFigure>> RunContest(const Contest& contest,
                                                       int turns) {
  // Cachalot runs between the peers, because the speed of a machine changes.
  constexpr size_t kOurs = 1;
  std::vector<Rival> sides = contest.peers;
  sides.insert(sides.begin() + kOurs, {"Cachalot", contest.ours});
  for (const Rival& side : sides) {
    const absl::Status warmed = WarmUntilSteady(contest, side);
    if (!warmed.ok()) return warmed;
  }
  std::vector<std::vector<TurnFigures>> results(sides.size());
  for (int turn = 0; turn < turns; ++turn) {
    for (size_t i = 0; i < sides.size(); ++i) {
      const absl::StatusOr<TurnFigures> figures = RunTurn(contest, sides[i]);
      if (!figures.ok()) return figures.status();
      results[i].push_back(*figures);
    }
  }
  std::vector<ComparedFigure> figures;
  for (size_t i = 0; i < sides.size(); ++i) {
    if (i == kOurs) continue;
    for (const Metric& metric :
         {contest.headline, Metric{"p99 us", &TurnFigures::p99_us},
          Metric{"client CPU us", &TurnFigures::client_cpu_us},
          Metric{"total CPU us", &TurnFigures::total_cpu_us}}) {
      figures.push_back(Compare(
          absl::StrCat(metric.name, ", ", contest.workload), sides[i].name,
          ValuesOf(metric, results[kOurs]), ValuesOf(metric, results[i])));
    }
  }
  return figures;
}

}  // namespace cachalot::tools
