#ifndef ENGINE_HOLDER_CLUSTER_PIN_H_
#define ENGINE_HOLDER_CLUSTER_PIN_H_

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "engine/agent/protocol.h"
#include "engine/types/instant.h"

namespace cachalot {

// Keeps a client with the cluster that it has used first, because the locks
// of two clusters do not exclude each other (README.md, H6).
class ClusterPin {
 public:
  // Why the client must not use the agent at this place of its list, for
  // people. Empty: it may.
  std::string FindObjection(FastInstant now, size_t agent,
                            const Greeting& greeting) const;
  // Takes a greeting without objection. Only the member in use decides the
  // cluster, because only it grants locks.
  void Note(size_t agent, const Greeting& greeting, bool is_used);
  // No agent of the cluster answers, or one does again.
  void NoteReachable(FastInstant now, bool is_reachable);

  bool is_known() const { return !cluster_.IsNone(); }
  ClusterId cluster() const { return cluster_; }

 private:
  std::optional<std::string> name_;
  ClusterId cluster_;
  std::set<std::pair<size_t, std::string>> members_;
  FastInstant unreachable_since_ = FastInstant::Never();
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_CLUSTER_PIN_H_
