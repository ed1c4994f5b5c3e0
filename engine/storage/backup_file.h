#ifndef ENGINE_STORAGE_BACKUP_FILE_H_
#define ENGINE_STORAGE_BACKUP_FILE_H_

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/types/limits.h"
#include "engine/types/memory.h"

namespace cachalot {

// Keys and their values.
using KeptValues = std::vector<std::pair<std::string, std::string>>;

// What a new cluster takes over from a lost one. README.md has the format.
struct Backup {
  Memory memory;
  KeptValues values;  // those that stay
};

// Twice what a table can hold: a backup is read while the values change.
inline constexpr size_t kBackupBytesMax =
    2 * (limits::kAllValueBytesMax + limits::kValuesMax * limits::kKeyBytesMax);

// REQUIRES: as EncodeMemory().
std::string EncodeBackup(absl::string_view cluster_name, const Backup& backup);

// Errors: as DecodeMemory().
absl::StatusOr<Backup> DecodeBackup(absl::string_view cluster_name,
                                    absl::string_view bytes);

}  // namespace cachalot

#endif  // ENGINE_STORAGE_BACKUP_FILE_H_
