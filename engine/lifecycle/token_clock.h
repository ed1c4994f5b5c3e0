#ifndef ENGINE_LIFECYCLE_TOKEN_CLOCK_H_
#define ENGINE_LIFECYCLE_TOKEN_CLOCK_H_

#include <cstdint>

#include "engine/types/ids.h"

namespace cachalot {

// Tokens rise more slowly than time, so the wall clock bounds the tokens that a
// node has not heard of (engine/birth/README.md, B7). Where tokens are ahead of
// the clock, a lead is added to it. All numbers are nanoseconds.
struct TokenClock {
  uint64_t wall = 0;
  uint64_t lead = 0;  // Memory::token_lead

  // No token of a cluster is above it, if `heard` was one of them.
  FencingToken Bound(FencingToken heard) const;
  // The lead after the node has heard of a token. `is_current`: it was the
  // cluster's last one, no longer ago than limits::ValidityMax().
  uint64_t LeadAfterHearing(FencingToken heard, bool is_current) const;
  // The lead for a stored token of unknown age. It changes only if the clock
  // was set back, or if a release without leads stored the token.
  uint64_t LeadAfterReading(FencingToken stored) const;
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_TOKEN_CLOCK_H_
