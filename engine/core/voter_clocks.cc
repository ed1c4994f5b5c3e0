#include "engine/core/voter_clocks.h"

#include <algorithm>

namespace cachalot {

bool VoterClocks::TakeDueReport(FastInstant now, NodeId leader) {
  if (leader == reported_to_ && now < reported_at_ + kInterval) return false;
  reported_to_ = leader;
  reported_at_ = now;
  return true;
}

void VoterClocks::Hear(FastInstant now, NodeId from, uint64_t clock,
                       absl::Span<const Voter> voters) {
  if (!std::ranges::contains(voters, from, &Voter::id)) return;
  std::erase_if(reports_, [&](const Report& report) {
    return report.voter == from ||
           !std::ranges::contains(voters, report.voter, &Voter::id);
  });
  reports_.push_back({from, now, clock});
}

std::vector<int64_t> VoterClocks::Read(FastInstant now,
                                       absl::Span<const Voter> voters) const {
  std::vector<int64_t> clocks;
  for (const Voter& voter : voters) {
    const auto report = std::ranges::find(reports_, voter.id, &Report::voter);
    if (report == reports_.end() || now - report->heard_at > kAgeMax) continue;
    clocks.push_back(static_cast<int64_t>(report->clock) +
                     absl::ToInt64Nanoseconds(now - report->heard_at));
  }
  return clocks;
}

}  // namespace cachalot
