#include "engine/core/upgrade.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/algorithm/container.h"
#include "engine/types/features.h"

namespace cachalot {
namespace {

// From the lowest bit.
constexpr std::array kFeatureNames = {
    "fair-claims",   "portable-locks", "recovery", "custody",       "salvage",
    "shared-grants", "shared-leases",  "resizing", "lasting-values"};
static_assert(kAllFeatures == (1U << kFeatureNames.size()) - 1);

bool IsUpgradeHeld(const NodeCore& core) {
  const LockTable& table = core.table();
  return !table.Get({.key = kUpgradeHoldKey}, table.time()).values.empty();
}

bool CountsForUpgrade(const NodeCore& core, NodeId id, MemberState state) {
  return core.consensus.IsVoter(id) ||
         (state <= MemberState::kSuspect &&
          !core.consensus.configuration().HasKicked(id));
}

// What every member with a copy of the log has announced, and kBaseFeatures.
// Nothing while that depends on a member that has not been heard.
std::optional<uint32_t> FindCommonFeatures(const NodeCore& core,
                                           const std::vector<Voter>& learners) {
  uint32_t common = core.options.features & ~kBaseFeatures;
  for (const auto* members :
       {&core.consensus.configuration().voters, &learners}) {
    for (const Voter& member : *members) {
      // The place of a missing founder has no address (B14).
      if (common == 0 || member.id == core.id() || member.address.IsNone())
        continue;
      const Profile* const profile = core.roster.Find(member.id);
      if (profile == nullptr) return std::nullopt;
      common &= profile->features;
    }
  }
  return kBaseFeatures | common;
}

}  // namespace

void ReviewFeatures(NodeCore& core, const std::vector<Voter>& learners) {
  Consensus& consensus = core.consensus;
  if (!consensus.CanChangeVoters()) return;
  const SlowInstant now = core.now.slow;
  // A new cluster has no release to return to.
  const bool is_new = consensus.configuration().is_new;
  if (is_new) {
    if (const std::optional<uint32_t> common =
            FindCommonFeatures(core, learners))
      return consensus.EnableFeatures(now, *common);
  }
  // All requests wait for these, so no member and no hold may delay them.
  if (!HasBaseFeatures(consensus.configuration().features))
    return consensus.EnableBaseFeatures(now);
  if (is_new) return;
  const uint32_t pending =
      core.options.features & ~consensus.configuration().features;
  const ClusterTime due = consensus.configuration().finalize_at;
  const bool is_scheduled = due != ClusterTime();
  // The hold may be in an entry that is not applied yet.
  if ((pending == 0 && !is_scheduled) || !consensus.HasAppliedAll()) return;
  const UpgradeObstacles obstacles = FindUpgradeObstacles(core, SlowInstant());
  // A leader that did not confirm the schedule may have run an older release.
  const Term confirmed = consensus.configuration().scheduled_in;
  const bool is_interrupted =
      is_scheduled && confirmed < consensus.previous_term();
  if (pending == 0 || is_interrupted || !obstacles.older.empty() ||
      IsUpgradeHeld(core)) {
    if (is_scheduled) consensus.ScheduleFinalization(now, ClusterTime());
    return;
  }
  if (is_scheduled && confirmed != consensus.term())
    return consensus.ScheduleFinalization(now, due);
  if (!obstacles.silent.empty()) return;
  if (!is_scheduled) {
    consensus.ScheduleFinalization(
        now, consensus.TimeAt(now) + core.options.finalize_after);
  } else if (due <= consensus.TimeAt(now)) {
    consensus.EnableFeatures(now, pending);
  }
}

UpgradeObstacles FindUpgradeObstacles(const NodeCore& core, SlowInstant since) {
  UpgradeObstacles obstacles;
  const auto is_older = [&core](NodeId id) {
    return (core.options.features & ~core.FindProfile(id).features) != 0;
  };
  for (const Voter& voter : core.consensus.configuration().voters) {
    if (is_older(voter.id)) {
      obstacles.older.push_back(core.membership.NameOf(voter.id));
    } else if (!core.AnswersSince(voter.id, since)) {
      obstacles.silent.push_back(core.membership.NameOf(voter.id));
    }
  }
  for (const auto& [id, fact] : core.membership.others()) {
    if (!core.consensus.IsVoter(id) && CountsForUpgrade(core, id, fact.state) &&
        is_older(id)) {
      obstacles.older.push_back(fact.name);
    }
  }
  absl::c_sort(obstacles.older);
  return obstacles;
}

UpgradeStatus FindUpgradeStatus(const NodeCore& core, bool has_table_copy) {
  using State = UpgradeStatus::State;
  constexpr size_t kListedMax = UpgradeStatus::kMembersMax;
  UpgradeStatus status = {
      .older = FindUpgradeObstacles(core, core.now.slow).older,
      .members = core.Members()};
  std::erase_if(status.members, [&core](const MemberInfo& member) {
    return !CountsForUpgrade(core, member.id, member.state);
  });
  absl::c_stable_partition(status.members, [](const MemberInfo& member) {
    return member.role >= MemberRole::kVoter;
  });
  status.members.resize(std::min(status.members.size(), kListedMax));
  status.older.resize(std::min(status.older.size(), kListedMax));
  const Configuration& configuration = core.consensus.configuration();
  // After a restart without a quorum, the log is there but is not applied.
  const bool has_log =
      has_table_copy ||
      (core.leader().IsNone() && core.consensus.last_index() > LogIndex());
  if (!has_log || configuration.is_new) return status;
  // A log with a feature closes the way back, even before it is committed.
  const uint32_t pending = core.options.features & ~configuration.features;
  for (size_t bit = 0; bit < kFeatureNames.size(); ++bit) {
    if ((pending >> bit & 1) != 0)
      status.pending.emplace_back(kFeatureNames.at(bit));
  }
  if ((pending & kFeatureSpare) != 0) status.pending.emplace_back("spare");
  if (!has_table_copy) return status;
  status.is_held = IsUpgradeHeld(core);
  if (pending == 0) {
    status.state = State::kFinal;
  } else if (!status.older.empty()) {
    status.state = State::kMixed;
  } else if (status.is_held) {
    status.state = State::kHeld;
  } else {
    status.state = State::kPending;
    status.finalizes_in =
        configuration.finalize_at == ClusterTime()
            ? core.options.finalize_after
            : std::max(absl::ZeroDuration(),
                       configuration.finalize_at -
                           core.consensus.TimeAt(core.now.slow));
  }
  return status;
}

}  // namespace cachalot
