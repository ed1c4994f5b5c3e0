// Thin clients of members in this process. //tests/io/api:coordinator_test runs
// the basic operations in both modes.

#include <sys/socket.h>
#include <unistd.h>

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "io/api/cachalot.h"
#include "io/local/client.h"
#include "io/recipes/test_cluster.h"
#include "tests/io/testing/briefly.h"
#include "tests/io/testing/three_members.h"
#include "tests/runner/socket_path.h"

namespace cachalot {
namespace {

class AgentDriverTest : public ThreeMembers {
 protected:
  ~AgentDriverTest() override {
    for (const char* const name : {"a", "b"})
      std::filesystem::remove(SocketOf(name));
  }

  static std::string SocketOf(const std::string& name) {
    return TestSocketPath(absl::StrCat(name, ".sock"));
  }
  std::unique_ptr<Coordinator> StartAgent(const std::string& name) {
    CoordinatorOptions options = Member({ann_->address().ToString()});
    options.local_socket = SocketOf(name);
    options.vote = VotePolicy::kNever;
    return Start(name, std::move(options));
  }
  static std::unique_ptr<Coordinator> Client(std::string agents) {
    return StartFounder({.agent = std::move(agents)});
  }
  bool IsAt(const std::string& key, const std::string& agent) {
    return Eventually([&] {
      const LockState lock = ann_->Get(key).value();
      return lock.holders.size() == 1 && lock.holders[0].holder_name == agent;
    });
  }

  std::unique_ptr<Coordinator> agent_ = StartAgent("a");
};

TEST_F(AgentDriverTest, ManyLocksShareALeaseAndEachKeepsItsOwnFate) {
  const auto other = StartAgent("b");
  const auto client = Client(absl::StrCat(SocketOf("a"), ",", SocketOf("b")));
  std::vector<HeldLock> locks;
  locks.reserve(40);
  for (int i = 0; i < 40; ++i) {
    locks.push_back(
        client->Lock(absl::StrCat("key", i), absl::Seconds(4), {.renew = true})
            .value());
  }
  const auto asker = LocalClient::Connect(SocketOf("a")).value();
  ASSERT_TRUE(Eventually([&] {
    const LocalReply reply = asker->Call(StatusRequest(), LongWait()).value();
    return absl::c_any_of(reply.status.value().limits, [](const LimitUse& use) {
      return use.name == "client_attached_locks" && use.used == 40;
    });
  }));
  ASSERT_TRUE(agent_->Shutdown().ok());
  EXPECT_TRUE(IsAt("key39", "b"));
  EXPECT_TRUE(locks[0].SetValue("written").ok());
  EXPECT_TRUE(locks[1].Release().ok());
  EXPECT_TRUE(Briefly(ann_->TryLock("key1", LongTtl())).ok());
  ASSERT_TRUE(ann_->ForceRelease("key2", "it hangs").ok());
  EXPECT_TRUE(Eventually([&] { return locks[2].state() == Belief::kLost; }));
  EXPECT_EQ(locks[2].loss_reason(), LossReason::kRevoked);
  EXPECT_NE(locks[3].state(), Belief::kLost);
}

TEST_F(AgentDriverTest, ALockAndAWaitOutliveARestart) {
  const auto client = Client(SocketOf("a"));
  HeldLock lock =
      client->Lock("key", LongTtl(), {.also = {{"second"}}}).value();
  HeldLock busy = ann_->Lock("busy", LongTtl()).value();
  absl::Notification is_granted;
  client->LockAsync("busy", LongTtl(), {},
                    [&](const absl::StatusOr<HeldLock>& next) {
                      EXPECT_TRUE(next.ok()) << next.status();
                      is_granted.Notify();
                    });
  AwaitWaiters("busy", 1);
  ASSERT_TRUE(agent_->Shutdown().ok());
  agent_.reset();
  EXPECT_TRUE(absl::IsAlreadyExists(
      Briefly(ann_->TryLock("second", LongTtl())).status()));
  agent_ = StartAgent("a");
  EXPECT_TRUE(lock.SetValue("kept", {.stays = true}).ok());
  EXPECT_TRUE(busy.Release().ok());
  EXPECT_TRUE(is_granted.WaitForNotificationWithTimeout(LongWait()));
  EXPECT_NE(lock.state(), Belief::kLost);
  EXPECT_TRUE(lock.Release().ok());
  EXPECT_EQ(Briefly(ann_->TryLock("key", LongTtl()))->value(), "kept");
}

TEST_F(AgentDriverTest, ALockMovesFromASilentAgentAndSurvivesItsReturn) {
  const auto other = StartAgent("b");
  const auto client = Client(absl::StrCat(SocketOf("a"), ", ", SocketOf("b")));
  HeldLock lock = client->Lock("key", LongTtl()).value();
  ASSERT_TRUE(IsAt("key", "a"));
  {
    const Silenced silenced(*agent_);
    ASSERT_TRUE(IsAt("key", "b"));
  }
  ASSERT_TRUE(agent_->Verify("key", lock.token()).ok());
  EXPECT_TRUE(lock.Renew(LongTtl()).ok());
  EXPECT_EQ(lock.state(), Belief::kHeld);
}

TEST_F(AgentDriverTest, AHolderIsToldOfARevocationAndOfALeave) {
  const auto client = Client(SocketOf("a"));
  Changes revoked;
  Changes left;
  HeldLock first =
      client->Lock("first", LongTtl(), {.on_change = revoked.callback()})
          .value();
  HeldLock second =
      client->Lock("second", LongTtl(), {.on_change = left.callback()}).value();
  ASSERT_TRUE(ann_->ForceRelease("first", "it hangs").ok());
  EXPECT_EQ(revoked.AwaitLosses(), std::vector{LossReason::kRevoked});
  EXPECT_EQ(first.loss().text, "it hangs");
  agent_->LeaveAsync([](const absl::Status&) {});
  EXPECT_EQ(left.AwaitLosses(), std::vector{LossReason::kLeft});
  // The application may still be at work.
  for (HeldLock* const lock : {&first, &second}) {
    EXPECT_TRUE(ann_->Verify(lock->key(), lock->token()).ok());
    EXPECT_TRUE(absl::IsFailedPrecondition(lock->Release()));
  }
  for (const char* const key : {"first", "second"}) {
    EXPECT_TRUE(Briefly(ann_->Lock(key, LongTtl(), {.wait = LongWait()})).ok())
        << key;
  }
}

TEST_F(AgentDriverTest, ModesConversionsAndWatchesWork) {
  const auto client = Client(SocketOf("a"));
  const EventCursor from = client->Get("key").value().cursor;
  const HeldLock reader =
      client->Lock("key", LongTtl(), {.mode = LockMode::kShared}).value();
  EXPECT_TRUE(
      Briefly(ann_->TryLock("key", LongTtl(), {.mode = LockMode::kShared}))
          .ok());
  EXPECT_TRUE(
      Briefly(client->Lock("key", LongTtl(), {.holding = {reader.token()}}))
          .ok());
  const LockEvents news = client->Watch("key", {.from = from}).value();
  ASSERT_FALSE(news.events.empty());
  EXPECT_EQ(news.events[0].token, reader.token());
  EXPECT_TRUE(Briefly(client->Lock("cached", LongTtl(), {.cache = true})).ok());
}

TEST_F(AgentDriverTest, DestroyingAClientFreesNoLockThatHasAHandle) {
  auto client = Client(SocketOf("a"));
  const HeldLock lock = client->Lock("key", LongTtl()).value();
  client.reset();
  EXPECT_EQ(lock.loss_reason(), LossReason::kClosed);
  EXPECT_FALSE(Briefly(agent_->TryLock("key", LongTtl())).ok());
}

// Its program may be alive, and believe in what it was promised.
TEST_F(AgentDriverTest, AConnectionThatTheAgentClosesKeepsItsPortableLock) {
  const auto client = LocalClient::Connect(SocketOf("a")).value();
  LocalRequest request = {.operation = LocalOperation::kAcquire,
                          .lock = {.key = "key", .ttl = LongTtl()},
                          .release_on_disconnect = true,
                          .is_portable = true};
  const LocalReply grant = client->Call(request, LongWait()).value();
  ASSERT_TRUE(grant.is_portable);
  request.lock.key = "ordinary";
  request.is_portable = false;
  ASSERT_EQ(client->Call(request, LongWait()).value().answer.outcome,
            Outcome::kOk);
  ASSERT_EQ(send(client->fd(), "\1\0\0\0?", 5, MSG_NOSIGNAL), 5);
  ASSERT_TRUE(
      Briefly(ann_->Lock("ordinary", LongTtl(), {.wait = LongWait()})).ok());
  EXPECT_TRUE(ann_->Verify("key", grant.answer.token).ok());
}

TEST_F(AgentDriverTest,
       AnOrdinaryLockIsPromisedForLessThanItsAgentWaitsWhenItLeaves) {
  const auto client = LocalClient::Connect(SocketOf("a")).value();
  LocalRequest request = {
      .operation = LocalOperation::kAcquire,
      .lock = {.key = "key", .ttl = LongTtl(), .releases_itself = true}};
  request.token = client->Call(request, LongWait()).value().answer.token;
  request.operation = LocalOperation::kCheck;
  const absl::Duration promise =
      client->Call(request, LongWait()).value().belief;
  EXPECT_GT(promise, absl::ZeroDuration());
  EXPECT_LT(promise, LeaseOptions().leave_timeout);
}

TEST_F(AgentDriverTest, OnlyItsHolderMovesOrReleasesALockElsewhere) {
  const auto other = StartAgent("b");
  const auto here = LocalClient::Connect(SocketOf("a")).value();
  const auto there = LocalClient::Connect(SocketOf("b")).value();
  LocalRequest request = {.operation = LocalOperation::kAcquire,
                          .lock = {.key = "key", .ttl = LongTtl()},
                          .secret = 7,
                          .is_portable = true};
  request.token = here->Call(request, LongWait()).value().answer.token;
  for (const uint64_t secret : {8u, 7u}) {
    request.secret = secret;
    for (const LocalOperation operation :
         {LocalOperation::kRenew, LocalOperation::kRelease}) {
      request.operation = operation;
      EXPECT_EQ(there->Call(request, LongWait()).value().answer.outcome,
                secret == 7 ? Outcome::kOk : Outcome::kNotHeld);
    }
  }
  const HeldLock embedded = other->Lock("key", LongTtl()).value();
  request.token = embedded.token();
  EXPECT_EQ(there->Call(request, LongWait()).value().answer.outcome,
            Outcome::kNotHeld);
  EXPECT_EQ(embedded.state(), Belief::kHeld);
}

TEST_F(AgentDriverTest, TheCFunctionsWorkThroughAnAgent) {
  const std::string socket = SocketOf("a");
  const cachalot_member_options options = {.size = sizeof options,
                                           .agent = socket.c_str()};
  cachalot_member* client = nullptr;
  ASSERT_EQ(cachalot_member_create(&options, &client), CACHALOT_OK)
      << cachalot_error();
  cachalot_lock* lock = nullptr;
  ASSERT_EQ(cachalot_lock_acquire(client, "key", nullptr, &lock), CACHALOT_OK)
      << cachalot_error();
  EXPECT_TRUE(IsAt("key", "a"));
  cachalot_lock_destroy(lock);
  cachalot_member_destroy(client);
}

TEST(AgentOptionsTest, WhatIsWrongIsSaid) {
  const absl::Status both =
      Coordinator::Create({.bind = ":0", .agent = TestSocketPath("a.sock")})
          .status();
  EXPECT_TRUE(absl::IsInvalidArgument(both)) << both;
  const auto client =
      Coordinator::Create({.agent = TestSocketPath("no-such-agent.sock")})
          .value();
  const absl::Status absent = client->Connect(absl::Milliseconds(10));
  EXPECT_TRUE(absl::StrContains(
      absent.message(),
      "no agent is listening at " + TestSocketPath("no-such")))
      << absent;
}

TEST(TestClusterTest, ALockIsLostWhenTheCallReturns) {
  TestCluster cluster = TestCluster::Start().value();
  for (int i = 0; i < 100; ++i) {
    const HeldLock lock = cluster.coordinator().Lock("key", LongTtl()).value();
    ASSERT_TRUE(cluster.Lose("key").ok());
    EXPECT_EQ(lock.loss_reason(), LossReason::kRevoked);
  }
  EXPECT_TRUE(absl::IsFailedPrecondition(cluster.Lose("free")));
}

}  // namespace
}  // namespace cachalot
