#include "sim/run/excuse.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/consensus/consensus.h"
#include "engine/consensus/log.h"
#include "engine/node/node.h"
#include "engine/types/ids.h"
#include "sim/judge/departure.h"

namespace cachalot::sim {
namespace {

// The processes that still run, and whether they make a quorum.
class Survivors {
 public:
  Survivors(const World& world, const Judge& judge,
            std::optional<HostId> assumed_dead)
      : world_(world), judge_(judge), assumed_dead_(assumed_dead) {}

  Excuse FindExcuse(ClusterId cluster) const;

 private:
  Excuse DescribeMissing(const std::vector<Voter>& voters, ClusterId cluster,
                         const char* when) const;
  bool IsAliveSomewhere(NodeId id, ClusterId cluster) const;
  bool HasMajority(const std::vector<Voter>& voters, ClusterId cluster) const;
  const Node* LiveNode(HostId host) const;

  const World& world_;
  const Judge& judge_;
  std::optional<HostId> assumed_dead_;
};

Excuse Survivors::FindExcuse(ClusterId cluster) const {
  const Configuration& agreed = judge_.configuration(cluster);
  if (!HasMajority(agreed.voters, cluster)) {
    return DescribeMissing(agreed.voters, cluster, "");
  }
  if (agreed.IsJoint() && !HasMajority(agreed.outgoing, cluster)) {
    return DescribeMissing(agreed.outgoing, cluster, ", in a change of voters");
  }
  for (const HostId host : world_.hosts()) {
    const Node* node = LiveNode(host);
    if (node == nullptr || node->identity().cluster != cluster) continue;
    // What is not agreed yet binds those who have it. An older configuration is
    // of a node that lags.
    const Log& log = node->consensus().log();
    if (log.configuration_index() <= judge_.committed(cluster)) continue;
    const Configuration& own = log.configuration();
    if (!own.voters.empty() && !HasMajority(own.voters, cluster)) {
      return DescribeMissing(own.voters, cluster,
                             ", before a change was agreed");
    }
    if (own.IsJoint() && !HasMajority(own.outgoing, cluster)) {
      return DescribeMissing(own.outgoing, cluster, ", in a change of voters");
    }
  }
  return {};
}

Excuse Survivors::DescribeMissing(const std::vector<Voter>& voters,
                                  ClusterId cluster, const char* when) const {
  Excuse excuse{.by_leaving = true, .has_lost_quorum = true};
  for (const Voter& voter : voters) {
    if (IsAliveSomewhere(voter.id, cluster)) continue;
    const Judge::Ending ending = judge_.EndingOf(voter.id);
    if (ending.fate != Fate::kLeft) excuse.by_leaving = false;
    absl::StrAppend(&excuse.text, excuse.text.empty() ? "" : ", ",
                    world_.NameOf(voter.address), " ", FateName(ending.fate));
  }
  excuse.text = absl::StrCat("the majority of ", voters.size(),
                             voters.size() == 1 ? " voter" : " voters",
                             " was lost for good", when, ": ", excuse.text);
  return excuse;
}

const Node* Survivors::LiveNode(HostId host) const {
  return host == assumed_dead_ ? nullptr : world_.node(host);
}

// Whether a process with this identity runs and is in `cluster`. It may be in
// another one, which was founded and then lost.
bool Survivors::IsAliveSomewhere(NodeId id, ClusterId cluster) const {
  for (const HostId host : world_.hosts()) {
    const Node* node = LiveNode(host);
    if (node == nullptr || node->identity().cluster != cluster) continue;
    if (node->id() == id) return true;
  }
  return false;
}

bool Survivors::HasMajority(const std::vector<Voter>& voters,
                            ClusterId cluster) const {
  const auto alive = std::count_if(
      voters.begin(), voters.end(),
      [&](const Voter& voter) { return IsAliveSomewhere(voter.id, cluster); });
  return static_cast<size_t>(alive) > voters.size() / 2;
}

}  // namespace

Excuse FindExcuse(const World& world, const Judge& judge,
                  std::optional<HostId> assumed_dead) {
  const Survivors survivors(world, judge, assumed_dead);
  Excuse excuse{.text = "no cluster was born"};
  for (const ClusterId cluster : judge.clusters()) {
    if (judge.committed(cluster) == LogIndex()) continue;
    excuse = survivors.FindExcuse(cluster);
    if (excuse.text.empty()) break;
  }
  return excuse;
}

}  // namespace cachalot::sim
