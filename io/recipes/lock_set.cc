#include "io/recipes/lock_set.h"

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "io/os/escape.h"

namespace cachalot {
namespace {

absl::Status NotInSet(TextView key) {
  return absl::FailedPreconditionError(absl::StrCat(
      "this LockSet has not locked ", Escape(key), "; call Lock() first"));
}

}  // namespace

absl::Status LockSet::Lock(TextView key, TimeSpan ttl, LockOptions options) {
  if (const HeldLock* const former = Find(key)) {
    if (former->state() != Belief::kLost) {
      return absl::FailedPreconditionError(
          absl::StrCat("this LockSet already holds ", Escape(key),
                       "; call Renew() or Release()"));
    }
    // A revoked lock passes on only at its release.
    locks_.erase(std::string(key));
  }
  absl::StatusOr<HeldLock> lock =
      coordinator_->Lock(key, ttl, std::move(options));
  if (!lock.ok()) return lock.status();
  locks_.emplace(std::string(key), *std::move(lock));
  return absl::OkStatus();
}

absl::Status LockSet::Renew(TextView key, TimeSpan ttl) {
  HeldLock* const lock = Find(key);
  return lock == nullptr ? NotInSet(key) : lock->Renew(ttl);
}

absl::Status LockSet::Release(TextView key) {
  const auto entry = locks_.extract(std::string(key));
  if (entry.empty()) return NotInSet(key);
  HeldLock& lock = entry.mapped();
  if (lock.state() != Belief::kLost) return lock.Release();
  return absl::FailedPreconditionError(absl::StrCat(
      "the lock ", Escape(key), " was lost before its release (",
      LossReasonName(lock.loss_reason()), "), so another holder may have run"));
}

HeldLock* LockSet::Find(TextView key) {
  const auto found = locks_.find(std::string(key));
  return found == locks_.end() ? nullptr : &found->second;
}

}  // namespace cachalot
