#ifndef IO_SERVICE_HOLDER_DRAIN_H_
#define IO_SERVICE_HOLDER_DRAIN_H_

#include <atomic>
#include <stop_token>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "engine/types/instant.h"
#include "io/service/grant_table.h"

namespace cachalot {

class LockService;

// AsyncCoordinator::DrainAsync(): closes a member or a client after the last
// release, or at a timeout. Until then it tells no holder anything.
class HolderDrain {
 public:
  using Done = absl::AnyInvocable<void(absl::Status)>;

  // Both outlive it.
  HolderDrain(LockService& service, const GrantTable& grants)
      : service_(service), grants_(grants) {}

  // --- Any thread -----------------------------------------------------------

  // Trips when the drain begins.
  std::stop_token token() const { return begun_.get_token(); }
  bool has_begun() const { return begun_.stop_requested(); }
  // Whether a timeout has passed while locks were held.
  bool has_left_holders() const { return has_left_holders_; }

  // --- The driver's thread --------------------------------------------------

  // A further call joins the drain, and the earliest timeout closes.
  void Begin(absl::Duration timeout, Done done);
  // To be called after each turn, once it has begun.
  void Advance(FastInstant now);
  FastInstant NextDeadline() const;
  // Answers all callers. After the driver has stopped.
  void Abandon();

 private:
  struct Caller {
    FastInstant deadline;
    Done done;
  };

  absl::Status TimeOut();
  void Close();
  void Finish(const absl::Status& status);

  LockService& service_;
  const GrantTable& grants_;
  std::stop_source begun_;
  std::atomic<bool> has_left_holders_{false};
  std::vector<Caller> callers_;  // by deadline
  bool is_closing_ = false;      // a close is under way
};

}  // namespace cachalot

#endif  // IO_SERVICE_HOLDER_DRAIN_H_
