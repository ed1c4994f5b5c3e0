#ifndef IO_DISK_KEPT_MEMORY_H_
#define IO_DISK_KEPT_MEMORY_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/types/memory.h"
#include "engine/types/saved_state.h"
#include "io/disk/save_writer.h"
#include "io/disk/value_files.h"
#include "io/telemetry/log.h"

namespace cachalot {

// What a member's options say of its memory: the fields of CoordinatorOptions
// of the same names.
struct MemoryChoice {
  std::string state_dir;
  std::string data_dir;
  bool fsync = true;
  std::string cluster;
  bool bootstrap = false;
  bool force_bootstrap = false;
  uint64_t salt = 0;  // drawn at random: see JournalDir
  std::function<void(const absl::Status&)> on_failed_sync;
};

// What a member finds of its memory when it starts.
struct KeptMemory {
  std::optional<Memory> memory;        // unset: nothing is kept
  std::optional<SavedState> saved;     // its log; unset: there is none (yet)
  bool keeps_log = false;              // the writer is for all that is saved,
  std::unique_ptr<SaveWriter> writer;  // or for memories. Null: nothing is kept
  Boxed<Backup> restore;  // values that wait for a successor cluster
  std::shared_ptr<const ValueFiles> value_files;  // null: nothing is kept
  std::optional<absl::Time> saved_at;  // when `saved` was last written

  bool remembers_cluster() const {
    return memory.has_value() && memory->remembers_cluster();
  }
};

// Opens the state directory or the data directory, if there is to be one, and
// counts this start. `log`, which may be null, is told what the member
// remembers.
//
// Errors: those of StateDir::Open(), JournalDir and SaveWriter::Create();
// InvalidArgument (bootstrap, but a cluster is remembered; force_bootstrap
// without a directory; both directories; a log in the state directory).
absl::StatusOr<KeptMemory> OpenMemory(const MemoryChoice& choice,
                                      std::shared_ptr<Logger> log);

// The errors of OpenMemory(), and of a node with this NodeOptions::id_mark,
// that can be found without the journal. Changes nothing, and works while the
// directory is in use.
absl::Status CheckMemory(const MemoryChoice& choice, uint64_t id_mark);

}  // namespace cachalot

#endif  // IO_DISK_KEPT_MEMORY_H_
