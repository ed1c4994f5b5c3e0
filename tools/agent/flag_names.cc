#include "tools/agent/flag_names.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "tools/agent/agent_flags.h"
#include "tools/base/flags.h"

namespace cachalot::tools {
namespace {

// The flag of a field, such as "lease.session_ttl"; empty if it has none.
std::string FindFlag(const CLI::App& command, absl::string_view field) {
  const std::string flag =
      "--" + absl::StrReplaceAll(field, {{"membership.", ""},
                                         {"consensus.", ""},
                                         {"lease.", ""},
                                         {"rate_bound_ppm", "clock-error"},
                                         {"heartbeat_interval", "heartbeat"},
                                         {"voters_max", "voters"},
                                         {"reap_after", "forget-after"},
                                         {"_", "-"}});
  // The other flags of one word are also ordinary words.
  const bool is_field = absl::StrContains(field, '_') || field == "founders" ||
                        field == "bootstrap";
  return is_field && command.get_option_no_throw(flag) != nullptr ? flag : "";
}

}  // namespace

std::string NameFlags(absl::string_view text) {
  AgentOptions options;
  const auto command = NewApp();
  AddMemberFlags(*command, options);
  AddProtocolFlags(*command, options);
  std::string named = absl::StrReplaceAll(
      text, {{"the length of zone", "the length of --zone"},
             {"the length of leader_zone", "the length of --leader-zone"},
             {"the length of name", "the length of --name"},
             {"the number of seeds", "the number of addresses in --join"}});
  std::vector<std::string> words = absl::StrSplit(named, ' ');
  for (std::string& word : words) {
    const std::string field = word.substr(0, word.find_first_of(",:;"));
    const std::string flag = FindFlag(*command, field);
    // Anything else may quote what a person typed.
    if (flag.empty() && &word == &words.front())
      return absl::StartsWith(text, "the ") ? named : std::string(text);
    if (!flag.empty()) word.replace(0, field.size(), flag);
  }
  return absl::StrJoin(words, " ");
}

std::string NameOrigins(absl::string_view text,
                        const std::map<std::string, std::string>& origins) {
  const std::vector<absl::string_view> words =
      absl::StrSplit(text, absl::ByAnyChar(" ,:;()"));
  std::vector<std::string> named;
  for (const auto& [name, origin] : origins) {
    if (absl::c_linear_search(words, "--" + name)) {
      named.push_back(absl::StrCat(name, ": ", origin));
    }
  }
  if (named.empty()) return std::string(text);
  return absl::StrCat(text, " (", absl::StrJoin(named, ", "), ")");
}

}  // namespace cachalot::tools
