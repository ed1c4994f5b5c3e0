#ifndef ENGINE_HOLDER_TRANSLATION_H_
#define ENGINE_HOLDER_TRANSLATION_H_

#include "engine/agent/protocol.h"
#include "engine/holder/holder_call.h"
#include "engine/types/request.h"

namespace cachalot {

// A request as a library sends it to an agent, without its id and its secret.
LocalRequest ToLocalRequest(Request&& request);
LocalRequest ToLocalRequest(const HolderCall& call);

}  // namespace cachalot

#endif  // ENGINE_HOLDER_TRANSLATION_H_
