#include "io/api/text_view.h"

#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "tests/io/testing/members.h"

namespace cachalot {
namespace {

TEST(TextViewTest, EveryKindOfStringNamesTheSameLock) {
  const auto member = StartFounder();
  const std::string_view key = std::string_view("key and more").substr(0, 3);
  HeldLock lock = member->Lock(key, LongTtl()).value();
  EXPECT_TRUE(lock.SetValue(key).ok());
  EXPECT_EQ(member->Get("key")->value, "key");
  EXPECT_TRUE(member->Verify(std::string("key"), lock.token()).ok());
  EXPECT_TRUE(member->Verify(absl::string_view("key"), lock.token()).ok());
  EXPECT_TRUE(member->Verify({"keys", 3}, lock.token()).ok());
}

}  // namespace
}  // namespace cachalot
