// The Custodian's rules for the program that embeds the member.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "gtest/gtest.h"
#include "tests/engine/agent/driven_custodian.h"

namespace cachalot {
namespace {

// Plays the node and the embedder.
class EmbedderTest : public testing::Test {
 protected:
  static constexpr absl::Duration kTtl = absl::Seconds(12);
  static constexpr absl::Duration kForEver = absl::InfiniteDuration();

  EmbedderTest() { Start({}); }

  void Start(const AgentLimits& limits) {
    custodian_ = DrivenCustodian({.limits = limits});
    custodian_.Step(now_, AnnounceSession{.belief_end = FastInstant::Never()});
    notices_.clear();
  }
  void Pass(absl::Duration time = absl::ZeroDuration()) {
    now_ = {.slow = now_.slow + time, .fast = now_.fast + time};
    custodian_.Step(now_, TurnEnded());
    for (EmbedderEvent& event : std::exchange(custodian_.for_embedder, {})) {
      if (const auto* const due = std::get_if<RenewalDue>(&event)) {
        custodian_.Step(now_, ProgressReported{due->token, has_progress_});
      } else if (const auto* const notice = std::get_if<NotifyHolder>(&event)) {
        notices_.push_back(*notice);
      } else {
        last_answer_ = std::get<AnswerRequest>(event).answer;
      }
    }
  }
  void PassToDeadline() { Pass(custodian_.NextDeadline().Until(now_)); }
  std::vector<RequestSubmitted>& submitted() { return custodian_.submissions; }
  void Ask(std::optional<absl::Duration> max_hold = std::nullopt) {
    custodian_.Step(
        now_,
        RequestReceived{
            kEmbedder, EmbeddedAcquire(RequestId(++last_id_),
                                       {.key = "key", .ttl = kTtl}, max_hold)});
    Pass();
  }
  // Answers the last request to the node.
  void Complete(Outcome outcome, absl::Duration left = kTtl) {
    const RequestId request = submitted().at(submitted().size() - 1).request;
    submitted().pop_back();
    custodian_.Step(now_, AnswerRequest{request,
                                        {.outcome = outcome,
                                         .token = token_,
                                         .lease_end = now_.fast + left}});
    Pass();
  }
  void Hold(std::optional<absl::Duration> max_hold = std::nullopt) {
    Ask(max_hold);
    token_ = FencingToken(last_id_);
    request_ = submitted().back().request;
    Complete(Outcome::kOk);
  }
  template <typename What>
  void Name(ConnectionId id, What what) {
    custodian_.Step(
        now_, RequestReceived{id,
                              {.id = ++last_id_,
                               .what = GrantRequest{"key", token_, "", what}}});
    Pass();
  }
  void Notify(Belief belief, LossReason reason) {
    custodian_.Step(now_, NotifyHolder{.request = request_,
                                       .token = token_,
                                       .belief = belief,
                                       .reason = reason});
    Pass();
  }

  Now now_;
  bool has_progress_ = true;
  uint64_t last_id_ = 0;
  RequestId request_;
  FencingToken token_;
  Answer last_answer_;
  std::vector<NotifyHolder> notices_;
  DrivenCustodian custodian_;
};

TEST_F(EmbedderTest, ALockIsRenewedBetweenAQuarterAndAThirdOfItsLease) {
  Hold(kForEver);
  for (int i = 0; i < 10; ++i) {
    Pass(kTtl / 4 - absl::Nanoseconds(1));
    ASSERT_TRUE(submitted().empty());
    Pass(kTtl / 12);
    ASSERT_EQ(submitted().size(), 1);
    Complete(Outcome::kOk);
    EXPECT_TRUE(notices_.back().lease_moved);
    EXPECT_EQ(notices_.back().lease_end, now_.fast + kTtl);
  }
}

TEST_F(EmbedderTest, TheLeaseOfAWaiterBeginsBeforeItsGrant) {
  Ask(kForEver);
  Pass(kTtl);
  token_ = FencingToken(1);
  Complete(Outcome::kOk, kTtl * 3 / 5);
  EXPECT_EQ(submitted().size(), 1);
}

TEST_F(EmbedderTest, LocksThatWereAcquiredTogetherAreNotRenewedTogether) {
  constexpr size_t kLocks = 1000;
  for (size_t i = 0; i < kLocks; ++i) Hold(kForEver);
  Pass(kTtl / 4);
  for (size_t tenth = 1; tenth <= 10; ++tenth) {
    Pass(kTtl / 120);
    EXPECT_LE(submitted().size(), tenth * kLocks / 10 + 10);
  }
  EXPECT_GT(submitted().size(), kLocks * 9 / 10);
}

TEST_F(EmbedderTest, ARenewalNeedsProgressButItsRetryNeedsNoMore) {
  Hold(kForEver);
  has_progress_ = false;
  PassToDeadline();
  EXPECT_TRUE(submitted().empty());
  has_progress_ = true;
  Pass(kTtl / 12);
  has_progress_ = false;
  Complete(Outcome::kUnknown);
  Pass(kTtl / 12);
  Complete(Outcome::kOk);
  Pass(kTtl / 2);
  EXPECT_TRUE(submitted().empty());
}

TEST_F(EmbedderTest, NoRenewalReachesPastMaxHold) {
  const FastInstant until = now_.fast + absl::Seconds(20);
  Hold(absl::Seconds(20));
  FastInstant last_end;
  for (PassToDeadline(); !submitted().empty(); PassToDeadline()) {
    const absl::Duration ttl = std::get<RenewRequest>(submitted()[0].body).ttl;
    last_end = std::max(last_end, now_.fast + ttl);
    Complete(Outcome::kOk, ttl);
  }
  EXPECT_EQ(last_end, until);
  EXPECT_EQ(custodian_.NextDeadline().fast, FastInstant::Never());
}

// The holder is warned when a third of its latest lease is left.
TEST_F(EmbedderTest, EachRenewalBeforeMaxHoldIsAWholeLease) {
  for (int seconds = 13; seconds <= 25; ++seconds) {
    Start({});
    now_ = {};
    Hold(absl::Seconds(seconds));
    for (PassToDeadline(); !submitted().empty(); PassToDeadline()) {
      ASSERT_EQ(std::get<RenewRequest>(submitted()[0].body).ttl, kTtl);
      Complete(Outcome::kOk);
    }
    EXPECT_FALSE(notices_.empty());
  }
}

TEST_F(EmbedderTest, AShortRenewalByTheHolderPostponesNothing) {
  Hold(kForEver);
  Pass(kTtl / 5);
  Name(kEmbedder, GrantRequest::Renew{{.ttl = absl::Seconds(1)}});
  Complete(Outcome::kOk, absl::Seconds(1));
  Pass(kTtl / 3 - kTtl / 5);
  EXPECT_EQ(submitted().size(), 1);
}

TEST_F(EmbedderTest, ARevokedLockIsKeptForAllOfItsValidity) {
  Hold(kForEver);
  Notify(Belief::kSuspect, LossReason::kRevoked);
  EXPECT_EQ(notices_.back().reason, LossReason::kRevoked);
  Pass(kTtl);
  EXPECT_TRUE(submitted().empty());
  PassToDeadline();
  EXPECT_TRUE(std::get<ReleaseRequest>(submitted().at(0).body).is_lost);
  EXPECT_EQ(notices_.back().belief, Belief::kLost);
}

TEST_F(EmbedderTest, TheNodeReleasesALockThatHasExpired) {
  Hold();
  Notify(Belief::kLost, LossReason::kExpired);
  EXPECT_EQ(notices_.back().reason, LossReason::kExpired);
  EXPECT_TRUE(submitted().empty());
  EXPECT_EQ(custodian_.grant_count(), 0);
}

TEST_F(EmbedderTest, EveryEndOfTheMemberWaitsForTheValidity) {
  for (const LeaveTerms terms : {LeaveTerms(), LeaveTerms{.hands_over = true},
                                 LeaveTerms{.lets_clients_move = true}}) {
    Start({});
    Hold();
    custodian_.Step(now_, LeaveBegun{terms});
    Pass(LeaseOptions().leave_timeout);
    EXPECT_EQ(notices_.at(0).reason, LossReason::kLeft);
    EXPECT_FALSE(custodian_.AsksToLeave(now_));
    PassToDeadline();
    EXPECT_TRUE(custodian_.AsksToLeave(now_));
  }
}

TEST_F(EmbedderTest, ALocalClientCannotReleaseItsLock) {
  const ConnectionId client(1);
  custodian_.Step(now_, ClientConnected{client, {.caller = 1}});
  Hold();
  Name(client, GrantRequest::Release());
  EXPECT_EQ(custodian_.replies.at(0).reply.answer.outcome, Outcome::kNotHeld);
  Name(kEmbedder, GrantRequest::Release());
  EXPECT_EQ(submitted().size(), 1);
  EXPECT_EQ(notices_.back().reason, LossReason::kReleased);
}

TEST_F(EmbedderTest, ItMayUseAllOfALimit) {
  Start({.acquires = 64});
  for (int i = 0; i <= 64; ++i) Ask();
  EXPECT_EQ(submitted().size(), 64);
  EXPECT_EQ(last_answer_.outcome, Outcome::kBusy);
}

TEST_F(EmbedderTest, ItGetsTheNodesNoticesAndLogsThemItself) {
  Hold();
  Notify(Belief::kSuspect, LossReason::kNone);
  EXPECT_EQ(notices_.at(0).belief, Belief::kSuspect);
  Notify(Belief::kLost, LossReason::kExpired);
  EXPECT_TRUE(custodian_.changes.empty());
  Name(kEmbedder, GrantRequest::Release());
  EXPECT_EQ(last_answer_.outcome, Outcome::kNotHeld);
}

TEST_F(EmbedderTest, LateProgressRenewsNoLockThatIsRevokedOrLost) {
  Hold(kForEver);
  for (const Belief belief : {Belief::kSuspect, Belief::kLost}) {
    Notify(belief, LossReason::kRevoked);
    custodian_.Step(now_, ProgressReported{token_, /*has_progress=*/true});
    EXPECT_TRUE(submitted().empty());
  }
}

TEST_F(EmbedderTest, ARevokedLockHasNoHeir) {
  for (const bool is_revoked : {false, true}) {
    Hold();
    if (is_revoked) Notify(Belief::kSuspect, LossReason::kRevoked);
    Name(kEmbedder, GrantRequest::Release{.heir = "next"});
    EXPECT_EQ(std::get<ReleaseRequest>(submitted().back().body).heir.empty(),
              is_revoked);
  }
}

TEST_F(EmbedderTest, ItsWaitsUseNoConnection) {
  Ask();
  EXPECT_EQ(custodian_.FindClient(kEmbedder)->charged, 0);
}

}  // namespace
}  // namespace cachalot
