#include "engine/membership/answer_limit.h"

#include <algorithm>

#include "absl/time/time.h"

namespace cachalot {
namespace {

constexpr absl::Duration kBetweenAnswers = absl::Seconds(1);
constexpr absl::Duration kStrangersPeriod = absl::Seconds(2);

}  // namespace

bool AnswerLimit::Allow(SlowInstant now, NodeId peer) {
  if (again_at_.size() >= forget_at_) {
    absl::erase_if(again_at_, [now](const auto& a) { return a.second <= now; });
    // Twice as many as are still needed: looking through them costs little
    // each time, taken together.
    forget_at_ = std::clamp(2 * again_at_.size(), kForgetAtMin, kMax);
  }
  if (again_at_.size() >= kMax) return false;
  const auto [it, is_new] = again_at_.try_emplace(peer, now);
  if (now < it->second) return false;
  it->second = now + kBetweenAnswers;
  return true;
}

bool AnswerLimit::AllowStranger(SlowInstant now) {
  if (now - strangers_since_ >= kStrangersPeriod) {
    strangers_since_ = now;
    strangers_ = 0;
  }
  if (strangers_ >= kStrangersMax) return false;
  ++strangers_;
  return true;
}

}  // namespace cachalot
