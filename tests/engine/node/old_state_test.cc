// A node whose disk is not as its last process left it: restored from a backup,
// copied to another machine, or without its last writes.

#include <algorithm>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/random.h"
#include "engine/node/node.h"
#include "engine/types/ids.h"
#include "engine/types/memory.h"
#include "engine/types/options.h"
#include "engine/types/request.h"
#include "engine/types/saved_state.h"
#include "engine/wire/codec.h"
#include "engine/wire/message.h"
#include "gtest/gtest.h"
#include "tests/engine/testing/test_cluster.h"

namespace cachalot {
namespace {

void KeepLog(NodeOptions& options) { options.keeps_log = true; }

class OldStateTest : public testing::Test {
 protected:
  OldStateTest() {
    for (const int node : {1, 2, 3}) {
      cluster_.Start(node, {1}, [](NodeOptions& options) {
        options.memory = Memory{.starts = 1};
        KeepLog(options);
      });
    }
    EXPECT_TRUE(cluster_.RunUntil([this] {
      return AllVote(cluster_, {1, 2, 3});
    }));
  }

  void Lock(int node, const std::string& key) {
    const Answer answer = cluster_.Ask(node, Try(key, absl::Hours(1)));
    ASSERT_EQ(answer.outcome, Outcome::kOk) << key;
    EXPECT_GT(answer.token, last_);
    last_ = answer.token;
  }
  void Restart(int node, std::optional<SavedState> disk = std::nullopt) {
    if (cluster_.has(node)) cluster_.Kill(node);
    cluster_.StartWithDisk(node, disk.value_or(cluster_.DiskOf(node)), KeepLog);
  }
  NodeId IdOf(int node) { return cluster_.node(node).id(); }

  // A copy of the disk of a process that runs, and then promises more.
  SavedState CopyAndGoOn(int node) {
    const SavedState copy = cluster_.DiskOf(node);
    for (const char* const key : {"a", "b", "c"}) Lock(cluster_.Leader(), key);
    return copy;
  }
  int Follower() { return cluster_.Leader() % 3 + 1; }

  // What only a process may say that knows all promises of `id`.
  void CountPromisesOf(NodeId id) {
    cluster_.filter = [this, id](int, const Address&, const std::string& sent) {
      const absl::StatusOr<Envelope> envelope = Decode(sent);
      if (!envelope.ok() || envelope->from != id) return true;
      const auto* vote = std::get_if<VoteReply>(&envelope->message);
      const auto* append = std::get_if<AppendReply>(&envelope->message);
      if (vote != nullptr && vote->granted && !vote->is_pre_vote) ++promises_;
      if (append != nullptr && append->accepted) ++promises_;
      return true;
    };
  }
  // It is a member again, under another id, and votes.
  void ExpectReplaced(int node, NodeId old) {
    ASSERT_TRUE(cluster_.RunUntil([this] {
      return AllVote(cluster_, {1, 2, 3});
    }));
    EXPECT_NE(IdOf(node), old);
    for (const int i : {1, 2, 3}) {
      EXPECT_FALSE(cluster_.node(i).consensus().IsVoter(old)) << i;
    }
  }

  TestCluster cluster_;
  FencingToken last_;
  int promises_ = 0;
};

TEST_F(OldStateTest, AnUnchangedDiskBringsAVoterBack) {
  const NodeId id = IdOf(3);
  for (int i = 0; i < 5; ++i) {
    Restart(3);
    ASSERT_TRUE(cluster_.RunUntil([this] {
      return AllVote(cluster_, {1, 2, 3});
    }));
    EXPECT_EQ(IdOf(3), id);
  }
}

TEST_F(OldStateTest, ABackupSpeaksForNobody) {
  const NodeId id = IdOf(3);
  cluster_.Kill(3);
  const SavedState backup = cluster_.DiskOf(3);
  Restart(3);  // its promises are not in the backup
  ASSERT_TRUE(cluster_.RunUntil([this] {
    return AllVote(cluster_, {1, 2, 3});
  }));
  Lock(1, "a");
  cluster_.Kill(3);
  CountPromisesOf(id);
  Restart(3, backup);
  ExpectReplaced(3, id);
  EXPECT_EQ(promises_, 0);
  EXPECT_EQ(cluster_.Ask(3, Try("a")).outcome, Outcome::kHeld);
  // It tells nobody that its old id has ended: a copy may live on.
  const std::vector<NodeId> ids = cluster_.FindMemory(3)->votes.ids;
  EXPECT_EQ(std::count(ids.begin(), ids.end(), id), 0);
}

// It is asked to leave before it has heard that others know better.
TEST_F(OldStateTest, ABackupCanLeave) {
  cluster_.Kill(3);
  const SavedState backup = cluster_.DiskOf(3);
  Restart(3);
  ASSERT_TRUE(cluster_.RunUntil([this] {
    return AllVote(cluster_, {1, 2, 3});
  }));
  Restart(3, backup);
  cluster_.Deliver(3, LeaveRequested());
  EXPECT_TRUE(cluster_.RunUntil([this] { return cluster_.has_left(3); }));
  cluster_.Run(absl::Seconds(10));
  Lock(1, "a");
}

TEST_F(OldStateTest, OfTwoCopiesOneGivesWay) {
  const NodeId id = IdOf(3);
  cluster_.StartWithDisk(4, cluster_.DiskOf(3), KeepLog);
  ASSERT_TRUE(cluster_.RunUntil([this] {
    return AllVote(cluster_, {1, 2, 3, 4}) || IdOf(3) != IdOf(4);
  }));
  cluster_.Run(absl::Seconds(30));
  EXPECT_NE(IdOf(3), IdOf(4));
  EXPECT_TRUE(IdOf(3) == id || IdOf(4) == id);
  for (const int node : {2, 3, 4}) {
    EXPECT_EQ(cluster_.node(node).identity().cluster,
              cluster_.node(1).identity().cluster);
    Lock(node, absl::StrCat("of ", node));
  }
}

// Each copy has heard a later process than the original under the other's id.
TEST_F(OldStateTest, CopiesThatHaveMetDoNotOustTheOriginals) {
  const std::vector<NodeId> ids = {IdOf(1), IdOf(2), IdOf(3)};
  const SavedState second = cluster_.DiskOf(2);
  const SavedState third = CopyAndGoOn(3);
  cluster_.filter = [](int from, const Address& to, const std::string&) {
    return (from > 3) ==
           (to == TestCluster::AddressOf(4) || to == TestCluster::AddressOf(5));
  };
  for (const int copy : {4, 5}) {
    cluster_.StartWithDisk(copy, copy == 4 ? second : third,
                           [copy](NodeOptions& options) {
                             KeepLog(options);
                             options.seeds = {TestCluster::AddressOf(9 - copy)};
                           });
  }
  ASSERT_TRUE(cluster_.RunUntil(
      [this] { return !cluster_.node(4).consensus().leader().IsNone(); }));
  cluster_.filter = nullptr;
  ASSERT_TRUE(cluster_.RunUntil([&] {
    return IdOf(4) != ids[1] && IdOf(5) != ids[2] &&
           AllVote(cluster_, {1, 2, 3, 4, 5});
  }));
  for (const int copy : {4, 5}) {
    EXPECT_EQ(cluster_.Ask(1, TransferLeaderRequest{IdOf(copy)}).outcome,
              Outcome::kOk);
    cluster_.Run(absl::Seconds(15));
    EXPECT_EQ((std::vector{IdOf(1), IdOf(2), IdOf(3)}), ids);
  }
}

// The last process had told the leader that more was saved, by its answers
// alone, as earlier versions do.
TEST_F(OldStateTest, WhoLostItsLastWritesIsNoVoterAnyMore) {
  cluster_.Kill(3);
  cluster_.StartWithDisk(3, cluster_.DiskOf(3));
  ASSERT_TRUE(cluster_.RunUntil([this] {
    return AllVote(cluster_, {1, 2, 3});
  }));
  const NodeId id = IdOf(3);
  const SavedState early = cluster_.DiskOf(3);
  const int other = cluster_.Leader() == 3 ? 1 : cluster_.Leader();
  for (int i = 0; i < 5; ++i) Lock(other, absl::StrCat("key ", i));
  ASSERT_NE(cluster_.Leader(), 3);
  Restart(3, early);
  cluster_.Run(absl::Milliseconds(200));
  ASSERT_NE(IdOf(3), id);
  ExpectReplaced(3, id);
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(cluster_.Ask(3, Try(absl::StrCat("key ", i))).outcome,
              Outcome::kHeld);
  }
}

// Nobody but the leader and this follower has the last grants. With the vote of
// the copy, the third would lead and grant the same locks again.
TEST_F(OldStateTest, ACopyElectsNobodyWhoLacksWhatItPromised) {
  const int leader = cluster_.Leader();
  const int copied = Follower();
  const int third = copied % 3 + 1;
  const NodeId id = IdOf(copied);
  cluster_.CutOff(third);
  const SavedState copy = CopyAndGoOn(copied);
  cluster_.Kill(copied);
  cluster_.Run(absl::Seconds(1));  // nobody leads any more
  // The copy starts just as the third asks it; the leader is far away.
  bool is_asked = false;
  cluster_.Reconnect(third);
  cluster_.CutOff(leader);
  cluster_.filter = [&](int from, const Address&, const std::string& sent) {
    is_asked |= from == third &&
                std::holds_alternative<VoteRequest>(Decode(sent)->message);
    return true;
  };
  ASSERT_TRUE(cluster_.RunUntil([&] { return is_asked; }));
  Restart(copied, copy);
  CountPromisesOf(id);
  cluster_.Run(absl::Milliseconds(20));
  cluster_.Reconnect(leader);
  cluster_.Run(absl::Seconds(5));
  EXPECT_EQ(promises_, 0);
  EXPECT_EQ(cluster_.Ask(third, Try("c")).outcome, Outcome::kHeld);
  ExpectReplaced(copied, id);
}

// As when a virtual machine is rolled back.
TEST_F(OldStateTest, ACopyOfTheLeaderIsNoticed) {
  const int node = cluster_.Leader();
  const NodeId id = IdOf(node);
  Restart(node, CopyAndGoOn(node));
  cluster_.Run(absl::Milliseconds(10));
  EXPECT_NE(IdOf(node), id);
  ExpectReplaced(node, id);
}

TEST_F(OldStateTest, ACopyIsNoticedAfterAllHaveRestarted) {
  const int copied = Follower();
  const NodeId id = IdOf(copied);
  const SavedState copy = CopyAndGoOn(copied);
  for (const int node : {1, 2, 3}) cluster_.Kill(node);
  cluster_.Run(absl::Seconds(1));
  for (const int node : {1, 2, 3}) {
    Restart(node, node == copied ? copy : cluster_.DiskOf(node));
  }
  ExpectReplaced(copied, id);
}

// It has been started more often than the process that it was copied from.
TEST_F(OldStateTest, ACopyIsNoticedHoweverOftenItStarts) {
  const int node = cluster_.Leader();
  const NodeId id = IdOf(node);
  const SavedState copy = CopyAndGoOn(node);
  Restart(node);
  cluster_.Run(absl::Seconds(2));
  cluster_.CutOff(node);
  Restart(node, copy);
  for (int i = 0; i < 3; ++i) Restart(node);
  Restart(cluster_.Leader());
  cluster_.Reconnect(node);
  ExpectReplaced(node, id);
}

// What was ordered and not saved is no promise.
TEST_F(OldStateTest, WhoLostOnlyWhatWasNotSavedStays) {
  const int node = Follower();
  const NodeId id = IdOf(node);
  cluster_.HangDisk(node);
  const SavedState saved = CopyAndGoOn(node);
  cluster_.Run(absl::Milliseconds(500));
  cluster_.CutOff(node);
  cluster_.FreeDisk(node);
  Restart(node, saved);
  cluster_.Reconnect(node);
  cluster_.Run(absl::Seconds(2));
  EXPECT_EQ(IdOf(node), id);
}

// Any of the disks that a node has had, at any time.
TEST_F(OldStateTest, NothingIsForgottenWhicheverBackupComesBack) {
  Random random(1, "backups");
  for (int round = 0; round < 40; ++round) {
    SCOPED_TRACE(round);
    const int node = static_cast<int>(random.Between(1, 3));
    const int other = node % 3 + 1;
    const std::string key = absl::StrCat("round ", round);
    std::vector<SavedState> backups = {cluster_.DiskOf(node)};
    for (uint64_t restarts = random.Between(1, 3); restarts > 0; --restarts) {
      cluster_.Run(absl::Milliseconds(random.Below(300)));
      Restart(node);
      cluster_.Run(absl::Milliseconds(random.Below(300)));
      backups.push_back(cluster_.DiskOf(node));
    }
    ASSERT_TRUE(cluster_.RunUntil([this] {
      return AllVote(cluster_, {1, 2, 3});
    }));
    Lock(other, key);
    Restart(node, backups[random.Below(backups.size())]);
    ASSERT_TRUE(cluster_.RunUntil([this] {
      return AllVote(cluster_, {1, 2, 3});
    }));
    EXPECT_EQ(cluster_.Ask(node, Try(key)).outcome, Outcome::kHeld);
  }
}

// A fourth member could take the vote of one that is dead. If that one keeps
// its log, it has the time that a machine takes to restart.
TEST(DeadVoterTest, IsReplacedLaterIfItMayComeBackWithItsLog) {
  for (const bool keeps_log : {false, true}) {
    SCOPED_TRACE(keeps_log);
    TestCluster cluster;
    for (const int node : {1, 2, 3, 4}) {
      cluster.Start(node, {1}, [keeps_log](NodeOptions& options) {
        options.consensus.voters_max = 3;
        options.keeps_log = keeps_log;
      });
    }
    const auto voters = [&cluster] {
      const int leader = cluster.Leader();
      return leader == 0
                 ? std::vector<Voter>()
                 : cluster.node(leader).consensus().configuration().voters;
    };
    ASSERT_TRUE(cluster.RunUntil([&] { return voters().size() == 3; }));
    cluster.Run(absl::Seconds(3));
    int dead = 1;
    while (dead == cluster.Leader() || !cluster.node(cluster.Leader())
                                            .consensus()
                                            .IsVoter(cluster.node(dead).id())) {
      ++dead;
    }
    const NodeId id = cluster.node(dead).id();
    const auto votes = [&] {
      return cluster.node(cluster.Leader()).consensus().IsVoter(id);
    };
    cluster.Kill(dead);
    cluster.Run(absl::Seconds(20));
    EXPECT_EQ(votes(), keeps_log);
    cluster.Run(absl::Seconds(50));
    EXPECT_FALSE(votes());
    EXPECT_EQ(voters().size(), 3);
  }
}

}  // namespace
}  // namespace cachalot
