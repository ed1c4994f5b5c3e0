#include "sim/checkers/promises.h"

#include <algorithm>

namespace cachalot::sim {

Complaint Promises::ObservePromise(absl::string_view key, FencingToken token,
                                   RealInstant until) {
  Grant& grant = grants_[token];
  grant.promised = std::max(grant.promised, until);
  if (!grant.is_taken) return std::nullopt;
  return Say(key, " (token ", token, ") is promised until ", until,
             ", but the table has taken it away");
}

Complaint Promises::ObserveEnd(absl::string_view key, FencingToken token,
                               bool is_by_holder, RealInstant now) {
  if (is_by_holder) return std::nullopt;
  Grant& grant = grants_[token];
  grant.is_taken = true;
  if (grant.promised <= now) return std::nullopt;
  return Say(key, " (token ", token, ") was promised until ", grant.promised,
             ", but is taken away at ", now);
}

}  // namespace cachalot::sim
