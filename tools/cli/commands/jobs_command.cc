#include "tools/cli/commands/jobs_command.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "engine/jobs/schedule_clock.h"
#include "engine/types/backup.h"
#include "io/os/escape.h"
#include "tools/base/json_text.h"
#include "tools/base/output.h"
#include "tools/base/table.h"
#include "tools/base/words.h"
#include "tools/cli/client/command_session.h"
#include "tools/cli/client/job_list.h"

namespace cachalot::tools {
namespace {

std::string OrDash(const std::string& text) {
  return text.empty() ? "-" : Escape(text);
}

std::string TimeInWords(const std::optional<absl::Time>& time) {
  if (!time.has_value()) return "-";
  return absl::FormatTime("%Y-%m-%d %H:%M:%S %Z", *time, absl::LocalTimeZone());
}

// The start, host, duration and result of a run that has ended.
std::vector<std::string> CellsOf(const JobRun& run) {
  return {TimeInWords(run.start), OrDash(run.host),
          run.duration.has_value() ? Words(*run.duration) : "-",
          run.exit_code == JobRun::kInterrupted ? "interrupted"
                                                : absl::StrCat(run.exit_code)};
}

std::vector<std::string> CellsOfCurrent(const JobView& job) {
  const JobRun& run = *job.status.current;
  return {TimeInWords(run.start), OrDash(run.host), Words(job.running_for),
          "-"};
}

std::vector<std::string> RowOf(const JobView& job) {
  const JobStatus& status = job.status;
  std::vector<std::string> row = {Escape(job.name), job.StateName(),
                                  OrDash(status.schedule), OrDash(status.zone),
                                  TimeInWords(status.next_tick)};
  if (job.overdue >= absl::Seconds(1)) {
    absl::StrAppend(&row.back(), " (", Words(job.overdue), " ago)");
  }
  const bool is_known =
      !status.token.IsNone() && job.state != JobView::State::kUnreported;
  std::vector<std::string> run = {is_known ? "never" : "-", "-", "-", "-"};
  if (status.current.has_value()) {
    run = CellsOfCurrent(job);
  } else if (status.last() != nullptr) {
    run = CellsOf(*status.last());
  }
  row.append_range(run);
  return row;
}

// The latest first.
std::string HistoryOf(const JobView& job) {
  Table table({"TICK", "ATTEMPT", "START", "HOST", "DURATION", "EXIT"});
  auto drop = job.status.drops.begin();
  const auto add_drops_from = [&](absl::Time tick) {
    for (; drop != job.status.drops.end() && drop->first >= tick; ++drop) {
      table.Add(
          {TimeInWords(drop->first), absl::StrCat(drop->attempt), "-", "-", "-",
           absl::StrCat("dropped ", drop->count, ": ", Escape(drop->reason))});
    }
  };
  const auto add = [&](const JobRun& run, std::vector<std::string> cells) {
    add_drops_from(run.tick);
    cells.insert(cells.begin(),
                 {run.is_triggered ? "triggered" : TimeInWords(run.tick),
                  absl::StrCat(run.attempt)});
    table.Add(std::move(cells));
  };
  const JobStatus& status = job.status;
  if (status.current.has_value()) add(*status.current, CellsOfCurrent(job));
  for (const JobRun& run : status.history) add(run, CellsOf(run));
  add_drops_from(absl::InfinitePast());
  std::string ends;
  for (const ForcedEnd& end : status.forced_ends)
    absl::StrAppend(&ends, end.ToString(), "\n");
  return absl::StrCat(table.ToString(), ends,
                      status.retry.has_value()
                          ? absl::StrCat("a retry is due at ",
                                         TimeInWords(status.retry->due), "\n")
                          : "");
}

ExitCode PrintJobs(const ClientOptions& options, const JobList& list) {
  if (options.json) {
    Json jobs = Json::array();
    for (const JobView& job : list.jobs) jobs.push_back(JobToJson(job));
    Json files = Json::array();
    for (const RefusedFile& file : list.refused_files) {
      Json body = Json::object();
      AddText(body, "runner_host", file.host);
      AddText(body, "file", file.path);
      files.push_back(std::move(body));
    }
    return Finish(WriteJson({{"outcome", "ok"},
                             {"jobs", std::move(jobs)},
                             {"more", list.more},
                             {"refused_files", std::move(files)}}));
  }
  Table table({"JOB", "STATE", "SCHEDULE", "ZONE", "NEXT TICK", "LAST START",
               "HOST", "DURATION", "EXIT"});
  std::string warnings;
  for (const JobView& job : list.jobs) {
    table.Add(RowOf(job));
    if (!job.status.conflict.has_value()) continue;
    absl::StrAppend(
        &warnings, "warning: ", Escape(job.name), " has a standby on ",
        Escape(job.status.conflict->host),
        " with another command; make them equal, or rename one of the jobs\n");
  }
  for (const RefusedFile& file : list.refused_files) {
    absl::StrAppend(&warnings, "warning: ", Escape(file.host), " has refused ",
                    Escape(file.path),
                    "; the log of its runner names the problem\n");
  }
  if (list.more) Complain("more jobs are not shown; list one by its name");
  return Finish(WriteOutput(table.ToString() + warnings));
}

// Why the order cannot be carried out; empty if it can.
std::string FindObstacle(const std::string& what, JobView::State state) {
  using enum JobView::State;
  if (state == kUnreported && what != "resume") {
    return "its runner cannot be controlled, because it lacks the right to the "
           "job's status; grant the right, or stop it";
  }
  if (what != "trigger") return "";
  if (state == kRetired) return "it is retired; resume it first";
  if (state != kNoRunner) return "";
  return "no process has its lock; start `cachalot cron`, or if one waits, see "
         "`cachalot status`";
}

// A runner that has just acquired the job's lock has not reported yet.
absl::StatusOr<JobList> ReadJobToOrder(LocalClient& client,
                                       const std::string& name,
                                       const WaitDeadline& deadline) {
  const WaitDeadline patience =
      WaitDeadline::After(std::min(absl::Seconds(2), deadline.left() / 2));
  while (true) {
    absl::StatusOr<JobList> list = ReadJobs(client, {.name = name}, deadline);
    if (!list.ok() || list->jobs.empty() ||
        list->jobs.front().state != JobView::State::kUnreported ||
        patience.has_passed()) {
      return list;
    }
    absl::SleepFor(absl::Milliseconds(100));
  }
}

// The time of the runners, who compare an order's date with their ticks.
absl::Time ReadScheduleTime(CommandSession& session, const std::string& key) {
  const Answer read = session.Ask(GetRequest{.key = key});
  const JobTime host = {.wall = absl::Now()};
  ScheduleClock clock;
  clock.Compare(host, host.fast, read.voter_clocks);
  return clock.Correct(host).wall;
}

Answer WriteOrder(const ClientOptions& options,
                  const JobsArguments& arguments) {
  const std::string key =
      absl::StrCat(kCronPrefix, arguments.name, kJobStatusSuffix);
  CommandSession session(options, HolderRole::kLibrary, DrawSecret());
  Answer grant = session.Ask(AcquireRequest{
      .key = key, .ttl = kJobStatusTtl, .wait = options.timeout});
  if (grant.outcome == Outcome::kTimedOut)
    grant.outcome = Outcome::kUnavailable;
  if (grant.outcome != Outcome::kOk) return grant;
  JobStatus status =
      JobStatus::Parse(grant.values.empty() ? "" : grant.values.front());
  const absl::Time now = ReadScheduleTime(session, key);
  if (arguments.what == "trigger") {
    status.triggered_at = now;
  } else if (arguments.what == "retire") {
    status.Retire(now);
  } else {
    status.Resume(now);
  }
  Answer written = session.Ask(
      SetValueRequest{key, grant.token, status.ToString(), /*stays=*/true});
  session.Ask(ReleaseRequest{key, grant.token});
  if (written.outcome == Outcome::kNotHeld)
    written.outcome = Outcome::kUnavailable;
  return written;
}

absl::string_view DescribeEffect(const std::string& what) {
  if (what == "trigger") {
    return " is triggered: it starts within a second, or after its current "
           "run\n";
  }
  return what == "retire" ? " is retired: no further run starts\n"
                          : " is resumed\n";
}

}  // namespace

ExitCode ManageJobs(const ClientOptions& options,
                    const JobsArguments& arguments) {
  const auto& [what, name, all, local] = arguments;
  const bool only_reads = what == "list" || what == "history";
  const std::string doing =
      name.empty() ? "cannot list the jobs"
                   : absl::StrCat("cannot ", only_reads ? "list" : what,
                                  " the job ", Escape(name));
  const auto refuse = [&](std::string why) {
    return Refuse(options, doing,
                  {.outcome = Outcome::kRefused, .text = std::move(why)});
  };
  const WaitDeadline deadline = WaitDeadline::After(options.timeout);
  const auto client = ConnectToAgent(options, deadline);
  if (!client.ok()) return Refuse(options, doing, NoAnswer(client.status()));
  absl::StatusOr<JobList> list =
      only_reads
          ? ReadJobs(**client, {.name = name, .is_local = local}, deadline)
          : ReadJobToOrder(**client, name, deadline);
  if (!list.ok()) return Refuse(options, doing, NoAnswer(list.status()));
  if (!name.empty() && list->jobs.empty()) {
    return refuse("there is no such job; see `cachalot jobs --all`");
  }
  if (what == "history" && !options.json)
    return Finish(WriteOutput(HistoryOf(list->jobs.front())));
  if (only_reads) {
    std::erase_if(list->jobs, [&arguments](const JobView& job) {
      return job.state == JobView::State::kRetired && !arguments.all &&
             arguments.name.empty();
    });
    return PrintJobs(options, *list);
  }
  std::string obstacle = FindObstacle(what, list->jobs.front().state);
  if (!obstacle.empty()) return refuse(std::move(obstacle));
  const Answer written = WriteOrder(options, arguments);
  if (written.outcome != Outcome::kOk) return Refuse(options, doing, written);
  if (!options.json) {
    return Finish(
        WriteOutput(absl::StrCat(Escape(name), DescribeEffect(what))));
  }
  Json body = {{"outcome", "ok"}};
  AddText(body, "name", name);
  return Finish(WriteJson(body));
}

}  // namespace cachalot::tools
