#ifndef SIM_WORLD_CRASHING_FILES_H_
#define SIM_WORLD_CRASHING_FILES_H_

#include <cstdint>
#include <map>
#include <string>

#include "engine/base/random.h"
#include "engine/storage/journal.h"

namespace cachalot::sim {

// The files of a journal on a disk that loses power: what was written and not
// synced is there or not, sector by sector, in no order (Pillai and others,
// "All File Systems Are Not Created Equal", OSDI 2014).
class CrashingFiles {
 public:
  // What a driver does with a write before the sync. A new file is whole
  // before it has a name, and the room for a write is there before the write.
  void Write(const JournalWrite& write);
  // Syncs the file, and its name; if it is new, removes the others.
  void Sync(const JournalWrite& write);
  // A file gets its name that is already whole and synced. The others are
  // removed, unless the power is lost before that.
  void Name(uint64_t file, std::string bytes, bool removes_others);
  // Only a part of what was not synced is left.
  void Crash(Random& random);

  struct File {
    std::string written;
    std::string synced;
    bool is_named = false;  // its name is on the disk
  };
  std::map<uint64_t, File>& files() { return files_; }
  uint64_t last() const { return files_.empty() ? 0 : files_.rbegin()->first; }

 private:
  std::map<uint64_t, File> files_;
};

}  // namespace cachalot::sim

#endif  // SIM_WORLD_CRASHING_FILES_H_
