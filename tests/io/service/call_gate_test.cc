#include "io/service/call_gate.h"

#include <thread>

#include "gtest/gtest.h"
#include "io/os/futex_table.h"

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

TEST(CallGateTest, ACrowdOfCallersGetsALargerFutexTable) {
  std::thread([] {}).join();  // the first thread creates the table
  CallGate gate(1);
  for (int i = 0; i < kCrowdOfThreads; ++i) gate.CountCaller(1);
  // An older kernel has one table for all processes.
  const int slots = CountFutexSlots();
  EXPECT_TRUE(slots <= 0 || slots >= 8192) << slots;
}

}  // namespace
}  // namespace cachalot
