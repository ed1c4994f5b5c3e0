#include "engine/lifecycle/token_clock.h"

#include <algorithm>
#include <bit>

#include "absl/time/time.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// Clocks differ by a little, which must not add up over generations.
constexpr uint64_t kLeadMin = 1'000'000'000;
// About a year. A clock that was decades off must not use up the tokens.
constexpr uint64_t kUnheardMax = uint64_t{1} << 55;

}  // namespace

FencingToken TokenClock::Bound(FencingToken heard) const {
  return std::max(
      heard, FencingToken(std::min({wall + lead, heard.number() + kUnheardMax,
                                    limits::kTokenFloorMax})));
}

uint64_t TokenClock::LeadAfterHearing(FencingToken heard,
                                      bool is_current) const {
  const uint64_t token = std::min(heard.number(), limits::kTokenFloorMax);
  if (token > wall + lead + kLeadMin) return token - wall;
  const auto age_max =
      static_cast<uint64_t>(absl::ToInt64Nanoseconds(limits::ValidityMax()));
  return is_current && token + age_max < wall ? 0 : lead;
}

// At least twice the gap, as room for later grants. It is rounded, so that a
// second restore of one backup usually has the same lead, and higher tokens.
uint64_t TokenClock::LeadAfterReading(FencingToken stored) const {
  const uint64_t gap = LeadAfterHearing(stored, /*is_current=*/false);
  return gap == lead ? lead
                     : std::min(std::bit_ceil(2 * gap), limits::kTokenFloorMax);
}

}  // namespace cachalot
