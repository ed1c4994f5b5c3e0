#include "sim/recovery/excuse.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/consensus/quorum.h"

namespace cachalot::sim {
namespace {

std::string FindExcuseOf(const std::vector<Voter>& voters,
                         bool survives_power_failures, const World& world,
                         const Judge& judge) {
  std::vector<std::string> fates;
  bool has_lost_disk = false;
  for (const Voter& voter : voters) {
    const Damage damage = world.DamageOf(voter.id);
    if (damage == Damage::kNone ||
        judge.EndingOf(voter.id).fate != Fate::kCrashed)
      continue;
    has_lost_disk |= damage == Damage::kDisk;
    fates.push_back(absl::StrCat(world.NameOf(voter.address),
                                 damage == Damage::kDisk
                                     ? " lost its disk"
                                     : " crashed with its log in memory"));
  }
  if (voters.empty() ||
      voters.size() - fates.size() >= MajorityOf(voters.size()))
    return "";
  // With their metadata, the voters prove the loss to the founders.
  if (survives_power_failures && !has_lost_disk) return "";
  return absl::StrCat(has_lost_disk ? "disk faults" : "crashes",
                      " destroyed the quorum: of ", voters.size(), " voters, ",
                      absl::StrJoin(fates, ", "));
}

}  // namespace

ClusterId FindLastCluster(const Judge& judge) {
  ClusterId last;
  for (const ClusterId cluster : judge.clusters()) {
    if (judge.committed(cluster) > LogIndex() &&
        !judge.table(cluster).succession().end.has_value())
      last = cluster;
  }
  return last;
}

std::string FindExcuse(bool survives_power_failures, const World& world,
                       const Judge& judge) {
  const ClusterId cluster = FindLastCluster(judge);
  if (cluster.IsNone()) return "";
  for (const HostId host : world.hosts()) {
    const Node* node = world.node(host);
    if (node != nullptr && node->consensus().HasCommittedInTerm() &&
        node->consensus().configuration_settled())
      return "";
  }
  for (const Configuration& configuration : judge.FindBindingVoters(cluster)) {
    for (const auto* voters :
         {&configuration.voters, &configuration.outgoing}) {
      std::string excuse =
          FindExcuseOf(*voters, survives_power_failures, world, judge);
      if (!excuse.empty()) return excuse;
    }
  }
  return "";
}

}  // namespace cachalot::sim
