#ifndef ENGINE_AGENT_WAITS_H_
#define ENGINE_AGENT_WAITS_H_

#include "absl/time/time.h"
#include "engine/agent/agent_core.h"
#include "engine/agent/client_request.h"
#include "engine/agent/grant_keeper.h"
#include "engine/agent/recent_keys.h"
#include "engine/agent/requesting_client.h"
#include "engine/agent/silence_watch.h"

namespace cachalot {

// The acquires and watches of an agent's clients, which are the calls that may
// stay open for as long as a client wants (README.md, A3 to A5). Between steps:
//
// - A wait is in ClientConnection::waits of its connection, unless it is in the
//   background.
// - One idempotency key has at most one grant, and one owner.
// - A wait whose client has gone is withdrawn, or has a time at which it will
// be.
class Waits {
 public:
  // How long a wait with an idempotency key keeps its place without a client.
  static constexpr absl::Duration kReconnectGrace = absl::Seconds(2);

  void Acquire(const RequestingClient& requester, GrantKeeper& keeper,
               AcquireLock&& request);
  void Watch(const RequestingClient& requester, WatchRequest&& request);
  static void Withdraw(const RequestingClient& requester,
                       const WithdrawWait& request);

  void OnAnswer(AgentCore& core, GrantKeeper& keeper, RequestId request,
                NodeCall& call, Answer&& answer);
  // A request with this Portable::holder has arrived.
  void OnHeard(FastInstant now, uint64_t holder) {
    silence_.OnHeard(now, holder);
  }
  static void OnDisconnected(AgentCore& core, const ClientConnection& client);
  static void OnDied(AgentCore& core, const ClientConnection& client);
  // Sends the waiters that can retry to another agent.
  void OnLeaveBegun(AgentCore& core, FastInstant leave_by);
  // Ends the waits of silent clients.
  void OnTime(AgentCore& core);
  FastInstant NextDeadline() const { return silence_.NextDeadline(); }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  bool MayTryPastShare(const RequestingClient& requester,
                       const AcquireLock& request) const;
  void Begin(const RequestingClient& requester, GrantKeeper& keeper,
             AcquireLock&& request, bool is_try);
  // Tells the client of an acquire that the acquire has failed.
  void Refuse(AgentCore& core, NodeCall& call, Answer&& answer);

  SilenceWatch silence_;
  RecentKeys held_keys_;  // that a try past a share has found held
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_WAITS_H_
