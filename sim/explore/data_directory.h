#ifndef SIM_EXPLORE_DATA_DIRECTORY_H_
#define SIM_EXPLORE_DATA_DIRECTORY_H_

#include <vector>

#include "engine/base/boxed.h"
#include "engine/types/backup.h"
#include "engine/types/fingerprint.h"
#include "engine/types/memory.h"
#include "engine/types/saved_state.h"

namespace cachalot::sim {

// The contents of a member's --data-dir, changed as io/disk changes the files.
// A value, so a copy of it is an old copy of the directory.
struct DataDirectory {
  // What `cachalot snapshot restore` writes into an empty directory.
  static DataDirectory Restored(const Backup& backup, bool declares_loss);

  // Saves what a driver saves before it creates a node, and returns the
  // metadata for that node.
  Memory Open(bool force_bootstrap);
  void Save(const StateChange& change);
  // Removes the journal's files. The metadata and the values remain.
  void RemoveJournal();

  // The cluster that the metadata names, if any.
  ClusterId cluster() const;
  // Whether the next process would resume as the member in `saved`.
  bool HasLog() const;
  // Adds the pending values and the orphans.
  void AddValuesTo(Fingerprint& hash) const;

  SavedState saved;             // the journal and the metadata
  Boxed<Backup> pending;        // values that wait for a successor
  std::vector<Backup> orphans;  // values that no cluster has taken
};

}  // namespace cachalot::sim

#endif  // SIM_EXPLORE_DATA_DIRECTORY_H_
