#include "sim/checkers/grant_order.h"

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "engine/types/command.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "gtest/gtest.h"

namespace cachalot::sim {
namespace {

SessionId Session(uint64_t number) { return {{number, number}, 1}; }

FencingToken Token(uint64_t index) { return FencingToken(index); }

LockCommand Ask(uint64_t session) {
  return Acquire{.session = Session(session),
                 .sequence = Sequence(1),
                 .key = "a",
                 .waits = true};
}

LockCommand GiveBack(uint64_t session, const FencingToken& token) {
  return Release{.session = Session(session),
                 .sequence = Sequence(2),
                 .key = "a",
                 .token = token};
}

Reply Told(uint64_t session, Reply::Kind kind) {
  Reply reply;
  reply.kind = kind;
  reply.session = Session(session);
  reply.sequence = Sequence(1);
  return reply;
}

Reply Granted(uint64_t session, const FencingToken& token) {
  Reply reply = Told(session, Reply::Kind::kAnswered);
  reply.token = token;
  return reply;
}

Reply GivenBack(uint64_t session) {
  Reply reply = Told(session, Reply::Kind::kAnswered);
  reply.sequence = Sequence(2);
  return reply;
}

// The first has the lock, the second and the third wait for it.
class GrantOrderTest : public testing::Test {
 protected:
  void SetUp() override {
    EXPECT_FALSE(Apply({Ask(1)}, {Granted(1, Token(1))}));
    EXPECT_FALSE(Apply({Ask(2)}, {Told(2, Reply::Kind::kQueued)}));
    EXPECT_FALSE(Apply({Ask(3)}, {Told(3, Reply::Kind::kQueued)}));
  }

  Complaint Apply(const std::vector<LockCommand>& commands,
                  const std::vector<Reply>& replies) {
    return order_.ObserveEntry(commands, replies);
  }

  Complaint PassOnTo(uint64_t session, const FencingToken& token) {
    return Apply({GiveBack(1, Token(1))},
                 {GivenBack(1), Granted(session, token)});
  }

  GrantOrder order_;
};

TEST_F(GrantOrderTest, AcceptsTheOrderOfTheLog) {
  EXPECT_FALSE(PassOnTo(2, Token(4)));
  EXPECT_FALSE(
      Apply({GiveBack(2, Token(4))}, {GivenBack(2), Granted(3, Token(5))}));
  EXPECT_FALSE(Apply({GiveBack(3, Token(5))}, {GivenBack(3)}));
}

TEST_F(GrantOrderTest, RefusesWhoIsGrantedPastAnother) {
  EXPECT_TRUE(PassOnTo(3, Token(4)));
}

TEST_F(GrantOrderTest, RefusesANewcomerPastThoseWhoWait) {
  EXPECT_TRUE(
      Apply({GiveBack(1, Token(1)), Ask(4)},
            {GivenBack(1), Granted(4, Token(4)), Granted(2, Token(5))}));
}

TEST_F(GrantOrderTest, NobodyIsPassedOverWhoHasGone) {
  EXPECT_FALSE(Apply({}, {Told(2, Reply::Kind::kSessionGone)}));
  EXPECT_FALSE(PassOnTo(3, Token(4)));
}

TEST_F(GrantOrderTest, NobodyIsPassedOverWhoWithdrew) {
  const Withdraw withdraw = {.session = Session(2),
                             .sequence = Sequence(2),
                             .key = "a",
                             .acquire = Sequence(1)};
  EXPECT_FALSE(Apply({withdraw}, {GivenBack(2)}));
  EXPECT_FALSE(PassOnTo(3, Token(4)));
}

TEST_F(GrantOrderTest, RefusesALostWakeUp) {
  EXPECT_TRUE(Apply({GiveBack(1, Token(1))}, {GivenBack(1)}));
}

TEST_F(GrantOrderTest, RefusesALostWakeUpAfterAnExpiry) {
  Reply revoked = Told(1, Reply::Kind::kRevoked);
  revoked.key = "a";
  revoked.token = Token(1);
  EXPECT_TRUE(Apply({}, {revoked}));
}

TEST_F(GrantOrderTest, RefusesALostWakeUpAfterASession) {
  EXPECT_TRUE(Apply({}, {Told(1, Reply::Kind::kSessionGone)}));
}

TEST_F(GrantOrderTest, RefusesASecondHolder) {
  EXPECT_TRUE(Apply({}, {Granted(2, Token(4))}));
}

TEST_F(GrantOrderTest, ARepeatedAnswerIsNotAGrant) {
  EXPECT_FALSE(Apply({Ask(1)}, {Granted(1, Token(1))}));
}

TEST_F(GrantOrderTest, RefusesARequestThatIsGrantedTwice) {
  EXPECT_TRUE(Apply({Ask(1)}, {Granted(1, Token(4))}));
}

TEST_F(GrantOrderTest, RefusesATokenThatDoesNotRise) {
  EXPECT_TRUE(PassOnTo(2, Token(1)));
}

TEST_F(GrantOrderTest, RefusesAGrantToASessionThatIsOver) {
  EXPECT_FALSE(Apply({}, {Told(2, Reply::Kind::kSessionGone)}));
  EXPECT_TRUE(Apply({GiveBack(1, Token(1)), Ask(2)},
                    {GivenBack(1), Granted(2, Token(4))}));
}

TEST_F(GrantOrderTest, RefusesASessionThatComesBack) {
  EXPECT_FALSE(Apply({}, {Told(2, Reply::Kind::kOpened)}));
  EXPECT_FALSE(Apply({}, {Told(2, Reply::Kind::kClosed)}));
  EXPECT_TRUE(Apply({}, {Told(2, Reply::Kind::kOpened)}));
}

// --- Locks that several hold -------------------------------------------------

LockCommand AskShared(uint64_t session) {
  Acquire acquire = std::get<Acquire>(Ask(session));
  acquire.demand = {.mode = LockMode::kShared};
  return acquire;
}

// The first and the second read; the third waits to write, the fourth to read.
class SharedOrderTest : public testing::Test {
 protected:
  void SetUp() override {
    EXPECT_FALSE(Apply({AskShared(1), AskShared(2)},
                       {Granted(1, Token(1)), Granted(2, Token(2))}));
    EXPECT_FALSE(Apply({Ask(3)}, {Told(3, Reply::Kind::kQueued)}));
    EXPECT_FALSE(Apply({AskShared(4)}, {Told(4, Reply::Kind::kQueued)}));
  }

  Complaint Apply(const std::vector<LockCommand>& commands,
                  const std::vector<Reply>& replies) {
    return order_.ObserveEntry(commands, replies);
  }

  GrantOrder order_;
};

TEST_F(SharedOrderTest, AcceptsAWriterAfterTheLastReader) {
  EXPECT_FALSE(Apply({GiveBack(1, Token(1))}, {GivenBack(1)}));
  EXPECT_FALSE(
      Apply({GiveBack(2, Token(2))}, {GivenBack(2), Granted(3, Token(3))}));
  EXPECT_FALSE(
      Apply({GiveBack(3, Token(3))}, {GivenBack(3), Granted(4, Token(4))}));
}

TEST_F(SharedOrderTest, RefusesAWriterBesideAReader) {
  EXPECT_TRUE(
      Apply({GiveBack(1, Token(1))}, {GivenBack(1), Granted(3, Token(3))}));
}

TEST_F(SharedOrderTest, RefusesAReaderPastAWriter) {
  EXPECT_TRUE(
      Apply({GiveBack(1, Token(1))}, {GivenBack(1), Granted(4, Token(3))}));
}

TEST_F(SharedOrderTest, RefusesAReaderThatIsLeftBehindAWriterThatHasGone) {
  EXPECT_TRUE(Apply({}, {Told(3, Reply::Kind::kSessionGone)}));
}

// The fourth is served by a later entry, and the second need not wait for that.
TEST(SharedOrderOfFewTest, AcceptsWhoHasALockThatIsYetToBeServed) {
  GrantOrder order;
  EXPECT_FALSE(order.ObserveEntry(
      {BeginTerm{.frees_per_entry = 1}, Ask(1), AskShared(2), AskShared(3),
       AskShared(4)},
      {Granted(1, Token(1)), Told(2, Reply::Kind::kQueued),
       Told(3, Reply::Kind::kQueued), Told(4, Reply::Kind::kQueued)}));
  EXPECT_FALSE(order.ObserveEntry(
      {GiveBack(1, Token(1))},
      {GivenBack(1), Granted(2, Token(2)), Granted(3, Token(3))}));
  Acquire again = std::get<Acquire>(AskShared(2));
  again.sequence = Sequence(3);
  again.holding = {Token(2)};
  Reply granted = Granted(2, Token(4));
  granted.sequence = Sequence(3);
  EXPECT_FALSE(order.ObserveEntry({again}, {granted}));
}

// The second has it to read, and wants to write.
class UpgradeOrderTest : public SharedOrderTest {
 protected:
  static LockCommand AskToWrite() {
    Acquire acquire = std::get<Acquire>(Ask(2));
    acquire.sequence = Sequence(3);
    acquire.holding = {Token(2)};
    return acquire;
  }

  static Reply Of(Reply reply) {
    reply.sequence = Sequence(3);
    return reply;
  }

  void SetUp() override {
    SharedOrderTest::SetUp();
    EXPECT_FALSE(Apply({AskToWrite()}, {Of(Told(2, Reply::Kind::kQueued))}));
  }
};

TEST_F(UpgradeOrderTest, AcceptsAReaderThatWritesBeforeThoseThatWait) {
  EXPECT_FALSE(
      Apply({GiveBack(1, Token(1))}, {GivenBack(1), Of(Granted(2, Token(3)))}));
}

TEST_F(UpgradeOrderTest, RefusesItBesideAnotherReader) {
  EXPECT_TRUE(Apply({}, {Of(Granted(2, Token(3)))}));
}

TEST_F(UpgradeOrderTest, RefusesAReaderThatIsLeftWaitingForItself) {
  EXPECT_TRUE(Apply({GiveBack(1, Token(1))}, {GivenBack(1)}));
}

// The first has a shared, portable grant, and its session is over.
class PortableOrderTest : public testing::Test {
 protected:
  void SetUp() override {
    EXPECT_FALSE(Grant(1, {7, 1}, Token(1)));
    EXPECT_FALSE(order_.ObserveEntry({CloseSession{Session(1)}},
                                     {Told(1, Reply::Kind::kClosed)}));
  }

  Complaint Grant(uint64_t session, Portable portable, FencingToken token) {
    auto acquire = std::get<Acquire>(Ask(session));
    acquire.demand.mode = LockMode::kShared;
    acquire.portable = portable;
    return order_.ObserveEntry({acquire}, {Granted(session, token)});
  }

  GrantOrder order_;
};

TEST_F(PortableOrderTest, TheGrantOutlivesItsSession) {
  EXPECT_TRUE(order_.ObserveEntry({Ask(2)}, {Granted(2, Token(2))}));
}

TEST_F(PortableOrderTest, OnlyItsHolderMovesIt) {
  EXPECT_FALSE(Grant(2, {7, 1}, Token(1)));
  EXPECT_FALSE(Grant(3, {7, 0, Token(1)}, Token(1)));
  EXPECT_TRUE(Grant(4, {8, 0, Token(1)}, Token(1)));
  EXPECT_TRUE(Grant(5, {7, 2}, Token(1)));
}

TEST_F(PortableOrderTest, AnAttemptHasOneGrantAtATime) {
  EXPECT_FALSE(Grant(2, {7, 2}, Token(2)));
  EXPECT_TRUE(Grant(3, {7, 1}, Token(3)));
  EXPECT_TRUE(Grant(4, {7, 0, Token(1)}, Token(4)));
}

}  // namespace
}  // namespace cachalot::sim
