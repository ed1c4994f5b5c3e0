#ifndef IO_TELEMETRY_VOTER_NAMES_H_
#define IO_TELEMETRY_VOTER_NAMES_H_

#include <map>
#include <string>

#include "engine/node/node.h"
#include "engine/types/ids.h"
#include "engine/types/survival.h"

namespace cachalot {

// The names under which the voters have opened sessions in a node's stored log.
// After a restart, they name the voters that the node has not heard yet. A
// voter whose session ended before the last snapshot has none.
class VoterNames {
 public:
  VoterNames() = default;
  // May decode the whole log, so it is for the start.
  explicit VoterNames(const Node& node);

  // Both add the names that are missing.
  Outage Complete(Outage outage) const;
  Survival Complete(Survival survival) const;

 private:
  void Complete(NodeId id, std::string& name) const;

  std::map<NodeId, std::string> names_;
};

}  // namespace cachalot

#endif  // IO_TELEMETRY_VOTER_NAMES_H_
