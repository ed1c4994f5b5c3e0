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
          },
          [&](SetValueRequest& body) {
            name_lock(kSetValue, body);
            out.value = std::move(body.value);
            out.stays = body.stays;
            out.write_number = body.number;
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

LocalRequest ToLocalRequest(const HolderCall& call) {
  return std::visit(
      Overloaded{
          [](const HolderCall::Acquire& acquire) {
            LocalRequest out = ToLocalRequest(acquire.lock);
            out.idempotency_key = acquire.idempotency_key;
            return out;
          },
          [](const HolderCall::Cancel& cancel) {
            const AcquireRequest& lock = cancel.acquire.lock;
            return LocalRequest{
                .operation = LocalOperation::kRelease,
                .lock = {.key = lock.key,
                         .demand = lock.demand,
                         .also = lock.also},
                .is_portable = true,
                .idempotency_key = cancel.acquire.idempotency_key};
          },
          [](const HolderCall::Foreign& foreign) { return *foreign.body; },
          [](const auto& of_lease) {
            LocalRequest out = ToLocalRequest(of_lease.body);
            out.is_portable = of_lease.is_portable;
            return out;
          },
          [](const RenewRequest& body) { return ToLocalRequest(body); },
          [](const Request& body) { return ToLocalRequest(Request(body)); }},
      call.what);
}

}  // namespace cachalot
