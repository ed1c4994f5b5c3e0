#include "engine/agent/access.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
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

std::vector<Need> NeedsOf(const LocalRequest& request) {
  using enum LocalOperation;
  switch (request.operation) {
    case kAcquire:
    case kRenew:
    case kRenewShared:
    case kRelease:
    case kKeep:
    case kCheck:
    case kAwaitLoss:
    case kAwaitRevocation:
    case kSetValue: {
      std::vector<Need> needs = {{Right::kAcquire, {request.lock.key}}};
      for (const KeyDemand& other : request.lock.also) {
        needs.push_back({Right::kAcquire, {other.key}});
      }
      for (Need& need : needs) {
        if (need.keys.text == kUpgradeHoldKey)
          need = {Right::kAdminister, {"", true}};
        // It stands for all locks that can be attached to it.
        if (const auto scope = ScopeOfAnchor(need.keys.text))
          need.keys = {absl::StrCat(*scope), true};
      }
      return needs;
    }
    case kGet:
    case kVerify:
    case kListWaiters:
      return {{Right::kRead, {request.lock.key}}};
    case kWatch:
      return {{Right::kRead, {request.lock.key, request.is_prefix}}};
    case kListLocks:
      return {{Right::kRead, {request.list.prefix, true}}};
    case kBackup:
      // Without values it tells no more than the status.
      if (!request.is_local) return {};
      return {{Right::kRead, {"", true}}};
    case kRevoke:
      return {{Right::kForce, {request.lock.key}}};
    case kAwaitNotices:
    case kRenewMany:  // each of its locks is a request of its own
    case kWithdraw:
    case kListMembers:
    case kStatus:
      return {};
    case kLeave:
    case kTransferLeader:
    case kKick:
    case kStop:
    case kRecover:
    case kDissolve:
    case kRaiseTokens:
    case kEndQuarantine:
    case kFinalizeUpgrade:
      break;
  }
  return {{Right::kAdminister, {"", true}}};
}

std::string FindDenial(LocalRequest& request,
                       absl::FunctionRef<std::string(const Need&)> deny) {
  for (LeaseRequest& lease : request.leases) {
    lease.denial =
        deny(NeedsOf({.operation = LocalOperation::kRenew, .lock = {lease.key}})
                 .front());
  }
  for (const Need& need : NeedsOf(request)) {
    if (std::string denial = deny(need); !denial.empty()) return denial;
  }
  return "";
}

}  // namespace cachalot
