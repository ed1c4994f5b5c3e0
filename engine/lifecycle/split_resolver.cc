#include "engine/lifecycle/split_resolver.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <optional>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/overloaded.h"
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

// If told to leave splits to people, a node gives up nothing but a cluster that
// never was: one in which it knows of no commit.
bool MayGiveUp(const NodeCore& core, const QuorumMonitor& monitor) {
  return core.options.on_split == OnSplit::kMerge ||
         (core.consensus.commit() == LogIndex() &&
          !monitor.was_told_of_leader());
}

// Whether this node speaks for its cluster.
bool MayMerge(const NodeCore& core) {
  return core.phase == Phase::kMember &&
         core.options.on_split == OnSplit::kMerge &&
         core.consensus.HasCommittedInTerm() &&
         core.consensus.HasAppliedAll() && !core.ended.has_value() &&
         !core.table().succession().end.has_value();
}

// A stored log outlasts any outage, so its cluster may yet resume.
bool HasStoredLog(const NodeCore& core) {
  return core.options.keeps_log && (core.consensus.commit() > LogIndex() ||
                                    core.consensus.log().HasMoreThanOpenings());
}

// Members without a disk follow any leader, so they say nothing about a cluster
// that has disks. A member with a disk counts while it is down, too.
bool HasSecondMember(const NodeCore& core) {
  const auto& members = core.membership.others();
  const bool keeps_log = core.options.keeps_log;
  if (keeps_log && members.empty() && core.options.memory.has_value()) {
    const Memory& stored = *core.options.memory;
    return stored.cluster == core.identity.cluster && stored.peers.size() > 1;
  }
  return absl::c_any_of(members, [&](const auto& member) {
    const auto& [id, fact] = member;
    if (!keeps_log) return fact.state <= MemberState::kSuspect;
    return fact.state != MemberState::kLeft && core.FindProfile(id).keeps_log;
  });
}

// A margin of wide steps is half a minute of the clock, and must not put the
// tokens of the host ahead of it (engine/birth/README.md, B7).
uint64_t FindMarginStep(const NodeCore& core) {
  constexpr uint64_t kMinute = 60'000'000'000;
  const bool has_room = core.table().last_token().number() + kMinute <
                        core.WallClock(core.now.fast);
  return has_room ? core.table().token_step() : TokenCounter::kDenseStep;
}

Merge::Standing FindStanding(const NodeCore& core) {
  const bool is_used = core.table().lock_count() > 0;
  size_t voters = core.consensus.configuration().voters.size();
  if (voters == 1) voters = HasSecondMember(core) ? 2 : is_used ? 1 : 0;
  // Coarse, so that it rarely changes between a question and its answer.
  const uint64_t seconds =
      core.consensus.TimeAt(core.now.slow).nanoseconds() / 1'000'000'000;
  return {.cluster = core.identity.cluster,
          .voters = voters,
          .welcome = core.table().succession().welcome,
          .last_token = core.table().last_token(),
          .token_step = FindMarginStep(core),
          .use = {is_used, static_cast<uint8_t>(1 + std::bit_width(seconds))}};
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
  const bool is_better =
      is_led && !monitor.MayBeLed(core) && MayGiveUp(core, monitor);
  if (is_better && names_us) {
    if (!message.is_newcomer || !HasStoredLog(core)) return true;
    newcomer_ = {envelope.cluster, ListenerOf(origin), core.now.slow};
    return false;
  }
  if (is_led && names_us) MeetLedCluster(core, envelope, origin);
  const bool is_worth_asking = is_led && !names_us;
  const bool is_worth_telling = monitor.IsLed(core) && !message.is_reply;
  if (!is_worth_asking && !is_worth_telling) return false;
  if (!admission.TakeTurnToAsk(core.now.slow)) return false;
  PushPull answer{.is_reply = names_us,
                  .token_base = core.identity.token_base,
                  .is_led = monitor.introduced_as_led()};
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
                                   const Origin& origin) {
  const Address address = ListenerOf(origin);
  NoteContact(core, envelope.cluster,
              {.id = envelope.from, .address = address, .met = core.now.slow});
  if (core.consensus.leads()) {
    AskToMerge(core, envelope.cluster);
  } else if (!core.leader().IsNone()) {
    core.out.Send({.to = core.leader(),
                   .message = ClusterMet{.cluster = envelope.cluster,
                                         .address = address}});
  }
}

void SplitResolver::NoteContact(const NodeCore& core, ClusterId cluster,
                                const Merge::Contact& contact) {
  if (!merge_.NoteMet(cluster, contact)) return;
  const bool merges = core.options.on_split == OnSplit::kMerge;
  core.Note([&] {
    return absl::StrCat("cluster ", cluster.ToShortString(),
                        " has a leader, too -> ",
                        merges ? "the smaller one ends" : "tell people");
  });
  core.Observe([&] {
    return SplitFound{.ours = core.identity.cluster,
                      .other = cluster,
                      .address = contact.address,
                      .merges = merges};
  });
}

void SplitResolver::OnClusterMet(NodeCore& core, NodeId from,
                                 const ClusterMet& met) {
  const bool is_another = !met.cluster.IsNone() &&
                          met.cluster != core.identity.cluster &&
                          !HasSeenEnd(met.cluster);
  if (!core.consensus.leads() || !is_another) return;
  NoteContact(core, met.cluster,
              {.id = from,
               .is_of_ours = true,
               .address = met.address,
               .met = core.now.slow});
  AskToMerge(core, met.cluster);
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
                {.id = from, .is_of_ours = true, .met = core.now.slow});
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
                 .address = ListenerOf(origin),
                 .met = core.now.slow});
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
  const std::optional<MergeQuestion> question =
      merge_.Ask(core.now.slow, FindStanding(core), host, core.random.Next());
  if (question.has_value()) SendAcross(core, host, *question);
}

void SplitResolver::Decide(NodeCore& core, RequestRouter& router,
                           const MergeQuestion& question) {
  if (!MayMerge(core)) return;
  const Merge::Standing ours = FindStanding(core);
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
  const Merge::Standing ours = FindStanding(core);
  const std::optional<EndCluster> end = merge_.Receive(ours, answer);
  if (!end.has_value()) return;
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
  if (!core.consensus.leads()) {
    merge_.StopLeading();
  } else if (merge_.has_guests() && MayMerge(core)) {
    for (const MergeAnswer& answer : merge_.TakeAnswers(FindStanding(core))) {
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
                         member->second.address == ListenerOf(origin);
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
  return absl::c_linear_search(ends_seen_, cluster);
}

SlowInstant SplitResolver::NextDeadline(const NodeCore& core) const {
  const SlowInstant next = merge_.NextDeadline();
  if (!core.ended.has_value()) return next;
  return std::min({next, farewell_.until, farewell_.next_telling});
}

}  // namespace cachalot
