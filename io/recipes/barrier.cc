#include "io/recipes/barrier.h"

#include <set>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "io/recipes/watch_until.h"

namespace cachalot {

Barrier::Barrier(Coordinator* coordinator, TextView name)
    : coordinator_(coordinator), key_(absl::StrCat("barrier/", name)) {}

absl::Status Barrier::Set(absl::string_view value) {
  // Long enough for the lease of one who died here.
  return coordinator_->RunUnderLock(
      key_, {.wait = absl::Seconds(30)}, [value](HeldLock& lock) {
        return lock.SetValue(value, {.stays = true});
      });
}

absl::Status Barrier::Wait(TimeSpan wait, std::stop_token stop) const {
  const auto is_open = [this]() -> absl::StatusOr<bool> {
    const absl::StatusOr<LockState> gate = coordinator_->Get(key_);
    if (!gate.ok()) return gate.status();
    return gate->value.empty();
  };
  const auto opens = [](const LockEvent& event) {
    return event.kind == LockEvent::Kind::kValueSet && event.text.empty();
  };
  return WatchUntil(*coordinator_, key_, {.wait = wait, .stop = stop}, is_open,
                    opens);
}

DoubleBarrier::DoubleBarrier(Coordinator* coordinator, TextView name,
                             std::string party, size_t parties, TimeSpan ttl)
    : coordinator_(coordinator),
      prefix_(absl::StrCat("double-barrier/", name, "/")),
      party_(std::move(party)),
      parties_(parties),
      ttl_(ttl) {}

absl::Status DoubleBarrier::Enter(TimeSpan wait, std::stop_token stop) {
  if (begun_.has_value()) {
    return absl::FailedPreconditionError(
        "this participant has already entered the barrier");
  }
  const auto share = [&](const char* name, std::optional<HeldLock>& into) {
    absl::StatusOr<HeldLock> lock =
        coordinator_->TryLock(prefix_ + name, ttl_,
                              {.stop = stop,
                               .owner = party_,
                               .renew = true,
                               .mode = LockMode::kShared});
    if (!lock.ok()) return lock.status();
    into = *std::move(lock);
    return absl::OkStatus();
  };
  const auto enter = [&]() -> absl::StatusOr<bool> {
    if (!working_.has_value()) {
      const absl::Status shared = share("working", working_);
      if (!shared.ok()) return shared;
    }
    const auto locks = coordinator_->GetLocks(prefix_);
    if (!locks.ok()) return locks.status();
    if (working_->state() == Belief::kLost) {
      return absl::FailedPreconditionError(
          "this participant lost its place in the barrier");
    }
    std::set<std::string> entered;
    bool has_begun = false;
    for (const LockInfo& lock : *locks) {
      has_begun |= lock.key == prefix_ + "begun";
      if (lock.key == working_->key()) entered.insert(lock.owner);
    }
    if (!has_begun && entered.size() < parties_) return false;
    const absl::Status shared = share("begun", begun_);
    if (!shared.ok()) return shared;
    return true;
  };
  const absl::Status entered =
      WatchUntil(*coordinator_, prefix_,
                 {.prefix = true, .wait = wait, .stop = stop}, enter);
  if (!entered.ok()) working_.reset();
  return entered;
}

absl::Status DoubleBarrier::Leave(TimeSpan wait, std::stop_token stop) {
  working_.reset();
  const std::string key = prefix_ + "working";
  const auto have_left = [&]() -> absl::StatusOr<bool> {
    const absl::StatusOr<LockState> working = coordinator_->Get(key);
    if (!working.ok()) return working.status();
    return working->holders.empty();
  };
  const absl::Status left =
      WatchUntil(*coordinator_, key, {.wait = wait, .stop = stop}, have_left);
  if (left.ok()) begun_.reset();
  return left;
}

}  // namespace cachalot
