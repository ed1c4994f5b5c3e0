#include "io/service/custodian_driver.h"

#include <unistd.h>

#include <cerrno>
#include <utility>
#include <variant>

#include "engine/base/check.h"
#include "io/service/service_log.h"

namespace cachalot {

namespace {

static_assert(Custodian::kRequestBit == LockService::Guest::kRequestBit);

uint64_t DrawSalt() {
  uint64_t salt = 0;
  CHECK(getentropy(&salt, sizeof salt) == 0) << errno;
  return salt;
}

}  // namespace

CustodianDriver::CustodianDriver(const AgentLimits& limits,
                                 LockService* service, Clients* clients)
    : service_(service),
      clients_(clients),
      custodian_({.lease = service->driver().options().lease,
                  .limits = limits,
                  .salt = DrawSalt()}),
      now_(service->ReadClock()) {
  service_->set_guest(this);
}

CustodianDriver::~CustodianDriver() { service_->set_guest(nullptr); }

void CustodianDriver::CarryOut() {
  EngineDriver& driver = service_->driver();
  CallTable::Output& output = custodian_.output();
  for (RequestSubmitted& submitted : output.submissions) {
    LogSubmission(submitted);
    driver.Submit(submitted.request, std::move(submitted.body));
  }
  output.submissions.clear();
  for (const RequestId request : output.withdrawals)
    service_->Withdraw(request);
  output.withdrawals.clear();
  for (const FencingToken token : custodian_.revoked()) {
    const Custody* const custody = custodian_.FindGrant(token);
    if (custody == nullptr) continue;
    LogBelief(driver.log(), custody->key, custody->owner, token,
              Belief::kSuspect, custody->revocation, custody->revocation_text);
  }
  custodian_.revoked().clear();
  for (auto& [connection, reply] : custodian_.replies()) {
    clients_->Send(connection, std::move(reply));
  }
  custodian_.replies().clear();
  for (const ConnectionId id : custodian_.forgotten()) clients_->Forget(id);
  custodian_.forgotten().clear();
}

void CustodianDriver::LogSubmission(const RequestSubmitted& submitted) {
  Logger* const log = service_->driver().log();
  if (log == nullptr) return;
  if (const auto* acquire = std::get_if<AcquireRequest>(&submitted.body)) {
    return LogWaiting(log, *acquire);
  }
  if (const auto* revoke = std::get_if<RevokeRequest>(&submitted.body)) {
    const ClientConnection* const caller = custodian_.FindClient(
        custodian_.FindCall(submitted.request)->connection);
    revoking_[submitted.request] = {
        *revoke, std::string(caller == nullptr ? "this agent"
                                               : caller->description.view())};
  }
  if (!std::holds_alternative<ReleaseRequest>(submitted.body)) return;
  const NodeCall& call = *custodian_.FindCall(submitted.request);
  if (call.key.empty()) return;  // it has expired, or another agent has it
  LogBelief(log, call.key, call.owner, call.token, Belief::kLost,
            LossReason::kReleased);
}

void CustodianDriver::OnAnswer(RequestId request, Answer&& answer) {
  using Kind = NodeCall::Kind;
  if (!std::exchange(is_now_fresh_, true)) ReadClock();
  if (Logger* const log = service_->driver().log()) {
    const NodeCall& call = *custodian_.FindCall(request);
    if (call.kind == Kind::kAcquire || call.kind == Kind::kMove) {
      LogAcquired(log, call.key, call.owner, answer);
    } else if (call.kind == Kind::kRenew || call.kind == Kind::kKeepRenewed) {
      LogRenewed(log, call.key, call.token, call.terms.ttl, answer);
    } else if (const auto found = revoking_.find(request);
               found != revoking_.end()) {
      const auto& [order, by] = found->second;
      LogRevoked(log, order.key, by, order.reason, answer);
      revoking_.erase(found);
    }
  }
  custodian_.OnAnswer(now_, request, std::move(answer));
  CarryOut();
}

void CustodianDriver::OnNotice(const NotifyHolder& notice) {
  const Custody* const custody = custodian_.FindGrant(notice.token);
  if (custody == nullptr || custody->request != notice.request) return;
  if (!std::exchange(is_now_fresh_, true)) ReadClock();
  // The lock of a client outlives a restart, and a revocation has its own line.
  const bool is_handed_over = custody->is_portable() &&
                              notice.reason == LossReason::kLeft &&
                              !custody->is_revoked();
  const bool is_revocation =
      notice.belief == Belief::kSuspect && notice.reason != LossReason::kNone;
  if (!notice.lease_moved && !is_handed_over && !is_revocation) {
    LogBelief(service_->driver().log(), custody->key, custody->owner,
              notice.token, notice.belief, notice.reason, notice.text);
  }
  custodian_.OnNotice(now_, notice);
  CarryOut();
}

void CustodianDriver::OnSession(const AnnounceSession& session) {
  custodian_.OnSession(session);
}

void CustodianDriver::BeginLeave(LossReason reason, bool hands_over) {
  custodian_.BeginLeave(ReadClock(), reason, hands_over);
  CarryOut();
}

void CustodianDriver::OnTurnEnded(const Now& now) {
  is_now_fresh_ = false;
  if (now_.fast < now.fast) now_ = now;
  custodian_.OnTime(now_);
  CarryOut();
  clients_->OnTurnEnded(now_);
}

FastInstant CustodianDriver::NextDeadline() const {
  if (clients_->has_work()) return now_.fast;
  const absl::Duration wait = custodian_.NextDeadline().Until(now_);
  return wait == absl::InfiniteDuration() ? FastInstant::Never()
                                          : now_.fast + wait;
}

}  // namespace cachalot
