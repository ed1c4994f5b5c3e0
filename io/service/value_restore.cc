#include "io/service/value_restore.h"

#include <algorithm>
#include <variant>
#include <vector>

#include "engine/types/limits.h"

namespace cachalot {
namespace {

constexpr size_t kRestoredAtATime = 256;
// Between two attempts, and two looks at the deadlines of held-back requests.
constexpr absl::Duration kRestoreLookInterval = absl::Milliseconds(100);

}  // namespace

std::string ValueRestore::Describe() {
  return "this member is restoring the values of a backup, which needs a "
         "quorum and the end of the quarantine; wait for `values_restored` in "
         "its log";
}

bool ValueRestore::HoldBack(FastInstant now, RequestId request, Request& body) {
  const auto* const acquire = std::get_if<AcquireRequest>(&body);
  const bool reads_values = acquire != nullptr ||
                            std::holds_alternative<GetRequest>(body) ||
                            std::holds_alternative<ListLocksRequest>(body);
  if (is_done_ || !reads_values) return false;
  const bool waits = acquire != nullptr && acquire->wait > absl::ZeroDuration();
  const FastInstant deadline =
      now + (waits ? std::min(acquire->wait, limits::WaitMax())
                   : engine_.request_timeout);
  held_back_[request] = {std::move(body), deadline};
  return true;
}

void ValueRestore::LetThrough(FastInstant now, RequestId request) {
  auto held = held_back_.extract(request);
  if (held.empty()) return;
  auto& [body, deadline] = held.mapped();
  auto* const acquire = std::get_if<AcquireRequest>(&body);
  if (acquire != nullptr && acquire->wait > absl::ZeroDuration()) {
    acquire->wait = std::max(deadline - now, absl::Milliseconds(1));
  }
  engine_.submit(request, std::move(body));
}

void ValueRestore::LetAllThrough(FastInstant now) {
  while (!held_back_.empty()) LetThrough(now, held_back_.begin()->first);
}

bool ValueRestore::OnAnswer(RequestId request, const Answer& answer) {
  auto asked = asked_.extract(request);
  if (asked.empty()) return false;
  asked.mapped()(answer);
  if (!marker_.IsNone()) WriteMore();
  return true;
}

void ValueRestore::OnTime(FastInstant now) {
  if (is_done_ || now < next_look_) return;
  next_look_ = now + kRestoreLookInterval;
  std::vector<RequestId> late;
  for (const auto& [request, held] : held_back_) {
    if (held.deadline <= now) late.push_back(request);
  }
  for (const RequestId request : late) {
    if (held_back_.erase(request) == 0) continue;
    engine_.answer(request,
                   {.outcome = Outcome::kUnavailable, .text = Describe()});
  }
  if (asked_.empty()) TakeMarker();
}

FastInstant ValueRestore::NextDeadline() const { return next_look_; }

void ValueRestore::Ask(Request body, Then then) {
  const RequestId request = engine_.new_request();
  asked_[request] = std::move(then);
  engine_.submit(request, std::move(body));
}

void ValueRestore::TakeMarker() {
  has_failed_ = false;
  Ask(AcquireRequest{.key = kRestoreKey,
                     .ttl = limits::TtlMax(),
                     .wait = limits::WaitMax()},
      [this](const Answer& grant) {
        if (grant.outcome != Outcome::kOk) return;
        marker_ = grant.token;
        if (grant.values == std::vector{options_.backup_id}) Finish();
      });
}

void ValueRestore::WriteMore() {
  KeptValues& values = options_.values;
  while (!has_failed_ && !values.empty() && asked_.size() < kRestoredAtATime) {
    KeptValues::value_type item = std::move(values.back());
    values.pop_back();
    Write(std::move(item));
  }
  if (!asked_.empty() || marker_.IsNone()) return;
  if (has_failed_) return ReleaseMarker();
  Ask(SetValueRequest{kRestoreKey, marker_, options_.backup_id, true},
      [this](const Answer& answer) {
        // kBusy: the restored values have taken all the room.
        has_failed_ =
            answer.outcome != Outcome::kOk && answer.outcome != Outcome::kBusy;
        if (!has_failed_) Finish();
      });
}

void ValueRestore::Write(KeptValues::value_type item) {
  const auto note = [this, item](Outcome outcome, Outcome refusal) {
    if (outcome == Outcome::kOk) {
      ++written_;
    } else if (outcome == refusal || outcome == Outcome::kInvalid) {
      ++skipped_;
    } else {
      has_failed_ = true;
      options_.values.push_back(item);
    }
  };
  // With `holding` it fails if another member may have the marker by now.
  AcquireRequest acquire = {.key = item.first,
                            .ttl = absl::Minutes(1),
                            .wait = absl::Seconds(2),
                            .holding = {marker_}};
  Ask(std::move(acquire), [this, item = std::move(item),
                           note](const Answer& grant) {
    if (grant.outcome != Outcome::kOk)
      return note(grant.outcome, Outcome::kTimedOut);
    const ReleaseRequest release = {.key = item.first, .token = grant.token};
    if (!grant.values.empty()) return Ask(release, [](const Answer&) {});
    Ask(SetValueRequest{item.first, grant.token, item.second, true},
        [this, note, release](const Answer& set) {
          note(set.outcome, Outcome::kBusy);
          Ask(release, [](const Answer&) {});
        });
  });
}

void ValueRestore::Finish() {
  ReleaseMarker();
  is_done_ = true;
  options_.on_done(written_, skipped_);
}

void ValueRestore::ReleaseMarker() {
  Ask(ReleaseRequest{.key = kRestoreKey, .token = std::exchange(marker_, {})},
      [](const Answer&) {});
}

}  // namespace cachalot
