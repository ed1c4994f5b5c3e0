#include "tools/cli/cron/refusal_locks.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/jobs/refused_file.h"
#include "engine/types/limits.h"

namespace cachalot::tools {
namespace {

// A Scheduler numbers its requests from 1, and both use one LeaseHolder.
constexpr uint64_t kRefusalRequestOffset = uint64_t{1} << 62U;
constexpr absl::Duration kRefusalTtl = absl::Seconds(15);
constexpr absl::Duration kRefusalRetryPause = absl::Seconds(2);
constexpr absl::Duration kRefusalDenialPause = absl::Minutes(1);

RequestId WithOffset(RequestId request) {
  return RequestId(request.value() + kRefusalRequestOffset);
}

}  // namespace

void RefusalLocks::Set(const std::vector<std::string>& paths) {
  for (auto& [key, entry] : entries_) entry.is_wanted = false;
  for (size_t i = 0; i < std::min(paths.size(), kFilesMax); ++i) {
    Entry& entry = entries_[RefusedFile{host_, paths[i]}.Key()];
    entry.path = paths[i];
    entry.is_wanted = true;
  }
}

bool RefusalLocks::OnAnswer(const JobTime& now, RequestId request,
                            const Answer& answer) {
  if (request.value() < kRefusalRequestOffset) return false;
  request = RequestId(request.value() - kRefusalRequestOffset);
  const JobPort::Asker asker = port_.Take(request);
  const auto found = entries_.find(asker.job);
  if (found == entries_.end() || found->second.acquire != request) {
    if (found != entries_.end()) {
      if (std::optional<JobLease>& lease = found->second.lease)
        lease->OnAnswer(request, answer);
    }
    // The grant has crossed its withdrawal.
    if (answer.outcome == Outcome::kOk && !asker.acquired_key.empty())
      port_.Submit("", ReleaseRequest{asker.acquired_key, answer.token});
    return true;
  }
  auto& [key, entry] = *found;
  const bool is_denied = answer.outcome == Outcome::kInvalid;
  entry.acquire = RequestId();
  entry.acquire_at =
      now.fast + (is_denied ? kRefusalDenialPause : kRefusalRetryPause);
  if (answer.outcome == Outcome::kOk) entry.lease.emplace(now, key, answer);
  if (is_denied && !std::exchange(entry.has_warned, true)) {
    port_.out().messages.push_back(
        {.job = entry.path,
         .text = absl::StrCat("no alert reports this file, because ", key,
                              " cannot be acquired: ", answer.text)});
  }
  return true;
}

void RefusalLocks::OnNotice(const NotifyHolder& notice) {
  const auto found = entries_.find(notice.key);
  if (found == entries_.end()) return;
  if (std::optional<JobLease>& lease = found->second.lease)
    lease->OnNotice(notice);
}

void RefusalLocks::Advance(const JobTime& now, SchedulerOutput& out) {
  for (auto& [key, entry] : entries_) AdvanceEntry(now, key, entry);
  std::erase_if(entries_,
                [](const auto& entry) { return !entry.second.is_wanted; });
  SchedulerOutput own = std::exchange(port_.out(), {});
  for (auto& [request, body] : own.requests)
    out.requests.push_back({WithOffset(request), std::move(body)});
  for (const RequestId request : own.withdrawals)
    out.withdrawals.push_back(WithOffset(request));
  for (JobMessage& message : own.messages)
    out.messages.push_back(std::move(message));
}

void RefusalLocks::AdvanceEntry(const JobTime& now, const std::string& key,
                                Entry& entry) {
  if (entry.lease.has_value()) {
    entry.lease->CheckValidity(now.fast);
    if (entry.is_wanted && !entry.lease->must_end()) {
      entry.lease->Advance(now, key, kRefusalTtl, /*is_in_use=*/false, port_);
      return;
    }
    port_.Submit("", ReleaseRequest{key, entry.lease->token()});
    entry.lease.reset();
    entry.acquire_at = now.fast + kRefusalRetryPause;
  } else if (entry.acquire != RequestId()) {
    if (!entry.is_wanted) port_.out().withdrawals.push_back(entry.acquire);
  } else if (entry.is_wanted && entry.acquire_at <= now.fast) {
    // Another runner on this host may have refused the same file.
    entry.acquire = port_.Submit(
        key, AcquireRequest{
                 .key = key, .ttl = kRefusalTtl, .wait = limits::WaitMax()});
  }
}

FastInstant RefusalLocks::NextDeadline() const {
  FastInstant next = FastInstant::Never();
  for (const auto& [key, entry] : entries_) {
    if (entry.lease.has_value()) {
      next = std::min(next, entry.lease->NextDeadline());
    } else if (entry.acquire == RequestId()) {
      next = std::min(next, entry.acquire_at);
    }
  }
  return next;
}

}  // namespace cachalot::tools
