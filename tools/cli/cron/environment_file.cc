#include "tools/cli/cron/environment_file.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/jobs/field_text.h"
#include "tools/cli/cron/crontab.h"

namespace cachalot::tools {
namespace {

// pam_env needs no closing quote, which a comment may have cut off.
absl::string_view WithoutPamQuotes(absl::string_view value) {
  const auto is_quote = [](char letter) {
    return letter == '"' || letter == '\'';
  };
  if (value.empty() || !is_quote(value.front())) return value;
  value.remove_prefix(1);
  if (!value.empty() && is_quote(value.back())) value.remove_suffix(1);
  return value;
}

void ApplyEnvironmentLine(absl::string_view line, Variables& variables) {
  constexpr absl::string_view kExport = "export";
  line = StripSpaces(line);
  if (!IsPlainLine(line)) return;
  if (absl::StartsWith(WithPlainSpaces(line), absl::StrCat(kExport, " ")))
    line = StripSpaces(line.substr(kExport.size()));
  if (const std::optional<AssignmentText> set = ParseAssignment(line)) {
    variables[std::string{set->name}] =
        std::string(WithoutPamQuotes(set->value));
  } else {
    variables.erase(std::string{line});
  }
}

}  // namespace

void ApplyEnvironmentFile(absl::string_view text, Variables& variables) {
  std::string joined;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const absl::string_view content = line.substr(0, line.find('#'));
    absl::string_view start = absl::StripTrailingAsciiWhitespace(content);
    // Empty lines and comments may stand between the parts of a line.
    if (start.empty()) continue;
    if (content.size() == line.size() && absl::ConsumeSuffix(&start, "\\")) {
      absl::StrAppend(&joined, start);
    } else {
      absl::StrAppend(&joined, content);
      ApplyEnvironmentLine(std::exchange(joined, {}), variables);
    }
  }
}

}  // namespace cachalot::tools
