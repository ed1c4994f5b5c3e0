#include "engine/holder/cluster_pin.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/types/limits.h"

namespace cachalot {

std::string ClusterPin::FindObjection(FastInstant now, size_t agent,
                                      const Greeting& greeting) const {
  if (greeting.cluster_name != name_.value_or(greeting.cluster_name)) {
    return absl::StrCat("agent ", greeting.member_name,
                        " belongs to cluster \"", greeting.cluster_name,
                        "\", but this client uses \"", *name_,
                        "\"; list only the agents of one cluster");
  }
  // A recovery gives a cluster a new id. The client follows a member of its
  // cluster there, or any agent once no lock of its cluster can be valid.
  const bool may_be_successor =
      members_.contains({agent, greeting.member_name}) ||
      unreachable_since_ + limits::ValidityMax() <= now;
  if (!cluster_.IsNone() && greeting.cluster != cluster_ && !may_be_successor) {
    return absl::StrCat(
        "agent ", greeting.member_name,
        greeting.cluster.IsNone()
            ? " has not joined the cluster"
            : " belongs to another cluster of the same name than the one that "
              "this client uses; list only the agents of one cluster");
  }
  return "";
}

void ClusterPin::Note(size_t agent, const Greeting& greeting, bool is_used) {
  name_ = greeting.cluster_name;
  if (greeting.cluster.IsNone()) return;
  if (is_used) cluster_ = greeting.cluster;
  if (greeting.cluster == cluster_ && members_.size() < limits::kMembersMax) {
    members_.emplace(agent, greeting.member_name);
  }
}

void ClusterPin::NoteReachable(FastInstant now, bool is_reachable) {
  unreachable_since_ =
      is_reachable ? FastInstant::Never() : std::min(unreachable_since_, now);
}

}  // namespace cachalot
