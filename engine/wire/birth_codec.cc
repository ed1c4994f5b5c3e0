#include <algorithm>
#include <functional>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/limits.h"
#include "engine/wire/parts.h"
#include "engine/wire/tables.h"

namespace cachalot::codec {
namespace {

Offset<Vector<const wire::WideId*>> WriteIds(Writer& writer,
                                             const std::vector<NodeId>& ids) {
  return writer.Structs(ids, [](const NodeId& id) { return ToWire(id); });
}

std::vector<NodeId> ReadIds(Reader& reader,
                            const Vector<const wire::WideId*>* ids,
                            size_t count_max, const char* field) {
  return reader.Structs(ids, count_max, field, [](const wire::WideId& id) {
    return ToId<NodeId>(&id);
  });
}

// They rise.
std::vector<NodeId> ReadVoters(Reader& reader,
                               const Vector<const wire::WideId*>* ids) {
  std::vector<NodeId> voters =
      ReadIds(reader, ids, limits::kVotersMax, "voters");
  const auto fall =
      std::adjacent_find(voters.begin(), voters.end(), std::greater_equal<>());
  reader.Require(fall == voters.end(), "voters");
  return voters;
}

}  // namespace

Offset<wire::VotingRecord> ToTable(Writer& writer, const VotingRecord& votes) {
  const auto ids = WriteIds(writer, votes.ids);
  const auto voters = WriteIds(writer, votes.voters);
  const auto outgoing = WriteIds(writer, votes.outgoing);
  return wire::CreateVotingRecord(
      writer.builder(), ids, votes.last_term.value(),
      votes.configured_at.value(), voters, outgoing, votes.founders);
}

VotingRecord FromTable(Reader& reader, const wire::VotingRecord& votes) {
  return {.ids = ReadIds(reader, votes.ids(), VotingRecord::kIdsMax, "ids"),
          .last_term = reader.Ordinal<Term>(votes.last_term()),
          .configured_at = reader.Ordinal<LogIndex>(votes.configured_at()),
          .voters = ReadVoters(reader, votes.voters()),
          .outgoing = ReadVoters(reader, votes.outgoing()),
          .founders = votes.founders()};
}

Offset<wire::BirthInvitation> ToTable(Writer& writer,
                                      const BirthInvitation& invitation) {
  const auto founders =
      ToTable(writer, Configuration{.voters = invitation.voters});
  return wire::CreateBirthInvitation(
      writer.builder(), invitation.attempt,
      UnlessNone(invitation.cluster, ToWire(invitation.cluster)),
      invitation.token_base.number(),
      absl::ToInt64Nanoseconds(invitation.quarantine), founders,
      invitation.source);
}

BirthInvitation FromTable(Reader& reader,
                          const wire::BirthInvitation& invitation) {
  BirthInvitation result = {
      .attempt = reader.Number(invitation.attempt()),
      .cluster = ToId<ClusterId>(invitation.cluster()),
      .token_base = reader.TokenFloor(invitation.token_base()),
      .quarantine = reader.UpToTtlMax(invitation.quarantine_ns(), "quarantine"),
      .source = invitation.source()};
  if (reader.Require(invitation.founders() != nullptr, "founders")) {
    result.voters = FromTable(reader, *invitation.founders()).voters;
  }
  return result;
}

Offset<wire::BirthAcceptance> ToTable(Writer& writer,
                                      const BirthAcceptance& acceptance) {
  return wire::CreateBirthAcceptance(
      writer.builder(),
      UnlessNone(acceptance.cluster, ToWire(acceptance.cluster)));
}

BirthAcceptance FromTable(Reader& /*reader*/,
                          const wire::BirthAcceptance& acceptance) {
  return {.cluster = ToId<ClusterId>(acceptance.cluster())};
}

}  // namespace cachalot::codec
