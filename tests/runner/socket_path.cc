#include "tests/runner/socket_path.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

struct SocketDirectory {
  SocketDirectory() { EXPECT_NE(mkdtemp(path.data()), nullptr) << path; }
  ~SocketDirectory() {
    std::error_code ignored;
    if (owner == getpid()) std::filesystem::remove_all(path, ignored);
  }

  std::string path = "/tmp/cachalot-test-XXXXXX";
  pid_t owner = getpid();
};

}  // namespace

std::string TestSocketPath(absl::string_view name) {
  static const SocketDirectory directory;
  return absl::StrCat(directory.path, "/", name);
}

}  // namespace cachalot
