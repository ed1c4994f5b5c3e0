#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "sim/judge/judge.h"

// Portable grants: what agents promise, and what their clients believe.

namespace cachalot::sim {

void Judge::NoteHolderBelief(const World& world, HostId host,
                             const HolderBelief& belief) {
  auto& holders = clusters_.at(belief.cluster).holders;
  if (belief.until <= world.now()) {
    holders.erase(belief.token);
    return;
  }
  if (!holders.insert_or_assign(belief.token, belief).second) return;
  ++counters_.portable.beliefs;
  for (const KeyDemand& held : belief.keys) {
    Complaint complaint = CheckSole(world, belief.cluster, held.key);
    if (complaint.has_value()) Complain(world, host, *std::move(complaint));
  }
}

void Judge::AddHolderBeliefs(ClusterId cluster, const std::string& key,
                             std::vector<BeliefSpan>& beliefs) const {
  for (const auto& [id, known] : clusters_) {
    if (options_.clusters_apart && id != cluster) continue;
    for (const auto& [token, belief] : known.holders) {
      for (const KeyDemand& held : belief.keys) {
        if (held.key != key) continue;
        // The node believes in a grant that is not portable, too.
        const auto same =
            absl::c_find_if(beliefs, [own = token](const BeliefSpan& span) {
              return span.token == own;
            });
        if (same != beliefs.end()) {
          same->until = std::max(same->until, belief.until);
          continue;
        }
        beliefs.push_back(
            {belief.who, token, belief.until, held.demand, belief.holding});
      }
    }
  }
}

void Judge::NoteAgentPromise(const World& world, HostId host,
                             const std::string& key, FencingToken token,
                             FastInstant end) {
  const auto found = clusters_.find(processes_.at(host).cluster);
  const RealInstant until = EndOf(world, host, end);
  if (!options_.clocks_in_bound || found == clusters_.end() ||
      until <= world.now()) {
    return;
  }
  Cluster& cluster = found->second;
  Complaint complaint =
      Either(cluster.leases.CheckPromise(key, token, until),
             cluster.leases.CheckQuarantine(
                 key, until, cluster.configurations.last().session_ttl_max,
                 cluster.time.last_stamped()));
  complaint = Either(std::move(complaint),
                     cluster.promises.ObservePromise(key, token, until));
  if (complaint.has_value()) Complain(world, host, *std::move(complaint));
}

// A grant never comes back, so one that can move now could when it was refused.
// Since no promise outlives its grant, a holder keeps its token if it reaches a
// member within its belief.
void Judge::NoteRefusedMove(const Step& step, const std::string& key,
                            const Portable& portable) {
  const auto cluster = clusters_.find(step.cluster);
  if (portable.resumes.IsNone() || cluster == clusters_.end()) return;
  ++counters_.portable.refusals;
  if (!cluster->second.model.CanResume(key, portable)) return;
  Fail(step, Say("the holder of ", key, " (token ", portable.resumes,
                 ") is told that it is not held, but the grant lasts"));
}

void Judge::NotePortableEnd(const Step& step, Cluster& cluster,
                            const LockModel::Ended& ended) {
  const RealInstant now = step.world.now();
  Check(step, cluster.promises.ObserveEnd(ended.key, ended.token,
                                          ended.is_by_holder, now));
  // Its holder has cancelled it at another member, so its node's answer, which
  // may come after the next grant, is no news.
  if (ended.is_by_holder) cluster.portable_told.insert(ended.token);
  const auto holder = cluster.holders.find(ended.token);
  if (holder == cluster.holders.end() || holder->second.until <= now) return;
  Fail(step, Say(holder->second.who, " believes in ", ended.key, " (token ",
                 ended.token, ") until ", holder->second.until, ", but entry ",
                 cluster.log.last(), " took it away"));
}

}  // namespace cachalot::sim
