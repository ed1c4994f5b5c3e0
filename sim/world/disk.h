#ifndef SIM_WORLD_DISK_H_
#define SIM_WORLD_DISK_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "engine/base/random.h"
#include "engine/storage/journal.h"
#include "engine/types/action.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "sim/world/chance.h"
#include "sim/world/crashing_files.h"
#include "sim/world/instant.h"

namespace cachalot::sim {

// What one machine keeps across restarts of its process. Saves take time and
// finish in the order in which they were ordered. A crash keeps the finished
// saves and a random prefix of the open ones, because their bytes may have
// reached the disk although nobody was told.
//
// With `writes_bytes` the saves are what real drivers write: the files of a
// journal (engine/storage/journal.h). A crash leaves any of the sectors that
// were not synced, and the next process finds what the journal's reader does.
class Disk {
 public:
  Disk(Delay delay, Chance chance, bool writes_bytes = false);

  // Returns when it will be done.
  RealInstant Save(RealInstant now, SaveState order);

  // Finishes all saves that are due and returns the last of them; nothing if
  // none is due.
  std::optional<SaveId> FinishDue(RealInstant now);

  // The process is gone. Keeps a random prefix of the open saves and drops the
  // rest; a save is kept whole or not at all. Returns how many were dropped, or
  // of bytes that were torn, may have been.
  size_t Crash();
  // Makes the save that was ordered last fail when it is due.
  void FailLast();
  bool HasFailed(RealInstant now) const;
  // The machine is replaced: nothing is kept.
  void Wipe();
  // REQUIRES, of both: the process is gone.
  void SwapContents(Disk& other);
  // Everything is gone but the memory.
  void ForgetLog();
  // The same, and the memory proves nothing about its votes: what a driver does
  // with a damaged log.
  void GiveUpLog();
  // Everything is replaced by `copy`, which lacks promises of its id that
  // `witnesses` have heard. REQUIRES: the process is gone.
  void Restore(SavedState copy, std::vector<NodeId> witnesses);
  // The same, but the disk does not count as an old copy.
  void Replace(SavedState copy);
  // Whether that is where the disk has `id` from.
  bool IsOldCopyOf(NodeId id) const { return !id.IsNone() && id == restored_; }
  const std::vector<NodeId>& witnesses() const { return witnesses_; }
  // Written and saved before anything else happens, as a driver does when it
  // starts: PrepareStart().
  void Remember(const Memory& memory, bool force_bootstrap = false);
  // What `cachalot snapshot restore` writes. It may be killed between its
  // files.
  void RestoreBackup(const Backup& backup, bool is_complete);
  // The values that wait for a successor cluster; null if none do.
  const Boxed<Backup>& pending_values() const { return pending_values_; }
  const std::vector<Backup>& orphans() const { return orphans_; }
  // How often a process has replaced the log or the pending values, and how
  // often a fault has destroyed data.
  uint64_t discards() const { return discards_; }
  uint64_t losses() const { return losses_; }

  // What a process that starts now would find; nothing if no identity was
  // saved.
  std::optional<SavedState> Kept() const;
  const SavedState& contents() const { return contents_; }
  // Whether this disk knows of a promise that `copy`, of another node, lacks.
  bool Outdates(const SavedState& copy) const;
  // How many saves were ever ordered.
  uint64_t saves() const { return saves_; }
  // Saves that were ordered and have not finished.
  size_t orders_open() const { return open_.size(); }

  void set_delay(Delay delay) { delay_ = delay; }
  // A save takes longer by the bytes that it waits for. 0: it does not.
  void set_bytes_per_second(uint64_t rate) { bytes_per_second_ = rate; }
  // No save that is ordered from now on is done before `until`.
  void Fill(RealInstant until) { full_until_ = until; }
  RealInstant full_until() const { return full_until_; }
  // The disk is full until then, but saves use the journal's reserved space.
  void LeaveOnlyReserve(RealInstant until) { only_reserve_until_ = until; }
  bool HasProblem(RealInstant now) const {
    return now < full_until_ || now < only_reserve_until_;
  }
  // How often the disk returns other bytes than it was given, after a crash:
  // with a bit that differs, a sector of zeros or from elsewhere, or a whole
  // record in the wrong place.
  void set_rot(Rate rate) { rot_ = rate; }
  // Whether it did at the last crash.
  bool has_rotted() const { return has_rotted_; }

 private:
  struct Order {
    RealInstant done;
    SaveState save;
    bool fails = false;
  };

  void Write(const StateChange& change);
  // The parts of a change that come before and after the journal's.
  void WriteValues(const StateChange& change);
  void RemoveValues(const StateChange& change);
  void WriteSuccessor();
  void NameSuccessor(bool removes_others);
  Journal& OpenJournal();
  size_t CrashInWrite();
  // The end of the last record that is whole, in the file with this number.
  uint64_t Recover(uint64_t file);
  // False if there was nothing on which others rely.
  bool Rot(Random& random);
  bool MisplaceRecord(Random& random);

  Delay delay_;
  Chance chance_;
  bool writes_bytes_;
  uint64_t bytes_per_second_ = 0;
  RealInstant full_until_;
  RealInstant only_reserve_until_;
  Rate rot_;
  bool has_rotted_ = false;
  CrashingFiles files_;
  std::optional<Journal> journal_;  // of the process that runs, once it saves
  std::optional<JournalSuccessor> successor_;  // on its way to the disk
  uint64_t successor_done_ = 0;  // when so many saves were ordered
  uint64_t saves_ = 0;
  std::deque<Order> open_;
  SavedState contents_;
  Boxed<Backup> pending_values_;
  std::vector<Backup> orphans_;
  uint64_t discards_ = 0;
  uint64_t losses_ = 0;
  // Of the last Restore().
  NodeId restored_;
  std::vector<NodeId> witnesses_;
};

}  // namespace cachalot::sim

#endif  // SIM_WORLD_DISK_H_
