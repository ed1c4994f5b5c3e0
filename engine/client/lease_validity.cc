#include "engine/client/lease_validity.h"

#include <algorithm>
#include <cstdint>

namespace cachalot {

absl::Duration BeliefSpan(absl::Duration ttl, const LeaseOptions& options) {
  constexpr int64_t kMillion = 1'000'000;
  // ttl * (1 - rho) / (1 + rho), rounded down. The grantor's clock may be fast
  // by rho, the holder's slow by rho.
  const int64_t slow = kMillion - options.rate_bound_ppm;
  const int64_t fast = kMillion + options.rate_bound_ppm;
  const int64_t length = absl::ToInt64Nanoseconds(ttl);
  // In two parts, so that the product fits.
  return absl::Nanoseconds(length / fast * slow + length % fast * slow / fast) -
         options.slack;
}

FastInstant PromiseEnd(FastInstant lease_end, FastInstant session_end,
                       const LeaseOptions& options) {
  const absl::Duration beyond_session =
      BeliefSpan(options.promise_max, options) -
      BeliefSpan(options.session_ttl, options);
  return std::min(lease_end,
                  session_end + std::max(beyond_session, absl::ZeroDuration()));
}

LeaseOptions LimitValidity(LeaseOptions options, absl::Duration validity_max) {
  options.session_ttl = std::min(options.session_ttl, validity_max);
  options.promise_max = std::min(options.promise_max, validity_max);
  return options;
}

}  // namespace cachalot
