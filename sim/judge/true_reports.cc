#include "sim/judge/true_reports.h"

#include <variant>

#include "absl/algorithm/container.h"
#include "engine/base/overloaded.h"

namespace cachalot::sim {
namespace {

constexpr uint64_t kStepsPerMemberList = 16;

}  // namespace

// A process does not report what it finds on its disk.
void TrueReports::Started(const World& world, HostId host) {
  const Node& node = *world.node(host);
  const Configuration& stored = node.consensus().configuration();
  processes_[host] = {
      .reported = {.cluster = node.identity().cluster,
                   .voters = {IdsOf(stored.voters), IdsOf(stored.outgoing)}}};
}

void TrueReports::Observed(const World& world, HostId host,
                           const Observation& observation) {
  Reported& known = processes_[host].reported;
  bool is_news = true;
  std::visit(
      Overloaded{[&](const ClusterFounded& it) {
                   known.cluster = it.cluster;
                   known.voters = {it.voters};
                 },
                 [&](const ClusterJoined& it) { known.cluster = it.cluster; },
                 [&](const ClusterDissolved&) { known = Reported(); },
                 [&](const ElectionStarted& it) { known.stood_in = it.term; },
                 [&](const LeadershipWon& it) { known.led_in = it.term; },
                 [&](const LeadershipLost& it) {
                   is_news = known.led_in == it.term;
                   known.led_in = Term();
                 },
                 [&](const LeaderFollowed& it) {
                   is_news = known.followed.term != it.term;
                   known.followed = it;
                 },
                 [&](const LeaderLost& it) {
                   is_news = known.followed.term == it.term &&
                             known.followed.leader == it.leader;
                   known.followed = {};
                 },
                 [&](const VotersChanged& it) { known.voters = it; },
                 [&](const MemberChanged& it) {
                   is_news = it.is_new || (known.members[it.id] == it.was &&
                                           it.was != it.state);
                   known.members[it.id] = it.state;
                 },
                 [&](const Isolated&) { known.is_isolated = true; },
                 [&](const IsolationEnded&) { known.is_isolated = false; },
                 [&](const SessionOpened& it) {
                   is_news = known.session != it.session;
                   known.session = it.session;
                 },
                 [&](const SessionLost&) { known.session = SessionId(); },
                 [](const auto&) {}},
      observation);
  if (!is_news) {
    judge_.Complain(world, host,
                    Say("a report of kind ", observation.index(),
                        " repeats or contradicts the one before"));
  }
}

void TrueReports::Stepped(const World& world, HostId host, const Event&,
                          const Actions& actions) {
  const Node& node = *world.node(host);
  Process& process = processes_[host];
  if (node.has_left()) return;
  for (const Action& action : actions) {
    if (const auto* standing = std::get_if<AnnounceStanding>(&action))
      process.standing = *standing;
    if (std::holds_alternative<LeaveRefused>(action))
      process.reported.session = SessionId();
  }
  const char* wrong = FindFalseRole(process, node);
  if (wrong == nullptr && ++process.steps % kStepsPerMemberList == 0)
    wrong = FindFalseMember(process.reported, node);
  if (wrong != nullptr)
    judge_.Complain(world, host,
                    Say("it has not reported a change of ", wrong));
}

const char* TrueReports::FindFalseRole(const Process& process,
                                       const Node& node) {
  const Reported& known = process.reported;
  const Consensus& consensus = node.consensus();
  const Term term = consensus.term();
  const bool has_session = node.client().has_session();
  if (known.cluster != node.identity().cluster) return "its cluster";
  if (known.led_in != (consensus.leads() ? term : Term()))
    return "its leadership";
  if (consensus.role() == Consensus::Role::kCandidate && known.stood_in != term)
    return "its candidacy";
  const NodeId followed =
      known.followed.term == term ? known.followed.leader : NodeId();
  if (!consensus.leads() && followed != consensus.leader()) return "its leader";
  if (known.is_isolated != node.membership().isolated()) return "its isolation";
  if (!node.is_leaving() &&
      known.session != (has_session ? node.client().session() : SessionId()))
    return "its session";
  const AnnounceStanding& standing = process.standing;
  const bool is_true = standing.has_session == has_session &&
                       standing.has_leader != node.leader().IsNone() &&
                       (standing.joined || !standing.has_leader);
  return is_true ? nullptr : "its readiness";
}

const char* TrueReports::FindFalseMember(const Reported& reported,
                                         const Node& node) {
  const Configuration& configuration = node.consensus().configuration();
  // The founders are reported without the places of those that are missing.
  const bool has_elected =
      node.consensus().log().configuration_index() > LogIndex(1);
  if (has_elected &&
      (reported.voters.voters != IdsOf(configuration.voters) ||
       reported.voters.outgoing != IdsOf(configuration.outgoing))) {
    return "the voters";
  }
  for (const auto& [id, member] : node.membership().others()) {
    const auto known = reported.members.find(id);
    if (known == reported.members.end() || known->second != member.state)
      return "a member";
  }
  return nullptr;
}

}  // namespace cachalot::sim
