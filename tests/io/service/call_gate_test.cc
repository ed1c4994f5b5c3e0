#include "io/service/call_gate.h"

#include "gtest/gtest.h"

namespace cachalot {
namespace {

TEST(CallGateTest, LimitsThePostedCalls) {
  CallGate gate(1);
  EXPECT_TRUE(gate.BeginPostedCall().ok());
  EXPECT_TRUE(absl::IsResourceExhausted(gate.BeginPostedCall()));
  gate.FinishPostedCall();
  EXPECT_TRUE(gate.BeginPostedCall().ok());
}

TEST(CallGateTest, ALeavingMemberIsNotReady) {
  CallGate gate(1);
  const auto wait = [&] {
    return gate.WaitUntilReady(absl::ZeroDuration(), {});
  };
  EXPECT_TRUE(absl::IsDeadlineExceeded(wait()));
  gate.NoteReady(true);
  EXPECT_TRUE(wait().ok());
  gate.NoteLeaving();
  EXPECT_TRUE(absl::IsFailedPrecondition(wait()));
}

}  // namespace
}  // namespace cachalot
