#ifndef ENGINE_HOLDER_TRANSLATION_H_
#define ENGINE_HOLDER_TRANSLATION_H_

#include "engine/agent/protocol.h"
#include "engine/types/request.h"

namespace cachalot {

// What a holder sends for `request`. Its locks are portable, and end with
// its connection. The caller adds the idempotency key of an acquire.
LocalRequest ToLocalRequest(Request&& request);

// The request that gives `acquire` up. REQUIRES: it has an idempotency key.
LocalRequest ToCancellation(LocalRequest&& acquire);

// Whether a second copy of the request, at any agent, does no harm.
bool MayRepeat(LocalOperation operation);

}  // namespace cachalot

#endif  // ENGINE_HOLDER_TRANSLATION_H_
