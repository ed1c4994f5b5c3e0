#include "engine/agent/access.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/types/features.h"

namespace cachalot {

bool KeyPattern::Covers(const KeyPattern& other) const {
  if (is_prefix) return absl::StartsWith(other.text, text);
  return !other.is_prefix && other.text == text;
}

bool AccessRule::Allows(absl::Span<const std::string> names,
                        const Need& need) const {
  const auto grants = [&need](Right right) {
    return right == need.right ||
           (right == Right::kAcquire && need.right == Right::kRead);
  };
  return keys.Covers(need.keys) && absl::c_any_of(rights, grants) &&
         absl::c_any_of(names, [this](const std::string& name) {
           return who.Covers({name});
         });
}

namespace {

Need NeedToHold(absl::string_view key) {
  if (key == kUpgradeHoldKey) return {Right::kAdminister, {"", true}};
  // An anchor stands for all locks that can be attached to it.
  if (const auto scope = ScopeOfAnchor(key))
    return {Right::kAcquire, {absl::StrCat(*scope), true}};
  return {Right::kAcquire, {absl::StrCat(key)}};
}

}  // namespace

std::vector<Need> NeedsOf(const ClientRequest& request) {
  const absl::string_view key = request.key();
  const auto hold = [key](const std::vector<KeyDemand>& also) {
    std::vector<Need> needs = {NeedToHold(key)};
    for (const KeyDemand& other : also) {
      needs.push_back(NeedToHold(other.key));
    }
    return needs;
  };
  if (const auto* const acquire = request.as<AcquireLock>())
    return hold(acquire->lock.also);
  if (const auto* const cancel = request.as<CancelAcquire>())
    return hold(cancel->also);
  if (const auto* const grant = request.as<GrantRequest>())
    return hold(grant->also);
  if (request.is<PassLock>()) return hold({});
  if (request.is<GetRequest, VerifyToken, ListWaitersRequest>())
    return {{Right::kRead, {absl::StrCat(key)}}};
  if (const auto* const watch = request.as<WatchRequest>())
    return {{Right::kRead, {watch->key, watch->is_prefix}}};
  if (const auto* const list = request.as<ListLocksRequest>())
    return {{Right::kRead, {list->prefix, true}}};
  if (const auto* const backup = request.as<BackupRequest>()) {
    // Without values it tells no more than the status.
    if (!backup->with_values) return {};
    return {{Right::kRead, {"", true}}};
  }
  if (request.is<RevokeRequest>())
    return {{Right::kForce, {absl::StrCat(key)}}};
  // Each lock of a batch is a request of its own.
  if (request.is<RenewBatch, AwaitNotices, WithdrawWait, ListMembersRequest,
                 StatusRequest>()) {
    return {};
  }
  // So a new kind of request is for administrators until it is listed above.
  return {{Right::kAdminister, {"", true}}};
}

std::string FindDenial(ClientRequest& request,
                       absl::FunctionRef<std::string(const Need&)> deny) {
  if (auto* const batch = request.as<RenewBatch>()) {
    for (LeaseRequest& lease : batch->leases)
      lease.denial = deny(NeedToHold(lease.key));
  }
  for (const Need& need : NeedsOf(request)) {
    if (std::string denial = deny(need); !denial.empty()) return denial;
  }
  return "";
}

}  // namespace cachalot
