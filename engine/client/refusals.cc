#include "engine/client/refusals.h"

#include <cstddef>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/demand.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

std::string CheckKey(const std::string& key) {
  if (!key.empty() && key.size() <= limits::kKeyBytesMax) return "";
  return absl::StrCat("the key has ", key.size(), " bytes; it must have 1 to ",
                      limits::kKeyBytesMax);
}

std::string CheckTtl(absl::Duration ttl) {
  if (ttl >= limits::TtlMin() && ttl <= limits::TtlMax()) return "";
  return absl::StrCat("the ttl is ", absl::FormatDuration(ttl),
                      "; it must be from ",
                      absl::FormatDuration(limits::TtlMin()), " to ",
                      absl::FormatDuration(limits::TtlMax()));
}

std::string CheckDemand(const Demand& demand) {
  if (demand.IsValid()) return "";
  if (demand.permits == 0) {
    return "`takes` is set but `permits` is not; set the size of the semaphore";
  }
  if (demand.mode != LockMode::kExclusive) {
    return absl::StrCat("a semaphore cannot be acquired in mode ",
                        LockModeName(demand.mode));
  }
  return absl::StrCat("the request takes ", demand.takes,
                      " permits; it must take 1 to ", demand.permits,
                      ", the size of the semaphore");
}

std::string CheckSize(const char* what, const std::string& text, size_t max) {
  if (text.size() <= max) return "";
  return absl::StrCat("the ", what, " has ", text.size(),
                      " bytes; the limit is ", max);
}

std::string CheckOtherKeys(const AcquireRequest& request) {
  if (request.also.size() >= limits::kKeysPerClaimMax) {
    return absl::StrCat("the request has ", request.also.size() + 1,
                        " keys; the limit is ", limits::kKeysPerClaimMax);
  }
  std::vector<absl::string_view> named;
  for (const auto& [key, demand] : request.also) {
    std::string wrong = CheckKey(key);
    if (wrong.empty()) wrong = CheckDemand(demand);
    if (!wrong.empty()) return wrong;
    if (key == request.key || absl::c_linear_search(named, key)) {
      return absl::StrCat("the request lists ", key,
                          " twice; list it once, in the stronger mode");
    }
    named.push_back(key);
  }
  return "";
}

std::string Check(const AcquireRequest& request) {
  std::string wrong = CheckKey(request.key);
  if (wrong.empty()) wrong = CheckTtl(request.ttl);
  if (wrong.empty()) {
    wrong = CheckSize("owner", request.owner, limits::kOwnerBytesMax);
  }
  if (wrong.empty()) wrong = CheckDemand(request.demand);
  if (!wrong.empty()) return wrong;
  if (request.wait < absl::ZeroDuration()) return "the wait is negative";
  if (request.holding.size() > limits::kHoldingMax) {
    return absl::StrCat("the request lists ", request.holding.size(),
                        " locks that the caller holds; the limit is ",
                        limits::kHoldingMax);
  }
  if (request.delay < absl::ZeroDuration() ||
      request.delay > limits::DelayMax()) {
    return absl::StrCat("the delay is ", absl::FormatDuration(request.delay),
                        "; it must be from 0 to ",
                        absl::FormatDuration(limits::DelayMax()));
  }
  const bool is_plain = request.demand.IsPlain() && request.also.empty() &&
                        request.holding.empty() &&
                        request.delay == absl::ZeroDuration();
  if (request.is_cached && !is_plain) {
    return "only a single exclusive lock can be cached, without `holding` or "
           "`delay`";
  }
  if (request.portable != Portable() &&
      (request.is_cached || !request.portable.is_set())) {
    return "a portable lock needs a holder, and cannot be cached";
  }
  return CheckOtherKeys(request);
}

std::string Check(const RenewRequest& request) {
  if (const SharedRenewal* const shared = request.shared.get();
      shared != nullptr &&
      (shared->number > SharedRenewal::kNumberMax ||
       shared->attach.size() > SharedRenewal::kAttachMax ||
       shared->detach.size() > SharedRenewal::kDetachMax)) {
    return "the renewal of a shared lease exceeds its limits";
  }
  const std::string wrong = CheckKey(request.key);
  return wrong.empty() ? CheckTtl(request.ttl) : wrong;
}

std::string Check(const ReleaseRequest& request) {
  const std::string wrong = request.holder == 0 ? "" : CheckKey(request.key);
  return wrong.empty() ? CheckSize("successor's name", request.heir,
                                   limits::kNameBytesMax)
                       : wrong;
}

std::string Check(const SetValueRequest& request) {
  if (request.number > limits::kWriteNumberMax) {
    return "the number of a write must be below 2^53";
  }
  const std::string wrong = CheckKey(request.key);
  return wrong.empty()
             ? CheckSize("value", request.value, limits::kValueBytesMax)
             : wrong;
}

std::string Check(const RevokeRequest& request) {
  std::string wrong = CheckKey(request.key);
  if (!wrong.empty()) return wrong;
  if (request.reason.empty()) {
    return "the reason is empty; tell the holder why it loses the lock";
  }
  return CheckSize("reason", request.reason, limits::kReasonBytesMax);
}

std::string Check(const ListLocksRequest& request) {
  // No key begins with a longer one.
  if (request.prefix.size() <= limits::kKeyBytesMax &&
      request.after.size() <= limits::kKeyBytesMax) {
    return "";
  }
  return absl::StrCat(
      "the prefix, or the key after which the list begins, has more than ",
      limits::kKeyBytesMax, " bytes");
}

std::string Check(const WatchRequest& request) {
  return request.is_prefix
             ? CheckSize("prefix", request.key, limits::kKeyBytesMax)
             : CheckKey(request.key);
}

// The others have a key at most.
template <typename Other>
std::string Check(const Other& request) {
  if constexpr (requires { request.key; }) return CheckKey(request.key);
  return "";
}

}  // namespace

std::string FindFault(const Request& request) {
  return std::visit([](const auto& body) { return Check(body); }, request);
}

std::string LimitText(Limit limit) {
  switch (limit) {
    case Limit::kNone:
      return "";
    case Limit::kSessions:
      return absl::StrCat("the cluster has ", limits::kSessionsMax,
                          " sessions, which is the limit");
    case Limit::kSessionsPerNode:
      return absl::StrCat("this member has ", limits::kSessionsPerNodeMax,
                          " sessions, which is the limit; sessions expire when "
                          "they are not renewed");
    case Limit::kLocks:
      return absl::StrCat("the cluster has ", limits::kLocksMax,
                          " locks, which is the limit");
    case Limit::kLocksPerSession:
      return absl::StrCat("this member holds ", limits::kLocksPerSessionMax,
                          " locks, which is the limit");
    case Limit::kWaitersPerLock:
      return absl::StrCat(
          limits::kWaitersPerLockMax,
          " requests are waiting for this lock, which is the limit");
    case Limit::kWaitersPerSession:
      return absl::StrCat(
          limits::kWaitersPerSessionMax,
          " requests of this member are waiting for locks, which is the limit");
    case Limit::kRequestsPerSession:
      return absl::StrCat("this member has ", limits::kRequestsPerSessionMax,
                          " pending requests, which is the limit");
    case Limit::kLockBytes:
      return "the lock table has reached its size limit, counting keys, "
             "holders and waiters: use shorter keys";
    case Limit::kValues:
      return absl::StrCat(
          limits::kValuesMax,
          " locks have a value, which is the limit: erase persistent values");
    case Limit::kValueBytes:
      return absl::StrCat(
          "the total size of all values is limited to ",
          limits::kAllValueBytesMax >> 20,
          " MiB: erase persistent values, or write shorter ones");
  }
  return "";
}

KeyDemand PartOf(const Acquire& acquire, const Reply& reply) {
  const size_t part = reply.part;
  if (part == 0 || part > acquire.also.size()) {
    return {acquire.key, acquire.demand};
  }
  return acquire.also[part - 1];
}

std::string RefusalText(const Acquire& acquire, const Reply& reply) {
  const auto [key, demand] = PartOf(acquire, reply);
  const std::string lock = acquire.also.empty() ? "this lock" : key;
  const bool has_holder = !reply.holder.IsNone();
  if (reply.outcome == Outcome::kDeadlock) return reply.text;
  if (reply.outcome == Outcome::kUnavailable && acquire.portable.is_set()) {
    return "another request of the same holder has moved the lock";
  }
  if (reply.outcome == Outcome::kNotHeld) {
    if (!acquire.portable.resumes.IsNone()) {
      return "the lock has ended, was revoked, or belongs to another client";
    }
    return "a lock listed in `holding` is no longer held";
  }
  if (reply.outcome == Outcome::kRefused) {
    return kOtherOwnerText;
  }
  if (reply.outcome == Outcome::kInvalid) {
    return absl::StrCat(
        has_holder ? absl::StrCat("other clients hold ", lock, " as ",
                                  Describe(reply.demand))
                   : absl::StrCat("other clients are waiting for ", lock,
                                  " with a different number of permits"),
        ", so it cannot be acquired as ", Describe(demand));
  }
  if (reply.outcome != Outcome::kHeld) return LimitText(reply.limit);
  if (has_holder) return acquire.also.empty() ? "" : key + " is not available";
  if (reply.lease_remaining == absl::ZeroDuration()) {
    return lock +
           " is reserved for an earlier request, which is waiting for other "
           "keys";
  }
  return absl::StrCat(
      lock, " was lost by its holder, and its delay lasts for another ",
      absl::FormatDuration(
          absl::Ceil(reply.lease_remaining, absl::Milliseconds(1))));
}

}  // namespace cachalot
