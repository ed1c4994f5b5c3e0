// What precedes the first grant of a cluster: the quarantine, the restore of
// values, and the choice of tokens.

#include <cstdint>
#include <string>

#include "engine/locks/lock_table.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/lock_table_fixture.h"

namespace cachalot {
namespace {

// A table without sessions, in a quarantine of 10 s.
class TableOpeningTest : public LockTableTest {
 protected:
  TableOpeningTest() {
    table_ = LockTable();
    Apply({BeginTerm{.token_base = FencingToken(TokenCounter::kStep),
                     .quarantine = absl::Seconds(10)}});
  }

  Reply Open(OpenSession open = {.session = kAlice}) {
    open.ttl = absl::Seconds(10);
    return Apply({open}).at(0);
  }
  // Offers one of two values.
  void Restore(uint64_t source, uint32_t first, const std::string& key) {
    Apply({RestoreValues{.source = source,
                         .first = first,
                         .total = 2,
                         .values = {{key, "v"}},
                         .needs_quarantine = true}});
  }
};

TEST_F(TableOpeningTest, AQuarantinedSessionRaisesTheTokensAndLearnsTheWait) {
  Advance(absl::Seconds(4));
  const FencingToken floor(9 * TokenCounter::kStep);
  const Reply reply = Open({.session = kAlice, .token_floor = floor});
  EXPECT_EQ(reply.kind, Kind::kQuarantined);
  EXPECT_EQ(reply.session_remaining, absl::Seconds(6));
  EXPECT_EQ(reply.token, floor);
  Advance(absl::Seconds(6));
  EXPECT_EQ(Open().kind, Kind::kOpened);
}

TEST_F(TableOpeningTest, AnAdministratorEndsTheQuarantineForAll) {
  EXPECT_EQ(Open({.session = kBob, .ends_quarantine = true}).kind,
            Kind::kOpened);
  EXPECT_EQ(Open().kind, Kind::kOpened);
}

TEST_F(TableOpeningTest, NoSessionOpensUnderTheIdOfASharedLease) {
  EXPECT_EQ(Open({.session = SharedLeaseOf(FencingToken(5))}).kind,
            Kind::kSessionGone);
}

TEST_F(TableOpeningTest, TakesValuesInOrderFromOneSource) {
  Restore(0, 0, "no source");
  Restore(7, 1, "too early");
  Restore(7, 0, "a");
  Restore(7, 0, "repeated");
  Restore(8, 1, "another source");
  Restore(7, 1, "b");
  EXPECT_EQ(table_.ListValues(), (KeptValues{{"a", "v"}, {"b", "v"}}));
}

TEST_F(TableOpeningTest, StaysClosedUntilTheLastValueArrives) {
  Restore(7, 0, "a");
  Advance(absl::Seconds(10));
  EXPECT_EQ(Open().kind, Kind::kQuarantined);
  Restore(7, 1, "b");
  EXPECT_EQ(Open().kind, Kind::kOpened);
}

TEST_F(TableOpeningTest, SkipsAValueWhoseLockExists) {
  Restore(7, 0, "a");
  Restore(7, 1, "a");
  EXPECT_EQ(table_.restore().skipped, 1U);
}

TEST_F(TableOpeningTest, DenseTokensBeginWithTheSameNextToken) {
  table_.ApplyFeatures(kFeatureRecovery);
  Open({.session = kAlice, .ends_quarantine = true});
  Apply({Try(kAlice, 1, "a"), Try(kAlice, 2, "b")});
  EXPECT_EQ(Token(0).number(), 2 * TokenCounter::kStep);
  EXPECT_EQ(Token(1).number() - Token(0).number(), TokenCounter::kDenseStep);
}

}  // namespace
}  // namespace cachalot
