#include "engine/base/typed_duration.h"

#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

TEST(TypedDurationTest, ReadsDurationsWithUnits) {
  EXPECT_EQ(ParseTypedDuration("1m30s"), absl::Seconds(90));
  EXPECT_EQ(ParseTypedDuration("0"), absl::ZeroDuration());
}

TEST(TypedDurationTest, RefusesDurationsWithoutUnitSignOrEnd) {
  for (const char* text : {"", "30", "-1s", "inf", "1 month", "s"}) {
    EXPECT_FALSE(ParseTypedDuration(text).has_value()) << text;
  }
}

}  // namespace
}  // namespace cachalot
