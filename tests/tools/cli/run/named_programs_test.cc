#include "tools/cli/run/named_programs.h"

#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace cachalot::tools {
namespace {

class NamedProgramsTest : public testing::Test {
 protected:
  void SetUp() override {
    std::filesystem::create_directories(home_ / "bin");
    for (const char* const name : {"a", "b", "env", "sh", "timeout"}) {
      std::ofstream(home_ / "bin" / name).close();
      std::filesystem::permissions(home_ / "bin" / name,
                                   std::filesystem::perms::owner_all);
    }
  }
  void TearDown() override { std::filesystem::remove_all(home_); }

  std::string Names(const std::vector<std::string>& command) const {
    std::string names;
    for (const std::filesystem::path file :
         FindNamedPrograms(command, "/no/such/folder:bin", home_.string())) {
      absl::StrAppend(&names, names.empty() ? "" : " ",
                      file.filename().string());
    }
    return names;
  }

  const std::filesystem::path home_ = testing::TempDir() + "/named_programs";
};

TEST_F(NamedProgramsTest, AnArgumentCountsOnlyBehindAWrapper) {
  EXPECT_EQ(Names({"a", "b"}), "a");
  EXPECT_EQ(Names({"./bin/a"}), "a");
  EXPECT_EQ(Names({(home_ / "bin/b").string()}), "b");
  EXPECT_EQ(Names({"missing", "a"}), "");
  EXPECT_EQ(Names({"sh", "a"}), "sh");
  EXPECT_EQ(Names({"env", "X=1", "timeout", "-s", "INT", "1h", "a", "b"}),
            "env timeout a");
}

TEST_F(NamedProgramsTest, EachCommandOfAShellsTextCounts) {
  for (const auto& [text, names] :
       std::vector<std::pair<std::string, std::string>>{
           {"cd / && a|b", "sh a b"},
           {"X=1 exec a >b 2>&1; 2>/dev/null \"b\" &", "sh a b"},
           {"if ! a; then (\\b); fi", "sh a b"},
           {"echo $(a) `b`", "sh a b"},
           {"sh -ec 'timeout 5 a'\nb", "sh sh timeout a b"},
           {"a b 'c; b' \"| b\" \\; b # ; b", "sh a"},
           {"command -v a; echo >", "sh"}}) {
    EXPECT_EQ(Names({"sh", "-c", text}), names) << text;
  }
}

}  // namespace
}  // namespace cachalot::tools
