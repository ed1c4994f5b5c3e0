#include "engine/holder/lock_search.h"

#include <algorithm>
#include <utility>

namespace cachalot {
namespace {

constexpr absl::Duration kSearchPause = absl::Milliseconds(50);

}  // namespace

LockSearch::LockSearch(FastInstant now, ClientRequest request,
                       absl::Duration timeout, LeaseHolder& holder)
    : request_(std::move(request)), end_(now + timeout), number_(1) {
  holder.SubmitForeign(now, number_, request_);
}

std::optional<Answer> LockSearch::Advance(FastInstant now,
                                          LeaseHolder& holder) {
  if (answer_.has_value())
    return Consider(now, *std::exchange(answer_, std::nullopt), holder);
  if (ask_at_ == FastInstant::Never()) return std::nullopt;
  // No request is open, so nothing is in doubt.
  if (end_ <= now || (!is_moving_ && holder.chooser().is_unreachable()))
    return refusal_;
  if (ask_at_ > now) return std::nullopt;
  if (holder.chooser().active() == nullptr) {
    ask_at_ = now + kSearchPause;
    return std::nullopt;
  }
  ask_at_ = FastInstant::Never();
  number_ = number_.Next();
  holder.SubmitForeign(now, number_, request_);
  return std::nullopt;
}

std::optional<Answer> LockSearch::Consider(FastInstant now, Answer&& answer,
                                           LeaseHolder& holder) {
  const bool is_unavailable = answer.outcome == Outcome::kUnavailable;
  // An owner names a lock only at one agent.
  if (request_.token().IsNone() ||
      (!is_unavailable && answer.outcome != Outcome::kNotHeld)) {
    return std::move(answer);
  }
  is_moving_ = request_.is_portable && is_unavailable;
  if (!refusal_.has_value()) refusal_ = std::move(answer);
  if (holder.chooser().has_alternatives()) {
    holder.PassOver(now);
  } else if (!is_moving_) {
    return refusal_;
  }
  if (is_moving_) holder.ForgetPassed();
  ask_at_ = now + kSearchPause;
  return std::nullopt;
}

FastInstant LockSearch::NextDeadline() const {
  return ask_at_ == FastInstant::Never() ? ask_at_ : std::min(ask_at_, end_);
}

}  // namespace cachalot
