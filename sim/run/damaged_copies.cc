#include "sim/run/damaged_copies.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/checksum.h"
#include "engine/base/random.h"
#include "engine/lifecycle/salvage.h"
#include "engine/locks/lock_table.h"
#include "engine/storage/backup_file.h"
#include "engine/storage/bytes.h"
#include "engine/storage/change_codec.h"
#include "engine/types/limits.h"

namespace cachalot::sim {
namespace {

constexpr int kCopiesOfEach = 6;
constexpr size_t kSealBytes = 8;

// Changes one byte, cuts the end off, or repeats a word of `bytes` elsewhere.
std::string Spoil(std::string bytes, Random& random) {
  const size_t at = random.Below(bytes.size());
  switch (random.Below(8)) {
    case 0:
      return bytes.substr(0, at);
    case 1:
      return bytes.replace(at / 8 * 8, 8,
                           bytes.substr(random.Below(bytes.size()) / 8 * 8, 8));
    case 2:
      bytes[std::min(bytes.find_first_not_of('\0', at), bytes.size() - 1)] =
          '\0';
      return bytes;
    case 3:
      bytes[at] = '\xff';
      return bytes;
    case 4:
      bytes[at] = static_cast<char>(bytes[at] ^ (1 << random.Below(8)));
      return bytes;
    default:
      bytes[at] = static_cast<char>(bytes[at] ^ 1);
      return bytes;
  }
}

// The same for a file that ends with its checksum, which is made to match.
std::string SpoilFile(const std::string& file, Random& random) {
  ByteWriter writer;
  writer.Text(Spoil(file.substr(0, file.size() - kSealBytes), random));
  writer.Number(Checksum(writer.bytes()), kSealBytes);
  return writer.Take();
}

// What a list of the table would show to an operator.
bool ShowsPossibleLocks(const LockTable& table) {
  bool has_more = false;
  for (const LockInfo& lock : table.List({}, table.time(), &has_more)) {
    if (lock.key.empty() || lock.token > table.last_token() ||
        !lock.demand.IsValid() || lock.delay_remaining > limits::DelayMax() ||
        (lock.value_stays && !lock.has_value) ||
        std::max({lock.lease_remaining, lock.session_remaining,
                  lock.portable_ttl}) > limits::TtlMax())
      return false;
  }
  return table.last_token().number() <= TokenCounter::kLastMax;
}

// The other judges compare tables by their fingerprints.
Complaint CheckTableCopies(const LockTable& table, Random& random) {
  const std::string bytes = table.Encode();
  const uint64_t fingerprint = table.Fingerprint();
  for (int i = 0; i <= kCopiesOfEach; ++i) {
    const std::string spoiled = i == 0 ? bytes : Spoil(bytes, random);
    const auto copy = LockTable::Decode(spoiled);
    if (!copy.ok() && i == 0)
      return Say("its table does not decode: ", copy.status());
    if (!copy.ok()) continue;
    copy->CheckInvariants();
    const bool is_installed =
        copy->CheckEnd(table.applied(), table.time()).ok();
    if (spoiled.size() < bytes.size() ||
        (is_installed && !ShowsPossibleLocks(*copy)))
      return "an impossible table is accepted";
    if ((copy->Fingerprint() == fingerprint) != (copy->Encode() == bytes))
      return "the fingerprint and the encoding of a table disagree";
  }
  return std::nullopt;
}

// These formats have one encoding for each value.
Complaint CheckFileCopies(const Backup& backup, Random& random) {
  const std::string file = EncodeBackup(kDefaultCluster, backup);
  if (const std::string raw = Spoil(file, random);
      raw != file && DecodeBackup(kDefaultCluster, raw).ok())
    return "a file with a wrong checksum is accepted";
  for (int i = 0; i < kCopiesOfEach; ++i) {
    const std::string spoiled = SpoilFile(file, random);
    const auto copy = DecodeBackup(kDefaultCluster, spoiled);
    // Without values, a backup is written as metadata.
    if (!copy.ok() || copy->values.empty() != backup.values.empty()) continue;
    if (EncodeBackup(kDefaultCluster, *copy) != spoiled)
      return "a damaged file is read as another one";
  }
  return std::nullopt;
}

Complaint CheckRecordCopies(const SavedState& saved, Random& random) {
  StateChange change = {.identity = saved.identity,
                        .first = saved.first,
                        .term = saved.term,
                        .vote = saved.vote,
                        .witnessed = saved.witnessed};
  if (!saved.entries.empty()) change.entries = {saved.entries.back()};
  if (random.Chance(1, 2)) change.memory = saved.memory;
  const std::string record = EncodeChange(kDefaultCluster, change);
  for (int i = 0; i < kCopiesOfEach; ++i) {
    const std::string spoiled = Spoil(record, random);
    const auto copy = DecodeChange(kDefaultCluster, spoiled);
    if (!copy.ok()) continue;
    const bool has_known_kind =
        copy->entries.empty() ||
        copy->entries[0].kind <= EntryKind::kConfiguration;
    if (!has_known_kind || EncodeChange(kDefaultCluster, *copy) != spoiled)
      return "a damaged journal record is read as another one";
  }
  return std::nullopt;
}

}  // namespace

Complaint CheckDamagedCopies(const World& world) {
  Random random(world.hash());
  const HostId host(1 + random.Below(world.host_count()));
  if (world.node(host) == nullptr) return std::nullopt;
  const Node& node = *world.node(host);
  const SavedState& saved = world.disk(host).contents();
  if (Complaint complaint = CheckTableCopies(node.table(), random))
    return complaint;
  if (Complaint complaint = CheckRecordCopies(saved, random)) return complaint;
  return CheckFileCopies(
      {saved.memory.value_or(Memory()), ValuesOf(node.table())}, random);
}

}  // namespace cachalot::sim
