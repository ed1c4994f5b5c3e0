#ifndef IO_DISK_JOURNAL_DIR_H_
#define IO_DISK_JOURNAL_DIR_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/storage/journal.h"
#include "engine/types/saved_state.h"
#include "io/os/fork_guard.h"
#include "io/os/socket.h"

namespace cachalot {

// A journal as files in a directory: `journal.1`, `journal.2`, and so on, of
// which mostly the last one is there (engine/storage/README.md). Until the next
// one is whole and synced it is called `journal.N.new`. The log of a cluster
// that was given up for another stays, as `given-up-journal.N`, until the next
// time: nobody reads it but people.
//
// For one thread at a time.
class JournalDir {
 public:
  struct Options {
    uint64_t salt = 0;  // drawn at random
    // Waits for the disk with each save. Else a loss of power may take what was
    // promised; the end of the process alone does not.
    bool syncs = true;
  };
  struct File {
    uint64_t number = 0;
    std::string name;  // with its directory, for people
    std::string bytes;
  };

  // Reads the journal of the directory `path`, which must be there, and which
  // no other process uses (StateDir). Changes nothing.
  //
  // Errors, each a sentence that says what to do: DataLoss (what others rely on
  // is damaged), Unimplemented (of another format), InvalidArgument (no
  // journal), FailedPrecondition (of a cluster of another name), and those of
  // DiskError().
  static absl::StatusOr<std::unique_ptr<JournalDir>> Open(
      const std::string& path, absl::string_view cluster_name,
      const Options& options);
  // Puts the files of a damaged journal aside, so that the next Open() finds
  // none: `journal.3` becomes `LABEL-journal.3`, and nobody reads it again. If
  // the process ends meanwhile, the journal is still found, and damaged.
  // REQUIRES: as Open(), which has returned DataLoss; no file has the label.
  //
  // Errors: those of DiskError(). It may be tried again.
  static absl::Status PutAside(const std::string& path,
                               absl::string_view label);
  // Removes what killed processes left of files that they had begun: it may be
  // what fills the disk. `directory` is a descriptor; nobody else uses it.
  static void DropSuccessors(int directory);
  // Whether the directory has files of a journal.
  static absl::StatusOr<bool> HasFiles(const std::string& path);
  // All of them, the last one first. Also while a process writes there: then
  // the end may be missing. Errors: InvalidArgument (no regular file), and
  // those of DiskError().
  static absl::StatusOr<std::vector<File>> ReadFiles(const std::string& path);

  JournalDir(const JournalDir&) = delete;
  JournalDir& operator=(const JournalDir&) = delete;
  ~JournalDir();

  // What was found, with all changes since.
  const SavedState& state() const { return journal_.state(); }

  // Makes these changes, in their order, and saves them together with those
  // that earlier calls could not save. When it returns OK, all are there even
  // after a loss of power. Waits for the disk.
  //
  // Errors: FailedPrecondition (in a child of fork()), DataLoss (a sync
  // failed), and those of DiskError(). Then call it again, maybe without new
  // changes. If there was no room, it goes on in the same file; after any other
  // error it writes the whole state to a new one, since nobody knows what
  // became of the last one.
  absl::Status Save(absl::Span<const StateChange> changes);
  // If the current file was removed, the next Save() writes the whole state to
  // a new one, in the directory that is at its path now. True if so. REQUIRES:
  // this process has locked that directory. Errors: those of Open().
  absl::StatusOr<bool> NoticeRemoval();
  // Waits until the next file is written, if one is on its way: the next Save()
  // goes over to it. For tests.
  void AwaitSuccessor();

 private:
  // A file that is being written.
  struct Output {
    FileDescriptor file;
    uint64_t size = 0;  // in bytes

    absl::Status Create(int directory, const std::string& name);
    // The file, which is closed with what is returned.
    FileDescriptor Take();
    absl::Status Append(absl::string_view bytes);
    // Appends zeros until a write up to `end` has its room.
    absl::Status Reserve(uint64_t end);
    absl::Status Sync() const;
    // Appends the last records of a new file and their room, and syncs it.
    absl::Status Finish(absl::string_view bytes);
  };
  // The next file, on its way to the disk.
  struct Successor {
    explicit Successor(JournalSuccessor begun) : content(std::move(begun)) {}

    // Syncs after each piece, so that no save waits for much of it.
    absl::Status Write(int directory);

    JournalSuccessor content;
    Output output;
    std::atomic<bool> is_given_up = false;  // nobody needs it any more
    std::atomic<bool> is_done = false;      // `status` is set
    absl::Status status;
    std::thread thread;
  };

  JournalDir(std::string path, FileDescriptor directory, bool syncs,
             Journal journal, uint64_t file, std::string given_up)
      : path_(std::move(path)),
        syncs_(syncs),
        directory_(std::move(directory)),
        journal_(std::move(journal)),
        file_(file),
        given_up_(std::move(given_up)) {}

  absl::Status MakeRoom(const JournalWrite& write);
  absl::Status Write(const JournalWrite& write);
  absl::Status BeginFile(const JournalWrite& write);
  absl::Status Name(uint64_t file);
  void Mark();
  void Succeed();
  void BeginSuccessor();
  absl::Status GoOver();
  void CloseElsewhere(FileDescriptor file);
  void AwaitCloser();
  void GiveUpSuccessor();
  void RemoveOthers(uint64_t file);
  bool SetAside();

  const std::string path_;
  const bool syncs_;
  FileDescriptor directory_;
  const ForkGuard fork_guard_;
  Journal journal_;
  // The number of the file that has the state; 0: there is none.
  uint64_t file_;
  Output output_;  // the one that is written
  // For which there was no room in it.
  JournalWrite unwritten_;
  std::unique_ptr<Successor> successor_;
  std::unique_ptr<std::thread> closer_;  // of the file before
  // The name of the file that has the log of a cluster that was given up, until
  // it is set aside. Empty: there is none.
  std::string given_up_;
};

}  // namespace cachalot

#endif  // IO_DISK_JOURNAL_DIR_H_
