#include "io/service/call_gate.h"

#include <chrono>
#include <future>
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

// As when a signal handler calls exit() during a blocking call.
TEST(CallGateTest, AwaitsOnlyTheCallsOfOtherThreads) {
  CallGate gate(1);
  gate.CountCaller(1);
  const auto end = std::async(std::launch::async, [&] {
    gate.CountCaller(1);
    gate.AwaitCallers();
  });
  EXPECT_EQ(end.wait_for(std::chrono::milliseconds(20)),
            std::future_status::timeout);
  gate.CountCaller(-1);
  EXPECT_EQ(end.wait_for(std::chrono::minutes(1)), std::future_status::ready);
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
