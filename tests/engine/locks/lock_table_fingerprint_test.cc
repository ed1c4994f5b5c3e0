// The simulator compares replicas by their fingerprints, so it cannot see a
// divergence in a field that the fingerprint omits.

#include <cstdint>
#include <type_traits>

#include "engine/locks/lock_table.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/table_draft.h"

namespace cachalot {
namespace {

class TableFingerprintTest : public testing::Test {
 protected:
  // Sets a field of the draft. True if that changes the fingerprint.
  template <typename Field>
  bool Notices(Field& field, const std::type_identity_t<Field>& value) {
    const uint64_t before = Hash();
    field = value;
    return Hash() != before;
  }
  uint64_t Hash() const {
    return LockTable::Decode(draft_.Encode()).value().Fingerprint();
  }

  TableDraft draft_;
};

TEST_F(TableFingerprintTest, CoversCountersAndSettings) {
  EXPECT_TRUE(Notices(draft_.last_token, 101));
  EXPECT_TRUE(Notices(draft_.applied, 11));
  EXPECT_TRUE(Notices(draft_.time_ns, 1));
  EXPECT_TRUE(Notices(draft_.opens_at_ns, 1));
  EXPECT_TRUE(Notices(draft_.has_dense_tokens, true));
  EXPECT_TRUE(Notices(draft_.frees_per_entry, 2));
  EXPECT_TRUE(Notices(draft_.lock_bytes_max, 2000));
  EXPECT_TRUE(Notices(draft_.restore.source, 1));
  EXPECT_TRUE(Notices(draft_.restore.taken, 1));
  EXPECT_TRUE(Notices(draft_.restore.skipped, 1));
  EXPECT_TRUE(Notices(draft_.restore.closed_until, ClusterTime(1)));
}

TEST_F(TableFingerprintTest, CoversTheSuccession) {
  EndCluster& end = draft_.succession.end.emplace(EndCluster{{1, 1}, 5});
  EXPECT_TRUE(Notices(draft_.succession.welcome, 1));
  EXPECT_TRUE(Notices(end.successor.high, 2));
  EXPECT_TRUE(Notices(end.successor.low, 2));
  EXPECT_TRUE(Notices(end.number, 6));
  EXPECT_TRUE(Notices(end.address.port, 1));
}

TEST_F(TableFingerprintTest, CoversSessions) {
  SessionDraft& session = draft_.sessions.emplace_back();
  session.id = {{1, 1}, 1};
  EXPECT_TRUE(Notices(session.id.node.high, 2));
  EXPECT_TRUE(Notices(session.id.node.low, 2));
  EXPECT_TRUE(Notices(session.id.number, 2));
  EXPECT_TRUE(Notices(session.name, "carol"));
  EXPECT_TRUE(Notices(session.ttl, absl::Seconds(1)));
  EXPECT_TRUE(Notices(session.renewal, 1));
  EXPECT_TRUE(Notices(session.deadline_ns, 2));
  EXPECT_TRUE(Notices(session.first_outstanding, 1));
  EXPECT_TRUE(Notices(session.grace_used, true));
  EXPECT_TRUE(Notices(session.is_over, true));
  EXPECT_TRUE(Notices(session.is_parked, true));
  SharedLease& lease = draft_.AddSharedLease().shared.value();
  EXPECT_TRUE(Notices(lease.anchor, "cachalot lease 2 "));
  EXPECT_TRUE(Notices(lease.keeper.number, 2));
  saved::ClosedSession& closed =
      draft_.closed.emplace_back(saved::SessionId(0, 9, 1), 0U);
  EXPECT_TRUE(Notices(closed, {{0, 9, 2}, 0}));
  EXPECT_TRUE(Notices(closed, {{0, 9, 2}, 1}));
}

TEST_F(TableFingerprintTest, CoversMemos) {
  MemoDraft& memo = draft_.sessions[1].memos.emplace_back();
  EXPECT_TRUE(Notices(memo.sequence, 101));
  EXPECT_TRUE(Notices(memo.token, 1));
  EXPECT_TRUE(Notices(memo.granted_at, 1));
  EXPECT_TRUE(Notices(memo.outcome, Outcome::kNotHeld));
  memo = {.outcome = Outcome::kBusy, .limit = Limit::kLocks};
  EXPECT_TRUE(Notices(memo.limit, Limit::kValues));
  HolderSeen& seen = draft_.AddRefusal();
  EXPECT_TRUE(Notices(seen.session.number, 1));
  EXPECT_TRUE(Notices(seen.name, "bob"));
  EXPECT_TRUE(Notices(seen.owner, "job"));
  EXPECT_TRUE(Notices(seen.lease_remaining, absl::Seconds(1)));
  EXPECT_TRUE(Notices(seen.session_remaining, absl::Seconds(1)));
  EXPECT_TRUE(Notices(seen.demand.mode, LockMode::kShared));
  EXPECT_TRUE(Notices(seen.text, "ring"));
  EXPECT_TRUE(Notices(seen.is_cached, true));
}

TEST_F(TableFingerprintTest, CoversEachByteAndTheLengthOfAKey) {
  draft_.locks[1].key = "b/longer/than/two/words";
  for (char& byte : draft_.locks[1].key) EXPECT_TRUE(Notices(byte, 'x'));
  EXPECT_TRUE(Notices(draft_.locks[0].key, {'\0', 'a'}));
}

TEST_F(TableFingerprintTest, CoversHoldersAndWaiters) {
  ClaimDraft& holder = draft_.holder_of_a();
  EXPECT_TRUE(Notices(holder.token, 11));
  EXPECT_TRUE(Notices(holder.granted_at, 2));
  EXPECT_TRUE(Notices(holder.deadline_ns, 2));
  EXPECT_TRUE(Notices(holder.reason, "stuck"));
  EXPECT_TRUE(Notices(holder.is_cached, true));
  ClaimDraft& waiter = draft_.waiter_for_a();
  EXPECT_TRUE(Notices(waiter.keeps_turn, true));
  EXPECT_TRUE(Notices(waiter.session, 0));
  EXPECT_TRUE(Notices(waiter.acquire, 9));
  EXPECT_TRUE(Notices(waiter.ttl, absl::Seconds(1)));
  EXPECT_TRUE(Notices(waiter.owner, "job"));
  EXPECT_TRUE(Notices(waiter.demand.mode, LockMode::kShared));
  waiter.client = "one";
  EXPECT_TRUE(Notices(waiter.client, "two"));
  EXPECT_TRUE(Notices(waiter.since_ns, 1));
  waiter.portable_holder = 1;
  EXPECT_TRUE(Notices(waiter.portable_holder, 2U));
  EXPECT_TRUE(Notices(waiter.attempt, 1));
  EXPECT_TRUE(Notices(waiter.has_moved, true));
}

TEST_F(TableFingerprintTest, CoversValuesAndDelays) {
  Lock::Extras& extras = draft_.locks[0].extras.emplace();
  EXPECT_TRUE(Notices(extras.value.bytes, SharedBytes("value")));
  EXPECT_TRUE(Notices(extras.value.stays, true));
  EXPECT_TRUE(Notices(extras.value.writer, FencingToken(10)));
  EXPECT_TRUE(Notices(extras.value.write, Sequence(1)));
  HolderWrite& write = extras.writes.emplace_back();
  EXPECT_TRUE(Notices(write.holder, 1));
  EXPECT_TRUE(Notices(write.last_token, FencingToken(10)));
  EXPECT_TRUE(Notices(write.number, 1));
  LockDelay& delay = extras.delay.emplace(LockDelay{ClusterTime(1)});
  EXPECT_TRUE(Notices(delay.end, ClusterTime(2)));
  EXPECT_TRUE(Notices(delay.node.low, 1));
  EXPECT_TRUE(Notices(delay.owner, "job"));
}

}  // namespace
}  // namespace cachalot
