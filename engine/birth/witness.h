#ifndef ENGINE_BIRTH_WITNESS_H_
#define ENGINE_BIRTH_WITNESS_H_

#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/saved_state.h"
#include "engine/wire/message.h"

namespace cachalot {

// Notices a process that goes on from an old copy of its directory: a backup, a
// snapshot of the machine, or a disk that has lost writes (engine/README.md,
// D5). Such a process cannot know that itself, so all nodes watch each other.
//
// Each frame says which process of its id the sender is, which promises it
// found on its disk at its start, and which it has saved by now. The receiver
// remembers the latest. A process is outdated if another one of its id has
// started as often or more often, or has saved more than this one found.
//
// A copyable value.
class Witness {
 public:
  enum class Verdict : uint8_t {
    kCurrent,
    kSenderIsOutdated,
    kReceiverIsOutdated,  // this process
  };

  // Of the process that is the `starts`th with its memory. The lower 16 bits of
  // `chance`, drawn at random, tell two copies of one directory apart. The
  // process that draws an id has the number 0. REQUIRES: starts < 2^48.
  static uint64_t ProcessNumber(uint64_t starts, uint64_t chance) {
    return starts << 16 | (chance & 0xffff);
  }

  // Of a process under a new id.
  Witness() = default;
  // Of one that goes on under a saved id, with what it found on its disk.
  Witness(uint64_t process, Promised found,
          const std::vector<Witnessed>& witnessed);

  // The node goes on under a new id. It still knows what it has heard.
  void StartOver();

  uint64_t process() const { return process_; }

  // --- Frames ---------------------------------------------------------------

  // Fills in what an envelope says of both ends. REQUIRES: `to` is set.
  void Stamp(Envelope& envelope) const;
  // Whether the sender is not outdated, and would replace the process that is
  // known of its id.
  bool IsFromNextProcess(const Envelope& envelope) const;
  // The word of an outdated sender does not count against this process.
  // Remembers what the sender says of itself, if the verdict is kCurrent. When
  // limits::kMembersMax ids are known, forgets all but those that `is_member`.
  Verdict Hear(const Envelope& envelope,
               absl::FunctionRef<bool(NodeId)> is_member);

  // --- Saves ----------------------------------------------------------------

  // The node orders `save`, which takes its promises to `promised`. Returns
  // what is to be saved of the voters with it; empty: nothing new.
  std::vector<Witnessed> NoteOrdered(SaveId save, Promised promised,
                                     const Configuration& configuration);
  void NoteSaved(SaveId save);

  // --- After a restart ------------------------------------------------------
  //
  // Often the leader alone knows that a voter is outdated. That voter must not
  // elect another one before the leader could tell it.

  // IsInDoubt() holds until each of `voters` was heard or is absent.
  void Await(std::vector<Voter> voters);
  // Those voters, at the first call: the node asks them for a frame now, and
  // waits no longer than `patience`.
  std::vector<Voter> TakeUnasked(SlowInstant now, absl::Duration patience);
  // No process listens there.
  void NoteAbsent(const Address& address);
  bool IsInDoubt(SlowInstant now) const {
    return !awaited_.empty() && now < awaited_until_;
  }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  uint64_t process_ = 0;
  // What this process found at its start, and what is on its disk now.
  Promised found_;
  Promised saved_;
  // The orders to save that are not done and raise `saved_`, oldest first.
  std::deque<std::pair<SaveId, Promised>> ordered_;
  // No entry: nothing was heard but the first process, without promises.
  absl::btree_map<NodeId, Witnessed> others_;
  // What NoteOrdered() has returned last.
  std::vector<Witnessed> others_saved_;
  std::vector<Voter> awaited_;
  SlowInstant awaited_until_ = SlowInstant::Never();  // never: not asked yet
};

}  // namespace cachalot

#endif  // ENGINE_BIRTH_WITNESS_H_
