#include "engine/core/roster.h"

#include <algorithm>
#include <utility>

#include "engine/types/limits.h"

namespace cachalot {

Profile ProfileOf(const NodeOptions& options) {
  const bool is_named = std::ranges::contains(options.founders, options.name);
  // Embedded members that one of them bootstraps are equals.
  const bool founds_alone =
      options.founders.empty()
          ? options.bootstrap || options.force_bootstrap || options.is_own_seed
          : is_named && options.founders.size() == 1;
  return {.is_announced = true,
          .keeps_log = options.keeps_log,
          .is_agent = options.is_agent,
          .is_founder = founds_alone ? options.is_agent : is_named,
          .is_preferred = options.vote == VotePolicy::kPrefer,
          .declines = options.vote == VotePolicy::kNever,
          .features = options.features,
          .relays = true,
          .is_in_leader_zone =
              !options.zone.empty() && options.zone == options.leader_zone,
          .zone = options.zone,
          .release = OwnRelease(),
          .may_vanish = options.keeps_log && options.may_vanish};
}

void Roster::Hear(const Envelope& envelope, bool on_stream,
                  absl::FunctionRef<bool(NodeId)> is_needed) {
  Profile profile = envelope.profile;
  if (profiles_.size() >= 2 * limits::kMembersMax) {
    absl::erase_if(profiles_,
                   [&](const auto& known) { return !is_needed(known.first); });
  }
  Profile& known = profiles_[envelope.from];
  if (!on_stream) {
    profile.zone = std::move(known.zone);
    profile.has_disk_problem = known.has_disk_problem;
    profile.may_vanish = known.may_vanish && !profile.keeps_log;
  }
  profile.keeps_log |= profile.may_vanish;
  if (profile.release == 0 && profile.features == known.features)
    profile.release = known.release;
  known = std::move(profile);
}

const Profile* Roster::Find(NodeId id) const {
  const auto found = profiles_.find(id);
  return found == profiles_.end() ? nullptr : &found->second;
}

void Roster::NoteVoters(const Configuration& configuration) {
  if (configuration.voters.size() > 1) last_voters_ = configuration.voters;
}

bool Roster::HasVoted(NodeId id) const {
  return std::ranges::contains(last_voters_, id, &Voter::id);
}

void Roster::Report(NodeId leader, VoterReport report) {
  const bool is_empty = report.failing.empty() && report.disk_problems.empty();
  reporter_ = is_empty ? NodeId() : leader;
  report_ = std::move(report);
}

absl::Span<const NodeId> Roster::FailingBy(NodeId leader) const {
  if (leader != reporter_) return {};
  return report_.failing;
}

absl::Span<const NodeId> Roster::DiskProblemsBy(NodeId leader) const {
  if (leader != reporter_) return {};
  return report_.disk_problems;
}

}  // namespace cachalot
