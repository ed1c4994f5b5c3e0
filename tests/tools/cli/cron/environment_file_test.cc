#include "tools/cli/cron/environment_file.h"

#include "absl/strings/string_view.h"
#include "gtest/gtest.h"

namespace cachalot::tools {
namespace {

Variables EnvironmentOf(absl::string_view text) {
  Variables variables;
  ApplyEnvironmentFile(text, variables);
  return variables;
}

// The results of this test and the next are those of pam_env 1.5.2.
TEST(EnvironmentFileTest, ABackslashContinuesALine) {
  EXPECT_EQ(EnvironmentOf("A=1\\\n2\nB=3\n"),
            (Variables{{"A", "12"}, {"B", "3"}}));
  EXPECT_EQ(EnvironmentOf("A=\"1 \\\n  2\"\n"), (Variables{{"A", "1   2"}}));
  EXPECT_EQ(EnvironmentOf("A=1\\ \n\n# c\n2\n"), (Variables{{"A", "12"}}));
  EXPECT_EQ(EnvironmentOf("A=1\\\nB=2\n"), (Variables{{"A", "1B=2"}}));
  EXPECT_EQ(EnvironmentOf("A=1\\# c\nB=2\n"),
            (Variables{{"A", "1\\"}, {"B", "2"}}));
  EXPECT_EQ(EnvironmentOf("A=1\\\n"), Variables());
}

TEST(EnvironmentFileTest, HasTheCommentsQuotesAndRemovalsOfPam) {
  EXPECT_EQ(EnvironmentOf("export A=\"a#b\"\n"), (Variables{{"A", "a"}}));
  EXPECT_EQ(EnvironmentOf("A=1\nB='$A'\nA\n=2\n"), (Variables{{"B", "$A"}}));
  EXPECT_EQ(EnvironmentOf("RANDOM_DELAY=5"),
            (Variables{{"RANDOM_DELAY", "5"}}));
}

TEST(EnvironmentFileTest, IgnoresBlanksAndCarriageReturns) {
  EXPECT_EQ(EnvironmentOf("A = \"1\" # c\r\n\u00a0export\u00a0B=2\\\r\n3\r\n"),
            (Variables{{"A", "1"}, {"B", "23"}}));
}

}  // namespace
}  // namespace cachalot::tools
