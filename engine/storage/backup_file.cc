#include "engine/storage/backup_file.h"

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/checksum.h"
#include "engine/storage/bytes.h"
#include "engine/storage/memory_file.h"

namespace cachalot {
namespace {

constexpr absl::string_view kBackupMagic = "Cachalot backup\n";
// The formats 1 to 4 are memory files.
constexpr uint64_t kBackupFormat = 5;

}  // namespace

std::string EncodeBackup(absl::string_view cluster_name, const Backup& backup) {
  std::string memory = EncodeMemory(cluster_name, backup.memory);
  if (backup.values.empty()) return memory;
  ByteWriter writer;
  writer.Text(kBackupMagic);
  writer.Number(kBackupFormat, 4);
  writer.Sized(absl::string_view(memory));
  for (const auto& [key, value] : backup.values) {
    writer.Sized(absl::string_view(key));
    writer.Sized(absl::string_view(value));
  }
  writer.Number(Checksum(writer.bytes()), 8);
  return writer.Take();
}

absl::StatusOr<Backup> DecodeBackup(absl::string_view cluster_name,
                                    absl::string_view bytes,
                                    std::string* other_name) {
  Backup backup;
  absl::string_view memory_bytes = bytes;
  if (absl::StartsWith(bytes, kBackupMagic)) {
    const absl::string_view body = bytes.substr(0, bytes.size() - 8);
    if (ByteReader(bytes.substr(body.size())).Number(8) != Checksum(body)) {
      return absl::DataLossError("is damaged: its checksum does not match");
    }
    ByteReader reader(body);
    reader.Text(kBackupMagic.size());
    if (const uint64_t format = reader.Number(4); format != kBackupFormat) {
      return absl::UnimplementedError(
          absl::StrCat("has format ", format,
                       ": restore it with the version that wrote it"));
    }
    memory_bytes = reader.Sized();
    while (!reader.IsDone()) {
      const absl::string_view key = reader.Sized();
      const absl::string_view value = reader.Sized();
      if (key.empty() || key.size() > limits::kKeyBytesMax || value.empty() ||
          value.size() > limits::kValueBytesMax) {
        return absl::DataLossError(
            "is damaged: it has an invalid key or value");
      }
      backup.values.emplace_back(key, value);
    }
  }
  absl::StatusOr<Memory> memory =
      DecodeMemory(cluster_name, memory_bytes, other_name);
  if (!memory.ok()) return memory.status();
  backup.memory = *std::move(memory);
  return backup;
}

bool Continues(const Backup& next, const Backup& former) {
  if (next.memory.cluster != former.memory.cluster) return false;
  const VotingRecord& from = former.memory.votes;
  const VotingRecord& to = next.memory.votes;
  // Releases before 0.12.0 record no position for their values either.
  if (from.configured_at == LogIndex()) return former.values.empty();
  // A deposed leader's log may be longer than that of its successor.
  return to.configured_at >= from.configured_at &&
         (to.last_term == Term() || to.last_term >= from.last_term);
}

}  // namespace cachalot
