// Where a member stands, gathered from its node and its driver.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "io/os/escape.h"
#include "io/service/lock_service.h"
#include "io/telemetry/split_text.h"
#include "io/telemetry/survival_text.h"

namespace cachalot {
namespace {

// Because it remembers one.
bool FoundsNoOther(const Node& node) {
  return node.memory().remembers_cluster();
}

// Of a node that may bootstrap a cluster with others; empty if none is missing.
std::string DescribeMissingFounders(const Node& node) {
  if (!node.identity().cluster.IsNone() || FoundsNoOther(node)) return "";
  std::vector<std::string> missing = node.options().founders;
  for (const MemberInfo& member : node.Members()) {
    if (member.state == MemberState::kAlive) std::erase(missing, member.name);
  }
  if (missing.empty()) return "";
  return absl::StrCat(
      "no cluster is bootstrapped until all founders have met; missing: ",
      Escape(absl::StrJoin(missing, ", ")));
}

}  // namespace

AgentStatus LockService::Status() const {
  const Node& node = driver_->node();
  const TransportStats& transport = driver_->transport_stats();
  AgentStatus status = {
      .id = node.id(),
      .name = name_,
      .address = address_,
      .cluster = node.identity().cluster,
      .cluster_name = node.options().cluster,
      .token_base = node.identity().token_base,
      .standing = standing_,
      .is_leaving = shutdown_.has_begun(),
      .term = node.consensus().term(),
      .leader = node.leader(),
      .commit = node.consensus().commit(),
      .applied = node.consensus().applied(),
      .memory = {.state_dir = state_dir_,
                 .cluster =
                     FoundsNoOther(node) ? node.memory().cluster : ClusterId(),
                 .has_left = node.memory().has_left,
                 .awaited_voters = node.identity().cluster.IsNone()
                                       ? node.FindLoss().missing
                                       : 0},
      .seeds = node.options().seeds,
      .session_ttl_max = node.FindSessionTtlMax(),
      .survival = node.FindSurvival(),
      .outage = node.FindOutage(),
      .locks = node.table().lock_count(),
      .elections_won = node.consensus().counters().elections_won,
      .snapshots_sent = node.consensus().counters().snapshots_sent,
      .snapshots_installed = node.consensus().counters().snapshots_installed,
      .undecodable = node.stats().undecodable,
      .other_version = node.stats().other_version,
      .other_cluster = node.stats().other_cluster,
      .other_name = node.stats().other_name,
      .misaddressed = node.stats().misaddressed,
      .impersonations = node.stats().impersonations,
      .unasked = node.stats().unasked,
      .streams_malformed = transport.streams_malformed,
      .without_key = transport.streams_unproven + transport.datagrams_unproven,
      .strangers_refused = node.stats().lists_in_datagrams +
                           node.stats().strangers + node.stats().implausible +
                           node.stats().misadvertised,
      .members_refused = node.membership().stats().implausible +
                         node.membership().stats().refused +
                         node.membership().stats().misplaced +
                         node.membership().stats().invented,
      .streams_closed = transport.streams_evicted + transport.streams_stalled +
                        transport.streams_greedy,
      .streams_refused = transport.streams_refused,
      .links_stuck = transport.links.stuck,
      .frames_received = transport.frames_received,
      .datagrams_received = transport.datagrams_received,
      .longest_turn = driver_->loop() == nullptr
                          ? absl::ZeroDuration()
                          : driver_->loop()->longest_turn(),
      .busiest_turn = driver_->loop() == nullptr
                          ? absl::ZeroDuration()
                          : driver_->loop()->busiest_turn(),
      .saves = driver_->save_times(),
      .limits = node.ListLimits(),
      .measures = driver_->measures(),
  };
  // Over as soon as there is a session.
  if (!standing_.has_session) {
    status.quarantine =
        std::max(absl::ZeroDuration(),
                 node.client().quarantine_end() - driver_->ReadClock().fast);
  }
  for (const auto& [cluster, contact] : node.other_clusters()) {
    status.problems.push_back(
        DescribeSplit({.ours = status.cluster,
                       .other = cluster,
                       .address = contact.address,
                       .merges = node.options().on_split == OnSplit::kMerge}));
  }
  if (std::string missing = DescribeMissingFounders(node); !missing.empty()) {
    status.problems.push_back(std::move(missing));
  }
  if (restore_ != nullptr) status.problems.push_back(ValueRestore::Describe());
  if (status.survival.lacking_log_count() > 0) {
    status.problems.push_back(DescribeDurability(status.survival));
  }
  status.problems.insert(status.problems.end(), seed_problems_.always.begin(),
                         seed_problems_.always.end());
  if (status.cluster.IsNone() && !seed_problems_.without_cluster.empty()) {
    status.problems.push_back(seed_problems_.without_cluster);
  }
  for (std::string& problem : driver_->Problems()) {
    status.problems.push_back(std::move(problem));
  }
  for (const MemberInfo& member : node.Members()) {
    if (member.id == status.id) status.role = member.role;
    if (member.state == MemberState::kAlive) ++status.members_alive;
  }
  return status;
}

}  // namespace cachalot
