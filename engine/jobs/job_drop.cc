#include "engine/jobs/job_drop.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace cachalot {
namespace {

constexpr std::pair<const char*, const char*> kDropExplanations[] = {
    {JobDrop::kOverlap, "the previous run had not ended"},
    {JobDrop::kMissed, "no runner was ready in time; see --missed"},
    {JobDrop::kChanged, "the job was edited or restored"},
    {JobDrop::kRetired, "the job was retired"},
    {JobDrop::kDisabled, "the job was not in the crontab"},
    {JobDrop::kStopped,
     "the runner stopped or gave up the lock just before the start"},
    {JobDrop::kReplaced, "a later run was due"},
    {JobDrop::kUnreported,
     "no start was reported before a failure or a restore"}};

}  // namespace

std::string JobDrop::ToString() const {
  std::string text = "dropped " + NameRun(first, attempt);
  if (count > 1) {
    absl::StrAppend(&text, " and ", count - 1, " more, up to ",
                    absl::FormatTime(last, absl::UTCTimeZone()));
  }
  for (const auto& [word, explanation] : kDropExplanations) {
    if (reason == word) absl::StrAppend(&text, ": ", explanation);
  }
  return text;
}

std::string NameRun(absl::Time tick, uint32_t attempt) {
  return absl::StrCat(
      attempt > 1 ? absl::StrCat("retry ", attempt - 1, " of ") : "", "run ",
      absl::FormatTime(tick, absl::UTCTimeZone()));
}

std::string DescribeUnstarted(absl::Time tick, uint32_t attempt,
                              uint64_t count) {
  return absl::StrCat(
      NameRun(tick, attempt),
      count > 1 ? absl::StrCat(" (with ", count - 1, " more)") : "",
      " did not start here, and is dropped unless the next runner starts it");
}

}  // namespace cachalot
