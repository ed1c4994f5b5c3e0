#ifndef SIM_JUDGE_CONTINUITY_H_
#define SIM_JUDGE_CONTINUITY_H_

#include <set>

#include "sim/judge/judge.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Judges that clusters with stored values end only when an operator says so,
// and that tokens rise (engine/birth/README.md, B7, B10, B17 and B18). Unlike
// Judge, it does not assume that each id has one process and each cluster one
// log.
class Continuity : public Watcher {
 public:
  // `judge` only receives the violations, and outlives this object.
  explicit Continuity(Judge* judge) : judge_(*judge) {}

  // What the operator does, before it does so.
  void NoteStoredValue(ClusterId cluster) { protected_.insert(cluster); }
  void NoteDissolution(ClusterId cluster) { protected_.erase(cluster); }
  void NoteDeclaredLost(ClusterId cluster);
  void NoteClone(HostId host) { clones_.insert(host); }
  // From now on no two clusters may serve at the same time.
  void ExpectOneCluster() { is_one_cluster_ = true; }

  void Observed(const World& world, HostId host,
                const Observation& observation) override;
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override;

 private:
  Judge& judge_;
  std::set<ClusterId> protected_;
  std::set<ClusterId> lost_;
  std::set<HostId> clones_;
  std::set<RequestId> acquires_;  // that are open
  bool is_one_cluster_ = false;
  FencingToken highest_;
};

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_CONTINUITY_H_
