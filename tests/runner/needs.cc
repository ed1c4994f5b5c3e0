#include "tests/runner/needs.h"

#include <sys/wait.h>

#include <cstdlib>

#include "absl/strings/str_cat.h"

namespace cachalot {

bool MachineHas(const std::string& feature) {
  const testing::TestInfo& test =
      *testing::UnitTest::GetInstance()->current_test_info();
  const std::string command =
      absl::StrCat("tests/runner/needs.sh ", test.test_suite_name(), ".",
                   test.name(), " ", feature);
  const int status = std::system(command.c_str());  // NOLINT(bugprone-*)
  EXPECT_TRUE(status == 0 || status == W_EXITCODE(77, 0)) << command;
  return status == 0;
}

}  // namespace cachalot
