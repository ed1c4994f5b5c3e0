#include "io/api/held_lock.h"

#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/types/limits.h"
#include "io/api/work_scope.h"
#include "io/os/fork_guard.h"
#include "io/service/blocking.h"
#include "io/service/lock_service.h"
#include "io/service/status_codes.h"

namespace cachalot {
namespace {

HeldClaim ClaimOf(const Grant& grant) {
  return {.key = grant.key(), .token = grant.token()};
}

// Calls `ask(answer)` on the driver's thread, unless the lock is lost:
// that is final, also where the engine has not noticed yet.
template <typename Ask>
void PostIfHeld(LockService& service, Belief belief, StatusCallback done,
                Ask ask) {
  PostCall(service, std::move(done),
           [belief, ask = std::move(ask)](StatusCallback done) mutable {
             if (belief == Belief::kLost) {
               return done(absl::FailedPreconditionError("the lock is lost"));
             }
             ask(AnswerWithStatus(std::move(done)));
           });
}

template <typename Callback, typename Run>
void PostRelease(LockService& service, Grant& grant, Callback done,
                 Run release) {
  if (grant.BeginHoldersRelease()) {
    PostAlways(service, std::move(done), std::move(release));
  } else {
    PostCall(service, std::move(done), std::move(release));
  }
}

}  // namespace

HeldLock::HeldLock(std::shared_ptr<LockService> service,
                   std::shared_ptr<Grant> grant)
    : service_(std::move(service)), grant_(std::move(grant)) {}

HeldLock& HeldLock::operator=(HeldLock&& other) noexcept {
  if (this == &other) return *this;
  WorkScope::NoteAssignment(*this, other);
  GiveUp();
  service_ = std::move(other.service_);
  grant_ = std::move(other.grant_);
  return *this;
}

HeldLock::~HeldLock() { GiveUp(); }

absl::string_view HeldLock::value(size_t number) const& {
  if (number >= grant_->values().size()) return "";
  return grant_->values()[number];
}

absl::Duration HeldLock::remaining() const {
  if (service_->is_forked()) return absl::ZeroDuration();
  return grant_->Remaining(service_->ReadClock().fast);
}

absl::Duration HeldLock::lease_remaining() const {
  if (service_->is_forked()) return absl::ZeroDuration();
  return grant_->LeaseRemaining(service_->ReadClock().fast);
}

Belief HeldLock::state() const {
  if (service_->is_forked()) return Belief::kLost;
  return grant_->BeliefAt(service_->ReadClock().fast);
}

std::stop_token HeldLock::stop_token() const {
  if (!service_->is_forked()) return grant_->StopToken();
  std::stop_source over;
  over.request_stop();
  return over.get_token();
}

LossReason HeldLock::loss_reason() const {
  return service_->is_forked() ? LossReason::kClosed : grant_->loss_reason();
}

LockLoss HeldLock::loss() const {
  if (service_->is_forked()) return {.reason = LossReason::kClosed};
  return grant_->loss();
}

absl::Status HeldLock::Renew(TimeSpan ttl) {
  return RunBlocking<absl::Status>(
      service_, [&](StatusCallback done) { RenewAsync(ttl, std::move(done)); });
}

void HeldLock::RenewAsync(TimeSpan ttl, StatusCallback done) {
  PostIfHeld(*service_, state(), std::move(done),
             [service = service_.get(), claim = ClaimOf(*grant_),
              ttl](LockService::AnswerCallback done) {
               service->Renew(claim, ttl, std::move(done));
             });
}

absl::Status HeldLock::SetValue(TextView value, ValueOptions options) {
  return RunBlocking<absl::Status>(service_, [&](StatusCallback done) {
    SetValueAsync(value, std::move(options), std::move(done));
  });
}

void HeldLock::SetValueAsync(TextView value, ValueOptions options,
                             StatusCallback done) {
  HeldClaim claim = ClaimOf(*grant_);
  if (!options.key.empty()) claim.key = std::move(options.key);
  // Now, or a release that follows would put the lock back before the write.
  if (!service_->is_forked()) service_->cache().Resolve(token());
  PostIfHeld(*service_, state(), std::move(done),
             [service = service_.get(), claim = std::move(claim),
              value = std::string(value),
              stays = options.stays || grant_->keeps_values()](
                 LockService::AnswerCallback done) {
               service->SetValue(claim, value, stays, std::move(done));
             });
}

absl::Status HeldLock::Release() {
  if (grant_ == nullptr) {
    return absl::FailedPreconditionError(
        "this HeldLock has no lock: it was moved from, or detached");
  }
  if (PutBack()) return absl::OkStatus();
  // In a callback the answer cannot be waited for, but the lock is given up.
  if (!service_->is_forked() && service_->IsOnThread()) {
    ReleaseAsync([](absl::Status) {});
  }
  return RunBlocking<absl::Status>(
      service_, [&](StatusCallback done) { ReleaseAsync(std::move(done)); });
}

void HeldLock::ReleaseAsync(StatusCallback done) {
  if (service_->is_forked()) return done(service_->ClosedError());
  if (PutBack()) {
    return PostAlways(*service_, std::move(done),
                      [](StatusCallback done) { done(absl::OkStatus()); });
  }
  EndBelief();
  auto release = [service = service_.get(),
                  claim = ClaimOf(*grant_)](StatusCallback done) {
    service->Release(claim, AnswerWithStatus(std::move(done)));
  };
  PostRelease(*service_, *grant_, std::move(done), std::move(release));
}

absl::StatusOr<bool> HeldLock::HandOver(TextView heir) {
  // As in Release().
  if (!service_->is_forked() && service_->IsOnThread()) {
    HandOverAsync(heir, [](auto) {});
  }
  return RunBlocking<absl::StatusOr<bool>>(
      service_, [&](auto done) { HandOverAsync(heir, std::move(done)); });
}

void HeldLock::HandOverAsync(
    TextView heir, absl::AnyInvocable<void(absl::StatusOr<bool>)> done) {
  if (service_->is_forked()) return done(service_->ClosedError());
  if (heir.empty() || heir.size() > limits::kNameBytesMax) {
    return PostCall(*service_, std::move(done), [](auto done) {
      done(absl::InvalidArgumentError(
          absl::StrCat("the successor's name must have 1 to ",
                       limits::kNameBytesMax, " bytes")));
    });
  }
  EndBelief();
  auto release = [service = service_.get(), claim = ClaimOf(*grant_),
                  heir = std::string(heir)](auto done) {
    const auto has_heir = [](const Answer& answer) {
      return !answer.token.IsNone();
    };
    service->Release(claim, AnswerWith(std::move(done), has_heir),
                     {.heir = heir});
  };
  PostRelease(*service_, *grant_, std::move(done), std::move(release));
}

void HeldLock::EndBelief() {
  grant_->Silence();
  // Work must learn of an expiry that only the clock shows so far.
  if (grant_->FindWorker() != std::thread::id()) static_cast<void>(state());
  // Nobody believes in the lock from here on, whenever the release arrives.
  grant_->Lose(LossReason::kReleased);
  grant_->Trip();
}

bool HeldLock::PutBack() {
  if (!grant_->is_use() || state() == Belief::kLost) return false;
  EndBelief();
  return service_->cache().PutBack(*grant_);
}

void HeldLock::Detach() {
  if (grant_ != nullptr) grant_->Detach();
  grant_.reset();
}

void HeldLock::GiveUp() {
  if (service_ != nullptr && service_->is_forked()) {
    KeepForever(std::move(service_));
    KeepForever(std::move(grant_));
    return;
  }
  if (grant_ == nullptr) return;
  // A lock that is lost may be kept from others until its holder releases it.
  if (grant_->loss_reason() != LossReason::kReleased && !PutBack()) {
    ReleaseAsync([](absl::Status) {});
  }
  grant_->Silence();
  grant_.reset();
}

}  // namespace cachalot
