#include "tests/tools/http/former/upgrade_text.h"

#include <array>
#include <cstddef>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "io/os/escape.h"

namespace cachalot::tools::former {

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
  // Only an older agent lists no member, not even itself.
  return upgrade.members.empty()
             ? "not known here; ask a voter that runs 0.11.0 or later"
             : "not known here; ask a voter that has a leader";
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

Json UpgradeToJson(const UpgradeStatus& upgrade) {
  constexpr std::array kStates = {"unknown", "final", "mixed", "pending",
                                  "held"};
  Json body;
  body["state"] = kStates.at(static_cast<size_t>(upgrade.state));
  body["held"] = upgrade.is_held;
  body["pending"] = upgrade.pending;
  body["finalizes_in_ms"] = nullptr;
  if (upgrade.state == UpgradeStatus::State::kPending) {
    body["finalizes_in_ms"] = absl::ToInt64Milliseconds(upgrade.finalizes_in);
  }
  body["waits_for"] = upgrade.older;
  body["members"] = Json::array();
  for (const MemberInfo& member : upgrade.members) {
    Json& each = body["members"].emplace_back(Json::object());
    AddText(each, "name", member.name);
    each["release"] = member.release;
  }
  return body;
}

}  // namespace cachalot::tools::former
