#include "sim/jobs/end_judge.h"

#include <algorithm>
#include <cstddef>

#include "absl/algorithm/container.h"
#include "engine/jobs/job_drop.h"

namespace cachalot::sim {
namespace {

// A runner's clock has another rate than real time.
constexpr absl::Duration kSignalSlack = absl::Milliseconds(1);

Complaint CheckSignal(const char* name, RealInstant sent_at, RealInstant due_at,
                      RealInstant gone_at) {
  if (sent_at + kSignalSlack < due_at)
    return Say("gets ", name, " before it is due");
  if (due_at + kSignalSlack < std::min(sent_at, gone_at))
    return Say("does not get ", name, " when it is due");
  return std::nullopt;
}

}  // namespace

Complaint CheckSignals(const SimulatedRun& run, const EndFacts& facts,
                       absl::Duration grace) {
  RealInstant grace_from = std::min(facts.ordered_at, facts.first_killed_at);
  if (facts.stopped_at != RealInstant::Never() && run.has_daemon)
    grace_from = std::min(grace_from, run.command_end);
  const RealInstant cut_at = std::min(facts.runner_died_at, run.valid_until);
  const Complaint complaint =
      Either(CheckSignal("SIGTERM", facts.terminated_at,
                         std::min(facts.stopped_at, grace_from),
                         std::min(run.end, cut_at)),
             CheckSignal("SIGKILL", facts.killed_at,
                         std::min(grace_from + grace, cut_at), run.end));
  if (!complaint.has_value()) return std::nullopt;
  return Say(NameRun(run.order.tick, run.order.attempt), " of ", run.order.job,
             " ", *complaint);
}

Complaint CheckForcedEnds(JobJudge& judge, const std::string& job,
                          const JobStatus& status) {
  size_t signalled = 0;
  size_t listed = 0;
  for (const SimulatedRun& run : judge.RunsOf(job)) {
    const std::string name = NameRun(run.order.tick, run.order.attempt);
    const std::string words =
        Say(run.is_killed ? "killed" : "ended", " the ",
            run.ends_by_itself ? "leftovers" : "processes", " of ", name, ",");
    if (judge.CountLines(job, words) != (run.is_signalled ? 1 : 0))
      return Say("the log is wrong about the signals for ", name);
    if (!run.is_signalled) continue;
    ++signalled;
    listed += static_cast<size_t>(
        absl::c_count_if(status.forced_ends, [&words](const ForcedEnd& end) {
          return end.ToString().starts_with(words);
        }));
  }
  if (listed == status.forced_ends.size() &&
      listed == std::min(signalled, JobStatus::kHistoryMax))
    return std::nullopt;
  return Say("the history lists ", listed, " of ", signalled, " forced ends");
}

}  // namespace cachalot::sim
