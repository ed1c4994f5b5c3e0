// Rules 31 to 34 of engine/consensus/README.md: what no answer waits for is
// done later, and together.

#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "engine/wire/codec.h"
#include "gtest/gtest.h"
#include "tests/engine/testing/test_cluster.h"

namespace cachalot {
namespace {

class QuietTest : public testing::Test {
 protected:
  void Start(int members) {
    for (int i = 1; i <= members; ++i) cluster_.Start(i, {1});
    cluster_.Run(absl::Seconds(15));
    ASSERT_EQ(cluster_.Leader(), 1);
    cluster_.filter = [this](int, const Address& to, const std::string& bytes) {
      const Message message = Decode(bytes).value().message;
      if (std::holds_alternative<Append>(message)) ++appends_[to.ip.back()];
      // TCP acknowledges each frame.
      const bool is_datagram = std::holds_alternative<Ping>(message) ||
                               std::holds_alternative<Ack>(message);
      packets_ += is_datagram ? 1 : 2;
      return true;
    };
    // Between two heartbeats.
    appends_.clear();
    ASSERT_TRUE(cluster_.RunUntil([this] { return !appends_.empty(); }));
    cluster_.Run(absl::Milliseconds(10));
    appends_.clear();
    packets_ = 0;
  }

  const Consensus& leader() { return cluster_.node(1).consensus(); }
  bool Votes(int member) {
    return leader().IsVoter(cluster_.node(member).id());
  }
  // Two entries in the same instant.
  RequestId SubmitTwo() {
    cluster_.Submit(1, Try("a"));
    return cluster_.Submit(1, Try("b"));
  }

  TestCluster cluster_;
  std::map<int, int> appends_;  // by receiver
  int packets_ = 0;
};

TEST_F(QuietTest, OnlyAQuorumIsSentEachEntryAtOnce) {
  Start(3);
  SubmitTwo();
  cluster_.Run(absl::Microseconds(100));
  EXPECT_EQ(appends_[2] + appends_[3], 3);
  cluster_.Run(absl::Milliseconds(2));
  for (const int member : {2, 3}) {
    EXPECT_EQ(cluster_.node(member).consensus().last_index(),
              leader().last_index());
  }
}

TEST_F(QuietTest, TheLossOfEitherFollowerDelaysACommitByAMillisecondAtMost) {
  for (const int lost : {2, 3}) {
    cluster_ = TestCluster();
    Start(3);
    cluster_.CutOff(lost);
    const RequestId request = SubmitTwo();
    cluster_.Run(absl::Microseconds(3100));  // a round trip takes 2 ms
    EXPECT_TRUE(cluster_.AnswerTo(request).has_value()) << "without " << lost;
  }
}

TEST_F(QuietTest, ALearnerThatLacksManyEntriesIsSentThemAtOnce) {
  Start(4);
  const int learner = !Votes(2) ? 2 : !Votes(3) ? 3 : 4;
  for (uint32_t i = 1; i < Portions().deferred_entries; ++i) {
    cluster_.Submit(1, Try(std::to_string(i)));
  }
  cluster_.Run(absl::ZeroDuration());
  EXPECT_EQ(appends_[learner], 0);
  cluster_.Submit(1, Try("last"));
  cluster_.Run(absl::ZeroDuration());
  EXPECT_EQ(appends_[learner], 1);
}

TEST_F(QuietTest, CompactionMakesNoFollowerNeedASnapshot) {
  for (int i = 1; i <= 4; ++i) {
    cluster_.Start(i, {1}, [](NodeOptions& options) {
      options.consensus.compact_after_bytes = 2000;
    });
  }
  cluster_.Run(absl::Seconds(5));
  const uint64_t sent = leader().counters().snapshots_sent;
  const LogIndex first = leader().first_index();
  for (int i = 0; i < 100; ++i) cluster_.Ask(1, Try(std::to_string(i)));
  cluster_.Run(absl::Seconds(1));
  EXPECT_GT(leader().first_index(), first);
  EXPECT_EQ(leader().counters().snapshots_sent, sent);
}

TEST_F(QuietTest, ABusyFollowerAppliesLaterButWithinAMillisecond) {
  Start(3);
  bool has_put_off = false;
  for (int i = 0; i < 30; ++i) {
    cluster_.Submit(1, Try(std::to_string(i)));
    cluster_.Run(absl::Microseconds(170));
    for (const int member : {2, 3}) {
      has_put_off |= !cluster_.node(member).consensus().HasAppliedAll();
    }
  }
  EXPECT_TRUE(has_put_off);
  // The last entries arrive, and nothing follows until the next heartbeat.
  cluster_.Run(absl::Milliseconds(4));
  for (const int member : {2, 3}) {
    EXPECT_TRUE(cluster_.node(member).consensus().HasAppliedAll());
  }
}

TEST_F(QuietTest, ABusyFollowerRecordsNewVotersInTheStepThatAppendsThem) {
  Start(3);
  const Node& follower = cluster_.node(2);
  const auto configured_at = [&] {
    return follower.consensus().log().configuration_index();
  };
  const LogIndex before = configured_at();
  cluster_.Submit(1, Try("a"));
  cluster_.Submit(1, KickRequest{cluster_.node(3).id()});
  ASSERT_TRUE(cluster_.RunUntil([&] { return configured_at() > before; }));
  EXPECT_EQ(follower.memory().votes.configured_at, configured_at());
}

// What a copy of `follower` sends when it has saved the frame `append`, which
// came from `source`.
Action AnswerOf(Node follower, const Now& now, const Address& source,
                const std::string& append) {
  std::vector<Event> events = {FrameReceived{source, append}, TurnEnded()};
  for (size_t i = 0; i < events.size(); ++i) {
    for (Action& action : follower.Step(now, events[i])) {
      if (const auto* order = std::get_if<SaveState>(&action)) {
        events.emplace_back(StateSaved{order->save});
      }
      const auto* const sent = std::get_if<SendFrame>(&action);
      if (std::holds_alternative<AnswerFrame>(action) ||
          (sent != nullptr && std::holds_alternative<AppendReply>(
                                  Decode(sent->bytes).value().message))) {
        return action;
      }
    }
  }
  return LeaveCompleted();
}

TEST_F(QuietTest, EntriesAreAcknowledgedOnTheLeadersStreamWhileOwnOnesArrive) {
  Start(3);
  // The first of each kind that member 2 does not get.
  std::map<bool, std::string> lost;
  cluster_.filter = [&](int, const Address& to, const std::string& bytes) {
    const Message message = Decode(bytes).value().message;
    const auto* const append = std::get_if<Append>(&message);
    if (append == nullptr || to != TestCluster::AddressOf(2)) return true;
    lost.try_emplace(!append->entries.empty(), bytes);
    return false;
  };
  cluster_.Submit(1, Try("a"));
  ASSERT_TRUE(cluster_.RunUntil([&] { return lost.size() == 2; }));
  const Node& follower = cluster_.node(2);
  const Address source = {TestCluster::AddressOf(1).ip, 40000};
  Now now = cluster_.NowAt();
  const Action answer = AnswerOf(follower, now, source, lost[true]);
  ASSERT_TRUE(std::holds_alternative<AnswerFrame>(answer));
  EXPECT_EQ(std::get<AnswerFrame>(answer).to, source);
  EXPECT_TRUE(std::holds_alternative<SendFrame>(
      AnswerOf(follower, now, source, lost[false])));
  now.fast = follower.client().session_belief_end();
  EXPECT_TRUE(std::holds_alternative<SendFrame>(
      AnswerOf(follower, now, source, lost[true])));
}

TEST_F(QuietTest, AHundredIdleMembersSendTwelvePacketsASecondEachAtMost) {
  constexpr int kMembers = 100;
  constexpr int kSeconds = 10;
  Start(kMembers);
  const auto learners = [this] {
    std::map<int, SlowInstant> close_since;
    for (int i = 2; i <= kMembers; ++i) {
      const SlowInstant since = leader().CloseSince(cluster_.node(i).id());
      if (!Votes(i) && since != SlowInstant::Never()) close_since[i] = since;
    }
    return close_since;
  };
  const auto before = learners();
  cluster_.Run(absl::Seconds(kSeconds));
  EXPECT_LE(packets_, 12 * kMembers * kSeconds);
  // They stay fit to vote, and all members keep their sessions.
  EXPECT_EQ(before.size(), 16);
  EXPECT_EQ(learners(), before);
  for (const auto& [member, since] : before) {
    EXPECT_EQ(cluster_.node(member).consensus().leader(),
              cluster_.node(1).id());
  }
  EXPECT_EQ(cluster_.node(1).table().session_count(), kMembers);
}

}  // namespace
}  // namespace cachalot
