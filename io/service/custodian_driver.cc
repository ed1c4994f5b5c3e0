#include "io/service/custodian_driver.h"

#include <unistd.h>

#include <cerrno>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/in_place.h"
#include "engine/base/overloaded.h"
#include "io/record/step_recorder.h"
#include "io/service/service_log.h"

namespace cachalot {

namespace {

uint64_t DrawSalt() {
  uint64_t salt = 0;
  CHECK(getentropy(&salt, sizeof salt) == 0) << errno;
  return salt;
}

}  // namespace

CustodianDriver::CustodianDriver(const AgentLimits& limits,
                                 SharedBytes embedder_name,
                                 EngineDriver* engine, Embedder* embedder)
    : engine_(engine),
      embedder_(embedder),
      options_{.lease = engine->options().lease,
               .limits = limits,
               .salt = DrawSalt(),
               .embedder = std::move(embedder_name)},
      custodian_(options_),
      now_(engine->ReadClock()) {
  if (is_recorded_) engine->recorder()->Include(&custodian_);
}

void CustodianDriver::Serve(Clients* clients, const DriverFunctions& functions,
                            size_t local_connections,
                            size_t remote_connections) {
  clients_ = clients;
  options_.functions = {functions};
  options_.limits.local_connections = local_connections;
  options_.limits.remote_connections = remote_connections;
  custodian_ = Custodian(options_);
}

void CustodianDriver::Step(AgentEvent&& event) {
  StepRecorder* const recorder = is_recorded_ ? engine_->recorder() : nullptr;
  AgentActions actions =
      recorder == nullptr
          ? custodian_.Step(now_, std::move(event), std::move(spare_))
          : recorder->Step(custodian_, now_, std::move(event),
                           std::move(spare_));
  for (AgentAction& action : actions) CarryOut(action);
  // The step has emptied it, and an assignment would destroy two lists.
  spare_.swap(actions);  // NOLINT(bugprone-use-after-move)
  if (!undelivered_.empty()) DeliverToEmbedder();
}

void CustodianDriver::StepInTurn(AgentEvent&& event) {
  if (!std::exchange(is_now_fresh_, true)) ReadClock();
  Step(std::move(event));
}

void CustodianDriver::CarryOut(AgentAction& action) {
  std::visit(
      Overloaded{
          [this](RequestSubmitted& submitted) {
            LogSubmission(submitted);
            engine_->Submit(submitted.request, std::move(submitted.body));
          },
          [this](RequestWithdrawn withdrawn) { engine_->Learn(withdrawn); },
          [this](LeaveRequested how) {
            embedder_->OnLeaveRequested(how);
            engine_->Learn(how);
          },
          [this](SendReply& send) {
            clients_->Send(send.connection, std::move(send.reply));
          },
          [this](SendGreeting& greeting) {
            clients_->Greet(std::move(greeting));
          },
          [this](PassToDriver& passed) {
            clients_->Administer(std::move(passed));
          },
          [this](LogDenial& denial) { clients_->NoteDenial(denial); },
          [this](ForgetClient forget) { clients_->Forget(forget.connection); },
          [this](TellEmbedder& tell) {
            undelivered_.push_back(std::move(tell.event));
          },
          [this](LogChange& change) {
            LogBelief(engine_->log(), change.key, change.owner, change.token,
                      change.belief, change.reason, change.text);
          }},
      action);
}

// What a callback leads to is delivered after what was due before it.
void CustodianDriver::DeliverToEmbedder() {
  while (delivering_.empty() && !undelivered_.empty()) {
    delivering_.swap(undelivered_);
    for (EmbedderEvent& event : delivering_)
      embedder_->Deliver(std::move(event));
    delivering_.clear();
  }
}

void CustodianDriver::LogSubmission(const RequestSubmitted& submitted) {
  Logger* const log = engine_->log();
  if (log == nullptr) return;
  if (const auto* acquire = std::get_if<AcquireRequest>(&submitted.body)) {
    return LogWaiting(log, *acquire);
  }
  const bool is_release =
      std::holds_alternative<ReleaseRequest>(submitted.body);
  if (is_release && !Logs(log, LogEvent::kLockReleased)) return;
  const NodeCall& call = *custodian_.FindCall(submitted.request);
  const auto name_caller = [&] {
    const ClientConnection* const caller =
        custodian_.FindClient(call.origin.connection);
    const absl::string_view name =
        caller == nullptr ? "this agent" : caller->description.view();
    return absl::StrCat(call.origin.connection == kEmbedder ? "this process"
                                                            : name);
  };
  if (const auto* revoke = std::get_if<RevokeRequest>(&submitted.body)) {
    revoking_[submitted.request] = {*revoke, name_caller()};
  } else if (std::string what = NameAdminRequest(submitted.body);
             !what.empty()) {
    administering_[submitted.request] = {std::move(what), name_caller()};
  }
  const auto* const release = call.as<ReleaseCall>();
  if (release == nullptr) return;
  if (release->key.empty()) return;  // it has expired, or another agent has it
  if (call.origin.client.is_embedder) return;  // it logs its own notices
  if (IsAnchor(release->key)) return;
  LogBelief(log, release->key, release->owner, release->token, Belief::kLost,
            LossReason::kReleased);
}

void CustodianDriver::LogRenewal(const std::string& key, FencingToken token,
                                 absl::Duration ttl, const Answer& answer) {
  Logger* const log = engine_->log();
  if (!Logs(log, LogEvent::kLockRenewed)) return;
  const Custody* const custody = custodian_.FindGrant(token);
  if (!IsAnchor(key)) {
    LogRenewed(log, key, token, ttl, answer);
  } else if (custody != nullptr) {
    custodian_.VisitLocks(*custody, [&](const Custody& lock) {
      LogRenewed(log, lock.key, lock.token, ttl, answer);
    });
  }
}

void CustodianDriver::LogAnswer(RequestId request, const NodeCall& call,
                                const Answer& answer) {
  Logger* const log = engine_->log();
  const auto log_acquired = [&](const auto& lock) {
    if (!IsAnchor(lock.key)) LogAcquired(log, lock.key, lock.owner, answer);
  };
  if (const auto* const acquire = call.as<AcquireCall>()) {
    log_acquired(*acquire);
  } else if (const auto* const move = call.as<MoveCall>()) {
    log_acquired(move->renewal);
  } else if (const auto* const renew = call.as<RenewCall>()) {
    const ClientRenewal& renewal = renew->renewal;
    LogRenewal(renewal.key, renewal.token, renewal.terms.ttl, answer);
  } else if (const auto* const kept = call.as<KeepRenewedCall>()) {
    LogRenewal(kept->key, kept->token, kept->ttl, answer);
  } else if (const auto revoked = revoking_.extract(request)) {
    const auto& [order, by] = revoked.mapped();
    if (!IsAnchor(order.key))
      LogRevoked(log, order.key, by, order.reason, answer);
  } else if (const auto asked = administering_.extract(request)) {
    const auto& [what, by] = asked.mapped();
    LogAdminRequest(log, what, by, answer);
  }
}

void CustodianDriver::OnAnswer(RequestId request, Answer&& answer) {
  const NodeCall& call = *custodian_.FindCall(request);
  if (!call.is<KeepRenewedCall>()) engine_->AddOutage(answer);
  if (engine_->log() != nullptr) LogAnswer(request, call, answer);
  StepInTurn(AgentEvent(std::in_place_type<AnswerRequest>, InPlace([&] {
                          return AnswerRequest{request, std::move(answer)};
                        })));
}

void CustodianDriver::OnTurnEnded(const Now& now) {
  if (now_.fast < now.fast) now_ = now;
  is_now_fresh_ = true;
  Step(TurnEnded());
  if (clients_ != nullptr) clients_->OnTurnEnded(now_);
  is_now_fresh_ = false;
}

FastInstant CustodianDriver::NextDeadline() const {
  if (clients_ != nullptr && clients_->has_work()) return now_.fast;
  const absl::Duration wait = custodian_.NextDeadline().Until(now_);
  return wait == absl::InfiniteDuration() ? FastInstant::Never()
                                          : now_.fast + wait;
}

}  // namespace cachalot
