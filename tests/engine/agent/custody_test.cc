#include "engine/agent/custody.h"

#include <cstdint>

#include "engine/agent/ownership.h"
#include "engine/agent/shared_leases.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using testing::HasSubstr;

class CustodyTableTest : public testing::Test {
 protected:
  static constexpr GrantTerms kPortable = {.scope =
                                               GrantTerms::Scope::kPortable};

  CustodyTableTest() { table_.OnSession({.belief_end = At(9)}); }

  static FastInstant At(int seconds) {
    return FastInstant() + absl::Seconds(seconds);
  }
  Custody& Add(const GrantTerms& terms = {}) {
    return table_.Add({.key = "key",
                       .owner = "me",
                       .token = FencingToken(++added_),
                       .terms = terms,
                       .state = Custody::State::kHeld,
                       .lease_end = At(3600)});
  }

  uint64_t added_ = 0;
  CustodyTable table_{LeaseOptions()};
};

TEST_F(CustodyTableTest, TheSessionLimitsThePromises) {
  EXPECT_EQ(CustodyTable(LeaseOptions()).validity_max(), limits::ValidityMax());
  table_.OnSession({.belief_end = At(9), .validity_max = absl::Seconds(20)});
  const absl::Duration promise = table_.Promise({}, Add(kPortable));
  EXPECT_GT(promise, absl::Seconds(19));
  EXPECT_LE(promise, absl::Seconds(20));
}

TEST_F(CustodyTableTest, AVeryShortLeaveTimeoutLimitsNoPromise) {
  table_ = CustodyTable(LeaseOptions{.leave_timeout = absl::Milliseconds(10)});
  table_.OnSession({.belief_end = At(9)});
  EXPECT_EQ(table_.Promise({}, Add()), absl::Seconds(9));
}

TEST_F(CustodyTableTest, ARevokedGrantKeepsItsPromiseUntilItExpires) {
  Custody& grant = Add({.renewer = GrantTerms::Renewer::kMember});
  const FastInstant promised = At(0) + table_.Promise({}, grant);
  table_.Revoke(grant, LossReason::kRevoked, "", FastInstant::Never());
  EXPECT_EQ(table_.PromisableEnd(grant), promised);
  table_.RetryRenewal(grant, At(0));
  EXPECT_EQ(table_.NextDeadline().fast, FastInstant::Never());
  table_.Expire(At(1), grant);
  EXPECT_EQ(grant.state, Custody::State::kExpired);
  EXPECT_EQ(table_.PromisableEnd(grant), At(1));
  EXPECT_EQ(table_.NextDeadline().slow, grant.promised_until);
}

TEST_F(CustodyTableTest, AGrantIsStaleOnlyIfARenewalWouldLengthenItsPromise) {
  EXPECT_EQ(table_.Staleness(At(5), Add()), absl::ZeroDuration());
  Custody& grant = Add(kPortable);
  EXPECT_EQ(table_.Staleness(At(5), grant), absl::Seconds(5));
  grant.lease_end = At(30);
  EXPECT_EQ(table_.Staleness(At(5), grant), absl::ZeroDuration());
  grant.place = Custody::Place::kDetached;
  EXPECT_EQ(table_.Staleness(At(5), grant), absl::InfiniteDuration());
  table_.Revoke(grant, LossReason::kRevoked, "", At(5));
  EXPECT_EQ(table_.Staleness(At(5), grant), absl::ZeroDuration());
}

TEST_F(CustodyTableTest, ATimerFiresOnce) {
  Custody& grant = Add();
  table_.ExpireAt(grant, At(1));
  table_.ReleaseAt(grant, SlowInstant());
  EXPECT_EQ(table_.NextDeadline().fast, At(1));
  EXPECT_TRUE(table_.TakeExpired(At(1)));
  EXPECT_FALSE(table_.TakeExpired(At(1)));
  EXPECT_TRUE(table_.TakeReleaseDue(SlowInstant()));
  EXPECT_FALSE(table_.TakeReleaseDue(SlowInstant()));
}

TEST_F(CustodyTableTest, AGrantThatIsTakenLeavesNothingBehind) {
  Custody& grant = Add();
  table_.RenewAt(grant, At(1));
  table_.ExpireAt(grant, At(1));
  table_.ReleaseAt(grant, SlowInstant());
  table_.Take(grant.token);
  EXPECT_EQ(table_.NextDeadline().Until({}), absl::InfiniteDuration());
  EXPECT_TRUE(table_.FindOwned("key").empty());
  table_.CheckInvariants();
}

TEST_F(CustodyTableTest, AnAttemptFindsItsLatestGrant) {
  for (int i = 0; i < 3; ++i) Add({.holder = 1, .attempt = 2});
  table_.Take(FencingToken(1));
  EXPECT_EQ(table_.FindAttempt(1, 2), table_.Find(FencingToken(3)));
  table_.Take(FencingToken(3));
  table_.Take(FencingToken(2));
  EXPECT_FALSE(table_.FindAttempt(1, 2));
}

TEST_F(CustodyTableTest, AnOwnerNamesALockOnlyForItsUserOnItsMachine) {
  const ClientIdentity holder = {.principal = 1, .machine = 1};
  Add({.client = holder});
  FencingToken token;
  const auto refusal = [&](const ClientIdentity& client, const char* owner) {
    return FindByOwner(table_, {client}, "key", owner, token)
        .value_or(Answer())
        .text;
  };
  EXPECT_THAT(refusal(holder, "you"), HasSubstr("by owner \"me\""));
  EXPECT_THAT(refusal({.principal = 2, .machine = 1}, "me"),
              HasSubstr("not held"));
  EXPECT_THAT(refusal({.principal = 1, .machine = 2}, "me"),
              HasSubstr("another machine"));
  EXPECT_TRUE(token.IsNone());
  EXPECT_EQ(refusal(holder, "me"), "");
  EXPECT_EQ(token, FencingToken(1));
}

TEST(GrantOwnershipTest, AnotherUserNeedsBothTheSecretAndTheHolder) {
  Custody grant = {
      .terms = {.client = {.principal = 1}, .secret = 7, .holder = 9}};
  EXPECT_TRUE(MayUse({.secret = 7, .holder = 9}, grant));
  EXPECT_FALSE(MayUse({.secret = 8, .holder = 9}, grant));
  EXPECT_FALSE(MayUse({.secret = 7, .holder = 8}, grant));
  grant.terms.holder = 0;
  EXPECT_FALSE(MayUse({.secret = 7}, grant));
}

TEST(GrantOwnershipTest, ATrustedUserMayUseOnlyLocalLocks) {
  const Claimant trusted = {.is_trusted = true};
  EXPECT_TRUE(MayUse(trusted, {.terms = {.client = {.principal = 1}}}));
  EXPECT_FALSE(MayUse(trusted, {.terms = {.client = {.machine = 1}}}));
}

TEST_F(CustodyTableTest, ALockThatChangesItsLeaseKeepsWhatTheFirstHasGiven) {
  AgentCore core({});
  const auto add = [&core](uint64_t number, Custody::Place place) {
    Custody added = {.token = FencingToken(number), .place = place};
    core.shares[ResourceOfGrant(added)].Take(0);
    return core.grants.Add(std::move(added)).token;
  };
  const FencingToken first = add(1, Custody::Place::kNode);
  const FencingToken second = add(2, Custody::Place::kNode);
  const FencingToken lock = add(3, Custody::Place::kDetached);
  SharedLeases leases;
  const auto attach = [&](FencingToken anchor, int at) {
    ClientRenewal renewal = {.token = anchor,
                             .terms = {.ttl = absl::Seconds(8)}};
    renewal.shared.Make().asked.attach = {lock};
    Answer answer = {.outcome = Outcome::kOk};
    answer.shared.Make().is_renewed = true;
    leases.TakeReport(core, At(at), renewal, answer);
  };
  attach(first, 1);
  attach(second, 2);
  const AgentLease& lease = *leases.Of(*core.grants.Find(first));
  EXPECT_TRUE(lease.locks.empty());
  EXPECT_EQ(core.grants.Find(lock)->confirmed_at, At(1));
  EXPECT_GT(lease.lease_end, At(8));
  EXPECT_EQ(core.grants.Find(lock)->lease_end, lease.lease_end);
}

}  // namespace
}  // namespace cachalot
