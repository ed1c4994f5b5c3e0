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
                      "; it must lie in ",
                      absl::FormatDuration(limits::TtlMin()), " to ",
                      absl::FormatDuration(limits::TtlMax()));
}

std::string CheckDemand(const Demand& demand) {
  if (demand.IsValid()) return "";
  if (demand.permits == 0) {
    return "it takes permits of a lock that has none: say how many it has";
  }
  if (demand.mode != LockMode::kExclusive) {
    return absl::StrCat("a lock with permits has no mode ",
                        LockModeName(demand.mode));
  }
  return absl::StrCat("it takes ", demand.takes, " permits; it must take 1 to ",
                      demand.permits, ", as many as the lock has");
}

std::string CheckSize(const char* what, const std::string& text, size_t max) {
  if (text.size() <= max) return "";
  return absl::StrCat("the ", what, " has ", text.size(),
                      " bytes; it may have ", max);
}

std::string CheckOtherKeys(const AcquireRequest& request) {
  if (request.also.size() >= limits::kKeysPerClaimMax) {
    return absl::StrCat("it names ", request.also.size() + 1,
                        " keys; it may name ", limits::kKeysPerClaimMax);
  }
  std::vector<absl::string_view> named;
  for (const auto& [key, demand] : request.also) {
    std::string wrong = CheckKey(key);
    if (wrong.empty()) wrong = CheckDemand(demand);
    if (!wrong.empty()) return wrong;
    if (key == request.key || absl::c_linear_search(named, key)) {
      return absl::StrCat("it names ", key,
                          " twice; name it once, in the stronger mode");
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
    return absl::StrCat("it names ", request.holding.size(),
                        " locks that the caller holds; it may name ",
                        limits::kHoldingMax);
  }
  if (request.delay < absl::ZeroDuration() ||
      request.delay > limits::DelayMax()) {
    return absl::StrCat("the delay is ", absl::FormatDuration(request.delay),
                        "; it must lie in 0 to ",
                        absl::FormatDuration(limits::DelayMax()));
  }
  const bool is_plain = request.demand.IsPlain() && request.also.empty() &&
                        request.holding.empty() &&
                        request.delay == absl::ZeroDuration();
  if (request.is_cached && !is_plain) {
    return "only one exclusive lock can be cached, without holding and delay";
  }
  if (request.portable != Portable() &&
      (request.is_cached || !request.portable.is_set())) {
    return "a portable lock needs a holder, and cannot be cached";
  }
  return CheckOtherKeys(request);
}

std::string Check(const RenewRequest& request) {
  const std::string wrong = CheckKey(request.key);
  return wrong.empty() ? CheckTtl(request.ttl) : wrong;
}

std::string Check(const ReleaseRequest& request) {
  const std::string wrong = request.holder == 0 ? "" : CheckKey(request.key);
  return wrong.empty()
             ? CheckSize("heir's name", request.heir, limits::kNameBytesMax)
             : wrong;
}

std::string Check(const SetValueRequest& request) {
  const std::string wrong = CheckKey(request.key);
  return wrong.empty()
             ? CheckSize("value", request.value, limits::kValueBytesMax)
             : wrong;
}

std::string Check(const RevokeRequest& request) {
  std::string wrong = CheckKey(request.key);
  if (!wrong.empty()) return wrong;
  if (request.reason.empty()) {
    return "the reason is empty; its holder is to know why it loses the lock";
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
                          " sessions, the most that it may have");
    case Limit::kSessionsPerNode:
      return absl::StrCat("this member has ", limits::kSessionsPerNodeMax,
                          " sessions, the most that one may have: they end "
                          "when they are not kept alive");
    case Limit::kLocks:
      return absl::StrCat("the cluster has ", limits::kLocksMax,
                          " locks, the most that it may have");
    case Limit::kLocksPerSession:
      return absl::StrCat("this member holds ", limits::kLocksPerSessionMax,
                          " locks, the most that one may hold");
    case Limit::kWaitersPerLock:
      return absl::StrCat(limits::kWaitersPerLockMax,
                          " requests wait for this lock, the most that may");
    case Limit::kWaitersPerSession:
      return absl::StrCat(limits::kWaitersPerSessionMax,
                          " requests of this member wait for locks, the most "
                          "that may");
    case Limit::kRequestsPerSession:
      return absl::StrCat("this member has ", limits::kRequestsPerSessionMax,
                          " requests that are not done, the most that one may "
                          "have");
    case Limit::kLockBytes:
      return "the cluster's locks take as many bytes as they may, with their "
             "keys, holders and waiters: use shorter keys";
    case Limit::kValues:
      return absl::StrCat(
          limits::kValuesMax,
          " locks have a value, the most that may: erase values that stay");
    case Limit::kValueBytes:
      return absl::StrCat(
          "the values of all locks may take ", limits::kAllValueBytesMax >> 20,
          " MiB: erase values that stay, or write shorter ones");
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
    return "another request of its holder has moved the lock";
  }
  if (reply.outcome == Outcome::kNotHeld) {
    if (!acquire.portable.resumes.IsNone()) {
      return "the lock has ended, was revoked, or belongs to another client";
    }
    return "a lock that the caller was to hold meanwhile has ended";
  }
  if (reply.outcome == Outcome::kInvalid) {
    return absl::StrCat(
        has_holder
            ? absl::StrCat("others have ", lock, " as ", Describe(reply.demand))
            : absl::StrCat("others wait for ", lock, " with other permits"),
        ", so it cannot be had as ", Describe(demand));
  }
  if (reply.outcome != Outcome::kHeld) return LimitText(reply.limit);
  if (has_holder) return acquire.also.empty() ? "" : key + " is in the way";
  if (reply.lease_remaining == absl::ZeroDuration()) {
    return lock + " is kept for an earlier request, which waits for other keys";
  }
  return absl::StrCat(
      lock, " was lost by its holder, and its delay lasts for another ",
      absl::FormatDuration(
          absl::Ceil(reply.lease_remaining, absl::Milliseconds(1))));
}

}  // namespace cachalot
