#include "sim/judge/lineage.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "engine/client/client.h"
#include "engine/node/node.h"

namespace cachalot::sim {

namespace {

// The longest validity that the options of any machine allow.
absl::Duration FindLongestValidity(const World& world) {
  absl::Duration longest;
  for (const HostId host : world.hosts()) {
    const NodeOptions& options = world.node_options(host);
    longest = std::max(
        {longest, options.lease.session_ttl, options.lease.promise_max});
    longest = std::min(longest, options.validity_max);
  }
  return longest;
}

}  // namespace

void Lineage::Observed(const World& world, HostId host,
                       const Observation& observation) {
  const auto* const dissolved = std::get_if<ClusterDissolved>(&observation);
  if (dissolved != nullptr &&
      dissolved->reason == ClusterDissolved::Reason::kOrdered)
    recovering_.insert(host);
  if (std::holds_alternative<ClusterJoined>(observation))
    recovering_.erase(host);
  if (!std::holds_alternative<ClusterFounded>(observation)) return;
  has_bootstrapped_ = true;
  // A survivor cannot know which promises were made.
  const absl::Duration quarantine = world.node(host)->identity().quarantine;
  if (recovering_.erase(host) > 0 && quarantine < FindLongestValidity(world)) {
    judge_.Complain(
        world, host,
        Say("recovers with a quarantine of ", quarantine,
            ", but a lock may be valid for ", FindLongestValidity(world)));
  }
}

void Lineage::Stepped(const World& world, HostId host, const Event& event,
                      const Actions& actions) {
  const Node& node = *world.node(host);
  const ClusterId id = node.identity().cluster;
  if (id.IsNone()) return;
  Cluster& cluster = clusters_[id];
  const bool is_newcomer = members_.insert(host).second;
  if (std::exchange(has_bootstrapped_, false)) {
    cluster.needs_quarantine =
        !node.options().bootstrap ||
        node.identity().quarantine > absl::ZeroDuration();
    for (const auto& [other, known] : clusters_) {
      // Founders that know nothing of it bootstrap beside it, not after it
      // (tools/docs/guarantees.md, "Increasing tokens").
      if (is_newcomer && world.now() < known.last_grant + absl::Seconds(2))
        continue;
      // A cluster that has merged was never alone, and so promised nothing.
      if (!known.grants.empty() &&
          !judge_.table(other).succession().end.has_value() &&
          !judge_.MayGoOn(world, other))
        cluster.predecessors.push_back(other);
    }
  }
  if (const auto* submitted = std::get_if<RequestSubmitted>(&event)) {
    if (const auto* raise = std::get_if<RaiseTokensRequest>(&submitted->body)) {
      floors_[submitted->request] = raise->floor;
    }
    cluster.needs_quarantine &=
        !std::holds_alternative<EndQuarantineRequest>(submitted->body);
  }
  for (const Action& action : actions) {
    if (const auto* answer = std::get_if<AnswerRequest>(&action))
      NoteAnswer(world, host, *answer);
  }
  if (cluster.predecessors.empty() || judge_.table(id).session_count() == 0)
    return;
  for (const ClusterId predecessor : std::exchange(cluster.predecessors, {})) {
    if (Complaint complaint = CheckOpening(world, id, predecessor))
      judge_.Complain(world, host, *std::move(complaint));
  }
}

void Lineage::NoteAnswer(const World& world, HostId host,
                         const AnswerRequest& answer) {
  const auto floor = floors_.extract(answer.request);
  if (answer.answer.outcome != Outcome::kOk) return;
  const Node& node = *world.node(host);
  const ClusterId id = node.identity().cluster;
  const LockTable& table = judge_.table(id);
  if (!floor.empty() && table.last_token().number() + table.token_step() <=
                            floor.mapped().number()) {
    judge_.Complain(world, host,
                    Say("confirmed tokens above ", floor.mapped(),
                        ", but the table is at ", table.last_token()));
  }
  const Client& client = node.client();
  std::map<FencingToken, Grant>& grants = clusters_[id].grants;
  const std::optional<Client::Held> held = client.Find(answer.answer.token);
  if (held.has_value() && held->request == answer.request) {
    grants.try_emplace(held->token, Grant{held->key, held->is_portable});
    clusters_[id].last_grant = world.now();
  }
  // Of a grant or a renewal.
  const FastInstant lease_end = answer.answer.lease_end;
  const auto grant = grants.find(answer.answer.token);
  if (grant == grants.end() || lease_end == FastInstant()) return;
  const FastInstant end =
      grant->second.is_portable
          ? PromiseEnd(
                lease_end, client.session_belief_end(),
                LimitValidity(node.options().lease, client.validity_max()))
          : std::min(lease_end, client.session_belief_end());
  if (end > node.now().fast + node.options().validity_max) {
    judge_.Complain(world, host,
                    Say(grant->second.key, " is valid for ",
                        end - node.now().fast, ", which no quarantine covers"));
  }
  grant->second.valid_until =
      std::max(grant->second.valid_until,
               world.clock(host).fast.When(end.nanoseconds()));
}

Complaint Lineage::CheckOpening(const World& world, ClusterId successor,
                                ClusterId predecessor) {
  const std::map<FencingToken, Grant>& grants =
      clusters_.at(predecessor).grants;
  const LockTable& table = judge_.table(successor);
  const FencingToken next(table.last_token().number() + table.token_step());
  if (next <= grants.rbegin()->first) {
    return Say("a successor opens with token ", next,
               ", but its predecessor has granted ", grants.rbegin()->first);
  }
  if (!clocks_in_bound_) return std::nullopt;
  for (auto& [token, grant] : clusters_.at(predecessor).grants) {
    if (!clusters_.at(successor).needs_quarantine)
      grant.valid_until = RealInstant();
    if (grant.valid_until <= world.now() ||
        judge_.table(predecessor)
            .Get({grant.key, token}, ClusterTime())
            .locks.empty())
      continue;
    return Say("a successor opens while ", grant.key, " (token ", token,
               ") of its predecessor is valid, until ", grant.valid_until);
  }
  return std::nullopt;
}

}  // namespace cachalot::sim
