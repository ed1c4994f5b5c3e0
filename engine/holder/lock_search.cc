#include "engine/holder/lock_search.h"

#include <algorithm>
#include <utility>

namespace cachalot {
namespace {

constexpr absl::Duration kSearchPause = absl::Milliseconds(50);

}  // namespace

LockSearch::LockSearch(FastInstant now, ClientRequest request,
                       absl::Duration timeout, LeaseHolder& holder)
    : request_(std::move(request)), end_(now + timeout) {
  request_.is_portable = true;
  Submit(now, request_, holder);
}

void LockSearch::Submit(FastInstant now, const ClientRequest& request,
                        LeaseHolder& holder) {
  number_ = number_.Next();
  holder.SubmitForeign(now, number_, request);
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
  Submit(now, request_, holder);
  return std::nullopt;
}

std::optional<Answer> LockSearch::Consider(FastInstant now, Answer&& answer,
                                           LeaseHolder& holder) {
  const bool was_fetching = std::exchange(is_fetching_, false);
  if (was_fetching && answer.outcome == Outcome::kOk) {
    Submit(now, request_, holder);
    return std::nullopt;
  }
  // Nothing has been written, whatever has become of the renewal.
  if (answer.outcome == Outcome::kLeaving ||
      (was_fetching && answer.outcome == Outcome::kUnknown)) {
    answer.outcome = Outcome::kUnavailable;
  }
  const bool is_unavailable = answer.outcome == Outcome::kUnavailable;
  // An owner names a lock only at one agent.
  if (request_.token().IsNone() ||
      (!is_unavailable && answer.outcome != Outcome::kNotHeld)) {
    return std::move(answer);
  }
  const bool needs_lock_here =
      is_unavailable && request_.is<GrantRequest::Write>();
  is_moving_ = needs_lock_here && request_.secret != 0;
  if (needs_lock_here && !is_moving_ && !was_fetching && now < end_) {
    ClientRequest renewal = request_;
    renewal.as<GrantRequest>()->what = GrantRequest::Renew();
    is_fetching_ = true;
    Submit(now, renewal, holder);
    return std::nullopt;
  }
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
