#include "io/service/completion.h"

#include <memory>
#include <thread>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

TEST(CompletionTest, TheWaiterSeesTheResultAndMayDestroyItAtOnce) {
  for (int round = 1; round <= 200; ++round) {
    auto completion = std::make_unique<Completion>();
    int result = 0;
    std::thread worker([&result, round, &done = *completion] {
      result = round;
      done.Complete();
    });
    if (round % 2 == 0) worker.join();
    completion->Wait();
    completion.reset();
    EXPECT_EQ(result, round);
    if (worker.joinable()) worker.join();
  }
}

}  // namespace
}  // namespace cachalot
