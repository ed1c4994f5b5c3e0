#include "io/thin/shared_loop.h"

#include <alloca.h>
#include <pthread.h>

#include <csignal>
#include <cstddef>
#include <memory>
#include <thread>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

class SharedLoopTest : public testing::Test {
 protected:
  bool MayBorrow() { return SharedLoop::Loan(*loop_).is_granted(); }
  static bool IsBlocked(int signal) {
    sigset_t blocked;
    pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
    return sigismember(&blocked, signal) == 1;
  }

  const std::unique_ptr<SharedLoop> loop_ = SharedLoop::Create().value();
};

TEST_F(SharedLoopTest, IsNotLentDuringATurn) {
  const auto ownership = loop_->Own();
  std::thread([&] { EXPECT_FALSE(MayBorrow()); }).join();
}

TEST_F(SharedLoopTest, ABorrowersSignalsWaitUntilItIsDone) {
  {
    SharedLoop::Loan loan(*loop_);
    loan.Wait(absl::ZeroDuration());
    EXPECT_TRUE(IsBlocked(SIGUSR2));
  }
  EXPECT_FALSE(IsBlocked(SIGUSR2));
}

TEST_F(SharedLoopTest, IsNotLentNearTheEndOfAStack) {
  std::thread([&] {
    EXPECT_TRUE(MayBorrow());
    pthread_attr_t attributes;
    ASSERT_EQ(pthread_getattr_np(pthread_self(), &attributes), 0);
    void* low = nullptr;
    size_t size = 0;
    pthread_attr_getstack(&attributes, &low, &size);
    pthread_attr_destroy(&attributes);
    const auto room =
        static_cast<size_t>(static_cast<char*>(__builtin_frame_address(0)) -
                            static_cast<char*>(low));
    *static_cast<volatile char*>(alloca(room - 60'000)) = 0;
    EXPECT_FALSE(MayBorrow());
  }).join();
}

}  // namespace
}  // namespace cachalot
