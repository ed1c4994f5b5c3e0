#ifndef SIM_JUDGE_LINEAGE_H_
#define SIM_JUDGE_LINEAGE_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/judge/judge.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Follows tokens and leases from each cluster into its successors: the clusters
// that were bootstrapped when it could no longer commit. A successor opens with
// higher tokens, and only after every lock that its predecessors still list has
// ceased to be valid, whether or not a client asks for that lock.
class Lineage : public Watcher {
 public:
  // `judge` outlives this object, and sees each step before it.
  Lineage(Judge* judge, bool clocks_in_bound)
      : judge_(*judge), clocks_in_bound_(clocks_in_bound) {}

  void Started(const World& /*world*/, HostId host) override {
    recovering_.erase(host);
  }
  void Observed(const World& world, HostId host,
                const Observation& observation) override;
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& actions) override;

 private:
  struct Grant {
    std::string key;
    bool is_portable = false;
    RealInstant valid_until;
  };
  struct Cluster {
    std::vector<ClusterId> predecessors;  // until it has opened
    bool needs_quarantine = true;         // unless an administrator vouches
    std::map<FencingToken, Grant> grants;
    RealInstant last_grant;
  };

  void NoteAnswer(const World& world, HostId host, const AnswerRequest& answer);
  Complaint CheckOpening(const World& world, ClusterId successor,
                         ClusterId predecessor);

  Judge& judge_;
  bool clocks_in_bound_;
  bool has_bootstrapped_ = false;  // in the current step
  std::set<HostId> recovering_;    // by order, until they have a cluster
  std::set<HostId> members_;       // of any cluster, at any time
  std::map<ClusterId, Cluster> clusters_;
  std::map<RequestId, FencingToken> floors_;  // of open RaiseTokensRequests
};

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_LINEAGE_H_
