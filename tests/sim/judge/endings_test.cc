#include "sim/checkers/endings.h"

#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "gtest/gtest.h"

namespace cachalot::sim {
namespace {

constexpr ClusterId kA = {.high = 1, .low = 1};
constexpr ClusterId kB = {.high = 1, .low = 2};
constexpr ClusterId kC = {.high = 1, .low = 3};

TEST(EndingsTest, RefusesACircle) {
  Endings endings;
  EXPECT_FALSE(endings.ObserveEnd(kA, kB).has_value());
  EXPECT_FALSE(endings.ObserveEnd(kB, kC).has_value());
  EXPECT_TRUE(endings.ObserveEnd(kC, kA).has_value());
}

TEST(EndingsTest, RefusesASecondEnd) {
  Endings endings;
  EXPECT_FALSE(endings.ObserveEnd(kA, kB).has_value());
  EXPECT_TRUE(endings.ObserveEnd(kA, kC).has_value());
}

TEST(EndingsTest, RefusesToGiveUpAClusterWithALeader) {
  Endings endings;
  const auto is_refused = [&](const Endings::GivenUp& given_up) {
    return endings.CheckGivenUp(given_up).has_value();
  };
  const absl::Duration just_now = absl::Seconds(1);
  EXPECT_TRUE(
      is_refused({.cluster = kA, .leaderless = just_now, .took_part = true}));
  EXPECT_FALSE(is_refused(
      {.cluster = kA, .leaderless = absl::Seconds(10), .took_part = true}));
  EXPECT_FALSE(is_refused({.cluster = kA, .took_part = true}));
  EXPECT_FALSE(is_refused({.cluster = kA, .leaderless = just_now}))
      << "a birth that failed";
  EXPECT_FALSE(endings.ObserveEnd(kA, kB).has_value());
  EXPECT_FALSE(
      is_refused({.cluster = kA, .leaderless = just_now, .took_part = true}));
}

}  // namespace
}  // namespace cachalot::sim
