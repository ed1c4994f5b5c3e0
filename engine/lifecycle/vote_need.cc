#include "engine/lifecycle/vote_need.h"

#include <cstddef>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/consensus/quorum.h"

namespace cachalot {
namespace {

// Whether the member never speaks under this id again.
bool HasEnded(const VoteNeed& need, const MemberFact& fact) {
  if (fact.state == MemberState::kLeft) return true;
  return need.deserted.contains(fact.address) &&
         !need.core.FindProfile(fact.id).keeps_log;
}

// Whether a later process has been at the address of a failed member.
bool IsReplaced(const NodeCore& core, const MemberFact& fact) {
  return fact.address == core.options.address ||
         absl::c_any_of(core.membership.others(), [&](const auto& member) {
           const MemberFact& other = member.second;
           if (other.address != fact.address || other.id == fact.id)
             return false;
           return other.state == MemberState::kAlive ||
                  (other.state == MemberState::kLeft &&
                   core.membership.GoneSince(other.id) >
                       core.membership.GoneSince(fact.id));
         });
}

}  // namespace

bool VoteNeed::MayBeNeeded() const {
  if (core.identity.cluster.IsNone() || core.ended.has_value() ||
      core.profile.declines)
    return false;
  const auto& members = core.membership.others();
  const auto may_vote = [&](NodeId id) {
    const auto member = members.find(id);
    return member == members.end() || !HasEnded(*this, member->second);
  };
  // With any other member, it may be a voter of a configuration that it has
  // not received.
  const bool has_company = absl::c_any_of(members, [&](const auto& member) {
    const auto& [id, fact] = member;
    return !core.FindProfile(id).declines &&
           (fact.state <= MemberState::kSuspect ? may_vote(id)
                                                : IsAbsent(fact));
  });
  if (has_company) return true;
  // During a change, either list may be the one that counts in the end.
  const Configuration& configuration = core.consensus.configuration();
  return configuration.voters.empty() ||
         HasMajority(configuration.voters, may_vote) ||
         (configuration.IsJoint() &&
          HasMajority(configuration.outgoing, may_vote));
}

bool VoteNeed::IsAbsent(const MemberFact& fact) const {
  return fact.state == MemberState::kFailed && !HasEnded(*this, fact) &&
         !core.consensus.configuration().HasKicked(fact.id) &&
         !IsReplaced(core, fact);
}

std::string VoteNeed::FindAbsentMember() const {
  const auto& members = core.membership.others();
  for (const auto& [id, fact] : members) {
    if (!IsAbsent(fact)) continue;
    return fact.name.empty() ? fact.address.ToString() : fact.name;
  }
  // After a restart, only the metadata names the members without a vote.
  if (!core.options.keeps_log || !members.empty() ||
      memory.cluster != core.identity.cluster)
    return "";
  for (const Address& peer : memory.peers) {
    if (peer != core.options.address) return peer.ToString();
  }
  return "";
}

std::string VoteNeed::Explain() const {
  if (core.leader().IsNone()) {
    return core.consensus.IsVoter(core.id())
               ? "it cannot reach a quorum that could reassign its vote"
               : "it cannot reach the leader, which may have given it a vote";
  }
  const std::string absent = FindAbsentMember();
  return absl::StrCat(
      "no other member can take its vote",
      absent.empty() ? "" : absl::StrCat(" (", absent, " does not answer)"));
}

}  // namespace cachalot
