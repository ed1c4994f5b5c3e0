#include "io/local/connection.h"

#include <errno.h>
#include <sys/socket.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/checksum.h"
#include "engine/types/limits.h"
#include "engine/types/request.h"
#include "io/service/administration.h"
#include "io/service/lock_scope.h"

namespace cachalot {
namespace {

constexpr size_t kRequestsInFlightMax = limits::kRequestsPerSessionMax;
// The last acquires that the member takes are for programs with few of them:
// one that waits for thousands of locks does not keep the others from theirs.
constexpr size_t kFewAcquires = 64;
// A program that does not read what it asked for is cut off.
constexpr size_t kUnreadBytesMax = size_t{16} << 20;

// "revoked (it hangs)".
std::string InWords(const LockLoss& loss) {
  std::string words = LossReasonName(loss.reason);
  if (!loss.text.empty()) absl::StrAppend(&words, " (", loss.text, ")");
  return words;
}

Answer NotHere() {
  return {.outcome = Outcome::kUnavailable,
          .text = "this agent does not have the lock; renew it here first"};
}

// Why the program must release its lock.
std::string RevocationInWords(const LockLoss& why) {
  if (why.reason == LossReason::kLeft)
    return "the agent is leaving the cluster";
  if (why.reason == LossReason::kKicked)
    return "the agent was kicked out of the cluster";
  return absl::StrCat("the lock must be released: ", InWords(why));
}

bool IsBriefRead(LocalOperation operation) {
  using enum LocalOperation;
  return operation == kStatus || operation == kListMembers ||
         operation == kListLocks || operation == kListWaiters ||
         operation == kGet;
}

// A request that reuses an idempotency key for other locks or modes is not a
// retry: it must not be answered with the earlier grant.
uint64_t AttemptOf(absl::string_view idempotency_key,
                   const AcquireRequest& lock) {
  std::string identity = absl::StrCat(Describe(lock.demand), ":");
  for (const KeyDemand& other : lock.also) {
    absl::StrAppend(&identity, Checksum(other.key), " ", Describe(other.demand),
                    ":");
  }
  return Checksum(absl::StrCat(identity, ":", idempotency_key));
}

// A holder may see its lease end a moment before the cluster extends it.
bool MayBeHeld(const Grant& grant) {
  const LossReason reason = grant.loss_reason();
  return reason == LossReason::kNone || reason == LossReason::kExpired;
}

}  // namespace

void LocalServer::Connection::OnReady(uint32_t events) {
  const std::shared_ptr<Connection> self = shared_from_this();
  if ((events & EPOLLOUT) != 0) Flush();
  if (!is_closed_ && (events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) Read();
}

void LocalServer::Connection::Read() {
  std::vector<char>& buffer = server_->buffer_;
  const ssize_t count = recv(socket_.get(), buffer.data(), buffer.size(), 0);
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (count <= 0) return Close(/*by_peer=*/count == 0 || errno == ECONNRESET);
  const absl::string_view bytes(buffer.data(), static_cast<size_t>(count));
  if (!is_remote()) return TakeBytes(bytes);
  if (!CheckTrust()) return;
  std::string plain;
  if (!secure_->Receive(bytes, &plain)) return Close();
  TakeBytes(plain);
}

void LocalServer::Connection::TakeBytes(absl::string_view bytes) {
  spoke_at_ = ++server_->spoken_;
  std::string first;
  if (!knows_protocol_ && server_->options_.make_codec != nullptr) {
    first_bytes_.append(bytes.data(), bytes.size());
    if (first_bytes_.size() < Translator::kBytesToTell) return;
    knows_protocol_ = true;
    first.swap(first_bytes_);
    bytes = first;
    if (Translator::IsMeantBy(bytes)) {
      translator_ = std::make_unique<Translator>(server_->options_.make_codec(),
                                                 &writer_);
    }
  }
  if (translator_ != nullptr) return Translate(bytes);
  const bool is_well_formed =
      reader_.Read(bytes, [this](const std::string& frame) {
        if (is_closed_ || !Take(frame)) return false;
        // One read may hold hundreds of requests, each with a long reply.
        if (writer_.bytes() > kUnreadBytesMax) Flush();
        return true;
      });
  if (is_well_formed || is_closed_) return;
  ++server_->malformed_;
  Close();
}

void LocalServer::Connection::Translate(absl::string_view bytes) {
  const FastInstant before = translator_->deadline();
  translator_->Receive(service()->ReadClock().fast, bytes);
  TimeRequest(before);
  CarryTranslated();
  if (!writer_.empty() || translator_->closes()) FlushAtEndOfTurn();
}

void LocalServer::Connection::TimeRequest(FastInstant earlier_deadline) {
  const FastInstant deadline = translator_->deadline();
  if (deadline == earlier_deadline || deadline == FastInstant::Never()) return;
  server_->receiving_.emplace_back(deadline, weak_from_this());
}

void LocalServer::Connection::CarryTranslated() {
  while (!is_closed_ && writer_.bytes() <= kUnreadBytesMax) {
    std::optional<LocalRequest> request = translator_->TakeRequest();
    if (!request.has_value()) return;
    ++in_flight_;
    Carry(*std::move(request));
  }
}

void LocalServer::Connection::RefuseIfSlow(FastInstant now) {
  if (is_closed_ || translator_->deadline() > now) return;
  translator_->OnTime(now);
  FlushAtEndOfTurn();
}

bool LocalServer::Connection::Take(absl::string_view frame) {
  absl::StatusOr<LocalRequest> request = DecodeLocalRequest(frame);
  if (!request.ok()) return false;
  if (in_flight_ >= kRequestsInFlightMax) {
    ++in_flight_;  // Reply() takes it off
    Reply(request->id, {.outcome = Outcome::kBusy,
                        .text = "too many requests on this connection"});
    return true;
  }
  ++in_flight_;
  Carry(*std::move(request));
  return true;
}

void LocalServer::Connection::Carry(LocalRequest&& request) {
  const uint64_t id = request.id;
  if (!request.refusal.empty()) {
    return Reply(
        id, {.outcome = Outcome::kInvalid, .text = std::move(request.refusal)});
  }
  if (auto denial = server_->FindDenial(*caller_, from_, request)) {
    const bool is_denied = denial->outcome == Outcome::kInvalid;
    return Reply(
        {.id = id, .answer = *std::move(denial), .is_denied = is_denied});
  }
  if (is_spare_ && !IsBriefRead(request.operation)) {
    server_->NoteFull();
    // Other requests are about locks, and their senders connect again.
    if (request.operation != LocalOperation::kAcquire && translator_ == nullptr)
      return Close();
    return Reply(id,
                 {.outcome = Outcome::kBusy, .text = server_->DescribeFull()});
  }
  const auto claim = [&request]() -> HeldClaim {
    return {.key = std::move(request.lock.key),
            .owner = std::move(request.lock.owner),
            .token = request.token,
            .scope = LockScope::kLocalSocket};
  };
  const auto is_elsewhere = [&] {
    return request.is_portable &&
           server_->taken_.Find(request.token) == nullptr;
  };
  switch (request.operation) {
    case LocalOperation::kAcquire:
      return Acquire(std::move(request));
    case LocalOperation::kRenew:
      if (request.is_portable) return RenewOrMove(std::move(request));
      return service()->Renew(claim(), request.lock.ttl, PassOn(id));
    case LocalOperation::kRelease:
      return Release(std::move(request));
    case LocalOperation::kSetValue:
      if (is_elsewhere()) return ReplyElsewhere(std::move(request));
      return service()->SetValue(claim(), std::move(request.value),
                                 request.stays, PassOn(id));
    case LocalOperation::kGet:
      return service()->Read(GetRequest{.key = std::move(request.lock.key),
                                        .with_events = request.with_events},
                             request.is_local, PassOn(id));
    case LocalOperation::kVerify:
      return service()->Verify(std::move(request.lock.key), request.token,
                               PassOn(id));
    case LocalOperation::kWatch:
      return AwaitEvents(std::move(request));
    case LocalOperation::kWithdraw:
      return Withdraw(request);
    case LocalOperation::kListLocks:
      return service()->Read(std::move(request.list), request.is_local,
                             PassOn(id));
    case LocalOperation::kListMembers:
      return service()->Read(ListMembersRequest{}, request.is_local,
                             PassOn(id));
    case LocalOperation::kStatus:
      return TellStatus(id);
    case LocalOperation::kLeave:
      return service()->Leave(PassOn(id), request.is_forced);
    case LocalOperation::kKeep:
      return Keep(request);
    case LocalOperation::kCheck:
      if (is_elsewhere()) return ReplyElsewhere(std::move(request));
      return Check(request);
    case LocalOperation::kAwaitLoss:
      if (is_elsewhere()) return Reply(id, NotHere());
      return AwaitLoss(request);
    case LocalOperation::kAwaitRevocation:
      if (is_elsewhere()) return Reply(id, NotHere());
      return AwaitRevocation(request);
    case LocalOperation::kRevoke:
      return service()->Ask(RevokeRequest{.key = std::move(request.lock.key),
                                          .token = request.token,
                                          .reason = std::move(request.reason)},
                            PassOn(id));
    case LocalOperation::kListWaiters:
      return service()->Ask(
          ListWaitersRequest{.key = std::move(request.lock.key),
                             .skip = request.skip,
                             .limit = request.list.limit},
          PassOn(id));
    case LocalOperation::kTransferLeader:
      return TransferLeader(*service(), std::move(request.member), PassOn(id));
    case LocalOperation::kKick:
      return KickMember(*service(), std::move(request.member), PassOn(id));
    case LocalOperation::kStop:
      return service()->StopWithoutLeaving(request.is_forced, PassOn(id));
    case LocalOperation::kRecover:
      return Reply(id, service()->driver().Recover(request.is_forced));
    case LocalOperation::kRaiseTokens:
      return service()->Ask(RaiseTokensRequest{request.token}, PassOn(id));
    case LocalOperation::kEndQuarantine:
      return service()->Ask(EndQuarantineRequest{}, PassOn(id));
    case LocalOperation::kBackup:
      return Reply(backup_.Reply(service()->driver(), request));
  }
}

void LocalServer::Connection::Acquire(LocalRequest&& request,
                                      FencingToken resumes) {
  if (service()->has_few_acquires_left() && acquires_.size() >= kFewAcquires) {
    Reply(request.id,
          {.outcome = Outcome::kBusy,
           .text = absl::StrCat("this client is waiting for ", acquires_.size(),
                                " locks; the agent's remaining capacity is "
                                "reserved for other clients")});
    return;
  }
  const RequestId number = service()->NewRequest();
  Wait* const wait = BeginWait(request.id, number);
  if (wait == nullptr) return;
  request.lock.client = caller_->description;
  if (request.is_portable) {
    const std::string& retry = request.idempotency_key;
    request.lock.portable = {.holder = HolderId(request.secret),
                             .attempt = retry.empty()
                                            ? server_->salt_ + number.value()
                                            : AttemptOf(retry, request.lock),
                             .resumes = resumes};
    // If this machine dies, others should wait no longer than its job may run.
    const LeaseOptions& lease = service()->lease();
    if (request.keep_renewed && request.lock.ttl <= limits::TtlMax()) {
      request.lock.ttl = std::min(
          request.lock.ttl, std::max(lease.promise_max, lease.session_ttl));
    }
  }
  wait->terms = {
      .ttl = request.lock.ttl,
      .secret = request.secret,
      .holder = request.lock.portable.holder,
      .release_on_disconnect = request.release_on_disconnect,
      .releases_itself = request.lock.releases_itself,
      .keep_renewed = request.keep_renewed,
      .may_be_known = !resumes.IsNone() || !request.idempotency_key.empty()};
  BeginCall();
  service()->Acquire(
      number, std::move(request.lock),
      {.scope = LockScope::kLocalSocket,
       .on_change = [server = server_](
                        const LockChange& change) { server->OnChange(change); },
       .releases_itself =
           wait->terms.releases_itself || request.is_portable || is_remote()},
      [this, id = request.id](Answer&& answer, std::shared_ptr<Grant> grant) {
        const std::shared_ptr<Connection> self = EndCall();
        OnAcquired(id, std::move(answer), std::move(grant));
      });
}

void LocalServer::Connection::OnAcquired(uint64_t id, Answer&& answer,
                                         std::shared_ptr<Grant> grant) {
  const Terms terms = acquires_.Take(id)->terms;
  if (grant == nullptr) return Reply(id, std::move(answer));
  const auto [taken, is_new] = server_->taken_.TryEmplace(grant->token());
  if (!is_new) taken = Taken();
  taken.grant = grant;
  taken.secret = terms.secret;
  taken.taker = caller_;
  taken.taken_from = from_;
  taken.releases_itself = terms.releases_itself;
  taken.holder = grant->is_portable() ? terms.holder : 0;
  taken.ttl = terms.ttl;
  taken.polls = terms.holder != 0 && !terms.keep_renewed;
  // Not yet: a program that is stopped never reads its answer, and must not
  // keep the lock from others for ever.
  if (terms.keep_renewed) {
    // Who waited has his lease from before the grant.
    const FastInstant now = service()->ReadClock().fast;
    const absl::Duration passed = terms.ttl - grant->LeaseRemaining(now);
    taken.renewal = {.granted = now - std::max(passed, absl::ZeroDuration()),
                     .ttl = terms.ttl};
  }
  if (is_closed_) {
    // Granted before the withdrawal arrived.
    const bool is_unknown = !grant->is_portable() || !terms.may_be_known;
    if (is_unknown || (terms.release_on_disconnect && has_program_ended_)) {
      GiveBack(*grant, /*is_lost=*/false);
    }
  } else if (terms.release_on_disconnect) {
    taken.bound_to = number_;
    KeepUntilClosed(std::move(grant));
  }
  if (terms.holder != 0) return ReplyHeld(id, std::move(answer), taken);
  Reply(id, std::move(answer));
}

void LocalServer::Connection::RenewOrMove(LocalRequest&& request) {
  Taken* const taken = server_->FindTaken(request.lock.key, request.token);
  if (taken == nullptr) return Move(std::move(request));
  if (taken->revocation.reason != LossReason::kNone) {
    return Reply({.id = request.id,
                  .answer = {.outcome = Outcome::kNotHeld,
                             .text = RevocationInWords(taken->revocation)},
                  .loss = taken->revocation.reason,
                  .loss_text = taken->revocation.text});
  }
  if (request.lock.ttl == absl::ZeroDuration()) request.lock.ttl = taken->ttl;
  const bool is_portable = taken->holder != 0;
  const bool is_rebound =
      request.release_on_disconnect && taken->bound_to != number_;
  if (is_portable && (is_rebound || taken->is_ending || taken->is_orphan)) {
    return Move(std::move(request));
  }
  const HeldClaim claim = {.key = request.lock.key, .token = request.token};
  const absl::Duration ttl = request.lock.ttl;
  service()->Renew(
      claim, ttl,
      [self = shared_from_this(), request = std::move(request),
       is_portable](Answer&& answer) mutable {
        Taken* const renewed = self->server_->taken_.Find(request.token);
        if (answer.outcome == Outcome::kOk && renewed != nullptr) {
          return self->ReplyHeld(request.id, std::move(answer), *renewed);
        }
        if (answer.outcome != Outcome::kOk &&
            answer.outcome != Outcome::kNotHeld) {
          return self->Reply(request.id, std::move(answer));
        }
        // It may have moved away, or this member's session may have ended.
        if (is_portable) return self->Move(std::move(request));
        self->ReplyNotHeld(request.id);
      });
}

void LocalServer::Connection::Move(LocalRequest&& request) {
  const FencingToken token = request.token;
  if (request.lock.ttl != absl::ZeroDuration() && !token.IsNone()) {
    request.lock = {.key = std::move(request.lock.key),
                    .ttl = request.lock.ttl,
                    .owner = std::move(request.lock.owner),
                    .releases_itself = request.lock.releases_itself};
    return Acquire(std::move(request), token);
  }
  std::string key = request.lock.key;
  service()->Verify(std::move(key), token,
                    [self = shared_from_this(),
                     request = std::move(request)](Answer&& answer) mutable {
                      if (answer.outcome != Outcome::kOk)
                        return self->Reply(request.id, std::move(answer));
                      request.lock.ttl = answer.locks.front().portable_ttl;
                      if (request.lock.ttl == absl::ZeroDuration())
                        return self->ReplyNotHeld(request.id);
                      self->Move(std::move(request));
                    });
}

void LocalServer::Connection::Release(LocalRequest&& request) {
  const HeldClaim claim = {.key = std::move(request.lock.key),
                           .owner = std::move(request.lock.owner),
                           .token = request.token,
                           .scope = LockScope::kLocalSocket};
  const Taken* const taken =
      server_->taken_.Find(service()->Find(claim).value_or(FencingToken()));
  if (taken != nullptr && taken->secret != 0 &&
      taken->secret != request.secret) {
    return Reply(request.id,
                 {.outcome = Outcome::kNotHeld,
                  .text = "a running job holds it; end that job, or "
                          "use `release --force --reason TEXT`"});
  }
  ReleaseRequest how = {.heir = std::move(request.member),
                        .is_lost = request.is_lost};
  if (taken != nullptr) {
    how.holder = taken->holder;
  } else if (request.is_portable) {
    how.holder = HolderId(request.secret);
  }
  service()->Release(claim, PassOn(request.id), std::move(how));
}

void LocalServer::Connection::ReplyElsewhere(LocalRequest&& request) {
  service()->Verify(
      std::move(request.lock.key), request.token,
      [self = shared_from_this(), id = request.id](Answer&& answer) {
        if (answer.outcome != Outcome::kOk)
          return self->Reply(id, std::move(answer));
        self->Reply(id, NotHere());
      });
}

void LocalServer::Connection::ReplyHeld(uint64_t id, Answer&& answer,
                                        Taken& taken) {
  Reply({.id = id,
         .answer = std::move(answer),
         .belief = server_->Promise(taken),
         .is_portable = taken.holder != 0});
}

uint64_t LocalServer::Connection::HolderId(uint64_t secret) {
  if (holder_.second == 0 || holder_.first != secret) {
    holder_ = {secret, caller_->HolderId(secret)};
  }
  return holder_.second;
}

void LocalServer::Connection::AwaitEvents(LocalRequest&& request) {
  const RequestId number = service()->NewRequest();
  if (BeginWait(request.id, number) == nullptr) return;
  service()->Watch(
      number,
      {std::move(request.lock.key), request.is_prefix, request.from,
       request.lock.wait},
      [self = shared_from_this(), id = request.id](Answer&& answer) {
        self->acquires_.Erase(id);
        self->Reply(id, std::move(answer));
      });
}

LocalServer::Connection::Wait* LocalServer::Connection::BeginWait(
    uint64_t id, RequestId number) {
  const auto [wait, is_new] = acquires_.TryEmplace(id, Wait{number});
  if (is_new) return &wait;
  Reply(id, {.outcome = Outcome::kInvalid,
             .text = "the request id is already in use"});
  return nullptr;
}

void LocalServer::Connection::Withdraw(const LocalRequest& request) {
  const Wait* const acquire = acquires_.Find(request.withdrawn);
  if (acquire == nullptr) {
    Reply(request.id,
          {.outcome = Outcome::kInvalid,
           .text = "no such request is pending on this connection"});
    return;
  }
  service()->Withdraw(acquire->request);
  Reply(request.id, {.outcome = Outcome::kOk});
}

void LocalServer::Connection::Keep(const LocalRequest& request) {
  const auto grant =
      std::find_if(grants_.begin(), grants_.end(), [&](const auto& grant) {
        return grant->key() == request.lock.key &&
               grant->token() == request.token;
      });
  if (grant == grants_.end()) {
    return ReplyNotHeld(request.id);
  }
  const LockLoss loss = (*grant)->loss();
  // Nobody would end the renewal when the program dies.
  service()->StopRenewing(**grant);
  Taken* const taken = server_->taken_.Find(request.token);
  if (taken != nullptr) taken->renewal.reset();
  grants_.erase(grant);
  if (loss.reason != LossReason::kNone) return ReplyNotHeld(request.id, loss);
  Reply(request.id, {.outcome = Outcome::kOk});
}

void LocalServer::Connection::Check(const LocalRequest& request) {
  Taken* taken = server_->FindTaken(request.lock.key, request.token);
  if (taken == nullptr) return ReplyNotHeld(request.id);
  Grant& grant = *taken->grant;
  if (std::exchange(taken->is_orphan, false)) KeepUntilClosed(taken->grant);
  const absl::Duration left = server_->Promise(*taken);
  const bool is_revoked = taken->revocation.reason != LossReason::kNone;
  if (left == absl::ZeroDuration()) {
    if (taken->holder != 0 && !is_revoked) return Reply(request.id, NotHere());
    return ReplyNotHeld(request.id, grant.loss());
  }
  if (request.is_portable && is_revoked)
    return ReplyRevoked(request.id, *taken);
  Reply(
      {.id = request.id, .answer = {.outcome = Outcome::kOk}, .belief = left});
}

void LocalServer::Connection::AwaitLoss(const LocalRequest& request) {
  Taken* taken = server_->FindTaken(request.lock.key, request.token);
  if (taken == nullptr) return ReplyNotHeld(request.id);
  Await(*taken, {.connection = shared_from_this(), .request = request.id});
}

void LocalServer::Connection::AwaitRevocation(const LocalRequest& request) {
  Taken* taken = server_->FindTaken(request.lock.key, request.token);
  if (taken == nullptr) return ReplyNotHeld(request.id);
  if (taken->revocation.reason != LossReason::kNone) {
    return ReplyRevoked(request.id, *taken);
  }
  Await(*taken, {.connection = shared_from_this(),
                 .request = request.id,
                 .awaits_revocation = true});
}

void LocalServer::Connection::Await(Taken& taken, Watcher watcher) {
  awaited_.insert(taken.grant->token());
  taken.watchers.push_back(std::move(watcher));
}

void LocalServer::Connection::OnLost(uint64_t id, FencingToken token,
                                     const LockLoss& loss, bool may_live) {
  awaited_.erase(awaited_.find(token));
  if (may_live) return Reply(id, NotHere());
  ReplyNotHeld(id, loss);
}

void LocalServer::Connection::OnRevoked(uint64_t id, Taken& taken) {
  awaited_.erase(awaited_.find(taken.grant->token()));
  ReplyRevoked(id, taken);
}

void LocalServer::Connection::ReplyNotHeld(uint64_t id, const LockLoss& loss) {
  std::string text = "not held, or not acquired through this agent";
  if (loss.reason != LossReason::kNone) {
    text = absl::StrCat("the lock is lost: ", InWords(loss));
  }
  Reply({.id = id,
         .answer = {.outcome = Outcome::kNotHeld, .text = std::move(text)},
         .loss = loss.reason,
         .loss_text = loss.text});
}

void LocalServer::Connection::ReplyRevoked(uint64_t id, Taken& taken) {
  const LockLoss& why = taken.revocation;
  Reply({.id = id,
         .answer = {.outcome = Outcome::kOk, .text = RevocationInWords(why)},
         .belief = server_->Promise(taken),
         .loss = why.reason,
         .loss_text = why.text});
}

void LocalServer::Connection::TellStatus(uint64_t id) {
  LocalReply reply = {.id = id,
                      .answer = {.outcome = Outcome::kOk},
                      .status = service()->Status()};
  reply.status->local_malformed = server_->malformed_;
  Measures& measures = reply.status->measures;
  measures.denied = server_->denied_;
  measures.clients = static_cast<int64_t>(server_->connections_.size());
  measures.clients_refused = server_->refused_;
  if (server_->remote_ != nullptr) {
    measures.clients_refused += server_->remote_->refused();
  }
  if (is_spare_) reply.status->problems.push_back(server_->DescribeFull());
  Reply(std::move(reply));
}

void LocalServer::Connection::Reply(LocalReply&& reply) {
  --in_flight_;
  if (is_closed_) return;
  if (translator_ == nullptr) {
    EncodeLocal(reply,
                [this](absl::string_view bytes) { writer_.Copy(bytes); });
  } else {
    translator_->Reply(service()->ReadClock().fast, reply);
    TimeRequest(FastInstant::Never());
  }
  FlushAtEndOfTurn();
}

void LocalServer::Connection::Reply(uint64_t id, Answer&& answer) {
  if (is_closed_ || translator_ != nullptr) {
    return Reply(LocalReply{.id = id, .answer = std::move(answer)});
  }
  --in_flight_;
  EncodeLocal(id, answer,
              [this](absl::string_view bytes) { writer_.Copy(bytes); });
  FlushAtEndOfTurn();
}

void LocalServer::Connection::FlushAtEndOfTurn() {
  if (!std::exchange(is_flush_due_, true)) {
    server_->unflushed_.push_back(shared_from_this());
  }
}

LockService::AnswerCallback LocalServer::Connection::PassOn(uint64_t id) {
  BeginCall();
  return [this, id](Answer&& answer) {
    const std::shared_ptr<Connection> self = EndCall();
    Reply(id, std::move(answer));
  };
}

void LocalServer::Connection::KeepUntilClosed(std::shared_ptr<Grant> grant) {
  grants_.push_back(std::move(grant));
  if (grants_.size() < sweep_at_) return;
  std::erase_if(grants_, [](const std::shared_ptr<Grant>& grant) {
    return grant->loss_reason() != LossReason::kNone;
  });
  sweep_at_ = std::max<size_t>(64, 2 * grants_.size());
}

void LocalServer::Connection::GiveBack(const Grant& grant, bool is_lost) {
  const Taken* const taken = server_->taken_.Find(grant.token());
  service()->Release(
      {.key = grant.key(), .token = grant.token()}, [](const Answer&) {},
      {.is_lost = is_lost, .holder = taken == nullptr ? 0 : taken->holder});
}

void LocalServer::Connection::Flush() {
  // A request that was sent behind one that has been answered.
  if (translator_ != nullptr) CarryTranslated();
  is_flush_due_ = false;
  if (!CheckTrust()) return;
  switch (is_remote() ? secure_->Write(writer_, socket_.get())
                      : writer_.WriteTo(socket_.get())) {
    case FrameWriter::Progress::kDrained:
      if (translator_ != nullptr && translator_->closes()) return Close();
      return Watch(EPOLLIN);
    case FrameWriter::Progress::kBlocked:
      if (writer_.bytes() > kUnreadBytesMax) return Close();
      server_->has_unread_ |= is_remote();
      return Watch(EPOLLIN | EPOLLOUT);
    case FrameWriter::Progress::kBroken:
      return Close(/*by_peer=*/errno == EPIPE || errno == ECONNRESET);
  }
}

void LocalServer::Connection::Watch(uint32_t events) {
  if (watched_ == events) return;
  watched_ = events;
  service()->driver().loop()->Modify(socket_.get(), events);
}

// What waits for a lock leaves the queue in any case: nobody would hear of the
// grant.
void LocalServer::Connection::Close(bool by_peer) {
  is_closed_ = true;
  has_program_ended_ = by_peer && !is_remote();
  absl::btree_set<RequestId> waits;  // in the order of their arrival
  for (const auto& [id, wait] : acquires_) waits.insert(wait.request);
  for (const RequestId request : waits) service()->Withdraw(request);
  // Each lock once, however often this connection waits for its loss.
  for (auto it = awaited_.begin(); it != awaited_.end();
       it = awaited_.upper_bound(*it)) {
    const auto is_ours = [this](const Watcher& watcher) {
      return watcher.connection.get() == this;
    };
    std::erase_if(server_->taken_.Find(*it)->watchers, is_ours);
  }
  awaited_.clear();
  for (const std::shared_ptr<Grant>& grant : grants_) {
    Taken* const taken = server_->taken_.Find(grant->token());
    if (taken != nullptr && taken->grant != grant) continue;  // it has moved
    if (grant->is_portable() && !has_program_ended_) {
      if (taken == nullptr) continue;
      // The program renews it itself once it has connected again.
      service()->Release({.key = grant->key(), .token = grant->token()},
                         [](const Answer&) {});
      taken->is_given_back = true;
    } else if (is_remote() && taken != nullptr) {
      server_->EndAfterPromise(*taken);
    } else if (MayBeHeld(*grant)) {
      GiveBack(*grant, /*is_lost=*/true);
    }
  }
  grants_.clear();
  service()->driver().loop()->Remove(socket_.get());
  socket_.Close();
  writer_.Clear();
  server_->Forget(this);
}

}  // namespace cachalot
