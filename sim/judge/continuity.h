#ifndef SIM_JUDGE_CONTINUITY_H_
#define SIM_JUDGE_CONTINUITY_H_

#include <optional>
#include <set>
#include <string>

#include "sim/judge/judge.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Judges that clusters with stored values end only when an operator says so,
// and that tokens rise (engine/birth/README.md, B7, B10, B17 and B18). Unlike
// Judge, it does not assume that each id has one process and each cluster one
// log.
class Continuity : public Watcher {
 public:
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

  void Complain(const World& world, HostId host, std::string sentence);
  const std::optional<Violation>& violation() const { return violation_; }

 private:
  std::set<ClusterId> protected_;
  std::set<ClusterId> lost_;
  std::set<HostId> clones_;
  std::set<RequestId> acquires_;  // that are open
  bool is_one_cluster_ = false;
  FencingToken highest_;
  std::optional<Violation> violation_;  // the first
};

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_CONTINUITY_H_
