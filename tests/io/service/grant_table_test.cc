#include "io/service/grant_table.h"

#include <memory>
#include <vector>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

class GrantTableTest : public testing::Test {
 protected:
  std::shared_ptr<Grant> Add(uint64_t number, const std::string& owner) {
    table_.CountOwner(owner);
    return table_.Add({.request = RequestId(number),
                       .key = "key",
                       .owner = owner,
                       .token = FencingToken(number)},
                      FastInstant::Never(), nullptr);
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
  EXPECT_EQ(table_.CountOf("b"), 0);
}

TEST_F(GrantTableTest, FindsGrantsBeforeAndAfterTheyAreIndexedByKey) {
  std::vector<std::shared_ptr<Grant>> grants;
  for (uint64_t number = 1; number <= 2500; ++number)
    grants.push_back(Add(number, "a"));
  for (const std::shared_ptr<Grant>& grant : grants) {
    ASSERT_EQ(table_.FindGrant("key", grant->token()), grant.get());
    ASSERT_EQ(table_.FindGrant("other", grant->token()), nullptr);
    table_.DropGrant(*grant);
    ASSERT_EQ(table_.FindGrant("key", grant->token()), nullptr);
  }
  EXPECT_TRUE(absl::IsFailedPrecondition(
      table_.FindByOwner({.key = "key", .owner = "a"}).status()));
}

TEST_F(GrantTableTest, TwoGrantsWithOneTokenAreDroppedSeparately) {
  for (const bool drops_older : {true, false}) {
    const std::shared_ptr<Grant> older = Add(1, "a");
    table_.CountOwner("");
    const std::shared_ptr<Grant> newer = table_.Add(
        {.request = RequestId(2), .key = "key", .token = older->token()},
        FastInstant::Never(), nullptr);
    EXPECT_EQ(table_.FindGrant("key", older->token()), newer.get());
    EXPECT_TRUE(table_.FindByOwner({.key = "key", .owner = "a"}).ok());
    table_.DropGrant(drops_older ? *older : *newer);
    Grant& left = drops_older ? *newer : *older;
    EXPECT_EQ(table_.FindGrant("key", older->token()), &left);
    table_.DropGrant(left);
    ASSERT_EQ(table_.FindGrant("key", older->token()), nullptr);
  }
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
