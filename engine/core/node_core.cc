#include "engine/core/node_core.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/types/limits.h"

namespace cachalot {

NodeCore::NodeCore(NodeOptions given, const Now& start, const Identity& self)
    : options(std::move(given)),
      profile(ProfileOf(options)),
      now(start),
      wall_offset(static_cast<int64_t>(options.token_base) -
                  start.fast.nanoseconds()),
      random(options.seed, "node"),
      identity(self),
      membership(options.membership, id(), options.address, options.name,
                 options.seeds, Random(options.seed, "membership"), now.slow,
                 options.observer),
      consensus(options.consensus, id(), Random(options.seed, "consensus"),
                now.slow, options.observer),
      replica(options),
      client(options.lease, id(), options.name, options.observer) {
  for (Address& address : options.local_addresses) address.port = 0;
  absl::c_sort(options.local_addresses);
  absl::c_sort(options.founders);
}

NodeId NodeCore::leader() const {
  if (!consensus.leader().IsNone()) return consensus.leader();
  return served_by;
}

std::vector<MemberInfo> NodeCore::Members() const {
  std::vector<MemberInfo> members;
  const auto add = [&](const MemberFact& fact) {
    MemberInfo& member = members.emplace_back();
    member.id = fact.id;
    member.name = fact.name;
    member.address = fact.address;
    member.state = fact.state;
    member.zone = FindProfile(fact.id).zone;
    member.release = FindRelease(fact.id);
    if (fact.id == consensus.leader()) {
      member.role = MemberRole::kLeader;
    } else if (consensus.IsVoter(fact.id)) {
      member.role = MemberRole::kVoter;
    } else if (consensus.AddressOf(fact.id).has_value() ||
               (fact.id == identity.node && !consensus.leader().IsNone())) {
      member.role = MemberRole::kLearner;
    }
  };
  add(membership.self());
  for (const auto& [id, fact] : membership.others()) add(fact);
  std::ranges::sort(members, {}, &MemberInfo::id);
  return members;
}

bool NodeCore::IsOfThisMachine(const Address& address) const {
  if (address.IsLoopback() || address.ip == options.address.ip) return true;
  return absl::c_binary_search(options.local_addresses,
                               Address{.ip = address.ip});
}

std::optional<Address> NodeCore::AddressOf(NodeId id) const {
  if (id == identity.node) return options.address;
  const auto member = membership.others().find(id);
  const bool is_known = member != membership.others().end();
  if (is_known && membership.ProvenSince(id) != SlowInstant::Never()) {
    return member->second.address;
  }
  if (std::optional<Address> voter = consensus.AddressOf(id)) return voter;
  if (is_known) return member->second.address;
  return std::nullopt;
}

Profile NodeCore::FindProfile(NodeId id) const {
  if (id == identity.node) return profile;
  if (const Profile* const profile = roster.Find(id)) return *profile;
  return {.keeps_log = profile.keeps_log,
          .is_agent = profile.is_agent || profile.is_founder,
          .features = profile.features,
          .may_vanish = profile.may_vanish};
}

std::string NodeCore::FindRelease(NodeId id) const {
  const Profile* const known = id == identity.node ? &profile : roster.Find(id);
  return known == nullptr ? "" : ReleaseOf(*known);
}

bool NodeCore::AnsweredLately(NodeId id) const {
  return now.slow - consensus.LastAnswer(id) < consensus.AnswerPatience(id);
}

bool NodeCore::Answers(NodeId voter) const {
  return voter == id() ||
         (consensus.HasAnswered(voter) && AnsweredLately(voter));
}

bool NodeCore::KeepsUp(NodeId voter) const {
  const absl::Duration saving =
      std::min(consensus.SaveTime(now.slow), limits::AdaptedTimeoutMax());
  return consensus.CloseSince(voter) != SlowInstant::Never() &&
         now.slow - consensus.LastSaved(voter) <
             std::min(consensus.AnswerPatience(voter) + 2 * saving,
                      consensus.SavePatience());
}

bool NodeCore::HasOnlyVote() const {
  const Configuration& configuration = consensus.configuration();
  return configuration.voters.size() == 1 && !configuration.IsJoint() &&
         configuration.voters[0].id == identity.node;
}

bool NodeCore::MayBeNewcomer() const {
  const bool is_successor = identity.quarantine > absl::ZeroDuration() ||
                            IsClosed() || table().restore().source != 0;
  return consensus.configuration().voters.size() <= 1 && !is_successor &&
         table().succession().welcome == 0;
}

bool NodeCore::HasReplaced(ClusterId other) const {
  return std::ranges::contains(predecessors, other, &Predecessor::cluster);
}

void NodeCore::AddPredecessor(const Predecessor& lost) {
  if (identity.cluster.IsNone() || lost.cluster.IsNone() ||
      lost.cluster == identity.cluster)
    return;
  for (Predecessor& known : predecessors) {
    if (known.cluster != lost.cluster) continue;
    if (known.member.IsNone()) known.member = lost.member;
    return;
  }
  if (predecessors.size() < Memory::kPastMax) predecessors.push_back(lost);
}

uint64_t NodeCore::WallClock(FastInstant at) const {
  return std::min(static_cast<uint64_t>(wall_offset) +
                      static_cast<uint64_t>(at.nanoseconds()),
                  limits::kTokenFloorMax);
}

ProcessProbes::Result NodeCore::ProbeElsewhere(NodeId id,
                                               const Address& claimant) {
  if (id == identity.node) return ProcessProbes::Result::kRuns;
  const Address address = AddressOf(id).value_or(Address());
  const auto member = membership.others().find(id);
  const bool has_ended = member != membership.others().end() &&
                         member->second.state >= MemberState::kFailed;
  if (has_ended || address.IsNone() || address == claimant ||
      address == options.address) {
    return ProcessProbes::Result::kGone;
  }
  return probes.Probe(now.slow, id, address, random, out);
}

void NodeCore::IntroduceTo(const Address& address) {
  out.Send({.address = address, .message = membership.IntroduceSelf()});
}

void NodeCore::SendRedirect(NodeId to, bool busy) {
  Redirect redirect{.term = consensus.term(), .busy = busy};
  // Most members of a large cluster have no log: they know by their own
  // session.
  if (!leader().IsNone() && leader() != to) {
    redirect.leader = leader();
    redirect.address = AddressOf(leader()).value_or(Address());
  }
  out.Send({.to = to, .message = redirect});
}

void NodeCore::TellKicked(NodeId id) {
  out.Send({.to = id,
            .message = Redirect{.term = consensus.term(),
                                .leader = identity.node,
                                .address = options.address,
                                .was_kicked = true}});
}

void NodeCore::AnswerRead(NodeId to, ReadResult&& result) {
  if (to == id()) {
    client.Receive(now.fast, result);
    return;
  }
  Replies replies;
  replies.reads.push_back(std::move(result));
  out.Send({.to = to, .message = std::move(replies)});
}

void NodeCore::GoOnNextTurn() {
  if (turn.next == SlowInstant::Never()) turn.next = now.slow + Turn::Max();
}

}  // namespace cachalot
