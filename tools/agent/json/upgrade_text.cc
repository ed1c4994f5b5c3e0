#include "tools/agent/json/upgrade_text.h"

#include <array>
#include <cstddef>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "io/os/escape.h"

namespace cachalot::tools {
namespace {

void WriteMemberRelease(JsonWriter& body, const MemberInfo& member) {
  body.AddText("name", member.name);
  body.Add("release", member.release);
}

}  // namespace

std::string UpgradeInWords(const UpgradeStatus& upgrade) {
  using enum UpgradeStatus::State;
  const std::string older = Escape(absl::StrJoin(upgrade.older, ", "));
  const std::string pending = "; can be rolled back; pending features: " +
                              Escape(absl::StrJoin(upgrade.pending, ", "));
  switch (upgrade.state) {
    case kUnknown:
      break;
    case kFinal:
      return absl::StrCat("nothing is pending",
                          upgrade.is_held ? "; the next upgrade is held" : "",
                          older.empty() ? "" : "; too old to vote: ", older);
    case kMixed:
      return absl::StrCat(upgrade.is_held ? "held; " : "",
                          "not yet upgraded: ", older, pending);
    case kPending:
      return absl::StrCat("will be finalized automatically in ",
                          absl::FormatDuration(absl::Ceil(upgrade.finalizes_in,
                                                          absl::Minutes(1))),
                          pending);
    case kHeld:
      return "held until `cachalot upgrade finalize`" + pending;
  }
  if (!upgrade.pending.empty()) return "waits for a quorum" + pending;
  return "not known here; ask a voter that has a leader";
}

std::string ReleasesInWords(const UpgradeStatus& upgrade) {
  if (upgrade.members.empty()) return "unknown";
  std::map<std::string, std::multiset<std::string>> names;
  for (const MemberInfo& member : upgrade.members) {
    names[member.release.empty() ? "unknown" : member.release].insert(
        member.name);
  }
  std::vector<std::string> parts;
  parts.reserve(names.size());
  for (const auto& [release, members] : names) {
    parts.push_back(absl::StrCat(release, ": ", absl::StrJoin(members, ", ")));
  }
  if (upgrade.members.size() == UpgradeStatus::kMembersMax)
    parts.emplace_back("`cachalot members` lists all");
  return Escape(absl::StrJoin(parts, "; "));
}

void WriteUpgrade(JsonWriter& body, const UpgradeStatus& upgrade) {
  constexpr std::array kStates = {"unknown", "final", "mixed", "pending",
                                  "held"};
  body.Add("state", kStates.at(static_cast<size_t>(upgrade.state)));
  body.Add("held", upgrade.is_held);
  body.Add("pending", upgrade.pending);
  if (upgrade.state == UpgradeStatus::State::kPending) {
    body.Add("finalizes_in_ms",
             absl::ToInt64Milliseconds(upgrade.finalizes_in));
  } else {
    body.Add("finalizes_in_ms", nullptr);
  }
  body.Add("waits_for", upgrade.older);
  body.AddList("members", upgrade.members, WriteMemberRelease);
}

}  // namespace cachalot::tools
