#include "sim/judge/placement.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/node/node.h"

namespace cachalot::sim {
namespace {

using CountByZone = std::map<std::string, size_t>;

size_t SumOf(const CountByZone& counts) {
  size_t sum = 0;
  for (const auto& [zone, count] : counts) sum += count;
  return sum;
}

// The most failures that voters among `members` can tolerate while no named
// zone has a majority of them; zero if every choice gives one a majority.
size_t FindSpreadTolerance(const CountByZone& members, size_t tolerance) {
  for (; tolerance > 0; --tolerance) {
    CountByZone usable = members;
    for (auto& [zone, count] : usable) {
      if (!zone.empty()) count = std::min(count, tolerance);
    }
    if (SumOf(usable) > 2 * tolerance) break;
  }
  return tolerance;
}

struct Census {
  CountByZone members;  // that could vote
  CountByZone best;     // agents, founders and durable members
  CountByZone voters;
  bool worker_votes = false;
  bool has_old = false;
};

Census TakeCensus(const World& world, const Configuration& configuration) {
  Census census;
  for (const HostId host : world.hosts()) {
    const Node* const node = world.node(host);
    if (node == nullptr) continue;
    const NodeOptions& options = node->options();
    // R13 of engine/membership/README.md.
    const bool reads_log = (configuration.features & ~options.features) == 0;
    if (options.vote != VotePolicy::kNever && reads_log)
      ++census.members[options.zone];
    const bool is_long_lived = (options.keeps_log && !options.may_vanish) ||
                               options.is_agent || !options.founders.empty();
    if (is_long_lived && reads_log) ++census.best[options.zone];
    census.has_old |= world.IsOld(host);
    if (!configuration.Contains(node->id())) continue;
    ++census.voters[options.zone];
    census.worker_votes |= world.IsWorker(host);
  }
  return census;
}

// Whether a preferred member has no vote, although another in its zone has.
bool PreferredMemberWaits(const World& world,
                          const Configuration& configuration,
                          const Census& census) {
  for (const HostId host : world.hosts()) {
    const Node* const node = world.node(host);
    if (node != nullptr && node->options().vote == VotePolicy::kPrefer &&
        !configuration.Contains(node->id()) &&
        census.voters.contains(node->options().zone)) {
      return true;
    }
  }
  return false;
}

}  // namespace

std::string FindMisplacedVote(const World& world,
                              const Configuration& configuration) {
  if (configuration.IsJoint()) return "the voters are changing";
  const Census census = TakeCensus(world, configuration);
  const NodeOptions& options = world.node_options(HostId(1));
  const size_t voters = configuration.voters.size();
  const size_t alive = SumOf(census.voters);
  if (SumOf(census.best) >= 3 && census.worker_votes) return "a worker votes";
  // No run lasts for the default time until an upgrade is finalized.
  const bool is_scheduled =
      configuration.finalize_at != ClusterTime() &&
      options.finalize_after == NodeOptions().finalize_after;
  // A voter that is down may come back as the old release.
  if (!census.has_old && alive == voters && !is_scheduled &&
      configuration.features != options.features) {
    return "a feature is not enabled";
  }
  // Founders beyond voters_max keep their votes, and an older member may be
  // unable to vote.
  const auto voters_max = static_cast<size_t>(options.consensus.voters_max);
  if (!census.has_old && voters <= voters_max &&
      PreferredMemberWaits(world, configuration, census)) {
    return "a preferred member has no vote";
  }
  const CountByZone& members =
      census.best.empty() ? census.members : census.best;
  // Of an even number, one more tolerates no more.
  size_t tolerance = (std::min(SumOf(members), voters_max) - 1) / 2;
  if (const size_t spread = FindSpreadTolerance(members, tolerance);
      spread > 0) {
    tolerance = spread;
    const bool has_majority_zone =
        absl::c_any_of(census.voters, [&](const auto& zone) {
          return !zone.first.empty() && alive - zone.second <= voters / 2;
        });
    if (has_majority_zone) {
      const auto list = [](const CountByZone& counts) {
        return absl::StrJoin(counts, " ", absl::PairFormatter("="));
      };
      return absl::StrCat("the quorum depends on one zone: voters ",
                          list(census.voters), " of ", list(members));
    }
  }
  return alive > voters / 2 + tolerance
             ? ""
             : "a live member could use the vote of a dead one";
}

}  // namespace cachalot::sim
