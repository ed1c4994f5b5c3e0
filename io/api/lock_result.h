#ifndef IO_API_LOCK_RESULT_H_
#define IO_API_LOCK_RESULT_H_

#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/api/held_lock.h"

namespace cachalot {

// A lock, or the reason why it was not granted. The lock is held only while the
// result exists, so a temporary result cannot be tested:
//
//   if (cluster.Lock("key", 30s).ok()) Work();  // does not compile
//
//   absl::StatusOr<HeldLock> lock = cluster.Lock("key", 30s);
//   if (lock.ok()) Work();
class [[nodiscard]] LockResult : public absl::StatusOr<HeldLock> {
 public:
  // NOLINTNEXTLINE(google-explicit-constructor): it adds no state.
  LockResult(absl::StatusOr<HeldLock> result) : StatusOr(std::move(result)) {}
  using StatusOr::operator=;

  // NOLINTBEGIN(bugprone-derived-method-shadowing-base-method): hiding the
  // base's forms for a temporary is the purpose of this class.
  bool ok() const& { return StatusOr::ok(); }
  const absl::Status& status() const& { return StatusOr::status(); }
  const HeldLock* operator->() const& { return StatusOr::operator->(); }
  HeldLock* operator->() & { return StatusOr::operator->(); }
  const HeldLock& value() const& { return StatusOr::value(); }
  HeldLock& value() & { return StatusOr::value(); }
  HeldLock value() && { return std::move(StatusOr::value()); }

  // The compiler quotes these lines.
  void ok() const&& = delete;           // keep the result, or use a LockSet
  void status() const&& = delete;       // keep the result, or use a LockSet
  void operator->() const&& = delete;   // keep the result, or use a LockSet
  void IgnoreError() const&& = delete;  // keep the result, or use a LockSet
  // NOLINTEND(bugprone-derived-method-shadowing-base-method)
};

}  // namespace cachalot

#endif  // IO_API_LOCK_RESULT_H_
