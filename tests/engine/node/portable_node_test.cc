// Portable grants in whole nodes, and the quarantine that covers their promises
// (P5 of engine/client/README.md).

#include <vector>

#include "absl/time/time.h"
#include "engine/node/node.h"
#include "engine/types/command.h"
#include "engine/types/event.h"
#include "engine/types/limits.h"
#include "engine/types/memory.h"
#include "engine/types/options.h"
#include "engine/types/portable.h"
#include "engine/types/request.h"
#include "gtest/gtest.h"
#include "tests/engine/testing/test_cluster.h"

namespace cachalot {
namespace {

constexpr absl::Duration kLease = absl::Seconds(45);

class PortableNodeTest : public testing::Test {
 protected:
  // With the memory of the last process there. Node 1 bootstraps if it is
  // alone.
  void Start(int node, const std::vector<int>& seeds, int voters_max = 3) {
    cluster_.Kill(node);
    cluster_.Start(node, seeds, [&](NodeOptions& options) {
      const Memory* const memory = cluster_.FindMemory(node);
      options.memory = memory == nullptr ? Memory{.starts = 0} : *memory;
      ++options.memory->starts;
      options.is_own_seed = seeds.empty();
      options.consensus.voters_max = voters_max;
    });
  }
  void StartThree() {
    Start(1, {});
    for (const int node : {2, 3}) Start(node, {1});
    ASSERT_TRUE(
        cluster_.RunUntil([&] { return AllVote(cluster_, {1, 2, 3}); }));
  }
  // Most of the members get no copy of the log.
  void StartOneVoterAmongMany() {
    Start(1, {}, 1);
    for (int node = 2; node <= kMembers; ++node) Start(node, {1}, 1);
    cluster_.Run(absl::Seconds(15));
  }
  int FindLogless() {
    for (int node = 2; node <= kMembers; ++node) {
      if (cluster_.has(node) && cluster_.node(node).client().has_session() &&
          cluster_.node(node).consensus().last_index() == LogIndex()) {
        return node;
      }
    }
    return 0;
  }

  Answer Take(int node, FencingToken resumes = {}) {
    AcquireRequest request = Try("k", kLease);
    request.wait = absl::Seconds(20);
    request.portable = {.holder = 7, .attempt = 1, .resumes = resumes};
    return cluster_.Ask(node, request);
  }
  // Expects that another is granted the lock, but not within the promise.
  void ExpectQuarantine(int node, const Answer& promised) {
    const RequestId next = cluster_.Submit(node, Wait("k", absl::Minutes(5)));
    ASSERT_TRUE(cluster_.RunUntil(
        [&] { return cluster_.AnswerTo(next).has_value(); }, absl::Minutes(5)));
    EXPECT_EQ(cluster_.AnswerTo(next)->outcome, Outcome::kOk);
    EXPECT_GE(cluster_.NowAt().fast, promised.lease_end);
  }
  void Leave(int node) {
    cluster_.Deliver(node, LeaveRequested());
    ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(node); }));
  }
  void Recover(int node) {
    ASSERT_TRUE(cluster_.RunUntil([&] {
      return cluster_.node(node).FindRecovery() == Recovery::kPossible;
    }));
    cluster_.Deliver(node, RecoveryOrdered());
  }

  static constexpr int kMembers = limits::kLearnersMax + 4;
  TestCluster cluster_;
};

TEST_F(PortableNodeTest, TheFirstGrantOfAClusterIsPortable) {
  Start(1, {});
  EXPECT_TRUE(Take(1).is_portable);
}

TEST_F(PortableNodeTest, TheFirstGrantsOfThreeFoundersArePortable) {
  std::vector<RequestId> requests;
  for (const int node : {1, 2, 3}) {
    cluster_.Start(node, {node % 3 + 1, (node + 1) % 3 + 1},
                   [](NodeOptions& options) {
                     options.founders = {"n1", "n2", "n3"};
                     options.memory = Memory();
                   });
    AcquireRequest request = Wait("k", absl::Seconds(20));
    request.demand.mode = LockMode::kShared;
    request.portable.holder = 7;
    requests.push_back(cluster_.Submit(node, request));
  }
  cluster_.Run(absl::Seconds(20));
  for (const RequestId request : requests) {
    EXPECT_TRUE(cluster_.AnswerTo(request).value().is_portable);
  }
}

TEST_F(PortableNodeTest, AGrantOutlivesItsMemberAndMovesToAnother) {
  ASSERT_NO_FATAL_FAILURE(StartThree());
  const FencingToken token = Take(2).token;
  cluster_.Kill(2);
  cluster_.Run(absl::Seconds(25));
  EXPECT_EQ(cluster_.Ask(1, Try("k")).outcome, Outcome::kHeld);
  const Answer moved = Take(3, token);
  EXPECT_EQ(moved.outcome, Outcome::kOk);
  EXPECT_EQ(moved.token, token);
}

TEST_F(PortableNodeTest, AMajorityRemembersThePromiseBeforeTheGrant) {
  ASSERT_NO_FATAL_FAILURE(StartThree());
  ASSERT_TRUE(Take(2).is_portable);
  int remember = 0;
  for (const int node : {1, 2, 3}) {
    if (cluster_.FindMemory(node)->session_ttl_max == kLease) ++remember;
  }
  EXPECT_GE(remember, 2);
}

TEST_F(PortableNodeTest, TheLastVoterThatLeavesLeavesAQuarantineBehind) {
  Start(1, {});
  const Answer promised = Take(1);
  ASSERT_NO_FATAL_FAILURE(Leave(1));
  Start(1, {});
  ExpectQuarantine(1, promised);
}

TEST_F(PortableNodeTest, WithoutGrantsItLeavesNone) {
  Start(1, {});
  cluster_.Ask(1,
               ReleaseRequest{.key = "k", .token = Take(1).token, .holder = 7});
  ASSERT_NO_FATAL_FAILURE(Leave(1));
  EXPECT_TRUE(cluster_.FindMemory(1)->is_over);
}

TEST_F(PortableNodeTest, AMemberThatNeverHadTheLogAssumesItsOwnPromise) {
  StartOneVoterAmongMany();
  const int member = FindLogless();
  ASSERT_NE(member, 0);
  const Answer promised = Take(member);
  cluster_.Kill(1);
  ASSERT_NO_FATAL_FAILURE(Recover(member));
  ExpectQuarantine(member, promised);
}

// It remembers the value from before the promise, and is not cut off.
TEST_F(PortableNodeTest, SoDoesOneThatHadTheLogInAnEarlierProcess) {
  StartOneVoterAmongMany();
  Memory memory = *cluster_.FindMemory(2);
  memory.session_ttl_max = LeaseOptions().session_ttl;
  ++memory.starts;
  cluster_.Kill(2);
  cluster_.Run(absl::Seconds(30));
  cluster_.Start(2, {1},
                 [&](NodeOptions& options) { options.memory = memory; });
  const Answer promised = Take(2);
  ASSERT_EQ(cluster_.node(2).consensus().last_index(), LogIndex());
  cluster_.Kill(1);
  ASSERT_NO_FATAL_FAILURE(Recover(2));
  ExpectQuarantine(2, promised);
}

}  // namespace
}  // namespace cachalot
