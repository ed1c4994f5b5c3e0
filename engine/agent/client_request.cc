#include "engine/agent/client_request.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/checksum.h"
#include "engine/base/in_place.h"
#include "engine/types/limits.h"

namespace cachalot {

namespace {

using What = decltype(ClientRequest::what);

bool HasAttempt(const LocalRequest& request) {
  return request.is_portable && !request.idempotency_key.empty();
}

// Portable::attempt. It is the same in all releases, so that a retry may reach
// any agent. A request that reuses an idempotency key for other locks or modes
// is not a retry: it must not be answered with the earlier grant.
uint64_t AttemptOf(const LocalRequest& request) {
  std::string identity = absl::StrCat(Describe(request.lock.demand), ":");
  for (const KeyDemand& other : request.lock.also) {
    absl::StrAppend(&identity, Checksum(other.key), " ", Describe(other.demand),
                    ":");
  }
  absl::StrAppend(&identity, ":", request.idempotency_key);
  return Checksum(identity);
}

GrantTerms TermsOf(const LocalRequest& request) {
  using Binding = GrantTerms::Binding;
  using Renewer = GrantTerms::Renewer;
  return {
      .ttl = request.lock.ttl,
      .binding =
          request.release_on_disconnect ? Binding::kConnection : Binding::kNone,
      .renewer = request.keep_renewed ? Renewer::kMember : Renewer::kHolder,
      .hears_revocation = request.lock.releases_itself || IsPortable(request)};
}

AcquireLock ToAcquire(LocalRequest& request) {
  GrantTerms terms = TermsOf(request);
  terms.attempt = HasAttempt(request) ? AttemptOf(request) : 0;
  terms.keys = static_cast<uint8_t>(
      std::min(1 + request.lock.also.size(), limits::kKeysPerClaimMax));
  // Only the member's own program can hand out the tokens of a cached lock.
  request.lock.is_cached = false;
  const bool in_background = request.in_background && terms.attempt != 0;
  return {std::move(request.lock), terms,
          in_background ? std::move(request.idempotency_key) : ""};
}

What WhatOf(LocalRequest& request) {
  using enum LocalOperation;
  std::string& key = request.lock.key;
  const auto of_grant = [&](auto what) {
    return What(std::in_place_type<GrantRequest>, InPlace([&] {
                  return GrantRequest{std::move(key), request.token,
                                      std::move(request.lock.owner),
                                      std::move(what)};
                }));
  };
  switch (request.operation) {
    case kAcquire:
      return What(std::in_place_type<AcquireLock>,
                  InPlace([&] { return ToAcquire(request); }));
    case kRelease:
      if (request.token.IsNone() && HasAttempt(request)) {
        return CancelAcquire{std::move(key), AttemptOf(request)};
      }
      return of_grant(
          GrantRequest::Release{std::move(request.member), request.is_lost});
    case kRenew:
      return of_grant(GrantRequest::Renew{TermsOf(request)});
    case kRenewShared:
      request.shared.Make();
      return of_grant(
          GrantRequest::Renew{TermsOf(request), std::move(request.shared)});
    case kCheck:
      return of_grant(GrantRequest::Check());
    case kSetValue:
      return of_grant(GrantRequest::Write{std::move(request.value),
                                          request.stays, request.write_number});
    case kKeep:
      return of_grant(GrantRequest::Unbind());
    case kAwaitLoss:
    case kAwaitRevocation:
      return of_grant(
          GrantRequest::AwaitLoss{request.operation == kAwaitRevocation});
    case kRenewMany:
      return RenewBatch{std::move(request.leases), TermsOf(request)};
    case kAwaitNotices:
      return AwaitNotices{request.lock.wait};
    case kWithdraw:
      return WithdrawWait{request.withdrawn};
    case kWatch:
      return WatchRequest{std::move(key), request.is_prefix, request.from,
                          request.lock.wait};
    case kVerify:
      return VerifyToken{std::move(key), request.token};
    case kGet:
      return ClusterRequest{GetRequest{.key = std::move(key),
                                       .with_events = request.with_events}};
    case kListLocks:
      return ClusterRequest{std::move(request.list)};
    case kListMembers:
      return ClusterRequest{ListMembersRequest()};
    case kListWaiters:
      return ClusterRequest{
          ListWaitersRequest{std::move(key), request.skip, request.list.limit}};
    case kRevoke:
      return ClusterRequest{RevokeRequest{std::move(key), request.token,
                                          std::move(request.reason)}};
    case kRaiseTokens:
      return ClusterRequest{RaiseTokensRequest{request.token}};
    case kEndQuarantine:
      return ClusterRequest{EndQuarantineRequest()};
    default:
      CHECK(request.operation == kFinalizeUpgrade);
      return ClusterRequest{FinalizeUpgradeRequest()};
  }
}

}  // namespace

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
          .what = What(std::in_place_type<AcquireLock>, InPlace([&] {
                         return AcquireLock{std::move(lock), terms};
                       }))};
}

bool IsClientRequest(const LocalRequest& request) {
  using enum LocalOperation;
  switch (request.operation) {
    case kStatus:
    case kLeave:
    case kTransferLeader:
    case kKick:
    case kStop:
    case kRecover:
    case kDissolve:
    case kBackup:
      return false;
    case kGet:
    case kListLocks:
    case kListMembers:
      return !request.is_local;
    default:
      return true;
  }
}

ClientRequest ToClientRequest(LocalRequest&& request, uint64_t holder,
                              uint64_t new_holder) {
  if (request.operation == LocalOperation::kRenew && request.new_secret != 0) {
    PassLock pass = {std::move(request.lock.key), request.token,
                     TermsOf(request)};
    pass.terms.secret = request.new_secret;
    pass.terms.holder = new_holder;
    return {request.id, request.secret, holder, std::move(pass)};
  }
  return {request.id, request.secret, holder, WhatOf(request)};
}

}  // namespace cachalot
