// What a node does in the very step of an event. In a cluster, a timer would
// do most of it a little later.

#include <string>
#include <variant>
#include <vector>

#include "engine/node/node.h"
#include "engine/wire/codec.h"
#include "engine/wire/parcel.h"
#include "gtest/gtest.h"
#include "tests/engine/node/durable_cluster_test.h"

namespace cachalot {
namespace {

// Node 1 leads, and nodes 2 and 3 vote.
class NodeEventsTest : public DurableClusterTest {
 protected:
  NodeEventsTest() {
    for (int node = 1; node <= 3; ++node) StartEmpty(node);
    cluster_.Run(absl::Seconds(4));
    cluster_.filter = [this](int, const Address&, const std::string& bytes) {
      sent_.push_back(Decode(bytes).value());
      return true;
    };
  }
  static Address At(int node) { return TestCluster::AddressOf(node); }
  Envelope Between(int from, int to, const Message& message) {
    return {.cluster_name = HashClusterName(kDefaultCluster),
            .cluster = cluster_.node(from).identity().cluster,
            .from = cluster_.node(from).id(),
            .to = cluster_.node(to).id(),
            .from_address = At(from),
            .profile = ProfileOf(cluster_.node(from).options()),
            .message = message};
  }
  // Whether the event makes `node` send a message of this kind at once.
  template <typename Kind>
  bool Sends(int node, const Event& event) {
    sent_.clear();
    cluster_.Deliver(node, event);
    return absl::c_any_of(sent_, [](const Envelope& sent) {
      return std::holds_alternative<Kind>(sent.message);
    });
  }

  std::vector<Envelope> sent_;
};

TEST_F(NodeEventsTest, ABrokenStreamToTheLeaderIsTestedAndItsRequestsRepeated) {
  cluster_.CutOff(2);
  cluster_.Submit(2, Try("key"));
  cluster_.Run(absl::Milliseconds(50));
  EXPECT_FALSE(Sends<Forward>(2, LinkChanged{At(3)}));
  EXPECT_FALSE(Sends<Ping>(2, LinkChanged{At(1), /*up=*/true}));
  EXPECT_TRUE(Sends<Forward>(2, LinkChanged{At(1)}));
  EXPECT_TRUE(Sends<Ping>(2, LinkChanged{At(1)}));
  cluster_.Deliver(2, LinkChanged{.peer = At(1), .is_refused = true});
  EXPECT_TRUE(cluster_.node(2).leader().IsNone());
  cluster_.Deliver(1, LinkChanged{At(2)});
  EXPECT_EQ(cluster_.node(1).consensus().CloseSince(cluster_.node(2).id()),
            SlowInstant::Never());
}

TEST_F(NodeEventsTest, ALeaderThatSaysGoodbyeIsNotWaitedFor) {
  MemberFact goodbye = cluster_.node(1).membership().self();
  goodbye.state = MemberState::kLeft;
  cluster_.Deliver(
      2, DatagramReceived{At(1), Encode(Between(1, 2, Gossip{{goodbye}}))});
  EXPECT_TRUE(cluster_.node(2).leader().IsNone());
}

TEST_F(NodeEventsTest, ARestartedVoterAsksTheOthersWhatItHasPromised) {
  Restart(1);
  EXPECT_TRUE(Sends<Ping>(1, TimeAdvanced()));
  EXPECT_EQ(sent_.size(), 2);
  EXPECT_EQ(cluster_.node(1).LocalLock({"key"}, cluster_.NowAt()).outcome,
            Outcome::kUnavailable);
}

TEST_F(NodeEventsTest, ARestartedVoterFindsTheOthersWithoutSeeds) {
  const std::vector<Address> others = {At(1), At(3)};
  const auto seeds = [this] {
    std::vector<Address> sorted = cluster_.node(2).options().seeds;
    absl::c_sort(sorted);
    return sorted;
  };
  cluster_.Run(absl::Seconds(5));
  Restart(2);
  cluster_.Deliver(2, SeedsResolved());
  EXPECT_EQ(seeds(), others) << "from its metadata";
  SavedState disk = cluster_.DiskOf(2);
  disk.memory->peers.clear();
  StartWith(2, disk);
  EXPECT_EQ(seeds(), others) << "from its log";
  cluster_.Deliver(2, SeedsResolved{std::vector(1000, At(9))});
  EXPECT_EQ(seeds().size(), limits::kSeedsMax);
}

TEST_F(NodeEventsTest, OnlyTheNamedRelayPassesOnAMembersRequest) {
  Envelope request = Between(3, 1, LeaveIntent());
  const auto parcel = [&] {
    return FrameReceived{At(3), EncodeParcel({.relay = cluster_.node(2).id(),
                                              .number = 1,
                                              .message = Encode(request)})};
  };
  EXPECT_TRUE(Sends<LeaveIntent>(2, parcel()));
  EXPECT_FALSE(Sends<LeaveIntent>(3, parcel()));
  request.cluster = {9, 9};
  EXPECT_FALSE(Sends<LeaveIntent>(2, parcel()));
  request = Between(3, 1, Ping());
  EXPECT_FALSE(Sends<Ping>(2, parcel()));
  request = Between(3, 2, LeaveIntent());
  request.profile.zone = "far";
  EXPECT_TRUE(Sends<Redirect>(2, parcel()));
  EXPECT_FALSE(Sends<Redirect>(2, parcel())) << "a replay";
  EXPECT_EQ(cluster_.node(2).FindSurvival().zones.at(0).name, "far");
}

TEST_F(NodeEventsTest, AMemberThatStartsOverKeepsNothingOfItsCluster) {
  cluster_.CutOff(2);
  const RequestId order = cluster_.Submit(
      2, RaiseTokensRequest{FencingToken(limits::kRaisedTokenMax)});
  cluster_.Submit(2, Try("key"));
  const Append proof_of_an_old_copy = {.term = Term(1),
                                       .acknowledged = LogIndex(999)};
  cluster_.Deliver(
      2, FrameReceived{At(1), Encode(Between(1, 2, proof_of_an_old_copy))});
  EXPECT_EQ(cluster_.AnswerTo(order).value().outcome, Outcome::kUnknown);
  EXPECT_TRUE(cluster_.DiskOf(2).memory->has_given_up);
  EXPECT_TRUE(cluster_.DiskOf(2).memory->votes.ids.empty());
  EXPECT_FALSE(cluster_.node(2).last_led().has_value());
  EXPECT_EQ(cluster_.node(2).Diagnose().leader, "");
  sent_.clear();
  cluster_.Run(absl::Nanoseconds(2));
  std::erase_if(sent_,
                [](const Envelope& sent) { return !sent.cluster.IsNone(); });
  EXPECT_EQ(sent_.size(), 2) << "it asks each former member once";
}

TEST_F(NodeEventsTest, AMemberThatLeavesAnswersItsOpenOrders) {
  cluster_.CutOff(2);
  cluster_.Deliver(2, LeaveRequested{.is_forced = true});
  cluster_.Run(absl::Seconds(4));
  const RequestId order = cluster_.Submit(2, EndQuarantineRequest());
  ASSERT_TRUE(cluster_.RunUntil([this] { return cluster_.has_left(2); }));
  EXPECT_TRUE(cluster_.AnswerTo(order).has_value());
}

TEST_F(NodeEventsTest, AfterItsOwnPauseALeaderBlamesNobody) {
  Node leader = cluster_.node(1);
  const LogIndex last = leader.consensus().last_index();
  const Now now = cluster_.NowAt();
  const Actions actions =
      leader.Step({now.slow + absl::Minutes(1), now.fast}, TimeAdvanced());
  EXPECT_TRUE(leader.consensus().leads());
  EXPECT_EQ(leader.consensus().last_index(), last) << "no session expires";
  EXPECT_EQ(leader.membership().health(), 1);
}

TEST_F(NodeEventsTest, OnlyTheLeaderNamesAVoterWhoseDiskIsSlow) {
  cluster_.HangDisk(3);
  cluster_.Submit(1, Try("key"));
  cluster_.Run(absl::Seconds(4));
  EXPECT_EQ(cluster_.node(1).Diagnose().slow_voters,
            std::vector<std::string>{"n3"});
  cluster_.Kill(3);
  cluster_.Run(absl::Seconds(4));
  EXPECT_TRUE(cluster_.node(1).Diagnose().slow_voters.empty());
}

}  // namespace
}  // namespace cachalot
