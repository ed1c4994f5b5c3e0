
#include "engine/base/check.h"
#include "engine/node/node.h"

// What can be seen of a node from outside. Nothing here changes it.

namespace cachalot {

void Node::CheckInvariants() const {
  core_.membership.CheckInvariants();
  core_.consensus.CheckInvariants();
  core_.table().CheckInvariants();
  core_.client.CheckInvariants();
  for (const Outgoing& outgoing : withheld_) {
    CHECK(outgoing.after > core_.consensus.saved());
  }
}

}  // namespace cachalot
