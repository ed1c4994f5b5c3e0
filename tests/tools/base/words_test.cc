#include "tools/base/words.h"

#include "absl/time/time.h"
#include "engine/types/request.h"
#include "gtest/gtest.h"

namespace cachalot::tools {
namespace {

TEST(WordsTest, TheShorterATimeTheFinerItIsSaid) {
  EXPECT_EQ(Words(absl::Milliseconds(4250)), "4.2s");
  EXPECT_EQ(Words(absl::Milliseconds(90700)), "1m30s");
  EXPECT_EQ(Words(absl::Microseconds(35900)), "35ms");
  EXPECT_EQ(Words(absl::ZeroDuration()), "0s");
  EXPECT_EQ(Words(absl::Microseconds(3)), "0s");
  EXPECT_EQ(Words(-absl::Milliseconds(1500)), "-1.5s");
}

TEST(WordsTest, ShowsTheLeaseAndTheSessionApart) {
  EXPECT_EQ(TimesLeftInWords({.remaining = absl::Milliseconds(8600),
                              .lease_remaining = absl::Seconds(110),
                              .session_remaining = absl::Milliseconds(8600)}),
            "its lease has 1m50s left, its agent's session 8.6s, unless they "
            "are renewed");
}

}  // namespace
}  // namespace cachalot::tools
