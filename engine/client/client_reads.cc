#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/client/client.h"
#include "engine/types/limits.h"

// What the leader answers without the log: lists, watches, and the orders of
// administrators.

namespace cachalot {

Client::PendingRead& Client::AddRead(FastInstant now, RequestId request,
                                     Read read) {
  read.number = ++last_read_;
  PendingRead& pending = reads_[read.number];
  pending = PendingRead{.request = request,
                        .read = std::move(read),
                        .next_send = now,
                        .backoff = FirstRetry(),
                        .answer_by = now + options_.request_timeout};
  next_answer_by_ = std::min(next_answer_by_, pending.answer_by);
  return pending;
}

void Client::SubmitRead(FastInstant now, RequestId request, Read read) {
  PendingRead& pending = AddRead(now, request, std::move(read));
  if (CanSend() && std::holds_alternative<GetRequest>(pending.read.what)) {
    SendRead(now, pending);
  }
  next_send_ = std::min(next_send_, pending.next_send);
  SendDue(now);
}

void Client::SubmitWatch(FastInstant now, RequestId request,
                         const WatchRequest& body) {
  if (watches_.size() >= limits::kWatchesPerNodeMax) {
    return Answer(request, Outcome::kBusy,
                  absl::StrCat("this member has ", limits::kWatchesPerNodeMax,
                               " watches, the most that one may have: watch a "
                               "prefix instead of many keys"));
  }
  Watch(now, request, body,
        now + std::clamp(body.wait, absl::ZeroDuration(), limits::WaitMax()));
}

// In rounds, so that a leader that is gone is told from locks that are quiet.
void Client::Watch(FastInstant now, RequestId request, WatchRequest watch,
                   FastInstant end) {
  watch.wait = std::min(
      {end - now, limits::WatchRoundMax(), options_.request_timeout / 4});
  PendingRead& pending = AddRead(now, request, {.what = std::move(watch)});
  pending.watch_end = end;
  watches_[request] = pending.read.number;
  if (CanSend()) SendRead(now, pending);
  next_send_ = std::min(next_send_, pending.next_send);
  SendDue(now);
}

void Client::WithdrawWatch(RequestId request) {
  const auto watch = watches_.extract(request);
  if (watch.empty()) return;
  reads_.erase(watch.mapped());
  Answer(request, Outcome::kWithdrawn);
}

void Client::SendRead(FastInstant now, PendingRead& pending) {
  output_.reads.push_back(pending.read);
  pending.was_sent = true;
  pending.next_send = now + pending.backoff;
  if (const auto* watch = std::get_if<WatchRequest>(&pending.read.what)) {
    pending.next_send = pending.next_send + watch->wait;
  }
  pending.backoff = std::min(pending.backoff * 2, options_.retry_max);
}

void Client::Receive(FastInstant now, const ReadResult& result) {
  auto found = reads_.extract(result.number);
  if (found.empty()) return;
  PendingRead& pending = found.mapped();
  auto* const watch = std::get_if<WatchRequest>(&pending.read.what);
  const bool is_quiet = result.outcome == Outcome::kOk &&
                        result.news.events.empty() && !result.news.missed;
  if (watch != nullptr && is_quiet && now < pending.watch_end) {
    watch->from = result.news.next;
    return Watch(now, pending.request, std::move(*watch), pending.watch_end);
  }
  watches_.erase(pending.request);
  // A leader before 0.11.0 reads this request as a ListMembersRequest.
  if (std::holds_alternative<FinalizeUpgradeRequest>(pending.read.what) &&
      !result.members.empty()) {
    return Answer(
        pending.request, Outcome::kRefused,
        "the leader runs an older release; upgrade all members first");
  }
  Answer(pending.request, result.outcome, result.text);
  cachalot::Answer& answer = output_.answers.back().answer;
  answer.locks = result.locks;
  answer.more = result.more;
  answer.members = result.members;
  answer.waiters = result.waiters;
  answer.holder = result.holder;
  answer.term = result.term;
  answer.remaining = result.remaining;
  if (!result.value.empty()) answer.values = {result.value};
  answer.news = result.news;
  if (!IsList(pending.read) || reads_.size() - watches_.size() < kListsAtATime)
    return;
  next_send_ = now;
  SendDue(now);
}

void Client::AnswerLate(const PendingRead& pending) {
  watches_.erase(pending.request);
  if (pending.read.IsOrder() && pending.was_sent) {
    return Answer(pending.request, Outcome::kUnknown,
                  "no answer came in time; it may have happened, or may yet");
  }
  Answer(pending.request, Outcome::kUnavailable, "no leader answered in time");
}

}  // namespace cachalot
