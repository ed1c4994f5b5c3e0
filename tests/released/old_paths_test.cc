// A program that uses the labels and include paths which //io made public.

#include "engine/ids.h"
#include "gtest/gtest.h"
#include "io/coordinator.h"
#include "io/election.h"
#include "io/held_lock.h"
#include "io/status_codes.h"

namespace {

TEST(ReleasedPathsTest, AProgramOfIoCoordinatorTakesALock) {
  cachalot::CoordinatorOptions options;
  options.bind = "127.0.0.1:0";
  options.seeds = {options.bind};
  options.bootstrap = true;
  auto coordinator = cachalot::Coordinator::Create(options);
  ASSERT_TRUE(coordinator.ok()) << coordinator.status();
  ASSERT_TRUE((*coordinator)->Connect(absl::Seconds(30)).ok());
  const auto lock = (*coordinator)->Lock("key", absl::Seconds(30));
  ASSERT_TRUE(lock.ok()) << lock.status();
  EXPECT_GT(lock->token(), cachalot::FencingToken());
}

}  // namespace
