// A node that gives up its cluster takes a new id (engine/README.md, D1).

#include <string>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "engine/node/node.h"
#include "engine/types/memory.h"
#include "engine/wire/codec.h"
#include "engine/wire/message.h"
#include "gtest/gtest.h"
#include "tests/engine/testing/test_cluster.h"

namespace cachalot {
namespace {

// Three founders. The first to vote is cut off before it hears of a leader, so
// it gives up the cluster after a while.
class IsolatedFounder {
 public:
  IsolatedFounder() {
    cluster_.filter = [this](int from, const Address&,
                             const std::string& bytes) {
      const Envelope envelope = Decode(bytes).value();
      if (std::holds_alternative<VoteRequest>(envelope.message) &&
          voter_ == 0) {
        request_ = envelope;
      }
      const auto* vote = std::get_if<VoteReply>(&envelope.message);
      if (vote == nullptr || !vote->granted || vote->is_pre_vote) return true;
      if (from == voter_) granted_by_.push_back(envelope.from);
      if (voter_ == 0) voter_ = from;
      return true;
    };
    for (const int node : {1, 2, 3}) {
      cluster_.Start(node, {1, 2, 3}, [](NodeOptions& options) {
        options.founders = {"n1", "n2", "n3"};
        options.memory = Memory{.starts = 1};
      });
    }
    EXPECT_TRUE(cluster_.RunUntil([this] { return voter_ != 0; }));
    cluster_.CutOff(voter_);
    request_.to = voter().id();
    std::get<VoteRequest>(request_.message).term = Term(100);
  }

  // When it gives up. Runs are deterministic, so all agree on the instant.
  static absl::Duration FindEnd() {
    IsolatedFounder trial;
    EXPECT_TRUE(trial.cluster_.RunUntil(
        [&] { return trial.voter().id() != trial.request_.to; }));
    return trial.cluster_.now();
  }

 protected:
  Node& voter() { return cluster_.node(voter_); }
  void RequestVote() {
    cluster_.Deliver(voter_, FrameReceived{.from = request_.from_address,
                                           .bytes = Encode(request_)});
  }

  TestCluster cluster_;
  int voter_ = 0;
  Envelope request_;                // of the first candidate, for a later term
  std::vector<NodeId> granted_by_;  // the voter's ids in its later votes
};

class StartOverTest : public testing::Test, public IsolatedFounder {};

TEST_F(StartOverTest, AVoteThatIsSavedInTimeIsSentUnderTheOldId) {
  cluster_.Run(FindEnd() - cluster_.now() - absl::Microseconds(1));
  const NodeId old_id = voter().id();
  RequestVote();
  ASSERT_TRUE(cluster_.RunUntil([&] { return voter().id() != old_id; }));
  EXPECT_EQ(granted_by_, std::vector{old_id});
}

TEST_F(StartOverTest, AVoteOfTheLastStepIsNeverSent) {
  cluster_.Run(FindEnd() - cluster_.now());
  const NodeId old_id = voter().id();
  cluster_.HangDisk(voter_);
  RequestVote();
  ASSERT_NE(voter().id(), old_id);
  // The first save under the new id would release a vote that is still
  // withheld. It completes once the candidate's address is known again.
  ASSERT_GT(voter().consensus().last_save(), voter().consensus().saved());
  cluster_.Reconnect(voter_);
  ASSERT_TRUE(cluster_.RunUntil(
      [&] { return voter().membership().others().contains(request_.from); }));
  cluster_.FreeDisk(voter_);
  EXPECT_TRUE(granted_by_.empty());
}

}  // namespace
}  // namespace cachalot
