#include "io/service/grant_table.h"

#include "gtest/gtest.h"

namespace cachalot {
namespace {

class GrantTableTest : public testing::Test {
 protected:
  std::shared_ptr<Grant> Add(uint64_t number, const std::string& owner) {
    table_.CountOwner(LockScope::kEmbedder, owner);
    return table_.Add({.request = RequestId(number),
                       .key = "key",
                       .owner = owner,
                       .token = FencingToken(number)},
                      FastInstant::Never(), nullptr, /*releases_itself=*/true);
  }

  GrantTable table_;
};

TEST_F(GrantTableTest, FindsEachGrantOfASharedKeyUntilItIsDropped) {
  const std::shared_ptr<Grant> second = Add(2, "b");
  const std::shared_ptr<Grant> first = Add(1, "a");
  EXPECT_EQ(table_.FindGrant("key", FencingToken(1)), first.get());
  EXPECT_EQ(table_.FindByOwner({.key = "key", .owner = "b"}).value(),
            second->token());
  table_.DropGrant(*second);
  EXPECT_EQ(table_.Find(RequestId(2)), nullptr);
  EXPECT_TRUE(absl::IsPermissionDenied(
      table_.FindByOwner({.key = "key", .owner = "b"}).status()));
  EXPECT_EQ(table_.CountOf(LockScope::kEmbedder, "b"), 0);
  EXPECT_EQ(table_.self_releasing().size(), 1);
}

TEST_F(GrantTableTest, TheNextSessionDoesNotExtendAGrant) {
  const FastInstant now;
  table_.OnSession(
      {.session = {.number = 1}, .belief_end = now + absl::Seconds(1)});
  const std::shared_ptr<Grant> grant = Add(1, "a");
  table_.OnSession(
      {.session = {.number = 2}, .belief_end = now + absl::Seconds(9)});
  EXPECT_EQ(grant->Remaining(now), absl::Seconds(1));
}

}  // namespace
}  // namespace cachalot
