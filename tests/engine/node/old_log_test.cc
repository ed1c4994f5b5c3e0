// Logs and members that lack kBaseFeatures (R13 of
// engine/membership/README.md).

#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/core/replica.h"
#include "engine/requests/request_router.h"
#include "engine/types/features.h"
#include "engine/wire/codec.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/node/durable_cluster_test.h"
#include "tests/engine/node/scripted_node_test.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// What a log of 0.10.0 has.
constexpr uint32_t kFourFeatures = kFeatureFairClaims | kFeaturePortableGrants |
                                   kFeatureRecovery | kFeatureCustody;

class OldLogTest : public DurableClusterTest {
 protected:
  static NodeId IdOf(int node) { return {1, static_cast<uint64_t>(node)}; }

  // Starts three voters. Their log has a lock, a value and an upgrade hold, and
  // a finalization that is due in a week.
  void StartOnOldLog(uint32_t features) {
    Configuration configuration = {
        .session_ttl_max = absl::Minutes(1),
        .features = features,
        .finalize_at = ClusterTime() + absl::Hours(7 * 24)};
    for (const int node : {1, 2, 3})
      configuration.voters.push_back(
          {IdOf(node), TestCluster::AddressOf(node)});
    std::vector<Entry> entries = {
        {.term = Term(1),
         .kind = EntryKind::kConfiguration,
         .payload = SharedBytes(EncodeConfiguration(configuration))}};
    LockTable table;
    table.ApplyFeatures(features);
    const auto append = [&](const LockCommand& command) {
      entries.push_back(
          {.term = Term(1), .payload = SharedBytes(EncodeCommands({command}))});
      ApplyQuietly(LogIndex(entries.size()), entries.back(), table);
    };
    const SessionId session = {IdOf(9), 1};
    append(BeginTerm{.token_base = FencingToken(1)});
    append(OpenSession{.session = session, .ttl = absl::Minutes(1)});
    Sequence sequence;
    for (const std::string key : {kUpgradeHoldKey, "kept"}) {
      append(Acquire{.session = session,
                     .sequence = sequence = sequence.Next(),
                     .key = key,
                     .ttl = absl::Minutes(1)});
      token_ = table.last_token();
      append(SetValue{.session = session,
                      .sequence = sequence = sequence.Next(),
                      .key = key,
                      .token = token_,
                      .value = SharedBytes("value"),
                      .stays = true});
    }
    cluster_ = TestCluster();
    for (const int node : {1, 2, 3}) {
      StartWith(node,
                {.identity = {IdOf(node), ClusterId{7, 7}, FencingToken(1)},
                 .term = Term(1),
                 .entries = entries,
                 .memory = Memory{.cluster = ClusterId{7, 7}}});
    }
  }

  FencingToken token_;  // of "kept"
};

TEST_F(OldLogTest, KeepsItsLocksAndValuesAndGetsTheBaseFeatures) {
  for (const uint32_t features : {uint32_t{0}, kFourFeatures}) {
    SCOPED_TRACE(features);
    StartOnOldLog(features);
    const Answer first = cluster_.Ask(
        2, AcquireRequest{.key = "first",
                          .ttl = absl::Seconds(5),
                          .wait = absl::Seconds(20),
                          .portable = {.holder = 1, .attempt = 1}});
    ASSERT_EQ(first.outcome, Outcome::kOk) << first.text;
    EXPECT_TRUE(first.is_portable);
    EXPECT_GT(first.token, token_);
    const Answer kept = cluster_.Ask(3, GetRequest{.key = "kept"});
    EXPECT_EQ(kept.locks.at(0).token, token_);
    EXPECT_THAT(kept.values, ElementsAre("value"));
    cluster_.Run(absl::Seconds(1));
    for (const int node : {1, 2, 3}) {
      const Consensus& consensus = cluster_.node(node).consensus();
      EXPECT_EQ(consensus.committed_features(), kBaseFeatures);
      EXPECT_TRUE(consensus.configuration().finalize_at == ClusterTime());
      EXPECT_EQ(cluster_.node(node).FindUpgrade().state,
                UpgradeStatus::State::kHeld);
    }
  }
}

TEST_F(OldLogTest, AVoterThatIsDownDoesNotDelayTheBaseFeatures) {
  StartOnOldLog(0);
  cluster_.Kill(3);
  Take(1, "first");
  EXPECT_EQ(cluster_.node(1).consensus().committed_features(), kBaseFeatures);
}

TEST_F(OldLogTest, ALaterFeatureStillWaitsForTheFinalization) {
  for (const int node : {1, 2, 3})
    edits_[node] = [](NodeOptions& options) {
      options.features = kNextFeatures;
    };
  StartOnOldLog(0);
  Take(1, "first");
  cluster_.Run(absl::Seconds(5));
  const UpgradeStatus status = cluster_.node(1).FindUpgrade();
  EXPECT_EQ(status.state, UpgradeStatus::State::kHeld);
  EXPECT_THAT(status.pending,
              ElementsAre("resizing", "lasting-values", "spare"));
}

using OldLogLeaderTest = PartTest;

TEST_F(OldLogLeaderTest, NothingIsProposedBeforeTheBaseFeatures) {
  has_features_ = false;
  Lead({}, {.features = kFourFeatures});
  const LogIndex last = core_.consensus.last_index();
  RequestRouter router(now());
  router.Propose(Acquire{.key = "k"});
  router.FlushRequests(core_);
  ASSERT_EQ(core_.consensus.last_index(), last);
  core_.consensus.EnableBaseFeatures(now());
  router.FlushRequests(core_);
  EXPECT_EQ(core_.consensus.last_index(), last.Next().Next());
}

class OlderPeerTest : public ScriptedNodeTest {
 protected:
  void HearOlder(const Message& message) {
    Envelope envelope = From(2, message);
    envelope.profile.features = kFourFeatures;
    Deliver(Frame(envelope));
  }
};

// A leader of 0.13.0 whose last upgrade is not finalized.
TEST_F(OlderPeerTest, ALeaderWithoutTheBaseFeaturesGivesNoSession) {
  Start(Disk({1, 2, 3}, kFourFeatures));
  RunFor(absl::Milliseconds(1));
  Greet(2);
  Greet(3);
  Hear(2, Committed());
  Submit(AcquireRequest{.key = "k", .ttl = absl::Seconds(5)});
  while (Ordered<AnswerRequest>().empty()) {
    Hear(2, Committed());
    Hear(2, Replies{.replies = {{.kind = Reply::Kind::kOpened,
                                 .session = node_->client().session(),
                                 .features = kFourFeatures}}});
    ASSERT_FALSE(node_->client().has_session());
    RunFor(absl::Milliseconds(100));
  }
  EXPECT_THAT(Last<AnswerRequest>().answer.text,
              HasSubstr("cachalot upgrade finalize"));
  GrantSession();
  EXPECT_TRUE(node_->client().has_session());
}

TEST_F(OlderPeerTest, ItsRequestsAreDroppedAndCounted) {
  StartAsLeader();
  Greet(2);
  const size_t sessions = node_->table().session_count();
  const Forward open = {.commands = {OpenSession{.session = {Id(2), 1},
                                                 .ttl = absl::Seconds(5)}}};
  HearOlder(open);
  EXPECT_EQ(node_->table().session_count(), sessions);
  EXPECT_EQ(node_->stats().other_version, 1);
  Hear(2, open);
  EXPECT_EQ(node_->table().session_count(), sessions + 1);
}

// It would take a FinalizeUpgradeRequest for a list of the members.
TEST_F(OlderPeerTest, ItsAnswersAreDroppedAndCounted) {
  StartAsFollower();
  Submit(FinalizeUpgradeRequest());
  HearOlder(Replies{
      .reads = {{.number = TakeSent<Forward>().at(0).reads.at(0).number}}});
  EXPECT_TRUE(Ordered<AnswerRequest>().empty());
  EXPECT_EQ(node_->stats().other_version, 1);
}

}  // namespace
}  // namespace cachalot
