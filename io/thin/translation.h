#ifndef IO_THIN_TRANSLATION_H_
#define IO_THIN_TRANSLATION_H_

#include "engine/types/request.h"
#include "io/local/protocol.h"

namespace cachalot {

// What a thin client sends for `request`. Its locks are portable, and end with
// its connection. The caller adds the idempotency key of an acquire.
LocalRequest ToLocalRequest(Request request);

// Whether a second copy of the request, at any agent, does no harm.
bool MayRepeat(LocalOperation operation);

}  // namespace cachalot

#endif  // IO_THIN_TRANSLATION_H_
