#include "io/telemetry/order_text.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

TEST(OrderTextTest, EachWaitNamesOnlyItsOwnCommand) {
  for (const OrderName& order : kOrderNames) {
    const OrderStatus words = DescribeAwaitedOrder({.kind = order.kind});
    EXPECT_EQ(words.kind, order.name);
    EXPECT_THAT(words.text, testing::HasSubstr("`" + words.command + "`"));
    EXPECT_EQ(words.text.find("`cachalot"), words.text.rfind("`cachalot"));
  }
  EXPECT_EQ(DescribeAwaitedOrder({}).text, "");
}

TEST(OrderTextTest, TheNamesOfFoundersAreEscapedAndFitInAReply) {
  const std::string name(256, '\n');
  const std::string text =
      DescribeAwaitedOrder({.kind = AwaitedOrder::Kind::kSource,
                            .founders = std::vector<std::string>(9, name),
                            .latest = name})
          .text;
  EXPECT_EQ(text.find('\n'), std::string::npos);
  EXPECT_LT(text.size(), 3500U);
}

}  // namespace
}  // namespace cachalot
