#ifndef SIM_CHECKERS_VOTE_RULES_H_
#define SIM_CHECKERS_VOTE_RULES_H_

#include <map>
#include <set>

#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/options.h"
#include "engine/types/saved_state.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

// No leader gives a vote to a member that must not have one
// (engine/membership/README.md, R12). It judges by the options of the
// processes, not by what they announce.
class VoteRules {
 public:
  void ObserveNode(NodeId id, const NodeOptions& options);
  // A node has the configuration in its log.
  void ObserveVoters(const Configuration& configuration);
  // A leader begins the change `joint`; call it before ObserveVoters().
  // `is_last_resort`: the leader itself is leaving, so the cluster may depend
  // on a lesser member.
  Complaint CheckChange(const Configuration& joint, bool is_last_resort) const;

 private:
  struct Member {
    Address address;
    bool keeps_log = false;
    bool is_agent = false;
    bool is_application = false;  // with no claim to a vote beside agents
    bool declines = false;
  };

  std::map<NodeId, Member> members_;
  std::set<NodeId> have_voted_;
};

}  // namespace cachalot::sim

#endif  // SIM_CHECKERS_VOTE_RULES_H_
