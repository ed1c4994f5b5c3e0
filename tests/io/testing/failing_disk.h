#ifndef TESTS_IO_TESTING_FAILING_DISK_H_
#define TESTS_IO_TESTING_FAILING_DISK_H_

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "engine/base/random.h"
#include "io/os/socket.h"

namespace cachalot {

// The files of one directory on a disk that fails and loses power. It stands in
// front of the C library: pwrite, fsync, fdatasync, renameat and
// unlinkat of this process. So what is tested is the code that runs in
// production. One at a time. Thread-safe.
//
// A loss of power leaves of each sector what was synced last, or what was
// written since; of the names, those of one moment since the directory was
// synced last (Pillai and others, "All File Systems Are Not Created Equal",
// OSDI 2014). A sync that fails saves some sectors, and later ones leave out
// the others ("fsyncgate", 2018).
class FailingDisk {
 public:
  // `directory` must be there.
  FailingDisk(std::string directory, uint64_t seed);
  FailingDisk(const FailingDisk&) = delete;
  FailingDisk& operator=(const FailingDisk&) = delete;
  ~FailingDisk();

  // From now on, of so many calls one fails, or writes less than it was asked
  // to. 0: none.
  void FailOneIn(uint64_t calls);
  // After so many more calls, or now, the power is lost: what is left appears
  // in the directory `left`, which is made. This process does not notice.
  void LosePowerAfter(uint64_t calls, std::string left);
  void LosePower();
  bool has_lost_power() const;
  uint64_t failures() const;

  // The calls. As those of the C library, with errno.
  ssize_t Write(int fd, const void* bytes, size_t size, off_t offset);
  int Sync(int fd);
  int Rename(const char* from, const char* to);
  int Unlink(const char* name);
  bool Has(int fd) const;  // a file of the directory, or itself

 private:
  using Names = std::map<std::string, ino_t>;
  struct File {
    FileDescriptor open;  // so that no other file gets its number
    std::string written;
    std::string synced;
    std::set<size_t> dirty;  // sectors that were written since
  };

  // To be called first in each call. True: it is to fail.
  bool Begin();
  void NoteNames();
  void Leave();
  File& FileOf(int fd);
  // Some of what was written reaches the disk.
  std::string Torn(const File& file);

  const std::string directory_;
  const ino_t self_;
  mutable std::recursive_mutex mutex_;
  Random random_;
  uint64_t fails_one_in_ = 0;
  uint64_t failures_ = 0;
  uint64_t calls_left_ = 0;
  std::string left_;  // empty: the power stays, or is lost already
  bool has_lost_power_ = false;
  std::map<ino_t, File> files_;
  std::vector<Names> names_;  // since the directory was synced
};

}  // namespace cachalot

#endif  // TESTS_IO_TESTING_FAILING_DISK_H_
