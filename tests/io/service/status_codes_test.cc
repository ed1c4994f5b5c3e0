#include "io/service/status_codes.h"

#include "absl/status/status.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

TEST(StatusCodesTest, SaysOnceThatTheMemberHasLeft) {
  EXPECT_EQ(
      ToStatus({.outcome = Outcome::kLeaving, .text = "this member has left"}),
      absl::FailedPreconditionError("this member has left"));
  EXPECT_EQ(ToStatus({.outcome = Outcome::kLeaving}),
            absl::FailedPreconditionError("this node has left, or is leaving"));
}

}  // namespace
}  // namespace cachalot
