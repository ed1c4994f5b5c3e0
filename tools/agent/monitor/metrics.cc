#include "tools/agent/monitor/metrics.h"

#include <array>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "engine/types/member.h"
#include "io/api/version.h"
#include "io/telemetry/order_text.h"
#include "tools/agent/monitor/dropped.h"
#include "tools/agent/monitor/metrics_text.h"

namespace cachalot::tools {
namespace {

void AddDropped(const AgentStatus& status, MetricsText& metrics) {
  metrics.Begin("cachalot_dropped_total",
                "Messages, member updates and streams that were dropped.",
                "counter");
  for (const Dropped& dropped : kDropped) {
    metrics.Add({{"reason", dropped.name}}, status.*dropped.counter);
  }
}

void AddLimits(const AgentStatus& status, MetricsText& metrics) {
  const auto add = [&](absl::string_view name, absl::string_view help,
                       uint64_t LimitUse::*field) {
    metrics.Begin(name, help, "gauge");
    for (const LimitUse& limit : status.limits) {
      metrics.Add({{"limit", limit.name}}, limit.*field);
    }
  };
  add("cachalot_limit_used", "Current usage of a limit.", &LimitUse::used);
  add("cachalot_limit_max", "The usage at which requests are refused.",
      &LimitUse::max);
}

void AddAwaitedOrder(const OrderStatus& awaited, MetricsText& metrics) {
  metrics.Begin("cachalot_awaited_order",
                "1 if this member waits for an operator to run this command.",
                "gauge");
  for (const OrderName& order : kOrderNames) {
    // Without a space, at which simple scripts split a sample from its value.
    const std::string command(absl::StripPrefix(order.command, "cachalot "));
    metrics.Add({{"order", order.name}, {"command", command}},
                awaited.kind == order.name);
  }
}

void AddZones(const Survival& survival, MetricsText& metrics) {
  if (survival.zones.empty()) return;
  const auto add = [&](absl::string_view name, absl::string_view help,
                       auto Survival::Zone::*field) {
    metrics.Begin(name, help, "gauge");
    for (const Survival::Zone& zone : survival.zones) {
      metrics.Add({{"failure_zone", zone.name}}, zone.*field);
    }
  };
  add("cachalot_zone_voters", "Voters in a zone.", &Survival::Zone::voters);
  add("cachalot_zone_loss_tolerated",
      "1 if a quorum remains when the whole zone fails.",
      &Survival::Zone::is_loss_tolerated);
}

void AddHistogram(absl::string_view name, absl::string_view help,
                  const DurationCounts& durations, MetricsText& metrics) {
  metrics.Begin(name, help, "histogram");
  const int64_t count = absl::c_accumulate(durations.counts, int64_t{0});
  metrics.Add({}, count, "_count");
  metrics.Add({}, static_cast<double>(durations.sum_microseconds) / 1e6,
              "_sum");
  const auto& ends = DurationCounts::kMicroseconds;
  int64_t below = 0;
  for (size_t i = 0; i < ends.size(); ++i) {
    below += durations.counts[i];
    metrics.Add(
        {{"le", MetricsText::Format(static_cast<double>(ends[i]) / 1e6)}},
        below, "_bucket");
  }
  metrics.Add({{"le", "+Inf"}}, count, "_bucket");
}

template <size_t kCount>
void AddByReason(absl::string_view name, absl::string_view help,
                 const std::array<int64_t, kCount>& counts,
                 const char* const (&reasons)[kCount], MetricsText& metrics) {
  metrics.Begin(name, help, "counter");
  for (size_t i = 0; i < kCount; ++i) {
    metrics.Add({{"reason", reasons[i]}}, counts[i]);
  }
}

void AddMeasures(const Measures& measures, MetricsText& metrics) {
  AddHistogram("cachalot_grant_duration_seconds",
               "Time from a lock request to its grant.", measures.grants,
               metrics);
  AddHistogram(
      "cachalot_commit_duration_seconds",
      "Time from the proposal of an entry to its commit, at the leader.",
      measures.commits, metrics);
  AddHistogram("cachalot_session_slack_seconds",
               "Time left on this member's session when it was renewed.",
               measures.slack, metrics);
  AddByReason("cachalot_elections_started_total",
              "Elections that this member has started.", measures.elections,
              {"no_leader", "founding", "handover"}, metrics);
  AddByReason(
      "cachalot_leaderships_lost_total",
      "Times that this member has lost the leadership.",
      measures.leaderships_lost,
      {"no_quorum", "higher_term", "no_voter", "handed_over", "disk_hangs"},
      metrics);
  metrics.Counter("cachalot_suspicions_total",
                  "Times that another member was suspected of having failed.",
                  measures.suspicions);
  metrics.Counter("cachalot_stalls_total",
                  "Times that this member's thread missed a deadline.",
                  measures.stalls);
  metrics.Counter(
      "cachalot_locks_lost_total",
      "Locks of this member's clients that expired or were revoked.",
      measures.locks_lost);
  metrics.Counter("cachalot_revocations_total",
                  "Revocations that this member's clients have ordered.",
                  measures.revocations);
  metrics.Counter("cachalot_denied_total",
                  "Requests denied by the access rules.", measures.denied);
  metrics.Counter("cachalot_clients_refused_total",
                  "Connections from remote clients that were refused.",
                  measures.clients_refused);
  metrics.Gauge(
      "cachalot_waiting_requests",
      "Requests of this member's clients that are waiting for a lock.",
      measures.waiting);
  metrics.Gauge("cachalot_clients", "Open client connections.",
                measures.clients);
  metrics.Gauge("cachalot_clock_drift_ratio",
                "Relative rate by which this member's clock runs faster than "
                "the leader's.",
                static_cast<double>(measures.clock_drift_ppm) / 1e6);
  if (measures.certificate_end == 0) return;
  metrics.Gauge("cachalot_certificate_end_time_seconds",
                "Unix time at which this member's certificate or its "
                "authority's expires.",
                measures.certificate_end);
  metrics.Gauge("cachalot_certificate_warning_time_seconds",
                "Unix time from which this member reports that expiry as a "
                "problem.",
                measures.certificate_warning);
}

void AddProcess(const ProcessUse& process, MetricsText& metrics) {
  if (process.cpu_seconds.has_value()) {
    metrics.Counter("process_cpu_seconds_total",
                    "CPU time used by the member's process.",
                    *process.cpu_seconds);
  }
  const auto add = [&metrics](absl::string_view name, absl::string_view help,
                              const auto& value) {
    if (value.has_value()) metrics.Gauge(name, help, *value);
  };
  add("process_start_time_seconds",
      "Unix time at which the member's process started.", process.started_at);
  add("process_resident_memory_bytes",
      "Resident memory of the member's process.", process.resident_bytes);
  add("process_open_fds", "Open file descriptors.", process.open_files);
  add("process_max_fds", "Maximum number of open file descriptors.",
      process.open_files_max);
}

}  // namespace

std::string FormatMetrics(const AgentStatus& status,
                          const ProcessUse& process) {
  MetricsText metrics;
  metrics.Begin("cachalot_info", "The identity of this member, in labels.",
                "gauge");
  metrics.Add(
      {{"name", status.name},
       {"cluster", status.cluster_name},
       {"cluster_id", status.cluster.IsNone() ? "" : status.cluster.ToString()},
       {"version", std::string(LibraryVersion())},
       {"wire_version", absl::StrCat(WireVersion())}},
      1);
  const Standing& standing = status.standing;
  metrics.Gauge("cachalot_ready",
                "1 if locks can be acquired through this member.",
                IsReady(status));
  metrics.Gauge("cachalot_has_leader", "1 if this member knows a leader.",
                standing.has_leader);
  metrics.Gauge("cachalot_is_leader", "1 if this member is the leader.",
                status.role == MemberRole::kLeader);
  metrics.Gauge(
      "cachalot_is_voter", "1 if this member is a voter or the leader.",
      status.role == MemberRole::kLeader || status.role == MemberRole::kVoter);
  metrics.Gauge("cachalot_term", "The current Raft term.", status.term.value());
  metrics.Gauge("cachalot_members_alive",
                "Members that are considered alive, including this one.",
                status.members_alive);
  metrics.Gauge("cachalot_voters", "Voters known to this member.",
                status.survival.voters.size());
  metrics.Gauge("cachalot_voters_alive", "Voters that are considered alive.",
                status.survival.alive_count());
  metrics.Gauge("cachalot_voters_without_log",
                "Voters without a data directory, if other members have one.",
                status.survival.lacking_log_count());
  metrics.Gauge("cachalot_deaths_survived",
                "Number of voter failures the cluster can tolerate.",
                status.survival.deaths);
  AddZones(status.survival, metrics);
  metrics.Gauge("cachalot_round_trip_seconds",
                "Round trip from this voter to a quorum; 0 if unknown.",
                status.round_trip);
  metrics.Gauge("cachalot_election_timeout_seconds",
                "The election timeout in force.", status.election_timeout);
  metrics.Gauge(
      "cachalot_unanswered_seconds",
      "Time for which the cluster has answered no request, if unusually long.",
      status.stalled);
  metrics.Gauge("cachalot_leaderless_seconds",
                "Time for which this member has known no leader.",
                status.outage.leaderless);
  metrics.Gauge("cachalot_quarantine_seconds",
                "Least time until a new cluster starts to grant locks.",
                status.quarantine);
  metrics.Gauge(
      "cachalot_orphaned_value_files",
      "Files with stored values that no running cluster is known to have.",
      status.orphaned_values.size());
  metrics.Gauge("cachalot_other_clusters",
                "Other clusters of this name that this member has met.",
                size_t{status.other_clusters});
  metrics.Gauge(
      "cachalot_duplicate_members",
      "Processes that conflict with this member over a copied identity.",
      size_t{status.duplicates});
  AddAwaitedOrder(status.awaited_order, metrics);
  metrics.Gauge("cachalot_upgrade_pending_features",
                "Features that wait until an upgrade is finalized.",
                status.upgrade.pending.size());
  metrics.Gauge("cachalot_upgrade_finalizes_in_seconds",
                "Time until an upgrade is finalized automatically, or -1.",
                status.upgrade.state == UpgradeStatus::State::kPending
                    ? status.upgrade.finalizes_in
                    : absl::Seconds(-1));
  metrics.Gauge("cachalot_problems",
                "Number of problems that `cachalot status` reports.",
                status.problems.size());
  metrics.Gauge("cachalot_locks", "Locks in this member's copy of the table.",
                status.locks);
  metrics.Counter("cachalot_log_committed_total",
                  "Index of the last log entry known to be committed.",
                  status.commit.value());
  metrics.Counter("cachalot_log_applied_total",
                  "Index of the last log entry applied.",
                  status.applied.value());
  metrics.Counter("cachalot_elections_won_total",
                  "Elections that this member has won.", status.elections_won);
  metrics.Counter("cachalot_snapshots_sent_total",
                  "Snapshots sent to other members.", status.snapshots_sent);
  metrics.Counter("cachalot_snapshots_installed_total",
                  "Snapshots received and installed.",
                  status.snapshots_installed);
  metrics.Counter("cachalot_frames_received_total",
                  "Messages received on streams.", status.frames_received);
  metrics.Counter("cachalot_datagrams_received_total",
                  "Messages received in datagrams.", status.datagrams_received);
  metrics.Gauge("cachalot_longest_turn_seconds",
                "Longest time between two polls of the event loop.",
                status.longest_turn);
  metrics.Gauge("cachalot_busiest_turn_seconds",
                "Most CPU time used between two polls of the event loop.",
                status.busiest_turn);
  metrics.Counter("cachalot_saves_total", "Completed writes to disk.",
                  status.saves.saves);
  metrics.Counter("cachalot_saving_seconds_total",
                  "Total time spent on writes to disk.", status.saves.total);
  metrics.Gauge("cachalot_longest_save_seconds",
                "Duration of the longest write to disk.", status.saves.longest);
  AddMeasures(status.measures, metrics);
  AddLimits(status, metrics);
  AddDropped(status, metrics);
  AddProcess(process, metrics);
  return metrics.text();
}

}  // namespace cachalot::tools
