#ifndef TESTS_FUZZ_INPUT_FILE_H_
#define TESTS_FUZZ_INPUT_FILE_H_

#include <sys/mman.h>
#include <unistd.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "io/os/socket.h"

namespace cachalot {

// An input under a path, in memory.
class InputFile {
 public:
  explicit InputFile(const std::string& bytes) {
    CHECK(write(file_.get(), bytes.data(), bytes.size()) == std::ssize(bytes));
  }
  std::string path() const {
    return absl::StrCat("/proc/self/fd/", file_.get());
  }

 private:
  const FileDescriptor file_{memfd_create("input", MFD_CLOEXEC)};
};

}  // namespace cachalot

#endif  // TESTS_FUZZ_INPUT_FILE_H_
