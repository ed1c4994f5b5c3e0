#include "io/driver/node_driver.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "engine/base/version.h"
#include "io/driver/blank_voters.h"
#include "io/driver/dissolution_plan.h"
#include "io/driver/first_start.h"
#include "io/telemetry/diagnosis_text.h"
#include "io/telemetry/order_text.h"
#include "io/telemetry/survival_text.h"

namespace cachalot {
namespace {

// Empty unless an earlier process has left a declaration of loss unfinished.
std::string DescribeUnfinishedRecovery(const Node& node) {
  const std::optional<Memory>& found = node.options().memory;
  if (!found.has_value() || found->FindPast(found->cluster) == nullptr)
    return "";
  if (node.identity().cluster == found->cluster) {
    return "the recovery that was ordered here has not happened, because the "
           "old cluster has resumed first; a restart of this member ends this "
           "report";
  }
  const bool is_waiting = node.memory().cluster == found->cluster &&
                          !found->votes.ids.empty() &&
                          node.identity().cluster.IsNone();
  return is_waiting ? "a restart has interrupted the recovery at this member; "
                      "run `cachalot recover --yes` again"
                    : "";
}

// Why this member may give its cluster up.
std::string DescribeLoss(const Node& node, const VoterNames& names) {
  const Outage outage = names.Complete(node.FindOutage());
  if (outage.kind == Outage::Kind::kMajorityLost) {
    return absl::StrCat(
        "The quorum is lost. Missing voters (", outage.missing.size(), " of ",
        outage.voters, "): ", DescribeMissingVoters(outage), ".",
        outage.hears_nobody ? " This member hears no other member of its "
                              "cluster: check its network first."
                            : "",
        node.options().keeps_log ? absl::StrCat(" ", kCheckVolumes, ".") : "");
  }
  const ClusterId own = node.identity().cluster;
  if (!own.IsNone()) {
    return absl::StrCat("This member knows no leader of its cluster ",
                        own.ToShortString(), ", and does not know its voters.");
  }
  const AwaitedOrder awaited = node.FindAwaitedOrder();
  if (awaited.kind == AwaitedOrder::Kind::kSource) {
    return absl::StrCat(
        "The founders have different values to restore",
        awaited.latest.empty()
            ? ""
            : absl::StrCat("; those of ", awaited.latest, " are the latest"),
        ". This member's values would be used, and the others orphaned.");
  }
  if (awaited.evidence == AwaitedOrder::Evidence::kPeer) {
    return absl::StrCat("This member has only heard of cluster ",
                        awaited.cluster.ToShortString(), ".");
  }
  return absl::StrCat(
      "This member is looking for cluster ",
      node.memory().cluster.ToShortString(),
      ", which its metadata names, and has found no member of it.");
}

bool HasValues(const Node& node) {
  return node.consensus().last_index() > LogIndex() ||
         node.has_pending_values();
}

// What the values in this member's own state may lack.
std::string DescribeAge(const Node& node, std::optional<absl::Time> saved_at) {
  const Consensus& consensus = node.consensus();
  if (consensus.last_index() == LogIndex()) {
    return "they are from a backup or an earlier log, and lack all later "
           "writes";
  }
  const absl::Time now = absl::Now();
  const absl::Duration age = node.last_led().has_value()
                                 ? node.now().slow - *node.last_led()
                                 : now - std::min(now, saved_at.value_or(now));
  return absl::StrCat("they are from log entry ",
                      consensus.last_index().value(),
                      ", and may lack the writes of the last ",
                      absl::FormatDuration(absl::Ceil(age, absl::Seconds(1))),
                      ", or more if this member was already behind");
}

std::string DescribeKeptValues(const Node& node,
                               std::optional<absl::Time> saved_at) {
  if (const AwaitedOrder awaited = node.FindAwaitedOrder();
      !HasValues(node) && awaited.evidence == AwaitedOrder::Evidence::kPeer) {
    return absl::StrCat(
        "WARNING: this member has no log, so the new cluster has NO VALUES and "
        "no history of scheduled jobs. Prefer a survivor of cluster ",
        awaited.cluster.ToShortString(),
        awaited.address.IsNone()
            ? ""
            : absl::StrCat(", which the peer at ", awaited.address.ToString(),
                           " has reported"),
        ", or restore a backup.");
  }
  if (!HasValues(node)) {
    return "This member has no copy of the log, so it keeps no values: prefer "
           "a survivor that has one, or restore a backup.";
  }
  return absl::StrCat("Values kept: ", node.CollectValues().size(), "; ",
                      DescribeAge(node, saved_at), ".");
}

Answer CannotRecover(std::string why) {
  return {.outcome = Outcome::kRefused, .text = std::move(why)};
}

// Empty unless a member without a leader has dropped messages that it could not
// authenticate. Its cluster may then be running, and need no recovery.
std::string DescribeKeyMismatch(const Node& node,
                                const TransportStats& transport) {
  if (!node.leader().IsNone() ||
      transport.streams_unproven + transport.datagrams_unproven == 0)
    return "";
  return "this member has dropped messages that lack its key or a certificate: "
         "if the other members are running, give it their --key-file or "
         "authority, or --insecure if they have neither";
}

// For Recovery::kNothingLost.
std::string AdviseBlankMember(const Node& node) {
  const OrderStatus awaited = DescribeAwaitedOrder(node.FindAwaitedOrder());
  if (!awaited.text.empty()) return awaited.text;
  if (node.membership().IntroduceSelf().knows_predecessor)
    return "run `cachalot recover` at a survivor of the one that it has heard "
           "of";
  return node.options().founders.empty()
             ? "join one, or create one with --bootstrap"
             : "start all founders";
}

}  // namespace

Answer NodeDriver::ReadLocally(const Request& request) {
  if (const auto* get = std::get_if<GetRequest>(&request)) {
    return node().LocalLock(*get, ReadClock());
  }
  if (const auto* list = std::get_if<ListLocksRequest>(&request)) {
    return node().LocalLocks(*list, ReadClock());
  }
  std::vector<MemberInfo> members = node().Members();
  // A member that was down during its kick cannot say that it has left.
  for (MemberInfo& member : members) {
    if (member.state == MemberState::kFailed &&
        node().consensus().configuration().HasKicked(member.id)) {
      member.state = MemberState::kLeft;
    }
  }
  return {.outcome = Outcome::kOk, .members = std::move(members)};
}

AgentStatus NodeDriver::Status() {
  const Node& node = this->node();
  const TransportStats& transport = transport_stats();
  const Diagnosis diagnosis = node.Diagnose();
  const AwaitedOrder awaited = node.FindAwaitedOrder();
  // No number of restarts ends a durable cluster.
  const bool awaits_restarts =
      node.identity().cluster.IsNone() && !node.options().keeps_log;
  AgentStatus status = {
      .id = node.id(),
      .name = node.options().name,
      .address = node.options().address,
      .cluster = node.identity().cluster,
      .cluster_name = node.options().cluster,
      .token_base = node.identity().token_base,
      .term = node.consensus().term(),
      .leader = node.leader(),
      .commit = node.consensus().commit(),
      .applied = node.consensus().applied(),
      .memory = {.cluster = node.memory().remembers_cluster()
                                ? node.memory().cluster
                                : ClusterId(),
                 .has_left = node.memory().has_left,
                 .awaited_voters =
                     awaits_restarts ? node.FindLoss().missing : 0},
      .seeds = node.options().seeds,
      .session_ttl_max = node.FindSessionTtlMax(),
      .survival = voter_names_.Complete(node.FindSurvival()),
      .outage = voter_names_.Complete(node.FindOutage()),
      .locks = node.table().lock_count() - node.table().CountAnchors(),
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
      .without_key = transport.streams_unproven + transport.datagrams_unproven +
                     transport.parcels_unproven,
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
      .longest_turn =
          loop() == nullptr ? absl::ZeroDuration() : loop()->longest_turn(),
      .busiest_turn =
          loop() == nullptr ? absl::ZeroDuration() : loop()->busiest_turn(),
      .saves = save_times(),
      .limits = node.ListLimits(),
      .measures = measures(),
      .token_bound = node.MemoryForBackup().tokens_seen,
      .token_lead = absl::Nanoseconds(node.memory().token_lead),
      .zone = node.options().zone,
      .stalled = diagnosis.stalled,
      .election_timeout = diagnosis.election_timeout,
      .round_trip = diagnosis.round_trip,
      .release = kVersion,
      .upgrade = node.FindUpgrade(),
      .orphaned_values = UnclaimedValues(),
      .other_clusters =
          static_cast<uint32_t>(node.ListDissolutionTargets().size()),
      .duplicates = static_cast<uint32_t>(diagnosis.duplicates.size()),
      .awaited_order = DescribeAwaitedOrder(awaited),
  };
  // Over as soon as there is a session.
  if (!node.client().has_session()) {
    status.quarantine =
        std::max(absl::ZeroDuration(),
                 node.client().quarantine_end() - ReadClock().fast);
    status.awaits_values = node.options().keeps_log &&
                           node.table().restore().closed_until != ClusterTime();
  }
  if (std::string keys = DescribeKeyMismatch(node, transport); !keys.empty())
    status.problems.push_back(std::move(keys));
  // The other cluster has a report of its own.
  if (awaited.kind != AwaitedOrder::Kind::kNone &&
      awaited.kind != AwaitedOrder::Kind::kDissolution) {
    status.problems.push_back(status.awaited_order.text);
  }
  if (std::string blank = DescribeBlankVoters(node, status.outage);
      !blank.empty()) {
    status.problems.push_back(std::move(blank));
  }
  for (const auto& [cluster, contact] : node.other_clusters()) {
    if (node.leader().IsNone()) break;  // this cluster grants nothing
    status.problems.push_back(DescribeSplit({.ours = status.cluster,
                                             .other = cluster,
                                             .address = contact.address,
                                             .merges = contact.merges}));
  }
  if (std::string disks = DescribeDiskProblems(status.survival, status.id);
      !disks.empty()) {
    status.problems.push_back(std::move(disks));
  }
  if (std::string missing = DescribeMissingFounders(node); !missing.empty()) {
    status.problems.push_back(std::move(missing));
  }
  if (std::string recovery = DescribeUnfinishedRecovery(node);
      !recovery.empty()) {
    status.problems.push_back(std::move(recovery));
  }
  if (node.is_restoring()) {
    status.problems.emplace_back(
        "this member is restoring the values of an earlier cluster, which "
        "needs a quorum");
  }
  if (status.upgrade.state == UpgradeStatus::State::kFinal &&
      !status.upgrade.older.empty() && status.survival.deaths == 0) {
    status.problems.push_back(
        absl::StrCat("these members cannot vote, because the cluster has "
                     "features that their release lacks; upgrade them: ",
                     absl::StrJoin(status.upgrade.older, ", ")));
  }
  if (status.survival.lacking_log_count() > 0) {
    status.problems.push_back(DescribeDurability(status.survival));
  }
  if (std::string missing =
          DescribeMissingZone(status.survival, node.options().leader_zone);
      !missing.empty()) {
    status.problems.push_back(std::move(missing));
  }
  for (std::string& problem : Problems()) {
    status.problems.push_back(std::move(problem));
  }
  for (std::string& problem : DescribeDiagnosis(diagnosis, status.outage)) {
    status.problems.push_back(std::move(problem));
  }
  for (const MemberInfo& member : node.Members()) {
    if (member.id == status.id) status.role = member.role;
    if (member.state == MemberState::kAlive) ++status.members_alive;
  }
  return status;
}

void NodeDriver::AddOutage(Answer& answer) const {
  const bool may_be_outage = answer.outcome == Outcome::kUnavailable ||
                             answer.outcome == Outcome::kTimedOut ||
                             answer.outcome == Outcome::kUnknown;
  if (!may_be_outage) return;
  const auto add = [&answer](absl::string_view text) {
    absl::StrAppend(&answer.text, answer.text.empty() ? "" : "; ", text);
  };
  const absl::Status disk = DiskProblem();
  if (!disk.ok()) add(disk.message());
  const Outage outage = voter_names_.Complete(node().FindOutage());
  if (outage.kind == Outage::Kind::kMajorityLost) {
    add(DescribeOutage(outage));
  } else if (node().leader().IsNone() || !node().client().has_session()) {
    const OrderStatus awaited = DescribeAwaitedOrder(node().FindAwaitedOrder());
    if (!awaited.text.empty()) add(awaited.text);
  }
  // There has to be room first: to try again at once is of no use.
  if (answer.outcome == Outcome::kUnavailable &&
      absl::IsResourceExhausted(disk)) {
    answer.outcome = Outcome::kBusy;
  }
}

Answer NodeDriver::Recover(bool is_confirmed) {
  const Node& node = this->node();
  switch (node.FindRecovery()) {
    case Recovery::kPossible:
      break;
    case Recovery::kHasLeader:
      return CannotRecover(
          "the cluster has a leader, so there is nothing to recover");
    case Recovery::kMayElect:
      return CannotRecover(
          "a quorum may still answer: retry when `cachalot status` reports "
          "that the quorum is lost, or ask a survivor that reports it");
    case Recovery::kNothingLost:
      return CannotRecover("this member has never been in a cluster: " +
                           AdviseBlankMember(node));
    case Recovery::kFounding:
      return CannotRecover(
          "the founders, including this member, are already bootstrapping a "
          "new cluster: check `cachalot status` in a few seconds");
    case Recovery::kLeaving:
      return CannotRecover("this member is leaving");
  }
  const absl::Duration wait =
      node.options().birth_delay + node.MemoryForBackup().session_ttl_max;
  Answer answer = {.outcome = Outcome::kOk, .remaining = wait};
  answer.text = absl::StrCat(
      is_confirmed ? "" : DescribeLoss(node, voter_names_),
      is_confirmed ? "" : "\n", "This member ",
      is_confirmed ? "abandons" : "would abandon",
      " the old cluster with all its locks, and ",
      is_confirmed ? "bootstraps" : "would bootstrap",
      " a new one, which grants locks after ",
      absl::FormatDuration(absl::Trunc(wait, absl::Milliseconds(100))),
      ". The other members join it, also those that return later: if the old "
      "cluster still works elsewhere, it then ends, and its later values are "
      "orphaned.\n",
      DescribeKeptValues(node, saved_at()));
  if (!node.FindUpgrade().pending.empty()) {
    absl::StrAppend(&answer.text,
                    "\nA new cluster has all features of release ", kVersion,
                    ", so the upgrade cannot be rolled back afterwards, even "
                    "if it is held.");
  } else if (!node.has_table_copy() && !node.consensus().IsVoter(node.id())) {
    absl::StrAppend(
        &answer.text, "\nIf an upgrade to release ", kVersion,
        " is pending or held, it cannot be rolled back afterwards.");
  }
  if (const std::string keys = DescribeKeyMismatch(node, transport_stats());
      !keys.empty()) {
    absl::StrAppend(&answer.text, "\nWARNING: ", keys, ".");
  }
  if (const Address newcomer = node.Diagnose().newcomer; !newcomer.IsNone()) {
    absl::StrAppend(&answer.text, "\nIf the cluster at ", newcomer.ToString(),
                    " still answers, this member joins it instead, and writes "
                    "the values to the keys that are not in use there.");
  }
  if (is_confirmed) Learn(RecoveryOrdered{});
  return answer;
}

Answer NodeDriver::Dissolve(absl::string_view into, bool is_confirmed) {
  const absl::StatusOr<DissolutionPlan> plan = PlanDissolution(node(), into);
  if (!plan.ok())
    return {.outcome = Outcome::kRefused,
            .text = absl::StrCat(plan.status().message())};
  if (is_confirmed) Learn(DissolutionOrdered{plan->into});
  Answer answer = {.outcome = Outcome::kOk,
                   .remaining = DissolutionOrdered::Timeout()};
  answer.text = plan->text;
  return answer;
}

Answer NodeDriver::Init() {
  Answer answer = AnswerInit(node());
  if (answer.outcome != Outcome::kUnavailable) return answer;
  if (const std::string keys = DescribeKeyMismatch(node(), transport_stats());
      !keys.empty()) {
    absl::StrAppend(&answer.text, "; ", keys);
  }
  Learn(InitOrdered{});
  return answer;
}

Answer NodeDriver::MakeBackup(bool with_values, Backup& backup) {
  backup.memory = node().MemoryForBackup();
  if (backup.memory.cluster.IsNone()) {
    return {.outcome = Outcome::kUnavailable,
            .text = "this member has never been in a cluster"};
  }
  if (!with_values) return {.outcome = Outcome::kOk};
  if (!HasValues(node())) {
    return {.outcome = Outcome::kUnavailable,
            .text =
                "this member has neither a leader nor a copy of the log; ask a "
                "voter"};
  }
  if (node().AwaitsValues()) {
    return {.outcome = Outcome::kUnavailable,
            .text =
                "the cluster is new, and may not have all values of its "
                "predecessor yet; try again after its quarantine"};
  }
  backup.values = node().CollectValues();
  backup.memory.votes = {.last_term = node().consensus().log().last_term(),
                         .configured_at = node().consensus().last_index()};
  return {.outcome = Outcome::kOk, .text = DescribeAge(node(), saved_at())};
}

}  // namespace cachalot
