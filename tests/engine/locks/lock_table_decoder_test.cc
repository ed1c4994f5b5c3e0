#include "engine/locks/lock_table_decoder.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/strip.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/table_draft.h"

namespace cachalot {
namespace {

constexpr Demand kShared = {.mode = LockMode::kShared};

std::string LongerThan(size_t bytes) { return std::string(bytes + 1, 'x'); }

class LockTableDecoderTest : public testing::Test {
 protected:
  // Why the draft is refused, or "none". Resets the draft to the valid table.
  std::string TakeError() {
    const absl::Status status =
        LockTable::Decode(std::exchange(draft_, TableDraft()).Encode())
            .status();
    if (status.ok()) return "none";
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
    return std::string(absl::StripPrefix(status.message(), "lock table: "));
  }

  // Makes session 1 the second holder of "a".
  ClaimDraft& ShareA(Demand first, Demand second) {
    draft_.holder_of_a().demand = first;
    draft_.locks[0].holders.push_back(
        {.session = 1, .acquire = 4, .token = 30, .demand = second});
    return draft_.locks[0].holders.back();
  }

  // Makes the waiter for "a" wait for "b" too, and returns that part.
  ClaimDraft& WaitForBoth() {
    draft_.waiter_for_a().parts = 2;
    ClaimDraft& second =
        draft_.locks[1].waiters.emplace_back(draft_.waiter_for_a());
    second.part = 1;
    return second;
  }

  TableDraft draft_;
};

TEST_F(LockTableDecoderTest, CountsLocksWaitersAndOtherHoldersPageByPage) {
  ShareA(kShared, kShared);
  LockTableDecoder decoder{absl::Cord(draft_.Encode())};
  EXPECT_TRUE(decoder.DecodeMore().value());
  EXPECT_EQ(decoder.decoded(), 0U);
  EXPECT_FALSE(decoder.DecodeMore().value());
  EXPECT_EQ(decoder.decoded(), 4U);
}

TEST_F(LockTableDecoderTest, KeepsTheRevocationOfASecondHolderAndTheSuccessor) {
  ShareA(kShared, kShared).reason = "stuck";
  draft_.succession.end = EndCluster{{1, 2}, 3, Address::V4(10, 0, 0, 1, 7946)};
  const std::string bytes = LockTable::Decode(draft_.Encode()).value().Encode();
  const LockTable table = LockTable::Decode(bytes).value();
  EXPECT_EQ(table.succession(), draft_.succession);
  EXPECT_EQ(table.Get({"a"}, {}).locks.at(1).revoke_reason, "stuck");
}

TEST_F(LockTableDecoderTest, AWaiterThatCanBeServedIsDueAtOnce) {
  draft_.locks[0].holders.clear();
  const LockTable table = LockTable::Decode(draft_.Encode()).value();
  EXPECT_EQ(table.Due({}, 1).locks.at(0).key, "a");
  EXPECT_TRUE(table.Due({}, 0).empty());
}

TEST_F(LockTableDecoderTest, RefusesNumbersBeyondTheirLimits) {
  draft_.last_token = TokenCounter::kLastMax + 1;
  EXPECT_EQ(TakeError(), "no such token");
  draft_.opens_at_ns = UINT64_MAX;
  EXPECT_EQ(TakeError(), "no such time");
  draft_.succession.welcome = limits::kWelcomeMax + 1;
  EXPECT_EQ(TakeError(), "no such welcome");
  draft_.succession.end = EndCluster{.number = 1};
  EXPECT_EQ(TakeError(), "an end that could not take effect");
  for (const uint32_t number : {0U, UINT32_MAX}) {
    draft_.frees_per_entry = number;
    EXPECT_EQ(TakeError(), "entries that free another number of locks");
    draft_.lock_bytes_max = number;
    EXPECT_EQ(TakeError(), "locks that take another number of bytes");
  }
}

TEST_F(LockTableDecoderTest, RefusesAWrongCountOfLocks) {
  draft_.lock_count = limits::kLocksMax + 1;
  EXPECT_EQ(TakeError(), "too many locks");
  draft_.lock_count = 1;
  EXPECT_EQ(TakeError(), "another number of locks");
  draft_.locks.clear();
  EXPECT_EQ(TakeError(), "another number of locks");
}

TEST_F(LockTableDecoderTest, RefusesInvalidSessions) {
  draft_.sessions[0].id.number = 0;
  EXPECT_EQ(TakeError(), "sessions out of order");
  std::swap(draft_.sessions[0], draft_.sessions[1]);
  EXPECT_EQ(TakeError(), "sessions out of order");
  draft_.sessions[0].name = LongerThan(limits::kNameBytesMax);
  EXPECT_EQ(TakeError(), "a session beyond the limits");
  draft_.sessions[0].ttl = limits::TtlMin() / 2;
  EXPECT_EQ(TakeError(), "a session beyond the limits");
  draft_.sessions[0].is_parked = true;
  EXPECT_EQ(TakeError(), "a session beyond the limits");
  draft_.closed.emplace_back(saved::SessionId(0, 9, 0), 0U);
  EXPECT_EQ(TakeError(), "closed sessions that no table keeps together");
}

TEST_F(LockTableDecoderTest, RefusesInvalidMemos) {
  draft_.sessions[0].memos.resize(2);
  EXPECT_EQ(TakeError(), "memos out of order");
  draft_.sessions[0].memos = {{.outcome = Outcome::kTimedOut}};
  EXPECT_EQ(TakeError(), "an unknown outcome");
  draft_.sessions[0].memos = {{.limit = static_cast<Limit>(99)}};
  EXPECT_EQ(TakeError(), "an unknown limit");
  draft_.sessions[0].memos = {{.outcome = Outcome::kBusy}};
  EXPECT_EQ(TakeError(), "a limit that was not reached");
  draft_.sessions[0].holders_seen.emplace_back();
  EXPECT_EQ(TakeError(), "a holder without its memo");
  draft_.AddSharedLease().holders_seen.emplace_back();
  EXPECT_EQ(TakeError(), "a holder without its memo");
}

TEST_F(LockTableDecoderTest, RefusesAnInvalidHolderInAMemo) {
  draft_.AddRefusal();
  EXPECT_EQ(TakeError(), "none");
  draft_.AddRefusal().demand.takes = 1;
  EXPECT_EQ(TakeError(), "a holder beyond the limits");
  draft_.AddRefusal().name = LongerThan(limits::kNameBytesMax);
  EXPECT_EQ(TakeError(), "a holder beyond the limits");
  draft_.AddRefusal().owner = LongerThan(limits::kOwnerBytesMax);
  EXPECT_EQ(TakeError(), "a holder beyond the limits");
  draft_.AddRefusal().text = LongerThan(limits::kDeadlockBytesMax);
  EXPECT_EQ(TakeError(), "a holder beyond the limits");
}

TEST_F(LockTableDecoderTest, RefusesInvalidSharedLeases) {
  draft_.AddSharedLease();
  EXPECT_EQ(TakeError(), "none");
  draft_.AddSharedLease().shared.reset();
  EXPECT_EQ(TakeError(), "a session that is mistaken for a shared lease");
  draft_.AddSharedLease().is_over = false;
  EXPECT_EQ(TakeError(), "a shared lease beyond the limits");
  draft_.AddSharedLease().grace_used = false;
  EXPECT_EQ(TakeError(), "a shared lease beyond the limits");
  draft_.AddSharedLease().deadline_ns = 0;
  EXPECT_EQ(TakeError(), "a shared lease beyond the limits");
  draft_.AddSharedLease().shared->keeper = {};
  EXPECT_EQ(TakeError(), "a shared lease beyond the limits");
  draft_.AddSharedLease().shared->anchor = "a";
  EXPECT_EQ(TakeError(), "a shared lease beyond the limits");
  draft_.AddSharedLease().shared->anchor += LongerThan(limits::kKeyBytesMax);
  EXPECT_EQ(TakeError(), "a shared lease beyond the limits");
}

TEST_F(LockTableDecoderTest, RefusesMisalignedVectors) {
  draft_.AddRefusal();
  draft_.misaligned = "memos";
  EXPECT_EQ(TakeError(), "memos are not aligned");
  draft_.AddSharedLease();
  draft_.misaligned = "missing";
  EXPECT_EQ(TakeError(), "a shared lease beyond the limits");
  draft_.closed.emplace_back(saved::SessionId(0, 9, 1), 0U);
  draft_.misaligned = "closed";
  EXPECT_EQ(TakeError(), "closed sessions are not aligned");
  draft_.locks[0].extras.emplace().writes.emplace_back();
  draft_.misaligned = "writes";
  EXPECT_EQ(TakeError(), "locks are not aligned");
}

TEST_F(LockTableDecoderTest, RefusesInvalidLocks) {
  draft_.locks[0].key = "";
  EXPECT_EQ(TakeError(), "keys out of order");
  draft_.locks[1].key = "a";
  EXPECT_EQ(TakeError(), "keys out of order");
  draft_.locks[1].key = LongerThan(limits::kKeyBytesMax);
  EXPECT_EQ(TakeError(), "keys out of order");
  draft_.locks[1].holders.clear();
  EXPECT_EQ(TakeError(), "a free lock");
  draft_.locks[1].extras.emplace().delay.emplace().owner =
      LongerThan(limits::kOwnerBytesMax);
  EXPECT_EQ(TakeError(), "a value or a delay beyond the limits");
}

TEST_F(LockTableDecoderTest, RefusesInvalidClaims) {
  draft_.waiter_for_a().client = "";
  EXPECT_EQ(TakeError(), "a waiter beyond the limits");
  draft_.waiter_for_a().client = LongerThan(limits::kClientBytesMax);
  EXPECT_EQ(TakeError(), "a waiter beyond the limits");
  draft_.waiter_for_a().client = "client";
  draft_.waiter_for_a().since_ns = UINT64_MAX;
  EXPECT_EQ(TakeError(), "a waiter beyond the limits");
  draft_.waiter_for_a().portable_holder = 0;
  EXPECT_EQ(TakeError(), "a waiter beyond the limits");
  draft_.waiter_for_a().portable_holder = 7;
  draft_.waiter_for_a().is_cached = true;
  EXPECT_EQ(TakeError(), "a waiter beyond the limits");
  draft_.waiter_for_a().ttl = limits::TtlMax() * 2;
  EXPECT_EQ(TakeError(), "a waiter beyond the limits");
  draft_.waiter_for_a().demand.takes = 1;
  EXPECT_EQ(TakeError(), "a waiter beyond the limits");
  draft_.sessions[1].is_over = true;
  draft_.locks[0].extras.emplace();
  EXPECT_EQ(TakeError(), "a waiter whose session is over");
}

TEST_F(LockTableDecoderTest, RefusesGrantsThatTheTableDidNotMake) {
  draft_.holder_of_a().token = draft_.last_token + 1;
  EXPECT_EQ(TakeError(), "a grant that is yet to come");
  draft_.holder_of_a().granted_at = draft_.applied + 1;
  EXPECT_EQ(TakeError(), "a grant that is yet to come");
  draft_.holder_of_b().token = draft_.holder_of_a().token;
  EXPECT_EQ(TakeError(), "a token twice");
  for (const MemoDraft& memo : {MemoDraft{.token = 11, .granted_at = 1},
                                MemoDraft{.token = 10, .granted_at = 2}}) {
    draft_.holder_of_a().acquire = memo.sequence;
    draft_.sessions[0].memos = {memo};
    EXPECT_EQ(TakeError(), "a holder that was not told of its grant");
  }
}

TEST_F(LockTableDecoderTest, RefusesHoldersThatCannotShareALock) {
  const Demand two_of_three = {.permits = 3, .takes = 2};
  ShareA(kShared, {}).session = 0;
  EXPECT_EQ(TakeError(), "none");
  ShareA(kShared, {});
  EXPECT_EQ(TakeError(), "holders that cannot have one lock");
  ShareA(two_of_three, two_of_three);
  EXPECT_EQ(TakeError(), "holders that cannot have one lock");
  ShareA(two_of_three, {.permits = 4, .takes = 1});
  EXPECT_EQ(TakeError(), "none");
  ShareA(two_of_three, kShared);
  EXPECT_EQ(TakeError(), "holders out of order, or with other permits");
  ClaimDraft& twin = ShareA(kShared, kShared);
  twin.session = 0;
  twin.acquire = 1;
  EXPECT_EQ(TakeError(), "a claim twice");
}

TEST_F(LockTableDecoderTest, RefusesAClaimWhosePartsDoNotMatch) {
  WaitForBoth();
  EXPECT_EQ(TakeError(), "none");
  draft_.waiter_for_a().parts = 2;
  EXPECT_EQ(TakeError(), "a claim without all its keys");
  WaitForBoth().ttl *= 2;
  EXPECT_EQ(TakeError(), "a claim whose parts differ");
  WaitForBoth();
  draft_.waiter_for_a().part = 1;
  EXPECT_EQ(TakeError(), "a claim twice");
}

TEST_F(LockTableDecoderTest, AWaiterHoldsOnlyGrantsOfItsSessionEachOnce) {
  draft_.waiter_for_a().holding = {20};
  EXPECT_EQ(TakeError(), "none");
  draft_.waiter_for_a().holding = {21};
  EXPECT_EQ(TakeError(), "a waiter that holds what nobody does");
  draft_.waiter_for_a().holding = {10};
  EXPECT_EQ(TakeError(), "a waiter that holds what another does");
  draft_.waiter_for_a().holding = {20, 20};
  EXPECT_EQ(TakeError(), "a waiter that holds what another does");
  draft_.waiter_for_a().holding = {20};
  draft_.holder_of_b().session = 0;
  EXPECT_EQ(TakeError(), "a waiter that holds what another does");
  draft_.waiter_for_a().holding = {20};
  draft_.locks[0].waiters.push_back(
      {.session = 0, .acquire = 9, .holding = {20}});
  EXPECT_EQ(TakeError(), "a waiter that holds what another does");
  for (uint64_t i = 0; i <= limits::kHoldingMax; ++i)
    draft_.waiter_for_a().holding.push_back(20 + i);
  EXPECT_EQ(TakeError(), "a waiter that holds what another does");
}

TEST_F(LockTableDecoderTest, RefusesRecordsThatBelongToNoLock) {
  constexpr uint32_t kNowhere = 99;
  PageRecords& surplus = draft_.surplus;
  surplus.texts = "x";
  EXPECT_EQ(TakeError(), "more texts than its locks have");
  surplus.waiters.emplace_back();
  EXPECT_EQ(TakeError(), "more waiters than its locks have");
  surplus.other_holders = {saved::OtherHolder(1, 1, 1, {}, kNowhere, 0)};
  EXPECT_EQ(TakeError(), "more holders than its locks have");
  surplus.demands.emplace_back();
  EXPECT_EQ(TakeError(), "more demands than its claims have");
  surplus.terms.emplace_back();
  EXPECT_EQ(TakeError(), "more demands than its claims have");
  surplus.clients = {saved::ClaimClient(0, kNowhere, 0)};
  EXPECT_EQ(TakeError(), "more demands than its claims have");
  surplus.portables = {saved::PortableClaim(1, 1, kNowhere, false)};
  EXPECT_EQ(TakeError(), "more demands than its claims have");
  surplus.extras = {saved::Extras(0, 0, 0, 0, 0, kNowhere, 0, 0, false)};
  EXPECT_EQ(TakeError(), "more values than its locks have");
  surplus.writes.emplace_back();
  EXPECT_EQ(TakeError(), "more values than its locks have");
  surplus.kept = {saved::Kept(20, kNowhere)};
  EXPECT_EQ(TakeError(), "more grants than its waiters hold");
  surplus.in_turn = {saved::InTurn(kNowhere)};
  EXPECT_EQ(TakeError(), "more grants than its waiters hold");
}

}  // namespace
}  // namespace cachalot
