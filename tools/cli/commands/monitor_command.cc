#include "tools/cli/commands/monitor_command.h"

#include <signal.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/types/limits.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "io/os/escape.h"
#include "io/os/wait_deadline.h"
#include "io/telemetry/agent_status.h"
#include "tools/agent/json/json_writer.h"
#include "tools/agent/json/lock_json.h"
#include "tools/agent/json/status_json.h"
#include "tools/agent/json/upgrade_text.h"
#include "tools/agent/monitor/http_server.h"
#include "tools/agent/monitor/job_metrics.h"
#include "tools/agent/monitor/metrics.h"
#include "tools/agent/monitor/page/assets.h"
#include "tools/agent/monitor/process_use.h"
#include "tools/agent/monitor/stuck_locks.h"
#include "tools/base/interrupt.h"
#include "tools/base/output.h"
#include "tools/cli/client/job_list.h"
#include "tools/cli/client/overview.h"

namespace cachalot::tools {
namespace {

constexpr char kPages[] = "/metrics, /healthz, /readyz";

// An agent that takes longer is not well, and others wait to be answered.
constexpr absl::Duration AgentPatience() { return absl::Seconds(3); }

struct Findings {
  AgentStatus status;
  ProcessUse process;
};

// Errors: Unavailable or another, if the agent does not answer.
absl::StatusOr<Findings> AskAgent(const ClientOptions& options) {
  const WaitDeadline deadline =
      WaitDeadline::After(std::min(options.timeout, AgentPatience()));
  const absl::StatusOr<std::unique_ptr<LocalClient>> client =
      ConnectToAgent(options, deadline);
  if (!client.ok()) return client.status();
  absl::StatusOr<LocalReply> reply =
      (*client)->Call(StatusRequest(), deadline.left());
  if (!reply.ok()) return reply.status();
  if (!reply->status.has_value()) {
    return absl::UnavailableError("the agent's answer is empty");
  }
  return Findings{.status = *std::move(reply->status),
                  .process = ReadProcessUse((*client)->agent().process)};
}

// Asks the agent at most twice a second, however often it is asked itself.
class AgentWatch {
 public:
  explicit AgentWatch(const ClientOptions& options) : options_(options) {}

  const absl::StatusOr<Findings>& Look() {
    if (fresh_.has_passed()) {
      found_ = AskAgent(options_);
      fresh_ = WaitDeadline::After(absl::Milliseconds(500));
    }
    return found_;
  }

 private:
  const ClientOptions& options_;
  absl::StatusOr<Findings> found_;
  WaitDeadline fresh_ = WaitDeadline::After(absl::ZeroDuration());
};

// Reads the scheduled jobs at a bounded rate, and only while they are wanted.
class JobWatch {
 public:
  JobWatch(const ClientOptions& options, AgentWatch* agent)
      : options_(options), agent_(*agent) {}

  const absl::StatusOr<JobList>& Look() {
    if (fresh_.has_passed()) {
      const WaitDeadline patience = WaitDeadline::After(AgentPatience());
      jobs_ = Read(patience);
      // Thousands of jobs take at most a tenth of the time.
      const absl::Duration spent =
          jobs_.ok() ? AgentPatience() - patience.left() : absl::ZeroDuration();
      fresh_ = WaitDeadline::After(std::max(absl::Seconds(1), 10 * spent));
    }
    return jobs_;
  }

 private:
  absl::StatusOr<JobList> Read(const WaitDeadline& deadline) {
    const absl::StatusOr<Findings>& found = agent_.Look();
    if (!found.ok()) return found.status();
    const bool has_table = found->status.role != MemberRole::kMember;
    if (!has_table && !IsReady(found->status))
      return absl::UnavailableError("the agent is not ready");
    const auto client = ConnectToAgent(options_, deadline);
    if (!client.ok()) return client.status();
    return ReadJobs(**client, {.is_local = has_table}, deadline);
  }

  const ClientOptions& options_;
  AgentWatch& agent_;
  absl::StatusOr<JobList> jobs_;
  WaitDeadline fresh_ = WaitDeadline::After(absl::ZeroDuration());
};

// Reads the longest waits and holds at most once a second. An agent without a
// copy of the table has none, so that a large cluster does not load its leader.
class StuckWatch {
 public:
  StuckWatch(const ClientOptions& options, bool shows_keys)
      : options_(options), shows_keys_(shows_keys) {
    options_.timeout = std::min(options.timeout, AgentPatience());
  }

  bool shows_keys() const { return shows_keys_; }
  const std::string& Metrics() {
    if (fresh_.has_passed()) {
      metrics_ = FormatStuckLocks(
          {.waits = LongestWaits::From(List(ListOrder::kLongestWait)),
           .holds = List(ListOrder::kLongestHold).locks},
          shows_keys_);
      fresh_ = WaitDeadline::After(absl::Seconds(1));
    }
    return metrics_;
  }

 private:
  Answer List(ListOrder order) const {
    const ListLocksRequest list = {.limit = StuckLocks::kCountMax,
                                   .order = order};
    std::optional<LocalReply> reply =
        AskQuietly(options_, ClusterRequest{list, /*is_local=*/true});
    return reply.has_value() ? std::move(reply->answer) : Answer();
  }

  ClientOptions options_;
  const bool shows_keys_;
  std::string metrics_;
  WaitDeadline fresh_ = WaitDeadline::After(absl::ZeroDuration());
};

HttpAnswer Refuse(absl::string_view why) {
  return {.code = 503, .body = absl::StrCat(why, "\n")};
}

HttpAnswer ShowMetrics(const absl::StatusOr<Findings>& found, JobWatch& jobs,
                       StuckWatch& stuck) {
  HttpAnswer answer = {.type = "text/plain; version=0.0.4; charset=utf-8"};
  answer.body = absl::StrCat(
      "# HELP cachalot_up 1 if the agent answers.\n# TYPE cachalot_up gauge\n"
      "cachalot_up ",
      found.ok() ? 1 : 0, "\n",
      found.ok() ? FormatMetrics(found->status, found->process) : "");
  if (!found.ok()) return answer;
  answer.body += stuck.Metrics();
  answer.shows_keys = stuck.shows_keys();
  const absl::StatusOr<JobList>& list = jobs.Look();
  answer.body += FormatJobMetrics(list.ok() ? &list->jobs : nullptr,
                                  list.ok() && list->more);
  if (list.ok()) answer.body += FormatRefusedFiles(list->refused_files);
  return answer;
}

void WriteContended(JsonWriter& body, const ContendedLock& each) {
  WriteLock(body, each.lock);
  body.AddObject("longest", [&] { WriteWaiter(body, each.waiter); });
}

Json ToJson(const Overview& view, const std::string& key) {
  Json body = {{"problems", Json::array()}};
  for (const std::string& problem : view.problems) {
    body["problems"].push_back(Escape(problem));
  }
  if (!view.status.has_value()) return body;
  const AgentStatus& status = *view.status;
  AddText(body, "name", status.name);
  AddText(body, "cluster", status.cluster_name);
  AddText(body, "standing", StandingInWords(status));
  body["ready"] = IsReady(status);
  body["leader"] = status.leader.ToString();
  body["term"] = status.term.value();
  body["voters"] = status.survival.voters.size();
  body["voters_alive"] = status.survival.alive_count();
  body["deaths"] = status.survival.deaths;
  body["zones"] = ListToJson(status.survival.zones, WriteZone);
  body["upgrade"] =
      status.upgrade.pending.empty() ? "" : UpgradeInWords(status.upgrade);
  body["members"] = ListToJson(view.members, WriteMember);
  body["waits"] = ListToJson(view.waits.locks, WriteContended);
  body["more_waits"] = view.waits.more;
  body["locks"] = ListToJson(view.locks, WriteLock);
  body["more"] = view.has_more_locks;
  body["events"] = ListToJson(view.events, WriteEvent);
  if (view.story.has_value())
    body["story"] = ObjectToJson(WriteState, key, *view.story);
  return body;
}

void AddJobs(const JobList& list, const std::string& filter, Json& body) {
  constexpr size_t kShownMax = 50;
  std::vector<const JobView*> jobs = ChooseUrgent(list, filter, kShownMax + 1);
  body["more_jobs"] = jobs.size() > kShownMax;
  jobs.resize(std::min(jobs.size(), kShownMax));
  for (const JobView* const job : jobs) body["jobs"].push_back(JobToJson(*job));
  const std::vector<const JobView*> failing = ChooseFailing(list);
  body["failing_count"] = failing.size();
  for (const JobView* job : absl::MakeSpan(failing).subspan(0, kShownMax)) {
    body["failing"].push_back({{"name", Escape(job->name)},
                               {"problem", Escape(DescribeFailure(*job))}});
  }
  for (const std::string& problem : DescribeRefusedFiles(list))
    body["problems"].push_back(Escape(problem));
  body["now"] = absl::ToUnixMillis(absl::Now());
}

// The web page. However many look at it, the agent is asked a bounded number of
// times, and probes do not wait long.
class Page {
 public:
  Page(const ClientOptions& options, JobWatch* jobs)
      : reader_(options), jobs_(*jobs) {}

  // Nothing if `path` is no part of it.
  std::optional<HttpAnswer> Show(absl::string_view path) {
    if (path == "/") return {{200, "text/html; charset=utf-8", kOverviewHtml}};
    if (path == "/page.css") return {{200, "text/css", kOverviewCss}};
    if (path == "/page.js") return {{200, "text/javascript", kOverviewJs}};
    if (!absl::ConsumePrefix(&path, "/live/")) return std::nullopt;
    const std::vector<absl::string_view> parts = absl::StrSplit(path, '.');
    std::string prefix;
    std::string key;
    std::string job;
    if (parts.size() < 3 || parts.size() > 4 ||
        (parts.size() == 4 && !absl::WebSafeBase64Unescape(parts[2], &job)) ||
        !absl::WebSafeBase64Unescape(parts[0], &prefix) ||
        !absl::WebSafeBase64Unescape(parts[1], &key) ||
        std::max(prefix.size(), key.size()) > limits::kKeyBytesMax) {
      return std::nullopt;
    }
    return HttpAnswer{
        .feed = [this, prefix, key, job] { return Look(prefix, key, job); }};
  }

 private:
  static constexpr absl::Duration kPatience = absl::Milliseconds(500);

  // Empty if others have taken too long in this second.
  std::string Look(const std::string& prefix, const std::string& key,
                   const std::string& job_filter) {
    if (second_.has_passed()) {
      second_ = WaitDeadline::After(absl::Seconds(1));
      spent_ = absl::ZeroDuration();
    }
    if (spent_ > kPatience / 2) return "";
    const WaitDeadline deadline = WaitDeadline::After(kPatience);
    Json body = ToJson(reader_.Read(prefix, key, deadline), key);
    body["jobs"] = Json::array();
    body["failing"] = Json::array();
    if (body.contains("standing")) {
      const absl::StatusOr<JobList>& list = jobs_.Look();
      if (list.ok()) AddJobs(*list, job_filter, body);
    }
    spent_ += kPatience - deadline.left();
    return ToLine(body);
  }

  OverviewReader reader_;
  JobWatch& jobs_;
  WaitDeadline second_ = WaitDeadline::After(absl::ZeroDuration());
  absl::Duration spent_;
};

HttpAnswer Show(AgentWatch& agent, JobWatch& jobs, StuckWatch& stuck,
                absl::string_view path) {
  if (path == "/") return {.body = absl::StrCat(kPages, "\n")};
  if (path != "/metrics" && path != "/healthz" && path != "/readyz") {
    return {.code = 404,
            .body = absl::StrCat("not found; the available paths are ", kPages,
                                 "\n")};
  }
  const absl::StatusOr<Findings>& found = agent.Look();
  if (path == "/metrics") return ShowMetrics(found, jobs, stuck);
  if (!found.ok()) return Refuse(found.status().message());
  if (path == "/healthz") return {.body = "the agent answers\n"};
  const absl::string_view words = StandingInWords(found->status);
  if (!IsReady(found->status)) return Refuse(words);
  return {.body = absl::StrCat(words, "\n")};
}

}  // namespace

ExitCode Monitor(const ClientOptions& options,
                 const MonitorArguments& arguments) {
  signal(SIGPIPE, SIG_IGN);  // of those who ask and do not wait
  CatchInterrupts(HangUp::kInterruptsAtTerminal);
  AgentWatch agent(options);
  JobWatch jobs(options, &agent);
  StuckWatch stuck(options, /*shows_keys=*/arguments.has_page());
  Page page(options, &jobs);
  const absl::StatusOr<std::unique_ptr<HttpServer>> server =
      HttpServer::Create(arguments.http, [&](absl::string_view path) {
        auto part = arguments.has_page() ? page.Show(path) : std::nullopt;
        return part.has_value() ? *std::move(part)
                                : Show(agent, jobs, stuck, path);
      });
  if (!server.ok()) return Fail(kProgram, server.status());
  const absl::Status said = WriteOutput(
      absl::StrCat(kMonitorListens, (*server)->port(), ": ", kPages, "\n"));
  if (!said.ok()) return Fail(kProgram, said);
  (*server)->Run(InterruptFd());
  return ExitCode::kOk;
}

}  // namespace cachalot::tools
