#ifndef ENGINE_CLIENT_LEASE_VALIDITY_H_
#define ENGINE_CLIENT_LEASE_VALIDITY_H_

#include "absl/time/time.h"
#include "engine/types/instant.h"
#include "engine/types/options.h"

namespace cachalot {

// How long a holder may believe in a lease of `ttl`, counted from the moment
// before it sent the request: so short that, with clocks within the rate bound,
// its belief ends before any leader's log can end the lease. README.md of this
// folder has the proof.
absl::Duration BeliefSpan(absl::Duration ttl, const LeaseOptions& options);

// Until when the holder of a portable grant may believe in it, whatever becomes
// of this node. The arguments are the ends of this node's own belief.
FastInstant PromiseEnd(FastInstant lease_end, FastInstant session_end,
                       const LeaseOptions& options);

// The options by which validity is counted in a cluster that allows no more
// than `validity_max` (engine/birth/README.md, B5).
LeaseOptions LimitValidity(LeaseOptions options, absl::Duration validity_max);

}  // namespace cachalot

#endif  // ENGINE_CLIENT_LEASE_VALIDITY_H_
