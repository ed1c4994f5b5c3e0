#include "engine/agent/protocol.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "engine/base/check.h"
#include "engine/base/in_place.h"
#include "engine/types/limits.h"

namespace cachalot {

// --- From a LocalRequest -----------------------------------------------------

namespace {

GrantTerms ReadTerms(const LocalRequest& request) {
  using Binding = GrantTerms::Binding;
  using Renewer = GrantTerms::Renewer;
  return {
      .ttl = request.lock.ttl,
      .binding =
          request.release_on_disconnect ? Binding::kConnection : Binding::kNone,
      .renewer = request.keep_renewed ? Renewer::kMember : Renewer::kHolder,
      .hears_revocation = request.lock.releases_itself || request.is_portable};
}

AcquireLock TakeAcquire(LocalRequest& request) {
  GrantTerms terms = ReadTerms(request);
  terms.keys = static_cast<uint8_t>(
      std::min(1 + request.lock.also.size(), limits::kKeysPerClaimMax));
  // Only the member's own program can hand out the tokens of a cached lock.
  request.lock.is_cached = false;
  const bool in_background =
      request.in_background && !request.idempotency_key.empty();
  return {std::move(request.lock), terms, std::move(request.idempotency_key),
          in_background};
}

PassLock TakePass(LocalRequest& request) {
  GrantTerms terms = ReadTerms(request);
  terms.secret = request.new_secret;
  return {std::move(request.lock.key), request.token, terms};
}

RequestBody TakeBody(LocalRequest& request) {
  using enum LocalOperation;
  AcquireRequest& lock = request.lock;
  std::string& key = lock.key;
  const auto of_grant = [&](auto what) {
    return RequestBody(std::in_place_type<GrantRequest>, InPlace([&] {
                         return GrantRequest{std::move(key), request.token,
                                             std::move(lock.owner),
                                             std::move(what),
                                             std::move(lock.also)};
                       }));
  };
  switch (request.operation) {
    case kAcquire:
      return RequestBody(std::in_place_type<AcquireLock>,
                         InPlace([&] { return TakeAcquire(request); }));
    case kRelease:
      if (request.token.IsNone() && !request.idempotency_key.empty()) {
        return CancelAcquire{std::move(key), lock.demand, std::move(lock.also),
                             std::move(request.idempotency_key)};
      }
      return of_grant(
          GrantRequest::Release{std::move(request.member), request.is_lost});
    case kRenew:
      if (request.new_secret != 0) return TakePass(request);
      return of_grant(GrantRequest::Renew{ReadTerms(request)});
    case kRenewShared:
      request.shared.Make();
      return of_grant(
          GrantRequest::Renew{ReadTerms(request), std::move(request.shared)});
    case kCheck:
      return of_grant(GrantRequest::Check{ReadTerms(request)});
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
      return RenewBatch{std::move(request.leases), ReadTerms(request)};
    case kAwaitNotices:
      return AwaitNotices{lock.wait};
    case kWithdraw:
      return WithdrawWait{request.withdrawn};
    case kWatch:
      return WatchRequest{std::move(key), request.is_prefix, request.from,
                          lock.wait};
    case kVerify:
      return VerifyToken{std::move(key), request.token};
    case kGet:
      return ClusterRequest{
          GetRequest{.key = std::move(key), .with_events = request.with_events},
          request.is_local};
    case kListLocks:
      return ClusterRequest{std::move(request.list), request.is_local};
    case kListMembers:
      return ClusterRequest{ListMembersRequest(), request.is_local};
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
    case kFinalizeUpgrade:
      return ClusterRequest{FinalizeUpgradeRequest()};
    case kBackup:
      return BackupRequest{request.skip, request.is_local};
    case kLeave:
      return LeaveRequest{request.is_forced};
    case kStop:
      return StopRequest{request.is_forced};
    case kTransferLeader:
      return TransferByName{std::move(request.member)};
    case kKick:
      return KickByName{std::move(request.member)};
    case kRecover:
      return RecoverRequest{request.is_forced};
    case kDissolve:
      return DissolveRequest{std::move(request.member), request.is_forced};
    case kInit:
      return InitRequest();
    case kStatus:
      break;
  }
  return StatusRequest();
}

}  // namespace

ClientRequest ToClientRequest(LocalRequest&& request) {
  request.is_portable |= request.operation == LocalOperation::kRenewMany ||
                         request.operation == LocalOperation::kRenewShared;
  if (!request.is_portable) request.idempotency_key.clear();
  return {.id = request.id,
          .secret = request.secret,
          .what = TakeBody(request),
          .is_portable = request.is_portable,
          .is_greeting = request.is_greeting,
          .first_caller = std::move(request.first_caller)};
}

// --- To a LocalRequest -------------------------------------------------------

namespace {

// Each call moves one kind of request into `out`, and returns its operation.
struct FieldWriter {
  using enum LocalOperation;

  void WriteBinding(const GrantTerms& terms) {
    out.release_on_disconnect =
        terms.binding == GrantTerms::Binding::kConnection;
    out.keep_renewed = terms.renewer == GrantTerms::Renewer::kMember;
  }
  void WriteTerms(const GrantTerms& terms) {
    WriteBinding(terms);
    out.lock.ttl = terms.ttl;
    out.lock.releases_itself = terms.hears_revocation;
  }
  template <typename... Kinds>
  LocalOperation Write(std::variant<Kinds...>& any) {
    return std::visit(
        [this](auto& what) {
          if constexpr (requires { what.key; })
            out.lock.key = std::move(what.key);
          if constexpr (requires { what.token; }) out.token = what.token;
          return this->Write(what);
        },
        any);
  }

  LocalOperation Write(AcquireLock& what) {
    out.lock = std::move(what.lock);
    out.lock.releases_itself = what.terms.hears_revocation;
    WriteBinding(what.terms);
    out.idempotency_key = std::move(what.idempotency_key);
    out.in_background = what.in_background;
    return kAcquire;
  }
  LocalOperation Write(CancelAcquire& what) {
    out.lock.demand = what.demand;
    out.lock.also = std::move(what.also);
    out.idempotency_key = std::move(what.idempotency_key);
    return kRelease;
  }
  LocalOperation Write(PassLock& what) {
    WriteTerms(what.terms);
    out.new_secret = what.terms.secret;
    return kRenew;
  }
  LocalOperation Write(RenewBatch& what) {
    WriteBinding(what.terms);
    out.leases = std::move(what.leases);
    return kRenewMany;
  }
  LocalOperation Write(AwaitNotices& what) {
    out.lock.wait = what.wait;
    return kAwaitNotices;
  }
  LocalOperation Write(WithdrawWait& what) {
    out.withdrawn = what.id;
    return kWithdraw;
  }
  LocalOperation Write(WatchRequest& what) {
    out.lock.wait = what.wait;
    out.is_prefix = what.is_prefix;
    out.from = what.from;
    return kWatch;
  }
  LocalOperation Write(VerifyToken& /*what*/) { return kVerify; }

  LocalOperation Write(GrantRequest& what) {
    out.lock.owner = std::move(what.owner);
    out.lock.also = std::move(what.also);
    return Write(what.what);
  }
  LocalOperation Write(GrantRequest::Renew& what) {
    WriteTerms(what.terms);
    if (what.shared == nullptr) return kRenew;
    out.shared = std::move(what.shared);
    // The operation implies both.
    out.is_portable = out.lock.releases_itself = false;
    return kRenewShared;
  }
  LocalOperation Write(GrantRequest::Check& what) {
    WriteTerms(what.terms);
    return kCheck;
  }
  LocalOperation Write(GrantRequest::Release& what) {
    out.member = std::move(what.heir);
    out.is_lost = what.is_lost;
    return kRelease;
  }
  LocalOperation Write(GrantRequest::Write& what) {
    out.value = std::move(what.value);
    out.stays = what.stays;
    out.write_number = what.number;
    return kSetValue;
  }
  LocalOperation Write(GrantRequest::Unbind& /*what*/) { return kKeep; }
  LocalOperation Write(GrantRequest::AwaitLoss& what) {
    return what.or_revocation ? kAwaitRevocation : kAwaitLoss;
  }

  LocalOperation Write(ClusterRequest& what) {
    out.is_local = what.is_local;
    return Write(what.body);
  }
  LocalOperation Write(GetRequest& what) {
    out.with_events = what.with_events;
    return what.token.IsNone() ? kGet : kVerify;
  }
  LocalOperation Write(ListLocksRequest& what) {
    out.list = std::move(what);
    return kListLocks;
  }
  LocalOperation Write(ListWaitersRequest& what) {
    out.skip = what.skip;
    out.list.limit = what.limit;
    return kListWaiters;
  }
  LocalOperation Write(ListMembersRequest& /*what*/) { return kListMembers; }
  LocalOperation Write(RevokeRequest& what) {
    out.reason = std::move(what.reason);
    return kRevoke;
  }
  LocalOperation Write(TransferLeaderRequest& what) {
    if (!what.to.IsNone()) out.member = what.to.ToString();
    return kTransferLeader;
  }
  LocalOperation Write(KickRequest& what) {
    out.member = what.member.ToString();
    return kKick;
  }
  LocalOperation Write(RaiseTokensRequest& what) {
    out.token = what.floor;
    return kRaiseTokens;
  }
  LocalOperation Write(EndQuarantineRequest& /*what*/) {
    return kEndQuarantine;
  }
  LocalOperation Write(FinalizeUpgradeRequest& /*what*/) {
    return kFinalizeUpgrade;
  }
  // A roll call, or a node's own request for a grant.
  LocalOperation Write(const Request& what) {
    CHECK(false) << "no client can send request " << what.index();
    return kStatus;
  }

  LocalOperation Write(StatusRequest& /*what*/) { return kStatus; }
  LocalOperation Write(BackupRequest& what) {
    out.skip = what.offset;
    out.is_local = what.with_values;
    return kBackup;
  }
  LocalOperation Write(LeaveRequest& what) {
    out.is_forced = what.is_forced;
    return kLeave;
  }
  LocalOperation Write(StopRequest& what) {
    out.is_forced = what.is_forced;
    return kStop;
  }
  LocalOperation Write(TransferByName& what) {
    out.member = std::move(what.member);
    return kTransferLeader;
  }
  LocalOperation Write(KickByName& what) {
    out.member = std::move(what.member);
    return kKick;
  }
  LocalOperation Write(RecoverRequest& what) {
    out.is_forced = what.is_confirmed;
    return kRecover;
  }
  LocalOperation Write(DissolveRequest& what) {
    out.member = std::move(what.into);
    out.is_forced = what.is_confirmed;
    return kDissolve;
  }
  LocalOperation Write(InitRequest& /*what*/) { return kInit; }

  LocalRequest& out;
};

}  // namespace

LocalRequest ToLocalRequest(ClientRequest&& request) {
  LocalRequest out;
  out.id = request.id;
  out.secret = request.secret;
  out.is_portable = request.is_portable;
  out.is_greeting = request.is_greeting;
  out.first_caller = std::move(request.first_caller);
  out.operation = FieldWriter{out}.Write(request.what);
  return out;
}

}  // namespace cachalot
