#include <cstdint>

#include "engine/types/limits.h"
#include "engine/wire/parts.h"
#include "engine/wire/tables.h"

namespace cachalot::codec {
namespace {

uint32_t ReadVoters(Reader& reader, uint32_t voters) {
  return static_cast<uint32_t>(reader.UpTo(limits::kVotersMax, voters));
}

template <typename Table>
ClusterUse ReadUse(Reader& reader, const Table& table) {
  return {
      table.is_used(), table.age(),
      reader.Enum<ClusterUse::Stake>(table.stake(), wire::Stake::MAX, "stake")};
}

}  // namespace

Offset<wire::ClusterMet> ToTable(Writer& writer, const ClusterMet& met) {
  return wire::CreateClusterMet(
      writer.builder(), UnlessNone(met.cluster, ToWire(met.cluster)),
      UnlessNone(met.address, ToWire(met.address)), met.is_protected,
      met.is_chosen, met.is_successor);
}

Offset<wire::MergeQuestion> ToTable(Writer& writer,
                                    const MergeQuestion& question) {
  return wire::CreateMergeQuestion(
      writer.builder(), UnlessNone(question.guest, ToWire(question.guest)),
      UnlessNone(question.host, ToWire(question.host)), question.number,
      question.voters, question.welcome, question.token_floor.number(),
      question.use.is_used, question.use.age,
      static_cast<wire::Stake>(question.use.stake));
}

Offset<wire::MergeAnswer> ToTable(Writer& writer, const MergeAnswer& answer) {
  return wire::CreateMergeAnswer(
      writer.builder(), UnlessNone(answer.guest, ToWire(answer.guest)),
      UnlessNone(answer.host, ToWire(answer.host)), answer.number,
      answer.voters, answer.welcome, answer.use.is_used, answer.use.age,
      static_cast<wire::Stake>(answer.use.stake));
}

Offset<wire::ClusterEnded> ToTable(Writer& writer, const ClusterEnded& ended) {
  return wire::CreateClusterEnded(
      writer.builder(), UnlessNone(ended.successor, ToWire(ended.successor)),
      UnlessNone(ended.address, ToWire(ended.address)),
      ended.last_token.number());
}

ClusterMet FromTable(Reader& /*reader*/, const wire::ClusterMet& met) {
  return {.cluster = ToId<ClusterId>(met.cluster()),
          .address = ToAddress(met.address()),
          .is_protected = met.is_protected(),
          .is_chosen = met.is_chosen(),
          .is_successor = met.is_successor()};
}

MergeQuestion FromTable(Reader& reader, const wire::MergeQuestion& question) {
  return {.guest = ToId<ClusterId>(question.guest()),
          .host = ToId<ClusterId>(question.host()),
          .number = question.number(),
          .voters = ReadVoters(reader, question.voters()),
          .welcome = reader.UpTo(limits::kWelcomeMax, question.welcome()),
          .token_floor = reader.TokenFloor(question.token_floor()),
          .use = ReadUse(reader, question)};
}

MergeAnswer FromTable(Reader& reader, const wire::MergeAnswer& answer) {
  return {.guest = ToId<ClusterId>(answer.guest()),
          .host = ToId<ClusterId>(answer.host()),
          .number = answer.number(),
          .voters = ReadVoters(reader, answer.voters()),
          .welcome = reader.UpTo(limits::kWelcomeMax, answer.welcome()),
          .use = ReadUse(reader, answer)};
}

ClusterEnded FromTable(Reader& reader, const wire::ClusterEnded& ended) {
  return {.successor = ToId<ClusterId>(ended.successor()),
          .address = ToAddress(ended.address()),
          .last_token = reader.Token(ended.last_token())};
}

}  // namespace cachalot::codec
