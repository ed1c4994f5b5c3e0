#ifndef ENGINE_STORAGE_BACKUP_FILE_H_
#define ENGINE_STORAGE_BACKUP_FILE_H_

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/types/backup.h"
#include "engine/types/limits.h"

namespace cachalot {

// A Backup as the bytes of a file, and back. README.md has the format.

// Twice what a table can hold: a backup is read while the values change.
inline constexpr size_t kBackupBytesMax =
    2 * (limits::kAllValueBytesMax + limits::kValuesMax * limits::kKeyBytesMax);

// REQUIRES: as EncodeMemory().
std::string EncodeBackup(absl::string_view cluster_name, const Backup& backup);

// Errors: as DecodeMemory().
absl::StatusOr<Backup> DecodeBackup(absl::string_view cluster_name,
                                    absl::string_view bytes,
                                    std::string* other_name = nullptr);

// Whether `next` makes `former` needless: it is of the same cluster, and from
// the same or a later position in its log. A backup has that position in
// Memory::votes, where zero means unknown. A backup of tokens alone has none.
bool Continues(const Backup& next, const Backup& former);

}  // namespace cachalot

#endif  // ENGINE_STORAGE_BACKUP_FILE_H_
