#include "io/os/unshared.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include <mutex>
#include <vector>

namespace cachalot {
namespace {

class Unshared {
 public:
  static Unshared& OfThisProcess() {
    static auto* const all = new Unshared;  // children need it to the end
    return *all;
  }

  void Add(int fd) {
    const std::lock_guard<std::mutex> lock(mutex_);
    std::erase_if(files_, [](const File& file) { return !file.IsOpen(); });
    struct stat status;
    if (fstat(fd, &status) == 0) {
      files_.push_back({fd, status.st_dev, status.st_ino});
    }
  }

  void Remove(int fd) {
    const std::lock_guard<std::mutex> lock(mutex_);
    std::erase_if(files_, [fd](const File& file) { return file.fd == fd; });
  }

 private:
  struct File {
    int fd;
    dev_t device;
    ino_t number;

    // Another file may have got the number of one that was closed, even now on
    // another thread. That is harmless, but TSan reports it for fstat().
    bool IsOpen() const {
      struct stat status;
      return fstatat(fd, "", &status, AT_EMPTY_PATH) == 0 &&
             status.st_dev == device && status.st_ino == number;
    }
  };

  Unshared() {
    pthread_atfork([] { OfThisProcess().mutex_.lock(); },
                   [] { OfThisProcess().mutex_.unlock(); },
                   [] { OfThisProcess().CloseInChild(); });
  }

  void CloseInChild() {
    for (const File& file : files_) {
      if (file.IsOpen()) close(file.fd);
    }
    files_.clear();
    mutex_.unlock();
  }

  std::mutex mutex_;  // held during a fork()
  std::vector<File> files_;
};

}  // namespace

void CloseInChildren(int fd) { Unshared::OfThisProcess().Add(fd); }

void KeepInChildren(int fd) { Unshared::OfThisProcess().Remove(fd); }

}  // namespace cachalot
