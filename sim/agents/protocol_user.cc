#include "sim/agents/protocol_user.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace cachalot::sim {

namespace {

constexpr Delay kUserTtl = {absl::Milliseconds(200), absl::Seconds(3)};
constexpr size_t kRecent = 3;

// One of the last few of so many.
size_t PickRecent(size_t count, Chance& chance) {
  return count - 1 - chance.Below(std::min(count, kRecent));
}

LocalRequest NameGrant(LocalOperation operation, const LocalRequest& holder,
                       const HolderBelief& grant) {
  return {.operation = operation,
          .lock = {.key = grant.keys[0].key},
          .token = grant.token,
          .secret = holder.secret,
          .is_portable = holder.is_portable,
          .first_caller = holder.first_caller};
}

// It is answered only when its lock ends.
bool AwaitsLock(const LocalRequest& request) {
  return request.operation == LocalOperation::kAwaitLoss ||
         request.operation == LocalOperation::kAwaitRevocation;
}

}  // namespace

void ProtocolUser::Act() {
  chance_.BeginItem();
  if (connection_ == ConnectionId()) {
    secret_ = Toss(75) ? NewSecret() : 0;
    is_restricted_ = Toss(20);
    return Connect();
  }
  Connections& connections = shared_.clients.connections();
  if (Toss(2)) return Die();
  if (Toss(connections.IsIntact(connection_) ? 3 : 30)) {
    connections.Close(shared_.world.now(), connection_, Side::kClient);
    return Connect();
  }
  const size_t action = chance_.PickWeighted({4, 9, 3, 3});
  chance_.BeginItem();
  if (action == 0 || claims_.empty()) return Acquire();
  if (action == 1) return Use(PickRecent(claims_.size(), chance_));
  action == 2 && !shared_.tickets.empty() ? UseTicket() : Read();
}

bool ProtocolUser::Finish() {
  if (connection_ == ConnectionId()) return true;
  const bool is_owed = shared_.clients.connections().IsIntact(connection_) &&
                       absl::c_any_of(open_, [](const auto& open) {
                         return !AwaitsLock(open.second.request);
                       });
  if (!is_owed) Die();
  return !is_owed;
}

void ProtocolUser::Connect() {
  open_.clear();
  host_ = HostId(1 + chance_.Below(shared_.world.host_count()));
  const bool is_direct = Toss();
  const uint64_t machine = is_direct || Toss() ? 0 : 1 + chance_.Below(2);
  connection_ = shared_.clients.Connect(
      shared_.world,
      {.host = host_,
       .is_direct = is_direct,
       .has_lifeline = is_direct && Toss()},
      {.principal = is_restricted_ ? kRestrictedPrincipal : 1,
       .machine = machine},
      [this](Replied&& replied) { OnReply(replied); });
}

void ProtocolUser::Die() {
  for (Claim& claim : claims_) GiveUp(claim);
  claims_.clear();
  Connections& connections = shared_.clients.connections();
  connections.NoteDeath(
      shared_.world.now(),
      connections.ends(std::exchange(connection_, {})).application);
}

void ProtocolUser::Send(LocalRequest request, size_t subject,
                        bool is_adoption) {
  request.id = ++last_id_;
  open_[request.id] = {request, shared_.world.now(), subject, is_adoption};
  shared_.clients.Send(shared_.world, connection_, Side::kAgent,
                       std::move(request));
}

KeyDemand ProtocolUser::DrawKey() {
  const uint64_t number = chance_.Below(5);
  if (number == 4) return {"raw-permits", {.permits = 2, .takes = 1}};
  if (Toss(20))
    return {absl::StrCat(kAnchorPrefix, number, Toss() ? " " : " raw-")};
  KeyDemand wanted = {
      absl::StrCat(number < 2 ? kUnrestrictedPrefix : "raw-", number)};
  if (Toss())
    wanted.demand.mode = static_cast<LockMode>(chance_.Below(kLockModes));
  return wanted;
}

void ProtocolUser::Acquire() {
  const std::string name = absl::StrCat("user ", ++shared_.last_number);
  const KeyDemand first = DrawKey();
  LocalRequest request = {
      .operation = LocalOperation::kAcquire,
      .lock = {.key = first.key,
               .ttl = chance_.Draw(kUserTtl),
               .wait = Toss() ? chance_.Draw(kUserTtl) : absl::ZeroDuration(),
               .owner = name,
               .releases_itself = Toss(),
               .demand = first.demand},
      .release_on_disconnect = Toss(),
      .secret = secret_,
      .is_portable = Toss(80)};
  request.keep_renewed = request.release_on_disconnect && Toss(30);
  chance_.BeginItem();
  if (request.is_portable && Toss(70)) request.idempotency_key = name;
  request.in_background =
      secret_ != 0 && !request.idempotency_key.empty() && Toss(20);
  if (secret_ != 0 && Toss(20)) request.first_caller = "another name";
  if (Toss(15)) request.lock.delay = absl::Milliseconds(100);
  if (const KeyDemand other = DrawKey(); other.key != first.key && Toss(20))
    request.lock.also = {other};
  if (!claims_.empty() && !claims_.back().grants.empty() && Toss(25))
    request.lock.holding = {claims_.back().grants.rbegin()->first};
  claims_.push_back({request});
  Send(std::move(request), claims_.size() - 1);
}

void ProtocolUser::Use(size_t number) {
  using enum LocalOperation;
  Claim& claim = claims_[number];
  const bool has_key = !claim.request.idempotency_key.empty();
  if (claim.grants.empty() || Toss(5)) {
    if (!has_key) return Acquire();
    LocalRequest request = claim.request;
    request.in_background = false;
    if (Toss(30)) {
      request.operation = kRelease;
      GiveUp(claim);
    }
    return Send(std::move(request), number);
  }
  const HolderBelief& grant = claim.grants.rbegin()->second;
  LocalRequest request =
      NameGrant(chance_.Pick(std::vector{kRenew, kRenew, kRenew, kRenewMany,
                                         kCheck, kSetValue, kKeep, kAwaitLoss,
                                         kAwaitRevocation, kRelease, kRelease}),
                claim.request, grant);
  if (IsAnchor(request.lock.key) && request.is_portable && Toss(70)) {
    request.operation = kRenewShared;
    request.shared.Make() = DrawSharedRenewal();
  }
  if (request.operation == kRenew || request.operation == kRenewMany ||
      request.operation == kRenewShared) {
    if (!request.is_portable || Toss(80))
      request.lock.ttl = chance_.Draw(kUserTtl);
    request.release_on_disconnect = Toss();
    request.keep_renewed = request.release_on_disconnect && Toss(30);
  }
  if (request.operation == kRenewMany) {
    request.leases = {{request.lock.key, request.token, request.lock.ttl}};
  } else if (request.operation == kRenew && request.is_portable &&
             request.secret != 0 && Toss()) {
    request.new_secret = NewSecret();
    GiveUp(claim);
  } else if (request.operation == kSetValue) {
    request.value = Toss(80) ? "raw" : "";
    request.stays = Toss();
    request.write_number = Toss() ? last_id_ : 0;
  } else if (request.operation == kRelease) {
    if (Toss(25)) request.member = HostName(host_);
    request.is_lost = Toss(25);
    if (Toss(25)) {
      request.token = FencingToken();
      request.lock.owner = claim.request.lock.owner;
    }
    GiveUp(claim);
  }
  Send(std::move(request), number);
}

// The locks may be anybody's, and the number may be stale.
SharedRenewal ProtocolUser::DrawSharedRenewal() {
  SharedRenewal renewal = {
      .number = last_id_ - chance_.Below(kRecent) + kRecent,
      .is_partial = Toss(15)};
  for (int i = 0; i < 4 && !shared_.grants.empty(); ++i) {
    (Toss(70) ? renewal.attach : renewal.detach)
        .push_back(
            shared_.grants[PickRecent(shared_.grants.size(), chance_)].token);
  }
  return renewal;
}

void ProtocolUser::UseTicket() {
  using enum LocalOperation;
  const size_t number = PickRecent(shared_.tickets.size(), chance_);
  const Ticket& ticket = shared_.tickets[number];
  // The judges notice if this ends a lock on which its holder counts.
  const HolderBelief& other =
      shared_.grants[PickRecent(shared_.grants.size(), chance_)];
  const bool is_misuse = other.token != ticket.grant.token && Toss(30);
  LocalRequest request =
      NameGrant(is_misuse && Toss() ? kRelease : kRenew, ticket.request,
                is_misuse ? other : ticket.grant);
  request.lock.ttl = chance_.Draw(kUserTtl);
  request.release_on_disconnect = Toss();
  if (request.operation == kRenew) request.new_secret = NewSecret();
  Send(std::move(request), number, /*is_adoption=*/true);
}

void ProtocolUser::Read() {
  using enum LocalOperation;
  LocalRequest request = {
      .operation = chance_.Pick(std::vector{
          kStatus, kGet, kVerify, kListLocks, kListMembers, kListWaiters,
          kWatch, kWatch, kWithdraw, kAwaitNotices, kRevoke}),
      .lock = {.key = DrawKey().key},
      .secret = secret_};
  if (!shared_.grants.empty() && Toss()) {
    request.token = shared_.grants.back().token;
    request.lock.key = shared_.grants.back().keys[0].key;
  }
  if (request.operation == kStatus) {
    request.is_greeting = true;
  } else if (request.operation == kGet) {
    request.with_events = Toss();
  } else if (request.operation == kListLocks ||
             request.operation == kListWaiters) {
    request.list = {.prefix = Toss() ? "raw-" : "",
                    .after = Toss() ? request.lock.key : "",
                    .limit = Toss() ? 1U : 0U};
    request.skip = Toss() ? 1 : 0;
  } else if (request.operation == kWatch ||
             request.operation == kAwaitNotices) {
    request.lock.wait = chance_.Draw(kUserTtl);
    request.is_prefix = Toss();
    request.from = cursor_;
    request.is_portable = true;
  } else if (request.operation == kWithdraw) {
    request.withdrawn = last_id_ - chance_.Below(kRecent);
  } else if (request.operation == kRevoke) {
    request.reason = "simulated";
  }
  Send(std::move(request));
}

void ProtocolUser::GiveUp(Claim& claim) {
  if (std::exchange(claim.is_given_up, true)) return;
  for (auto& [token, grant] : claim.grants) {
    if (grant.until <= shared_.world.now()) continue;
    grant.until = shared_.world.now();
    shared_.judge.NoteHolderBelief(shared_.world, host_, grant);
  }
}

void ProtocolUser::OnReply(const Replied& replied) {
  using enum LocalOperation;
  const AgentReply& reply = replied.reply;
  const auto found = open_.extract(reply.id);
  if (found.empty()) return Complain("is answered twice");
  const Open& open = found.mapped();
  const LocalRequest& request = open.request;
  const bool is_ok =
      (reply.leases.empty() ? reply.answer.outcome : reply.leases[0].outcome) ==
      Outcome::kOk;
  if (!is_ok || request.is_greeting) return;
  if (reply.answer.news.next != EventCursor()) cursor_ = reply.answer.news.next;
  const bool needs_no_rule = request.operation == kListMembers ||
                             request.operation == kWithdraw ||
                             request.operation == kAwaitNotices;
  if (is_restricted_ && !needs_no_rule &&
      !absl::StartsWith(request.lock.key, kUnrestrictedPrefix))
    return Complain(Say("may use ", request.lock.key, " without a rule"));
  if (open.is_adoption) return OnAdopted(open, reply);
  const bool is_grant = request.operation == kAcquire && !reply.is_queued;
  if (!is_grant && request.operation != kRenew &&
      request.operation != kRenewMany && request.operation != kCheck &&
      request.operation != kAwaitRevocation)
    return;
  Claim& claim = claims_[open.subject];
  const FencingToken token = is_grant ? reply.answer.token : request.token;
  if (is_grant && !claim.grants.contains(token)) {
    HolderBelief& grant =
        claim.grants[token] = {request.lock.owner,
                               replied.cluster,
                               token,
                               {{request.lock.key, request.lock.demand}},
                               request.lock.holding};
    grant.keys.append_range(request.lock.also);
    if (request.secret != 0) shared_.grants.push_back(grant);
  }
  if (request.new_secret != 0) {
    shared_.tickets.push_back({claim.request, claim.grants.at(token)});
    shared_.tickets.back().request.secret = request.new_secret;
  }
  Believe(claim, token,
          open.sent_at +
              (reply.leases.empty() ? reply.belief : reply.leases[0].belief));
}

void ProtocolUser::OnAdopted(const Open& open, const AgentReply& reply) {
  const LocalRequest& request = open.request;
  Ticket& ticket = shared_.tickets[open.subject];
  if (request.token != ticket.grant.token)
    return Complain(Say("uses a ticket for another lock, ", request.lock.key));
  if (std::exchange(ticket.adopter, request.new_secret) != 0)
    return Complain(Say("is the second to adopt token ", request.token));
  Claim& claim = claims_.emplace_back(
      Claim{ticket.request, {{request.token, ticket.grant}}});
  claim.request.secret = request.new_secret;
  claim.request.idempotency_key.clear();
  Believe(claim, request.token, open.sent_at + reply.belief);
}

void ProtocolUser::Believe(Claim& claim, FencingToken token,
                           RealInstant until) {
  HolderBelief& grant = claim.grants.at(token);
  if (claim.is_given_up || until <= std::max(grant.until, shared_.world.now()))
    return;
  grant.until = until;
  shared_.judge.NoteHolderBelief(shared_.world, host_, grant);
}

void ProtocolUser::Complain(const std::string& complaint) {
  shared_.judge.Complain(shared_.world, host_,
                         "a user of the protocol " + complaint);
}

}  // namespace cachalot::sim
