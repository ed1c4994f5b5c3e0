#include "io/recipes/election.h"

#include <cstddef>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "engine/types/request.h"
#include "io/recipes/election_term.h"
#include "io/recipes/watch_until.h"
#include "io/service/grant.h"

namespace cachalot {
namespace {

constexpr size_t kNameBytesMax = 1000;

}  // namespace

Leadership Leadership::Of(const LockState& lock) {
  if (lock.holders.empty()) return {};
  const LockInfo& leader = lock.holders.front();
  absl::string_view value = lock.value;
  if (!absl::ConsumePrefix(&value, ToLockValue(leader.token, ""))) value = "";
  return {leader.token,
          leader.owner.empty() ? leader.holder_name : leader.owner,
          std::string(value)};
}

std::string Leadership::ToLockValue(FencingToken token,
                                    absl::string_view value) {
  return absl::StrCat(token.ToString(), " ", value);
}

Election::Election(Coordinator* coordinator, std::string name,
                   ElectionOptions options)
    : coordinator_(coordinator),
      key_(absl::StrCat(kElectionPrefix, name)),
      options_(std::move(options)) {}

Election::~Election() { TakeLock(); }

absl::Status Election::CheckName() const {
  const size_t bytes = key_.size() - std::strlen(kElectionPrefix);
  if (bytes >= 1 && bytes <= kNameBytesMax) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the name of the election has ", bytes,
                   " bytes; it must have 1 to ", kNameBytesMax));
}

absl::Status Election::Campaign(TimeSpan wait, std::stop_token stop) {
  const absl::Status named = CheckName();
  if (!named.ok()) return named;
  {
    const absl::MutexLock lock(&mutex_);
    if (is_campaigning_ || is_in_lead_) {
      return absl::FailedPreconditionError(
          "this candidate is already campaigning in another thread");
    }
    if (lock_ != nullptr && lock_->state() != Belief::kLost) {
      term_->Resume(*lock_);
      return absl::OkStatus();
    }
    is_campaigning_ = true;
  }
  TakeLock();
  return Acquire(wait, std::move(stop));
}

absl::Status Election::Acquire(TimeSpan wait, std::stop_token stop) {
  LockOptions options;
  options.wait = wait;
  options.stop = std::move(stop);
  options.owner =
      options_.label.empty() ? coordinator_->name() : options_.label;
  options.renew = true;
  const auto term = std::make_shared<Term>();
  options.on_change = [term,
                       on_lost = options_.on_lost](const LockChange& change) {
    if (change.belief != Belief::kHeld) term->source().request_stop();
    if (change.belief == Belief::kLost && on_lost != nullptr)
      on_lost(change.reason);
  };
  absl::StatusOr<HeldLock> won =
      coordinator_->Lock(key_, options_.ttl, std::move(options));
  const absl::MutexLock lock(&mutex_);
  is_campaigning_ = false;
  if (!won.ok()) return won.status();
  lock_ = std::make_shared<HeldLock>(*std::move(won));
  term_ = term;
  return absl::OkStatus();
}

absl::Status Election::Proclaim(TextView value) {
  std::shared_ptr<HeldLock> held;
  {
    const absl::MutexLock lock(&mutex_);
    held = lock_;
  }
  if (held == nullptr) {
    return absl::FailedPreconditionError("this candidate is not the leader");
  }
  return held->SetValue(Leadership::ToLockValue(held->token(), value));
}

absl::Status Election::Resign() {
  if (const absl::MutexLock lock(&mutex_); is_in_lead_) {
    return absl::FailedPreconditionError(
        "Lead() resigns when its work has returned: trip its shutdown token, "
        "or return from the work");
  }
  std::shared_ptr<HeldLock> lock = TakeLock();
  if (lock == nullptr || lock->state() == Belief::kLost) {
    return absl::OkStatus();
  }
  return lock->Release();
}

bool Election::is_leader() const { return !token().IsNone(); }

FencingToken Election::token() const {
  const absl::MutexLock lock(&mutex_);
  const bool leads = lock_ != nullptr && lock_->state() != Belief::kLost;
  return leads ? lock_->token() : FencingToken();
}

std::stop_token Election::stop_token() const {
  {
    const absl::MutexLock lock(&mutex_);
    const bool leads = lock_ != nullptr && lock_->state() != Belief::kLost;
    if (leads) return term_->source().get_token();
  }
  std::stop_source none;
  none.request_stop();
  return none.get_token();
}

absl::StatusOr<std::optional<std::string>> Election::Leader() const {
  const absl::Status named = CheckName();
  if (!named.ok()) return named;
  const absl::StatusOr<LockState> lock = coordinator_->Get(key_);
  if (!lock.ok()) return lock.status();
  if (lock->holders.empty()) return std::optional<std::string>();
  return std::optional(Leadership::Of(*lock).label);
}

absl::Status Election::Observe(absl::FunctionRef<void(const Leadership&)> tell,
                               std::stop_token stop) const {
  const absl::Status named = CheckName();
  if (!named.ok()) return named;
  std::optional<Leadership> told;
  const auto look = [&]() -> absl::StatusOr<bool> {
    const absl::StatusOr<LockState> lock = coordinator_->Get(key_);
    if (!lock.ok()) return lock.status();
    const Leadership now = Leadership::Of(*lock);
    if (std::exchange(told, now) != now) tell(now);
    return false;
  };
  return WatchUntil(*coordinator_, key_, {.stop = std::move(stop)}, look);
}

std::shared_ptr<HeldLock> Election::TakeLock() {
  absl::ReleasableMutexLock lock(&mutex_);
  std::shared_ptr<HeldLock> held = std::exchange(lock_, nullptr);
  const std::shared_ptr<Term> term = std::exchange(term_, nullptr);
  lock.Release();
  // The lock is lost at once in a child of fork(), where the term's mutex may
  // be held for ever.
  if (held != nullptr && held->loss_reason() != LossReason::kClosed)
    term->source().request_stop();
  return held;
}

}  // namespace cachalot
