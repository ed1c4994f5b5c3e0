#include "io/record/ring.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "engine/record/checkpoint.h"
#include "io/disk/state_dir.h"
#include "io/os/disk_error.h"
#include "io/os/socket.h"

namespace cachalot {
namespace {

namespace fs = std::filesystem;

// The steps of a segment take this part of the whole.
constexpr uint64_t kSegments = 16;
// The log of the member may be on the same disk, and is worth more.
constexpr uint64_t kReserveBytesMax = uint64_t{256} << 20;
constexpr size_t kStateBlockBytes = size_t{1} << 20;
constexpr unsigned kStateSecondsMax = 300;

uint64_t SizeOf(const std::string& path) {
  std::error_code error;
  const uint64_t size = fs::file_size(path, error);
  return error ? 0 : size;
}

std::string DraftOf(const std::string& path) { return path + ".new"; }

// The child keeps no socket alive, gets processors last, is killed first if
// memory is short, and does not hang for ever.
void StandBack() {
  closefrom(0);
  setpriority(PRIO_PROCESS, 0, 10);
  const FileDescriptor score(open("/proc/self/oom_score_adj", O_WRONLY));
  static_cast<void>(write(score.get(), "1000", 4) < 0);
  signal(SIGALRM, SIG_DFL);
  sigset_t others;
  sigfillset(&others);
  sigdelset(&others, SIGALRM);
  sigprocmask(SIG_SETMASK, &others, nullptr);
  alarm(kStateSecondsMax);
}

}  // namespace

absl::StatusOr<uint64_t> Ring::Open() {
  const std::string& path = options_.directory;
  const absl::Status made = StateDir::MakeDirectory(path);
  if (!made.ok()) return made;
  const FileDescriptor directory(
      open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory.is_open()) {
    return DiskError(absl::StrCat("open ", path), errno);
  }
  lock_.reset();
  auto lock = DirectoryLock::Take(directory.get(), path);
  if (!lock.ok()) return lock.status();
  lock_ = *std::move(lock);
  const auto segments = ListSegments(path);
  if (!segments.ok()) return segments.status();
  // The child of a process that was killed may yet write the next one.
  return segments->empty() ? 0 : segments->back() + 1;
}

bool Ring::IsDiskShort() const {
  std::error_code ignored;
  return fs::space(options_.directory, ignored).available <
         std::min(options_.bytes_max / 4, kReserveBytesMax);
}

absl::Status Ring::MakeRoom() const {
  const std::string& directory = options_.directory;
  auto old = ListSegments(directory);
  if (!old.ok()) return old.status();
  const auto size_of = [&directory](uint64_t segment) {
    return SizeOf(StatePath(directory, segment)) +
           SizeOf(StepsPath(directory, segment));
  };
  // With the steps of the present segment, and the next state.
  uint64_t bytes = 2 * options_.bytes_max / kSegments;
  for (const uint64_t segment : *old) bytes += size_of(segment);
  // The last two that can be replayed always stay.
  for (int kept = 0; kept < 2 && !old->empty(); old->pop_back()) {
    if (SizeOf(StatePath(directory, old->back())) > 0) ++kept;
  }
  for (const uint64_t segment : *old) {
    if (bytes <= options_.bytes_max && !IsDiskShort()) break;
    bytes -= size_of(segment);
    const std::string state = StatePath(directory, segment);
    for (const std::string& file :
         {DraftOf(state), StepsPath(directory, segment), state}) {
      unlink(file.c_str());
    }
  }
  if (!IsDiskShort()) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      "the disk is nearly full; free some space");
}

absl::Status Ring::Append(uint64_t segment, absl::string_view block) {
  const std::string path = StepsPath(options_.directory, segment);
  if (std::exchange(segment_, segment) != segment) {
    file_ = BlockWriter::Create(path);
  }
  if (!file_.ok()) return file_.status();
  const bool is_first = file_->size() == 0;
  absl::Status status = IsDiskShort() ? MakeRoom() : absl::OkStatus();
  if (status.ok()) status = file_->Append(block);
  // Or each try would leave a file.
  if (!status.ok() && is_first) unlink(path.c_str());
  if (status.ok() && access(path.c_str(), F_OK) != 0) {
    status = DiskError(absl::StrCat("write ", path), errno);
  }
  if (status.ok() && file_->size() > options_.bytes_max / 2) {
    status = absl::ResourceExhaustedError(
        "--record-size is too small for this many steps");
  }
  if (!status.ok()) file_ = status;
  return status;
}

bool Ring::IsSegmentFull() const {
  return file_->size() >= options_.bytes_max / kSegments;
}

void Ring::WriteState(uint64_t segment, const BlockHead& head,
                      absl::string_view state) const {
  const std::string path = StatePath(options_.directory, segment);
  absl::StatusOr<BlockWriter> file = BlockWriter::Create(DraftOf(path));
  bool is_ok = file.ok() && file->Append(kCheckpointMark + head.Encode()).ok();
  for (size_t at = 0; is_ok && at < state.size(); at += kStateBlockBytes) {
    is_ok = file->Append(state.substr(at, kStateBlockBytes)).ok();
  }
  if (is_ok) rename(DraftOf(path).c_str(), path.c_str());
}

void Ring::WriteStateAndExit(uint64_t segment, const BlockHead& head,
                             const Node& node,
                             const Custodian* custodian) const noexcept {
  StandBack();
  WriteState(segment, head, EncodeCheckpoint(node, custodian));
  _exit(0);
}

absl::Status Ring::CheckState(uint64_t segment) const {
  const std::string path = StatePath(options_.directory, segment);
  if (SizeOf(path) > 0) return MakeRoom();
  unlink(DraftOf(path).c_str());
  unlink(StepsPath(options_.directory, segment).c_str());
  return absl::UnavailableError(absl::StrCat(
      path, " could not be written: the disk or the memory may be full"));
}

}  // namespace cachalot
