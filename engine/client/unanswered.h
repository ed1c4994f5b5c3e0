#ifndef ENGINE_CLIENT_UNANSWERED_H_
#define ENGINE_CLIENT_UNANSWERED_H_

#include "engine/client/client_core.h"
#include "engine/client/outstanding_requests.h"
#include "engine/types/instant.h"

namespace cachalot {

// What becomes of the requests that the leader has not answered. A caller gets
// kUnknown whenever its request may still take effect.

// Answers the callers whose deadline has passed.
void TimeOutRequests(ClientCore& core, OutstandingRequests& requests,
                     FastInstant now);

// The session is gone. Repeats in the next one what is safe to repeat, and
// answers the rest. REQUIRES: there is no usable session.
void CarryOverRequests(ClientCore& core, OutstandingRequests& requests,
                       FastInstant now);

// The member leaves. Answers and finishes every request.
void FailRequestsAsLeaving(ClientCore& core, OutstandingRequests& requests,
                           FastInstant now);

}  // namespace cachalot

#endif  // ENGINE_CLIENT_UNANSWERED_H_
