#include "io/driver/blank_voters.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "io/os/escape.h"

namespace cachalot {

std::string DescribeBlankVoters(const Node& node, const Outage& outage) {
  if (!node.options().keeps_log || outage.missing.empty()) return "";
  std::vector<std::string> names;
  for (const MemberInfo& member : node.Members()) {
    const auto is_predecessor = [&member](const MissingVoter& voter) {
      return voter.address == member.address && voter.id != member.id;
    };
    if (member.state != MemberState::kAlive ||
        absl::c_none_of(outage.missing, is_predecessor)) {
      continue;
    }
    names.push_back(absl::StrCat(
        Escape(member.name), member.id == node.id() ? " (this member)" : ""));
  }
  if (names.empty()) return "";
  absl::c_sort(names);
  return absl::StrCat(
      "these voters have restarted without their logs, and so count as "
      "missing: ",
      absl::StrJoin(names, ", "),
      ". Mount their volumes and restart them. If the volumes are lost, run "
      "`cachalot recover` at a survivor");
}

}  // namespace cachalot
