#include "io/os/busy_polling.h"

#include <algorithm>

namespace cachalot {
namespace {

// A busy loop polls on after one long wait, but not after two.
constexpr int kScoreToPoll = 16;
constexpr int kScoreDivisor = 4;
constexpr int kScoreMax = kScoreToPoll * kScoreDivisor;

// A thread that computes keeps the processor for its whole time slice after a
// yield, whereas a wake-up would preempt it. The pause limits that loss to 3%.
constexpr int64_t kYieldMax = 1'500'000;
constexpr int64_t kPausePerYield = 32;
constexpr int64_t kPollingPauseMax = 1'000'000'000;

}  // namespace

int64_t BusyPolling::Allowance(int64_t now) const {
  return score_ >= kScoreToPoll && now >= paused_until_ ? kLimit : 0;
}

void BusyPolling::NoteYield(int64_t begin, int64_t end) {
  if (end - begin <= kYieldMax) return;
  paused_until_ =
      end + std::min(kPausePerYield * (end - begin), kPollingPauseMax);
}

void BusyPolling::NoteWait(int64_t allowance, int64_t length) {
  // A sleep includes the wake-ups that polling would save.
  const bool is_short = length <= (allowance > 0 ? allowance : 2 * kLimit);
  score_ = is_short ? std::min(score_ + 1, kScoreMax) : score_ / kScoreDivisor;
}

}  // namespace cachalot
