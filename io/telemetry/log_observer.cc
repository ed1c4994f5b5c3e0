#include "io/telemetry/log_observer.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "engine/types/address.h"
#include "engine/types/member.h"
#include "engine/types/request.h"
#include "io/os/escape.h"
#include "io/telemetry/order_text.h"
#include "io/telemetry/survival_text.h"

namespace cachalot {
namespace {

constexpr absl::Duration LookInterval() { return absl::Seconds(1); }
constexpr absl::Duration SeekingPatience() { return absl::Seconds(5); }
constexpr absl::Duration SeekingInterval() { return absl::Minutes(1); }
// Names of so many are written out in a message.
constexpr size_t kNamesMax = 10;

std::string InWords(absl::Duration duration) {
  return absl::FormatDuration(absl::Trunc(duration, absl::Milliseconds(1)));
}

int64_t Milliseconds(absl::Duration duration) {
  return absl::ToInt64Milliseconds(duration);
}

std::string IdsOf(const std::vector<NodeId>& ids) {
  return absl::StrJoin(ids, " ", [](std::string* text, NodeId id) {
    absl::StrAppend(text, id.ToString());
  });
}

// Nothing if no operator asks about it.
std::optional<LogEvent> EventOf(const MemberChanged& what) {
  switch (what.state) {
    case MemberState::kAlive:
      return !what.is_new && what.was == MemberState::kSuspect
                 ? LogEvent::kMemberRecovered
                 : LogEvent::kMemberJoined;
    case MemberState::kSuspect:
      return what.is_new ? LogEvent::kMemberJoined : LogEvent::kMemberSuspected;
    // Those who went before this node came are no news.
    case MemberState::kFailed:
      if (what.is_new) return std::nullopt;
      return LogEvent::kMemberFailed;
    case MemberState::kLeft:
      if (what.is_new) return std::nullopt;
      return LogEvent::kMemberLeft;
  }
  return std::nullopt;
}

absl::string_view InWords(LogEvent event) {
  switch (event) {
    case LogEvent::kMemberJoined:
      return "has joined";
    case LogEvent::kMemberSuspected:
      return "is not responding";
    case LogEvent::kMemberFailed:
      return "has failed";
    case LogEvent::kMemberRecovered:
      return "has recovered";
    default:
      return "has left";
  }
}

absl::string_view InWords(ElectionStarted::Reason reason) {
  switch (reason) {
    case ElectionStarted::Reason::kNoLeader:
      return "no leader is reachable, and a quorum would vote for this member";
    case ElectionStarted::Reason::kFounding:
      return "this member is bootstrapping the cluster";
    case ElectionStarted::Reason::kHandover:
      return "the leader is transferring the leadership to this member";
  }
  return "";
}

absl::string_view InWords(LeadershipLost::Reason reason) {
  switch (reason) {
    case LeadershipLost::Reason::kNoQuorum:
      return "too few voters answered in time";
    case LeadershipLost::Reason::kHigherTerm:
      return "another member is a candidate or the leader in a higher term";
    case LeadershipLost::Reason::kNoVoter:
      return "it is no longer a voter and is transferring the leadership";
    case LeadershipLost::Reason::kHandedOver:
      return "it has transferred the leadership";
    case LeadershipLost::Reason::kDiskHangs:
      return "its disk is not responding, and another member can lead";
  }
  return "";
}

// Only an order ends a durable cluster.
absl::string_view DescribeLossOfCluster(bool keeps_log) {
  return keeps_log ? "an order at this member or at a founder has replaced it"
                   : "too many of its voters have lost their logs for a quorum "
                     "to return";
}

absl::string_view InWords(ClusterDissolved::Reason reason, bool keeps_log) {
  switch (reason) {
    case ClusterDissolved::Reason::kNobodyLeads:
      return "no leader was elected in time";
    case ClusterDissolved::Reason::kOtherHasLeader:
      return "the other cluster has a leader and this one has none";
    case ClusterDissolved::Reason::kVotersLost:
      return DescribeLossOfCluster(keeps_log);
    case ClusterDissolved::Reason::kOrdered:
      return "an administrator declared its missing voters permanently lost";
    case ClusterDissolved::Reason::kRecovers:
      return "its quorum is lost, and a majority of the founders is present to "
             "bootstrap a new cluster (--on-majority-loss recover)";
    case ClusterDissolved::Reason::kOldState:
      return "this member's data directory is a copy or an old backup, and "
             "lacks state that the member has acknowledged. It rejoins as a "
             "new member";
    case ClusterDissolved::Reason::kAgreed:
      return "two clusters have met, and this one has agreed to end, by "
             "--on-split or by `cachalot dissolve`";
    case ClusterDissolved::Reason::kReplaced:
      return "it was declared lost, and the other cluster has replaced it";
    case ClusterDissolved::Reason::kAbandoned:
      return "an administrator ran `cachalot dissolve` at this member";
  }
  return "";
}

std::string ToText(const SessionId& session) {
  return absl::StrCat(session.node.ToString(), "/", session.number);
}

}  // namespace

bool LogObserver::WantsNotes() const {
  return Logs(log_, LogEvent::kDecision) ||
         (next_ != nullptr && next_->WantsNotes());
}

void LogObserver::Note(absl::string_view decision) {
  LogTo(log_, LogEvent::kDecision, [&] {
    return LogText{std::string(decision), {}};
  });
  if (next_ != nullptr && next_->WantsNotes()) next_->Note(decision);
}

void LogObserver::Observe(const Observation& observation) {
  std::visit([this](const auto& what) { Tell(what); }, observation);
  if (next_ != nullptr) next_->Observe(observation);
}

void LogObserver::Look(FastInstant now) {
  now_ = now;
  if (node_ == nullptr || now < next_look_) return;
  next_look_ = now + LookInterval();
  for (const FlapFilter::News& news : flaps_.TakeDue(now)) {
    WriteMember(*EventOf(news.change), news);
  }
  LookAtSurvival();
  LookAtUpgrade();
  LookForCluster(now);
}

void LogObserver::LookAtUpgrade() {
  // FindUpgrade() lists all members, which is too much for every second.
  const Consensus& consensus = node_->consensus();
  const bool lacks_features =
      consensus.last_index() > LogIndex() &&
      (node_->options().features & ~consensus.configuration().features) != 0;
  if (lacks_features || upgrade_.is_pending())
    upgrade_.Look(node_->FindUpgrade());
}

void LogObserver::LookForCluster(FastInstant now) {
  if (!node_->identity().cluster.IsNone() || node_->has_left()) {
    next_seeking_.reset();
    return;
  }
  if (!next_seeking_.has_value()) {
    seeking_since_ = now;
    next_seeking_ = now + SeekingPatience();
  }
  if (now < *next_seeking_) return;
  next_seeking_ = now + SeekingInterval();
  LogTo(log_, LogEvent::kStillSeeking, [&] {
    const std::string seeds =
        absl::StrJoin(node_->options().seeds, ", ", absl::StreamFormatter());
    std::vector<NodeId> met;
    for (const auto& [id, fact] : node_->membership().others()) {
      if (fact.state == MemberState::kAlive) met.push_back(id);
    }
    const std::vector<std::string>& founders = node_->options().founders;
    std::string message = absl::StrCat("no cluster found for ",
                                       InWords(now - seeking_since_), ": ");
    const AwaitedOrder awaited = node_->FindAwaitedOrder();
    if (awaited.evidence == AwaitedOrder::Evidence::kPeer) {
      absl::StrAppend(&message, "no leader of cluster ",
                      awaited.cluster.ToShortString(), " answers");
    } else if (!met.empty()) {
      absl::StrAppend(&message, NamesOf(met), " have no cluster either");
    } else {
      absl::StrAppend(&message, "no answer from ",
                      seeds.empty() ? "any seed" : seeds);
    }
    const ClusterId remembered = node_->memory().cluster;
    if (awaited.kind != AwaitedOrder::Kind::kNone) {
      absl::StrAppend(&message, "; see `cachalot status` before you run `",
                      DescribeAwaitedOrder(awaited).command, "`");
    } else if (node_->memory().remembers_cluster()) {
      absl::StrAppend(
          &message, "; this member belongs to cluster ",
          remembered.ToShortString(),
          " and will not bootstrap another: start that cluster's members");
      const size_t missing = node_->FindLoss().missing;
      if (missing > 0 && !KeepsLog()) {
        absl::StrAppend(&message, " (the cluster is proven lost when ", missing,
                        " more of its voters are restarted)");
      }
      absl::StrAppend(&message,
                      "; if they are permanently lost, run `cachalot recover`, "
                      "or set force_bootstrap for the next start");
    } else if (!founders.empty()) {
      absl::StrAppend(&message,
                      "; waiting for all founders: ", TextsOf(founders));
    }
    return LogText{std::move(message),
                   {{"seeds", seeds},
                    {"met", uint64_t{met.size()}},
                    {"seeking_ms", Milliseconds(now - seeking_since_)}}};
  });
}

void LogObserver::LookAtSurvival() {
  if (!Logs(log_, LogEvent::kDurabilityReduced)) return;
  Survival survival = voter_names_.Complete(node_->FindSurvival());
  const bool is_steady = survival_seen_ == survival;
  survival_seen_ = survival;
  if (!is_steady || survival.voters.empty()) return;
  if (survival_told_ == survival) return;
  const uint64_t lacking = survival.lacking_log_count();
  if (lacking > 0 &&
      lacking != survival_told_.value_or(Survival()).lacking_log_count()) {
    LogTo(log_, LogEvent::kDurabilityReduced, [&] {
      return LogText{DescribeDurability(survival),
                     {{"voters", uint64_t{survival.voters.size()}},
                      {"voters_without_log", lacking}}};
    });
  }
  survival_told_ = std::move(survival);
  LogTo(log_, LogEvent::kSurvivalChanged, [&] {
    return LogText{DescribeSurvival(*survival_told_, node_->id()),
                   {{"has_majority", survival_told_->has_majority},
                    {"deaths", survival_told_->deaths},
                    {"voters", uint64_t{survival_told_->voters.size()}},
                    {"voters_alive", survival_told_->alive_count()}}};
  });
}

bool LogObserver::KeepsLog() const {
  return node_ != nullptr && node_->options().keeps_log;
}

std::string LogObserver::NameOf(NodeId id) const {
  if (node_ == nullptr) return id.ToShortString();
  if (id == node_->id()) return node_->options().name;
  return node_->membership().NameOf(id);
}

std::string LogObserver::TextsOf(const std::vector<std::string>& texts) {
  return absl::StrJoin(texts, ", ",
                       [](std::string* out, const std::string& text) {
                         absl::StrAppend(out, Escape(text));
                       });
}

std::string LogObserver::NamesOf(const std::vector<NodeId>& ids) const {
  std::vector<std::string> names;
  for (const NodeId& id : ids) {
    if (names.size() == kNamesMax) {
      names.push_back(absl::StrCat(ids.size() - kNamesMax, " more"));
      break;
    }
    names.push_back(Escape(NameOf(id)));
  }
  return absl::StrJoin(names, ", ");
}

void LogObserver::Write(LogEvent event, std::string message,
                        std::vector<LogField> fields) const {
  LogTo(log_, event, [&] {
    return LogText{std::move(message), std::move(fields)};
  });
}

void LogObserver::Tell(const LeaderLost& what) const {
  const std::string name = NameOf(what.leader);
  Write(LogEvent::kLeaderLost,
        absl::StrCat("heard nothing from the leader, ", Escape(name), ", for ",
                     InWords(what.silent)),
        {{"term", what.term.value()},
         {"leader", name},
         {"leader_id", what.leader.ToString()},
         {"silent_ms", Milliseconds(what.silent)}});
}

void LogObserver::Tell(const ElectionStarted& what) const {
  Write(LogEvent::kElectionStarted,
        absl::StrCat("starting an election in term ", what.term.value(), ": ",
                     InWords(what.reason)),
        {{"term", what.term.value()},
         {"reason", std::string(InWords(what.reason))}});
}

void LogObserver::Tell(const LeadershipWon& what) const {
  Write(LogEvent::kLeadershipWon,
        absl::StrCat("became the leader in term ", what.term.value()),
        {{"term", what.term.value()}});
}

void LogObserver::Tell(const LeadershipLost& what) const {
  const std::string by = what.by.IsNone() ? "" : NameOf(what.by);
  std::string message =
      absl::StrCat("lost the leadership in term ", what.term.value(), ": ",
                   InWords(what.reason));
  if (!by.empty()) absl::StrAppend(&message, " (", Escape(by), ")");
  Write(LogEvent::kLeadershipLost, std::move(message),
        {{"term", what.term.value()},
         {"reason", std::string(InWords(what.reason))},
         {"other", by}});
}

void LogObserver::Tell(const LeaderFollowed& what) const {
  const std::string name = NameOf(what.leader);
  Write(
      LogEvent::kLeaderChanged,
      absl::StrCat(Escape(name), " is the leader in term ", what.term.value()),
      {{"term", what.term.value()},
       {"leader", name},
       {"leader_id", what.leader.ToString()}});
}

void LogObserver::Tell(const VotersChanged& what) const {
  const bool is_joint = !what.outgoing.empty();
  std::string message = absl::StrCat("voters are ", NamesOf(what.voters));
  if (is_joint) {
    message = absl::StrCat("voters are changing from ", NamesOf(what.outgoing),
                           " to ", NamesOf(what.voters));
  }
  Write(LogEvent::kVotersChanged, std::move(message),
        {{"voters", IdsOf(what.voters)}, {"outgoing", IdsOf(what.outgoing)}});
}

void LogObserver::Tell(const MemberChanged& what) {
  const std::optional<LogEvent> event = EventOf(what);
  if (!event.has_value()) return;
  const std::optional<FlapFilter::News> news = flaps_.Admit(now_, what);
  if (news.has_value()) return WriteMember(*event, *news);
  LogTo(log_, LogEvent::kDecision, [&] {
    return LogText{Describe(*event, what), {}};
  });
}

void LogObserver::WriteMember(LogEvent event,
                              const FlapFilter::News& news) const {
  LogTo(log_, event, [&] {
    const MemberChanged& what = news.change;
    std::string message = Describe(event, what);
    if (news.held_back > 0) {
      absl::StrAppend(&message, " (", news.held_back,
                      " earlier changes omitted)");
    }
    return LogText{std::move(message),
                   {{"member", what.name},
                    {"member_id", what.id.ToString()},
                    {"address", what.address.ToString()},
                    {"reported_by", NameOf(what.reported_by)},
                    {"repeats", news.held_back}}};
  });
}

std::string LogObserver::Describe(LogEvent event,
                                  const MemberChanged& what) const {
  std::string text =
      absl::StrCat(Escape(what.name), " (", what.id.ToShortString(), " at ",
                   what.address.ToString(), ") ", InWords(event));
  const bool is_hearsay = what.reported_by != what.id &&
                          event != LogEvent::kMemberJoined &&
                          event != LogEvent::kMemberLeft;
  if (is_hearsay) {
    absl::StrAppend(&text, ", reported by ", Escape(NameOf(what.reported_by)));
  }
  return text;
}

void LogObserver::Tell(const Isolated& what) const {
  Write(LogEvent::kIsolated,
        absl::StrCat("no contact with any member for ", InWords(what.silent),
                     ": this member is partitioned, or all others are down"),
        {{"silent_ms", Milliseconds(what.silent)}});
}

void LogObserver::Tell(const IsolationEnded& what) const {
  const std::string name = NameOf(what.heard);
  Write(LogEvent::kReconnected,
        absl::StrCat("in contact with ", Escape(name), " again"),
        {{"member", name}, {"member_id", what.heard.ToString()}});
}

void LogObserver::Tell(const MajorityLost& what) const {
  const Outage outage = voter_names_.Complete(what.outage);
  std::vector<NodeId> ids;
  std::vector<std::string> names;
  std::vector<std::string> addresses;
  absl::Duration silent;
  for (const MissingVoter& voter : outage.missing) {
    ids.push_back(voter.id);
    names.push_back(voter.name.empty() ? voter.id.ToShortString()
                                       : Escape(voter.name));
    addresses.push_back(voter.address.ToString());
    silent = std::max(silent, voter.silent);
  }
  Write(LogEvent::kMajorityLost, DescribeOutage(outage),
        {{"leaderless_ms", Milliseconds(outage.leaderless)},
         {"hears_nobody", outage.hears_nobody},
         {"voters", outage.voters},
         {"missing", absl::StrJoin(names, ", ")},
         {"missing_ids", IdsOf(ids)},
         {"addresses", absl::StrJoin(addresses, " ")},
         {"silent_ms", Milliseconds(silent)}});
}

void LogObserver::Tell(const MajorityBack& what) const {
  Write(LogEvent::kMajorityBack,
        absl::StrCat("the quorum is restored after ", InWords(what.lost)),
        {{"lost_ms", Milliseconds(what.lost)}});
}

void LogObserver::Tell(const Stalled& what) const {
  Write(LogEvent::kStalled,
        absl::StrCat("this process ran ", InWords(what.late),
                     " late: the machine or its container is overloaded, or "
                     "was paused"),
        {{"late_ms", Milliseconds(what.late)}});
}

void LogObserver::Tell(const ClusterFounded& what) const {
  std::string message =
      absl::StrCat("bootstrapped cluster ", what.cluster.ToShortString(),
                   " with ", NamesOf(what.voters));
  if (what.quarantine > absl::ZeroDuration()) {
    absl::StrAppend(&message, "; no lock is granted for ",
                    InWords(what.quarantine),
                    ": an earlier cluster may still have holders");
  }
  Write(LogEvent::kClusterFounded, std::move(message),
        {{"cluster", what.cluster.ToString()},
         {"token_base", what.token_base.number()},
         {"voters", IdsOf(what.voters)},
         {"quarantine_ms", Milliseconds(what.quarantine)}});
}

void LogObserver::Tell(const FoundersDiffer& what) const {
  const std::string theirs = TextsOf(what.theirs);
  const std::string ours = TextsOf(what.ours);
  Write(LogEvent::kFoundersDiffer,
        absl::StrCat("cannot bootstrap with ", Escape(what.name), " at ",
                     what.address.ToString(), ": its founders are ", theirs,
                     ", ours ", ours, "; give all of them the same list"),
        {{"member", what.name},
         {"member_id", what.id.ToString()},
         {"address", what.address.ToString()},
         {"founders", ours},
         {"other_founders", theirs}});
}

void LogObserver::Tell(const LeaderYields& what) const {
  const std::string successor = node_->membership().NameOf(what.successor);
  Write(
      LogEvent::kLeaderYields,
      absl::StrCat(
          "transferring the leadership to ", Escape(successor),
          what.is_for_zone
              ? ", which is in the leader zone"
              : absl::StrCat(", which reaches a quorum in ",
                             InWords(what.successor_round_trip), " instead of ",
                             InWords(what.own_round_trip))),
      {{"successor", successor},
       {"reason", std::string(what.is_for_zone ? "leader_zone" : "round_trip")},
       {"round_trip_ms", Milliseconds(what.own_round_trip)},
       {"successor_round_trip_ms", Milliseconds(what.successor_round_trip)}});
}

void LogObserver::Tell(const ValuesRestored& what) const {
  Write(LogEvent::kValuesRestored,
        absl::StrCat("the values of the earlier cluster are restored: ",
                     what.written, " written, ", what.skipped, " skipped"),
        {{"written", what.written}, {"skipped", what.skipped}});
}

void LogObserver::Tell(const QuarantineMet& what) const {
  Write(LogEvent::kQuarantined,
        absl::StrCat("no lock is granted for another ", InWords(what.remaining),
                     ": the cluster is new, and leases from an earlier cluster "
                     "may still be valid"),
        {{"remaining_ms", Milliseconds(what.remaining)}});
}

void LogObserver::Tell(const ClusterJoined& what) const {
  Write(LogEvent::kClusterJoined,
        absl::StrCat("joined cluster ", what.cluster.ToShortString()),
        {{"cluster", what.cluster.ToString()},
         {"token_base", what.token_base.number()}});
}

void LogObserver::Tell(const ClusterDissolved& what) const {
  std::string message =
      absl::StrCat("abandoned cluster ", what.cluster.ToShortString());
  if (!what.other.IsNone()) {
    absl::StrAppend(&message, " for ", what.other.ToShortString());
  }
  const std::string reason(InWords(what.reason, KeepsLog()));
  absl::StrAppend(&message, ": ", reason);
  Write(LogEvent::kClusterDissolved, std::move(message),
        {{"cluster", what.cluster.ToString()},
         {"other_cluster", what.other.IsNone() ? "" : what.other.ToString()},
         {"reason", reason}});
}

void LogObserver::Tell(const SearchEnded& what) const {
  const std::string reason(what.is_lost ? DescribeLossOfCluster(KeepsLog())
                                        : "its last member has left it");
  Write(LogEvent::kClusterEnded,
        absl::StrCat("no longer looking for cluster ",
                     what.cluster.ToShortString(),
                     ", which has "
                     "ended: ",
                     reason),
        {{"cluster", what.cluster.ToString()}, {"reason", reason}});
}

void LogObserver::Tell(const OrderAwaited& what) const {
  const AwaitedOrder& order = what.order;
  if (order.kind == AwaitedOrder::Kind::kNone)
    return Write(LogEvent::kOrderWaitEnded, "the wait for an order is over",
                 {});
  const OrderStatus words = DescribeAwaitedOrder(order);
  Write(LogEvent::kOrderAwaited, words.text,
        {{"order", words.kind},
         {"command", words.command},
         {"cluster", order.cluster.IsNone() ? "" : order.cluster.ToString()},
         {"address", order.address.IsNone() ? "" : order.address.ToString()}});
}

void LogObserver::Tell(const SplitFound& what) const {
  Write(LogEvent::kSplitFound, DescribeSplit(what),
        {{"cluster", what.ours.ToString()},
         {"other_cluster", what.other.ToString()},
         {"address", what.address.ToString()},
         {"merges", what.merges}});
}

void LogObserver::Tell(const SplitOver& what) const {
  Write(LogEvent::kSplitOver,
        absl::StrCat("no member of the other cluster, ",
                     what.other.ToShortString(), ", has been seen recently"),
        {{"other_cluster", what.other.ToString()}});
}

void LogObserver::Tell(const DuplicateFound& what) const {
  Write(LogEvent::kDuplicateMember, DescribeDuplicate(what.address),
        {{"member_id", what.id.ToString()},
         {"address", what.address.ToString()}});
}

void LogObserver::Tell(const OtherNameMet& what) const {
  Write(LogEvent::kOtherClusterName,
        absl::StrCat("ignoring messages from ", what.address.ToString(),
                     ": its cluster is named ", Escape(what.theirs), ", ours ",
                     Escape(what.ours),
                     "; one of the two has the other among its seeds"),
        {{"address", what.address.ToString()},
         {"name", Escape(what.ours)},
         {"other_name", Escape(what.theirs)}});
}

void LogObserver::Tell(const Kicked&) const {
  Write(LogEvent::kKicked,
        "kicked out of the cluster by an administrator: releasing all locks "
        "and shutting down; after a restart, this process joins as a new "
        "member",
        {});
}

void LogObserver::Tell(const SessionOpened& what) const {
  Write(LogEvent::kSessionOpened,
        absl::StrCat("opened session ", what.session.number),
        {{"session", ToText(what.session)}});
}

void LogObserver::Tell(const SessionLost& what) const {
  Write(LogEvent::kSessionLost,
        absl::StrCat("lost session ", what.session.number,
                     ", with all locks: ", LossReasonName(what.reason)),
        {{"session", ToText(what.session)},
         {"reason", std::string(LossReasonName(what.reason))}});
}

void LogObserver::Tell(const ExpiryProposed& what) const {
  LogTo(log_, LogEvent::kHoldersExpired, [&] {
    std::vector<NodeId> nodes;
    for (const SessionId& session : what.sessions)
      nodes.push_back(session.node);
    std::string message;
    if (!nodes.empty()) {
      message = absl::StrCat("expiring the sessions of ", NamesOf(nodes));
    }
    if (what.locks > 0) {
      absl::StrAppend(&message, message.empty() ? "expiring " : " and ",
                      what.locks, what.locks == 1 ? " lock" : " locks",
                      " not renewed in time");
    }
    return LogText{std::move(message),
                   {{"sessions", uint64_t{what.sessions.size()}},
                    {"nodes", IdsOf(nodes)},
                    {"locks", what.locks}}};
  });
}

}  // namespace cachalot
