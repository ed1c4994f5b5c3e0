#ifndef SIM_JUDGE_ORDERED_CHANGES_H_
#define SIM_JUDGE_ORDERED_CHANGES_H_

#include <map>
#include <optional>
#include <set>

#include "engine/wire/message.h"
#include "sim/judge/judge.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Judges that a durable cluster is replaced, merged or given up only on an
// order (engine/birth/README.md, "Durable clusters"). So only an order, or
// founders that could know nothing, can revert a value or repeat a tick.
class OrderedChanges : public Watcher {
 public:
  // `judge` outlives this object.
  explicit OrderedChanges(Judge* judge) : judge_(*judge) {}

  void Started(const World& world, HostId host) override;
  void Observed(const World& world, HostId host,
                const Observation& observation) override;
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override;

 private:
  // As of the last step of the process.
  struct Process {
    // Clusters whose members it has heard while it had none.
    std::set<ClusterId> heard;
    ClusterId remembered;
    bool has_bootstrapped = false;  // in the current step
    bool has_order = false;         // to bootstrap, until it has a session
    bool has_vote = false;
    bool shares_votes = false;  // with other voters, in a stored log
  };

  void NoteOrders(const Node& node, const Event& event);
  void FollowOrder(const Node& node, const Event& event,
                   const std::optional<Envelope>& received, Process& process);
  void CheckBootstrap(const World& world, HostId host);
  void CheckDissolution(const World& world, HostId host,
                        const ClusterDissolved& dissolved);

  Judge& judge_;
  std::map<HostId, Process> processes_;
  // Clusters that have opened a session, and those of them that no order has
  // concerned since.
  std::set<ClusterId> opened_;
  std::set<ClusterId> standing_;
  // Every id under which a process has had Process::has_order.
  std::set<NodeId> ordered_ids_;
  // A restore, a recovery or the last `leave`, since the last cluster opened.
  bool has_bootstrap_order_ = false;
};

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_ORDERED_CHANGES_H_
