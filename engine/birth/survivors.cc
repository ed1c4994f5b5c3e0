#include "engine/birth/survivors.h"

#include <utility>

#include "absl/algorithm/container.h"

namespace cachalot {
namespace {

// Who has said nothing for so long may have found a leader. Longer than those
// without a cluster wait between two questions, and than members do.
constexpr absl::Duration Lately() { return absl::Seconds(15); }
constexpr absl::Duration LookInterval() { return absl::Seconds(1); }

}  // namespace

Survivors::Survivors(std::string name, std::vector<std::string> founders,
                     absl::Duration delay)
    : name_(std::move(name)), founders_(std::move(founders)), delay_(delay) {
  // One that is no founder joins what the others found.
  if (!absl::c_linear_search(founders_, name_)) founders_.clear();
}

void Survivors::Hear(SlowInstant now, absl::string_view name, State state) {
  if (name == name_ || !absl::c_linear_search(founders_, name)) return;
  heard_[std::string(name)] = {.state = state, .at = now};
}

// One that still has its log could help the voters that are missing to go on
// with the old cluster. So it counts for giving that one up, and not for
// founding another.
bool Survivors::AreMost(SlowInstant now) const {
  const auto counts = [this, now](const auto& other) {
    const Heard& heard = other.second;
    return heard.at >= since_ && now - heard.at < Lately() &&
           (heard.state == State::kSeeks || state_ == State::kLost);
  };
  const auto others = static_cast<size_t>(absl::c_count_if(heard_, counts));
  return 2 * (others + 1) > founders_.size();
}

bool Survivors::Update(SlowInstant now, State state) {
  if (founders_.empty()) return false;
  if (state != state_) {
    state_ = state;
    since_ = now;
    next_look_ = state == State::kFine ? SlowInstant::Never() : now + delay_;
  }
  if (next_look_ > now) return false;
  next_look_ = now + LookInterval();
  return AreMost(now);
}

}  // namespace cachalot
