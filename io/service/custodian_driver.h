#ifndef IO_SERVICE_CUSTODIAN_DRIVER_H_
#define IO_SERVICE_CUSTODIAN_DRIVER_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "engine/agent/custodian.h"
#include "io/service/lock_service.h"

namespace cachalot {

// Runs an agent's Custodian beside the locks of the process itself: passes
// requests and answers between it and the node, and writes the log of its
// locks. Of the driver's thread.
class CustodianDriver : private LockService::Guest {
 public:
  // What the connections must do.
  class Clients {
   public:
    virtual ~Clients() = default;
    // Neither calls back.
    virtual void Send(ConnectionId connection, AgentReply&& reply) = 0;
    virtual void Forget(ConnectionId connection) = 0;
    // Called when each turn has ended.
    virtual void OnTurnEnded(const Now& now) = 0;
    // Whether another turn is to follow at once.
    virtual bool has_work() const = 0;
  };

  // Neither pointer is owned, and both outlive this object.
  CustodianDriver(const AgentLimits& limits, LockService* service,
                  Clients* clients);
  ~CustodianDriver() override;

  // After calls of it, CarryOut() is due.
  Custodian& custodian() { return custodian_; }
  // Reads the clock. To be called after bytes have been read.
  const Now& ReadClock() { return now_ = service_->ReadClock(); }
  const Now& now() const { return now_; }
  void CarryOut();

 private:
  void OnAnswer(RequestId request, Answer&& answer) override;
  void OnNotice(const NotifyHolder& notice) override;
  void OnSession(const AnnounceSession& session) override;
  void BeginLeave(LossReason reason, bool hands_over) override;
  bool MayLeave() const override { return custodian_.MayLeave(now_); }
  void Stay() override { custodian_.Stay(); }
  void OnTurnEnded(const Now& now) override;
  FastInstant NextDeadline() const override;
  size_t grant_count() const override { return custodian_.grant_count(); }

  void LogSubmission(const RequestSubmitted& submitted);

  LockService* const service_;
  Clients* const clients_;
  Custodian custodian_;
  // Unanswered revocations, with who has ordered each.
  std::map<RequestId, std::pair<RevokeRequest, std::string>> revoking_;
  Now now_;
  bool is_now_fresh_ = false;  // it was read for an answer of this turn
};

}  // namespace cachalot

#endif  // IO_SERVICE_CUSTODIAN_DRIVER_H_
