#include <cstddef>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/overloaded.h"
#include "engine/node/node.h"
#include "engine/types/limits.h"

// What becomes of two clusters of one name that meet and both have a leader
// (engine/birth/README.md, B10 to B12). The members that have met carry what
// the leaders say to each other; Merge decides; the logs make it final.

namespace cachalot {
namespace {

// How long the leader of a cluster that has ended waits for members that seem
// to be there and do not say that they know.
constexpr absl::Duration FarewellMax() { return absl::Seconds(3); }
constexpr absl::Duration TellingInterval() { return absl::Milliseconds(100); }
// Members of a cluster that has ended learn it within seconds, or find that
// they have no leader.
constexpr size_t kEndsSeenMax = 8;

// Where the sender listens, as far as that is proven. To other processes of one
// machine the kernel may send from another address than the one at which the
// sender listens: 127.0.0.1 for 127.0.1.1.
Address ListenerOf(const Origin& origin) {
  return origin.is_local ? origin.claimed : origin.SourceListener();
}

ClusterId SenderOf(const MergeQuestion& question) { return question.guest; }
ClusterId SenderOf(const MergeAnswer& answer) { return answer.host; }
ClusterId ReceiverOf(const MergeQuestion& question) { return question.host; }
ClusterId ReceiverOf(const MergeAnswer& answer) { return answer.guest; }

}  // namespace

// --- Meeting -----------------------------------------------------------------

// A member of another cluster with a leader has answered to this node's id.
void Node::MeetLedCluster(const Envelope& envelope, const Origin& origin) {
  const Address address = ListenerOf(origin);
  NoteContact(envelope.cluster,
              {.id = envelope.from, .address = address, .met = core_.now.slow});
  if (core_.consensus.leads()) {
    AskToMerge(envelope.cluster);
  } else if (!core_.leader().IsNone()) {
    core_.out.Send({.to = core_.leader(),
                    .message = ClusterMet{.cluster = envelope.cluster,
                                          .address = address}});
  }
}

void Node::NoteContact(ClusterId cluster, const Merge::Contact& contact) {
  if (!merge_.NoteMet(cluster, contact)) return;
  const bool merges = core_.options.on_split == OnSplit::kMerge;
  core_.Note([&] {
    return absl::StrCat("cluster ", cluster.ToShortString(),
                        " has a leader, too -> ",
                        merges ? "the smaller one ends" : "tell people");
  });
  core_.Observe([&] {
    return SplitFound{.ours = core_.identity.cluster,
                      .other = cluster,
                      .address = contact.address,
                      .merges = merges};
  });
}

void Node::OnClusterMet(NodeId from, const ClusterMet& met) {
  const bool is_another = !met.cluster.IsNone() &&
                          met.cluster != core_.identity.cluster &&
                          !HasSeenEnd(met.cluster);
  if (!core_.consensus.leads() || !is_another) return;
  NoteContact(met.cluster, {.id = from,
                            .is_of_ours = true,
                            .address = met.address,
                            .met = core_.now.slow});
  AskToMerge(met.cluster);
}

// --- Carrying ----------------------------------------------------------------

void Node::OnMergeMessage(NodeId from, const Origin& origin,
                          const MergeMessage& message) {
  std::visit(Overloaded{[&](const ClusterMet& m) { OnClusterMet(from, m); },
                        [&](const ClusterEnded& m) {
                          OnClusterEnded(from, origin, m);
                        },
                        [&](const auto& words) { Carry(from, words); }},
             message);
}

// From a member that has met the sender's cluster, to this node as leader; or
// from our leader, to be handed over to those whom this node has met.
template <typename Words>
void Node::Carry(NodeId from, const Words& words) {
  if (ReceiverOf(words) == core_.identity.cluster) {
    if (!core_.consensus.leads() || HasSeenEnd(SenderOf(words))) return;
    NoteContact(SenderOf(words),
                {.id = from, .is_of_ours = true, .met = core_.now.slow});
    Decide(words);
    return;
  }
  const Merge::Contact* const contact = merge_.Find(ReceiverOf(words));
  const bool may_carry = SenderOf(words) == core_.identity.cluster &&
                         contact != nullptr && !contact->is_of_ours;
  if (may_carry) SendAcross(ReceiverOf(words), words);
}

// Takes in what the leader of another cluster says, from a member of that.
// False if the message is something else.
bool Node::TakeFromOtherLeader(const Envelope& envelope, const Origin& origin) {
  const auto take = [&](const auto& words) {
    const bool is_for_us = envelope.to == core_.id() && origin.on_stream &&
                           SenderOf(words) == envelope.cluster &&
                           ReceiverOf(words) == core_.identity.cluster &&
                           !HasSeenEnd(envelope.cluster);
    if (!is_for_us) {
      ++core_.stats.strangers;
      return;
    }
    // It knows our id: so it has met this node, though its introduction may not
    // have come.
    NoteContact(envelope.cluster, {.id = envelope.from,
                                   .address = ListenerOf(origin),
                                   .met = core_.now.slow});
    if (core_.consensus.leads()) {
      Decide(words);
    } else if (!core_.leader().IsNone()) {
      core_.out.Send({.to = core_.leader(), .message = words});
    }
  };
  if (const auto* question = std::get_if<MergeQuestion>(&envelope.message)) {
    take(*question);
    return true;
  }
  if (const auto* answer = std::get_if<MergeAnswer>(&envelope.message)) {
    take(*answer);
    return true;
  }
  return false;
}

void Node::SendAcross(ClusterId cluster, Message message) {
  const Merge::Contact* const contact = merge_.Find(cluster);
  if (contact == nullptr) return;
  core_.out.Send({.to = contact->id,
                  .address = contact->is_of_ours ? Address() : contact->address,
                  .message = std::move(message)});
}

// --- Deciding ----------------------------------------------------------------

// Whether this node speaks for its cluster.
bool Node::MayMerge() const {
  return core_.phase == Phase::kMember &&
         core_.options.on_split == OnSplit::kMerge &&
         core_.consensus.HasCommittedInTerm() &&
         core_.consensus.HasAppliedAll() && !core_.ended.has_value() &&
         !core_.table().succession().end.has_value();
}

Merge::Standing Node::FindStanding() const {
  return {.cluster = core_.identity.cluster,
          .voters = core_.consensus.configuration().voters.size(),
          .welcome = core_.table().succession().welcome,
          .last_token = core_.table().last_token()};
}

void Node::AskToMerge(ClusterId host) {
  if (!MayMerge()) return;
  const std::optional<MergeQuestion> question =
      merge_.Ask(core_.now.slow, FindStanding(), host, core_.random.Next());
  if (question.has_value()) SendAcross(host, *question);
}

void Node::Decide(const MergeQuestion& question) {
  if (!MayMerge()) return;
  const Merge::Standing ours = FindStanding();
  if (question.welcome > ours.welcome + Merge::kWelcomeJumpMax) {
    ++core_.stats.implausible;
    return;
  }
  const std::optional<WelcomeCluster> welcome = merge_.Receive(ours, question);
  if (!welcome.has_value()) return;
  core_.Note([&] {
    return absl::StrCat("cluster ", question.guest.ToShortString(), " has ",
                        question.voters, " voters, ours ", ours.voters,
                        " -> it may end for ours");
  });
  router_.Propose(*welcome);
}

void Node::Decide(const MergeAnswer& answer) {
  if (!merge_.HasAsked(core_.now.slow, answer)) {
    ++core_.stats.unasked;
    return;
  }
  if (!MayMerge()) return;
  const Merge::Standing ours = FindStanding();
  const std::optional<EndCluster> end = merge_.Receive(ours, answer);
  if (!end.has_value()) return;
  core_.Note([&] {
    return absl::StrCat("cluster ", answer.host.ToShortString(), " has ",
                        answer.voters, " voters, ours ", ours.voters,
                        " -> ours ends for it");
  });
  router_.Propose(*end);
}

// After entries were applied: answers the guests that are welcome now, and goes
// over to another cluster if this one has ended for it.
void Node::SettleMerge() {
  if (merge_.has_met_any()) {
    for (const ClusterId& gone : merge_.TakeGone(core_.now.slow)) {
      core_.Observe([&] { return SplitOver{gone}; });
    }
  }
  if (!core_.consensus.leads()) {
    merge_.StopLeading();
  } else if (merge_.has_guests() && MayMerge()) {
    for (const MergeAnswer& answer : merge_.TakeAnswers(FindStanding())) {
      SendAcross(answer.guest, answer);
    }
  }
  if (core_.ended.has_value()) {
    FireFarewell();
  } else if (core_.table().succession().end.has_value()) {
    BeginFarewell(*core_.table().succession().end);
  }
}

// --- Going over --------------------------------------------------------------

// This node has applied the end of its cluster. All callers of the cluster have
// lost their locks: nobody waits, but for the leader. If it went before the
// others know, they would be left without a majority.
void Node::BeginFarewell(const EndCluster& end) {
  core_.ended = {.successor = end.successor,
                 .address = end.address,
                 .last_token = core_.table().last_token()};
  farewell_.until = core_.now.slow;
  if (!core_.consensus.leads()) {
    if (!core_.leader().IsNone()) {
      core_.out.Send({.to = core_.leader(), .message = *core_.ended});
    }
    FireFarewell();
    return;
  }
  farewell_.until = core_.now.slow + FarewellMax();
  for (const auto& [id, fact] : core_.membership.others()) {
    if (fact.state == MemberState::kAlive) farewell_.untold.insert(id);
  }
  // It goes in a later step at the earliest, so that the entry that ended the
  // cluster is seen committed by whoever watches.
  TellMembers();
}

void Node::TellMembers() {
  farewell_.next_telling = core_.now.slow + TellingInterval();
  for (const NodeId& member : farewell_.untold) {
    core_.out.Send({.to = member, .message = *core_.ended});
  }
}

void Node::FireFarewell() {
  const auto& members = core_.membership.others();
  absl::erase_if(farewell_.untold, [&](const NodeId& id) {
    const auto member = members.find(id);
    return member == members.end() ||
           member->second.state >= MemberState::kFailed;
  });
  if (farewell_.untold.empty() || farewell_.until <= core_.now.slow) {
    if (core_.phase == Phase::kMember) {
      GoOver();
    } else {
      // There is nothing left to give up.
      leave_by_ = core_.now.slow;
    }
  } else if (farewell_.next_telling <= core_.now.slow) {
    TellMembers();
  }
}

// From a member that has applied the end, or was told of it. Whoever is told
// says so, and then goes.
void Node::OnClusterEnded(NodeId from, const Origin& origin,
                          const ClusterEnded& ended) {
  if (core_.ended.has_value()) {
    farewell_.untold.erase(from);
    return;
  }
  // Strangers may know the ids of members, but do not have their addresses.
  const auto member = core_.membership.others().find(from);
  const bool is_itself = origin.on_stream &&
                         member != core_.membership.others().end() &&
                         member->second.address == ListenerOf(origin);
  // Everybody may become a member. Only leaders say so, and they are voters; a
  // member without the log knows none.
  const bool may_say = core_.consensus.configuration().voters.empty() ||
                       core_.consensus.IsVoter(from) || from == core_.leader();
  if (!is_itself || !may_say || ended.successor.IsNone()) {
    ++core_.stats.unasked;
    return;
  }
  // A leader has it from its own log.
  if (core_.consensus.leads()) return;
  core_.out.Send({.to = from, .message = ended});
  core_.ended = ended;
  farewell_.until = core_.now.slow;
}

// Starts over and looks for the cluster for which this one has ended.
void Node::GoOver() {
  const ClusterEnded ended = *core_.ended;
  if (ends_seen_.size() == kEndsSeenMax) ends_seen_.erase(ends_seen_.begin());
  ends_seen_.push_back(core_.identity.cluster);
  RememberSuccessor(ended);
  StartOver(ClusterDissolved::Reason::kAgreed, ended.successor, ended.address);
  if (!memory_is_saved_) core_.consensus.RequestSave();
}

// A process that keeps a memory founds no cluster from here on: there is the
// successor.
void Node::RememberSuccessor(const ClusterEnded& ended) {
  if (!core_.options.memory.has_value()) return;
  memory_.GoTo(ended.successor);
  memory_.tokens_told_to = ClusterId();
  if (!ended.address.IsNone()) {
    if (memory_.peers.size() == limits::kSeedsMax) memory_.peers.pop_back();
    memory_.peers.push_back(ended.address);
  }
  memory_is_saved_ = false;
}

bool Node::HasSeenEnd(ClusterId cluster) const {
  return absl::c_linear_search(ends_seen_, cluster);
}

}  // namespace cachalot
