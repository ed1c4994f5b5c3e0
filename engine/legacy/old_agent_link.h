#ifndef ENGINE_LEGACY_OLD_AGENT_LINK_H_
#define ENGINE_LEGACY_OLD_AGENT_LINK_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "engine/agent/agent_outbox.h"
#include "engine/agent/client_request.h"
#include "engine/agent/protocol.h"
#include "engine/agent/replies.h"
#include "engine/holder/lease_holder.h"

namespace cachalot {

// Makes the agent of 0.9.x on one connection look like a current one.
class OldAgentLink {
 public:
  void Send(FastInstant now, const LeaseHolder& holder,
            ClientRequest&& request);
  void OnReply(FastInstant now, const LeaseHolder& holder, AgentReply&& reply);
  void OnTime(FastInstant now, const LeaseHolder& holder);
  FastInstant NextDeadline() const {
    return unheard_.empty() ? FastInstant::Never() : unheard_.front().first;
  }
  // The holder uses another connection, so its locks may move.
  void ForgetGrants();

  // Both are to be moved from, and cleared.
  std::vector<ClientRequest>& for_agent() { return for_agent_; }
  std::vector<SendReply>& for_holder();

 private:
  // A request whose reply is translated.
  struct Exchange {
    ClientRequest request;
    FastInstant lease_end;  // that it asks for
    ReplyTo to;
  };
  struct Grant {
    FastInstant lease_end;
    bool has_listener = false;  // one is open, or in `unheard_`
  };

  void SendBatch(FastInstant now, const LeaseHolder& holder,
                 const ClientRequest& request);
  void Begin(Exchange&& exchange);
  void NoteHeld(FastInstant now, FencingToken token, FastInstant lease_end);

  // Above the holder's ids.
  uint64_t last_id_ = AgentChooser::kGreetingId / 2 * 3;
  std::map<uint64_t, Exchange> exchanges_;
  std::map<FencingToken, Grant> grants_;
  std::deque<std::pair<FastInstant, FencingToken>> unheard_;
  size_t listeners_ = 0;
  ReplyTo notices_to_;  // the holder's open AwaitNotices
  std::vector<LeaseReport> notices_;
  std::vector<ClientRequest> for_agent_;
  AgentOutbox outbox_;  // has only replies, until for_holder() takes them
  std::vector<SendReply> for_holder_;
};

}  // namespace cachalot

#endif  // ENGINE_LEGACY_OLD_AGENT_LINK_H_
