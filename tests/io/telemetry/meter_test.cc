#include "io/telemetry/meter.h"

#include <cstdint>

#include "absl/time/time.h"
#include "engine/base/random.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

TEST(DriftMeterTest, FindsTheRateBehindQueuesAndLeaders) {
  Random random(1);
  DriftMeter meter;
  SlowInstant now;
  Term term;
  for (const int64_t ppm : {2000, 0, -500}) {
    term = term.Next();
    ClusterTime time;
    for (int second = 0; second < 200; ++second) {
      time = time + absl::Seconds(1);
      now = now + absl::Microseconds(1'000'000 + ppm);
      const absl::Duration queue = random.Chance(1, 2)
                                       ? absl::Milliseconds(300)
                                       : absl::Microseconds(200);
      meter.Note(now + random.Between(absl::ZeroDuration(), queue), term, time);
      if (second == 10) {
        EXPECT_EQ(meter.ppm(), 0);
      }
    }
    EXPECT_LT(std::abs(meter.ppm() - ppm), 50) << meter.ppm();
  }
}

}  // namespace
}  // namespace cachalot
