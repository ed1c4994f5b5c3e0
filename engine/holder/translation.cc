#include "engine/holder/translation.h"

#include <utility>
#include <variant>

#include "engine/base/check.h"
#include "engine/base/overloaded.h"

namespace cachalot {

LocalRequest ToLocalRequest(Request&& request) {
  using enum LocalOperation;
  LocalRequest out;
  const auto name_lock = [&out](LocalOperation operation, auto& body) {
    out.operation = operation;
    out.lock.key = std::move(body.key);
    if constexpr (requires { body.token; }) out.token = body.token;
  };
  std::visit(
      Overloaded{
          [&](AcquireRequest& body) {
            out.operation = kAcquire;
            out.lock = std::move(body);
            out.is_portable = out.release_on_disconnect = true;
            out.lock.releases_itself = true;
          },
          [&](RenewRequest& body) {
            name_lock(kRenew, body);
            out.lock.ttl = body.ttl;
            out.is_portable = out.release_on_disconnect = true;
            out.lock.releases_itself = true;
          },
          [&](ReleaseRequest& body) {
            name_lock(kRelease, body);
            out.member = std::move(body.heir);
            out.is_lost = body.is_lost;
            out.is_portable = true;
          },
          [&](SetValueRequest& body) {
            name_lock(kSetValue, body);
            out.value = std::move(body.value);
            out.stays = body.stays;
            out.is_portable = true;
          },
          [&](RevokeRequest& body) {
            name_lock(kRevoke, body);
            out.reason = std::move(body.reason);
          },
          [&](GetRequest& body) {
            name_lock(body.token.IsNone() ? kGet : kVerify, body);
            out.with_events = body.with_events;
          },
          [&](WatchRequest& body) {
            name_lock(kWatch, body);
            out.lock.wait = body.wait;
            out.is_prefix = body.is_prefix;
            out.from = body.from;
          },
          [&](ListWaitersRequest& body) {
            name_lock(kListWaiters, body);
            out.skip = body.skip;
            out.list.limit = body.limit;
          },
          [&](ListLocksRequest& body) {
            out.operation = kListLocks;
            out.list = std::move(body);
          },
          [&](ListMembersRequest&) { out.operation = kListMembers; },
          [&](TransferLeaderRequest& body) {
            out.operation = kTransferLeader;
            if (!body.to.IsNone()) out.member = body.to.ToString();
          },
          [&](RaiseTokensRequest& body) {
            out.operation = kRaiseTokens;
            out.token = body.floor;
          },
          [&](RollCallRequest&) { CHECK(false) << "a client has no vote"; },
          [&](EndQuarantineRequest&) { out.operation = kEndQuarantine; },
          [&](FinalizeUpgradeRequest&) { out.operation = kFinalizeUpgrade; },
          [&](KickRequest& body) {
            out.operation = kKick;
            out.member = body.member.ToString();
          }},
      request);
  return out;
}

LocalRequest ToCancellation(LocalRequest&& acquire) {
  return {.operation = LocalOperation::kRelease,
          .lock = {.key = std::move(acquire.lock.key),
                   .demand = acquire.lock.demand,
                   .also = std::move(acquire.lock.also)},
          .is_portable = true,
          .idempotency_key = std::move(acquire.idempotency_key)};
}

bool MayRepeat(LocalOperation operation) {
  using enum LocalOperation;
  return operation != kSetValue && operation != kRevoke &&
         operation != kTransferLeader && operation != kKick;
}

}  // namespace cachalot
