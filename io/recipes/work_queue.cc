#include "io/recipes/work_queue.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "io/recipes/watch_until.h"

namespace cachalot {
namespace {

// So many free items are tried before the queue is read again. If others were
// first at all of them, their grants end the wait.
constexpr size_t kTriesPerLook = 64;

}  // namespace

// The queue "a" must not have the items of "a/b".
WorkQueue::WorkQueue(Coordinator* coordinator, TextView name, TimeSpan ttl)
    : coordinator_(coordinator),
      prefix_(absl::StrCat(
          "queue/", absl::StrReplaceAll(name, {{"%", "%25"}, {"/", "%2F"}}),
          "/")),
      ttl_(ttl) {}

absl::Status WorkQueue::Put(TextView id, TextView work) {
  if (work.empty()) return absl::InvalidArgumentError("the work item is empty");
  const std::string key = absl::StrCat(prefix_, id);
  const absl::Status is_there =
      absl::AlreadyExistsError("the queue already has an item with this id");
  absl::StatusOr<HeldLock> lock = coordinator_->TryLock(key, ttl_);
  if (absl::IsAlreadyExists(lock.status())) {
    const absl::StatusOr<LockState> item = coordinator_->Get(key);
    if (!item.ok()) return item.status();
    if (!item->value.empty()) return is_there;
    // Its holder has finished it, or has failed to put it.
    lock = coordinator_->Lock(key, ttl_, {.wait = 2 * ttl_});
  }
  if (!lock.ok()) return lock.status();
  if (!lock->value().empty()) return is_there;
  const absl::Status put = lock->SetValue(work, {.stays = true});
  if (put.ok()) lock->Release().IgnoreError();  // or its lease ends
  return put;
}

absl::StatusOr<HeldLock> WorkQueue::Claim(TimeSpan wait, std::stop_token stop) {
  std::optional<HeldLock> claimed;
  const auto claim = [&]() -> absl::StatusOr<bool> {
    const auto items = coordinator_->FindLocks(
        {.prefix = prefix_, .unheld = true, .limit = kTriesPerLook});
    if (!items.ok()) return items.status();
    for (const LockInfo& item : *items) {
      absl::StatusOr<HeldLock> lock =
          coordinator_->TryLock(item.key, ttl_, {.stop = stop, .renew = true});
      if (absl::IsAlreadyExists(lock.status())) continue;
      if (!lock.ok()) return lock.status();
      if (lock->value().empty()) continue;  // finished since the list was read
      lock->KeepValues();
      lock->grant_->set_implied_renewal({});
      claimed = *std::move(lock);
      return true;
    }
    return false;
  };
  const absl::Status status =
      WatchUntil(*coordinator_, prefix_,
                 {.prefix = true, .wait = wait, .stop = stop}, claim);
  if (!status.ok()) return status;
  return *std::move(claimed);
}

absl::Status WorkQueue::Finish(HeldLock& item) {
  const absl::Status removed = item.SetValue("");
  if (removed.ok()) item.Release().IgnoreError();  // or its lease ends
  return removed;
}

}  // namespace cachalot
