#include "tools/dev/benchmark/contest.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"

namespace cachalot::tools {
namespace {

// It repeats the last rate for ever.
Contestant WithRates(const std::vector<double>& rates) {
  return [rates, turn = size_t{0}](const PairOptions&) mutable {
    const double rate = rates[std::min(turn++, rates.size() - 1)];
    return TurnFigures{.per_second = rate,
                       .p99_us = 2 * rate,
                       .client_cpu_us = 3 * rate,
                       .total_cpu_us = 4 * rate};
  };
}

Contest Against(const std::vector<Rival>& peers) {
  return {{"pairs/s", &TurnFigures::per_second},
          "one thread",
          {},
          WithRates({10, 1000}),
          peers};
}

TEST(ContestTest, MeasuresEachSideOnlyWhenItsRateHasStoppedRising) {
  const Contestant slow = WithRates({100, 90, 95, 110, 113, 116, 119, 0, 200});
  const ComparedFigure figure =
      RunContest(Against({{"slow", slow}}), 3).value().front();
  EXPECT_EQ(figure.ours.low, 1000);
  EXPECT_EQ(figure.peers.low, 200);
  EXPECT_EQ(figure.ratio.high, 5);
}

TEST(ContestTest, ShowsTheTailAndTheProcessorTimeForEachPeer) {
  const std::vector<ComparedFigure> figures =
      RunContest(Against({{"a", WithRates({1})}, {"b", WithRates({10})}}), 1)
          .value();
  ASSERT_EQ(figures.size(), 8u);
  EXPECT_EQ(figures[1].name, "p99 us, one thread");
  EXPECT_EQ(figures[1].peers.median, 2);
  EXPECT_EQ(figures[7].name, "total CPU us, one thread");
  EXPECT_EQ(figures[7].peer, "b");
  EXPECT_EQ(figures[7].peers.median, 40);
}

TEST(ContestTest, NamesTheSideThatFails) {
  const Contestant broken = [](const PairOptions&) {
    return absl::UnavailableError("gone");
  };
  EXPECT_EQ(RunContest(Against({{"a", broken}}), 1).status(),
            absl::UnavailableError("a, one thread: gone"));
}

}  // namespace
}  // namespace cachalot::tools
