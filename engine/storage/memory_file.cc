#include "engine/storage/memory_file.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "engine/base/checksum.h"
#include "engine/storage/bytes.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// Readable, so that a person who looks at the file knows what it is.
constexpr absl::string_view kFileMagic = "Cachalot memory\n";
constexpr size_t kFileChecksumBytes = 8;
constexpr size_t kFormatBytes = 4;
constexpr uint8_t kHasLeft = 1;
constexpr uint8_t kIsOver = 2;
constexpr uint8_t kIsLost = 4;
constexpr uint8_t kHasGivenUp = 8;
// The sum of those that there are, by format.
constexpr uint64_t kFlags[] = {0, 3, 15, 15, 15, 15};
static_assert(std::size(kFlags) == kMemoryFormat + 1);

std::vector<NodeId> ReadIds(uint64_t count, size_t count_max,
                            ByteReader& reader) {
  std::vector<NodeId> ids;
  if (count > count_max) reader.Fail();
  for (uint64_t i = 0; i < count && reader.is_whole(); ++i) {
    ids.push_back(reader.ReadId<NodeId>());
  }
  return ids;
}

std::vector<Address> ReadPeers(uint64_t count, ByteReader& reader) {
  std::vector<Address> peers;
  if (count > limits::kSeedsMax) reader.Fail();
  for (uint64_t i = 0; i < count && reader.is_whole(); ++i) {
    Address& peer = peers.emplace_back();
    for (uint8_t& byte : peer.ip) byte = static_cast<uint8_t>(reader.Number(1));
    peer.port = static_cast<uint16_t>(reader.Number(2));
  }
  return peers;
}

absl::Duration ReadDuration(ByteReader& reader) {
  return absl::Nanoseconds(static_cast<int64_t>(reader.Number(8)));
}

absl::Status DamagedFile(absl::string_view how) {
  return absl::DataLossError(absl::StrCat("is damaged: ", how));
}

bool AreVoters(const std::vector<NodeId>& ids) {
  return ids.size() <= limits::kVotersMax &&
         std::adjacent_find(ids.begin(), ids.end(), std::greater_equal<>()) ==
             ids.end();
}

template <typename Id>
bool AreDistinct(std::vector<Id> ids) {
  std::sort(ids.begin(), ids.end());
  return std::adjacent_find(ids.begin(), ids.end()) == ids.end();
}

bool AreVotes(const VotingRecord& votes) {
  return votes.ids.size() <= VotingRecord::kIdsMax && AreDistinct(votes.ids) &&
         AreVoters(votes.voters) && AreVoters(votes.outgoing);
}

// Each is of a cluster, which is there once.
bool IsPast(const std::vector<PastCluster>& past) {
  std::vector<ClusterId> clusters;
  for (const PastCluster& before : past) {
    if (before.cluster.IsNone() || !AreVotes(before.votes)) return false;
    clusters.push_back(before.cluster);
  }
  return past.size() <= Memory::kPastMax && AreDistinct(std::move(clusters));
}

bool IsValid(const Memory& memory) {
  return AreVotes(memory.votes) && IsPast(memory.past) && memory.starts >= 1 &&
         memory.starts <= kStartsMax &&
         memory.session_ttl_max >= absl::ZeroDuration() &&
         memory.session_ttl_max <= limits::TtlMax() &&
         memory.token_lead <= limits::kTokenFloorMax &&
         memory.peers.size() <= limits::kSeedsMax &&
         std::none_of(memory.peers.begin(), memory.peers.end(),
                      [](const Address& peer) { return peer.IsNone(); });
}

void WriteVotes(const VotingRecord& votes, ByteWriter& writer) {
  writer.Number(votes.last_term.value(), 8);
  writer.Number(votes.configured_at.value(), 8);
  writer.Number(votes.founders, 8);
  for (const auto* ids : {&votes.ids, &votes.voters, &votes.outgoing}) {
    writer.Number(ids->size(), 1);
    for (const NodeId& id : *ids) writer.Id(id);
  }
}

VotingRecord ReadVotes(ByteReader& reader) {
  VotingRecord votes;
  votes.last_term = Term(reader.Number(8));
  votes.configured_at = LogIndex(reader.Number(8));
  votes.founders = reader.Number(8);
  votes.ids = ReadIds(reader.Number(1), VotingRecord::kIdsMax, reader);
  votes.voters = ReadIds(reader.Number(1), limits::kVotersMax, reader);
  votes.outgoing = ReadIds(reader.Number(1), limits::kVotersMax, reader);
  return votes;
}

// What follows the token in formats 4 and 5. Returns the cluster's name.
absl::string_view ReadRest(uint64_t name_size, uint64_t peers,
                           ByteReader& reader, Memory& memory) {
  memory.session_ttl_max = ReadDuration(reader);
  memory.given_up_id = reader.ReadId<NodeId>();
  memory.tokens_told_to = reader.ReadId<ClusterId>();
  const uint64_t past = reader.Number(1);
  const absl::string_view name = reader.Text(name_size);
  memory.peers = ReadPeers(peers, reader);
  memory.votes = ReadVotes(reader);
  for (uint64_t i = 0; i < past && reader.is_whole(); ++i) {
    PastCluster& before = memory.past.emplace_back();
    before.cluster = reader.ReadId<ClusterId>();
    const uint64_t flags = reader.Number(1);
    if ((flags & ~uint64_t{kIsOver | kIsLost}) != 0) reader.Fail();
    before.is_over = (flags & kIsOver) != 0;
    before.is_lost = (flags & kIsLost) != 0;
    before.votes = ReadVotes(reader);
  }
  return name;
}

// The same in formats 1 to 3.
absl::string_view ReadEarlierRest(uint64_t format, uint64_t name_size,
                                  uint64_t peers, ByteReader& reader,
                                  Memory& memory) {
  VotingRecord& votes = memory.votes;
  uint64_t ids = 0;
  uint64_t voters = 0;
  uint64_t outgoing = 0;
  if (format >= 2) {
    votes.last_term = Term(reader.Number(8));
    votes.configured_at = LogIndex(reader.Number(8));
    votes.founders = reader.Number(8);
    memory.session_ttl_max = ReadDuration(reader);
    if (format == 3) {
      const auto birth = reader.ReadId<ClusterId>();
      const auto id = reader.ReadId<NodeId>();
      // It was kept when the birth had become the cluster.
      if (!birth.IsNone() && birth != memory.cluster) {
        memory.past = {{.cluster = birth, .votes = {.ids = {id}}}};
      }
      memory.given_up_id = reader.ReadId<NodeId>();
      memory.tokens_told_to = reader.ReadId<ClusterId>();
    }
    ids = reader.Number(1);
    voters = reader.Number(1);
    outgoing = reader.Number(1);
  }
  const absl::string_view name = reader.Text(name_size);
  memory.peers = ReadPeers(peers, reader);
  votes.ids = ReadIds(ids, VotingRecord::kIdsMax, reader);
  votes.voters = ReadIds(voters, limits::kVotersMax, reader);
  votes.outgoing = ReadIds(outgoing, limits::kVotersMax, reader);
  return name;
}

// Of what is the same in every format: the first bytes and the last.
absl::Status CheckFrame(absl::string_view bytes) {
  if (bytes.empty()) return DamagedFile("it is empty");
  // A part of the magic may be all that is left of the file.
  const absl::string_view start = bytes.substr(0, kFileMagic.size());
  if (!absl::StartsWith(kFileMagic, start)) {
    return absl::InvalidArgumentError("is not a cluster metadata file");
  }
  if (bytes.size() > kMemoryFileBytesMax) {
    return DamagedFile(
        absl::StrCat("it has more than ", kMemoryFileBytesMax, " bytes"));
  }
  if (bytes.size() < kFileMagic.size() + kFormatBytes + kFileChecksumBytes) {
    return DamagedFile("it is truncated");
  }
  const absl::string_view body =
      bytes.substr(0, bytes.size() - kFileChecksumBytes);
  const uint64_t checksum =
      ByteReader(bytes.substr(body.size())).Number(kFileChecksumBytes);
  if (Checksum(body) != checksum)
    return DamagedFile("its checksum does not match");
  return absl::OkStatus();
}

}  // namespace

std::string EncodeMemory(absl::string_view cluster_name, const Memory& memory) {
  CHECK(!cluster_name.empty());
  CHECK(cluster_name.size() <= limits::kNameBytesMax);
  CHECK(IsValid(memory));
  ByteWriter writer;
  writer.Text(kFileMagic);
  writer.Number(memory.token_lead == 0 ? 4 : 5, kFormatBytes);
  writer.Number(cluster_name.size(), 1);
  writer.Number((memory.has_left ? kHasLeft : 0u) |
                    (memory.is_over ? kIsOver : 0u) |
                    (memory.is_lost ? kIsLost : 0u) |
                    (memory.has_given_up ? kHasGivenUp : 0u),
                1);
  writer.Number(memory.peers.size(), 2);
  writer.Number(memory.starts, 8);
  writer.Id(memory.cluster);
  writer.Number(memory.tokens_seen.number(), 8);
  writer.Number(
      static_cast<uint64_t>(absl::ToInt64Nanoseconds(memory.session_ttl_max)),
      8);
  writer.Id(memory.given_up_id);
  writer.Id(memory.tokens_told_to);
  writer.Number(memory.past.size(), 1);
  writer.Text(cluster_name);
  for (const Address& peer : memory.peers) {
    for (const uint8_t byte : peer.ip) writer.Number(byte, 1);
    writer.Number(peer.port, 2);
  }
  WriteVotes(memory.votes, writer);
  for (const PastCluster& before : memory.past) {
    writer.Id(before.cluster);
    writer.Number(
        (before.is_over ? kIsOver : 0u) | (before.is_lost ? kIsLost : 0u), 1);
    WriteVotes(before.votes, writer);
  }
  if (memory.token_lead != 0) writer.Number(memory.token_lead, 8);
  writer.Number(Checksum(writer.bytes()), kFileChecksumBytes);
  return writer.Take();
}

absl::StatusOr<Memory> DecodeMemory(absl::string_view cluster_name,
                                    absl::string_view bytes,
                                    std::string* other_name) {
  const absl::Status frame = CheckFrame(bytes);
  if (!frame.ok()) return frame;
  ByteReader reader(
      bytes.substr(kFileMagic.size(),
                   bytes.size() - kFileMagic.size() - kFileChecksumBytes));
  const uint64_t format = reader.Number(kFormatBytes);
  if (format > kMemoryFormat) {
    return absl::UnimplementedError(absl::StrCat(
        "has format ", format, ", but this version reads formats up to ",
        kMemoryFormat, ": a later version of Cachalot wrote it"));
  }
  const uint64_t name_size = reader.Number(1);
  const uint64_t flags = reader.Number(1);
  const uint64_t peers = reader.Number(2);
  Memory memory;
  memory.has_left = (flags & kHasLeft) != 0;
  memory.is_over = (flags & kIsOver) != 0;
  memory.is_lost = (flags & kIsLost) != 0;
  memory.has_given_up = (flags & kHasGivenUp) != 0;
  memory.starts = reader.Number(8);
  memory.cluster = reader.ReadId<ClusterId>();
  const uint64_t token = reader.Number(8);
  const absl::string_view name =
      format < 4 ? ReadEarlierRest(format, name_size, peers, reader, memory)
                 : ReadRest(name_size, peers, reader, memory);
  if (format == 5) {
    memory.token_lead = reader.Number(8);
    if (memory.token_lead == 0) reader.Fail();
  }
  if (format == 0 || name.empty() || name.size() > limits::kNameBytesMax ||
      flags > kFlags[format] || token > FencingToken::kMax ||
      !reader.IsDone() || !IsValid(memory)) {
    return DamagedFile("its checksum matches, but its contents are invalid");
  }
  memory.tokens_seen = FencingToken(token);
  if (name != cluster_name) {
    if (other_name != nullptr) *other_name = std::string(name);
    return absl::FailedPreconditionError(
        absl::StrCat("belongs to the cluster \"", absl::CHexEscape(name),
                     "\", but this process is configured for the cluster \"",
                     absl::CHexEscape(cluster_name), "\""));
  }
  return memory;
}

}  // namespace cachalot
