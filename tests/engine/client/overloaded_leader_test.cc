// The client beside a leader that refuses for now, or answers nonsense.

#include <string>

#include "gtest/gtest.h"
#include "tests/engine/client/lone_client.h"

namespace cachalot {
namespace {

class OverloadedLeaderTest : public testing::Test, public LoneClient {
 protected:
  OverloadedLeaderTest() { Open(); }

  template <typename Command>
  void Refuse(Outcome outcome = Outcome::kBusy) {
    Reply reply = ReplyOf(Reply::Kind::kAnswered, 99);
    reply.sequence = Sent<Command>().value_or(Command()).sequence;
    reply.outcome = outcome;
    reply.part = 9;  // no request has so many keys
    if (outcome == Outcome::kBusy) reply.limit = Limit::kRequestsPerSession;
    Receive(reply);
  }
};

TEST_F(OverloadedLeaderTest, ARefusedRenewalDoesNotEndTheLock) {
  const RequestId held =
      Submit(AcquireRequest{.key = "key", .ttl = absl::Seconds(5)});
  Answered(Sent<Acquire>().value_or(Acquire()).sequence, Outcome::kOk, 5);
  const RequestId renewal = Renew("key", Token(5));
  Refuse<cachalot::Renew>();
  EXPECT_EQ(OutcomeOf(renewal), Outcome::kBusy);
  EXPECT_TRUE(Told(held).empty());
}

TEST_F(OverloadedLeaderTest, ARefusedWriteIsRepeatedBecauseACopyMayYetArrive) {
  Take("key", 5);
  const RequestId write = Submit(SetValueRequest{"key", Token(5), "x"});
  Refuse<SetValue>();
  Pass(absl::Seconds(1));
  EXPECT_EQ(OutcomeOf(write), std::nullopt);
  EXPECT_GT(CountOf<SetValue>(), 0U);
}

TEST_F(OverloadedLeaderTest, OnlyAWriteThatWasSentIsInDoubt) {
  Take("key", 5);
  const RequestId sent = Submit(SetValueRequest{"key", Token(5), "x"});
  Do([](Client& client, FastInstant now) { client.NoteLeader(now, NodeId()); });
  const RequestId unsent = Submit(SetValueRequest{"key", Token(5), "y"});
  SessionGone();
  EXPECT_EQ(OutcomeOf(sent), Outcome::kUnknown);
  EXPECT_EQ(OutcomeOf(unsent), Outcome::kNotHeld);
}

TEST_F(OverloadedLeaderTest,
       ARefusalThatNamesNoKeyOfTheRequestIsStillARefusal) {
  for (const Outcome outcome : {Outcome::kHeld, Outcome::kUnavailable}) {
    const RequestId request = Try("key");
    Refuse<Acquire>(outcome);
    EXPECT_EQ(OutcomeOf(request), outcome);
    EXPECT_EQ(AnswerTo(request).value_or(Answer()).text.find("moved"),
              std::string::npos);
  }
}

}  // namespace
}  // namespace cachalot
