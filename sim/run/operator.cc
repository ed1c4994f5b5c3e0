#include "sim/run/operator.h"

#include <algorithm>
#include <vector>

#include "absl/time/time.h"
#include "engine/client/client.h"
#include "engine/consensus/consensus.h"
#include "engine/node/node.h"
#include "sim/world/chance.h"

namespace cachalot::sim {

// A person who knows what tools/docs/recovery.md says tells one of the
// founders, if they are named; if not, the one that founded alone, and may do
// so again by itself; and one that was in the last cluster and knows how long
// its sessions were.
bool Operator::MayBeTold(HostId host) const {
  const Node* const node = world_.node(host);
  if (node == nullptr || node->memory().cluster.IsNone()) return false;
  const bool has_founders = !plan_.hosts[0].node.founders.empty();
  if (has_founders && node->options().founders.empty()) return false;
  if (!has_founders && host != HostId(1)) {
    const Node* const founder = world_.node(HostId(1));
    if (founder == nullptr || founder->options().bootstrap ||
        founder->options().is_own_seed) {
      return false;
    }
  }
  ClusterId last;
  absl::Duration longest;
  for (const ClusterId cluster : judge_.clusters()) {
    if (judge_.committed(cluster) == LogIndex()) continue;
    last = cluster;
    longest = std::max(longest, judge_.configuration(cluster).session_ttl_max);
  }
  return node->memory().cluster == last &&
         (node->FindSessionTtlMax() >= longest ||
          MustAssumePromises(host, last));
}

// A member that was served without the log cannot know what was promised, and
// that is no excuse. It must only know how long the sessions were.
bool Operator::MustAssumePromises(HostId host, ClusterId cluster) const {
  const Node& node = *world_.node(host);
  const auto is_covered = [&node](const HostOptions& other) {
    return other.node.lease.session_ttl <= node.FindSessionTtlMax();
  };
  return !plan_.roaming.clocks.empty() && !world_.IsOld(host) &&
         node.identity().cluster == cluster && node.client().has_session() &&
         node.consensus().configuration().voters.empty() &&
         std::all_of(plan_.hosts.begin(), plan_.hosts.end(), is_covered);
}

bool Operator::CanRecover() const {
  if (!plan_.recovers || judge_.MayGoOn(world_)) return false;
  for (const HostId host : world_.hosts()) {
    if (MayBeTold(host)) return true;
  }
  return false;
}

// Whether it has founded a cluster that nobody has committed anything in, and
// can go on with that when it starts again.
bool Operator::HasUnbornCluster(HostId host) const {
  const ClusterId founded = world_.disk(host).contents().identity.cluster;
  if (founded.IsNone()) return false;
  for (const ClusterId cluster : judge_.clusters()) {
    if (cluster == founded) return judge_.committed(cluster) == LogIndex();
  }
  return true;
}

void Operator::OrderRecovery(const std::set<HostId>& gone) {
  if (!plan_.recovers || !judge_.violations().empty()) return;
  std::vector<HostId> able;
  for (const HostId host : world_.hosts()) {
    const Node* const node = world_.node(host);
    if (node == nullptr && !gone.contains(host) && HasUnbornCluster(host))
      return;
    if (node == nullptr) continue;
    if (world_.IsRecovering(host)) return;
    if (!world_.IsPaused(host) && MayBeTold(host) &&
        node->FindRecovery() == Recovery::kPossible) {
      able.push_back(host);
    }
  }
  if (able.empty() || judge_.MayGoOn(world_)) return;
  Chance chance(choices_, "recovery", recoveries_++);
  world_.Recover(chance.Pick(able));
}

}  // namespace cachalot::sim
