#include "io/telemetry/split_text.h"

#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/observer.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

TEST(SplitTextTest, SaysWhichClustersThereAreAndWhatToDo) {
  SplitFound split = {.ours = {.high = 0x1111111100000000},
                      .other = {.high = 0x2222222200000000},
                      .address = Address::V4(10, 0, 0, 4, 7946)};
  const auto names_both =
      AllOf(HasSubstr("11111111 here"), HasSubstr("22222222 at 10.0.0.4:7946"));
  EXPECT_THAT(DescribeSplit(split),
              AllOf(names_both, HasSubstr("cachalot leave"),
                    HasSubstr("--join 10.0.0.4:7946")));
  split.merges = true;
  EXPECT_THAT(DescribeSplit(split),
              AllOf(names_both, HasSubstr("dissolves automatically"),
                    Not(HasSubstr("--join"))));
}

}  // namespace
}  // namespace cachalot
