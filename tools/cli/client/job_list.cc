#include "tools/cli/client/job_list.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "engine/types/backup.h"
#include "io/service/status_codes.h"
#include "tools/base/words.h"

namespace cachalot::tools {
namespace {

constexpr size_t kStatusReadsAtOnce = 128;

// What the list of locks shows of one job.
struct ListedJob {
  LockInfo lock;
  bool has_status = false;
  JobStatus status;
};
using ListedJobs = std::map<std::string, ListedJob>;

absl::Status StatusOf(const absl::StatusOr<LocalReply>& reply) {
  if (!reply.ok()) return reply.status();
  // The caller adds the name of the outcome.
  return {ToStatus(reply->answer).code(), reply->answer.text};
}

// A job has a recorded tick or a status. Returns whether there are more.
absl::StatusOr<bool> ListJobs(LocalClient& client, const JobQuery& query,
                              const WaitDeadline& deadline, ListedJobs& jobs) {
  ListLocksRequest request = {.prefix = kCronPrefix};
  while (true) {
    const absl::StatusOr<LocalReply> page =
        client.Call(ClusterRequest{request, query.is_local}, deadline.left());
    if (absl::Status status = StatusOf(page); !status.ok()) return status;
    for (const LockInfo& lock : page->answer.locks) {
      request.after = lock.key;
      absl::string_view name = absl::StripPrefix(lock.key, kCronPrefix);
      const bool is_status = absl::ConsumeSuffix(&name, kJobStatusSuffix);

      if (jobs.size() > JobList::kJobsMax) return true;
      ListedJob& job = jobs[std::string{name}];
      if (is_status) {
        job.has_status = lock.has_value;
      } else {
        job.lock = lock;
      }
    }
    if (!page->answer.more) return false;
  }
}

// Needs only the right to the job's own keys. Returns false: there are no more.
absl::StatusOr<bool> FindJob(LocalClient& client, const JobQuery& query,
                             const WaitDeadline& deadline, ListedJobs& jobs) {
  const absl::StatusOr<LocalReply> reply =
      client.Call(ClusterRequest{GetRequest{.key = kCronPrefix + query.name},
                                 query.is_local},
                  deadline.left());
  if (absl::Status status = StatusOf(reply); !status.ok()) return status;
  ListedJob& job = jobs[query.name];
  if (!reply->answer.locks.empty()) job.lock = reply->answer.locks.front();
  job.has_status = true;  // perhaps
  return false;
}

absl::Status ReadStatuses(LocalClient& client, bool is_local,
                          const WaitDeadline& deadline, ListedJobs& jobs) {
  std::map<uint64_t, ListedJob*> open;
  auto next = jobs.begin();
  while (true) {
    for (; next != jobs.end() && open.size() < kStatusReadsAtOnce; ++next) {
      if (!next->second.has_status) continue;
      const uint64_t id = client.Send(ClusterRequest{
          GetRequest{
              .key = absl::StrCat(kCronPrefix, next->first, kJobStatusSuffix)},
          is_local});
      open[id] = &next->second;
    }
    if (open.empty()) return absl::OkStatus();
    absl::Status status = client.Flush(deadline.left());
    if (!status.ok()) return status;
    const absl::StatusOr<LocalReply> reply = client.Receive(deadline.left());
    if (status = StatusOf(reply); !status.ok()) return status;
    const auto job = open.extract(reply->id);
    if (job.empty() || reply->answer.values.empty()) continue;
    job.mapped()->status = JobStatus::Parse(reply->answer.values.front());
  }
}

Json TimeToJson(const std::optional<absl::Time>& time) {
  if (!time.has_value()) return nullptr;
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", *time, absl::UTCTimeZone());
}

Json RunToJson(const JobRun* run, bool has_ended) {
  if (run == nullptr) return nullptr;
  Json body = Json::object();
  AddText(body, "host", run->host);
  body["tick"] = TimeToJson(run->tick);
  body["start"] = TimeToJson(run->start);
  body["triggered"] = run->is_triggered;
  body["attempt"] = run->attempt;
  if (!has_ended) return body;
  const bool is_interrupted = run->exit_code == JobRun::kInterrupted;
  body["duration_ms"] = run->duration.has_value()
                            ? Json(absl::ToInt64Milliseconds(*run->duration))
                            : Json();
  body["exit_code"] = is_interrupted ? Json() : Json(run->exit_code);
  body["interrupted"] = is_interrupted;
  return body;
}

Json ForcedEndToJson(const ForcedEnd& end) {
  Json body = Json::object();
  body["tick"] = TimeToJson(end.tick);
  body["attempt"] = end.attempt;
  AddText(body, "cause", end.cause);
  body["leftovers"] = end.is_of_leftovers;
  body["killed"] = end.has_killed;
  return body;
}

Json DropToJson(const JobDrop& drop) {
  Json body = Json::object();
  body["first_tick"] = TimeToJson(drop.first);
  body["last_tick"] = TimeToJson(drop.last);
  body["count"] = drop.count;
  body["attempt"] = drop.attempt;
  AddText(body, "reason", drop.reason);
  return body;
}

}  // namespace

absl::StatusOr<JobList> ReadJobs(LocalClient& client, const JobQuery& query,
                                 const WaitDeadline& deadline) {
  ListedJobs listed;
  const absl::StatusOr<bool> more = (query.name.empty() ? ListJobs : FindJob)(
      client, query, deadline, listed);
  if (!more.ok()) return more.status();
  const absl::Status read =
      ReadStatuses(client, query.is_local, deadline, listed);
  if (!read.ok()) return read;
  JobList list = {.more = *more};
  const absl::Time now = absl::Now();
  for (auto& [name, job] : listed) {
    const std::optional<RefusedFile> file = RefusedFile::FromKey(job.lock.key);
    if (file.has_value() && !job.lock.token.IsNone() && !job.lock.has_value)
      list.refused_files.push_back(*file);
    if (job.status == JobStatus() && !job.lock.has_value) continue;
    if (list.jobs.size() == JobList::kJobsMax) break;
    list.jobs.push_back(
        JobView::Of(name, job.lock, std::move(job.status), now));
  }
  return list;
}

std::vector<const JobView*> ChooseUrgent(const JobList& list,
                                         absl::string_view filter,
                                         size_t count) {
  std::vector<const JobView*> jobs;
  for (const JobView& job : list.jobs) {
    if (job.state != JobView::State::kRetired &&
        absl::StrContains(job.name, filter))
      jobs.push_back(&job);
  }
  absl::c_stable_partition(
      jobs, [](const JobView* job) { return !DescribeFailure(*job).empty(); });
  jobs.resize(std::min(jobs.size(), count));
  return jobs;
}

std::vector<const JobView*> ChooseFailing(const JobList& list) {
  std::vector<const JobView*> jobs;
  for (const JobView& job : list.jobs) {
    if (job.state != JobView::State::kRetired && !DescribeFailure(job).empty())
      jobs.push_back(&job);
  }
  return jobs;
}

std::string DescribeFailure(const JobView& job) {
  if (job.overrun > absl::ZeroDuration()) {
    return absl::StrCat("its run has taken ", Words(job.overrun),
                        " longer than expected");
  }
  if (job.overdue >= absl::Minutes(1))
    return absl::StrCat("a tick is ", Words(job.overdue), " overdue");
  if (!job.has_failed()) return "";
  const JobRun& last = *job.status.last();
  return absl::StrCat("its last run ",
                      last.exit_code != JobRun::kInterrupted
                          ? absl::StrCat("exited with ", last.exit_code)
                          : "was interrupted",
                      " on ", last.host);
}

std::vector<std::string> DescribeRefusedFiles(const JobList& list) {
  std::vector<std::string> problems;
  problems.reserve(list.refused_files.size());
  for (const RefusedFile& file : list.refused_files) {
    problems.push_back(absl::StrCat(file.host, " has refused the crontab ",
                                    file.path, "; its log says why"));
  }
  return problems;
}

Json JobToJson(const JobView& job) {
  const JobStatus& status = job.status;
  Json body = Json::object();
  AddText(body, "name", job.name);
  body["state"] = job.StateName();
  AddText(body, "schedule", status.schedule);
  AddText(body, "time_zone", status.zone);
  AddText(body, "runner_host", status.host);
  body["next_tick"] = TimeToJson(status.next_tick);
  body["overdue_ms"] = absl::ToInt64Milliseconds(job.overdue);
  body["current_run"] =
      RunToJson(status.current.has_value() ? &*status.current : nullptr,
                /*has_ended=*/false);
  body["overrun_ms"] = absl::ToInt64Milliseconds(job.overrun);
  body["last_run"] = RunToJson(status.last(), /*has_ended=*/true);
  Json& history = body["history"] = Json::array();
  for (const JobRun& run : status.history)
    history.push_back(RunToJson(&run, /*has_ended=*/true));
  body["next_retry"] =
      status.retry.has_value() ? TimeToJson(status.retry->due) : Json();
  body["last_success"] = TimeToJson(status.last_success);
  body["runs"] = status.runs;
  body["failures"] = status.failures;
  body["dropped"] = status.dropped;
  Json& drops = body["drops"] = Json::array();
  for (const JobDrop& drop : status.drops) drops.push_back(DropToJson(drop));
  Json& ends = body["forced_ends"] = Json::array();
  for (const ForcedEnd& end : status.forced_ends)
    ends.push_back(ForcedEndToJson(end));
  AddText(body, "conflicting_host",
          status.conflict.has_value() ? status.conflict->host : "");
  body["triggered_at"] = TimeToJson(status.triggered_at);
  body["retired_at"] = TimeToJson(status.retired_at);
  return body;
}

}  // namespace cachalot::tools
