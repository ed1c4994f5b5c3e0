// D7 of engine/README.md, and what a member says of its service.

#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "engine/wire/codec.h"
#include "engine/wire/parcel.h"
#include "gtest/gtest.h"
#include "tests/engine/testing/test_cluster.h"

namespace cachalot {
namespace {

// Member 1 leads, and the link between it and member 3 is cut.
class DetourTest : public testing::Test {
 protected:
  void SetUp() override {
    for (int i = 1; i <= 3; ++i) {
      cluster_.Start(i, {1}, [i](NodeOptions& options) {
        options.id_mark = static_cast<uint64_t>(i);
      });
    }
    ASSERT_TRUE(
        cluster_.RunUntil([this] { return AllVote(cluster_, {1, 2, 3}); }));
    cluster_.on_parcel = [this](int from, const std::string& bytes) {
      if (from == 3) last_parcel_ = bytes;
    };
    cluster_.filter = [this](int from, const Address& to, const std::string&) {
      return !is_cut_ || std::set{from, int{to.ip.back()}} != std::set{1, 3};
    };
  }

  // What member `to` sends when it is handed `frame`, as signed by `signer`.
  Actions Hand(int to, const std::string& frame, uint64_t signer) {
    const Speaker speaker = {signer, "n" + std::to_string(signer)};
    return cluster_.node(to).Step(
        cluster_.NowAt(),
        FrameReceived{TestCluster::AddressOf(2), frame, speaker});
  }
  const NodeStats& leader_stats() { return cluster_.node(1).stats(); }

  TestCluster cluster_;
  bool is_cut_ = true;
  std::string last_parcel_;
};

TEST_F(DetourTest, AMemberKeepsItsSessionAndGetsLocksThroughAnother) {
  const SessionId session = cluster_.node(3).client().session();
  const Term term = cluster_.node(1).consensus().term();
  cluster_.Run(absl::Seconds(30));
  EXPECT_EQ(cluster_.Ask(3, Try("a")).outcome, Outcome::kOk);
  EXPECT_EQ(cluster_.node(3).client().session(), session);
  EXPECT_EQ(cluster_.node(1).consensus().term(), term);
  EXPECT_EQ(cluster_.node(3).Diagnose().relay, "n2");
  EXPECT_EQ(cluster_.node(1).Diagnose().relayed,
            std::vector<std::string>{"n3"});
}

TEST_F(DetourTest, AWaiterIsToldOfItsGrant) {
  const Answer held = cluster_.Ask(1, Try("a"));
  const RequestId waiter = cluster_.Submit(3, Wait("a", absl::Seconds(20)));
  cluster_.Run(absl::Seconds(2));
  cluster_.Submit(1, ReleaseRequest{"a", held.token});
  cluster_.Run(absl::Milliseconds(20));
  EXPECT_EQ(cluster_.AnswerTo(waiter).value().outcome, Outcome::kOk);
}

TEST_F(DetourTest, ItEndsWhenTheLinkIsMended) {
  ASSERT_EQ(cluster_.Ask(3, Try("a")).outcome, Outcome::kOk);
  is_cut_ = false;
  cluster_.Run(absl::Seconds(2));
  EXPECT_EQ(cluster_.node(3).Diagnose().relay, "");
  EXPECT_TRUE(cluster_.node(1).Diagnose().relayed.empty());
  cluster_.Kill(2);
  EXPECT_EQ(cluster_.Ask(3, Try("b")).outcome, Outcome::kOk);
}

TEST_F(DetourTest, AMemberLeavesThroughAnother) {
  cluster_.Run(absl::Seconds(5));
  cluster_.Deliver(3, LeaveRequested{});
  EXPECT_TRUE(cluster_.RunUntil([this] { return cluster_.has_left(3); },
                                absl::Seconds(2)));
}

TEST_F(DetourTest, ARelayCanNeitherForgeNorRepeatAParcel) {
  ASSERT_EQ(cluster_.Ask(3, Try("a")).outcome, Outcome::kOk);
  Parcel parcel = DecodeParcel(last_parcel_).value();
  const uint64_t admitted = leader_stats().admitted;
  Hand(1, last_parcel_, /*signer=*/3);
  ++parcel.number;
  Hand(1, EncodeParcel(parcel), /*signer=*/2);
  EXPECT_EQ(leader_stats().admitted, admitted);
  EXPECT_EQ(leader_stats().impersonations, 1U);
  Hand(1, EncodeParcel(parcel), /*signer=*/3);
  EXPECT_EQ(leader_stats().admitted, admitted + 1);
}

TEST_F(DetourTest, OnlyRequestsToKnownMembersOfItsClusterArePassedOn) {
  ASSERT_EQ(cluster_.Ask(3, Try("a")).outcome, Outcome::kOk);
  const Parcel sent = DecodeParcel(last_parcel_).value();
  const auto is_passed_on = [&](const auto& edit) {
    Envelope envelope = Decode(sent.message).value();
    NodeId relay = sent.relay;
    edit(envelope, relay);
    return !Hand(
                2,
                EncodeParcel(
                    {.relay = relay, .number = 1, .message = Encode(envelope)}),
                /*signer=*/3)
                .empty();
  };
  EXPECT_TRUE(is_passed_on([](Envelope&, NodeId&) {}));
  EXPECT_FALSE(is_passed_on([](Envelope& e, NodeId&) { ++e.cluster.high; }));
  EXPECT_FALSE(is_passed_on([](Envelope& e, NodeId&) { ++e.to.high; }));
  EXPECT_FALSE(
      is_passed_on([](Envelope& e, NodeId&) { e.message = TimeoutNow{}; }));
  EXPECT_FALSE(is_passed_on([](Envelope&, NodeId& relay) { ++relay.high; }));
}

TEST_F(DetourTest, ATruncatedParcelIsCountedAndDropped) {
  ASSERT_EQ(cluster_.Ask(3, Try("a")).outcome, Outcome::kOk);
  for (size_t size = 0; size < last_parcel_.size(); ++size)
    Hand(1, last_parcel_.substr(0, size), /*signer=*/3);
  EXPECT_EQ(leader_stats().undecodable, last_parcel_.size());
}

TEST_F(DetourTest, SlowCommitsAreDiagnosedAndCauseNoDetour) {
  is_cut_ = false;
  for (const int member : {2, 3}) cluster_.HangDisk(member);
  cluster_.Submit(3, Try("a"));
  cluster_.Run(absl::Seconds(4));
  EXPECT_EQ(last_parcel_, "");
  const Diagnosis diagnosis = cluster_.node(3).Diagnose();
  EXPECT_GT(diagnosis.stalled, absl::Seconds(3));
  EXPECT_GT(diagnosis.save_time, absl::Seconds(3));
  EXPECT_TRUE(diagnosis.reaches_leader);
  EXPECT_EQ(cluster_.node(1).Diagnose().slow_voters.size(), 2U);
  for (const int member : {2, 3}) cluster_.FreeDisk(member);
  cluster_.Run(absl::Seconds(1));
  EXPECT_EQ(cluster_.node(3).Diagnose().stalled, absl::ZeroDuration());
}

TEST_F(DetourTest, ElectionsAreCountedForAMinuteButHandoversAreNot) {
  is_cut_ = false;
  cluster_.Run(absl::Minutes(1));
  ASSERT_EQ(cluster_.Ask(1, TransferLeaderRequest{.to = cluster_.node(2).id()})
                .outcome,
            Outcome::kOk);
  EXPECT_EQ(cluster_.node(3).Diagnose().recent_elections, 0U);
  cluster_.CutOff(2);
  cluster_.Run(absl::Seconds(5));
  EXPECT_EQ(cluster_.node(3).Diagnose().recent_elections, 1U);
  cluster_.Run(absl::Minutes(1));
  EXPECT_EQ(cluster_.node(3).Diagnose().recent_elections, 0U);
}

// The request to take over arrives when the leader has given up.
TEST_F(DetourTest, ATransferDoesNotSayThatALeaderRemainsWhoseSuccessorIsLate) {
  std::vector<std::string> held_back;
  cluster_.filter = [&](int from, const Address& to, const std::string& bytes) {
    if (from != 1 || to.ip.back() != 2) return true;
    if (held_back.empty() &&
        !std::holds_alternative<TimeoutNow>(Decode(bytes).value().message))
      return true;
    held_back.push_back(bytes);
    return false;
  };
  const RequestId order =
      cluster_.Submit(1, TransferLeaderRequest{.to = cluster_.node(2).id()});
  cluster_.Run(absl::Seconds(1));
  ASSERT_FALSE(held_back.empty());
  EXPECT_FALSE(cluster_.AnswerTo(order).has_value());
  cluster_.filter = nullptr;
  cluster_.Deliver(2,
                   FrameReceived{TestCluster::AddressOf(1), held_back.front()});
  cluster_.Run(absl::Seconds(2));
  EXPECT_EQ(cluster_.AnswerTo(order).value().outcome, Outcome::kOk);
  EXPECT_EQ(cluster_.Leader(), 2);
}

}  // namespace
}  // namespace cachalot
