#ifndef IO_SERVICE_CUSTODIAN_DRIVER_H_
#define IO_SERVICE_CUSTODIAN_DRIVER_H_

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/agent/custodian.h"
#include "io/driver/engine_driver.h"

namespace cachalot {

// Runs the Custodian of a process: passes requests and answers between it and
// the engine, delivers its replies, and writes the log of its locks. Of the
// driver's thread.
class CustodianDriver {
 public:
  class Embedder {
   public:
    virtual ~Embedder() = default;
    // The engine is told to leave. Does not call back.
    virtual void OnLeaveRequested(const LeaveRequested& how) = 0;
    // May call the CustodianDriver.
    virtual void Deliver(EmbedderEvent&& event) = 0;
  };

  // What the connections must do.
  class Clients {
   public:
    virtual ~Clients() = default;
    // None of these five calls back.
    virtual void Send(ConnectionId connection, AgentReply&& reply) = 0;
    virtual void Greet(SendGreeting&& greeting) = 0;
    virtual void Administer(PassToDriver&& passed) = 0;
    virtual void NoteDenial(const LogDenial& denial) = 0;
    virtual void Forget(ConnectionId connection) = 0;
    // Called when each turn has ended.
    virtual void OnTurnEnded(const Now& now) = 0;
    // Whether another turn is to follow at once.
    virtual bool has_work() const = 0;
  };

  // Neither pointer is owned, and both outlive this object.
  CustodianDriver(const AgentLimits& limits, SharedBytes embedder_name,
                  EngineDriver* engine, Embedder* embedder);

  // Before the engine starts. `clients` is not owned, and outlives its turns.
  void Serve(Clients* clients, const DriverFunctions& functions,
             size_t local_connections, size_t remote_connections);

  const Custodian& custodian() const { return custodian_; }
  // Custodian::Step() at now(): records it, and carries out its actions.
  void Step(AgentEvent&& event);
  // The same, after it has read the clock once in this turn.
  void StepInTurn(AgentEvent&& event);
  // Reads the clock. To be called after bytes have been read.
  const Now& ReadClock() { return now_ = engine_->ReadClock(); }
  const Now& now() const { return now_; }

  // As those of EngineDriver::Delegate.
  void OnAnswer(RequestId request, Answer&& answer);
  void OnTurnEnded(const Now& now);
  FastInstant NextDeadline() const;

 private:
  void CarryOut(AgentAction& action);
  void DeliverToEmbedder();
  void LogSubmission(const RequestSubmitted& submitted);
  void LogAnswer(RequestId request, const NodeCall& call, const Answer& answer);
  void LogRenewal(const std::string& key, FencingToken token,
                  absl::Duration ttl, const Answer& answer);

  EngineDriver* const engine_;
  Embedder* const embedder_;
  const bool is_recorded_ = engine_->recorder() != nullptr;
  Clients* clients_ = nullptr;  // null: it has none but the embedder
  CustodianOptions options_;
  Custodian custodian_;
  // Unanswered revocations, with who has ordered each.
  std::map<RequestId, std::pair<RevokeRequest, std::string>> revoking_;
  // The same for NameAdminRequest().
  std::map<RequestId, std::pair<std::string, std::string>> administering_;
  AgentActions spare_;
  std::vector<EmbedderEvent> undelivered_;
  std::vector<EmbedderEvent> delivering_;
  Now now_;
  bool is_now_fresh_ = false;  // StepInTurn() has read it in this turn
};

}  // namespace cachalot

#endif  // IO_SERVICE_CUSTODIAN_DRIVER_H_
