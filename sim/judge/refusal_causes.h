#ifndef SIM_JUDGE_REFUSAL_CAUSES_H_
#define SIM_JUDGE_REFUSAL_CAUSES_H_

#include <cstdint>
#include <map>
#include <string>

#include "sim/judge/judge.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Demands a cause for each refusal that a node decides by itself. Those of the
// lock table are compared with LockModel. In a calm world, nothing is a cause
// of a refusal, a lost lock or a lost session. The only cause of kHeld or
// kTimedOut is that the lock table has refused or queued the acquire.
class RefusalCauses : public Watcher {
 public:
  // `judge` outlives this object.
  explicit RefusalCauses(Judge* judge) : judge_(*judge) {}

  // Calm: there is no fault, and no new request competes for its lock.
  void set_calm(bool is_calm) { is_calm_ = is_calm; }

  void Observed(const World& world, HostId host,
                const Observation& observation) override;
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override;

 private:
  struct Asked {
    FastInstant wait_end = FastInstant::Never();  // of an acquire that waits
    std::string key;                              // of an acquire
    uint64_t step = 0;                            // in which it was submitted
    bool is_withdrawn = false;
    bool was_calm = false;
  };

  // `former` is the id before the step, in which the node may start over.
  bool HasCause(const Node& node, NodeId former, const Asked& asked,
                Outcome outcome) const;

  Judge& judge_;
  bool is_calm_ = false;
  std::map<RequestId, Asked> open_;
  std::map<HostId, NodeId> ids_;  // after the last step
  RequestId first_calm_;          // the first request since it is calm
};

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_REFUSAL_CAUSES_H_
