// CACHALOT_MISHAPS=2 searches deeper; tests/README.md has the command.

#include "sim/agents/mishap_explorer.h"

#include <cstdlib>
#include <iostream>

#include "absl/strings/numbers.h"
#include "gtest/gtest.h"

namespace cachalot::sim {
namespace {

void ExpectNoViolation(MishapSearch search) {
  if (const char* const depth = std::getenv("CACHALOT_MISHAPS")) {
    ASSERT_TRUE(absl::SimpleAtoi(depth, &search.mishaps)) << depth;
  }
  const MishapFindings findings = ExploreMishaps(search);
  std::cout << findings.runs << " runs\n";
  EXPECT_EQ(findings.violation, "");
  EXPECT_GT(findings.runs, 300);
}

TEST(MishapExplorerTest, LibrariesKeepTheContract) { ExpectNoViolation({}); }

TEST(MishapExplorerTest, JobsKeepTheContract) {
  ExpectNoViolation({.role = HolderRole::kJob});
}

}  // namespace
}  // namespace cachalot::sim
