#include "io/disk/journal_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <functional>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/check.h"
#include "io/os/disk_error.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"
#include "io/os/quiet_thread.h"
#include "io/os/unshared.h"

namespace cachalot {
namespace {

constexpr absl::string_view kPrefix = "journal.";
constexpr absl::string_view kGivenUpPrefix = "given-up-";
constexpr absl::string_view kNewSuffix = ".new";

// A file grows by so many zeros at a time, so a full disk is noticed before a
// record is written. They are written, not only allocated: otherwise each sync
// of a new block has to save the file's extents, too, and takes twice as long.
constexpr uint64_t kReserveBytes = uint64_t{256} << 10;

// Of records that wait for room. Snapshots may follow each other meanwhile, and
// a new file needs only the last.
constexpr size_t kUnwrittenBytesMax = size_t{64} << 20;

// The kernel may have dropped the bytes and forgotten that ("fsyncgate", 2018),
// whatever the reason was.
absl::Status SyncFailed(absl::string_view call) {
  return absl::DataLossError(DiskError(call, errno).message());
}

std::string NameOf(uint64_t file) { return absl::StrCat(kPrefix, file); }

// Of a file that is not whole yet.
std::string NewNameOf(uint64_t file) {
  return absl::StrCat(NameOf(file), kNewSuffix);
}

std::optional<uint64_t> NumberOf(absl::string_view name) {
  uint64_t number = 0;
  const bool has_one = absl::StartsWith(name, kPrefix) &&
                       absl::SimpleAtoi(name.substr(kPrefix.size()), &number) &&
                       number != 0 && name == NameOf(number);
  if (!has_one) return std::nullopt;
  return number;
}

// Whether a process gave the file this name. Others are a person's, who put a
// copy or a damaged file there.
bool IsOfJournal(absl::string_view name) {
  absl::ConsumeSuffix(&name, kNewSuffix);
  return NumberOf(name).has_value();
}

// All files of the journal, those that are not whole, too. `path` is the
// directory's name, for errors: the process may have gone elsewhere since.
absl::StatusOr<std::vector<std::string>> ListFiles(
    int directory, const std::string& path,
    absl::string_view prefix = kPrefix) {
  // fdopendir() takes the descriptor, and reads on from where it stands.
  const int own = openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  DIR* const stream = own < 0 ? nullptr : fdopendir(own);
  if (stream == nullptr) {
    const int error = errno;
    if (own >= 0) close(own);
    return DiskError(absl::StrCat("cannot read ", Escape(path)), error);
  }
  std::vector<std::string> names;
  errno = 0;
  while (const dirent* const entry = readdir(stream)) {
    if (absl::StartsWith(entry->d_name, prefix)) {
      names.emplace_back(entry->d_name);
    }
    errno = 0;
  }
  // A journal that is not seen would be forgotten.
  const int error = errno;
  closedir(stream);
  if (error != 0) {
    return DiskError(absl::StrCat("cannot read ", Escape(path)), error);
  }
  return names;
}

// Closes a file. If it has no name, its room is given back piece by piece: a
// disk that is told of all at once holds up every sync meanwhile.
void Discard(FileDescriptor file) {
  constexpr off_t kPieceBytes = 2 << 20;
  struct stat status;
  if (fstat(file.get(), &status) != 0 || status.st_nlink > 0) return;
  off_t size = status.st_size - kPieceBytes;
  while (size > 0 && ftruncate(file.get(), size) == 0) size -= kPieceBytes;
}

absl::StatusOr<FileDescriptor> OpenJournalDirectory(const std::string& path) {
  FileDescriptor directory(
      open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (!directory.is_open()) {
    return DiskError(absl::StrCat("cannot open ", Escape(path)), errno);
  }
  return directory;
}

struct Listing {
  FileDescriptor directory;
  // The numbers of the files that have one, the highest first.
  std::vector<uint64_t> files;
};

absl::StatusOr<Listing> ListFiles(const std::string& path) {
  absl::StatusOr<FileDescriptor> directory = OpenJournalDirectory(path);
  if (!directory.ok()) return directory.status();
  const absl::StatusOr<std::vector<std::string>> names =
      ListFiles(directory->get(), path);
  if (!names.ok()) return names.status();
  std::vector<uint64_t> files;
  for (const std::string& name : *names) {
    const std::optional<uint64_t> file = NumberOf(name);
    if (file.has_value()) files.push_back(*file);
  }
  std::sort(files.begin(), files.end(), std::greater<>());
  return Listing{*std::move(directory), std::move(files)};
}

absl::StatusOr<JournalDir::File> ReadFile(int directory,
                                          const std::string& path,
                                          uint64_t file) {
  const std::string name = absl::StrCat(Escape(path), "/", NameOf(file));
  const FileDescriptor opened(
      openat(directory, NameOf(file).c_str(),
             O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  if (!opened.is_open()) {
    return DiskError(absl::StrCat("cannot open ", name), errno);
  }
  // DataLoss: as damage, for which there are the others.
  absl::StatusOr<std::string> bytes =
      ReadRegularFile(opened.get(), std::numeric_limits<size_t>::max(), name);
  if (!bytes.ok()) return bytes.status();
  return JournalDir::File{
      .number = file, .name = name, .bytes = *std::move(bytes)};
}

bool HasLogOfCluster(const SavedState& state) {
  return !state.identity.cluster.IsNone() &&
         (state.snapshot.has_value() || !state.entries.empty());
}

// Whether the log that is there is given up for another cluster. Who has left
// has nothing that those who stayed have not.
bool GivesUpLog(const SavedState& state,
                absl::Span<const StateChange> changes) {
  const ClusterId cluster = state.identity.cluster;
  return HasLogOfCluster(state) &&
         absl::c_any_of(changes, [cluster](const StateChange& change) {
           const bool has_left =
               change.memory.has_value() && change.memory->has_left;
           return change.identity.has_value() &&
                  change.identity->cluster != cluster && !has_left;
         });
}

// Whether that has happened, and the process was killed before it set the file
// with `former` aside.
bool WasGivenUp(const SavedState& former, const SavedState& state) {
  const bool has_left = state.memory.has_value() && state.memory->has_left;
  return HasLogOfCluster(former) && !has_left &&
         former.identity.cluster != state.identity.cluster;
}

// What a person does about a journal that cannot be used.
absl::Status Unusable(const absl::Status& status, absl::string_view file) {
  const char* advice = "";
  switch (status.code()) {
    case absl::StatusCode::kUnimplemented:
      advice = ". Start that version, or use another directory";
      break;
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kFailedPrecondition:
      advice = ". Use another directory";
      break;
    default:
      advice = ", and other members may depend on it";
  }
  return absl::Status(status.code(),
                      absl::StrCat(file, " ", status.message(), advice));
}

absl::StatusOr<SavedState> ReadState(int directory, const std::string& path,
                                     absl::string_view cluster_name,
                                     uint64_t number) {
  const absl::StatusOr<JournalDir::File> file =
      ReadFile(directory, path, number);
  if (!file.ok()) return file.status();
  absl::StatusOr<JournalContents> contents =
      ReadJournalFile(cluster_name, number, file->bytes);
  if (!contents.ok()) return Unusable(contents.status(), file->name);
  return std::move(contents->state);
}

}  // namespace

absl::StatusOr<bool> JournalDir::HasFiles(const std::string& path) {
  const absl::StatusOr<Listing> listing = ListFiles(path);
  if (!listing.ok()) return listing.status();
  return !listing->files.empty();
}

absl::Status JournalDir::PutAside(const std::string& path,
                                  absl::string_view label) {
  absl::StatusOr<Listing> listing = ListFiles(path);
  if (!listing.ok()) return listing.status();
  const int directory = listing->directory.get();
  // The last one, which says that there is damage, goes last: an older one
  // alone would look like the present state.
  absl::c_reverse(listing->files);
  for (const uint64_t file : listing->files) {
    const std::string name = NameOf(file);
    const std::string aside = absl::StrCat(label, "-", name);
    if (renameat(directory, name.c_str(), directory, aside.c_str()) != 0 ||
        fsync(directory) != 0) {
      return DiskError(absl::StrCat("cannot rename ", Escape(path), "/", name),
                       errno);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<JournalDir::File>> JournalDir::ReadFiles(
    const std::string& path) {
  const absl::StatusOr<Listing> listing = ListFiles(path);
  if (!listing.ok()) return listing.status();
  std::vector<File> files;
  for (const uint64_t number : listing->files) {
    absl::StatusOr<File> file =
        ReadFile(listing->directory.get(), path, number);
    if (!file.ok()) return file.status();
    files.push_back(*std::move(file));
  }
  return files;
}

// The newest file has the state. Of older ones nothing is needed,
// so they may be damaged; and only one file at a time is in memory.
absl::StatusOr<std::unique_ptr<JournalDir>> JournalDir::Open(
    const std::string& path, absl::string_view cluster_name,
    const Options& options) {
  absl::StatusOr<Listing> listing = ListFiles(path);
  if (!listing.ok()) return listing.status();
  auto& [directory, numbers] = *listing;
  SavedState state;
  const uint64_t last = numbers.empty() ? 0 : numbers.front();
  if (last != 0) {
    absl::StatusOr<SavedState> found =
        ReadState(directory.get(), path, cluster_name, last);
    if (!found.ok()) return found.status();
    state = *std::move(found);
  }
  std::string given_up;
  if (numbers.size() > 1) {
    const uint64_t before = numbers[1];
    const absl::StatusOr<SavedState> former =
        ReadState(directory.get(), path, cluster_name, before);
    if (former.ok() && WasGivenUp(*former, state)) given_up = NameOf(before);
  }
  return std::unique_ptr<JournalDir>(new JournalDir(
      path, std::move(directory), options.syncs,
      Journal(std::string(cluster_name), std::move(state), last, options.salt),
      last, std::move(given_up)));
}

JournalDir::~JournalDir() {
  AwaitCloser();
  GiveUpSuccessor();
  // Closed already, and the number may be another file's.
  if (fork_guard_.IsForked()) output_.file.Release();
  output_.Take();
}

absl::Status JournalDir::Save(absl::Span<const StateChange> changes) {
  // The descriptors of a child are its parent's.
  if (fork_guard_.IsForked()) return ForkedError();
  if (GivesUpLog(state(), changes)) {
    if (file_ != 0) given_up_ = NameOf(file_);
    journal_.BeginFile();
  }
  if (unwritten_.bytes.size() > kUnwrittenBytesMax) journal_.BeginFile();
  JournalWrite write = journal_.Add(changes);
  // A new file has all of it.
  if (write.offset != 0 || write.bytes.empty()) {
    if (!unwritten_.bytes.empty()) write.offset = unwritten_.offset;
    write.bytes.insert(0, unwritten_.bytes);
  }
  unwritten_ = JournalWrite();
  if (write.bytes.empty()) return absl::OkStatus();
  // It may be what fills the disk, and was overtaken.
  if (write.offset == 0) {
    GiveUpSuccessor();
    DropSuccessors(directory_.get());  // also that of an earlier process
  }
  const auto error = [this](const absl::Status& status) {
    return absl::Status(status.code(),
                        absl::StrCat("cannot save the log of this member in ",
                                     Escape(path_), ": ", status.message()));
  };
  const absl::Status reserved =
      write.offset != 0 ? MakeRoom(write) : absl::OkStatus();
  if (absl::IsResourceExhausted(reserved)) {
    // Nothing is written yet: this file stays good, and a little room is enough
    // to go on.
    unwritten_ = std::move(write);
    return error(reserved);
  }
  const absl::Status written = reserved.ok() ? Write(write) : reserved;
  if (!written.ok()) {
    journal_.NoteFailed();
    return error(written);
  }
  if (write.offset == 0) {
    file_ = write.file;
    RemoveOthers(write.file);
  }
  Mark();
  Succeed();
  return absl::OkStatus();
}

absl::StatusOr<bool> JournalDir::NoticeRemoval() {
  if (fork_guard_.IsForked()) return false;
  const bool is_gone =
      IsRemoved(directory_.get()) ||
      (file_ != 0 &&
       faccessat(directory_.get(), NameOf(file_).c_str(), F_OK, 0) != 0 &&
       errno == ENOENT);
  if (!is_gone) return false;
  GiveUpSuccessor();
  journal_.NoteFailed();
  if (IsRemoved(directory_.get())) {
    absl::StatusOr<FileDescriptor> directory = OpenJournalDirectory(path_);
    if (!directory.ok()) return directory.status();
    directory_ = *std::move(directory);
  }
  file_ = 0;
  return true;
}

// The size is on the disk before a record is written: see kJournalRoomBytes.
absl::Status JournalDir::MakeRoom(const JournalWrite& write) {
  const uint64_t before = output_.size;
  const uint64_t end = write.offset + write.bytes.size();
  absl::Status reserved = output_.Reserve(end);
  if (!reserved.ok() && successor_ != nullptr) {
    // It may be what fills the disk.
    GiveUpSuccessor();
    journal_.DropSuccessor();
    reserved = output_.Reserve(end);
  }
  return syncs_ && output_.size != before ? output_.Sync() : reserved;
}

// For a later reader: damage up to here is no write that was cut off.
void JournalDir::Mark() {
  const JournalWrite mark = journal_.NoteSynced();
  const absl::Status written =
      WriteBytes(output_.file.get(), mark.offset, mark.bytes, "");
  if (!written.ok()) journal_.NoteFailed();
}

// The changes are promised to others when this returns, so a sync that failed
// is never tried again on the same file.
absl::Status JournalDir::Write(const JournalWrite& write) {
  if (write.offset == 0) return BeginFile(write);
  const absl::Status written =
      WriteBytes(output_.file.get(), write.offset, write.bytes, "write");
  return written.ok() && syncs_ ? output_.Sync() : written;
}

absl::Status JournalDir::BeginFile(const JournalWrite& write) {
  const std::string name = NewNameOf(write.file);
  absl::Status status = output_.Create(directory_.get(), name);
  if (!status.ok()) return status;
  status = output_.Finish(write.bytes);
  if (status.ok()) status = Name(write.file);
  // It may be what fills the disk, and does so until it is closed, too.
  if (!status.ok()) {
    unlinkat(directory_.get(), name.c_str(), 0);
    unlinkat(directory_.get(), NameOf(write.file).c_str(), 0);
    output_.Take();
  }
  return status;
}

// From now on the file counts. After an error it may or may not.
absl::Status JournalDir::Name(uint64_t file) {
  const std::string name = NewNameOf(file);
  if (renameat(directory_.get(), name.c_str(), directory_.get(),
               NameOf(file).c_str()) != 0) {
    return DiskError(absl::StrCat("rename ", name), errno);
  }
  return fsync(directory_.get()) == 0 ? absl::OkStatus() : SyncFailed("fsync");
}

absl::Status JournalDir::Output::Create(int directory,
                                        const std::string& name) {
  Take();
  file = FileDescriptor(
      openat(directory, name.c_str(),
             O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file.is_open()) return DiskError(absl::StrCat("create ", name), errno);
  // Else one that lives on keeps the room of a file that is removed.
  CloseInChildren(file.get());
  return absl::OkStatus();
}

FileDescriptor JournalDir::Output::Take() {
  if (file.is_open()) KeepInChildren(file.get());
  size = 0;
  return std::move(file);
}

absl::Status JournalDir::Output::Append(absl::string_view bytes) {
  const absl::Status written = WriteBytes(file.get(), size, bytes, "write");
  if (written.ok()) size += bytes.size();
  return written;
}

absl::Status JournalDir::Output::Reserve(uint64_t end) {
  const uint64_t needed = end + kJournalRoomBytes;
  if (needed <= size) return absl::OkStatus();
  const uint64_t wanted = (needed / kReserveBytes + 1) * kReserveBytes;
  // Nothing writes to it, so all of its pages are the kernel's one page of
  // zeros. A buffer from the heap would take a page fault for each.
  static std::array<char, kReserveBytes> zeros;
  const absl::string_view piece(zeros.data(), zeros.size());
  for (uint64_t at = size; at < wanted; at += piece.size()) {
    const absl::Status written =
        WriteBytes(file.get(), at, piece.substr(0, wanted - at), "write");
    if (!written.ok()) return written;
  }
  size = wanted;
  return absl::OkStatus();
}

absl::Status JournalDir::Output::Sync() const {
  return fdatasync(file.get()) == 0 ? absl::OkStatus()
                                    : SyncFailed("fdatasync");
}

absl::Status JournalDir::Output::Finish(absl::string_view bytes) {
  absl::Status status = Append(bytes);
  if (status.ok()) status = Reserve(size);
  return status.ok() ? Sync() : status;
}

// --- The next file -----------------------------------------------------------

// What was saved is safe without it, so its errors are nobody's: they would be
// those of the next save, too.
void JournalDir::Succeed() {
  if (successor_ != nullptr && !journal_.IsWanted(successor_->content)) {
    GiveUpSuccessor();
  }
  if (successor_ == nullptr) {
    if (journal_.wants_successor()) BeginSuccessor();
    return;
  }
  if (!successor_->is_done) return;
  successor_->thread.join();
  const bool is_written = successor_->status.ok() && GoOver().ok();
  if (!is_written) journal_.DropSuccessor();
  GiveUpSuccessor();
}

void JournalDir::BeginSuccessor() {
  successor_ = std::make_unique<Successor>(journal_.BeginSuccessor());
  absl::StatusOr<std::thread> thread = StartQuietThread(
      [successor = successor_.get(), directory = directory_.get()] {
        successor->status = successor->Write(directory);
        successor->is_done = true;
        successor->is_done.notify_all();
      });
  if (thread.ok()) {
    successor_->thread = *std::move(thread);
  } else {
    journal_.DropSuccessor();
    successor_.reset();
  }
}

absl::Status JournalDir::Successor::Write(int directory) {
  const std::string name = NewNameOf(content.number());
  unlinkat(directory, name.c_str(), 0);  // of an earlier process
  const absl::Status created = output.Create(directory, name);
  if (!created.ok()) return created;
  while (!is_given_up) {
    const std::string piece = content.EncodeMore();
    if (piece.empty()) return absl::OkStatus();
    absl::Status status = output.Append(piece);
    if (status.ok()) status = output.Sync();
    if (!status.ok()) return status;
  }
  return absl::CancelledError();
}

// Once the file has its name it counts, whether the name is on the disk or not:
// if that is unknown, nothing more may be written to the old one.
absl::Status JournalDir::GoOver() {
  const JournalWrite missed = journal_.CatchUp(successor_->content);
  Output& output = successor_->output;
  CHECK(missed.offset == output.size);
  const absl::Status finished = output.Finish(missed.bytes);
  if (!finished.ok()) return finished;
  const absl::Status named = Name(missed.file);
  if (!named.ok()) {
    journal_.NoteFailed();
    return named;
  }
  journal_.GoOver();
  std::swap(output_, output);
  file_ = missed.file;
  RemoveOthers(missed.file);
  CloseElsewhere(output.Take());
  Mark();
  return absl::OkStatus();
}

// With a million locks that takes some 100 ms, and no save is to wait for it.
void JournalDir::CloseElsewhere(FileDescriptor file) {
  AwaitCloser();
  absl::StatusOr<std::thread> thread =
      StartQuietThread([fd = file.get()] { Discard(FileDescriptor(fd)); });
  if (!thread.ok()) return;
  file.Release();
  closer_ = std::make_unique<std::thread>(*std::move(thread));
}

void JournalDir::AwaitCloser() {
  // As in GiveUpSuccessor().
  if (fork_guard_.IsForked()) static_cast<void>(closer_.release());
  if (closer_ != nullptr) closer_->join();
  closer_.reset();
}

void JournalDir::GiveUpSuccessor() {
  if (successor_ == nullptr) return;
  if (fork_guard_.IsForked()) {
    // The thread is the parent's; here it would be waited for in vain.
    static_cast<void>(successor_.release());
    return;
  }
  successor_->is_given_up = true;
  if (successor_->thread.joinable()) successor_->thread.join();
  // There is none if the file has its name.
  unlinkat(directory_.get(), NewNameOf(successor_->content.number()).c_str(),
           0);
  successor_->output.Take();
  successor_.reset();
}

void JournalDir::DropSuccessors(int directory) {
  const absl::StatusOr<std::vector<std::string>> names =
      ListFiles(directory, "");
  if (!names.ok()) return;
  for (const std::string& name : *names) {
    if (absl::EndsWith(name, kNewSuffix) && IsOfJournal(name)) {
      unlinkat(directory, name.c_str(), 0);
    }
  }
}

void JournalDir::AwaitSuccessor() {
  if (successor_ != nullptr) successor_->is_done.wait(false);
}

// All that they say is in the new file. One that cannot be removed is removed
// at the next time. They must not come back with a loss of power: should the
// new file be damaged one day, an old one would look like the present state.
void JournalDir::RemoveOthers(uint64_t file) {
  const absl::StatusOr<std::vector<std::string>> names =
      ListFiles(directory_.get(), path_);
  if (!names.ok()) return;
  if (!given_up_.empty() && SetAside()) given_up_.clear();
  for (const std::string& name : *names) {
    if (IsOfJournal(name) && name != NameOf(file) && name != given_up_) {
      unlinkat(directory_.get(), name.c_str(), 0);
    }
  }
  fsync(directory_.get());
}

// Of those that were given up the last one stays. False if it has its old name
// yet.
bool JournalDir::SetAside() {
  const absl::StatusOr<std::vector<std::string>> earlier =
      ListFiles(directory_.get(), path_, kGivenUpPrefix);
  const std::string aside = absl::StrCat(kGivenUpPrefix, given_up_);
  if (renameat(directory_.get(), given_up_.c_str(), directory_.get(),
               aside.c_str()) != 0) {
    return false;
  }
  if (!earlier.ok()) return true;
  for (const std::string& old : *earlier) {
    if (old != aside) unlinkat(directory_.get(), old.c_str(), 0);
  }
  return true;
}

}  // namespace cachalot
