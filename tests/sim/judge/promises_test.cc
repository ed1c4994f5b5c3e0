#include "sim/checkers/promises.h"

#include <cstdint>

#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "gtest/gtest.h"
#include "sim/world/instant.h"

namespace cachalot::sim {
namespace {

constexpr FencingToken kToken(5);

RealInstant Second(int64_t number) {
  return RealInstant() + absl::Seconds(number);
}

TEST(PromisesTest, AGrantIsNotTakenBeforeItsLatestPromiseEnds) {
  Promises promises;
  EXPECT_FALSE(promises.ObservePromise("a", kToken, Second(9)));
  EXPECT_FALSE(promises.ObservePromise("a", kToken, Second(4)));
  EXPECT_TRUE(Promises(promises).ObserveEnd("a", kToken, false, Second(8)));
  EXPECT_FALSE(promises.ObserveEnd("a", kToken, false, Second(9)));
  EXPECT_TRUE(promises.ObservePromise("a", kToken, Second(10)));
}

TEST(PromisesTest, ItsHolderMayReleaseItAtAnyTime) {
  Promises promises;
  EXPECT_FALSE(promises.ObservePromise("a", kToken, Second(9)));
  EXPECT_FALSE(promises.ObserveEnd("a", kToken, true, Second(1)));
  EXPECT_FALSE(promises.ObservePromise("a", kToken, Second(10)));
}

}  // namespace
}  // namespace cachalot::sim
