// How clusters begin: who founds one, with whom, how often, and what processes
// remember of it (engine/birth/README.md).

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <numeric>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/random.h"
#include "engine/consensus/quorum.h"
#include "engine/locks/token_counter.h"
#include "engine/node/node.h"
#include "engine/types/event.h"
#include "engine/types/ids.h"
#include "engine/types/memory.h"
#include "engine/types/observer.h"
#include "engine/types/options.h"
#include "engine/types/request.h"
#include "engine/types/saved_state.h"
#include "engine/wire/codec.h"
#include "engine/wire/message.h"
#include "gtest/gtest.h"
#include "tests/engine/testing/test_cluster.h"

namespace cachalot {
namespace {

using Names = std::vector<std::string>;

// Remembers what nodes tell of births.
class Births : public Observer {
 public:
  bool WantsNotes() const override { return false; }
  void Note(absl::string_view) override {}
  void Observe(const Observation& what) override {
    if (const auto* it = std::get_if<ClusterFounded>(&what)) {
      founded.push_back(*it);
    } else if (const auto* it = std::get_if<FoundersDiffer>(&what)) {
      differ.push_back(*it);
    } else if (const auto* it = std::get_if<QuarantineMet>(&what)) {
      quarantines.push_back(*it);
    } else if (const auto* it = std::get_if<SessionOpened>(&what)) {
      sessions.push_back(it->session);
    }
  }

  std::vector<ClusterFounded> founded;
  std::vector<FoundersDiffer> differ;
  std::vector<QuarantineMet> quarantines;
  std::vector<SessionId> sessions;
};

// Machines whose processes found clusters.
class BirthWorld {
 public:
  using Edit = std::function<void(NodeOptions&)>;

  // A process that asks all machines up to `machines_`, without any memory.
  void Start(int node, Names founders, const Edit& edit = {}) {
    std::vector<int> seeds;
    for (int i = 1; i <= machines_; ++i) {
      if (i != node) seeds.push_back(i);
    }
    cluster_.Start(node, std::move(seeds), [&](NodeOptions& options) {
      options.founders = std::move(founders);
      options.observer = &births_;
      if (edit) edit(options);
    });
  }
  // The same with a memory: that of the last process there, or an empty one.
  void StartWithMemory(int node, Names founders, const Edit& edit = {}) {
    Start(node, std::move(founders), [&](NodeOptions& options) {
      const Memory* const memory = cluster_.FindMemory(node);
      options.memory = memory == nullptr ? Memory{.starts = 0} : *memory;
      ++options.memory->starts;
      if (edit) edit(options);
    });
  }
  // The same with all that the last process there had saved.
  void StartWithLog(int node, Names founders) {
    cluster_.Kill(node);
    cluster_.StartWithDisk(
        node, cluster_.DiskOf(node), [&](NodeOptions& options) {
          options.founders = std::move(founders);
          options.observer = &births_;
          if (!options.memory.has_value()) {
            options.memory = Memory();
          }
          for (int i = 1; i <= machines_; ++i) {
            if (i == node) continue;
            options.seeds.push_back(TestCluster::AddressOf(i));
          }
        });
  }

  // Starts all machines, of which the first `founders` found, and then does to
  // one after the other whatever may happen to it.
  void RestartAndCut(int founders, Random& random) {
    Names names;
    for (int i = 1; i <= founders; ++i) names.push_back(absl::StrCat("n", i));
    for (int i = 1; i <= machines_; ++i) StartWithMemory(i, names);
    const absl::Duration longest =
        absl::Milliseconds(random.Chance(1, 2) ? 200 : 2000);
    const absl::Duration pause =
        random.Between(absl::Milliseconds(20), longest);
    for (int round = 0; round < 20; ++round) {
      cluster_.Run(random.Between(absl::Milliseconds(1), pause));
      const int i =
          1 + static_cast<int>(random.Below(static_cast<uint64_t>(machines_)));
      const uint64_t event = random.Below(8);
      if (event < 1) {
        cluster_.Kill(i);
        StartWithMemory(i, names);
      } else if (event < 4) {
        StartWithLog(i, names);
      } else if (event < 6) {
        cluster_.CutOff(i);
      } else {
        cluster_.Reconnect(i);
      }
    }
  }

  // Whether `node` has saved that it was a member as the sender of `said`.
  bool Remembers(int node, const Envelope& said) {
    const Memory* const memory = cluster_.FindMemory(node);
    const VotingRecord* const votes =
        memory == nullptr ? nullptr : memory->FindVotes(said.cluster);
    return votes != nullptr && absl::c_linear_search(votes->ids, said.from);
  }

  bool HasSession(int node) {
    return cluster_.has(node) && cluster_.node(node).client().has_session();
  }
  testing::AssertionResult AwaitSessions(std::vector<int> nodes,
                                         absl::Duration time) {
    const bool all = cluster_.RunUntil(
        [&] {
          return std::all_of(nodes.begin(), nodes.end(),
                             [&](int node) { return HasSession(node); });
        },
        time);
    if (all) return testing::AssertionSuccess();
    std::string without;
    for (const int node : nodes) {
      if (HasSession(node)) continue;
      const Node& seen = cluster_.node(node);
      absl::StrAppend(&without, " n", node, " in cluster ",
                      seen.identity().cluster.ToShortString(), ", commit ",
                      seen.consensus().commit().value(), ", leader ",
                      seen.leader().ToShortString(), ";");
    }
    return testing::AssertionFailure() << "no session:" << without;
  }
  // How many voters of the last birth are gone.
  int DeadVoters() {
    if (births_.founded.empty()) return 0;
    int dead = static_cast<int>(births_.founded.back().voters.size());
    for (const NodeId& voter : births_.founded.back().voters) {
      for (int i = 1; i <= machines_; ++i) {
        if (cluster_.has(i) && cluster_.node(i).id() == voter) --dead;
      }
    }
    return dead;
  }
  // The clusters of those that are in one.
  std::set<ClusterId> Clusters() {
    std::set<ClusterId> clusters;
    for (int i = 1; i <= machines_; ++i) {
      if (!cluster_.has(i)) continue;
      const ClusterId cluster = cluster_.node(i).identity().cluster;
      if (!cluster.IsNone()) clusters.insert(cluster);
    }
    return clusters;
  }

  int machines_ = 3;
  Births births_;
  TestCluster cluster_{/*seed=*/1};
};

class BirthsTest : public testing::Test, public BirthWorld {};

// --- Together ----------------------------------------------------------------

TEST_F(BirthsTest, FoundersAreTheVotersWhoeverElseIsThere) {
  machines_ = 6;
  const Names founders = {"n1", "n2", "n3"};
  for (const int i : {6, 5, 4, 3, 2, 1}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3, 4, 5, 6}, absl::Seconds(10)));
  ASSERT_EQ(births_.founded.size(), 1u);
  std::vector<NodeId> ids;
  for (const int i : {1, 2, 3}) ids.push_back(cluster_.node(i).id());
  std::sort(ids.begin(), ids.end());
  EXPECT_EQ(births_.founded[0].voters, ids);
  EXPECT_EQ(births_.founded[0].quarantine, absl::ZeroDuration());
  EXPECT_EQ(Clusters().size(), 1u);
}

TEST_F(BirthsTest, NothingIsFoundedBeforeAllFoundersAreThere) {
  const Names founders = {"n1", "n2", "n3"};
  StartWithMemory(1, founders);
  StartWithMemory(3, founders);
  cluster_.Run(absl::Minutes(5));
  EXPECT_TRUE(births_.founded.empty());
  StartWithMemory(2, founders);
  EXPECT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  EXPECT_EQ(births_.founded.size(), 1u);
}

TEST_F(BirthsTest, FoundersWithDifferentListsFoundNothingAndSayWhy) {
  StartWithMemory(1, {"n1", "n2", "n3"});
  StartWithMemory(2, {"n1", "n2"});
  StartWithMemory(3, {"n1", "n2", "n3"});
  cluster_.Run(absl::Minutes(1));
  EXPECT_TRUE(births_.founded.empty());
  // Each pair that differs, from both sides, once.
  EXPECT_EQ(births_.differ.size(), 4u);
  for (const FoundersDiffer& each : births_.differ) {
    EXPECT_NE(each.ours, each.theirs);
    EXPECT_TRUE(each.ours == Names({"n1", "n2"}) ||
                each.theirs == Names({"n1", "n2"}));
  }
}

TEST_F(BirthsTest, TheOrderOfTheNamesDoesNotMatter) {
  StartWithMemory(1, {"n3", "n1", "n2"});
  StartWithMemory(2, {"n1", "n2", "n3"});
  StartWithMemory(3, {"n2", "n3", "n1"});
  EXPECT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  EXPECT_TRUE(births_.differ.empty());
}

// The inviter is cut off at each of its messages in turn: before the others
// have heard of the birth, between them, and before its first append arrives.
TEST_F(BirthsTest, ABirthThatIsCutOffAnywhereIsGivenUpAndBeginsAgain) {
  const Names founders = {"n1", "n2", "n3"};
  for (int allowed = 0; allowed < 60; ++allowed) {
    BirthWorld fresh;
    TestCluster& cluster = fresh.cluster_;
    int sent = 0;
    cluster.filter = [&](int from, const Address&, const std::string& bytes) {
      const bool is_of_birth = KindOfEncoded(bytes) > size_t{5};
      if (from != 1 || !is_of_birth) return true;
      return ++sent <= allowed || cluster.now() > absl::Seconds(8);
    };
    for (const int i : {1, 2, 3}) fresh.StartWithMemory(i, founders);
    ASSERT_TRUE(fresh.AwaitSessions({1, 2, 3}, absl::Minutes(1))) << allowed;
    ASSERT_EQ(fresh.Clusters().size(), 1u) << allowed;
  }
}

// Its log has the first entries, but nobody else's has.
TEST_F(BirthsTest, AFounderThatIsCutOffGivesTheBirthUpByItself) {
  const Names founders = {"n1", "n2", "n3"};
  cluster_.filter = [](int, const Address&, const std::string& bytes) {
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    return !std::holds_alternative<Append>(envelope->message);
  };
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.Leader() != 0; }));
  const int leader = cluster_.Leader();
  cluster_.CutOff(leader);
  EXPECT_TRUE(cluster_.RunUntil(
      [&] { return cluster_.node(leader).identity().cluster.IsNone(); },
      absl::Seconds(10)));
}

// Random restarts of processes and cuts of machines while a cluster is born,
// with one that is no founder. All remember.
TEST_F(BirthsTest, RestartsAndCutsWhileItIsBornMakeNoSecondCluster) {
  const Names founders = {"n1", "n2", "n3"};
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    BirthWorld fresh;
    fresh.machines_ = 4;
    fresh.cluster_ = TestCluster(seed);
    Random random(seed, "births");
    for (int i = 1; i <= 4; ++i) fresh.StartWithMemory(i, founders);
    std::set<ClusterId> committed;
    const auto observe = [&] {
      for (int i = 1; i <= 4; ++i) {
        const Node& node = fresh.cluster_.node(i);
        if (node.consensus().commit() > LogIndex()) {
          committed.insert(node.identity().cluster);
        }
      }
      return false;
    };
    for (int round = 0; round < 12; ++round) {
      fresh.cluster_.RunUntil(observe, random.Between(absl::Milliseconds(1),
                                                      absl::Milliseconds(40)));
      const int i = 1 + static_cast<int>(random.Below(4));
      // At most one of the voters dies: the majority stays.
      if (random.Chance(1, 2) && fresh.DeadVoters() == 0) {
        fresh.cluster_.Kill(i);
        fresh.StartWithMemory(i, founders);
      } else if (random.Chance(1, 2)) {
        fresh.cluster_.CutOff(i);
      } else {
        fresh.cluster_.Reconnect(i);
      }
    }
    for (int i = 1; i <= 4; ++i) fresh.cluster_.Reconnect(i);
    fresh.cluster_.RunUntil(observe, absl::Seconds(1));
    ASSERT_TRUE(fresh.AwaitSessions({1, 2, 3, 4}, absl::Minutes(2))) << seed;
    observe();
    ASSERT_EQ(committed.size(), 1u) << seed;
  }
}

// While a cluster is born its founders restart and are cut off, as many and as
// often as it happens: some find their logs again, others only their memory.
// Once all are there, they are in one cluster.
TEST_F(BirthsTest, NoBirthIsStuckOnceAllFoundersAreThere) {
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    SCOPED_TRACE(seed);
    BirthWorld fresh;
    fresh.cluster_ = TestCluster(seed);
    Random random(seed, "births");
    const int founders = 2 + static_cast<int>(random.Below(5));
    fresh.machines_ = founders + static_cast<int>(random.Below(2));
    // So that the first commit takes long.
    const uint64_t lost = 2 + random.Below(3);
    int unremembered = 0;
    fresh.cluster_.filter = [&](int from, const Address&,
                                const std::string& bytes) {
      const absl::StatusOr<Envelope> envelope = Decode(bytes);
      const auto* reply = std::get_if<AppendReply>(&envelope->message);
      if (reply == nullptr) return true;
      // The leader may make it a voter.
      const bool has_log = reply->accepted && reply->index > LogIndex();
      if (has_log && !fresh.Remembers(from, *envelope)) ++unremembered;
      return random.Below(4) >= lost;
    };
    fresh.RestartAndCut(founders, random);
    fresh.cluster_.filter = nullptr;
    std::vector<int> all;
    for (int i = 1; i <= fresh.machines_; ++i) {
      fresh.cluster_.Reconnect(i);
      all.push_back(i);
    }
    EXPECT_TRUE(fresh.AwaitSessions(all, absl::Minutes(2)));
    EXPECT_EQ(fresh.Clusters().size(), 1u);
    EXPECT_EQ(unremembered, 0);
  }
}

// Founders are asked for locks from the first moment on. Nothing is appended
// behind the first entries before they are committed, and nothing behind them
// is acknowledged by a process that does not remember its cluster.
TEST_F(BirthsTest, NothingFollowsTheFirstEntriesBeforeTheyAreCommitted) {
  const Names founders = {"n1", "n2", "n3"};
  constexpr uint64_t kFirst = 2;  // the voters, and the term
  int early = 0;
  int unremembered = 0;
  int acknowledged = 0;
  cluster_.filter = [&](int from, const Address&, const std::string& bytes) {
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    if (const auto* append = std::get_if<Append>(&envelope->message)) {
      const uint64_t last =
          append->previous_index.value() + append->entries.size();
      if (append->commit == LogIndex() && last > kFirst) ++early;
    }
    const auto* reply = std::get_if<AppendReply>(&envelope->message);
    // The first commit takes longer than the leader's own client waits.
    if (reply != nullptr && cluster_.now() < absl::Milliseconds(150)) {
      return false;
    }
    if (reply != nullptr && reply->accepted && reply->index.value() > kFirst) {
      ++acknowledged;
      const Memory* const memory = cluster_.FindMemory(from);
      const bool remembers =
          memory != nullptr && memory->cluster == envelope->cluster;
      if (!remembers) ++unremembered;
    }
    return true;
  };
  for (const int i : {1, 2, 3}) {
    StartWithMemory(i, founders);
    cluster_.Submit(i, Wait("k", absl::Minutes(1)));
  }
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  EXPECT_GT(acknowledged, 0);
  EXPECT_EQ(early, 0);
  EXPECT_EQ(unremembered, 0);
}

// Else the log grows with each leader that has no time to send it.
TEST_F(BirthsTest, NothingFollowsTheFirstEntryOfATermBeforeItIsCommitted) {
  for (const int i : {1, 2, 3}) Start(i, {"n1", "n2", "n3"});
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(20)));
  cluster_.filter = [](int, const Address&, const std::string& bytes) {
    return !std::holds_alternative<AppendReply>(Decode(bytes)->message);
  };
  const int first = cluster_.Leader();
  cluster_.Kill(first);
  ASSERT_TRUE(cluster_.RunUntil([&] {
    const int leader = cluster_.Leader();
    return leader != 0 && leader != first;
  }));
  const int leader = cluster_.Leader();
  const Consensus& consensus = cluster_.node(leader).consensus();
  const LogIndex opening = consensus.last_index();
  cluster_.Submit(leader, Try("key"));
  cluster_.Run(absl::Milliseconds(100));
  EXPECT_EQ(consensus.last_index(), opening);
  cluster_.filter = nullptr;
  EXPECT_EQ(cluster_.Ask(leader, Try("other")).outcome, Outcome::kOk);
}

// With nobody else to agree, it listens for a cluster that it may have lost the
// memory of.
TEST_F(BirthsTest, TheOnlyNameOfAListListensFirst) {
  StartWithMemory(1, {"n1"});
  StartWithMemory(2, {"n1"});
  StartWithMemory(3, {"n1"});
  ASSERT_TRUE(cluster_.RunUntil([&] { return AllVote(cluster_, {1, 2, 3}); }));
  cluster_.Kill(1);
  Start(1, {"n1"}, [](NodeOptions& options) { options.memory = Memory(); });
  ASSERT_TRUE(AwaitSessions({1}, absl::Seconds(30)));
  EXPECT_EQ(births_.founded.size(), 1u);
}

// --- Quarantine --------------------------------------------------------------

// A founder that kept no memory founds again while a holder of its first
// cluster still believes.
TEST_F(BirthsTest, NobodyIsGrantedALockWhileAHolderOfAnEarlierClusterBelieves) {
  const Edit alone = [](NodeOptions& options) { options.is_own_seed = true; };
  Start(1, {}, [](NodeOptions& options) { options.bootstrap = true; });
  Start(2, {});
  ASSERT_TRUE(AwaitSessions({1, 2}, absl::Seconds(10)));
  const Answer held = cluster_.Ask(2, Try("k"));
  ASSERT_EQ(held.outcome, Outcome::kOk);
  cluster_.CutOff(2);
  cluster_.Kill(1);
  Start(1, {}, alone);
  const RequestId asked = cluster_.Submit(1, Wait("k", absl::Minutes(1)));
  const auto believes = [&] {
    return cluster_.node(2).client().held_count() > 0;
  };
  bool both = false;
  ASSERT_TRUE(cluster_.RunUntil(
      [&] {
        const auto answer = cluster_.AnswerTo(asked);
        both |= answer.has_value() && believes();
        return answer.has_value();
      },
      absl::Minutes(1)));
  EXPECT_FALSE(both);
  EXPECT_EQ(cluster_.AnswerTo(asked)->outcome, Outcome::kOk);
  EXPECT_GT(cluster_.AnswerTo(asked)->token, held.token);
  ASSERT_EQ(births_.founded.size(), 2u);
  EXPECT_EQ(births_.founded[0].quarantine, absl::ZeroDuration());
  EXPECT_EQ(births_.founded[1].quarantine, LeaseOptions().session_ttl);
  ASSERT_FALSE(births_.quarantines.empty());
  EXPECT_LE(births_.quarantines[0].remaining, LeaseOptions().session_ttl);
}

// The second cluster ends in good order, but before it has granted anything:
// that frees nobody's lock.
TEST_F(BirthsTest, AClusterThatEndsInItsQuarantineLeavesOneBehind) {
  const Edit alone = [](NodeOptions& options) { options.is_own_seed = true; };
  StartWithMemory(1, {}, alone);
  Start(2, {});
  ASSERT_TRUE(AwaitSessions({1, 2}, absl::Seconds(10)));
  ASSERT_EQ(cluster_.Ask(2, Try("k")).outcome, Outcome::kOk);
  cluster_.CutOff(2);
  cluster_.Kill(1);
  StartWithMemory(1, {}, alone);
  ASSERT_TRUE(cluster_.RunUntil([&] { return births_.founded.size() == 2; }));
  cluster_.Run(absl::Seconds(1));
  cluster_.Deliver(1, LeaveRequested());
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(1); }));
  cluster_.Kill(1);
  StartWithMemory(1, {}, alone);
  ASSERT_EQ(cluster_.Ask(1, Wait("k", absl::Minutes(1))).outcome, Outcome::kOk);
  EXPECT_EQ(cluster_.node(2).client().held_count(), 0u);
}

TEST_F(BirthsTest, AFirstStartWithAnEmptyMemoryOpensAtOnce) {
  StartWithMemory(1, {},
                  [](NodeOptions& options) { options.is_own_seed = true; });
  ASSERT_TRUE(AwaitSessions({1}, absl::Seconds(4)));
  EXPECT_TRUE(births_.quarantines.empty());
}

// More members than have the log: those without it hear of no leader.
TEST_F(BirthsTest, NobodyGivesUpAClusterForItsLongQuarantine) {
  machines_ = 24;
  const Edit long_sessions = [](NodeOptions& options) {
    options.lease.session_ttl = absl::Minutes(2);
  };
  for (int i = 1; i <= machines_; ++i) {
    Start(i, {"n1", "n2", "n3"}, long_sessions);
  }
  cluster_.Run(absl::Seconds(20));
  ASSERT_EQ(births_.founded.size(), 1u);
  ASSERT_GE(births_.founded[0].quarantine, absl::Minutes(2));
  std::vector<NodeId> ids;
  for (int i = 1; i <= machines_; ++i) ids.push_back(cluster_.node(i).id());
  cluster_.Run(absl::Seconds(80));
  for (int i = 1; i <= machines_; ++i) {
    EXPECT_EQ(cluster_.node(i).id(), ids[static_cast<size_t>(i - 1)]) << i;
  }
  std::vector<int> all(static_cast<size_t>(machines_));
  std::iota(all.begin(), all.end(), 1);
  EXPECT_TRUE(AwaitSessions(all, absl::Seconds(40)));
}

// Two of three have an empty memory. A majority of the founders of any earlier
// cluster would have remembered it.
TEST_F(BirthsTest, AMajorityOfFirstStartsNeedsNoQuarantine) {
  const Names founders = {"n1", "n2", "n3"};
  StartWithMemory(1, founders);
  StartWithMemory(2, founders);
  Start(3, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  EXPECT_EQ(births_.founded[0].quarantine, absl::ZeroDuration());
}

TEST_F(BirthsTest, AMinorityOfFirstStartsIsQuarantined) {
  const Names founders = {"n1", "n2", "n3"};
  StartWithMemory(1, founders);
  Start(2, founders);
  Start(3, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(30)));
  EXPECT_EQ(births_.founded[0].quarantine, LeaseOptions().session_ttl);
}

// --- Memory ------------------------------------------------------------------

// Its cluster may go on where it does not hear it.
TEST_F(BirthsTest, AProcessThatRemembersALivingClusterFoundsNoOther) {
  const Edit alone = [](NodeOptions& options) { options.is_own_seed = true; };
  StartWithMemory(1, {}, alone);
  StartWithMemory(2, {});
  StartWithMemory(3, {});
  ASSERT_TRUE(cluster_.RunUntil([&] { return AllVote(cluster_, {1, 2, 3}); }));
  ASSERT_NE(cluster_.FindMemory(1), nullptr);
  const ClusterId cluster = cluster_.node(1).identity().cluster;
  EXPECT_EQ(cluster_.FindMemory(1)->cluster, cluster);
  cluster_.Kill(1);
  cluster_.CutOff(1);
  StartWithMemory(1, {}, alone);
  cluster_.Run(absl::Minutes(2));
  EXPECT_TRUE(cluster_.node(1).identity().cluster.IsNone());
  EXPECT_EQ(births_.founded.size(), 1u);
  cluster_.Reconnect(1);
  EXPECT_TRUE(AwaitSessions({1}, absl::Seconds(30)));
  EXPECT_EQ(cluster_.node(1).identity().cluster, cluster);
}

// One founder is told that the cluster is over, and tells the others.
TEST_F(BirthsTest, OneThatIsForcedLetsAllFoundAnotherAboveAllTokens) {
  const Names founders = {"n1", "n2", "n3"};
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  const FencingToken before = cluster_.Ask(2, Try("k")).token;
  for (const int i : {1, 2, 3}) cluster_.Kill(i);
  for (const int i : {1, 2, 3}) {
    StartWithMemory(i, founders, [i](NodeOptions& options) {
      options.memory->votes = VotingRecord();  // they can prove nothing
      options.force_bootstrap = i == 2;
      options.token_base = 1;  // the wall clock was set back
    });
  }
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Minutes(2)));
  ASSERT_EQ(births_.founded.size(), 2u);
  EXPECT_EQ(births_.founded[1].quarantine, limits::ValidityMax());
  EXPECT_GT(cluster_.Ask(1, Try("k")).token, before);
}

TEST_F(BirthsTest, OneThatIsForcedButFindsItsClusterJoinsIt) {
  const Edit alone = [](NodeOptions& options) { options.is_own_seed = true; };
  StartWithMemory(1, {}, alone);
  StartWithMemory(2, {});
  StartWithMemory(3, {});
  ASSERT_TRUE(cluster_.RunUntil([&] { return AllVote(cluster_, {1, 2, 3}); }));
  cluster_.Kill(1);
  StartWithMemory(1, {},
                  [](NodeOptions& options) { options.force_bootstrap = true; });
  ASSERT_TRUE(AwaitSessions({1}, absl::Seconds(30)));
  EXPECT_EQ(births_.founded.size(), 1u);
  EXPECT_EQ(Clusters().size(), 1u);
}

TEST_F(BirthsTest, OneThatRemembersFindsItsClusterAtItsLastPeers) {
  for (const int i : {1, 2, 3}) StartWithMemory(i, {"n1", "n2", "n3"});
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  cluster_.Run(absl::Seconds(10));
  EXPECT_EQ(cluster_.FindMemory(3)->peers,
            (std::vector<Address>{TestCluster::AddressOf(1),
                                  TestCluster::AddressOf(2),
                                  TestCluster::AddressOf(3)}));
  cluster_.Kill(3);
  StartWithMemory(3, {}, [](NodeOptions& options) { options.seeds.clear(); });
  EXPECT_TRUE(AwaitSessions({3}, absl::Seconds(10)));
  EXPECT_EQ(Clusters().size(), 1u);
}

TEST_F(BirthsTest, TheLastToLeaveEndsTheClusterAndMayFoundAgainAtOnce) {
  const Edit alone = [](NodeOptions& options) { options.is_own_seed = true; };
  StartWithMemory(1, {}, alone);
  ASSERT_TRUE(AwaitSessions({1}, absl::Seconds(10)));
  const FencingToken before = cluster_.Ask(1, Try("k")).token;
  cluster_.Deliver(1, LeaveRequested());
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(1); }));
  EXPECT_TRUE(cluster_.FindMemory(1)->has_left);
  EXPECT_TRUE(cluster_.FindMemory(1)->is_over);
  cluster_.Kill(1);
  // Started again, and told to leave before it has founded another.
  StartWithMemory(1, {}, alone);
  cluster_.Deliver(1, LeaveRequested());
  cluster_.Run(absl::Milliseconds(10));
  EXPECT_TRUE(cluster_.FindMemory(1)->is_over);
  cluster_.Kill(1);
  StartWithMemory(1, {}, [](NodeOptions& options) {
    options.is_own_seed = true;
    options.token_base = 1;  // the wall clock was set back
  });
  ASSERT_TRUE(AwaitSessions({1}, absl::Seconds(4)));
  EXPECT_GT(cluster_.Ask(1, Try("k")).token, before);
}

// All founders leave at the same time. Only the last knows that the cluster has
// ended with it; the others hear of it when all are started again.
TEST_F(BirthsTest, FoundersThatAllLeftFoundAgain) {
  const Names founders = {"n1", "n2", "n3"};
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  const FencingToken before = cluster_.Ask(1, Try("k")).token;
  for (const int i : {1, 2, 3}) cluster_.Deliver(i, LeaveRequested());
  ASSERT_TRUE(cluster_.RunUntil([&] {
    return cluster_.has_left(1) && cluster_.has_left(2) && cluster_.has_left(3);
  }));
  int last = 0;
  for (const int i : {1, 2, 3}) {
    if (cluster_.FindMemory(i)->is_over) ++last;
    cluster_.Kill(i);
  }
  ASSERT_EQ(last, 1);
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(30)));
  ASSERT_EQ(births_.founded.size(), 2u);
  EXPECT_GT(cluster_.Ask(1, Try("k")).token, before);
}

// Whatever another cluster of the name did.
TEST_F(BirthsTest, TheEndOfAnotherClusterEndsNothing) {
  const Names founders = {"n1", "n2", "n3"};
  const auto remembers = [](ClusterId cluster, bool is_over) {
    return [=](NodeOptions& options) {
      options.memory->cluster = cluster;
      options.memory->is_over = is_over;
    };
  };
  StartWithMemory(1, founders, remembers({7, 7}, false));
  StartWithMemory(2, founders, remembers({8, 8}, true));
  StartWithMemory(3, founders);
  cluster_.Run(absl::Minutes(1));
  EXPECT_TRUE(births_.founded.empty());
}

// --- Lost clusters -----------------------------------------------------------

// All processes end at once, as in a power cut.
TEST_F(BirthsTest, FoundersThatAllDiedFoundAnotherByThemselves) {
  const Names founders = {"n1", "n2", "n3"};
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  const FencingToken before = cluster_.Ask(1, Try("k")).token;
  for (const int i : {1, 2, 3}) cluster_.Kill(i);
  for (const int i : {1, 2, 3}) {
    StartWithMemory(i, founders, [](NodeOptions& options) {
      options.token_base = 1;  // the wall clock was set back
    });
  }
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(20)));
  ASSERT_EQ(births_.founded.size(), 2u);
  EXPECT_EQ(births_.founded[1].quarantine, LeaseOptions().session_ttl);
  EXPECT_EQ(Clusters().size(), 1u);
  EXPECT_GT(cluster_.Ask(1, Try("k")).token, before);
}

// A member that is cut off believes in its lock for as long as its own session
// lasts, which may be longer than that of any founder.
TEST_F(BirthsTest, ALockIsFreeInTheNextClusterWhenNobodyBelievesInIt) {
  machines_ = 4;
  const Names founders = {"n1", "n2", "n3"};
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  StartWithMemory(4, {}, [](NodeOptions& options) {
    options.lease.session_ttl = absl::Seconds(30);
  });
  ASSERT_TRUE(AwaitSessions({4}, absl::Seconds(10)));
  ASSERT_EQ(cluster_.Ask(4, Try("k", absl::Hours(1))).outcome, Outcome::kOk);
  cluster_.CutOff(4);
  for (const int i : {1, 2, 3}) cluster_.Kill(i);
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Minutes(1)));
  ASSERT_EQ(births_.founded.size(), 2u);
  EXPECT_EQ(births_.founded[1].quarantine, absl::Seconds(30));
  ASSERT_EQ(cluster_.Ask(1, Try("k")).outcome, Outcome::kOk);
  EXPECT_LE(cluster_.node(4).client().session_belief_end(),
            cluster_.NowAt().fast);
}

// Two machines are new. The third alone knows that there were holders.
TEST_F(BirthsTest, OneFounderThatRemembersALossSufficesForAQuarantine) {
  const Names founders = {"n1", "n2", "n3"};
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  for (const int i : {1, 2, 3}) cluster_.Kill(i);
  for (const int i : {1, 2, 3}) {
    StartWithMemory(i, founders, [i](NodeOptions& options) {
      // B8 needs a founder that had not saved the entry with the features.
      options.memory->votes.configured_at = LogIndex(1);
      if (i != 3) options.memory = Memory();
    });
  }
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Minutes(2)));
  ASSERT_EQ(births_.founded.size(), 2u);
  EXPECT_EQ(births_.founded[1].quarantine, limits::ValidityMax());
}

TEST_F(BirthsTest, TheOnlyVoterThatDiedFoundsAnotherByItself) {
  const Edit alone = [](NodeOptions& options) { options.is_own_seed = true; };
  StartWithMemory(1, {}, alone);
  ASSERT_TRUE(AwaitSessions({1}, absl::Seconds(10)));
  cluster_.Kill(1);
  StartWithMemory(1, {}, alone);
  ASSERT_TRUE(AwaitSessions({1}, absl::Seconds(20)));
  ASSERT_EQ(births_.founded.size(), 2u);
  EXPECT_EQ(births_.founded[1].quarantine, LeaseOptions().session_ttl);
}

// Two of three voters are restarted. The third has the log, but is alone.
TEST_F(BirthsTest, ASurvivorGivesUpWhatOnlyAMinorityStillHas) {
  const Names founders = {"n1", "n2", "n3"};
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  const ClusterId first = cluster_.node(3).identity().cluster;
  cluster_.Kill(1);
  cluster_.Kill(2);
  StartWithMemory(1, founders);
  cluster_.Run(absl::Minutes(2));
  EXPECT_EQ(births_.founded.size(), 1u) << "the second may come back";
  EXPECT_EQ(cluster_.node(3).identity().cluster, first);
  StartWithMemory(2, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Minutes(2)));
  EXPECT_EQ(births_.founded.size(), 2u);
  EXPECT_EQ(Clusters().size(), 1u);
}

// The first leader alone knows that something was committed. The others restart
// before they have heard so, and remember nothing of their votes.
TEST_F(BirthsTest, OneThatKnowsOfACommitDoesNotWaitForThoseWhoDoNot) {
  const Names founders = {"n1", "n2", "n3"};
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  const auto commits = [this](int i) {
    return cluster_.node(i).consensus().commit() > LogIndex();
  };
  ASSERT_TRUE(cluster_.RunUntil(
      [&] { return commits(1) || commits(2) || commits(3); }));
  const int leader = cluster_.Leader();
  for (const int i : {1, 2, 3}) {
    if (i == leader) continue;
    ASSERT_FALSE(commits(i));
    cluster_.Kill(i);
    StartWithMemory(i, founders);
  }
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Minutes(1)));
  EXPECT_EQ(births_.founded.size(), 2u);
  EXPECT_EQ(Clusters().size(), 1u);
}

// It was down while the others went on, twice. It needs their word that they
// vote no more in the cluster that it looks for, and they need it to begin
// again.
TEST_F(BirthsTest, OneThatWasDownKeepsNobodyFromTheNextCluster) {
  const Names founders = {"n1", "n2", "n3"};
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  // So that the others do not vote under the ids with which they founded it.
  for (const int i : {1, 2}) {
    cluster_.Kill(i);
    StartWithMemory(i, founders);
    ASSERT_TRUE(cluster_.RunUntil(
        [&] {
          return AllVote(cluster_, {1, 2, 3});
        },
        absl::Minutes(1)));
  }
  cluster_.Kill(3);
  for (int time = 1; time <= 2; ++time) {
    for (const int i : {1, 2}) cluster_.Kill(i);
    StartWithMemory(1, founders);
    cluster_.Run(absl::Seconds(20));
    cluster_.Deliver(1, RecoveryOrdered());
    StartWithMemory(2, founders);
    ASSERT_TRUE(AwaitSessions({1, 2}, absl::Minutes(2)));
  }
  for (const int i : {1, 2}) cluster_.Kill(i);
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  EXPECT_TRUE(AwaitSessions({1, 2, 3}, absl::Minutes(3)));
  EXPECT_EQ(births_.founded.size(), 4u);
  EXPECT_EQ(Clusters().size(), 1u);
}

// The others have empty disks: only a person could know that it was lost.
TEST_F(BirthsTest, WhatAPersonSaidOfAClusterIsRemembered) {
  machines_ = 5;
  const Names founders = {"n1", "n2", "n3", "n4", "n5"};
  for (int i = 1; i <= 5; ++i) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3, 4, 5}, absl::Seconds(10)));
  for (int i = 1; i <= 5; ++i) cluster_.Kill(i);
  StartWithMemory(1, founders);
  cluster_.Run(absl::Seconds(20));
  cluster_.Deliver(1, RecoveryOrdered());
  for (const int i : {2, 3, 5}) {
    StartWithMemory(i, founders,
                    [](NodeOptions& options) { options.memory = Memory(); });
  }
  ASSERT_TRUE(AwaitSessions({1, 2, 3, 5}, absl::Minutes(2)));
  for (const int i : {1, 2, 3, 5}) cluster_.Kill(i);
  for (int i = 1; i <= 5; ++i) StartWithMemory(i, founders);
  EXPECT_TRUE(AwaitSessions({1, 2, 3, 4, 5}, absl::Minutes(3)));
  EXPECT_EQ(births_.founded.size(), 3u);
}

// It remembers that it left, but no cluster.
TEST_F(BirthsTest, OneThatLeftBeforeItTookPartComesBack) {
  StartWithMemory(1, {}, [](auto& options) { options.is_own_seed = true; });
  ASSERT_TRUE(AwaitSessions({1}, absl::Seconds(10)));
  StartWithMemory(2, {});
  ASSERT_TRUE(cluster_.RunUntil(
      [&] { return !cluster_.node(2).identity().cluster.IsNone(); }));
  ASSERT_FALSE(HasSession(2));
  cluster_.Deliver(2, LeaveRequested());
  cluster_.Run(absl::Seconds(20));
  cluster_.Kill(2);
  StartWithMemory(2, {});
  EXPECT_TRUE(AwaitSessions({2}, absl::Minutes(1)));
}

// Else the others might begin it, lose one more, and wait for it for ever.
TEST_F(BirthsTest, ABirthIsRememberedBeforeItIsAgreedTo) {
  int said = 0;
  int wrong = 0;
  cluster_.filter = [&](int from, const Address&, const std::string& bytes) {
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    ClusterId birth;
    if (auto* m = std::get_if<BirthInvitation>(&envelope->message)) {
      birth = m->cluster;
    } else if (auto* m = std::get_if<BirthAcceptance>(&envelope->message)) {
      birth = m->cluster;
    } else {
      return true;
    }
    ++said;
    const Memory* const memory = cluster_.FindMemory(from);
    const VotingRecord* const votes =
        memory == nullptr ? nullptr : memory->FindVotes(birth);
    if (votes == nullptr || votes->ids != std::vector{envelope->from}) ++wrong;
    return true;
  };
  for (const int i : {1, 2, 3}) StartWithMemory(i, {"n1", "n2", "n3"});
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  EXPECT_GE(said, 4);
  EXPECT_EQ(wrong, 0);
}

class BoundFounderTest : public BirthsTest {
 protected:
  // Founder 2 is asked to leave while only the acceptance of 3 is missing.
  void SetUp() override {
    cluster_.filter = [this](int from, const Address&,
                             const std::string& bytes) {
      const bool accepts =
          std::holds_alternative<BirthAcceptance>(Decode(bytes)->message);
      has_accepted_ |= accepts && from == 2;
      return !accepts || from == 2;
    };
    for (const int i : {1, 2, 3}) StartWithMemory(i, {"n1", "n2", "n3"});
    ASSERT_TRUE(cluster_.RunUntil([this] { return has_accepted_; }));
    cluster_.Deliver(2, LeaveRequested());
  }

  bool has_accepted_ = false;
};

TEST_F(BoundFounderTest, LeavesTheNewClusterWithoutItsVote) {
  const NodeId id = cluster_.node(2).id();
  cluster_.filter = nullptr;
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(2); }));
  const Configuration& voters = cluster_.node(1).consensus().configuration();
  EXPECT_FALSE(voters.voters.empty());
  EXPECT_FALSE(voters.Contains(id));
}

TEST_F(BoundFounderTest, LeavesWhenTheInvitationLapses) {
  cluster_.Run(Birth::Patience() + absl::Milliseconds(100));
  EXPECT_TRUE(cluster_.has_left(2));
}

// It has agreed, and hears nothing of the birth until one of the others has
// ended. Without its vote there is no majority.
TEST_F(BirthsTest, AFounderThatMissedTheBirthTakesPartInIt) {
  const Names founders = {"n1", "n2", "n3"};
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  cluster_.filter = [this](int from, const Address& to, const std::string&) {
    return births_.founded.empty() ||
           (from != 3 && to != TestCluster::AddressOf(3));
  };
  ASSERT_TRUE(AwaitSessions({1, 2}, absl::Seconds(10)));
  cluster_.Run(absl::Seconds(4));
  ASSERT_TRUE(cluster_.node(3).identity().cluster.IsNone());
  cluster_.Kill(2);
  cluster_.Run(absl::Seconds(15));  // nobody takes it for led any more
  cluster_.filter = nullptr;
  ASSERT_TRUE(AwaitSessions({1, 3}, absl::Seconds(30)));
  EXPECT_EQ(births_.founded.size(), 1u);
}

// Too many have ended for its vote to help. It says then that it has ended,
// too.
TEST_F(BirthsTest, AFounderThatMissedALostBirthLetsAllBeginAgain) {
  const Names founders = {"n1", "n2", "n3", "n4"};
  machines_ = 4;
  for (const int i : {1, 2, 3, 4}) StartWithMemory(i, founders);
  cluster_.filter = [this](int from, const Address& to, const std::string&) {
    return births_.founded.empty() ||
           (from != 4 && to != TestCluster::AddressOf(4));
  };
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  cluster_.Run(absl::Seconds(4));
  for (const int i : {2, 3}) cluster_.Kill(i);
  cluster_.Run(absl::Seconds(1));
  cluster_.filter = nullptr;
  for (const int i : {2, 3}) StartWithMemory(i, founders);
  EXPECT_TRUE(AwaitSessions({1, 2, 3, 4}, absl::Minutes(2)));
  EXPECT_EQ(births_.founded.size(), 2u);
  EXPECT_EQ(Clusters().size(), 1u);
}

// It goes to a second cluster, and may come back before it had a session there.
TEST_F(BirthsTest, TheNextClusterHasToBeToldOfTokensAgain) {
  StartWithMemory(1, {}, [](auto& options) { options.is_own_seed = true; });
  ASSERT_TRUE(AwaitSessions({1}, absl::Seconds(10)));
  cluster_.filter = [](int from, const Address&, const std::string& bytes) {
    return from != 2 ||
           !std::holds_alternative<Forward>(Decode(bytes)->message);
  };
  StartWithMemory(2, {}, [](NodeOptions& options) {
    options.memory->tokens_told_to = {9, 9};
  });
  ASSERT_TRUE(cluster_.RunUntil(
      [&] { return !cluster_.node(2).identity().cluster.IsNone(); }));
  cluster_.Run(absl::Seconds(1));
  EXPECT_EQ(cluster_.FindMemory(2)->tokens_told_to, ClusterId());
  cluster_.filter = nullptr;
  ASSERT_TRUE(AwaitSessions({2}, absl::Seconds(30)));
  EXPECT_EQ(cluster_.FindMemory(2)->tokens_told_to,
            cluster_.node(2).identity().cluster);
}

// Voters that are no founders are heard, too.
TEST_F(BirthsTest, VotersThatFoundNothingProveTheLossWithTheOthers) {
  const Edit alone = [](NodeOptions& options) { options.is_own_seed = true; };
  StartWithMemory(1, {}, alone);
  StartWithMemory(2, {});
  StartWithMemory(3, {});
  ASSERT_TRUE(cluster_.RunUntil([&] { return AllVote(cluster_, {1, 2, 3}); }));
  for (const int i : {1, 2, 3}) cluster_.Kill(i);
  StartWithMemory(1, {}, alone);
  cluster_.Run(absl::Minutes(1));
  EXPECT_EQ(births_.founded.size(), 1u);
  // It may have heard of higher tokens than any founder.
  const FencingToken heard(uint64_t{1} << 60);
  StartWithMemory(3, {}, [heard](NodeOptions& options) {
    options.memory->tokens_seen = heard;
  });
  ASSERT_TRUE(AwaitSessions({1, 3}, absl::Seconds(30)));
  EXPECT_EQ(births_.founded.size(), 2u);
  EXPECT_GT(cluster_.Ask(1, Try("k")).token, heard);
}

// It may join those around a leader that was replaced and does not know it yet.
TEST_F(BirthsTest, VotesOfALaterTermAreNotForgotten) {
  const Names founders = {"n1", "n2", "n3"};
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  cluster_.Kill(2);
  VotingRecord later;
  StartWithMemory(2, founders, [&later](NodeOptions& options) {
    later = options.memory->votes;
    later.last_term = Term(later.last_term.value() + 100);
    options.memory->votes = later;
  });
  ASSERT_TRUE(cluster_.RunUntil([&] { return AllVote(cluster_, {1, 2, 3}); }));
  const VotingRecord& votes = cluster_.FindMemory(2)->votes;
  EXPECT_EQ(votes.last_term, later.last_term);
  EXPECT_EQ(votes.voters, later.voters);
  EXPECT_EQ(votes.ids.back(), cluster_.node(2).id());
}

// One of the voters came back as a member, and got no log before its cluster
// lost its majority: nobody else can know that its vote has ended.
class LostWithoutALogTest : public BirthsTest {
 protected:
  // Node 2 comes back to the cluster of all, and never gets its log.
  void RestartWithoutLog() {
    cluster_.Kill(2);
    cluster_.filter = [](int, const Address& to, const std::string& bytes) {
      const absl::StatusOr<Envelope> envelope = Decode(bytes);
      return to != TestCluster::AddressOf(2) ||
             !(std::holds_alternative<Append>(envelope->message) ||
               std::holds_alternative<SnapshotChunk>(envelope->message));
    };
    StartWithMemory(2, founders_);
    ASSERT_TRUE(AwaitSessions({2}, absl::Seconds(30)));
    ASSERT_EQ(cluster_.node(2).consensus().last_index(), LogIndex());
  }

  Names founders_;
};

TEST_F(LostWithoutALogTest, ASurvivorHearsOfIt) {
  founders_ = {"n1", "n2", "n3"};
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders_);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  ASSERT_NO_FATAL_FAILURE(RestartWithoutLog());
  cluster_.Kill(3);
  StartWithMemory(3, founders_);
  EXPECT_TRUE(AwaitSessions({1, 2, 3}, absl::Minutes(2)));
  EXPECT_EQ(births_.founded.size(), 2u);
  EXPECT_EQ(Clusters().size(), 1u);
}

TEST_F(LostWithoutALogTest, OneThatLooksForTheClusterHearsOfIt) {
  const Edit alone = [](NodeOptions& options) { options.is_own_seed = true; };
  StartWithMemory(1, {}, alone);
  for (const int i : {2, 3}) StartWithMemory(i, {});
  ASSERT_TRUE(cluster_.RunUntil([&] { return AllVote(cluster_, {1, 2, 3}); }));
  ASSERT_NO_FATAL_FAILURE(RestartWithoutLog());
  cluster_.Kill(3);  // for good
  cluster_.Kill(1);
  StartWithMemory(1, {}, alone);
  EXPECT_TRUE(AwaitSessions({1, 2}, absl::Minutes(2)));
  EXPECT_EQ(births_.founded.size(), 2u);
  EXPECT_EQ(Clusters().size(), 1u);
}

// Its tokens count with its votes.
TEST_F(LostWithoutALogTest, TokensAreAboveWhatItRemembers) {
  const Edit alone = [](NodeOptions& options) { options.is_own_seed = true; };
  StartWithMemory(1, {}, alone);
  for (const int i : {2, 3}) StartWithMemory(i, {});
  ASSERT_TRUE(cluster_.RunUntil([&] { return AllVote(cluster_, {1, 2, 3}); }));
  cluster_.Kill(2);
  // Its session would tell the others.
  cluster_.filter = [](int from, const Address&, const std::string& bytes) {
    return from != 2 ||
           !std::holds_alternative<Forward>(Decode(bytes)->message);
  };
  const FencingToken heard(uint64_t{1} << 60);
  StartWithMemory(2, {}, [heard](NodeOptions& options) {
    options.memory->tokens_seen = heard;
  });
  ASSERT_TRUE(cluster_.RunUntil(
      [&] { return !cluster_.node(2).identity().cluster.IsNone(); }));
  cluster_.Kill(3);  // for good
  cluster_.Kill(1);
  StartWithMemory(1, {}, alone);
  ASSERT_TRUE(AwaitSessions({1}, absl::Seconds(20)));
  EXPECT_GT(cluster_.Ask(1, Try("k")).token, heard);
}

// It left, and came back when others voted in its place.
TEST_F(BirthsTest, AMemberWithoutAVoteKeepsItsLocksWhileItIsCutOff) {
  const Edit alone = [](NodeOptions& options) { options.is_own_seed = true; };
  StartWithMemory(1, {}, alone);
  StartWithMemory(2, {});
  ASSERT_TRUE(AwaitSessions({1, 2}, absl::Seconds(10)));
  cluster_.Deliver(1, LeaveRequested());
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(1); }));
  cluster_.Kill(1);
  StartWithMemory(1, {}, alone);
  ASSERT_TRUE(AwaitSessions({1}, absl::Seconds(30)));
  cluster_.Run(absl::Seconds(3));
  ASSERT_FALSE(cluster_.node(1).consensus().IsVoter(cluster_.node(1).id()));
  ASSERT_EQ(cluster_.Ask(1, Try("k")).outcome, Outcome::kOk);
  cluster_.CutOff(1);
  cluster_.Run(absl::Milliseconds(5500));
  cluster_.Reconnect(1);
  cluster_.Run(absl::Seconds(1));
  EXPECT_EQ(cluster_.node(1).client().held_count(), 1u);
}

// A process that acknowledged what it forgets could not prove the truth.
TEST_F(BirthsTest, VotesAreRememberedBeforeTheyCount) {
  machines_ = 5;
  size_t acknowledged = 0;
  std::set<std::pair<int, LogIndex>> wrong;
  cluster_.filter = [&](int from, const Address&, const std::string& bytes) {
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    const auto* reply = std::get_if<AppendReply>(&envelope->message);
    const Consensus& consensus = cluster_.node(from).consensus();
    const bool counts = reply != nullptr && reply->accepted &&
                        reply->index == consensus.last_index() &&
                        consensus.commit() > LogIndex() &&
                        consensus.IsVoter(envelope->from);
    if (!counts) return true;
    ++acknowledged;
    const Memory* const memory = cluster_.FindMemory(from);
    const bool is_remembered =
        memory != nullptr && !memory->votes.ids.empty() &&
        memory->votes.ids.back() == envelope->from &&
        memory->votes.last_term == consensus.log().last_term() &&
        memory->votes.configured_at == consensus.log().configuration_index();
    if (!is_remembered) wrong.insert({from, reply->index});
    return true;
  };
  const Edit agent = [](NodeOptions& options) { options.is_agent = true; };
  for (const int i : {1, 2, 3, 4, 5})
    StartWithMemory(i, {"n1", "n2", "n3"}, agent);
  const auto all_vote = [&] { return AllVote(cluster_, {1, 2, 3, 4, 5}); };
  ASSERT_TRUE(cluster_.RunUntil(all_vote));
  for (int round = 0; round < 3; ++round) {
    const int leader = cluster_.Leader();
    cluster_.Kill(leader);
    cluster_.Run(absl::Seconds(1));
    StartWithMemory(leader, {"n1", "n2", "n3"}, agent);
    ASSERT_TRUE(cluster_.RunUntil(all_vote));
  }
  EXPECT_GT(acknowledged, 20u);
  EXPECT_TRUE(wrong.empty()) << wrong.size() << " of " << acknowledged;
}

// Others may have proven with it that the cluster is lost.
TEST_F(BirthsTest, WhoGaveItsVotesUpDoesNotTakeThemUpAgain) {
  const NodeId voter = {7, 7};
  const ClusterId cluster = {8, 8};
  SavedState disk = {.identity = {.node = voter, .cluster = cluster}};
  NodeOptions options;
  options.seed = 1;
  options.address = TestCluster::AddressOf(1);
  options.memory = Memory{.cluster = cluster, .votes = {.ids = {voter}}};
  EXPECT_EQ(Node::Create(options, Now(), disk)->id(), voter);
  options.memory->has_left = true;
  EXPECT_NE(Node::Create(options, Now(), disk)->id(), voter);
  options.memory->has_left = false;
  options.memory->has_given_up = true;
  EXPECT_NE(Node::Create(options, Now(), disk)->id(), voter);
  options.memory = Memory{.given_up_id = voter};
  EXPECT_NE(Node::Create(options, Now(), disk)->id(), voter);
  disk.identity.node = {9, 9};  // as which it joined again
  EXPECT_EQ(Node::Create(options, Now(), disk)->id(), disk.identity.node);
}

// Whether those who run could commit something in `cluster`.
bool CanCommit(BirthWorld& world, ClusterId cluster) {
  std::set<NodeId> running;
  for (int i = 1; i <= world.machines_; ++i) {
    if (!world.cluster_.has(i)) continue;
    const Node& node = world.cluster_.node(i);
    if (node.identity().cluster == cluster) running.insert(node.id());
  }
  for (int i = 1; i <= world.machines_; ++i) {
    if (!world.cluster_.has(i)) continue;
    const Node& node = world.cluster_.node(i);
    if (node.identity().cluster != cluster) continue;
    const Configuration& configuration = node.consensus().configuration();
    if (!configuration.voters.empty() &&
        HasQuorum(configuration,
                  [&](NodeId id) { return running.contains(id); })) {
      return true;
    }
  }
  return false;
}

// Processes are killed and cut off at random, also most of the voters at once;
// voters are replaced by others meanwhile. Another cluster is founded when the
// last can commit nothing any more, and then it is.
TEST_F(BirthsTest, AnotherClusterIsFoundedIfAndOnlyIfTheLastIsLost) {
  const Names founders = {"n1", "n2", "n3"};
  size_t births = 0;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    BirthWorld fresh;
    fresh.machines_ = 5;
    fresh.cluster_ = TestCluster(seed);
    Random random(seed, "losses");
    const Edit hasty = [](NodeOptions& options) {
      options.consensus.replace_voter_after = absl::Milliseconds(500);
      options.consensus.promote_after = absl::Milliseconds(100);
      options.lease.session_ttl = absl::Seconds(1);
    };
    for (int i = 1; i <= 5; ++i) fresh.StartWithMemory(i, founders, hasty);
    ASSERT_TRUE(fresh.AwaitSessions({1, 2, 3, 4, 5}, absl::Seconds(20)));
    std::set<ClusterId> born;
    const auto observe = [&] {
      for (const ClusterId cluster : fresh.Clusters()) {
        if (born.contains(cluster)) continue;
        if (!CanCommit(fresh, cluster)) continue;
        for (const ClusterId earlier : born) {
          EXPECT_FALSE(CanCommit(fresh, earlier)) << "seed " << seed;
        }
        born.insert(cluster);
      }
      return testing::Test::HasFailure();
    };
    for (int round = 0; round < 10; ++round) {
      fresh.cluster_.RunUntil(
          observe, random.Between(absl::Milliseconds(1), absl::Seconds(3)));
      const uint64_t victims = random.Chance(1, 3) ? 3 : 1;
      for (uint64_t n = 0; n < victims; ++n) {
        const int i = 1 + static_cast<int>(random.Below(5));
        if (random.Chance(1, 3)) {
          fresh.cluster_.CutOff(i);
        } else if (random.Chance(1, 2)) {
          fresh.cluster_.Reconnect(i);
        } else if (fresh.cluster_.has(i)) {
          fresh.cluster_.Kill(i);
        } else {
          fresh.StartWithMemory(i, founders, hasty);
        }
      }
    }
    for (int i = 1; i <= 5; ++i) {
      fresh.cluster_.Reconnect(i);
      if (!fresh.cluster_.has(i)) fresh.StartWithMemory(i, founders, hasty);
    }
    fresh.cluster_.RunUntil(observe, absl::Seconds(60));
    ASSERT_FALSE(HasFailure()) << "seed " << seed;
    ASSERT_TRUE(fresh.AwaitSessions({1, 2, 3, 4, 5}, absl::Minutes(2))) << seed;
    ASSERT_EQ(fresh.Clusters().size(), 1u) << seed;
    births += born.size();
  }
  EXPECT_GT(births, 15u) << "too few clusters were lost";
}

// --- Recovery by order -------------------------------------------------------

TEST_F(BirthsTest, ASurvivorFoundsAnotherClusterIfItIsToldTo) {
  machines_ = 4;
  const Names founders = {"n1", "n2", "n3"};
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  StartWithMemory(4, {});
  ASSERT_TRUE(AwaitSessions({1, 2, 3, 4}, absl::Seconds(10)));
  const Answer held = cluster_.Ask(3, Try("k"));
  const ClusterId first = cluster_.node(3).identity().cluster;
  EXPECT_EQ(cluster_.node(3).FindRecovery(), Recovery::kHasLeader);
  cluster_.Deliver(3, RecoveryOrdered());
  EXPECT_EQ(cluster_.node(3).identity().cluster, first);

  cluster_.Kill(1);
  cluster_.Kill(2);
  ASSERT_TRUE(cluster_.RunUntil(
      [&] { return cluster_.node(3).FindRecovery() == Recovery::kPossible; }));
  cluster_.Run(absl::Minutes(2));
  EXPECT_EQ(cluster_.node(3).identity().cluster, first) << "not by itself";
  cluster_.Deliver(3, RecoveryOrdered());
  ASSERT_TRUE(AwaitSessions({3, 4}, absl::Minutes(2)));
  ASSERT_EQ(births_.founded.size(), 2u);
  EXPECT_EQ(births_.founded[1].quarantine, limits::ValidityMax());
  EXPECT_GT(cluster_.Ask(4, Try("k")).token, held.token);

  // They were not gone after all.
  for (const int i : {1, 2}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3, 4}, absl::Minutes(2)));
  EXPECT_EQ(Clusters().size(), 1u);
  EXPECT_EQ(births_.founded.size(), 2u);
}

// Its process has ended, too; what it remembers says that there was a cluster.
// Two of three machines were lost, and one of them was replaced by an empty
// one: nobody can prove that the last one does not run somewhere.
class LostMajorityTest : public BirthsTest {
 protected:
  // `left` goes on, and `replaced` starts without what it knew.
  void LoseTwo(OnMajorityLoss on_majority_loss, int left = 1,
               int replaced = 2) {
    const Edit edit = [on_majority_loss](NodeOptions& options) {
      options.on_majority_loss = on_majority_loss;
      options.recovery_delay = absl::Seconds(5);
    };
    for (const int i : {1, 2, 3}) StartWithMemory(i, founders_, edit);
    ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
    for (const int i : {1, 2, 3}) {
      if (i != left) cluster_.Kill(i);
    }
    cluster_.Run(absl::Minutes(2));
    EXPECT_EQ(births_.founded.size(), 1u) << "one of three founders";
    EXPECT_EQ(Clusters().size(), 1u);
    Start(replaced, founders_, [&edit](NodeOptions& options) {
      options.memory = Memory();
      edit(options);
    });
  }

  const Names founders_ = {"n1", "n2", "n3"};
};

TEST_F(LostMajorityTest, MostFoundersReplaceTheClusterIfTheyMay) {
  ASSERT_NO_FATAL_FAILURE(LoseTwo(OnMajorityLoss::kRecover));
  ASSERT_TRUE(AwaitSessions({1, 2}, absl::Minutes(2)));
  EXPECT_EQ(births_.founded.size(), 2u);
  EXPECT_EQ(Clusters().size(), 1u);
  EXPECT_GT(births_.founded.back().quarantine, absl::ZeroDuration());
}

// The new one would have to invite the other, and remembers no cluster.
TEST_F(LostMajorityTest, WhicheverOfThemIsNew) {
  ASSERT_NO_FATAL_FAILURE(
      LoseTwo(OnMajorityLoss::kRecover, /*left=*/2, /*replaced=*/1));
  ASSERT_TRUE(AwaitSessions({1, 2}, absl::Minutes(2)));
  EXPECT_EQ(births_.founded.size(), 2u);
  EXPECT_GT(births_.founded.back().quarantine, absl::ZeroDuration());
}

// What a founder has said counts for some seconds only.
TEST_F(BirthsTest, FoundersThatMayRecoverHearEachOtherInALargeCluster) {
  machines_ = 5;
  const Names founders = {"n1", "n2", "n3", "n4", "n5"};
  for (const int i : {1, 2, 3, 4, 5}) {
    StartWithMemory(i, founders, [](NodeOptions& options) {
      options.on_majority_loss = OnMajorityLoss::kRecover;
    });
  }
  ASSERT_TRUE(AwaitSessions({1, 2, 3, 4, 5}, absl::Seconds(10)));
  for (int i = 6; i <= 50; ++i) cluster_.Start(i, {1});
  cluster_.Run(absl::Seconds(10));
  for (const int i : {3, 4, 5}) cluster_.Kill(i);
  cluster_.Run(absl::Seconds(5));
  std::map<Address, int> asked;
  cluster_.filter = [&asked](int from, const Address& to,
                             const std::string& bytes) {
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    const auto* list = std::get_if<PushPull>(&envelope->message);
    const bool asks = from == 1 && list != nullptr && !list->is_reply &&
                      !list->sought.IsNone();
    if (asks) ++asked[to];
    return true;
  };
  cluster_.Run(absl::Seconds(12));
  EXPECT_GE(asked[TestCluster::AddressOf(2)], 5);
  EXPECT_GT(asked.size(), 40u) << "former voters may be anybody";
}

TEST_F(LostMajorityTest, OtherwiseTheyWaitForAPerson) {
  ASSERT_NO_FATAL_FAILURE(LoseTwo(OnMajorityLoss::kWait));
  cluster_.Run(absl::Minutes(5));
  EXPECT_EQ(births_.founded.size(), 1u);
  cluster_.Deliver(1, RecoveryOrdered());
  EXPECT_TRUE(AwaitSessions({1, 2}, absl::Minutes(2)));
}

TEST_F(BirthsTest, OneThatLooksForItsClusterFoundsAnotherIfItIsToldTo) {
  const Names founders = {"n1", "n2", "n3"};
  StartWithMemory(1, founders);
  EXPECT_EQ(cluster_.node(1).FindRecovery(), Recovery::kNothingLost);
  for (const int i : {2, 3}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  for (const int i : {1, 2, 3}) cluster_.Kill(i);
  StartWithMemory(2, founders);
  cluster_.Run(absl::Minutes(1));
  EXPECT_EQ(births_.founded.size(), 1u);
  cluster_.Deliver(2, RecoveryOrdered());
  ASSERT_TRUE(AwaitSessions({2}, absl::Minutes(2)));
  EXPECT_EQ(births_.founded.size(), 2u);
  EXPECT_EQ(births_.founded[1].quarantine, limits::ValidityMax());
}

// It was down while the tokens rose as far as with a million grants.
// A script may repeat it until there is a leader.
TEST_F(BirthsTest, AnOrderThatIsRepeatedDoesNotBeginAgain) {
  const Names founders = {"n1", "n2", "n3"};
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  for (const int i : {1, 2, 3}) cluster_.Kill(i);
  StartWithMemory(1, founders);
  cluster_.Run(absl::Seconds(20));
  for (int i = 0; i < 10 && births_.founded.size() == 1; ++i) {
    cluster_.Deliver(1, RecoveryOrdered());
    cluster_.Run(absl::Seconds(1));
  }
  EXPECT_EQ(births_.founded.size(), 2u);
}

// Their addresses were given to processes of other clusters, or of none.
TEST_F(BirthsTest, WhoListensWhereVotersDidSaysNothingOfTheirLogs) {
  const Names founders = {"n1", "n2", "n3"};
  for (const int i : {1, 2, 3}) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  const ClusterId cluster = cluster_.node(1).identity().cluster;
  for (const int i : {1, 2, 3}) cluster_.Kill(i);
  StartWithLog(1, founders);
  for (const int i : {2, 3}) {
    Start(i, {}, [](NodeOptions& options) { options.name = "other"; });
  }
  cluster_.Run(absl::Minutes(2));
  EXPECT_EQ(cluster_.node(1).identity().cluster, cluster);
}

TEST_F(BirthsTest, OneThatIsToldToFoundsAboveTokensThatItNeverHeardOf) {
  machines_ = 5;
  const Names founders = {"n1", "n2", "n3", "n4", "n5"};
  for (int i = 1; i <= 5; ++i) StartWithMemory(i, founders);
  ASSERT_TRUE(AwaitSessions({1, 2, 3, 4, 5}, absl::Seconds(10)));
  cluster_.Kill(5);
  cluster_.Kill(2);
  StartWithMemory(2, founders, [](NodeOptions& options) {
    Memory& memory = *options.memory;
    memory.tokens_seen =
        FencingToken(memory.tokens_seen.number() + (TokenCounter::kStep << 20));
    memory.tokens_told_to = ClusterId();
  });
  ASSERT_TRUE(AwaitSessions({1, 2}, absl::Minutes(2)));
  const FencingToken last = cluster_.Ask(1, Try("k")).token;
  for (int i = 1; i <= 4; ++i) cluster_.Kill(i);
  StartWithMemory(5, founders, [last](NodeOptions& options) {
    options.token_base = last.number();  // tokens do not outrun the clock
  });
  cluster_.Run(absl::Seconds(10));
  cluster_.Deliver(5, RecoveryOrdered());
  ASSERT_TRUE(AwaitSessions({5}, absl::Minutes(2)));
  EXPECT_GT(cluster_.Ask(5, Try("k")).token, last);
}

// The other survivors take their cluster to have a leader for some time more.
TEST_F(BirthsTest, OneThatIsToldToDoesNotJoinTheLostClusterAgain) {
  machines_ = 5;
  const Names founders = {"n1", "n2", "n3", "n4", "n5"};
  const Edit far_sighted = [](NodeOptions& options) {
    options.lease.session_ttl = absl::Minutes(1);
  };
  for (int i = 1; i <= 5; ++i) StartWithMemory(i, founders, far_sighted);
  ASSERT_TRUE(AwaitSessions({1, 2, 3, 4, 5}, absl::Seconds(10)));
  for (const int i : {1, 2, 3}) cluster_.Kill(i);
  ASSERT_TRUE(cluster_.RunUntil(
      [&] { return cluster_.node(4).FindRecovery() == Recovery::kPossible; }));
  cluster_.Deliver(4, RecoveryOrdered());
  EXPECT_TRUE(cluster_.RunUntil([&] { return births_.founded.size() == 2; },
                                absl::Seconds(5)));
  EXPECT_TRUE(AwaitSessions({4, 5}, absl::Minutes(2)));
}

// Survivors that are told one after the other, or at the same time.
TEST_F(BirthsTest, SurvivorsThatAreAllToldEndInOneCluster) {
  for (const absl::Duration apart :
       {absl::ZeroDuration(), absl::Seconds(1), absl::Seconds(30)}) {
    BirthWorld fresh;
    fresh.machines_ = 5;
    const Names founders = {"n1", "n2", "n3", "n4", "n5"};
    for (int i = 1; i <= 5; ++i) fresh.StartWithMemory(i, founders);
    ASSERT_TRUE(fresh.AwaitSessions({1, 2, 3, 4, 5}, absl::Seconds(10)));
    for (const int i : {1, 2, 3}) fresh.cluster_.Kill(i);
    fresh.cluster_.Run(absl::Seconds(10));
    fresh.cluster_.Deliver(4, RecoveryOrdered());
    fresh.cluster_.Run(apart);
    fresh.cluster_.Deliver(5, RecoveryOrdered());
    fresh.cluster_.Run(absl::Minutes(2));
    EXPECT_TRUE(fresh.AwaitSessions({4, 5}, absl::Minutes(1))) << apart;
    EXPECT_EQ(fresh.Clusters().size(), 1u) << apart;
    EXPECT_EQ(fresh.births_.founded.size(), 2u) << apart;
  }
}

TEST_F(BirthsTest, OneThatLeftWhileOthersStayedFoundsNothing) {
  const Edit alone = [](NodeOptions& options) { options.is_own_seed = true; };
  StartWithMemory(1, {}, alone);
  StartWithMemory(2, {});
  ASSERT_TRUE(AwaitSessions({1, 2}, absl::Seconds(10)));
  const ClusterId cluster = cluster_.node(1).identity().cluster;
  cluster_.Deliver(1, LeaveRequested());
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(1); }));
  EXPECT_TRUE(cluster_.FindMemory(1)->has_left);
  EXPECT_EQ(cluster_.FindMemory(1)->cluster, cluster);
  cluster_.Kill(1);
  cluster_.CutOff(2);
  StartWithMemory(1, {}, alone);
  cluster_.Run(absl::Minutes(1));
  EXPECT_EQ(births_.founded.size(), 1u);
  cluster_.Reconnect(2);
  ASSERT_TRUE(AwaitSessions({1}, absl::Seconds(30)));
  EXPECT_EQ(cluster_.node(1).identity().cluster, cluster);
  EXPECT_FALSE(cluster_.FindMemory(1)->has_left) << "its log counts again";
}

TEST_F(BirthsTest, TokensAreAboveWhatAnyFounderRemembers) {
  const Names founders = {"n1", "n2", "n3"};
  const FencingToken remembered(uint64_t{1} << 60);
  StartWithMemory(1, founders);
  StartWithMemory(2, founders);
  StartWithMemory(3, founders, [&](NodeOptions& options) {
    options.memory->tokens_seen = remembered;
  });
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  EXPECT_GT(cluster_.Ask(1, Try("k")).token, remembered);
}

// Two of three have died. The third tells the cluster that it joins of the
// tokens that it has seen.
// If all memories are lost, the next cluster's tokens begin at the wall clock:
// resources that have seen later ones would refuse every holder.
TEST_F(BirthsTest, TokensDoNotRunAheadWithEachRestart) {
  for (const int i : {1, 2, 3}) StartWithMemory(i, {"n1", "n2", "n3"});
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  const FencingToken first = cluster_.Ask(1, Try("a")).token;
  const FencingToken remembered = cluster_.FindMemory(1)->tokens_seen;
  for (const int i : {1, 2, 3, 1, 2, 3}) {
    cluster_.Kill(i);
    StartWithMemory(i, {"n1", "n2", "n3"});
    ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(30)));
    ASSERT_TRUE(cluster_.RunUntil([&] {
      return AllVote(cluster_, {1, 2, 3});
    }));
  }
  EXPECT_EQ(births_.founded.size(), 1u);
  const FencingToken last = cluster_.Ask(1, Try("b")).token;
  EXPECT_GT(last, first);
  EXPECT_LT(last.number() - first.number(), uint64_t{1} << 20);
  EXPECT_EQ(cluster_.FindMemory(1)->tokens_seen, remembered);
}

// Its requests arrive, but nobody connects to it: a wrong address, or a
// firewall. So it hears nothing of the cluster that it joins, gives it up, and
// joins again.
TEST_F(BirthsTest, TokensDoNotRunAheadOfTheClocksForOneThatNobodyReaches) {
  machines_ = 4;
  for (const int i : {1, 2, 3}) StartWithMemory(i, {"n1", "n2", "n3"});
  ASSERT_TRUE(AwaitSessions({1, 2, 3}, absl::Seconds(10)));
  const FencingToken first = cluster_.Ask(1, Try("a")).token;
  cluster_.filter = [](int, const Address& to, const std::string& bytes) {
    // Lists come as answers, on its own streams.
    return to != TestCluster::AddressOf(4) ||
           std::holds_alternative<PushPull>(Decode(bytes)->message);
  };
  StartWithMemory(4, {"n1", "n2", "n3"});
  std::set<NodeId> ids;
  for (int minute = 0; minute < 30; ++minute) {
    cluster_.Run(absl::Minutes(1));
    ids.insert(cluster_.node(4).id());
  }
  ASSERT_GT(ids.size(), 10u) << "it gave up";
  const FencingToken last = cluster_.Ask(1, Try("b")).token;
  EXPECT_LT(absl::Nanoseconds(last.number() - first.number()), absl::Hours(6));
}

TEST_F(BirthsTest, TokensRiseWhenAClusterIsGivenUpForAnother) {
  for (const int i : {1, 2, 3}) cluster_.Start(i, {1});
  ASSERT_TRUE(cluster_.RunUntil([&] { return AllVote(cluster_, {1, 2, 3}); }));
  FencingToken last;
  for (int i = 0; i < 5; ++i) {
    last = cluster_.Ask(3, Try(absl::StrCat("k", i))).token;
  }
  cluster_.Kill(1);
  cluster_.Kill(2);
  cluster_.Start(4, {4});
  ASSERT_TRUE(AwaitSessions({4}, absl::Seconds(10)));
  ASSERT_LT(cluster_.Ask(4, Try("k")).token, last);
  const ClusterId next = cluster_.node(4).identity().cluster;
  cluster_.Deliver(3, SeedsResolved{.seeds = {TestCluster::AddressOf(4)}});
  ASSERT_TRUE(cluster_.RunUntil([&] {
    return cluster_.node(3).identity().cluster == next && HasSession(3);
  }));
  EXPECT_GT(cluster_.Ask(3, Try("l")).token, last);
}

// What is remembered is ahead of every token, whenever the process dies.
TEST_F(BirthsTest, NoTokenIsAboveWhatIsRemembered) {
  StartWithMemory(1, {}, [](NodeOptions& options) {
    options.is_own_seed = true;
    options.token_base = uint64_t{1} << 50;
  });
  ASSERT_TRUE(AwaitSessions({1}, absl::Seconds(10)));
  for (int i = 0; i < 20; ++i) {
    const Answer answer = cluster_.Ask(1, Try(absl::StrCat("k", i)));
    EXPECT_LE(answer.token, cluster_.FindMemory(1)->tokens_seen);
  }
}

}  // namespace
}  // namespace cachalot
