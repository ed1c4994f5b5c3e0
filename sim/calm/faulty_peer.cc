#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "engine/node/node.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"
#include "sim/calm/episodes.h"
#include "sim/calm/steps.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {
namespace {

constexpr uint64_t kImplausible = uint64_t{1} << 60;
constexpr NodeId kStranger = {7, 7};

Actions RunTurn(Node& node, const Now& now, const Event& event) {
  Actions actions = node.Step(now, event);
  for (Action& action : node.Step(now, TurnEnded()))
    actions.push_back(std::move(action));
  return actions;
}

// The last such message for `to`, or an empty one.
template <typename Kind>
Envelope FindSent(const Actions& actions, NodeId to) {
  Envelope found = {.message = Kind()};
  for (const Action& action : actions) {
    const auto* const frame = std::get_if<SendFrame>(&action);
    const auto* const answer = std::get_if<AnswerFrame>(&action);
    const auto sent = Decode(frame != nullptr    ? frame->bytes
                             : answer != nullptr ? answer->bytes
                                                 : std::string());
    if (sent.ok() && sent->to == to &&
        std::holds_alternative<Kind>(sent->message))
      found = *sent;
  }
  return found;
}

auto BeliefsOf(const Node& node) {
  const Consensus& consensus = node.consensus();
  return std::tuple(node.identity(), consensus.term(), consensus.role(),
                    node.leader(), consensus.last_index(), consensus.commit(),
                    consensus.MayGo(), consensus.HasLeavers(),
                    node.membership().self(), node.membership().others());
}

uint64_t CountDropped(const Node& node) {
  const NodeStats& stats = node.stats();
  const Membership::Stats& members = node.membership().stats();
  return stats.undecodable + stats.other_version + stats.other_name +
         stats.misaddressed + stats.misadvertised + stats.impersonations +
         stats.lists_in_datagrams + stats.strangers +
         node.consensus().counters().malformed + members.implausible +
         members.misplaced + members.unserved;
}

// Copies of a node receive variants of an envelope that a peer has sent to it.
struct Recipient {
  enum class Drop : uint8_t { kCounted, kSilent };

  Node Receive(const Event& event) const {
    Node copy = node;
    RunTurn(copy, copy.now(), event);
    return copy;
  }
  void DemandDropped(const char* what, const Event& event,
                     Drop drop = Drop::kCounted) const {
    const Node copy = Receive(event);
    stage.Demand(BeliefsOf(copy) == BeliefsOf(node),
                 Say(what, " has no effect"));
    stage.Demand(CountDropped(copy) ==
                     CountDropped(node) + (drop == Drop::kCounted ? 1 : 0),
                 Say(what, " is counted as it should be"));
  }
  FrameReceived Edit(absl::FunctionRef<void(Envelope&)> edit) const {
    Envelope envelope = honest;
    edit(envelope);
    return {honest.from_address, Encode(envelope)};
  }
  FrameReceived With(const Message& message) const {
    return Edit([&](Envelope& envelope) { envelope.message = message; });
  }

  Stage& stage;
  const Node& node;
  Envelope honest;
};

void ForgeEnvelopes(const Recipient& to) {
  using Edit = void (*)(Envelope&);
  for (const auto& [what, edit] : std::vector<std::pair<const char*, Edit>>{
           {"another cluster name", [](Envelope& e) { ++e.cluster_name; }},
           {"a message without a cluster", [](Envelope& e) { e.cluster = {}; }},
           {"a message for another node",
            [](Envelope& e) { e.to = kStranger; }},
           {"a message for any node", [](Envelope& e) { e.to = {}; }},
           {"a message without a sender", [](Envelope& e) { e.from = {}; }},
           {"an unknown feature", [](Envelope& e) { e.needs = 1U << 30; }}}) {
    to.DemandDropped(what, to.Edit(edit));
  }
  for (const char* const text :
       {"127.0.0.1:7", "[::1]:7", "[0:0:0:0:0:0:0:1]:7"}) {
    const Address loopback = Address::Parse(text).value_or(Address());
    to.stage.Demand(Address::Parse(loopback.ToString()) == loopback,
                    "an address can be typed as it is shown");
    to.DemandDropped("a remote sender at a loopback address",
                     to.Edit([&](Envelope& e) { e.from_address = loopback; }));
    to.DemandDropped("a remote member at a loopback address",
                     to.With(Gossip{{{kStranger, loopback, "x"}}}));
  }
  FrameReceived frame = to.With(PushPull());
  to.DemandDropped("a list in a datagram",
                   DatagramReceived{frame.from, frame.bytes});
  frame.speaker = {to.honest.from.low + 1, "other"};
  to.DemandDropped("the certificate of another member", frame);
  const MemberFact renamed = {to.honest.from, frame.from, "x", 1000};
  for (const Message& message :
       {Message(Gossip{{renamed}}), Message(PushPull{.members = {renamed}}),
        Message(Forward{{OpenSession{{renamed.id, 9}, kEpisodeTtl, "x"}}})}) {
    frame = to.With(message);
    frame.speaker = {renamed.id.low, "certified"};
    to.DemandDropped("a name that the certificate lacks", frame);
  }
  frame.bytes.resize(to.stage.chance().Below(16));
  to.DemandDropped("the beginning of a message", frame);
}

void ForgeGossip(const Recipient& to) {
  const Address address = to.honest.from_address;
  MemberFact self = to.node.membership().self();
  self.incarnation = kImplausible;
  for (const MemberFact& fact :
       {self, MemberFact{{}, address}, MemberFact{kStranger},
        MemberFact{kStranger, address, "x", kImplausible},
        MemberFact{kStranger, address,
                   std::string(limits::kNameBytesMax + 1, 'x')}}) {
    to.DemandDropped("an impossible member", to.With(Gossip{{fact}}));
  }
  to.DemandDropped("an indirect probe on a stream",
                   to.With(PingRequest{.target = to.honest.from,
                                       .target_address = address}));
  const FrameReceived probe =
      to.With(PingRequest{.target = kStranger, .target_address = address});
  to.DemandDropped("a probe of an unknown address",
                   DatagramReceived{probe.from, probe.bytes});
}

void ForgeAppends(const Recipient& to) {
  const Consensus& consensus = to.node.consensus();
  const Term term = consensus.term();
  const ClusterTime time = consensus.log().TimeAt(consensus.last_index());
  const SharedBytes nothing(EncodeCommands({}));
  Append append = {.term = term,
                   .previous_index = consensus.last_index(),
                   .previous_term = term};
  for (const Entry& entry :
       {Entry{Term(term.value() - 1), time, {}, nothing},
        Entry{term.Next(), time, {}, nothing}, Entry{term, {}, {}, nothing},
        Entry{term, ClusterTime(kImplausible * 4), {}, nothing},
        Entry{term, time, EntryKind::kConfiguration, nothing}}) {
    append.entries = {entry};
    to.DemandDropped("an impossible entry", to.With(append));
  }
  append.entries = {{term, time, {}, nothing}};
  to.stage.Demand(to.Receive(to.With(append)).consensus().last_index() ==
                      consensus.last_index().Next(),
                  "the same append with a possible entry is accepted");
  const SnapshotChunk chunk = {.term = term,
                               .index = consensus.last_index().Next(),
                               .index_term = term,
                               .time = time,
                               .configuration = consensus.configuration(),
                               .total = 16,
                               .bytes = "no table"};
  for (const Message& message : {Message(append), Message(chunk)}) {
    to.DemandDropped("a second leader of the term", to.Edit([&](Envelope& e) {
      e = {.cluster_name = e.cluster_name,
           .cluster = e.cluster,
           .from = kStranger,
           .to = e.to,
           .message = message};
    }));
  }
  using Edit = void (*)(SnapshotChunk&);
  for (const Edit edit : std::vector<Edit>{
           [](SnapshotChunk& c) { c.index_term = c.term.Next(); },
           [](SnapshotChunk& c) { c.index = LogIndex(kImplausible); },
           [](SnapshotChunk& c) { c.time = {}; },
           [](SnapshotChunk& c) { c.total = c.bytes.size(); }}) {
    SnapshotChunk edited = chunk;
    edit(edited);
    to.DemandDropped("an impossible snapshot", to.With(edited));
  }
  append.term = Term(kImplausible);
  to.DemandDropped("an implausible term", to.With(append));
}

// These may come from a correct peer, late.
void SendOutOfTurn(const Recipient& to) {
  const Term term = to.node.consensus().term();
  const Term former(term.value() - 1);
  const auto clock = static_cast<uint64_t>(to.node.now().slow.nanoseconds());
  for (const Message& message : std::vector<Message>{
           TimeoutNow{to.node.consensus().leads() ? term : former},
           VoteReply{term, true}, Append{.term = former},
           VoteRequest{.term = term.Next(),
                       .last_index = LogIndex(1000000),
                       .last_term = term},
           LeaveReply{former, clock}, LeaveReply{term, clock + 1},
           ClusterEnded{}, BirthAcceptance{to.honest.cluster}}) {
    to.DemandDropped(
        Say("a message of kind ", message.index(), " out of turn").c_str(),
        to.With(message), Recipient::Drop::kSilent);
  }
}

void ForgeRequests(const Recipient& leader) {
  const Consensus& consensus = leader.node.consensus();
  leader.DemandDropped("an acknowledgement of a future entry",
                       leader.With(AppendReply{consensus.term(), true,
                                               consensus.last_index().Next()}));
  leader.DemandDropped("a forwarded expiry", leader.With(Forward{{Expire()}}));
  leader.DemandDropped(
      "a command for another node",
      leader.With(Forward{{CloseSession{{leader.node.id(), 1}}}}));
}

}  // namespace

void HearAFaultyPeer(Stage& stage) {
  // So that the log ends with an entry that all have saved.
  DemandService(stage, kHandoverMax);
  stage.Wait(2 * kOneHeartbeat);
  const HostId host = PickFollowingVoter(stage);
  if (stage.has_failed()) return;
  Node leader = LeaderOf(stage);
  Node follower = *stage.world().node(host);
  const Now later = {leader.now().slow + kOneHeartbeat,
                     leader.now().fast + kOneHeartbeat};
  const Envelope heartbeat =
      FindSent<Append>(RunTurn(leader, later, TimeAdvanced()), follower.id());
  const Envelope reply = FindSent<AppendReply>(
      RunTurn(follower, follower.now(),
              FrameReceived{heartbeat.from_address, Encode(heartbeat)}),
      leader.id());
  const Recipient of_follower = {stage, follower, heartbeat};
  const Recipient of_leader = {stage, leader, reply};
  for (const Recipient* const to : {&of_follower, &of_leader}) {
    // The reply to an append with entries waits for the disk.
    if (to->honest.from.IsNone()) continue;
    ForgeEnvelopes(*to);
    ForgeGossip(*to);
    SendOutOfTurn(*to);
    to == &of_leader ? ForgeRequests(*to) : ForgeAppends(*to);
  }
}

}  // namespace cachalot::sim
