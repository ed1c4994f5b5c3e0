// Only ForkedChild forks, and only ProcessId signals another process.

#include <regex.h>

#include <string>

#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "tests/purity/source_tree.h"

namespace cachalot::purity {
namespace {

class ProcessesTest : public testing::Test {
 protected:
  void SetUp() override {
    // Before any string or comment in the line.
    ASSERT_EQ(regcomp(&call_,
                      R"(^[^"/]*\b(v?fork|forkpty|posix_spawnp?|kill(pg)?)\()",
                      REG_EXTENDED | REG_NOSUB),
              0);
    // A C comment, a signal to the caller, or a test of existence.
    ASSERT_EQ(regcomp(&harmless_, R"(^ \* |kill\((0,|getpid\(\),|\w+, 0\)))",
                      REG_EXTENDED | REG_NOSUB),
              0);
  }
  void TearDown() override {
    regfree(&call_);
    regfree(&harmless_);
  }

  bool UsesRawPid(const std::string& line) const {
    return regexec(&call_, line.c_str(), 0, nullptr, 0) == 0 &&
           regexec(&harmless_, line.c_str(), 0, nullptr, 0) != 0;
  }

 private:
  regex_t call_ = {};
  regex_t harmless_ = {};
};

TEST_F(ProcessesTest, NoSourceUsesARawPid) {
  const SourceTree tree = SourceTree::Find();
  for (const std::string& path : tree.Files("")) {
    if (!IsCpp(path) || path == "io/os/forked_child.cc" ||
        path == "io/os/process_id.h") {
      continue;
    }
    for (const absl::string_view line : absl::StrSplit(tree.Read(path), '\n')) {
      EXPECT_FALSE(UsesRawPid(std::string(line)))
          << path << " must use ForkedChild or ProcessId in: " << line;
    }
  }
}

TEST_F(ProcessesTest, FindsCallsAndIgnoresComments) {
  EXPECT_TRUE(UsesRawPid("  pid_ = forkpty(&fd, nullptr, nullptr, nullptr);"));
  EXPECT_TRUE(UsesRawPid("  kill(pid_, SIGKILL);"));
  EXPECT_FALSE(UsesRawPid("  // in a child of fork()"));
}

}  // namespace
}  // namespace cachalot::purity
