// A change that exceeds a budget has made the plain lock slower. Raise one only
// with a reason, and lower it after an improvement.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/locks/lock_history.h"
#include "engine/locks/lock_table.h"
#include "gtest/gtest.h"
#include "tests/engine/budget/allocations.h"
#include "tests/engine/budget/counted_cluster.h"

namespace cachalot {
namespace {

// The first rounds fill the history of events, which is then used again.
CountedCluster::Costs SteadyCosts(size_t clients) {
  CountedCluster cluster;
  cluster.RunPairs(256, 64);
  return cluster.RunPairs(clients, 8192 / clients);
}

TEST(BudgetTest, OneClient) {
  const CountedCluster::Costs costs = SteadyCosts(1);
  EXPECT_GT(costs.allocations, 0) << "operator new is not replaced";
  EXPECT_LE(costs.allocations, 50);
  EXPECT_LE(costs.messages, 4.3);
  EXPECT_LE(costs.bytes, 1750);
}

// With few clients, each message wakes a process.
TEST(BudgetTest, SixteenClients) {
  const CountedCluster::Costs costs = SteadyCosts(16);
  EXPECT_LE(costs.messages, 1.05);
}

TEST(BudgetTest, ManyClients) {
  const CountedCluster::Costs costs = SteadyCosts(256);
  EXPECT_LE(costs.allocations, 2.1);
  EXPECT_LE(costs.messages, 0.085);
  EXPECT_LE(costs.bytes, 620);
}

// Only the maps of the deadlines and of the session allocate, when they begin a
// chunk.
TEST(BudgetTest, TheTableAllocatesNothingForEachLock) {
  const SessionId session = {NodeId{0, 1}, 1};
  LockTable table;
  LockHistory history(/*capacity=*/16);
  uint64_t index = 0;
  uint64_t allocations = 0;
  const auto apply = [&](const LockCommand& command) {
    const uint64_t before = CountAllocations();
    ++index;
    table.ApplyWithoutReplies(LogIndex(index), ClusterTime(index),
                              {&command, 1}, &history);
    allocations += CountAllocations() - before;
  };
  apply(OpenSession{.session = session, .ttl = absl::Minutes(1)});
  Acquire acquire = {.session = session,
                     .ttl = absl::Minutes(1),
                     .owner = "an owner with a long name",
                     .client = SharedBytes("alice@host pid 12345")};
  const auto lock = [&](int number) {
    acquire.sequence = acquire.first_outstanding = Sequence(index);
    acquire.key = absl::StrCat("service/shard-", 10'000 + number);
    apply(acquire);
  };
  const auto run_pairs = [&] {
    for (int i = 0; i < 1000; ++i) {
      lock(2 * i + 1);
      apply(Release{session, Sequence(index), Sequence(index), acquire.key,
                    table.last_token()});
    }
  };
  for (int i = 0; i < 2000; ++i) lock(2 * i);
  run_pairs();
  allocations = 0;
  run_pairs();
  EXPECT_EQ(table.lock_count(), 2000);
  EXPECT_EQ(allocations, 0);
}

}  // namespace
}  // namespace cachalot
