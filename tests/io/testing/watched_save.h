#ifndef TESTS_IO_TESTING_WATCHED_SAVE_H_
#define TESTS_IO_TESTING_WATCHED_SAVE_H_

#include <functional>
#include <string>
#include <vector>

#include "io/os/forked_child.h"

namespace cachalot {

// A process that saves something, and is watched at each system call: so a test
// can kill it anywhere, or see in which order it makes things safe.
class WatchedSave {
 public:
  // `save` is called in the new process, and says whether it succeeded.
  explicit WatchedSave(const std::function<bool()>& save);

  // Goes on to the next begin or end of a system call. False: it has ended.
  bool Continue();
  void Kill();
  // Goes on to the end. What it did to files meanwhile: "write", "fsync",
  // "fdatasync" and "rename".
  std::vector<std::string> Finish();

  bool has_succeeded() const;

 private:
  bool Await();

  ForkedChild process_;
  int status_ = 0;
};

}  // namespace cachalot

#endif  // TESTS_IO_TESTING_WATCHED_SAVE_H_
