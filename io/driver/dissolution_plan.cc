#include "io/driver/dissolution_plan.h"

#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "io/telemetry/loss_text.h"

namespace cachalot {
namespace {

using OtherCluster = std::pair<ClusterId, Address>;

void AppendOtherCluster(std::string* text, const OtherCluster& other) {
  absl::StrAppend(text, other.first.ToShortString(), " at ",
                  other.second.ToString());
}

std::string DescribeWhoLeaves(const Node& node) {
  const std::string own = node.identity().cluster.ToShortString();
  if (node.leader().IsNone()) {
    return absl::StrCat("Cluster ", own,
                        " has no leader here, so only this member leaves it, "
                        "and its vote is lost.");
  }
  std::vector<std::string> members;
  for (const MemberInfo& member : node.Members()) {
    if (member.state <= MemberState::kSuspect) members.push_back(member.name);
  }
  return absl::StrCat("Cluster that ends: ", own,
                      ". Members: ", CountWithExamples(members),
                      ".\nAll its locks are lost, and their jobs are stopped; "
                      "`cachalot locks` lists them.");
}

std::string DescribeLostValues(const Node& node) {
  if (node.consensus().last_index() == LogIndex())
    return "Its stored values are lost too; ask a voter to see them.";
  return absl::StrCat(DescribeValuesOutOfService(node.CollectValues()),
                      node.options().keeps_log
                          ? " They stay in a file of orphaned values."
                          : " This member keeps no copy of them.");
}

}  // namespace

absl::StatusOr<DissolutionPlan> PlanDissolution(const Node& node,
                                                absl::string_view into) {
  const std::vector<OtherCluster> known = node.ListDissolutionTargets();
  if (known.empty())
    return absl::FailedPreconditionError(
        "this member has met no other cluster");
  std::vector<OtherCluster> named = known;
  std::erase_if(named, [into](const OtherCluster& other) {
    return !absl::StartsWithIgnoreCase(other.first.ToString(),
                                       absl::StripAsciiWhitespace(into));
  });
  if (named.size() != 1) {
    return absl::FailedPreconditionError(absl::StrCat(
        "--into must name the cluster that continues; this member has met ",
        absl::StrJoin(known, ", ", AppendOtherCluster)));
  }
  return DissolutionPlan{
      named[0].first,
      absl::StrCat(DescribeWhoLeaves(node), "\n", DescribeLostValues(node),
                   "\nCluster that continues: ",
                   absl::StrJoin(named, "", AppendOtherCluster), ".")};
}

}  // namespace cachalot
