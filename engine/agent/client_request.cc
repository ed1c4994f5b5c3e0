#include "engine/agent/client_request.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/checksum.h"
#include "engine/base/in_place.h"

namespace cachalot {

namespace {

// Portable::attempt. It is the same in all releases, so that a retry may reach
// any agent. A request that reuses an idempotency key for other locks or modes
// is not a retry: it must not be answered with the earlier grant.
uint64_t AttemptOf(const Demand& demand, const std::vector<KeyDemand>& also,
                   const std::string& idempotency_key) {
  std::string others;
  for (const KeyDemand& other : also) {
    absl::StrAppend(&others, Checksum(other.key), " ", Describe(other.demand),
                    ":");
  }
  return Checksum(
      absl::StrCat(Describe(demand), ":", others, ":", idempotency_key));
}

}  // namespace

uint64_t AcquireLock::attempt() const {
  if (idempotency_key.empty()) return 0;
  return AttemptOf(lock.demand, lock.also, idempotency_key);
}

uint64_t CancelAcquire::attempt() const {
  return AttemptOf(demand, also, idempotency_key);
}

absl::string_view ClientRequest::key() const {
  const auto key_of = [](const auto& body) -> absl::string_view {
    if constexpr (requires { body.key; }) return body.key;
    return "";
  };
  if (const auto* const acquire = as<AcquireLock>()) return acquire->lock.key;
  if (const auto* const outer = as<ClusterRequest>())
    return std::visit(key_of, outer->body);
  return std::visit(key_of, what);
}

ClientRequest EmbeddedAcquire(RequestId id, AcquireRequest&& lock,
                              std::optional<absl::Duration> max_hold,
                              bool must_progress) {
  using Renewer = GrantTerms::Renewer;
  const GrantTerms terms = {
      .ttl = lock.ttl,
      .max_hold = max_hold.value_or(absl::InfiniteDuration()),
      .renewer = max_hold.has_value() ? Renewer::kMember : Renewer::kHolder,
      .hears_revocation = true,
      .must_progress = must_progress};
  return {.id = id.value(),
          .what = RequestBody(std::in_place_type<AcquireLock>, InPlace([&] {
                                return AcquireLock{std::move(lock), terms};
                              }))};
}

}  // namespace cachalot
