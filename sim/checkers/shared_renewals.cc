#include "sim/checkers/shared_renewals.h"

namespace cachalot::sim {

Complaint SharedRenewals::CheckExtension(
    FencingToken anchor, uint64_t number,
    absl::Span<const FencingToken> extended) const {
  const auto sent = sent_.find({anchor, number});
  if (sent == sent_.end()) return std::nullopt;
  for (const FencingToken token : extended) {
    if (sent->second.contains(token)) continue;
    return Say("renewal ", number, " of the shared lease ", anchor,
               " extends token ", token, ", which its holder does not want");
  }
  return std::nullopt;
}

}  // namespace cachalot::sim
