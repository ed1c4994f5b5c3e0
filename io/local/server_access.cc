// Who may ask for what.

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "io/local/server.h"
#include "io/service/lock_scope.h"

namespace cachalot {
namespace {

// Whether only the taker of a lock may ask for it.
bool IsForTaker(LocalOperation operation) {
  using enum LocalOperation;
  return absl::c_linear_search(std::array{kRenew, kRelease, kSetValue, kKeep,
                                          kCheck, kAwaitLoss, kAwaitRevocation},
                               operation);
}

}  // namespace

std::optional<Answer> LocalServer::FindDenial(const Caller& caller,
                                              const Address& from,
                                              const LocalRequest& request) {
  if (options_.rules == nullptr && remote_ == nullptr) return std::nullopt;
  const AccessRules& rules =
      options_.rules == nullptr ? default_rules_ : *options_.rules;
  // The lock table decides whether it is the caller's.
  const bool is_elsewhere = request.is_portable && !request.token.IsNone() &&
                            taken_.Find(request.token) == nullptr;
  std::vector<Need> needs = NeedsOf(request);
  if (is_elsewhere && needs.empty())
    needs = {{Right::kAcquire, {request.lock.key}}};
  for (const Need& need : needs) {
    const absl::Status status = rules.Check(caller, need).status();
    if (status.ok()) continue;
    ++denied_;
    denials_.WriteOncePerHost(service_->ReadClock().fast,
                              LogEvent::kAccessDenied, from,
                              [&] { return WithReason("", status.message()); });
    // Not kRefused, which a script takes for "another has the lock".
    return Answer{.outcome = Outcome::kInvalid,
                  .text = std::string(status.message())};
  }
  const auto is_own = [&](FencingToken token) {
    return IsTakenBy(caller, token);
  };
  bool are_own = absl::c_all_of(request.lock.holding, is_own);
  if (IsForTaker(request.operation) && !is_elsewhere) {
    const absl::StatusOr<FencingToken> token =
        service_->Find({request.lock.key, request.lock.owner, request.token,
                        LockScope::kLocalSocket});
    // The refusal of the service would name the holder.
    are_own &= absl::IsInvalidArgument(token.status()) ||
               is_own(token.value_or(FencingToken()));
    // Replicas share a certificate and an owner. One whose lock has expired
    // must not release or renew that of the next.
    if (are_own && token.ok() && *token != request.token &&
        caller.is_remote() && taken_.Find(*token)->taken_from.ip != from.ip) {
      return Answer{
          .outcome = Outcome::kNotHeld,
          .text = "the lock was acquired from another machine: pass its token"};
    }
  }
  if (are_own) return std::nullopt;
  return Answer{
      .outcome = Outcome::kNotHeld,
      .text = absl::StrCat("not held, or not acquired through this agent by ",
                           caller.name())};
}

// Tokens and owners are no secrets: whoever may read a lock sees them.
bool LocalServer::IsTakenBy(const Caller& caller, FencingToken token) {
  const Taken* const taken = taken_.Find(token);
  if (options_.rules == nullptr && !caller.is_remote()) {
    return taken == nullptr || !taken->taker->is_remote();
  }
  return taken != nullptr && taken->taker->name() == caller.name();
}

}  // namespace cachalot
