#ifndef TESTS_ENGINE_AGENT_CUSTODIAN_FIXTURE_H_
#define TESTS_ENGINE_AGENT_CUSTODIAN_FIXTURE_H_

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "gtest/gtest.h"
#include "tests/engine/agent/driven_custodian.h"

namespace cachalot {

// Plays the node and the clients. Each connection is a process of its own, and
// all run as one user.
class CustodianTest : public testing::Test {
 protected:
  using enum LocalOperation;
  static constexpr ConnectionId kOwn{1};
  static constexpr ConnectionId kOther{2};
  static constexpr absl::Duration kLease = absl::Seconds(30);

  CustodianTest() { Start({}); }

  void Start(const AgentLimits& limits, bool is_portable = true) {
    custodian_ = DrivenCustodian({.limits = limits});
    is_portable_ = is_portable;
    custodian_.Step(now_,
                    AnnounceSession{.belief_end = now_.fast + absl::Seconds(9),
                                    .validity_max = absl::Minutes(1)});
    for (const ConnectionId id : {kOwn, kOther}) {
      custodian_.Step(now_, ClientConnected{id,
                                            {.principal = 1,
                                             .process = id.value(),
                                             .caller = id.value()}});
    }
  }
  void Pass(absl::Duration time = absl::ZeroDuration()) {
    now_ = {.slow = now_.slow + time, .fast = now_.fast + time};
    custodian_.Step(now_, TurnEnded());
    if (last_id_ < 200) custodian_.CheckInvariants();  // it is slow
    for (auto& [connection, reply] : std::exchange(custodian_.replies, {})) {
      replies_[reply.id] = std::move(reply);
    }
  }
  uint64_t Send(ConnectionId id, LocalRequest request) {
    request.is_portable = true;
    ClientRequest typed = ToClientRequest(std::move(request));
    typed.holder = 100 + typed.secret;
    return SendAsIs(id, std::move(typed));
  }
  // Unlike Send(), it does not make the request portable.
  uint64_t SendAsIs(ConnectionId id, ClientRequest request) {
    request.id = ++last_id_;
    custodian_.Step(now_, RequestReceived{id, std::move(request)});
    Pass();
    return last_id_;
  }
  void Greet(ConnectionId id, bool is_concurrent) {
    custodian_.Step(
        now_, RequestReceived{
                  id,
                  {.what = DriverRequest(StatusRequest()), .is_greeting = true},
                  is_concurrent});
  }
  uint64_t Ask(ConnectionId id, const std::string& key, uint64_t secret = 7) {
    return Send(id, {.operation = kAcquire,
                     .lock = {.key = key, .ttl = lease_, .wait = kLease},
                     .release_on_disconnect = true,
                     .keep_renewed = is_job_,
                     .secret = secret,
                     .idempotency_key = key});
  }
  std::vector<RequestSubmitted>& submitted() { return custodian_.submissions; }
  size_t CountWithdrawals() { return custodian_.withdrawals.size(); }
  // Grants the last acquire.
  void Grant() {
    token_ = FencingToken(++grants_);
    request_ = submitted().back().request;
    submitted().pop_back();
    custodian_.Step(
        now_, AnswerRequest{request_,
                            {.outcome = Outcome::kOk,
                             .token = token_,
                             .lease_end = now_.fast + lease_ - absl::Seconds(1),
                             .is_portable = is_portable_}});
    Pass();
  }
  template <typename Body>
  const Body& Last() {
    return std::get<Body>(submitted().at(submitted().size() - 1).body);
  }
  const NodeCall& LastCall() {
    return *custodian_.FindCall(submitted().at(submitted().size() - 1).request);
  }
  // Answers a request to the node, by its place in submitted().
  void ReplyAt(size_t place, Answer answer) {
    const RequestId request = submitted().at(place).request;
    submitted().erase(submitted().begin() + static_cast<ptrdiff_t>(place));
    custodian_.Step(now_, AnswerRequest{request, std::move(answer)});
    Pass();
  }
  // These two answer the last request to the node.
  void Reply(Answer answer) {
    ReplyAt(submitted().size() - 1, std::move(answer));
  }
  void Complete(Outcome outcome = Outcome::kOk) { Reply({.outcome = outcome}); }
  // The answer to a move or a renewal.
  Answer Held(FencingToken token) const {
    return {.outcome = Outcome::kOk,
            .token = token,
            .lease_end = now_.fast + lease_,
            .is_portable = is_portable_};
  }
  // Returns the promise.
  absl::Duration Hold(uint64_t secret = 7) {
    const uint64_t id = Ask(kOwn, "key", secret);
    Grant();
    return replies_.at(id).belief;
  }
  uint64_t Name(ConnectionId id, LocalOperation operation, uint64_t secret) {
    return Send(id, {.operation = operation,
                     .lock = {.key = "key"},
                     .token = token_,
                     .secret = secret});
  }
  // The answer to a read of a portable lock.
  static Answer Found(absl::Duration portable_ttl = kLease) {
    return {.outcome = Outcome::kOk, .locks = {{.portable_ttl = portable_ttl}}};
  }
  uint64_t RenewAndBind(ConnectionId id, uint64_t secret = 7) {
    return Send(id, {.operation = kRenew,
                     .lock = {.key = "key", .ttl = lease_},
                     .token = token_,
                     .release_on_disconnect = true,
                     .keep_renewed = is_job_,
                     .secret = secret});
  }
  uint64_t Listen(ConnectionId id) {
    return Send(
        id,
        {.operation = kAwaitNotices, .lock = {.wait = kLease}, .secret = 7});
  }
  void Notify(Belief belief, LossReason reason, const std::string& text = "") {
    custodian_.Step(now_, NotifyHolder{.request = request_,
                                       .token = token_,
                                       .belief = belief,
                                       .reason = reason,
                                       .text = text});
    Pass();
  }
  Outcome OutcomeOf(uint64_t id) const {
    return replies_.at(id).answer.outcome;
  }
  void Close(ConnectionId id) {
    custodian_.Step(now_, ClientDisconnected{id});
    Pass();
  }
  void Kill(ConnectionId id) {
    custodian_.Step(now_, ClientDisconnected{id});
    custodian_.Step(now_, ClientDied{id});
    Pass();
  }
  bool HasReleased() {
    return !submitted().empty() &&
           std::holds_alternative<ReleaseRequest>(submitted().back().body);
  }

  Now now_;
  absl::Duration lease_ = kLease;
  bool is_portable_ = true;
  bool is_job_ = false;
  uint64_t last_id_ = 0;
  uint64_t grants_ = 0;
  RequestId request_;
  FencingToken token_;
  std::map<uint64_t, AgentReply> replies_;
  DrivenCustodian custodian_;
};

}  // namespace cachalot

#endif  // TESTS_ENGINE_AGENT_CUSTODIAN_FIXTURE_H_
