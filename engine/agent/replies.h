#ifndef ENGINE_AGENT_REPLIES_H_
#define ENGINE_AGENT_REPLIES_H_

// What an agent says of a lock.

#include <optional>

#include "absl/strings/string_view.h"
#include "engine/agent/custody.h"
#include "engine/agent/protocol.h"

namespace cachalot {

// It has ended, for `reason` if that is known.
AgentReply LockNotHeld(LossReason reason = LossReason::kNone,
                       absl::string_view text = {});
// It may last, but this agent does not have it.
AgentReply LockNotHere();
// Its holder must release it.
AgentReply LockRevoked(const Custody& custody, Outcome outcome);

// A read has found no such grant.
Answer TokenNotHeld();
// Takes the answer to a read of one grant. Nothing if the grant exists and is
// portable.
std::optional<AgentReply> RefuseUnlessPortable(const Answer& read);
Answer MemberIsLeaving();

LeaseReport ToLeaseReport(AgentReply&& reply);
AgentReply ToAgentReply(LeaseReport&& report);

}  // namespace cachalot

#endif  // ENGINE_AGENT_REPLIES_H_
