#include "sim/jobs/job_judge.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace cachalot::sim {
namespace {

// What the manual allows for a wrong clock whose comparison is answered late.
constexpr absl::Duration kEarlyStartMax = absl::Seconds(7);

}  // namespace

Complaint JobJudge::Check(const SimulatedRun& run, const JobPolicy& policy,
                          absl::Time now) {
  const StartRun& order = run.order;
  const auto complain = [&order](const char* what) {
    return absl::StrCat("attempt ", order.attempt, " of tick ",
                        absl::ToUnixMillis(order.tick), " of ", order.job, " ",
                        what);
  };
  if (run.valid_until <= run.start)
    return complain("starts without a valid lock");
  if (order.tick > now + kEarlyStartMax)
    return complain("starts before it is due");
  if (order.attempt > 1 + policy.retries)
    return complain("exceeds the retries");
  int64_t triggers_left = triggers_[order.job];
  bool follows_failure = false;
  for (const SimulatedRun& earlier : runs_[order.job]) {
    if (earlier.CommandEnd() > run.start)
      return complain("overlaps another run");
    if (earlier.order.token != order.token && earlier.End() > run.start)
      return complain("starts beside processes of an earlier holder");
    if (earlier.order.is_triggered && earlier.order.attempt == 1)
      --triggers_left;
    const bool is_same_tick = earlier.order.tick == order.tick &&
                              earlier.order.is_triggered == order.is_triggered;
    if (is_same_tick && earlier.order.attempt == order.attempt)
      return complain("starts twice");
    if (is_same_tick && earlier.is_interrupted)
      return complain("repeats an interrupted run");
    follows_failure = is_same_tick && earlier.HasFailed() &&
                      earlier.order.attempt + 1 == order.attempt;
  }
  if (order.attempt > 1 && !follows_failure)
    return complain("does not follow the failure of its previous attempt");
  if (order.is_triggered && order.attempt == 1 && triggers_left <= 0)
    return complain("starts without a trigger");
  return std::nullopt;
}

void JobJudge::NoteMessage(const JobMessage& message) {
  logs_[message.job].push_back(message);
  if (message.drop.has_value()) drops_[message.job].push_back(*message.drop);
}

uint64_t JobJudge::CountLines(const std::string& job, absl::string_view part) {
  uint64_t count = 0;
  for (const JobMessage& line : logs_[job]) {
    if (absl::StrContains(line.text, part)) ++count;
  }
  return count;
}

uint64_t JobJudge::CountDropped(const std::string& job,
                                absl::string_view reason) {
  uint64_t count = 0;
  for (const JobDrop& drop : drops_[job]) {
    if (drop.reason == reason) count += drop.count;
  }
  return count;
}

Complaint JobJudge::CheckTrace(const std::string& job, absl::Time tick) {
  bool is_passed = false;
  for (const SimulatedRun& run : runs_[job]) {
    if (run.order.is_triggered) continue;
    if (run.order.tick == tick) return std::nullopt;
    is_passed |= run.order.tick > tick;
  }
  if (!is_passed) return std::nullopt;
  for (const JobDrop& drop : drops_[job]) {
    if (drop.attempt == 1 && drop.first <= tick && tick <= drop.last &&
        drop.reason != JobDrop::kChanged) {
      return std::nullopt;
    }
  }
  return absl::StrCat("tick ", absl::ToUnixMillis(tick), " of ", job,
                      " is lost in silence or to an edit");
}

}  // namespace cachalot::sim
