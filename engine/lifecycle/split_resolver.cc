#include "engine/lifecycle/split_resolver.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/overloaded.h"
#include "engine/birth/decision.h"
#include "engine/lifecycle/cluster_stake.h"
#include "engine/types/event.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// How long the leader of a cluster that has ended waits for members that seem
// to be there and do not say that they know.
constexpr absl::Duration FarewellMax() { return absl::Seconds(3); }
constexpr absl::Duration TellingInterval() { return absl::Milliseconds(100); }
// Members of a cluster that has ended learn it within seconds, or find that
// they have no leader.
constexpr size_t kEndsSeenMax = 8;
// How often a cluster that does not merge is contacted, so that it stays
// reported.
constexpr absl::Duration kVisitInterval = absl::Seconds(2);
constexpr absl::Duration kMergeTimeMax = absl::Seconds(10);

ClusterId SenderOf(const MergeQuestion& question) { return question.guest; }
ClusterId SenderOf(const MergeAnswer& answer) { return answer.host; }
ClusterId ReceiverOf(const MergeQuestion& question) { return question.host; }
ClusterId ReceiverOf(const MergeAnswer& answer) { return answer.guest; }

// A member without a leader cannot know whether its quorum will return. So a
// stored log stays, unless its cluster may merge: the log may be too old to
// show that the cluster has something to lose. With
// OnSplit::kAlarm it gives up only a cluster in which it knows of no commit.
bool MayGiveUp(const NodeCore& core, const QuorumMonitor& monitor,
               const PushPull& other) {
  if (core.options.on_split == OnSplit::kAlarm) {
    return core.consensus.commit() == LogIndex() &&
           !monitor.was_told_of_leader();
  }
  if (!HasStoredLog(core)) return true;
  const bool may_merge = !other.is_newcomer && !MayBeProtected(core);
  return Decide({.directory = Situation::Directory::kLog,
                 .claim = Situation::Claim::kOtherLeader,
                 .order = may_merge ? Situation::Order::kDissolve
                                    : Situation::Order::kNone}) ==
         Decision::kJoin;
}

// Whether this node speaks for its cluster.
bool MayMerge(const NodeCore& core) {
  return core.phase == Phase::kMember && !core.is_returning &&
         !core.consensus.is_handing_over() &&
         core.consensus.HasCommittedInTerm() &&
         core.consensus.HasAppliedAll() && !core.ended.has_value() &&
         !core.table().succession().end.has_value();
}

}  // namespace

// Two clusters have met: one was founded by nodes that had forgotten the other,
// or could not hear it. One that has had no leader for long is given up for one
// that has a leader, by each of its nodes for itself: to those who stay, it is
// a crash, which is safe at any time. Two that have leaders agree on which of
// them ends.
//
// A stranger's word alone does not suffice: it is asked first, on its own
// stream, and has to answer to this node's id.
bool SplitResolver::MeetOtherCluster(
    NodeCore& core, const QuorumMonitor& monitor, Admission& admission,
    const Envelope& envelope, const PushPull& message, const Origin& origin) {
  if (core.phase != Phase::kMember) return false;
  if (message.token_base.number() > limits::kTokenFloorMax) return false;
  const bool names_us = envelope.to == core.id();
  if (!names_us && !envelope.to.IsNone()) return false;
  const bool is_led = message.is_led && !HasSeenEnd(envelope.cluster);
  if (is_led && names_us && !monitor.MayBeLed(core)) {
    if (core.HasReplaced(envelope.cluster)) return false;
    if (MayGiveUp(core, monitor, message)) return true;
    newcomer_ = {envelope.cluster, origin.ProvenListener(), core.now.slow};
    if (core.options.on_split != OnSplit::kAlarm) return false;
  }
  if (is_led && names_us) MeetLedCluster(core, envelope, message, origin);
  const bool is_worth_asking = is_led && !names_us;
  const bool is_worth_telling = monitor.IsLed(core) && !message.is_reply;
  if (!is_worth_asking && !is_worth_telling) return false;
  if (!admission.TakeTurnToAsk(core.now.slow)) return false;
  PushPull answer{.is_reply = names_us,
                  .token_base = core.identity.token_base,
                  .is_led = monitor.introduced_as_led(),
                  .is_protected = IsProtected(core)};
  answer.members.push_back(core.membership.self());
  SendBack(core, envelope.from, origin, std::move(answer));
  return false;
}

SplitResolver::Newcomer SplitResolver::FindNewcomer(
    const NodeCore& core) const {
  const bool is_current =
      core.leader().IsNone() && core.now.slow - newcomer_.met < Merge::Memory();
  return is_current ? newcomer_ : Newcomer();
}

// A member of another cluster with a leader has answered to this node's id.
void SplitResolver::MeetLedCluster(NodeCore& core, const Envelope& envelope,
                                   const PushPull& message,
                                   const Origin& origin) {
  const Address address = origin.ProvenListener();
  NoteContact(core, envelope.cluster,
              {.id = envelope.from,
               .address = address,
               .met = core.now.slow,
               .is_protected = message.is_protected});
  if (core.consensus.leads()) {
    AskToMerge(core, envelope.cluster);
  } else if (!core.leader().IsNone()) {
    core.out.Send(
        {.to = core.leader(),
         .message = ClusterMet{.cluster = envelope.cluster,
                               .address = address,
                               .is_protected = message.is_protected}});
  }
}

void SplitResolver::NoteContact(NodeCore& core, ClusterId cluster,
                                Merge::Contact contact) {
  // Not every member has the table that would tell it.
  const Merge::Contact* const known = merge_.Find(cluster);
  contact.is_protected |= known != nullptr && known->is_protected;
  // A cluster that merges by rank does not end for a protected one of lower
  // rank.
  const bool lasts =
      known != nullptr &&
      (!known->merges || core.now.slow - known->told > kMergeTimeMax);
  const bool stays = lasts ? contact.is_protected || IsProtected(core)
                           : contact.is_protected && IsProtected(core);
  contact.merges = core.options.on_split != OnSplit::kAlarm && !stays;
  if (contact.address.IsNone() && known != nullptr)
    contact.address = known->address;
  if (!contact.merges)
    next_visit_ = std::min(next_visit_, core.now.slow + kVisitInterval);
  if (!merge_.NoteMet(cluster, contact)) return;
  core.Note([&] {
    return absl::StrCat(
        "cluster ", cluster.ToShortString(), " has a leader, too -> ",
        contact.merges ? "the smaller one ends" : "tell people");
  });
  core.Observe([&] {
    return SplitFound{.ours = core.identity.cluster,
                      .other = cluster,
                      .address = contact.address,
                      .merges = contact.merges};
  });
}

// Keeps a split that waits for an administrator known to all voters, also if no
// seed leads to the other cluster any more.
void SplitResolver::VisitOtherClusters(NodeCore& core) {
  next_visit_ = SlowInstant::Never();
  for (const auto& [cluster, contact] : merge_.contacts()) {
    if (contact.merges || contact.address.IsNone()) continue;
    next_visit_ = core.now.slow + kVisitInterval;
    core.IntroduceTo(contact.address);
    if (!core.consensus.leads() || core.now.slow - contact.met > kVisitInterval)
      continue;
    for (const Voter& voter : core.consensus.configuration().voters) {
      if (voter.id == core.id()) continue;
      core.out.Send({.to = voter.id,
                     .message = ClusterMet{cluster, contact.address,
                                           contact.is_protected}});
    }
  }
}

void SplitResolver::OnClusterMet(NodeCore& core, NodeId from,
                                 const ClusterMet& met) {
  const bool is_another = !met.cluster.IsNone() &&
                          met.cluster != core.identity.cluster &&
                          !HasSeenEnd(met.cluster);
  if (is_another && met.is_successor) return core.IntroduceTo(met.address);
  if (!is_another || (!core.consensus.leads() && from != core.leader())) return;
  Merge::Contact contact = {
      .id = from, .is_of_ours = true, .address = met.address};
  // Only a member that has met the other cluster itself offers a way there.
  const Merge::Contact* const known = merge_.Find(met.cluster);
  if (known != nullptr && (met.is_chosen || !core.consensus.leads()))
    contact = *known;
  // An order is no sign that the other cluster still exists.
  if (known == nullptr || !met.is_chosen) contact.met = core.now.slow;
  contact.is_protected |= met.is_protected;
  NoteContact(core, met.cluster, contact);
  if (!core.consensus.leads()) return;
  if (met.is_chosen)
    order_ = {met.cluster, core.now.slow + DissolutionOrdered::Timeout()};
  AskToMerge(core, met.cluster);
}

void SplitResolver::OrderDissolution(NodeCore& core, ClusterId into) {
  const Merge::Contact* const contact = merge_.Find(into);
  if (contact == nullptr || core.leader().IsNone()) return;
  const ClusterMet order = {
      .cluster = into, .address = contact->address, .is_chosen = true};
  if (core.consensus.leads()) return OnClusterMet(core, core.id(), order);
  core.out.Send({.to = core.leader(), .message = order});
}

Merge::Standing SplitResolver::StandingBeside(const NodeCore& core,
                                              ClusterId other) const {
  Merge::Standing ours = FindStanding(core);
  // The rank says the same as the stake, for a cluster that merges by rank.
  if (other == order_.into && core.now.slow < order_.until) {
    ours.voters = 0;
    ours.use = {.age = 1, .stake = Stake::kAbandoned};
  } else if (core.HasReplaced(other)) {
    ours.voters = limits::kVotersMax;
    ours.use = {.is_used = true, .age = UINT8_MAX, .stake = Stake::kSuccessor};
  }
  return ours;
}

void SplitResolver::OnMergeMessage(NodeCore& core, RequestRouter& router,
                                   NodeId from, const Origin& origin,
                                   const MergeMessage& message) {
  std::visit(
      Overloaded{
          [&](const ClusterMet& m) { OnClusterMet(core, from, m); },
          [&](const ClusterEnded& m) { OnClusterEnded(core, from, origin, m); },
          [&](const auto& words) { Carry(core, router, from, words); }},
      message);
}

// From a member that has met the sender's cluster, to this node as leader; or
// from our leader, to be handed over to those whom this node has met.
template <typename Words>
void SplitResolver::Carry(NodeCore& core, RequestRouter& router, NodeId from,
                          const Words& words) {
  if (ReceiverOf(words) == core.identity.cluster) {
    if (!core.consensus.leads() || HasSeenEnd(SenderOf(words))) return;
    NoteContact(core, SenderOf(words),
                {.id = from,
                 .is_of_ours = true,
                 .met = core.now.slow,
                 .is_protected = words.use.stake == Stake::kProtected});
    Decide(core, router, words);
    return;
  }
  const Merge::Contact* const contact = merge_.Find(ReceiverOf(words));
  const bool may_carry = SenderOf(words) == core.identity.cluster &&
                         contact != nullptr && !contact->is_of_ours;
  if (may_carry) SendAcross(core, ReceiverOf(words), words);
}

bool SplitResolver::TakeFromOtherLeader(NodeCore& core, RequestRouter& router,
                                        const Envelope& envelope,
                                        const Origin& origin) {
  const auto take = [&](const auto& words) {
    const bool is_for_us = envelope.to == core.id() && origin.on_stream &&
                           SenderOf(words) == envelope.cluster &&
                           ReceiverOf(words) == core.identity.cluster &&
                           !HasSeenEnd(envelope.cluster);
    if (!is_for_us) {
      ++core.stats.strangers;
      return;
    }
    // It knows our id: so it has met this node, though its introduction may not
    // have come.
    NoteContact(core, envelope.cluster,
                {.id = envelope.from,
                 .address = origin.ProvenListener(),
                 .met = core.now.slow,
                 .is_protected = words.use.stake == Stake::kProtected});
    if (core.consensus.leads()) {
      Decide(core, router, words);
    } else if (!core.leader().IsNone()) {
      core.out.Send({.to = core.leader(), .message = words});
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

void SplitResolver::SendAcross(NodeCore& core, ClusterId cluster,
                               Message message) {
  const Merge::Contact* const contact = merge_.Find(cluster);
  if (contact == nullptr) return;
  core.out.Send({.to = contact->id,
                 .address = contact->is_of_ours ? Address() : contact->address,
                 .message = std::move(message)});
}

void SplitResolver::AskToMerge(NodeCore& core, ClusterId host) {
  if (!MayMerge(core)) return;
  const Merge::Standing ours = StandingBeside(core, host);
  if (core.options.on_split == OnSplit::kAlarm &&
      ours.use.stake != Stake::kAbandoned)
    return;
  const std::optional<MergeQuestion> question =
      merge_.Ask(core.now.slow, ours, host, core.random.Next());
  if (question.has_value()) SendAcross(core, host, *question);
}

void SplitResolver::Decide(NodeCore& core, RequestRouter& router,
                           const MergeQuestion& question) {
  if (!MayMerge(core)) return;
  const Merge::Standing ours = StandingBeside(core, question.guest);
  if (core.options.on_split == OnSplit::kAlarm &&
      ours.use.stake == Stake::kProtected &&
      question.use.stake != Stake::kAbandoned) {
    return;
  }
  if (question.welcome > ours.welcome + Merge::kWelcomeJumpMax) {
    ++core.stats.implausible;
    return;
  }
  const std::optional<WelcomeCluster> welcome = merge_.Receive(ours, question);
  if (!welcome.has_value()) return;
  core.Note([&] {
    return absl::StrCat("cluster ", question.guest.ToShortString(),
                        " counts as ", question.voters, " voters, ours as ",
                        ours.voters, " -> it may end for ours");
  });
  router.Propose(*welcome);
}

void SplitResolver::Decide(NodeCore& core, RequestRouter& router,
                           const MergeAnswer& answer) {
  if (!merge_.HasAsked(core.now.slow, answer)) {
    ++core.stats.unasked;
    return;
  }
  if (!MayMerge(core)) return;
  const Merge::Standing ours = StandingBeside(core, answer.host);
  const std::optional<EndCluster> end = merge_.Receive(ours, answer);
  if (!end.has_value()) return;
  // A rank proves nothing. SuccessorClaims checks the claim.
  if (answer.use.stake == Stake::kSuccessor &&
      ours.use.stake != Stake::kAbandoned)
    return;
  if (ours.use.stake == Stake::kNothing) {
    // The first lock or value may be on its way into the log, ahead of the end.
    router.FlushRequests(core);
    if (WillBeProtected(core)) return;
  }
  core.Note([&] {
    return absl::StrCat("cluster ", answer.host.ToShortString(), " counts as ",
                        answer.voters, " voters, ours as ", ours.voters,
                        " -> ours ends for it");
  });
  router.Propose(*end);
}

bool SplitResolver::SettleMerge(NodeCore& core) {
  // A leader merges with the newcomer, so it says nothing about a later outage.
  if (!core.leader().IsNone()) newcomer_ = Newcomer();
  for (const ClusterId& gone : merge_.TakeGone(core.now.slow)) {
    core.Observe([&] { return SplitOver{gone}; });
  }
  if (next_visit_ <= core.now.slow) VisitOtherClusters(core);
  if (!core.consensus.leads()) {
    merge_.StopLeading();
  } else if (merge_.has_guests() && MayMerge(core)) {
    for (MergeAnswer& answer : merge_.TakeAnswers(FindStanding(core))) {
      const Merge::Standing ours = StandingBeside(core, answer.guest);
      answer.voters = static_cast<uint32_t>(ours.voters);
      answer.use = ours.use;
      SendAcross(core, answer.guest, answer);
    }
  }
  if (core.ended.has_value()) return FireFarewell(core);
  const std::optional<EndCluster>& end = core.table().succession().end;
  return end.has_value() && BeginFarewell(core, *end);
}

// This node has applied the end of its cluster. All callers of the cluster have
// lost their locks: nobody waits, but for the leader. If it went before the
// others know, they would be left without a majority.
bool SplitResolver::BeginFarewell(NodeCore& core, const EndCluster& end) {
  core.ended = {.successor = end.successor,
                .address = end.address,
                .last_token = core.table().last_token()};
  farewell_.until = core.now.slow;
  if (!core.consensus.leads()) {
    if (!core.leader().IsNone()) {
      core.out.Send({.to = core.leader(), .message = *core.ended});
    }
    return FireFarewell(core);
  }
  farewell_.until = core.now.slow + FarewellMax();
  for (const auto& [id, fact] : core.membership.others()) {
    if (fact.state == MemberState::kAlive) farewell_.untold.insert(id);
  }
  // It goes in a later step at the earliest, so that the entry that ended the
  // cluster is seen committed by whoever watches.
  TellMembers(core);
  return false;
}

void SplitResolver::TellMembers(NodeCore& core) {
  farewell_.next_telling = core.now.slow + TellingInterval();
  for (const NodeId& member : farewell_.untold) {
    core.out.Send({.to = member, .message = *core.ended});
  }
}

bool SplitResolver::FireFarewell(NodeCore& core) {
  const auto& members = core.membership.others();
  absl::erase_if(farewell_.untold, [&](const NodeId& id) {
    const auto member = members.find(id);
    return member == members.end() ||
           member->second.state >= MemberState::kFailed;
  });
  if (farewell_.untold.empty() || farewell_.until <= core.now.slow) {
    return true;
  }
  if (farewell_.next_telling <= core.now.slow) TellMembers(core);
  return false;
}

// From a member that has applied the end, or was told of it. Whoever is told
// says so, and then goes.
void SplitResolver::OnClusterEnded(NodeCore& core, NodeId from,
                                   const Origin& origin,
                                   const ClusterEnded& ended) {
  if (core.ended.has_value()) {
    farewell_.untold.erase(from);
    return;
  }
  // Strangers may know the ids of members, but do not have their addresses.
  const auto member = core.membership.others().find(from);
  const bool is_itself = origin.on_stream &&
                         member != core.membership.others().end() &&
                         member->second.address == origin.ProvenListener();
  // Everybody may become a member. Only leaders say so, and they are voters; a
  // member without the log knows none.
  const bool may_say = core.consensus.configuration().voters.empty() ||
                       core.consensus.IsVoter(from) || from == core.leader();
  if (!is_itself || !may_say || ended.successor.IsNone()) {
    ++core.stats.unasked;
    return;
  }
  // A leader has it from its own log.
  if (core.consensus.leads()) return;
  core.out.Send({.to = from, .message = ended});
  core.ended = ended;
  farewell_.until = core.now.slow;
}

void SplitResolver::RememberEnd(ClusterId cluster) {
  if (ends_seen_.size() == kEndsSeenMax) ends_seen_.erase(ends_seen_.begin());
  ends_seen_.push_back(cluster);
}

bool SplitResolver::HasSeenEnd(ClusterId cluster) const {
  return std::ranges::contains(ends_seen_, cluster);
}

SlowInstant SplitResolver::NextDeadline(const NodeCore& core) const {
  const SlowInstant next = std::min(merge_.NextDeadline(), next_visit_);
  if (!core.ended.has_value()) return next;
  return std::min({next, farewell_.until, farewell_.next_telling});
}

}  // namespace cachalot
