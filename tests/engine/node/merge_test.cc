// What becomes of two clusters of one name that have met, and both have a
// leader (engine/birth/README.md, B10 to B12).

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/random.h"
#include "engine/consensus/consensus.h"
#include "engine/locks/lock_table.h"
#include "engine/node/node.h"
#include "engine/types/address.h"
#include "engine/types/cluster_time.h"
#include "engine/types/command.h"
#include "engine/types/event.h"
#include "engine/types/ids.h"
#include "engine/types/limits.h"
#include "engine/types/memory.h"
#include "engine/types/observer.h"
#include "engine/types/options.h"
#include "engine/types/request.h"
#include "engine/wire/codec.h"
#include "engine/wire/message.h"
#include "gtest/gtest.h"
#include "tests/engine/testing/test_cluster.h"

namespace cachalot {
namespace {

using Reason = ClusterDissolved::Reason;

// Remembers what one node tells of clusters.
class Watch : public Observer {
 public:
  bool WantsNotes() const override { return false; }
  void Note(absl::string_view) override {}
  void Observe(const Observation& what) override {
    if (const auto* it = std::get_if<ClusterDissolved>(&what)) {
      dissolved.push_back(*it);
    } else if (const auto* it = std::get_if<SplitFound>(&what)) {
      found.push_back(*it);
    } else if (const auto* it = std::get_if<SplitOver>(&what)) {
      over.push_back(*it);
    }
  }

  std::vector<ClusterDissolved> dissolved;
  std::vector<SplitFound> found;
  std::vector<SplitOver> over;
};

// Several clusters on one network, which do not know each other at first.
class Clusters {
 public:
  using Edit = std::function<void(NodeOptions&)>;

  explicit Clusters(uint64_t seed = 1) : cluster_(seed) {}

  void Start(int node, int founder, const Edit& edit = {}) {
    cluster_.Start(node, {founder}, [&](NodeOptions& options) {
      options.observer = &watches_[node];
      if (edit) edit(options);
    });
  }
  // Starts a cluster of these nodes, founded by the first.
  void Found(const std::vector<int>& nodes, const Edit& edit = {}) {
    for (const int node : nodes) Start(node, nodes.front(), edit);
    ASSERT_TRUE(cluster_.RunUntil([&] { return AllVote(cluster_, nodes); },
                                  absl::Minutes(1)));
  }
  // From now on `node` looks for `other`.
  void Introduce(int node, int other) {
    cluster_.Deliver(node,
                     SeedsResolved{.seeds = {TestCluster::AddressOf(other)}});
  }

  ClusterId ClusterOf(int node) {
    return cluster_.node(node).identity().cluster;
  }
  // Whether all that run are in one cluster, and can take locks.
  bool AreOne() {
    std::set<ClusterId> clusters;
    for (const auto& [node, watch] : watches_) {
      if (!cluster_.has(node)) continue;
      if (!cluster_.node(node).client().has_session()) return false;
      clusters.insert(ClusterOf(node));
    }
    return clusters.size() == 1;
  }
  // Where each node stands.
  std::string Describe() {
    std::string text;
    for (const auto& [number, watch] : watches_) {
      if (!cluster_.has(number)) continue;
      const Node& node = cluster_.node(number);
      absl::StrAppend(&text, "\nn", number, " ", node.id().ToShortString(),
                      " in ", node.identity().cluster.ToShortString(),
                      ", leader ", node.leader().ToShortString(), ", voters");
      for (const Voter& voter : node.consensus().configuration().voters) {
        absl::StrAppend(&text, " ", voter.id.ToShortString(), "@",
                        voter.address.ip[15]);
      }
    }
    return text;
  }
  // The clusters that ended by their own logs, as the nodes tell.
  std::set<ClusterId> Ended() {
    std::set<ClusterId> ended;
    for (const auto& [node, watch] : watches_) {
      for (const ClusterDissolved& what : watch.dissolved) {
        if (what.reason == Reason::kAgreed) ended.insert(what.cluster);
      }
    }
    return ended;
  }

  TestCluster cluster_;
  std::map<int, Watch> watches_;
};

class MergeTest : public testing::Test, public Clusters {};

// --- Which one ends ----------------------------------------------------------

// Its founder's clock was behind, or it was simply the first. In life: a seed
// that restarts without memory, and finds the others a minute later.
TEST_F(MergeTest, AMajorityOfFiveDoesNotGiveWayToAnOlderClusterOfOne) {
  Found({6});
  Found({1, 2, 3, 4, 5});
  const ClusterId five = ClusterOf(1);
  ASSERT_LT(cluster_.node(6).identity().token_base,
            cluster_.node(1).identity().token_base);
  const FencingToken held = cluster_.Ask(2, Try("k", absl::Hours(1))).token;
  Introduce(6, 1);
  ASSERT_TRUE(cluster_.RunUntil([&] { return AreOne(); }));
  EXPECT_EQ(ClusterOf(6), five);
  for (const int i : {1, 2, 3, 4, 5}) {
    EXPECT_TRUE(watches_[i].dissolved.empty()) << i;
  }
  EXPECT_TRUE(cluster_.notices().empty());
  EXPECT_EQ(cluster_.Ask(6, Try("k")).token, held);
}

TEST_F(MergeTest, TheSmallerGoesOverAsAWholeAndItsHoldersAreToldOnce) {
  Found({1, 2, 3});
  Found({4, 5, 6, 7, 8});
  const ClusterId three = ClusterOf(1);
  const ClusterId five = ClusterOf(4);
  // Otherwise it would be a newcomer, which yields whatever its size.
  ASSERT_EQ(cluster_.Ask(4, Try("used", absl::Hours(1))).outcome, Outcome::kOk);
  std::vector<FencingToken> tokens;
  for (const int i : {1, 2, 3}) {
    tokens.push_back(
        cluster_.Ask(i, Try(absl::StrCat("k", i), absl::Hours(1))).token);
  }
  const FencingToken before = *std::max_element(tokens.begin(), tokens.end());
  Introduce(2, 5);
  const auto gone = [&](int i) { return ClusterOf(i) != three; };
  ASSERT_TRUE(cluster_.RunUntil([&] { return gone(1) || gone(2) || gone(3); }));
  const absl::Duration first = cluster_.now();
  ASSERT_TRUE(cluster_.RunUntil([&] { return gone(1) && gone(2) && gone(3); }));
  EXPECT_LT(cluster_.now() - first, absl::Milliseconds(100));
  ASSERT_TRUE(cluster_.RunUntil([&] { return AreOne(); }, absl::Seconds(5)));
  EXPECT_EQ(ClusterOf(1), five);
  std::map<int, int> losses;
  for (const auto& [node, notice] : cluster_.notices()) {
    if (notice.belief != Belief::kLost) continue;
    EXPECT_EQ(notice.reason, LossReason::kDissolved);
    ++losses[node];
  }
  EXPECT_EQ(losses, (std::map<int, int>{{1, 1}, {2, 1}, {3, 1}}));
  for (const int i : {1, 2, 3}) {
    ASSERT_EQ(watches_[i].dissolved.size(), 1u);
    EXPECT_EQ(watches_[i].dissolved[0].reason, Reason::kAgreed);
    EXPECT_EQ(watches_[i].dissolved[0].other, five);
  }
  EXPECT_GT(cluster_.Ask(4, Try("k1")).token, before);
}

// No command has an effect any more, so nothing answers that its session is
// closed.
TEST_F(MergeTest, WhoLeavesAClusterThatHasEndedDoesNotWaitForIt) {
  Found({1, 2, 3});
  Found({4, 5, 6, 7, 8});
  const ClusterId three = ClusterOf(1);
  int leader = 0;
  for (const int i : {1, 2, 3}) {
    if (cluster_.node(i).consensus().leads()) leader = i;
  }
  ASSERT_NE(leader, 0);
  Introduce(2, 5);
  ASSERT_TRUE(cluster_.RunUntil([&] {
    return ClusterOf(1) != three || ClusterOf(2) != three ||
           ClusterOf(3) != three;
  }));
  ASSERT_EQ(ClusterOf(leader), three) << "it has to tell the others first";
  cluster_.Deliver(leader, LeaveRequested());
  EXPECT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(leader); },
                                absl::Seconds(1)));
}

// The founder of a cluster of one would found another before it is answered.
TEST_F(MergeTest, WhoGoesOverWaitsForTheAnswerHoweverLongItTakes) {
  Found({1, 2, 3});
  Found({4}, [](NodeOptions& options) {
    options.birth_delay = absl::Milliseconds(1);
  });
  Introduce(4, 1);
  ASSERT_TRUE(cluster_.RunUntil([&] { return AreOne(); }));
  EXPECT_EQ(Ended().size(), 1u);
}

// The host raises its tokens before the guest ends: nobody need come over.
TEST_F(MergeTest, TokensOfTheHostAreAboveTheGuestsBeforeItsNodesJoin) {
  Found({4, 5, 6});
  Found({1},
        [](NodeOptions& options) { options.token_base = uint64_t{1} << 50; });
  const FencingToken high = cluster_.Ask(1, Try("k")).token;
  Introduce(1, 4);
  const ClusterId guest = ClusterOf(1);
  ASSERT_TRUE(cluster_.RunUntil([&] { return ClusterOf(1) != guest; }));
  cluster_.CutOff(1);
  EXPECT_GT(cluster_.Ask(4, Try("k")).token, high);
}

TEST_F(MergeTest, OfTwoOfOneSizeExactlyOneEnds) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Clusters world(seed);
    world.Found({1, 2, 3});
    world.Found({4, 5, 6});
    const ClusterId older = world.ClusterOf(1);
    world.Introduce(1, 4);
    world.Introduce(5, 2);
    ASSERT_TRUE(world.cluster_.RunUntil([&] { return world.AreOne(); }))
        << seed;
    EXPECT_EQ(world.ClusterOf(1), older) << seed;
    EXPECT_EQ(world.Ended().size(), 1u) << seed;
  }
}

TEST_F(MergeTest, OfThreeThatMeetAtOnceOneIsLeft) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Clusters world(seed);
    world.Found({1, 2, 3});
    world.Found({4, 5, 6});
    world.Found({7, 8, 9});
    world.Introduce(1, 4);
    world.Introduce(4, 7);
    world.Introduce(7, 1);
    ASSERT_TRUE(world.cluster_.RunUntil([&] { return world.AreOne(); },
                                        absl::Minutes(2)))
        << seed;
    EXPECT_EQ(world.Ended().size(), 2u) << seed;
    EXPECT_FALSE(world.Ended().contains(world.ClusterOf(1))) << seed;
  }
}

// --- What goes wrong on the way ----------------------------------------------

// The sender or the receiver of one message of the exchange dies when it is
// sent, for each message in turn.
TEST_F(MergeTest, WhoeverDiesAtWhicheverMessageOneClusterIsLeft) {
  bool is_over = false;
  for (int fatal = 1; !is_over; ++fatal) {
    for (const bool kills_sender : {true, false}) {
      Clusters world(/*seed=*/static_cast<uint64_t>(fatal));
      world.Found({1, 2, 3});
      world.Found({4, 5, 6});
      int sent = 0;
      int victim = 0;
      world.cluster_.filter = [&](int from, const Address& to,
                                  const std::string& bytes) {
        const absl::StatusOr<Envelope> envelope = Decode(bytes);
        const size_t kind = envelope->message.index();
        const bool is_of_merge = kind >= Message(ClusterMet()).index() &&
                                 kind <= Message(ClusterEnded()).index();
        if (is_of_merge && ++sent == fatal) {
          victim = kills_sender ? from : to.ip[15];
        }
        return true;
      };
      for (const int i : {1, 2, 3}) {
        world.Introduce(i, i + 3);
        world.Introduce(i + 3, i);
      }
      ASSERT_TRUE(world.cluster_.RunUntil(
          [&] {
            if (victim != 0 && world.cluster_.has(victim)) {
              world.cluster_.Kill(victim);
            }
            return world.AreOne();
          },
          absl::Minutes(2)))
          << "message " << fatal;
      is_over = victim == 0;
      const std::set<ClusterId> ended = world.Ended();
      for (const int i : {1, 2, 3, 4, 5, 6}) {
        if (!world.cluster_.has(i)) continue;
        EXPECT_FALSE(ended.contains(world.ClusterOf(i))) << fatal;
      }
    }
  }
}

// It has a session but no log, and hears of the end from the leader.
TEST_F(MergeTest, AMemberWithoutTheLogGoesOverWithTheOthers) {
  Found({4, 5, 6, 7, 8});
  Found({1, 2, 3});
  cluster_.filter = [](int, const Address& to, const std::string& bytes) {
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    return to != TestCluster::AddressOf(9) ||
           !std::holds_alternative<Append>(envelope->message);
  };
  Start(9, 1);
  ASSERT_TRUE(cluster_.RunUntil(
      [&] { return cluster_.node(9).client().has_session(); }));
  const ClusterId three = ClusterOf(9);
  ASSERT_EQ(three, ClusterOf(1));
  ASSERT_TRUE(cluster_.node(9).consensus().leader().IsNone());
  Introduce(1, 4);
  ASSERT_TRUE(cluster_.RunUntil([&] { return ClusterOf(1) != three; }));
  EXPECT_TRUE(cluster_.RunUntil([&] { return ClusterOf(9) != three; },
                                absl::Milliseconds(500)));
  ASSERT_EQ(watches_[9].dissolved.size(), 1u);
  EXPECT_EQ(watches_[9].dissolved[0].reason, Reason::kAgreed);
}

// The only members that can reach each other follow, and do not lead.
TEST_F(MergeTest, MembersCarryWhatLeadersSay) {
  Found({1, 2, 3});
  Found({4, 5, 6, 7, 8});
  const auto follower = [&](std::vector<int> nodes) {
    return *std::find_if(nodes.begin(), nodes.end(), [&](int i) {
      return !cluster_.node(i).consensus().leads();
    });
  };
  const int ours = follower({1, 2, 3});
  const int theirs = follower({4, 5, 6, 7, 8});
  cluster_.filter = [&](int from, const Address& to, const std::string&) {
    const int peer = to.ip[15];
    const bool is_across = (from <= 3) != (peer <= 3);
    const bool is_open =
        (from == ours || from == theirs) && (peer == ours || peer == theirs);
    return !is_across || is_open;
  };
  const ClusterId three = ClusterOf(1);
  Introduce(ours, theirs);
  EXPECT_TRUE(cluster_.RunUntil([&] {
    return ClusterOf(1) != three && ClusterOf(2) != three &&
           ClusterOf(3) != three;
  }));
}

TEST_F(MergeTest, AProcessWithAMemoryRemembersTheSuccessorAndFoundsNothing) {
  Found({4, 5, 6});
  Found({1}, [](NodeOptions& options) {
    options.bootstrap = false;
    options.is_own_seed = true;
    options.memory = Memory();
  });
  const ClusterId one = ClusterOf(1);
  const ClusterId three = ClusterOf(4);
  Introduce(1, 4);
  ASSERT_TRUE(cluster_.RunUntil([&] { return ClusterOf(1) != one; }));
  for (const int i : {4, 5, 6}) cluster_.CutOff(i);
  cluster_.Run(absl::Minutes(2));
  EXPECT_TRUE(ClusterOf(1).IsNone() || ClusterOf(1) == three);
  EXPECT_EQ(cluster_.FindMemory(1)->cluster, three);
  for (const int i : {4, 5, 6}) cluster_.Reconnect(i);
  EXPECT_TRUE(cluster_.RunUntil([&] { return AreOne(); }));
}

// --- Alarm -------------------------------------------------------------------

TEST_F(MergeTest, ToldToAlarmNobodyEndsAndBothSidesSaySoOnce) {
  const Edit alarm = [](NodeOptions& options) {
    options.on_split = OnSplit::kAlarm;
  };
  Found({1, 2, 3}, alarm);
  Found({4}, alarm);
  const ClusterId three = ClusterOf(1);
  const ClusterId one = ClusterOf(4);
  const int leader = cluster_.node(1).consensus().leads()   ? 1
                     : cluster_.node(2).consensus().leads() ? 2
                                                            : 3;
  const int met = leader == 1 ? 2 : 1;
  Introduce(4, met);
  cluster_.Run(absl::Minutes(5));
  EXPECT_EQ(ClusterOf(1), three);
  EXPECT_EQ(ClusterOf(4), one);
  // Whoever met the other, and the leader.
  for (const int i : {4, met, leader}) {
    ASSERT_EQ(watches_[i].found.size(), 1u) << i;
    EXPECT_FALSE(watches_[i].found[0].merges);
    EXPECT_EQ(watches_[i].found[0].other, i == 4 ? three : one);
    EXPECT_EQ(watches_[i].found[0].address,
              TestCluster::AddressOf(i == 4 ? met : 4));
    EXPECT_EQ(cluster_.node(i).other_clusters().size(), 1u);
  }
  cluster_.Run(absl::Minutes(6));
  EXPECT_EQ(watches_[4].found.size(), 2u) << "a reminder each ten minutes";
  cluster_.Kill(4);
  cluster_.Run(absl::Minutes(1));
  for (const int i : {met, leader}) {
    ASSERT_EQ(watches_[i].over.size(), 1u) << i;
    EXPECT_EQ(watches_[i].over[0].other, one);
  }
}

TEST_F(MergeTest, ToldToAlarmALeaderlessClusterIsNotGivenUpEither) {
  const Edit alarm = [](NodeOptions& options) {
    options.on_split = OnSplit::kAlarm;
  };
  Found({1, 2, 3}, alarm);
  Found({4}, alarm);
  const ClusterId three = ClusterOf(3);
  cluster_.Kill(1);
  cluster_.Kill(2);
  Introduce(3, 4);
  cluster_.Run(absl::Minutes(2));
  EXPECT_EQ(ClusterOf(3), three);
  EXPECT_EQ(watches_[3].found.size(), 1u);
}

// --- Strangers ---------------------------------------------------------------

// A stranger that knows all names and ids, as who has asked for them does.
TEST_F(MergeTest, NothingThatAStrangerSaysEndsACluster) {
  Found({1, 2, 3});
  const Address source = Address::V4(192, 0, 2, 1, 40000);
  const ClusterId other = {.high = 1, .low = 1};
  const NodeId stranger = {.high = 5, .low = 5};
  const ClusterId ours = ClusterOf(1);
  const int leader = cluster_.Leader();
  cluster_.filter = [&](int, const Address& to, const std::string&) {
    return to.ip != source.ip;
  };
  const auto say = [&](int to, ClusterId cluster, NodeId from,
                       Message message) {
    const Envelope envelope{.cluster = cluster,
                            .from = from,
                            .to = cluster_.node(to).id(),
                            .from_address = source,
                            .message = std::move(message)};
    cluster_.Deliver(to,
                     FrameReceived{.from = source, .bytes = Encode(envelope)});
  };
  for (const int to : {1, 2, 3}) {
    const NodeId member =
        cluster_.node(to == leader ? to % 3 + 1 : leader).id();
    // It has a large cluster, has met this one, and is in its list of members.
    say(to, other, stranger, PushPull{.is_led = true});
    say(to, ours, stranger,
        PushPull{.is_reply = true,
                 .members = {
                     {.id = stranger, .address = source, .name = "stranger"}}});
    for (uint64_t number = 0; number < 100; ++number) {
      const MergeAnswer answer{.guest = ours,
                               .host = other,
                               .number = number,
                               .voters = 9,
                               .welcome = 1000 + number};
      say(to, other, stranger, answer);
      say(to, ours, member, answer);
    }
    const ClusterEnded ended{.successor = other, .address = source};
    say(to, ours, member, ended);
    say(to, ours, stranger, ended);
    say(to, other, stranger, ended);
    say(to, ours, member,
        Forward{.commands = {EndCluster{.successor = other, .number = 9}}});
  }
  cluster_.Run(absl::Seconds(5));
  for (const int i : {1, 2, 3}) {
    EXPECT_EQ(ClusterOf(i), ours);
    EXPECT_TRUE(watches_[i].dissolved.empty());
    EXPECT_GE(cluster_.node(i).stats().unasked, 2u);
  }
  EXPECT_EQ(cluster_.Ask(1, Try("k")).outcome, Outcome::kOk);
}

// --- In the midst of something -----------------------------------------------

// A table of so many locks is taken in over several steps.
TEST_F(MergeTest, WhoTakesInALargeSnapshotGoesOver) {
  Found({1, 2, 3});
  const int leader = cluster_.Leader();
  const int follower = leader % 3 + 1;
  const SessionId session = {.node = cluster_.node(leader).id(), .number = 1};
  std::vector<LockCommand> commands = {
      BeginTerm{.token_base = FencingToken(1000),
                .frees_per_entry = 4096,
                .lock_bytes_max = limits::kLockBytesMax},
      OpenSession{.session = session, .ttl = absl::Hours(1), .name = "x"}};
  for (uint64_t i = 1; i <= 5000; ++i) {
    commands.push_back(Acquire{.session = session,
                               .sequence = Sequence(i),
                               .first_outstanding = Sequence(i),
                               .key = absl::StrCat("key ", i),
                               .ttl = absl::Hours(1)});
  }
  LockTable table;
  table.Apply(LogIndex(1), ClusterTime(1), commands);
  ASSERT_EQ(table.lock_count(), 5000u);
  const std::string bytes = table.Encode();

  const auto say = [&](Message message) {
    const Address source = TestCluster::AddressOf(leader);
    const Envelope envelope{.cluster = ClusterOf(follower),
                            .from = cluster_.node(leader).id(),
                            .to = cluster_.node(follower).id(),
                            .from_address = source,
                            .message = std::move(message)};
    cluster_.Deliver(follower,
                     FrameReceived{.from = source, .bytes = Encode(envelope)});
  };
  const Consensus& consensus = cluster_.node(follower).consensus();
  SnapshotChunk chunk{.term = consensus.term(),
                      .index = LogIndex(consensus.commit().value() + 100),
                      .index_term = consensus.term(),
                      .time = consensus.TimeAt(cluster_.NowAt().slow),
                      .configuration = consensus.configuration(),
                      .total = bytes.size()};
  while (chunk.offset < bytes.size()) {
    chunk.bytes = bytes.substr(chunk.offset, limits::kSnapshotChunkBytes);
    say(chunk);
    chunk.offset += chunk.bytes.size();
  }
  const ClusterId ours = ClusterOf(leader);
  say(ClusterEnded{.successor = {.high = 9, .low = 9},
                   .address = Address::V4(192, 0, 2, 1, 7946)});
  EXPECT_NE(ClusterOf(follower), ours);
  cluster_.Run(absl::Seconds(1));
}

// --- Chance ------------------------------------------------------------------

// Up to three clusters of one to three nodes that are cut, killed, started and
// introduced to each other at random. At most a minority of a cluster dies at a
// time, and none dies of which only one is left.
class RandomMerges : public Clusters {
 public:
  explicit RandomMerges(uint64_t seed) : Clusters(seed), random_(seed, "m") {}

  void Run(uint64_t seed) {
    const int clusters = 2 + static_cast<int>(random_.Below(2));
    for (int i = 0; i < clusters; ++i) {
      std::vector<int> nodes = {3 * i + 1};
      if (random_.Chance(2, 3)) nodes = {3 * i + 1, 3 * i + 2, 3 * i + 3};
      Found(nodes);
      all_.insert(all_.end(), nodes.begin(), nodes.end());
    }
    for (int round = 0; round < 12; ++round) {
      Disturb();
      cluster_.RunUntil(
          [&] {
            CheckDissolved();
            return false;
          },
          random_.Between(absl::Milliseconds(1), absl::Seconds(2)));
    }
    for (const int node : all_) cluster_.Reconnect(node);
    for (const int node : all_) Introduce(node, AnyOf(all_));
    for (size_t i = 1; i < all_.size(); ++i) Introduce(all_[i - 1], all_[i]);
    ASSERT_TRUE(cluster_.RunUntil([&] { return AreOne(); }, absl::Minutes(3)))
        << "seed " << seed << Describe();
    CheckDissolved();
    for (const int node : all_) {
      EXPECT_FALSE(Ended().contains(ClusterOf(node))) << "seed " << seed;
    }
    EXPECT_EQ(wrong_, "") << "seed " << seed;
  }

 private:
  int AnyOf(const std::vector<int>& nodes) {
    return nodes[random_.Below(nodes.size())];
  }

  void Disturb() {
    const int node = AnyOf(all_);
    switch (random_.Below(4)) {
      case 0:
        cluster_.CutOff(node);
        return;
      case 1:
        cluster_.Reconnect(node);
        return;
      case 2:
        if (MayDie(node)) {
          cluster_.Kill(node);
          Start(node, AnyOf(all_),
                [](NodeOptions& options) { options.bootstrap = false; });
        }
        return;
      default:
        Introduce(node, AnyOf(all_));
    }
  }

  // The others of its cluster can go on.
  bool MayDie(int node) {
    const Consensus& consensus = cluster_.node(node).consensus();
    if (!consensus.configuration_settled()) return false;
    const std::vector<Voter>& voters = consensus.configuration().voters;
    size_t alive = 0;
    for (const int other : all_) {
      const bool votes =
          std::any_of(voters.begin(), voters.end(), [&](const Voter& voter) {
            return voter.id == cluster_.node(other).id() && other != node;
          });
      if (votes) ++alive;
    }
    return alive > voters.size() / 2;
  }

  // A cluster with commits ends only by its own log, or after it had no leader
  // for ten seconds.
  void CheckDissolved() {
    for (const int node : all_) {
      const Node& seen = cluster_.node(node);
      const std::vector<ClusterDissolved>& told = watches_[node].dissolved;
      for (size_t& next = checked_[node]; next < told.size(); ++next) {
        const ClusterDissolved& what = told[next];
        if (what.reason != Reason::kOtherHasLeader) continue;
        const auto led = led_.find({node, what.cluster});
        const bool was_led = led != led_.end() &&
                             cluster_.now() - led->second < absl::Seconds(9);
        if (was_led) {
          wrong_ = absl::StrCat("n", node, " gave up a cluster with a leader");
        }
      }
      if (!seen.consensus().leader().IsNone()) {
        led_[{node, seen.identity().cluster}] = cluster_.now();
      }
    }
  }

  Random random_;
  std::vector<int> all_;
  std::map<std::pair<int, ClusterId>, absl::Duration> led_;
  std::map<int, size_t> checked_;
  std::string wrong_;
};

TEST_F(MergeTest, WhateverHappensOneClusterIsLeft) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    RandomMerges(seed).Run(seed);
    if (HasFailure()) return;
  }
}

}  // namespace
}  // namespace cachalot
