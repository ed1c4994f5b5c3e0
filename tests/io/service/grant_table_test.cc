#include "io/service/grant_table.h"

#include <memory>
#include <vector>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

class GrantTableTest : public testing::Test {
 protected:
  std::shared_ptr<Grant> Add(uint64_t number, const std::string& owner) {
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
  EXPECT_EQ(table_.Find(FencingToken(1)), first);
  EXPECT_EQ(table_.FindByOwner({.key = "key", .owner = "b"}).value(),
            second->token());
  table_.DropGrant(*second);
  EXPECT_EQ(table_.Find(FencingToken(2)), nullptr);
  EXPECT_TRUE(absl::IsPermissionDenied(
      table_.FindByOwner({.key = "key", .owner = "b"}).status()));
}

TEST_F(GrantTableTest, FindsGrantsBeforeAndAfterTheyAreIndexedByKey) {
  std::vector<std::shared_ptr<Grant>> grants;
  for (uint64_t number = 1; number <= 2500; ++number)
    grants.push_back(Add(number, "a"));
  table_.DropGrant(*grants.back());
  grants.pop_back();
  for (const std::shared_ptr<Grant>& grant : grants) {
    ASSERT_EQ(table_.FindByOwner({.key = "key", .owner = "a"}).value(),
              grant->token());
    table_.DropGrant(*grant);
  }
  EXPECT_TRUE(absl::IsFailedPrecondition(
      table_.FindByOwner({.key = "key", .owner = "a"}).status()));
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
