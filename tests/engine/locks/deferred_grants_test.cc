// A waiter whose grant an entry has left to a later one.

#include <cstdint>

#include "engine/locks/lock_table.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/lock_table_fixture.h"

namespace cachalot {
namespace {

Acquire InMode(LockMode mode, SessionId session, uint64_t sequence,
               FencingToken holding = {}) {
  Acquire acquire = Wait(session, sequence, "a");
  acquire.demand.mode = mode;
  if (!holding.IsNone()) acquire.holding = {holding};
  return acquire;
}

// Alice writes, and Bob holds the lock in null mode. An entry serves one
// waiter.
class DeferredGrantsTest : public LockTableTest {
 protected:
  DeferredGrantsTest() {
    Apply({BeginTerm{.frees_per_entry = 1},
           InMode(LockMode::kExclusive, kAlice, 1),
           InMode(LockMode::kNull, kBob, 1)});
    alice_ = Token(0);
    bob_ = Token(1);
  }

  bool IsDue() const { return !table_.Due(time_, 1).empty(); }

  FencingToken alice_;
  FencingToken bob_;
};

TEST_F(DeferredGrantsTest, ARevocationOfWhatItHoldsCancelsTheGrant) {
  Apply({InMode(LockMode::kShared, kBob, 2, bob_),
         InMode(LockMode::kShared, kBob, 3, bob_),
         Free(kAlice, 2, "a", alice_)});
  ASSERT_TRUE(IsDue());
  Apply({TakeAway(kCarol, 1, "a", "stuck", bob_)});
  EXPECT_FALSE(IsDue());
}

TEST_F(DeferredGrantsTest, AnUpgradeThatPassesItPostponesTheGrant) {
  Apply({InMode(LockMode::kShared, kCarol, 1),
         InMode(LockMode::kShared, kAlice, 2), Free(kAlice, 3, "a", alice_)});
  ASSERT_TRUE(IsDue());
  Apply({InMode(LockMode::kExclusive, kCarol, 2, Token())});
  EXPECT_EQ(granted_.size(), 1U);
  EXPECT_FALSE(IsDue());
}

}  // namespace
}  // namespace cachalot
