#include "absl/time/time.h"
#include "engine/base/flatten.h"
#include "engine/types/limits.h"
#include "engine/wire/parts.h"
#include "engine/wire/tables.h"

namespace cachalot::codec {
namespace {

std::vector<MemberFact> ReadFacts(
    Reader& reader, const Vector<Offset<wire::MemberFact>>* facts) {
  return reader.Tables(facts, limits::kMembersMax, "facts");
}

Predecessor ToPredecessor(const wire::Predecessor& lost) {
  return {ToId<ClusterId>(&lost.cluster()), ToId<NodeId>(&lost.member())};
}

ClusterId ToCluster(const wire::WideId& id) { return ToId<ClusterId>(&id); }

LogEnd ReadLogEnd(Reader& reader, const wire::LogEnd* end) {
  if (end == nullptr) return {};
  return {.cluster = ToId<ClusterId>(&end->cluster()),
          .term = reader.Ordinal<Term>(end->term()),
          .index = reader.Ordinal<LogIndex>(end->index())};
}

}  // namespace

Offset<wire::MemberFact> ToTable(Writer& writer, const MemberFact& fact) {
  const auto name = writer.Text(fact.name);
  // Zeros are written too, so that all facts share one vtable and each takes
  // no more than EncodedSizeMax() says.
  writer.builder().ForceDefaults(true);
  const auto table = wire::CreateMemberFact(
      writer.builder(), UnlessNone(fact.id, ToWire(fact.id)),
      UnlessNone(fact.address, ToWire(fact.address)), fact.incarnation, name,
      static_cast<wire::MemberState>(fact.state));
  writer.builder().ForceDefaults(false);
  return table;
}

CACHALOT_FLATTEN MemberFact FromTable(Reader& reader,
                                      const wire::MemberFact& fact) {
  return {.id = ToId<NodeId>(fact.id()),
          .address = ToAddress(fact.address()),
          .name = reader.Text(fact.name(), limits::kNameBytesMax, "name"),
          .incarnation = reader.Ordinal(fact.incarnation()),
          .state = reader.Enum<MemberState>(fact.state(),
                                            wire::MemberState::MAX, "state")};
}

Offset<wire::Ping> ToTable(Writer& writer, const Ping& ping) {
  const auto facts = writer.Tables(ping.facts);
  return wire::CreatePing(writer.builder(), ping.probe, facts,
                          ping.is_roll_call,
                          absl::ToInt64Nanoseconds(ping.leader_trip),
                          absl::ToInt64Nanoseconds(ping.quorum_trip));
}

Ping FromTable(Reader& reader, const wire::Ping& ping) {
  return {.probe = reader.Number(ping.probe()),
          .facts = ReadFacts(reader, ping.facts()),
          .is_roll_call = ping.is_roll_call(),
          .leader_trip =
              reader.Nanoseconds(ping.leader_trip_ns(), absl::ZeroDuration(),
                                 limits::ProbeMax(), "leader_trip"),
          .quorum_trip =
              reader.Nanoseconds(ping.quorum_trip_ns(), absl::ZeroDuration(),
                                 limits::ProbeMax(), "quorum_trip")};
}

Offset<wire::PingRequest> ToTable(Writer& writer, const PingRequest& request) {
  const auto facts = writer.Tables(request.facts);
  return wire::CreatePingRequest(
      writer.builder(), request.probe,
      UnlessNone(request.target, ToWire(request.target)),
      UnlessNone(request.target_address, ToWire(request.target_address)),
      absl::ToInt64Nanoseconds(request.timeout), facts);
}

PingRequest FromTable(Reader& reader, const wire::PingRequest& request) {
  return {
      .probe = reader.Number(request.probe()),
      .target = ToId<NodeId>(request.target()),
      .target_address = ToAddress(request.target_address()),
      .timeout = reader.Nanoseconds(request.timeout_ns(), absl::ZeroDuration(),
                                    limits::ProbeMax(), "timeout"),
      .facts = ReadFacts(reader, request.facts())};
}

Offset<wire::Ack> ToTable(Writer& writer, const Ack& ack) {
  const auto facts = writer.Tables(ack.facts);
  return wire::CreateAck(writer.builder(), ack.probe, facts);
}

Ack FromTable(Reader& reader, const wire::Ack& ack) {
  return {.probe = reader.Number(ack.probe()),
          .facts = ReadFacts(reader, ack.facts())};
}

Offset<wire::Nack> ToTable(Writer& writer, const Nack& nack) {
  const auto facts = writer.Tables(nack.facts);
  return wire::CreateNack(writer.builder(), nack.probe, facts);
}

Nack FromTable(Reader& reader, const wire::Nack& nack) {
  return {.probe = reader.Number(nack.probe()),
          .facts = ReadFacts(reader, nack.facts())};
}

Offset<wire::Gossip> ToTable(Writer& writer, const Gossip& gossip) {
  const auto facts = writer.Tables(gossip.facts);
  return wire::CreateGossip(writer.builder(), facts, gossip.are_absent);
}

Gossip FromTable(Reader& reader, const wire::Gossip& gossip) {
  return {.facts = ReadFacts(reader, gossip.facts()),
          .are_absent = gossip.are_absent()};
}

Offset<wire::PushPull> ToTable(Writer& writer, const PushPull& push_pull) {
  const auto members = writer.Tables(push_pull.members);
  const auto founders = writer.Texts(push_pull.founders);
  const auto name = writer.Text(push_pull.cluster_name);
  const wire::WideId ended = ToWire(push_pull.ended);
  const wire::WideId sought = ToWire(push_pull.sought);
  const auto votes = push_pull.votes == VotingRecord()
                         ? Offset<wire::VotingRecord>(0)
                         : ToTable(writer, push_pull.votes);
  const auto predecessors =
      writer.Structs(push_pull.predecessors, [](const Predecessor& lost) {
        return wire::Predecessor(ToWire(lost.cluster), ToWire(lost.member));
      });
  const LogEnd& end = push_pull.offered.end;
  const wire::LogEnd offered(ToWire(end.cluster), end.term.value(),
                             end.index.value());
  const auto before_offered =
      writer.Structs(push_pull.offered.earlier_clusters,
                     [](const ClusterId& cluster) { return ToWire(cluster); });
  const BootstrapClaim& claim = push_pull.claim;
  const wire::WideId earlier = ToWire(claim.earlier_cluster);
  return wire::CreatePushPull(
      writer.builder(), push_pull.is_reply, push_pull.is_join,
      push_pull.token_base.number(), founders, members, push_pull.is_led, name,
      push_pull.is_first, UnlessNone(push_pull.ended, ended), push_pull.is_lost,
      UnlessNone(push_pull.sought, sought), votes,
      absl::ToInt64Nanoseconds(push_pull.session_ttl_max),
      push_pull.founds_by_order, push_pull.knows_predecessor,
      push_pull.is_newcomer, push_pull.has_opened, push_pull.is_protected,
      predecessors, end == LogEnd() ? nullptr : &offered, before_offered,
      push_pull.offered.is_empty, push_pull.offered.is_ordered,
      push_pull.offered.source, push_pull.offered.checksum,
      push_pull.offered.tokens.number(), claim.is_sole_founder,
      claim.is_initialized, UnlessNone(claim.earlier_cluster, earlier));
}

PushPull FromTable(Reader& reader, const wire::PushPull& push_pull) {
  return {
      .is_reply = push_pull.is_reply(),
      .is_join = push_pull.is_join(),
      .token_base = reader.Token(push_pull.token_base()),
      .is_led = push_pull.is_led(),
      .founders = reader.Texts(push_pull.founders(), limits::kVotersMax,
                               limits::kNameBytesMax, "founders"),
      .is_first = push_pull.is_first(),
      .ended = ToId<ClusterId>(push_pull.ended()),
      .is_lost = push_pull.is_lost(),
      .sought = ToId<ClusterId>(push_pull.sought()),
      .votes = push_pull.votes() == nullptr
                   ? VotingRecord()
                   : FromTable(reader, *push_pull.votes()),
      .session_ttl_max =
          reader.UpToTtlMax(push_pull.session_ttl_max_ns(), "session_ttl_max"),
      .founds_by_order = push_pull.founds_by_order(),
      .knows_predecessor = push_pull.knows_predecessor(),
      .is_newcomer = push_pull.is_newcomer(),
      .has_opened = push_pull.has_opened(),
      .is_protected = push_pull.is_protected(),
      .predecessors = reader.Structs(push_pull.predecessors(), Memory::kPastMax,
                                     "predecessors", ToPredecessor),
      .offered = {ReadLogEnd(reader, push_pull.offered()),
                  reader.Structs(push_pull.before_offered(), Memory::kPastMax,
                                 "before_offered", ToCluster),
                  push_pull.is_offer_empty(), push_pull.is_offer_ordered(),
                  push_pull.offered_source(), push_pull.offered_checksum(),
                  reader.Token(push_pull.offered_tokens())},
      .claim = {.is_sole_founder = push_pull.is_sole_founder(),
                .is_initialized = push_pull.is_initialized(),
                .earlier_cluster =
                    ToId<ClusterId>(push_pull.earlier_cluster())},
      .members = ReadFacts(reader, push_pull.members()),
      .cluster_name = reader.Text(push_pull.cluster_name(),
                                  limits::kNameBytesMax, "cluster_name")};
}

}  // namespace cachalot::codec
