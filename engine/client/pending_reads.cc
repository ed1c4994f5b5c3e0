#include "engine/client/pending_reads.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/client/refusals.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

bool IsList(const Read& read) {
  return !read.IsOrder() && !read.IsWatch() &&
         !std::holds_alternative<GetRequest>(read.what);
}

void CopyResult(const ReadResult& result, Answer& answer) {
  answer.locks = result.locks;
  answer.more = result.more;
  answer.members = result.members;
  answer.waiters = result.waiters;
  answer.holder = result.holder;
  answer.term = result.term;
  answer.remaining = result.remaining;
  if (!result.value.empty()) answer.values = {result.value};
  answer.news = result.news;
  answer.voter_clocks = result.voter_clocks;
}

}  // namespace

PendingReads::Pending& PendingReads::Add(ClientCore& core, FastInstant now,
                                         RequestId request, Read read) {
  read.number = ++last_number_;
  Pending& pending = reads_[last_number_];
  pending = {.request = request,
             .read = std::move(read),
             .next_send = now,
             .backoff = core.FirstRetry(),
             .deadline = now + core.options.request_timeout};
  core.TimeOutBy(pending.deadline);
  // These are frequent, and must not cost a pass over all reads.
  const bool is_frequent = !IsList(pending.read) && !pending.read.IsOrder();
  if (core.has_leader() && is_frequent) Send(core, now, pending);
  core.SendBy(pending.next_send);
  return pending;
}

void PendingReads::Submit(ClientCore& core, FastInstant now, RequestId request,
                          Read read) {
  Add(core, now, request, std::move(read));
}

void PendingReads::SubmitWatch(ClientCore& core, FastInstant now,
                               RequestId request, const WatchRequest& watch) {
  if (watches_.size() >= limits::kWatchesPerNodeMax) {
    core.Respond(request, Outcome::kBusy,
                 absl::StrCat("this member has ", limits::kWatchesPerNodeMax,
                              " watches, the most that one may have: watch a "
                              "prefix instead of many keys"));
    return;
  }
  WatchOneRound(
      core, now, request, watch,
      now + std::clamp(watch.wait, absl::ZeroDuration(), limits::WaitMax()));
}

// Rounds distinguish a failed leader from locks that do not change.
void PendingReads::WatchOneRound(ClientCore& core, FastInstant now,
                                 RequestId request, WatchRequest watch,
                                 FastInstant end) {
  watch.wait = std::min(
      {end - now, limits::WatchRoundMax(), core.options.request_timeout / 4});
  Add(core, now, request, {.what = std::move(watch)}).watch_end = end;
  watches_[request] = last_number_;
}

bool PendingReads::OnResult(ClientCore& core, FastInstant now,
                            const ReadResult& result) {
  auto found = reads_.extract(result.number);
  if (found.empty()) return false;
  Pending& pending = found.mapped();
  auto* const watch = std::get_if<WatchRequest>(&pending.read.what);
  const bool is_quiet = result.outcome == Outcome::kOk &&
                        result.news.events.empty() && !result.news.missed;
  if (watch != nullptr && is_quiet && now < pending.watch_end) {
    watch->from = result.news.next;
    WatchOneRound(core, now, pending.request, std::move(*watch),
                  pending.watch_end);
    return true;
  }
  watches_.erase(pending.request);
  CopyResult(result,
             core.Respond(pending.request, result.outcome, result.text));
  if (!IsList(pending.read) || other_count() < kListsAtATime) return false;
  core.next_send = now;
  return true;
}

void PendingReads::Withdraw(ClientCore& core, RequestId request) {
  const auto watch = watches_.extract(request);
  if (watch.empty()) return;
  reads_.erase(watch.mapped());
  core.Respond(request, Outcome::kWithdrawn);
}

void PendingReads::FailAllAsLeaving(ClientCore& core) {
  for (const auto& [number, pending] : reads_) {
    core.RespondLeaving(pending.request,
                        pending.read.IsOrder() && pending.was_sent);
  }
  reads_.clear();
  watches_.clear();
}

void PendingReads::TimeOut(ClientCore& core, FastInstant now) {
  for (auto next = reads_.begin(); next != reads_.end();) {
    const Pending& pending = next->second;
    if (now < pending.deadline) {
      core.TimeOutBy(pending.deadline);
      ++next;
      continue;
    }
    if (pending.read.IsOrder() && pending.was_sent) {
      core.Respond(pending.request, Outcome::kUnknown, kNoAnswerInTimeText);
    } else {
      core.Respond(pending.request, Outcome::kUnavailable,
                   "no leader answered in time");
    }
    watches_.erase(pending.request);
    next = reads_.erase(next);
  }
}

void PendingReads::RetransmitAllAt(const ClientCore& core, FastInstant time) {
  for (auto& [number, pending] : reads_) {
    pending.next_send = time;
    pending.backoff = core.FirstRetry();
  }
}

void PendingReads::SendDue(ClientCore& core, FastInstant now) {
  size_t lists = 0;
  for (auto& [number, pending] : reads_) {
    // The other lists follow when these are answered.
    if (IsList(pending.read) && ++lists > kListsAtATime) continue;
    if (pending.next_send <= now) Send(core, now, pending);
    core.SendBy(pending.next_send);
  }
}

void PendingReads::Send(ClientCore& core, FastInstant now, Pending& pending) {
  core.output.reads.push_back(pending.read);
  pending.was_sent = true;
  pending.next_send = now + pending.backoff;
  if (const auto* watch = std::get_if<WatchRequest>(&pending.read.what)) {
    pending.next_send = pending.next_send + watch->wait;
  }
  pending.backoff = std::min(pending.backoff * 2, core.options.retry_max);
}

void PendingReads::CheckInvariants() const {
  size_t watches = 0;
  for (const auto& [number, pending] : reads_) {
    if (!pending.read.IsWatch()) continue;
    ++watches;
    CHECK(watches_.at(pending.request) == number);
  }
  CHECK(watches == watches_.size());
}

}  // namespace cachalot
