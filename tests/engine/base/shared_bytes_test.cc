#include "engine/base/shared_bytes.h"

#include <optional>
#include <string>
#include <utility>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

TEST(SharedBytesTest, CopiesShareTheBytesAndOutliveTheOriginal) {
  const std::string text("a\0b", 3);
  std::optional<SharedBytes> original(text);
  const char* const place = original->view().data();
  SharedBytes copy("replaced");
  copy = *original;
  original.reset();
  const SharedBytes moved = std::move(copy);
  EXPECT_EQ(moved.view(), text);
  EXPECT_EQ(moved.view().data(), place);
}

TEST(SharedBytesTest, ReuseTakesAPartOfItsOwnBytes) {
  SharedBytes bytes("alice@host");
  EXPECT_EQ(bytes.Reuse(bytes.view().substr(0, 5)).view(), "alice");
  EXPECT_TRUE(bytes.Reuse("").empty());
}

}  // namespace
}  // namespace cachalot
