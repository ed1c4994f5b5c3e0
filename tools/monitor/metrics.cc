#include "tools/monitor/metrics.h"

#include <array>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/member.h"
#include "io/escape.h"
#include "io/version.h"
#include "tools/monitor/dropped.h"

namespace cachalot::tools {
namespace {

class Text {
 public:
  void Gauge(absl::string_view name, absl::string_view help, double value) {
    Begin(name, help, "gauge");
    Add(name, "", value);
  }
  void Counter(absl::string_view name, absl::string_view help, double value) {
    Begin(name, help, "counter");
    Add(name, "", value);
  }

  // A metric, and then its values, each with its labels.
  void Begin(absl::string_view name, absl::string_view help,
             absl::string_view type) {
    absl::StrAppend(&text_, "# HELP ", name, " ", help, "\n# TYPE ", name, " ",
                    type, "\n");
  }
  void Add(absl::string_view name, absl::string_view labels, double value) {
    absl::StrAppend(&text_, name, labels.empty() ? "" : "{", labels,
                    labels.empty() ? "" : "}", " ");
    // As many digits as a double has, or counters would seem to fall.
    absl::StrAppendFormat(&text_, "%.15g\n", value);
  }

  std::string Take() { return std::move(text_); }

 private:
  std::string text_;
};

std::string Label(absl::string_view name, absl::string_view value) {
  // Names are any bytes; a label must be UTF-8.
  return absl::StrCat(
      name, "=\"",
      absl::StrReplaceAll(Escape(value), {{"\\", "\\\\"}, {"\"", "\\\""}}),
      "\"");
}

void AddDropped(const AgentStatus& status, Text& text) {
  constexpr absl::string_view kName = "cachalot_dropped_total";
  text.Begin(kName, "Messages, facts and streams that were not taken in.",
             "counter");
  for (const Dropped& dropped : kDropped) {
    text.Add(kName, Label("reason", dropped.name),
             static_cast<double>(status.*dropped.counter));
  }
}

void AddLimits(const AgentStatus& status, Text& text) {
  const auto add = [&](absl::string_view name, absl::string_view help,
                       uint64_t LimitUse::*field) {
    text.Begin(name, help, "gauge");
    for (const LimitUse& limit : status.limits) {
      text.Add(name, Label("limit", limit.name),
               static_cast<double>(limit.*field));
    }
  };
  add("cachalot_limit_used", "How much of a limit is used.", &LimitUse::used);
  add("cachalot_limit_max", "From where on requests are refused.",
      &LimitUse::max);
}

void AddHistogram(const std::string& name, absl::string_view help,
                  const DurationCounts& durations, Text& text) {
  text.Begin(name, help, "histogram");
  const auto& ends = DurationCounts::kMicroseconds;
  double count = 0;
  for (size_t i = 0; i <= ends.size(); ++i) {
    count += static_cast<double>(durations.counts[i]);
    const std::string end =
        i == ends.size() ? "+Inf"
                         : absl::StrCat(static_cast<double>(ends[i]) / 1e6);
    text.Add(name + "_bucket", Label("le", end), count);
  }
  text.Add(name + "_sum", "",
           static_cast<double>(durations.sum_microseconds) / 1e6);
  text.Add(name + "_count", "", count);
}

template <size_t kCount>
void AddByReason(absl::string_view name, absl::string_view help,
                 const std::array<int64_t, kCount>& counts,
                 const char* const (&reasons)[kCount], Text& text) {
  text.Begin(name, help, "counter");
  for (size_t i = 0; i < kCount; ++i) {
    text.Add(name, Label("reason", reasons[i]), static_cast<double>(counts[i]));
  }
}

void AddMeasures(const Measures& measures, Text& text) {
  AddHistogram("cachalot_grant_duration_seconds",
               "From a request for a lock to its grant.", measures.grants,
               text);
  AddHistogram("cachalot_commit_duration_seconds",
               "From the proposal of an entry to its commit, at the leader.",
               measures.commits, text);
  AddHistogram("cachalot_session_slack_seconds",
               "What was left of its session when that was renewed.",
               measures.slack, text);
  AddByReason("cachalot_elections_started_total", "It has asked for votes.",
              measures.elections, {"no_leader", "founding", "handover"}, text);
  AddByReason(
      "cachalot_leaderships_lost_total", "It has ceased to lead.",
      measures.leaderships_lost,
      {"no_quorum", "higher_term", "no_voter", "handed_over", "disk_hangs"},
      text);
  text.Counter("cachalot_suspicions_total", "Another member was suspected.",
               static_cast<double>(measures.suspicions));
  text.Counter("cachalot_stalls_total", "Its thread was late for a deadline.",
               static_cast<double>(measures.stalls));
  text.Counter("cachalot_locks_lost_total",
               "Locks of its callers that ended without a release.",
               static_cast<double>(measures.locks_lost));
  text.Counter("cachalot_denied_total", "Requests that no access rule allows.",
               static_cast<double>(measures.denied));
  text.Counter("cachalot_clients_refused_total",
               "Clients from other machines that were sent away.",
               static_cast<double>(measures.clients_refused));
  text.Gauge("cachalot_waiting_requests", "Its callers that wait for a lock.",
             static_cast<double>(measures.waiting));
  text.Gauge("cachalot_clients", "Connections of programs.",
             static_cast<double>(measures.clients));
  text.Gauge("cachalot_clock_drift_ratio",
             "By which part its clock runs faster than the leader's.",
             static_cast<double>(measures.clock_drift_ppm) / 1e6);
  if (measures.certificate_end == 0) return;
  text.Gauge("cachalot_certificate_end_time_seconds",
             "When its certificate or its authority's expires, since 1970.",
             static_cast<double>(measures.certificate_end));
}

void AddProcess(const ProcessUse& process, Text& text) {
  if (process.cpu_seconds.has_value()) {
    text.Counter("process_cpu_seconds_total", "Processor time of the member.",
                 *process.cpu_seconds);
  }
  if (process.started_at.has_value()) {
    text.Gauge("process_start_time_seconds",
               "When the member's process started, since 1970.",
               *process.started_at);
  }
  const auto add = [&text](absl::string_view name, absl::string_view help,
                           std::optional<uint64_t> value) {
    if (value.has_value()) text.Gauge(name, help, static_cast<double>(*value));
  };
  add("process_resident_memory_bytes", "Memory of the member.",
      process.resident_bytes);
  add("process_open_fds", "Its open descriptors.", process.open_files);
  add("process_max_fds", "Its limit of open descriptors.",
      process.open_files_max);
}

}  // namespace

std::string FormatMetrics(const AgentStatus& status,
                          const ProcessUse& process) {
  Text text;
  text.Begin("cachalot_info", "Who this member is.", "gauge");
  text.Add("cachalot_info",
           absl::StrCat(
               Label("name", status.name), ",",
               Label("cluster", status.cluster_name), ",",
               Label("cluster_id",
                     status.cluster.IsNone() ? "" : status.cluster.ToString()),
               ",", Label("version", LibraryVersion()), ",",
               Label("wire_version", absl::StrCat(WireVersion()))),
           1);
  const Standing& standing = status.standing;
  text.Gauge("cachalot_ready", "1 if locks can be taken through this member.",
             IsReady(status));
  text.Gauge("cachalot_has_leader", "1 if it knows a leader.",
             standing.has_leader);
  text.Gauge("cachalot_is_leader", "1 if it leads.",
             status.role == MemberRole::kLeader);
  text.Gauge(
      "cachalot_is_voter", "1 if it votes, or leads.",
      status.role == MemberRole::kLeader || status.role == MemberRole::kVoter);
  text.Gauge("cachalot_term", "The term: rises with each election.",
             static_cast<double>(status.term.value()));
  text.Gauge("cachalot_members_alive", "Members that seem alive, this one too.",
             static_cast<double>(status.members_alive));
  text.Gauge("cachalot_voters", "Voters, as this member knows them.",
             static_cast<double>(status.survival.voters.size()));
  text.Gauge("cachalot_voters_alive", "Voters that seem alive.",
             static_cast<double>(status.survival.alive_count()));
  text.Gauge("cachalot_deaths_survived",
             "Any so many voters may die at once, and the cluster goes on.",
             static_cast<double>(status.survival.deaths));
  text.Gauge("cachalot_leaderless_seconds",
             "For how long this member has known no leader.",
             absl::ToDoubleSeconds(status.outage.leaderless));
  text.Gauge("cachalot_quarantine_seconds",
             "For so long a new cluster grants no lock yet.",
             absl::ToDoubleSeconds(status.quarantine));
  text.Gauge("cachalot_problems",
             "What `cachalot status` finds wrong with addresses and names.",
             static_cast<double>(status.problems.size()));
  text.Gauge("cachalot_locks", "Locks in this member's copy of the table.",
             static_cast<double>(status.locks));
  text.Counter("cachalot_log_committed_total",
               "The last log entry that it knows to be committed.",
               static_cast<double>(status.commit.value()));
  text.Counter("cachalot_log_applied_total",
               "The last one that it has applied.",
               static_cast<double>(status.applied.value()));
  text.Counter("cachalot_elections_won_total", "Elections that it has won.",
               static_cast<double>(status.elections_won));
  text.Counter("cachalot_snapshots_sent_total", "Snapshots that it has sent.",
               static_cast<double>(status.snapshots_sent));
  text.Counter("cachalot_snapshots_installed_total",
               "Snapshots that it was sent.",
               static_cast<double>(status.snapshots_installed));
  text.Counter("cachalot_frames_received_total", "Messages on streams.",
               static_cast<double>(status.frames_received));
  text.Counter("cachalot_datagrams_received_total", "Messages in datagrams.",
               static_cast<double>(status.datagrams_received));
  text.Gauge("cachalot_longest_turn_seconds",
             "The longest that its thread was away from its sockets.",
             absl::ToDoubleSeconds(status.longest_turn));
  text.Gauge("cachalot_busiest_turn_seconds",
             "The most CPU time that its thread took between two looks at its "
             "sockets.",
             absl::ToDoubleSeconds(status.busiest_turn));
  text.Counter("cachalot_saves_total", "Writes to its disk that are done.",
               static_cast<double>(status.saves.saves));
  text.Counter("cachalot_saving_seconds_total", "The time that they took.",
               absl::ToDoubleSeconds(status.saves.total));
  text.Gauge("cachalot_longest_save_seconds", "The longest of them.",
             absl::ToDoubleSeconds(status.saves.longest));
  AddMeasures(status.measures, text);
  AddLimits(status, text);
  AddDropped(status, text);
  AddProcess(process, text);
  return text.Take();
}

}  // namespace cachalot::tools
