#ifndef SIM_JUDGE_JUDGE_H_
#define SIM_JUDGE_JUDGE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/locks/lock_table.h"
#include "engine/types/action.h"
#include "engine/types/event.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/observer.h"
#include "engine/types/saved_state.h"
#include "sim/checkers/shared_renewals.h"
#include "sim/judge/evidence.h"
#include "sim/judge/quorums.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Watches every step of every node and passes it to the parts of the judge
// (evidence.h). It sees the events and actions of nodes and their views, and
// changes nothing.
//
// A value, like the nodes that it watches: a copy judges a copy of the world.
class Judge : public Watcher {
 public:
  // Defined in one place: generated in each file that needs them, they take the
  // compiler seconds.
  explicit Judge(JudgeOptions options);
  Judge(const Judge& other);
  Judge& operator=(const Judge& other);
  Judge(Judge&& other) noexcept;
  Judge& operator=(Judge&& other) noexcept;
  ~Judge() override;

  void Started(const World& world, HostId host) override;
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override;
  void Observed(const World& world, HostId host,
                const Observation& observation) override;
  void Stopping(const World& world, HostId host) override;

  // A holder begins to believe, on the word of the member at `host`; or its
  // belief has another end now.
  void NoteHolderBelief(const World& world, HostId host,
                        const HolderBelief& belief);

  // The agent at `host` would promise a portable grant of `cluster` until
  // `end`.
  void NoteAgentPromise(const World& world, HostId host, ClusterId cluster,
                        const std::string& key, FencingToken token,
                        FastInstant end);

  SharedRenewals& shared_renewals() { return evidence_.shared_renewals; }

  // Adds a violation that the caller found.
  void Complain(const World& world, HostId host, std::string sentence);
  // What a healed world must settle within a bound and has not yet: members
  // that disagree on who is alive; sessions, locks and places in queues that
  // nobody owns any more. For people; empty if all is settled.
  std::string Unsettled(const World& world) const;

  const std::vector<Violation>& violations() const {
    return evidence_.violations;
  }
  const JudgeCounters& counters() const { return evidence_.counters; }
  NodeEnding EndingOf(NodeId node) const;
  // Whether there is a cluster that may commit something yet. If not, it takes
  // a person, or all former voters, to have another.
  bool MayGoOn(const World& world) const;
  bool MayGoOn(const World& world, ClusterId cluster) const;
  // The committed configuration, and those that were appended after it.
  std::vector<Configuration> FindBindingVoters(ClusterId cluster) const;
  // Whether a lock table has queued an acquire of `member` for `key`, or
  // refused it as held, in the world's step `since` or later.
  bool HadConflict(NodeId member, const std::string& key, uint64_t since) const;
  // Requests of living processes that have no answer yet.
  size_t unanswered() const;

  // Clusters in the order in which they were seen.
  std::vector<ClusterId> clusters() const;
  LogIndex committed(ClusterId cluster) const;
  // The last that was committed.
  const Configuration& configuration(ClusterId cluster) const;
  // The lock table after the last committed entry.
  const LockTable& table(ClusterId cluster) const;
  const LockModel& model(ClusterId cluster) const {
    return evidence_.clusters.at(cluster).model;
  }
  uint64_t grants() const { return evidence_.counters.grants_told; }

 private:
  Evidence evidence_;
};

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_JUDGE_H_
