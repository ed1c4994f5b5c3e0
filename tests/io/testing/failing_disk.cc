#include "tests/io/testing/failing_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <utility>

#include "engine/base/check.h"

namespace cachalot {
namespace {

namespace fs = std::filesystem;

constexpr size_t kSector = 512;

// The one that there is.
std::atomic<FailingDisk*> disk = nullptr;

ino_t NumberOf(int fd) {
  struct stat status;
  CHECK(fstat(fd, &status) == 0);
  return status.st_ino;
}

ino_t NumberOf(const std::string& path) {
  struct stat status;
  CHECK(stat(path.c_str(), &status) == 0) << path;
  return status.st_ino;
}

int Fail(int error) {
  errno = error;
  return -1;
}

FailingDisk* DiskOf(int fd) {
  FailingDisk* const found = disk;
  return found != nullptr && found->Has(fd) ? found : nullptr;
}

}  // namespace

FailingDisk::FailingDisk(std::string directory, uint64_t seed)
    : directory_(std::move(directory)),
      self_(NumberOf(directory_)),
      random_(seed, "disk") {
  NoteNames();
  for (auto& [number, file] : files_) {
    struct stat status;
    CHECK(fstat(file.open.get(), &status) == 0);
    file.written.resize(static_cast<size_t>(status.st_size));
    CHECK(pread(file.open.get(), file.written.data(), file.written.size(), 0) ==
          status.st_size);
    file.synced = file.written;
  }
  CHECK(disk.exchange(this) == nullptr) << "there is another one";
}

FailingDisk::~FailingDisk() { disk = nullptr; }

void FailingDisk::FailOneIn(uint64_t calls) {
  const std::lock_guard lock(mutex_);
  fails_one_in_ = calls;
}

void FailingDisk::LosePowerAfter(uint64_t calls, std::string left) {
  const std::lock_guard lock(mutex_);
  calls_left_ = calls;
  left_ = std::move(left);
}

void FailingDisk::LosePower() {
  const std::lock_guard lock(mutex_);
  NoteNames();
  Leave();
}

bool FailingDisk::has_lost_power() const {
  const std::lock_guard lock(mutex_);
  return has_lost_power_;
}

uint64_t FailingDisk::failures() const {
  const std::lock_guard lock(mutex_);
  return failures_;
}

bool FailingDisk::Has(int fd) const {
  const int before = errno;
  std::error_code error;
  const fs::path path =
      fs::read_symlink("/proc/self/fd/" + std::to_string(fd), error);
  errno = before;
  return path == directory_ || path.parent_path() == directory_;
}

bool FailingDisk::Begin() {
  NoteNames();
  if (!left_.empty() && calls_left_-- == 0) Leave();
  if (fails_one_in_ == 0 || !random_.Chance(1, fails_one_in_)) return false;
  ++failures_;
  return true;
}

// The directory as it is now, if that is new.
void FailingDisk::NoteNames() {
  Names names;
  for (const fs::directory_entry& entry : fs::directory_iterator(directory_)) {
    const ino_t number = NumberOf(entry.path().string());
    names.emplace(entry.path().filename().string(), number);
    if (files_.contains(number)) continue;
    files_[number].open =
        FileDescriptor(open(entry.path().c_str(), O_RDONLY | O_CLOEXEC));
  }
  if (names_.empty() || names_.back() != names) {
    names_.push_back(std::move(names));
  }
}

void FailingDisk::Leave() {
  CHECK(fs::create_directory(left_)) << left_;
  for (const auto& [name, number] : names_[random_.Below(names_.size())]) {
    std::ofstream(fs::path(left_) / name, std::ios::binary)
        << Torn(files_.at(number));
  }
  left_.clear();
  has_lost_power_ = true;
}

std::string FailingDisk::Torn(const File& file) {
  std::string torn = file.synced;
  const bool has_size = random_.Chance(1, 2);
  if (has_size) torn.resize(file.written.size());
  for (const size_t sector : file.dirty) {
    const size_t at = sector * kSector;
    if (at >= torn.size() || random_.Chance(1, 2)) continue;
    const size_t size = std::min(kSector, torn.size() - at);
    torn.replace(at, size, file.written, at, size);
  }
  return torn;
}

FailingDisk::File& FailingDisk::FileOf(int fd) {
  return files_.at(NumberOf(fd));
}

ssize_t FailingDisk::Write(int fd, const void* bytes, size_t size,
                           off_t offset) {
  const std::lock_guard lock(mutex_);
  if (Begin()) {
    if (size < 2 || random_.Chance(1, 2)) {
      return Fail(random_.Chance(1, 2) ? EIO : ENOSPC);
    }
    size = random_.Between(1, size - 1);
  }
  File& file = FileOf(fd);
  const auto at = static_cast<size_t>(offset);
  file.written.resize(std::max(file.written.size(), at + size));
  file.written.replace(at, size, static_cast<const char*>(bytes), size);
  for (size_t i = at / kSector; i * kSector < at + size; ++i) {
    file.dirty.insert(i);
  }
  return syscall(SYS_pwrite64, fd, bytes, size, offset);
}

int FailingDisk::Sync(int fd) {
  const std::lock_guard lock(mutex_);
  const bool fails = Begin();
  if (NumberOf(fd) == self_) {
    if (fails) return Fail(EIO);
    names_.erase(names_.begin(), names_.end() - 1);
    return 0;
  }
  File& file = FileOf(fd);
  file.synced = fails ? Torn(file) : file.written;
  file.dirty.clear();
  return fails ? Fail(EIO) : 0;
}

int FailingDisk::Rename(const char* from, const char* to) {
  const std::lock_guard lock(mutex_);
  const bool fails = Begin();
  // A server may do it and not be heard, and refuse the second time.
  if (fails && random_.Chance(1, 2)) return Fail(EIO);
  std::error_code error;
  fs::rename(fs::path(directory_) / from, fs::path(directory_) / to, error);
  NoteNames();
  if (fails) return Fail(ENOENT);
  return error ? Fail(error.value()) : 0;
}

int FailingDisk::Unlink(const char* name) {
  const std::lock_guard lock(mutex_);
  if (Begin()) return Fail(EIO);
  const int result = unlink((fs::path(directory_) / name).c_str());
  const int error = errno;
  NoteNames();
  errno = error;
  return result;
}

}  // namespace cachalot

// In front of the C library's.
extern "C" {

ssize_t pwrite(int fd, const void* bytes, size_t size, off_t offset) {
  if (auto* const found = cachalot::DiskOf(fd)) {
    return found->Write(fd, bytes, size, offset);
  }
  return syscall(SYS_pwrite64, fd, bytes, size, offset);
}

int fsync(int fd) {
  if (auto* const found = cachalot::DiskOf(fd)) return found->Sync(fd);
  return static_cast<int>(syscall(SYS_fsync, fd));
}

int fdatasync(int fd) {
  if (auto* const found = cachalot::DiskOf(fd)) return found->Sync(fd);
  return static_cast<int>(syscall(SYS_fdatasync, fd));
}

int renameat(int from_fd, const char* from, int to_fd, const char* to) {
  if (auto* const found = cachalot::DiskOf(from_fd)) {
    return found->Rename(from, to);
  }
  return static_cast<int>(syscall(SYS_renameat, from_fd, from, to_fd, to));
}

int unlinkat(int fd, const char* name, int flags) {
  if (auto* const found = cachalot::DiskOf(fd)) return found->Unlink(name);
  return static_cast<int>(syscall(SYS_unlinkat, fd, name, flags));
}

}  // extern "C"
