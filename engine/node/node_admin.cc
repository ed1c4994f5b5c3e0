#include <type_traits>
#include <utility>
#include <variant>

#include "engine/node/node.h"

// What administrators order: that another voter leads, or that a member is
// kicked. The leader carries it out, and answers when it is done. To carry out
// an order again changes nothing, so who gets no answer asks again.

namespace cachalot {
namespace {

template <typename Command>
constexpr bool kGivesBack =
    std::is_same_v<Command, CloseSession> || std::is_same_v<Command, Release> ||
    std::is_same_v<Command, Withdraw>;

}  // namespace

// A read waits for proof that this node leads, an order for what it takes.
void Node::TakeRead(NodeId from, Read&& read) {
  if (read.IsOrder()) {
    admin_.AddOrder(core_, from, std::move(read));
  } else {
    read_queue_.AddRead(core_, from, std::move(read));
  }
}

// --- Members that are kicked ------------------------------------------------
//
// The configuration lists them, so every later leader knows them, and those
// that start from a snapshot. From the entry that adds a member to the list on
// no leader appends a command of its sessions, but for those that give
// something back. So its locks end with the leases that they had, and no
// earlier: until then it may believe in them.

void Node::DropCommandsOfKicked() {
  const Configuration& configuration = core_.consensus.configuration();
  if (configuration.kicked.empty()) return;
  std::erase_if(proposals_, [&](const LockCommand& command) {
    return std::visit(
        [&](const auto& body) {
          if constexpr (kGivesBack<std::decay_t<decltype(body)>> ||
                        !requires { body.session; }) {
            return false;
          } else {
            return configuration.HasKicked(body.session.node);
          }
        },
        command);
  });
}

// Heard from the leader, or read in the log. The driver has this node leave.
void Node::NoteKicked() {
  if (was_kicked_ || core_.identity.cluster.IsNone()) return;
  was_kicked_ = true;
  comes_back_ = false;
  core_.Note([] { return "kicked out of the cluster"; });
  core_.Observe([] { return Kicked{}; });
}

}  // namespace cachalot
