#ifndef ENGINE_STORAGE_JOURNAL_H_
#define ENGINE_STORAGE_JOURNAL_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"

namespace cachalot {

// The journal of a node: all that it has saved, as the bytes of numbered files.
// A file begins with the whole state, and goes on with the changes to it. So
// the last file is all that a process needs; README.md has the format, byte by
// byte, and the rules for damage.
//
// A snapshot of many locks is long, and nobody waits for it: the log that is
// saved leads to the same state. It goes into the file's successor, which the
// driver writes beside the saves. A snapshot that another node sends is saved
// part by part, and then a small record says that the log begins behind it.

inline constexpr uint32_t kJournalFormat = 4;

// Before a write, the driver makes the file so much longer than the write will,
// on stable storage. That is room for the mark, and for as many zeros behind
// it: so a file that ends with a record, or within one, was cut short.
inline constexpr uint64_t kJournalRoomBytes = 96;

// What is to be written next, and then synced.
struct JournalWrite {
  uint64_t file = 0;  // its number, from 1
  // Zero: a new file. It gets its name when it is synced; once the name is
  // synced, too, all others can go.
  uint64_t offset = 0;
  std::string bytes;  // empty: nothing
};

// Where a file ends.
struct JournalFile {
  uint64_t number = 0;
  uint64_t end = 0;         // in bytes
  uint64_t synced = 0;      // so many of them are on stable storage
  uint64_t begun_with = 0;  // bytes of the state at its beginning
  LogIndex snapshot;        // of that state; none: 0
  uint64_t last_checksum = 0;
};

// The file that is to follow the present one: the state of one moment. A value,
// so that another thread can encode it.
class JournalSuccessor {
 public:
  uint64_t number() const { return file_.number; }
  // Its next bytes, about 1 MiB; empty: there are no more.
  std::string EncodeMore();
  // All of them at once.
  std::string Encode();

 private:
  friend class Journal;
  JournalSuccessor(uint64_t number, std::string cluster_name, uint64_t salt,
                   const SavedState& state);

  std::string cluster_name_;
  uint64_t salt_;
  // What is not encoded yet of the state, as changes of an empty one.
  std::deque<StateChange> rest_;
  JournalFile file_;
};

// Says what to write; the driver writes it. REQUIRES, of all calls: the last
// write was answered by NoteSynced() or NoteFailed(). Or there was no room for
// it, and it is written together with the next one.
class Journal {
 public:
  // `state` is what ReadJournalFile() found, or an empty one; `last_file` the
  // highest number of a file that there is, whole or not. `salt` is drawn at
  // random: who does not know it can forge no record inside a payload.
  Journal(std::string cluster_name, SavedState state, uint64_t last_file,
          uint64_t salt);

  // With all changes, whether they are synced or not.
  const SavedState& state() const { return state_; }

  // Makes these changes, in their order. The write saves them, and whatever
  // earlier writes have failed to save.
  JournalWrite Add(absl::Span<const StateChange> changes);

  // The last write is on stable storage. What is returned says so to a later
  // reader, so that damage there is not taken for a write that was cut off. It
  // needs no sync, and nobody has to wait for it; it counts as written.
  JournalWrite NoteSynced();
  // Nobody knows what is in the file now: the next write is a new one.
  void NoteFailed() { file_.reset(); }
  // The next write is a new file, so that the present one can be kept.
  void BeginFile() { file_.reset(); }

  // --- The file's successor -------------------------------------------------
  //
  // Written and synced while saves go on, under a name that nobody reads. Then
  // it is brought up to date, synced again and given its name; with that it
  // takes the place of the present file.

  // There is a newer snapshot than the one in the file, or the file is much
  // longer than the state; and no successor is being written.
  bool wants_successor() const;
  JournalSuccessor BeginSuccessor();
  // Whether that one is still wanted: a write that had to begin a new file has
  // overtaken it.
  bool IsWanted(const JournalSuccessor& successor) const {
    return successor_ == successor.number();
  }
  // What has changed since it began, to be written at its end.
  // REQUIRES: IsWanted(), and all of it is encoded.
  JournalWrite CatchUp(const JournalSuccessor& successor);
  // All of it is on stable storage, with its name. REQUIRES: CatchUp() was the
  // last call.
  void GoOver();
  // It could not be written. Another one is wanted when the file is longer.
  void DropSuccessor();

 private:
  const std::string cluster_name_;
  const uint64_t salt_;
  SavedState state_;
  uint64_t last_file_;  // the last number that was used
  std::optional<JournalFile>
      file_;  // the one that is written; it has the state
  // Of the successor: its number, the changes since it began, and where it ends
  // once it has caught up.
  std::optional<uint64_t> successor_;
  std::vector<StateChange> missed_;
  JournalFile caught_up_;
  // After a failure: none is begun before the file has so many bytes.
  uint64_t next_successor_at_ = 0;
};

// A part of a journal file, for people who look at it.
struct JournalRecord {
  uint64_t offset = 0;
  uint64_t size = 0;    // in bytes
  uint64_t synced = 0;  // bytes of the file that were synced before it
  std::optional<StateChange> change;  // unset: a mark
};

struct JournalContents {
  SavedState state;
  // What follows it: a write that did not finish, and that nobody relied on.
  uint64_t unfinished_bytes = 0;
};

// What a journal file says.
//
// Errors, as the end of a sentence that begins with the file's name: DataLoss
// (what was synced is damaged), Unimplemented (of a later format),
// InvalidArgument (of another number), FailedPrecondition (of a cluster of
// another name). `observe`, if there is one, is called with each record up to
// there.
absl::StatusOr<JournalContents> ReadJournalFile(
    absl::string_view cluster_name, uint64_t file, absl::string_view bytes,
    const std::function<void(const JournalRecord&)>& observe = nullptr);

}  // namespace cachalot

#endif  // ENGINE_STORAGE_JOURNAL_H_
