#include "sim/calm/views.h"

#include <cstddef>
#include <cstdint>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/node/node.h"

namespace cachalot::sim {
namespace {

const Node* FindRunning(const World& world, NodeId id) {
  for (const HostId host : world.hosts()) {
    const Node* const node = world.node(host);
    if (node != nullptr && node->id() == id) return node;
  }
  return nullptr;
}

bool ShowsTolerance(const World& world, const Survival& shown,
                    const Consensus& leader) {
  const size_t voters = leader.configuration().voters.size();
  size_t alive = 0;
  for (const Survival::Voter& voter : shown.voters) {
    const Node* const node = FindRunning(world, voter.id);
    if (!leader.IsVoter(voter.id) || voter.is_alive != (node != nullptr) ||
        voter.lacks_log || voter.is_outgoing || voter.has_disk_problem)
      return false;
    if (node == nullptr) continue;
    ++alive;
    const NodeOptions& options = node->options();
    if (voter.name != options.name || voter.address != options.address ||
        voter.zone != options.zone)
      return false;
    const bool has_zone = absl::c_any_of(shown.zones, [&](const auto& zone) {
      return zone.name == voter.zone && zone.voters > 0;
    });
    if (has_zone == voter.zone.empty()) return false;
  }
  return shown.voters.size() == voters && shown.has_majority &&
         shown.deaths == alive - (voters / 2 + 1);
}

bool ShowsHealth(const Node& node, const Node& leader) {
  const Diagnosis shown = node.Diagnose();
  return node.FindOutage() == Outage() && shown.reaches_leader &&
         shown.leader == (&node == &leader ? "" : leader.options().name) &&
         shown.stalled == absl::ZeroDuration() && shown.relay.empty() &&
         shown.relayed.empty() && shown.slow_voters.empty() &&
         shown.newcomer.IsNone() &&
         shown.election_timeout == node.options().consensus.election_timeout &&
         shown.save_time < absl::Milliseconds(5) &&
         node.other_clusters().empty();
}

const char* FindFalseViewOf(const World& world, const Node& node,
                            const Node& leader) {
  if (node.leader() != leader.id() || !node.client().has_session())
    return "readiness";
  if (!ShowsMembers(world, node.Members())) return "members";
  if (!ShowsTolerance(world, node.FindSurvival(), leader.consensus()))
    return "failure tolerance";
  if (!ShowsHealth(node, leader)) return "diagnosis";
  const UpgradeStatus upgrade = node.FindUpgrade();
  if (upgrade.state != UpgradeStatus::State::kFinal || upgrade.is_held ||
      !upgrade.pending.empty() || !upgrade.older.empty() ||
      !ShowsMembers(world, upgrade.members))
    return "upgrade";
  return node.FindRecovery() == Recovery::kPossible ? "recovery" : nullptr;
}

}  // namespace

HostId FindSoleLeader(const World& world) {
  HostId leader;
  for (const HostId host : world.hosts()) {
    if (world.node(host) == nullptr || !world.node(host)->consensus().leads())
      continue;
    if (leader != HostId()) return {};
    leader = host;
  }
  return leader;
}

bool ShowsMembers(const World& world, const std::vector<MemberInfo>& members) {
  const Consensus& leader = world.node(FindSoleLeader(world))->consensus();
  int64_t missing = 0;
  for (const HostId host : world.hosts())
    missing += world.node(host) != nullptr ? 1 : 0;
  for (const MemberInfo& member : members) {
    const Node* const node = FindRunning(world, member.id);
    if (node == nullptr) {
      if (member.state < MemberState::kFailed) return false;
      continue;
    }
    --missing;
    const NodeOptions& options = node->options();
    const bool votes = leader.IsVoter(member.id);
    // Two learners may never have had a stream, on which zones travel.
    const bool is_described =
        !votes || (member.zone == options.zone && !member.release.empty());
    if (member.state != MemberState::kAlive || member.name != options.name ||
        member.address != options.address || !is_described ||
        (member.role >= MemberRole::kVoter) != votes ||
        (member.role == MemberRole::kLeader) != node->consensus().leads())
      return false;
  }
  return missing == 0;
}

std::string FindFalseView(const World& world) {
  const HostId leader = FindSoleLeader(world);
  if (leader == HostId()) return "the leader";
  for (const HostId host : world.hosts()) {
    if (world.node(host) == nullptr) continue;
    if (const char* view =
            FindFalseViewOf(world, *world.node(host), *world.node(leader)))
      return absl::StrCat(view, " at ", HostName(host));
  }
  return "";
}

std::string FindResidue(const World& world) {
  for (const HostId host : world.hosts()) {
    const Node* const node = world.node(host);
    if (node == nullptr) continue;
    if (node->client().requests_in_flight() + node->client().held_count() > 0)
      return absl::StrCat("requests at ", HostName(host));
    for (const LimitUse& use : node->ListLimits()) {
      if (use.used > 0 && use.name != "sessions")
        return absl::StrCat(use.name, " at ", HostName(host));
    }
  }
  return "";
}

}  // namespace cachalot::sim
