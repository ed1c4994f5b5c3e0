#include "sim/checkers/vote_rules.h"

#include <algorithm>
#include <optional>

namespace cachalot::sim {

void VoteRules::ObserveNode(NodeId id, const NodeOptions& options) {
  members_[id] = {
      .address = options.address,
      .keeps_log = options.keeps_log,
      .is_agent = options.is_agent,
      .is_application = !options.is_agent &&
                        (!options.keeps_log || options.may_vanish) &&
                        options.vote != VotePolicy::kPrefer &&
                        !std::ranges::contains(options.founders, options.name),
      .declines = options.vote == VotePolicy::kNever};
}

void VoteRules::ObserveVoters(const Configuration& configuration) {
  for (const Voter& voter : configuration.voters) have_voted_.insert(voter.id);
}

Complaint VoteRules::CheckChange(const Configuration& joint,
                                 bool is_last_resort) const {
  std::set<NodeId> before;
  std::set<Address> addresses;
  bool are_durable = true;
  bool are_agents = true;
  for (const Voter& voter : joint.outgoing) {
    before.insert(voter.id);
    // The place of a missing founder has an id that no node has.
    const auto member = members_.find(voter.id);
    if (member == members_.end()) continue;
    addresses.insert(member->second.address);
    are_durable &= member->second.keeps_log;
    are_agents &= member->second.is_agent;
  }
  for (const Voter& voter : joint.voters) {
    const auto found = members_.find(voter.id);
    if (before.contains(voter.id) || found == members_.end()) continue;
    const Member& member = found->second;
    if (member.declines) return Say(voter.id, " gets a vote that it declines");
    if (is_last_resort) continue;
    const bool is_converting =
        have_voted_.contains(voter.id) || addresses.contains(member.address);
    if (are_durable && !member.keeps_log && !is_converting) {
      return Say(voter.id, " has no disk and gets a vote in a durable cluster");
    }
    if (are_agents && member.is_application) {
      return Say(voter.id, " is an application and gets a vote beside agents");
    }
  }
  return std::nullopt;
}

}  // namespace cachalot::sim
