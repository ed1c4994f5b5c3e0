#include "engine/jobs/forced_end.h"

#include <array>
#include <cstddef>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/jobs/field_text.h"
#include "engine/jobs/job_drop.h"

namespace cachalot {
namespace {

struct EndCauseText {
  absl::string_view name;
  absl::string_view explanation;
};

// In the order of EndCause. The names are stored.
constexpr std::array<EndCauseText, 8> kEndCauseTexts = {{
    {"killed", "its first process was killed or timed out"},
    {"time-limit", "its time limit was reached"},
    {"stop", "its runner was stopped"},
    {"lock-lost", "its lock was lost or not confirmed"},
    {"runner-died", "the cachalot command that started it has died"},
    {"watchdog-died", "its watchdog has died"},
    {"handover", "its lock passes to another host"},
    {"release", "its lock is to be released"},
}};

}  // namespace

absl::string_view NameCause(EndCause cause) {
  return kEndCauseTexts.at(static_cast<size_t>(cause)).name;
}

absl::string_view ExplainCause(EndCause cause) {
  return kEndCauseTexts.at(static_cast<size_t>(cause)).explanation;
}

// "TICK ATTEMPT LEFTOVERS KILLED CAUSE", with the tick in milliseconds.
std::optional<ForcedEnd> ForcedEnd::Parse(absl::string_view line) {
  const std::vector<absl::string_view> words =
      absl::StrSplit(line, absl::MaxSplits(' ', 4));
  ForcedEnd end;
  int64_t tick = 0;
  if (words.size() != 5 || !absl::SimpleAtoi(words[0], &tick) ||
      !absl::SimpleAtoi(words[1], &end.attempt) ||
      !absl::SimpleAtob(words[2], &end.is_of_leftovers) ||
      !absl::SimpleAtob(words[3], &end.has_killed)) {
    return std::nullopt;
  }
  end.tick = absl::FromUnixMillis(tick);
  end.cause = DecodeField(words[4]);
  return end;
}

std::string ForcedEnd::ToLine() const {
  return absl::StrCat(absl::ToUnixMillis(tick), " ", attempt,
                      is_of_leftovers ? " 1" : " 0", has_killed ? " 1 " : " 0 ",
                      EncodeField(cause));
}

std::string ForcedEnd::ToString() const {
  std::string text = absl::StrCat(has_killed ? "killed" : "ended", " the ",
                                  is_of_leftovers ? "leftovers" : "processes",
                                  " of ", NameRun(tick, attempt));
  for (const auto& [name, explanation] : kEndCauseTexts) {
    if (cause == name) absl::StrAppend(&text, ", because ", explanation);
  }
  return text;
}

}  // namespace cachalot
