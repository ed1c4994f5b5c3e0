#include "tests/runner/runner.h"

#include <iostream>
#include <string>
#include <string_view>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

// Adds the tests of all other files to the negative part of the filter.
bool SelectFile(std::string_view file) {
  std::string filter = GTEST_FLAG_GET(filter);
  if (filter.find('-') == std::string::npos) filter += '-';
  bool is_found = false;
  const testing::UnitTest& program = *testing::UnitTest::GetInstance();
  for (int i = 0; i < program.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *program.GetTestSuite(i);
    std::string others;
    bool is_in_file = false;
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const testing::TestInfo& test = *suite.GetTestInfo(j);
      const std::string name = std::string(suite.name()) + "." + test.name();
      const std::string_view path = test.file();
      if (!path.ends_with("_test.cc")) {
        std::cerr << name << " is defined in " << path
                  << ", where no target runs it; move it to a *_test.cc file\n";
        return false;
      }
      if (path.ends_with(file)) {
        is_in_file = true;
      } else {
        others += ":" + name;
      }
    }
    filter += is_in_file ? others : std::string(":") + suite.name() + ".*";
    is_found = is_found || is_in_file;
  }
  if (!is_found) std::cerr << "this program has no test from " << file << "\n";
  GTEST_FLAG_SET(filter, filter);
  return is_found;
}

}  // namespace

int RunTests(int argc, char** argv) {
  constexpr std::string_view kFlag = "--file=";
  testing::InitGoogleTest(&argc, argv);
  for (int i = 1; i < argc; ++i) {
    const std::string_view argument = argv[i];
    if (!argument.starts_with(kFlag)) continue;
    if (!SelectFile(argument.substr(kFlag.size()))) return 2;
  }
  return RUN_ALL_TESTS();
}

}  // namespace cachalot
