#include "io/os/busy_polling.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr int64_t kMicrosecond = 1000;
constexpr int64_t kMillisecond = 1000 * kMicrosecond;
constexpr int kWaits = 10'000;

// A loop whose events come after `gaps`, in rotation.
struct Loop {
  void Run(const std::vector<int64_t>& gaps) {
    for (size_t i = 0; i < kWaits; ++i) {
      const int64_t gap = gaps[i % gaps.size()];
      const int64_t allowance = polling.Allowance(now);
      int64_t length = gap;
      if (allowance > 0 && yield > 0) {
        polling.NoteYield(now, now + yield);
        length = std::max(gap, yield);
      }
      sleeps += gap > allowance ? 1 : 0;
      polled_in_vain += gap > allowance ? allowance : 0;
      delay += length - gap;
      polling.NoteWait(allowance, length);
      now += length;
    }
  }

  int64_t yield = 0;  // for how long another thread keeps the processor
  BusyPolling polling;
  int64_t now = 0;
  int64_t sleeps = 0;
  int64_t polled_in_vain = 0;
  int64_t delay = 0;
};

TEST(BusyPollingTest, ABusyLoopSleepsOnlyAtItsPauses) {
  std::vector<int64_t> gaps(99, 100 * kMicrosecond);
  gaps.push_back(5 * kMillisecond);
  Loop loop;
  loop.Run(gaps);
  EXPECT_LE(loop.sleeps, kWaits / 100 + 16);
}

TEST(BusyPollingTest, HeartbeatsAndTheirAnswersCauseNoPolling) {
  Loop loop;
  loop.Run({50 * kMillisecond, 60 * kMicrosecond, 20 * kMicrosecond,
            20 * kMicrosecond});
  EXPECT_EQ(loop.polled_in_vain, 0);
}

TEST(BusyPollingTest, NoSteadyRateWastesATenthOfAProcessor) {
  for (int64_t gap = 10 * kMicrosecond; gap < 10 * kMillisecond;
       gap += gap / 10) {
    Loop loop;
    loop.Run({gap});
    EXPECT_LT(loop.polled_in_vain, loop.now / 10) << gap;
  }
}

TEST(BusyPollingTest, PollingEndsWithTheLoad) {
  Loop loop;
  loop.Run({50 * kMicrosecond});
  loop.Run({10 * kMillisecond});
  EXPECT_EQ(loop.polled_in_vain, 2 * BusyPolling::kLimit);
}

TEST(BusyPollingTest, AThreadThatComputesCostsLittleAndOnlyWhileItRuns) {
  Loop loop = {.yield = 4 * kMillisecond};
  loop.Run({100 * kMicrosecond});
  EXPECT_GT(loop.delay, 0);
  EXPECT_LT(loop.delay, loop.now / 25);
  loop.yield = 0;
  loop.Run({100 * kMicrosecond});
  EXPECT_EQ(loop.polling.Allowance(loop.now), BusyPolling::kLimit);
}

}  // namespace
}  // namespace cachalot
