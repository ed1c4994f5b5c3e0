#include "engine/storage/change_codec.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "engine/base/shared_bytes.h"
#include "engine/storage/bytes.h"
#include "engine/storage/memory_file.h"
#include "engine/types/cluster_time.h"
#include "engine/types/ids.h"
#include "engine/wire/codec.h"

namespace cachalot {
namespace {

// The parts that a change has.
constexpr uint64_t kIdentity = 1;
constexpr uint64_t kSnapshot = 2;
constexpr uint64_t kDropsLog = 4;
constexpr uint64_t kEntries = 8;
constexpr uint64_t kTerm = 16;
constexpr uint64_t kMemory = 32;
constexpr uint64_t kSnapshotParts = 64;
constexpr uint64_t kWitnessed = 128;
constexpr uint64_t kPartsMax = 255;

// Above any index that can be reached.
constexpr uint64_t kIndexMax = uint64_t{1} << 62;

void Put(const Identity& identity, ByteWriter& writer) {
  writer.Id(identity.node);
  writer.Id(identity.cluster);
  writer.Number(identity.token_base.number(), 8);
  writer.Number(
      static_cast<uint64_t>(absl::ToInt64Nanoseconds(identity.quarantine)), 8);
}

void Put(const Snapshot& snapshot, ByteWriter& writer) {
  writer.Number(snapshot.index.value(), 8);
  writer.Number(snapshot.term.value(), 8);
  writer.Number(snapshot.time.nanoseconds(), 8);
  writer.Sized(EncodeConfiguration(snapshot.configuration));
  writer.Sized(snapshot.table);
}

void Put(const Entry& entry, ByteWriter& writer) {
  writer.Number(entry.term.value(), 8);
  writer.Number(entry.time.nanoseconds(), 8);
  writer.Number(static_cast<uint8_t>(entry.kind), 1);
  writer.Sized(entry.payload.view());
}

void Put(const SnapshotPart& part, ByteWriter& writer) {
  writer.Id(part.from);
  writer.Number(part.offset, 8);
  writer.Number(part.total, 8);
  Put(part.snapshot, writer);
}

void Put(const Witnessed& other, ByteWriter& writer) {
  writer.Id(other.id);
  writer.Number(other.process, 8);
  writer.Number(other.promised.term.value(), 8);
  writer.Number(other.promised.index.value(), 8);
  writer.Number(other.promised.has_voted ? 1 : 0, 1);
}

template <typename Item>
void Put(const std::vector<Item>& items, ByteWriter& writer) {
  writer.Number(items.size(), 8);
  for (const Item& item : items) Put(item, writer);
}

absl::Status Senseless() {
  return absl::DataLossError(
      "a record is complete, but its contents are invalid");
}

bool Take(ByteReader& reader, Identity& identity) {
  identity.node = reader.ReadId<NodeId>();
  identity.cluster = reader.ReadId<ClusterId>();
  const uint64_t token_base = reader.Number(8);
  if (token_base > FencingToken::kMax) return false;
  identity.token_base = FencingToken(token_base);
  identity.quarantine =
      absl::Nanoseconds(static_cast<int64_t>(reader.Number(8)));
  return identity.quarantine >= absl::ZeroDuration();
}

bool Take(ByteReader& reader, Snapshot& snapshot) {
  snapshot.index = LogIndex(reader.Number(8));
  snapshot.term = Term(reader.Number(8));
  snapshot.time = ClusterTime(reader.Number(8));
  // A copy, since the codec wants its bytes aligned.
  absl::StatusOr<Configuration> configuration =
      DecodeConfiguration(std::string(reader.Sized()));
  if (!configuration.ok()) return false;
  snapshot.configuration = *std::move(configuration);
  snapshot.table = absl::Cord(reader.Sized());
  return snapshot.index.value() <= kIndexMax;
}

bool Take(ByteReader& reader, Entry& entry) {
  entry.term = Term(reader.Number(8));
  entry.time = ClusterTime(reader.Number(8));
  const uint64_t kind = reader.Number(1);
  entry.kind = static_cast<EntryKind>(kind);
  entry.payload = SharedBytes(std::string(reader.Sized()));
  return kind <= static_cast<uint64_t>(EntryKind::kConfiguration);
}

bool Take(ByteReader& reader, SnapshotPart& part) {
  part.from = reader.ReadId<NodeId>();
  part.offset = reader.Number(8);
  part.total = reader.Number(8);
  return Take(reader, part.snapshot) && part.offset <= part.total &&
         part.snapshot.table.size() <= part.total - part.offset;
}

bool Take(ByteReader& reader, Witnessed& other) {
  other.id = reader.ReadId<NodeId>();
  other.process = reader.Number(8);
  other.promised.term = Term(reader.Number(8));
  other.promised.index = LogIndex(reader.Number(8));
  const uint64_t has_voted = reader.Number(1);
  other.promised.has_voted = has_voted == 1;
  return has_voted <= 1 && other.promised.index.value() <= kIndexMax;
}

// At least one. Whatever their count says, they end with the bytes.
template <typename Item>
bool Take(ByteReader& reader, std::vector<Item>& items) {
  for (uint64_t count = reader.Number(8); count > 0; --count) {
    if (!Take(reader, items.emplace_back()) || !reader.is_whole()) return false;
  }
  return !items.empty();
}

}  // namespace

std::string EncodeChange(absl::string_view cluster_name,
                         const StateChange& change) {
  ByteWriter writer;
  writer.Number((change.identity.has_value() ? kIdentity : 0) |
                    (change.snapshot.has_value() ? kSnapshot : 0) |
                    (change.drops_log ? kDropsLog : 0) |
                    (change.entries.empty() ? 0 : kEntries) |
                    (change.term.has_value() ? kTerm : 0) |
                    (change.memory.has_value() ? kMemory : 0) |
                    (change.parts.empty() ? 0 : kSnapshotParts) |
                    (change.witnessed.empty() ? 0 : kWitnessed),
                8);
  if (change.identity.has_value()) Put(*change.identity, writer);
  if (change.snapshot.has_value()) Put(*change.snapshot, writer);
  if (!change.entries.empty()) {
    writer.Number(change.first.value(), 8);
    Put(change.entries, writer);
  }
  if (change.term.has_value()) {
    writer.Number(change.term->value(), 8);
    writer.Id(change.vote);
  }
  if (change.memory.has_value()) {
    writer.Sized(EncodeMemory(cluster_name, *change.memory));
  }
  if (!change.parts.empty()) Put(change.parts, writer);
  if (!change.witnessed.empty()) Put(change.witnessed, writer);
  return writer.Take();
}

absl::StatusOr<StateChange> DecodeChange(absl::string_view cluster_name,
                                         absl::string_view bytes) {
  ByteReader reader(bytes);
  StateChange change;
  const uint64_t parts = reader.Number(8);
  bool is_sound = parts <= kPartsMax;
  if ((parts & kIdentity) != 0) {
    is_sound = Take(reader, change.identity.emplace()) && is_sound;
  }
  if ((parts & kSnapshot) != 0) {
    is_sound = Take(reader, change.snapshot.emplace()) && is_sound;
  }
  change.drops_log = (parts & kDropsLog) != 0;
  if ((parts & kEntries) != 0) {
    change.first = LogIndex(reader.Number(8));
    is_sound = is_sound && change.first.value() <= kIndexMax &&
               Take(reader, change.entries);
  }
  if (!is_sound) return Senseless();
  if ((parts & kTerm) != 0) {
    change.term = Term(reader.Number(8));
    change.vote = reader.ReadId<NodeId>();
  }
  if ((parts & kMemory) != 0) {
    absl::StatusOr<Memory> memory = DecodeMemory(cluster_name, reader.Sized());
    if (!memory.ok()) return memory.status();
    change.memory = *std::move(memory);
  }
  if ((parts & kSnapshotParts) != 0) is_sound = Take(reader, change.parts);
  if ((parts & kWitnessed) != 0) {
    is_sound = is_sound && Take(reader, change.witnessed);
  }
  if (!is_sound || !reader.IsDone()) return Senseless();
  return change;
}

}  // namespace cachalot
