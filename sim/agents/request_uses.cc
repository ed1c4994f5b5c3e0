#include "sim/agents/request_uses.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"

namespace cachalot::sim {

namespace {

constexpr size_t kOperations =
    static_cast<size_t>(LocalOperation::kRenewShared) + 1;

// Calls `visit` with the name of each option, and whether `request` uses it. A
// new field does not compile until it is listed. The unused ones concern only
// the driver, or are the member's to set.
template <typename Visit>
void VisitOptions(const LocalRequest& request, Visit visit) {
  const auto& [id, operation, lock, token, reason, release_on_disconnect,
               keep_renewed, value, stays, with_events, is_prefix, from,
               withdrawn, list, skip, is_local, member, refusal, is_forced,
               secret, is_portable, idempotency_key, is_lost, write_number,
               leases, is_greeting, has_lifeline, in_background, first_caller,
               new_secret, shared] = request;
  const auto& [key, ttl, wait, owner, releases_itself, demand, holding, also,
               delay, is_cached, client, portable, is_lent] = lock;
  const bool is_release = operation == LocalOperation::kRelease;
  visit("wait", wait > absl::ZeroDuration());
  visit("releases_itself", releases_itself);
  visit("mode", demand.mode != Demand().mode);
  visit("permits", demand.permits > 0);
  visit("holding", !holding.empty());
  visit("also", !also.empty());
  visit("delay", delay > absl::ZeroDuration());
  visit("an owner in place of a token", is_release && token.IsNone() &&
                                            idempotency_key.empty() &&
                                            !owner.empty());
  visit("a cancellation",
        is_release && token.IsNone() && !idempotency_key.empty());
  visit("a renewal without a ttl",
        operation == LocalOperation::kRenew && ttl == absl::ZeroDuration());
  visit("the token of a revocation", !reason.empty() && !token.IsNone());
  visit("release_on_disconnect", release_on_disconnect);
  visit("keep_renewed", keep_renewed);
  visit("an empty value",
        operation == LocalOperation::kSetValue && value.empty());
  visit("stays", stays);
  visit("with_events", with_events);
  visit("is_prefix", is_prefix);
  visit("from", from != EventCursor());
  visit("a prefix of a list", !list.prefix.empty());
  visit("a later page of a list", !list.after.empty());
  visit("limit", list.limit != 0);
  visit("skip", skip != 0);
  visit("a successor", is_release && !member.empty());
  visit("secret", secret != 0);
  visit("is_portable", is_portable);
  visit("is_lost", is_lost);
  visit("write_number", write_number != 0);
  visit("in_background", in_background);
  visit("first_caller", !first_caller.empty());
  visit("new_secret", new_secret != 0);
  visit("attach", shared != nullptr && !shared->attach.empty());
  visit("detach", shared != nullptr && !shared->detach.empty());
  visit("is_partial", shared != nullptr && shared->is_partial);
}

}  // namespace

// A new operation does not compile until it is listed.
const char* NameOperation(LocalOperation operation) {
  using enum LocalOperation;
  switch (operation) {
    case kAcquire:
      return "acquire";
    case kRenew:
      return "renew";
    case kRelease:
      return "release";
    case kWithdraw:
      return "withdraw";
    case kListLocks:
      return "locks";
    case kListMembers:
      return "members";
    case kStatus:
      return "hello";
    case kKeep:
      return "detach";
    case kCheck:
      return "check";
    case kAwaitLoss:
      return "await-loss";
    case kRevoke:
      return "revoke";
    case kListWaiters:
      return "waiters";
    case kAwaitRevocation:
      return "await-revocation";
    case kSetValue:
      return "write";
    case kGet:
      return "get";
    case kVerify:
      return "verify";
    case kWatch:
      return "watch";
    case kRaiseTokens:
      return "raise-tokens";
    case kEndQuarantine:
      return "end-quarantine";
    case kRenewMany:
      return "renew-many";
    case kRenewShared:
      return "renew-shared";
    case kAwaitNotices:
      return "notices";
    case kFinalizeUpgrade:
      return "finalize-upgrade";
    case kLeave:
    case kTransferLeader:
    case kKick:
    case kStop:
    case kRecover:
    case kDissolve:
    case kInit:
    case kBackup:
      break;
  }
  return nullptr;
}

std::string DescribeOptions(const LocalRequest& request) {
  std::string text;
  VisitOptions(request, [&text](const char* name, bool is_used) {
    if (is_used) absl::StrAppend(&text, ", ", name);
  });
  return text;
}

void RequestUses::Note(const LocalRequest& request, bool is_direct) {
  uint64_t& bits = is_direct ? direct : proxied;
  bits |= uint64_t{1} << static_cast<size_t>(request.operation);
  uint64_t bit = uint64_t{1} << kOperations;
  VisitOptions(request, [&](const char*, bool is_used) {
    CHECK(bit != 0) << "too many options";
    if (is_used) bits |= bit;
    bit <<= 1;
  });
}

std::vector<std::string> RequestUses::ListUnused() const {
  std::vector<std::string> unused;
  uint64_t bit = 1;
  const auto check = [&](const char* name, bool /*is_used*/) {
    if (name != nullptr && (direct & bit) == 0)
      unused.push_back(absl::StrCat(name, " on a direct connection"));
    if (name != nullptr && (proxied & bit) == 0)
      unused.push_back(absl::StrCat(name, " through a proxy"));
    bit <<= 1;
  };
  for (size_t i = 0; i < kOperations; ++i)
    check(NameOperation(static_cast<LocalOperation>(i)), false);
  VisitOptions({}, check);
  return unused;
}

}  // namespace cachalot::sim
