// What the Custodian does with a request of a client. custodian.cc has what
// follows from the node's answers, from disconnections and from time.

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/agent/custodian.h"
#include "engine/base/check.h"
#include "engine/client/refusals.h"
#include "engine/types/features.h"

namespace cachalot {

bool Custodian::Serves(const LocalRequest& request) {
  using enum LocalOperation;
  switch (request.operation) {
    case kStatus:
    case kLeave:
    case kTransferLeader:
    case kKick:
    case kStop:
    case kRecover:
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

void Custodian::OnRequest(const Now& now, ConnectionId id,
                          LocalRequest&& request) {
  ClientConnection* const client = clients_.Find(id);
  CHECK(client != nullptr && client->is_open) << "connection " << id;
  Serve({.now = now,
         .client = *client,
         .to = {id, request.id},
         .claimant = {.client = client->identity,
                      .secret = request.secret,
                      .holder = request.lock.portable.holder,
                      .is_trusted = trusts_local_users_ &&
                                    !client->identity.is_remote()}},
        std::move(request));
  clients_.Settle(*client, shares_);
}

void Custodian::Serve(const Asking& asking, LocalRequest&& request) {
  using enum LocalOperation;
  std::string& key = request.lock.key;
  switch (request.operation) {
    case kAcquire:
      return Acquire(asking, std::move(request));
    case kWithdraw:
      return Withdraw(asking, request.withdrawn);
    case kWatch:
      return Watch(asking, std::move(request));
    case kRenewMany:
      return RenewMany(asking, request);
    case kAwaitNotices:
      return board_.Listen(
          NoticeBoard::Audience::Of(request.secret, asking.claimant.holder,
                                    asking.client.id),
          asking.to, asking.now.fast + request.lock.wait, replies_);
    case kGet:
      return Ask(asking, Kind::kOther,
                 GetRequest{.key = std::move(key),
                            .with_events = request.with_events});
    case kVerify:
      if (request.token.IsNone()) {
        return replies_.Refuse(asking.to, Outcome::kInvalid,
                               "a token is required");
      }
      return Ask(asking, Kind::kVerify,
                 GetRequest{std::move(key), request.token});
    case kListLocks:
      return Ask(asking, Kind::kOther, std::move(request.list));
    case kListMembers:
      return Ask(asking, Kind::kOther, ListMembersRequest{});
    case kListWaiters:
      return Ask(
          asking, Kind::kOther,
          ListWaitersRequest{std::move(key), request.skip, request.list.limit});
    case kRevoke:
      return Ask(asking, Kind::kOther,
                 RevokeRequest{std::move(key), request.token,
                               std::move(request.reason)});
    case kRaiseTokens:
      return Ask(asking, Kind::kOther, RaiseTokensRequest{request.token});
    case kEndQuarantine:
      return Ask(asking, Kind::kOther, EndQuarantineRequest{});
    case kFinalizeUpgrade:
      return Ask(asking, Kind::kOther, FinalizeUpgradeRequest{});
    default:
      CHECK(Serves(request));
      return ServeHolder(asking, std::move(request));
  }
}

// --- Acquires and watches ----------------------------------------------------

GrantTerms Custodian::TermsOf(const Asking& asking,
                              const LocalRequest& request) const {
  absl::Duration ttl = request.lock.ttl;
  // If this machine dies, others should wait no longer than its job may run.
  if (request.is_portable && request.keep_renewed && ttl <= limits::TtlMax()) {
    ttl = std::min(ttl, grants_.promise_max());
  }
  const bool has_key = request.is_portable && !request.idempotency_key.empty();
  return {
      .client = asking.client.identity,
      .ttl = ttl,
      .secret = request.secret,
      .holder = asking.claimant.holder,
      .attempt = has_key ? AttemptOf(request) : 0,
      .keys = static_cast<uint8_t>(
          std::min(1 + request.lock.also.size(), limits::kKeysPerClaimMax)),
      .binding =
          request.release_on_disconnect ? Binding::kConnection : Binding::kNone,
      .renewer = request.keep_renewed ? Renewer::kMember : Renewer::kHolder,
      .hears_revocation = request.lock.releases_itself || request.is_portable};
}

Custodian::Call Custodian::CallOf(const Asking& asking, Kind kind) const {
  return {.kind = kind,
          .connection = asking.client.id,
          .to = asking.to,
          .terms = {.client = asking.client.identity},
          .asked_at = asking.now.fast};
}

bool Custodian::Admit(const Asking& asking, Resource resource, size_t units) {
  const uint64_t caller = asking.client.identity.caller;
  if (shares_[resource].Admits(caller, units)) return true;
  std::string why = shares_.Explain(resource, caller);
  ++refusals_.count;
  refusals_.resource = resource;
  refusals_.last_at = asking.now.fast;
  refusals_.last = absl::StrCat(asking.client.description.view(), ": ", why);
  replies_.Refuse(asking.to, Outcome::kBusy, std::move(why));
  return false;
}

bool Custodian::AdmitWait(const Asking& asking) {
  const ClientConnection& client = asking.client;
  if (client.waits.contains(asking.to.id)) {
    replies_.Refuse(asking.to, Outcome::kInvalid,
                    "the request id is already in use");
    return false;
  }
  return client.charged > 0 || Admit(asking, ClientTable::ResourceOf(client),
                                     ClientTable::DescriptorsOf(client));
}

bool Custodian::AdmitAcquire(const Asking& asking,
                             const LocalRequest& request) {
  const auto refuse = [&](Outcome outcome, std::string text) {
    replies_.Refuse(asking.to, outcome, std::move(text));
    return false;
  };
  if (leave_.has_value()) {
    return refuse(Outcome::kLeaving, "this member is leaving the cluster");
  }
  for (const FencingToken token : request.lock.holding) {
    const Custody* const held = grants_.Find(token);
    if (held == nullptr ? !asking.claimant.is_trusted
                        : !MayUse(asking.claimant, *held)) {
      return refuse(Outcome::kNotHeld,
                    "a lock listed in `holding` is not held, or was not "
                    "acquired through this agent by this client");
    }
  }
  const auto owned = owners_.find(request.lock.owner);
  if (owned != owners_.end() &&
      owned->second >= options_.limits.locks_per_owner) {
    return refuse(
        Outcome::kBusy,
        absl::StrCat("owner \"", request.lock.owner,
                     "\" holds or has requested ", owned->second,
                     " locks here, which is the limit for one owner"));
  }
  return request.in_background || AdmitWait(asking);
}

void Custodian::Acquire(const Asking& asking, LocalRequest&& request) {
  if (!AdmitAcquire(asking, request)) return;
  Call call = CallOf(asking, Kind::kAcquire);
  call.terms = TermsOf(asking, request);
  const GrantTerms& terms = call.terms;
  if (terms.attempt != 0 && AnswerRetry(asking, request, terms)) return;
  // A retry replaces its earlier copy, so it takes no more of a share.
  const auto copies = attempts_.find({terms.holder, terms.attempt});
  const bool replaces = copies != attempts_.end() && copies->second.size() == 1;
  if (!replaces && (!Admit(asking, Resource::kAcquires, terms.keys) ||
                    !Admit(asking, Resource::kLocks, terms.keys))) {
    return;
  }
  if (request.in_background && terms.attempt != 0) {
    replies_.Send(call.to,
                  {.answer = {.outcome = Outcome::kOk}, .is_queued = true});
    call.background_key = std::move(request.idempotency_key);
    call.connection = call.to.connection = ConnectionId();
  }
  AcquireRequest& lock = request.lock;
  call.key = lock.key;
  call.owner = lock.owner;
  lock.ttl = terms.ttl;
  lock.client = asking.client.description;
  lock.releases_itself = lock.is_lent = true;
  lock.is_cached = false;
  lock.portable = {.holder = terms.holder, .attempt = terms.attempt};
  if (terms.holder != 0 && terms.attempt == 0) {
    lock.portable.attempt = options_.salt + last_request_ + 1;
  }
  Begin(std::move(call), std::move(lock));
}

// While a voter runs 0.9.0, the lock table knows no attempts, so each agent
// recognizes the retries that reach it.
bool Custodian::AnswerRetry(const Asking& asking, const LocalRequest& request,
                            const GrantTerms& terms) {
  Custody* const granted = grants_.FindAttempt(terms.holder, terms.attempt);
  if (granted != nullptr && granted->key == request.lock.key) {
    if (granted->owner != request.lock.owner) {
      replies_.Refuse(asking.to, Outcome::kRefused, kOtherOwnerText);
    } else if (granted->is_revoked()) {
      replies_.Refuse(asking.to, Outcome::kUnavailable,
                      "the grant of this request was revoked");
    } else {
      grants_.Claim(*granted);
      granted->named_by = asking.client.id;
      Bind(*granted, terms.binding == Binding::kConnection ? asking.client.id
                                                           : ConnectionId());
      ReplyHeld(asking.now, asking.to,
                {.outcome = Outcome::kOk,
                 .token = granted->token,
                 .values = granted->values},
                *granted);
    }
    return true;
  }
  const auto copies = attempts_.find({terms.holder, terms.attempt});
  if (copies == attempts_.end() ||
      (features_.value_or(0) & kFeaturePortableGrants) != 0) {
    return false;
  }
  for (const RequestId copy : copies->second) {
    Call& earlier = calls_.at(copy);
    if (earlier.key != request.lock.key) continue;
    if (earlier.owner != request.lock.owner) {
      replies_.Refuse(asking.to, Outcome::kRefused, kOtherOwnerText);
      return true;
    }
    replies_.Refuse(earlier.to, Outcome::kUnavailable,
                    "a retry has replaced this request");
    earlier.to.connection = ConnectionId();
    earlier.background_key.clear();
    WithdrawCall(copy, earlier);
  }
  return false;
}

void Custodian::Watch(const Asking& asking, LocalRequest&& request) {
  if (!AdmitWait(asking) || !Admit(asking, Resource::kWatches)) return;
  Begin(CallOf(asking, Kind::kWatch),
        WatchRequest{std::move(request.lock.key), request.is_prefix,
                     request.from, request.lock.wait});
}

void Custodian::Withdraw(const Asking& asking, uint64_t withdrawn) {
  const RequestId* const request = asking.client.waits.Find(withdrawn);
  if (request == nullptr) {
    return replies_.Refuse(asking.to, Outcome::kInvalid,
                           "no such request is pending on this connection");
  }
  output_.withdrawals.push_back(*request);
  replies_.Send(asking.to, Answer{.outcome = Outcome::kOk});
}

// The holder gives up an acquire whose outcome it does not know.
void Custodian::Cancel(const Asking& asking, LocalRequest&& request) {
  const uint64_t holder = asking.claimant.holder;
  const uint64_t attempt = AttemptOf(request);
  if (const auto copies = attempts_.find({holder, attempt});
      copies != attempts_.end()) {
    for (const RequestId copy : copies->second) {
      Call& call = calls_.at(copy);
      if (call.key == request.lock.key) WithdrawCall(copy, call);
    }
  }
  Custody* const granted = grants_.FindAttempt(holder, attempt);
  if (granted != nullptr && granted->key == request.lock.key) {
    return Release(asking, std::move(request), *granted);
  }
  if (features_.has_value() && (*features_ & kFeaturePortableGrants) == 0) {
    return replies_.Send(asking.to, LockNotHeld());
  }
  Ask(asking, Kind::kRelease,
      ReleaseRequest{.key = std::move(request.lock.key),
                     .holder = holder,
                     .attempt = attempt});
}

void Custodian::Ask(const Asking& asking, Kind kind, Request&& body) {
  const bool is_read = LaneOf(kind) == &read_lane_;
  if (!Admit(asking, is_read ? Resource::kReads : Resource::kUpkeep)) return;
  Begin(CallOf(asking, kind), std::move(body));
}

// --- Requests of holders -----------------------------------------------------

void Custodian::RenewMany(const Asking& asking, const LocalRequest& request) {
  if (request.leases.empty()) {
    return replies_.Send(asking.to, Answer{.outcome = Outcome::kOk});
  }
  Asking each = asking;
  each.to.batch = replies_.BeginBatch(request.leases);
  uint32_t place = 0;
  for (const LeaseRequest& lease : request.leases) {
    each.to.place = place++;
    if (!lease.denial.empty()) {
      replies_.Refuse(each.to, Outcome::kInvalid, lease.denial);
      continue;
    }
    const bool is_check = lease.ttl == absl::ZeroDuration();
    ServeHolder(each, {.operation = is_check ? LocalOperation::kCheck
                                             : LocalOperation::kRenew,
                       .lock = {.key = lease.key, .ttl = lease.ttl},
                       .token = lease.token,
                       .release_on_disconnect = request.release_on_disconnect,
                       .keep_renewed = request.keep_renewed,
                       .secret = request.secret,
                       .is_portable = true});
  }
}

void Custodian::ServeHolder(const Asking& asking, LocalRequest&& request) {
  using enum LocalOperation;
  const LocalOperation operation = request.operation;
  if (request.token.IsNone()) {
    if (operation == kRelease && request.is_portable &&
        !request.idempotency_key.empty()) {
      return Cancel(asking, std::move(request));
    }
    if (std::optional<Answer> refusal =
            FindByOwner(grants_, asking.claimant, request.lock.key,
                        request.lock.owner, request.token)) {
      return replies_.Send(asking.to, *std::move(refusal));
    }
  }
  Custody* const custody = grants_.Find(request.token);
  if (custody == nullptr && request.is_portable) {
    return ServeElsewhere(asking, std::move(request));
  }
  // The node checks whether a write names one of the grant's keys.
  if (custody == nullptr || !MayUse(asking.claimant, *custody) ||
      (operation != kSetValue && custody->key != request.lock.key)) {
    return replies_.Send(asking.to, LockNotHeld());
  }
  if (custody->is_unclaimed()) {
    // The holder can know of the grant only from another agent.
    if (!custody->is_portable()) return replies_.Send(asking.to, LockNotHeld());
    grants_.Claim(*custody);
  }
  switch (operation) {
    case kRenew:
      return Renew(asking, request, *custody);
    case kRelease:
      return Release(asking, std::move(request), *custody);
    case kKeep:
      return Keep(asking, *custody);
    case kCheck:
      return Check(asking, request.is_portable, *custody);
    case kSetValue:
      return Write(asking, std::move(request), *custody);
    default:
      KeepRenewed(*custody);
      if (operation == kAwaitRevocation && custody->is_revoked()) {
        return ReplyPromise(asking.now, asking.to, *custody, true);
      }
      return board_.Watch(custody->token, asking.to,
                          operation == kAwaitRevocation);
  }
}

// The lock table decides whether a portable lock is the caller's.
void Custodian::ServeElsewhere(const Asking& asking, LocalRequest&& request) {
  using enum LocalOperation;
  switch (request.operation) {
    case kRenew: {
      if (!Admit(asking, Resource::kUpkeep)) return;
      Call call = CallOf(asking, Kind::kMove);
      call.terms = TermsOf(asking, request);
      call.terms.attempt = 0;
      call.terms.keys = 1;
      call.key = std::move(request.lock.key);
      call.owner = std::move(request.lock.owner);
      call.token = request.token;
      return Move(asking.now, std::move(call));
    }
    case kRelease:
      return Ask(asking, Kind::kRelease,
                 ReleaseRequest{.key = std::move(request.lock.key),
                                .token = request.token,
                                .heir = std::move(request.member),
                                .is_lost = request.is_lost,
                                .holder = asking.claimant.holder});
    case kCheck:
    case kSetValue:
      return Ask(asking, Kind::kLocate,
                 GetRequest{std::move(request.lock.key), request.token});
    case kKeep:
      return replies_.Send(asking.to, LockNotHeld());
    default:
      return replies_.Send(asking.to, LockNotHere());
  }
}

void Custodian::Renew(const Asking& asking, const LocalRequest& request,
                      Custody& custody) {
  if (custody.is_revoked()) {
    return replies_.Send(asking.to, LockRevoked(custody, Outcome::kNotHeld));
  }
  if (!Admit(asking, Resource::kUpkeep)) return;
  Call call = CallOf(asking, Kind::kRenew);
  call.terms = TermsOf(asking, request);
  call.terms.attempt = 0;
  call.terms.keys = custody.terms.keys;
  if (request.is_portable) {
    const bool is_attached = IsAttached(custody);
    if (MayEnd(asking.claimant, custody, is_attached)) {
      custody.named_by = asking.client.id;
      if (request.release_on_disconnect) {
        custody.terms.client.process = asking.client.identity.process;
        Bind(custody, asking.client.id);
      } else if (!is_attached && custody.is_portable()) {
        // A client of 0.9.1 counts on any other lock to end with its
        // connection.
        Bind(custody, ConnectionId());
      }
    } else if (request.release_on_disconnect) {
      return replies_.Send(asking.to, LockNotHeld());
    }
    if (call.terms.ttl == absl::ZeroDuration()) {
      call.terms.ttl = custody.terms.ttl;
    }
    KeepRenewed(custody);
  }
  call.key = custody.key;
  call.owner = custody.owner;
  call.token = custody.token;
  RenewRequest body = {custody.key, custody.token, call.terms.ttl};
  Begin(std::move(call), std::move(body));
}

// A lock that cannot move stays with a holder that comes back in time.
void Custodian::Adopt(const Asking& asking, Custody& custody) {
  custody.terms.client.process = asking.client.identity.process;
  custody.named_by = asking.client.id;
  Bind(custody, asking.client.id);
}

void Custodian::Check(const Asking& asking, bool is_portable,
                      Custody& custody) {
  const bool is_orphan =
      custody.bound_to != ConnectionId() && !IsAttached(custody);
  if (is_orphan && !custody.is_revoked()) {
    if (custody.is_portable()) return replies_.Send(asking.to, LockNotHere());
    if (MayEnd(asking.claimant, custody, /*is_attached=*/false)) {
      Adopt(asking, custody);
    }
  }
  KeepRenewed(custody);
  const absl::Duration age = grants_.Staleness(asking.now.fast, custody);
  if (age > grants_.promise_max() / 2) {
    if (!Admit(asking, Resource::kUpkeep)) return;
    return Refresh(asking.now, custody, CallOf(asking, Kind::kRefresh));
  }
  if (age > grants_.promise_max() / 4 && !custody.is_refreshing) {
    Refresh(
        asking.now, custody,
        {.kind = Kind::kRefresh, .terms = {.client = custody.terms.client}});
  }
  ReplyPromise(asking.now, asking.to, custody, is_portable);
}

void Custodian::Release(const Asking& asking, LocalRequest&& request,
                        Custody& custody) {
  if (!MayEnd(asking.claimant, custody, IsAttached(custody))) {
    return replies_.Refuse(asking.to, Outcome::kNotHeld,
                           "a running job holds it; end that job, or use "
                           "`release --force --reason TEXT`");
  }
  ReleaseRequest release = {
      .key = std::move(request.lock.key),
      .token = custody.token,
      .heir = std::move(request.member),
      .is_lost = request.is_lost,
      .holder = custody.is_portable() ? custody.terms.holder : 0,
      .needs_custody = !custody.is_portable()};
  if (!release.heir.empty()) {
    if (std::string fault = FindFault(release); !fault.empty()) {
      return replies_.Refuse(asking.to, Outcome::kInvalid, std::move(fault));
    }
  }
  // It needs no admission: there are no more of these than grants.
  Call call = CallOf(asking, Kind::kRelease);
  Custody released = Drop(asking.now, release.token, LossReason::kReleased, "",
                          asking.client.id);
  call.key = std::move(released.key);
  call.owner = std::move(released.owner);
  call.token = release.token;
  Begin(std::move(call), std::move(release));
}

void Custodian::Write(const Asking& asking, LocalRequest&& request,
                      const Custody& custody) {
  if (!Admit(asking, Resource::kUpkeep)) return;
  Call call = CallOf(asking, Kind::kWrite);
  call.key = request.lock.key;
  call.token = custody.token;
  if (custody.is_portable()) call.terms.holder = custody.terms.holder;
  Begin(std::move(call),
        SetValueRequest{std::move(request.lock.key), custody.token,
                        std::move(request.value), request.stays,
                        request.write_number});
}

void Custodian::Keep(const Asking& asking, Custody& custody) {
  if (custody.bound_to != asking.client.id) {
    return replies_.Send(asking.to, LockNotHeld());
  }
  if (custody.is_revoked()) {
    return replies_.Send(
        asking.to, LockNotHeld(custody.revocation, custody.revocation_text));
  }
  // Nothing would end the renewal when the program dies.
  custody.terms.renewer = Renewer::kHolder;
  grants_.RenewAt(custody, FastInstant::Never());
  Bind(custody, ConnectionId());
  replies_.Send(asking.to, Answer{.outcome = Outcome::kOk});
}

}  // namespace cachalot
