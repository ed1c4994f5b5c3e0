#ifndef IO_DRIVER_DISSOLUTION_PLAN_H_
#define IO_DRIVER_DISSOLUTION_PLAN_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/node/node.h"
#include "engine/types/ids.h"

namespace cachalot {

// What `cachalot dissolve` does at a member.
struct DissolutionPlan {
  ClusterId into;
  std::string text;  // what ends and what is lost, in several lines
};

// `into` is the beginning of the other cluster's id, and may be empty.
//
// Errors: FailedPrecondition (no other cluster fits, or several do).
absl::StatusOr<DissolutionPlan> PlanDissolution(const Node& node,
                                                absl::string_view into);

}  // namespace cachalot

#endif  // IO_DRIVER_DISSOLUTION_PLAN_H_
