#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "engine/base/random.h"
#include "engine/types/ids.h"
#include "engine/types/member.h"
#include "engine/types/options.h"
#include "engine/types/request.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "io/local/client.h"
#include "io/local/path.h"
#include "io/local/protocol.h"
#include "io/os/socket.h"
#include "tests/io/testing/briefly.h"
#include "tests/runner/socket_path.h"

namespace cachalot {
namespace {

// So long that reaching it is a failure.
constexpr absl::Duration LongWait() { return absl::Seconds(30); }
constexpr absl::Duration LongTtl() { return absl::Minutes(10); }

std::string NewPath() {
  static int last = 0;
  return TestSocketPath(absl::StrCat(++last, ".sock"));
}

CoordinatorOptions Agent(const std::string& path) {
  CoordinatorOptions options;
  options.bind = "127.0.0.1:0";
  options.seeds = {"127.0.0.1:0"};
  options.bootstrap = true;
  options.birth_delay = absl::Milliseconds(20);
  options.local_socket = path;
  return options;
}

LocalRequest AcquireOf(const std::string& key) {
  return {.operation = LocalOperation::kAcquire,
          .lock = {.key = key, .ttl = LongTtl()}};
}

LocalRequest ReleaseOf(const std::string& key) {
  return {.operation = LocalOperation::kRelease, .lock = {.key = key}};
}

// One agent, founder of its cluster.
class LocalTest : public testing::Test {
 protected:
  LocalTest() : path_(NewPath()) {
    absl::StatusOr<std::unique_ptr<Coordinator>> agent =
        Coordinator::Create(Agent(path_));
    EXPECT_TRUE(agent.ok()) << agent.status();
    agent_ = *std::move(agent);
    EXPECT_TRUE(agent_->Connect(LongWait()).ok());
  }

  std::unique_ptr<LocalClient> Connect() {
    absl::StatusOr<std::unique_ptr<LocalClient>> client =
        LocalClient::Connect(path_);
    EXPECT_TRUE(client.ok()) << client.status();
    return *std::move(client);
  }

  LocalReply Call(LocalClient& client, LocalRequest request) {
    absl::StatusOr<LocalReply> reply =
        client.Call(std::move(request), LongWait());
    EXPECT_TRUE(reply.ok()) << reply.status();
    return reply.ok() ? *std::move(reply) : LocalReply();
  }

  uint64_t Malformed(LocalClient& client) {
    return Call(client, {.operation = LocalOperation::kStatus})
        .status->local_malformed;
  }

  // A stranger's connection, without our client.
  FileDescriptor ConnectRaw() {
    FileDescriptor fd(socket(AF_UNIX, SOCK_STREAM, 0));
    const SocketAddress name = ToUnixAddress(path_).value();
    EXPECT_EQ(connect(fd.get(), name.get(), name.length), 0);
    return fd;
  }

  const std::string path_;
  std::unique_ptr<Coordinator> agent_;
};

TEST_F(LocalTest, TakesRenewsListsAndReleases) {
  const auto client = Connect();
  LocalRequest acquire = AcquireOf("key");
  acquire.lock.owner = "script";
  const LocalReply granted = Call(*client, acquire);
  ASSERT_EQ(granted.answer.outcome, Outcome::kOk);
  EXPECT_FALSE(granted.answer.token.IsNone());

  const LocalReply list =
      Call(*client, {.operation = LocalOperation::kListLocks});
  ASSERT_EQ(list.answer.locks.size(), 1u);
  EXPECT_EQ(list.answer.locks[0].key, "key");
  EXPECT_EQ(list.answer.locks[0].owner, "script");
  EXPECT_EQ(list.answer.locks[0].holder_name, agent_->name());
  EXPECT_EQ(list.answer.locks[0].token, granted.answer.token);

  EXPECT_EQ(Call(*client,
                 {.operation = LocalOperation::kRenew,
                  .lock = {.key = "key", .ttl = LongTtl(), .owner = "script"}})
                .answer.outcome,
            Outcome::kOk);
  LocalRequest release = ReleaseOf("key");
  release.token = granted.answer.token;
  EXPECT_EQ(Call(*client, release).answer.outcome, Outcome::kOk);
  EXPECT_EQ(Call(*client, release).answer.outcome, Outcome::kNotHeld);
}

TEST_F(LocalTest, ALockWithASecretIsReleasedOnlyWithIt) {
  const auto client = Connect();
  LocalRequest acquire = AcquireOf("key");
  acquire.lock.owner = "db1";
  acquire.secret = 7;
  LocalRequest by_token = ReleaseOf("key");
  by_token.token = Call(*client, acquire).answer.token;
  LocalRequest by_owner = ReleaseOf("key");
  by_owner.lock.owner = "db1";
  for (LocalRequest release : {by_token, by_owner}) {
    EXPECT_EQ(Call(*client, release).answer.outcome, Outcome::kNotHeld);
    release.secret = 8;
    EXPECT_EQ(Call(*client, release).answer.outcome, Outcome::kNotHeld);
  }
  by_owner.secret = 7;
  EXPECT_EQ(Call(*client, by_owner).answer.outcome, Outcome::kOk);
}

TEST_F(LocalTest, AnotherOwnerIsRefusedAndToldWhy) {
  const auto client = Connect();
  LocalRequest acquire = AcquireOf("key");
  acquire.lock.owner = "mine";
  ASSERT_EQ(Call(*client, acquire).answer.outcome, Outcome::kOk);
  LocalRequest release = ReleaseOf("key");
  release.lock.owner = "yours";
  const LocalReply refused = Call(*client, release);
  EXPECT_EQ(refused.answer.outcome, Outcome::kNotHeld);
  EXPECT_TRUE(absl::StrContains(refused.answer.text, "mine"))
      << refused.answer.text;
}

TEST_F(LocalTest, ATryNamesTheHolder) {
  const auto first = Connect();
  const auto second = Connect();
  ASSERT_EQ(Call(*first, AcquireOf("key")).answer.outcome, Outcome::kOk);
  const LocalReply refused = Call(*second, AcquireOf("key"));
  EXPECT_EQ(refused.answer.outcome, Outcome::kHeld);
  ASSERT_TRUE(refused.answer.holder.has_value());
  EXPECT_EQ(refused.answer.holder->holder_name, agent_->name());
}

TEST_F(LocalTest, TheAgentKeepsALockUnlessToldToReleaseItOnDisconnect) {
  {
    const auto client = Connect();
    ASSERT_EQ(Call(*client, AcquireOf("kept")).answer.outcome, Outcome::kOk);
    LocalRequest acquire = AcquireOf("freed");
    acquire.release_on_disconnect = true;
    ASSERT_EQ(Call(*client, acquire).answer.outcome, Outcome::kOk);
  }
  const auto client = Connect();
  LocalRequest acquire = AcquireOf("freed");
  acquire.lock.wait = LongWait();
  EXPECT_EQ(Call(*client, acquire).answer.outcome, Outcome::kOk);
  EXPECT_EQ(Call(*client, AcquireOf("kept")).answer.outcome, Outcome::kHeld);
}

TEST_F(LocalTest, ALockThatIsKeptOutlivesItsConnection) {
  {
    const auto client = Connect();
    LocalRequest acquire = AcquireOf("key");
    acquire.release_on_disconnect = true;
    const FencingToken token = Call(*client, acquire).answer.token;
    const LocalRequest keep = {.operation = LocalOperation::kKeep,
                               .lock = {.key = "key"},
                               .token = token};
    EXPECT_EQ(Call(*Connect(), keep).answer.outcome, Outcome::kNotHeld)
        << "it hangs on another connection";
    EXPECT_EQ(Call(*client, keep).answer.outcome, Outcome::kOk);
    EXPECT_EQ(Call(*client, keep).answer.outcome, Outcome::kNotHeld);
  }
  EXPECT_EQ(Call(*Connect(), AcquireOf("key")).answer.outcome, Outcome::kHeld);
}

TEST_F(LocalTest, ALockThatIsKeptIsRenewedNoMore) {
  {
    const auto client = Connect();
    LocalRequest acquire = AcquireOf("key");
    acquire.lock.ttl = absl::Seconds(2);
    acquire.release_on_disconnect = true;
    acquire.keep_renewed = true;
    const FencingToken token = Call(*client, acquire).answer.token;
    for (const LocalOperation operation :
         {LocalOperation::kCheck, LocalOperation::kKeep}) {
      EXPECT_EQ(
          Call(*client,
               {.operation = operation, .lock = {.key = "key"}, .token = token})
              .answer.outcome,
          Outcome::kOk);
    }
  }
  LocalRequest acquire = AcquireOf("key");
  acquire.lock.wait = LongWait();
  EXPECT_EQ(Call(*Connect(), acquire).answer.outcome, Outcome::kOk);
}

// Hundreds of requests fit into one read, and each may have a long reply.
TEST_F(LocalTest, RepliesThatNobodyReadsTakeBoundedMemory) {
  const auto holder = Connect();
  for (int i = 0; i < 500; ++i) {
    ASSERT_EQ(Call(*holder, AcquireOf(absl::StrCat(std::string(1000, 'k'), i)))
                  .answer.outcome,
              Outcome::kOk);
  }
  const auto peak_kib = [] {
    rusage usage = {};
    getrusage(RUSAGE_SELF, &usage);
    return usage.ru_maxrss;
  };
  const auto client = Connect();
  for (int i = 0; i < 700; ++i) {
    client->Send({.operation = LocalOperation::kListLocks,
                  .list = {.limit = 500},
                  .is_local = true});
  }
  const auto before = peak_kib();
  ASSERT_TRUE(client->Flush(LongWait()).ok());
  // The agent answers others, or has closed that connection, when it is done.
  EXPECT_EQ(Call(*holder, AcquireOf("last")).answer.outcome, Outcome::kOk);
  EXPECT_LT(peak_kib() - before, 128 << 10) << "of 350 MiB of replies";
}

TEST_F(LocalTest, ASlowReaderIsRefusedButKeepsItsConnection) {
  const auto client = Connect();
  for (int i = 0; i < 500; ++i) {
    Call(*client, AcquireOf(absl::StrCat(std::string(1000, 'k'), i)));
  }
  constexpr int kLists = 60;  // 30 MB
  for (int i = 0; i < kLists; ++i) {
    client->Send(
        {.operation = LocalOperation::kListLocks, .list = {.limit = 500}});
  }
  ASSERT_TRUE(client->Flush(LongWait()).ok());
  // The node answers lists in order, so all the others have their replies now.
  Call(*Connect(), {.operation = LocalOperation::kListLocks});
  int refused = 0;
  for (int i = 0; i < kLists; ++i) {
    const absl::StatusOr<LocalReply> reply = client->Receive(LongWait());
    ASSERT_TRUE(reply.ok()) << reply.status();
    refused += reply->answer.outcome == Outcome::kBusy ? 1 : 0;
  }
  EXPECT_TRUE(refused > 0 && refused < kLists) << refused;
}

TEST_F(LocalTest, WhatCannotBeIsRefusedInWordsAndEndsNoConnection) {
  const auto client = Connect();
  const auto refusal = [&](const LocalRequest& request) {
    const Answer answer = Call(*client, request).answer;
    EXPECT_EQ(answer.outcome, Outcome::kInvalid);
    return answer.text;
  };
  LocalRequest request = AcquireOf("key");
  request.lock.demand = {.permits = 2, .takes = 3};
  EXPECT_TRUE(absl::StrContains(refusal(request), "takes 3 of 2 permits"));
  request.lock.demand = {.mode = static_cast<LockMode>(77)};
  EXPECT_TRUE(absl::StrContains(refusal(request), "unknown lock mode"));
  request = AcquireOf("key");
  for (uint64_t i = 1; i <= 17; ++i)
    request.lock.holding.push_back(FencingToken(i));
  EXPECT_TRUE(absl::StrContains(refusal(request), "at most 16 are allowed"));
  request = {.operation = LocalOperation::kListLocks};
  request.list.prefix = std::string(1025, 'p');
  EXPECT_TRUE(absl::StrContains(refusal(request), "1024 at most"));
}

// The agent repeats the owner in its answer.
TEST_F(LocalTest, AnOwnerThatIsTooLongIsRefusedInWords) {
  const auto client = Connect();
  LocalRequest release = ReleaseOf("key");
  release.lock.owner = std::string(4030, 'x');
  EXPECT_EQ(Call(*client, release).answer.outcome, Outcome::kNotHeld);
}

// As one that was stopped while it waited in the queue.
TEST_F(LocalTest, ALockWhoseGrantIsNotReadIsNotRenewed) {
  const auto unread = Connect();
  LocalRequest acquire = AcquireOf("key");
  acquire.lock.ttl = absl::Milliseconds(200);
  acquire.release_on_disconnect = true;
  acquire.keep_renewed = true;
  unread->Send(acquire);
  ASSERT_TRUE(unread->Flush().ok());
  const auto next = Connect();
  acquire.lock.wait = LongWait();
  EXPECT_EQ(Call(*next, acquire).answer.outcome, Outcome::kOk);
  const absl::StatusOr<LocalReply> late = unread->Receive(LongWait());
  ASSERT_TRUE(late.ok()) << late.status();
  EXPECT_EQ(late->answer.outcome, Outcome::kOk);
  EXPECT_EQ(Call(*unread, {.operation = LocalOperation::kCheck,
                           .lock = {.key = "key"},
                           .token = late->answer.token})
                .answer.outcome,
            Outcome::kNotHeld);
}

TEST_F(LocalTest, ALockIsRenewedOnceItsProgramNamesTheToken) {
  const auto holder = Connect();
  const auto next = Connect();
  LocalRequest acquire = AcquireOf("key");
  acquire.lock.ttl = absl::Seconds(2);
  acquire.release_on_disconnect = true;
  acquire.keep_renewed = true;
  const FencingToken token = Call(*holder, acquire).answer.token;
  const LocalRequest check = {.operation = LocalOperation::kCheck,
                              .lock = {.key = "key"},
                              .token = token};
  ASSERT_EQ(Call(*holder, check).answer.outcome, Outcome::kOk);
  // For several leases.
  acquire.lock.wait = absl::Seconds(5);
  EXPECT_EQ(Call(*next, acquire).answer.outcome, Outcome::kTimedOut);
  EXPECT_EQ(Call(*holder, check).answer.outcome, Outcome::kOk);
}

TEST_F(LocalTest, SaysForHowLongALockMayBeBelievedIn) {
  const auto client = Connect();
  const FencingToken token = Call(*client, AcquireOf("key")).answer.token;
  LocalRequest check = {.operation = LocalOperation::kCheck,
                        .lock = {.key = "key"},
                        .token = token};
  const LocalReply reply = Call(*Connect(), check);
  EXPECT_EQ(reply.answer.outcome, Outcome::kOk);
  EXPECT_GT(reply.belief, absl::ZeroDuration());
  EXPECT_LT(reply.belief, LeaseOptions().session_ttl);
  check.lock.key = "another";
  EXPECT_EQ(Call(*client, check).answer.outcome, Outcome::kNotHeld);
  check.lock.key = "key";
  check.token = FencingToken(check.token.number() + 1);
  EXPECT_EQ(Call(*client, check).answer.outcome, Outcome::kNotHeld);
}

TEST_F(LocalTest, TellsThoseWhoWaitForItThatALockIsLost) {
  const auto holder = Connect();
  const auto watcher = Connect();
  const FencingToken token = Call(*holder, AcquireOf("key")).answer.token;
  LocalRequest await = {.operation = LocalOperation::kAwaitLoss,
                        .lock = {.key = "key"},
                        .token = token};
  {
    const auto gone = Connect();
    gone->Send(await);
    ASSERT_TRUE(gone->Flush().ok());
  }
  const uint64_t first = watcher->Send(await);
  const uint64_t second = watcher->Send(await);
  ASSERT_TRUE(watcher->Flush().ok());
  // Answered behind the two: they wait.
  Call(*watcher, {.operation = LocalOperation::kStatus});
  LocalRequest release = ReleaseOf("key");
  release.token = token;
  ASSERT_EQ(Call(*holder, release).answer.outcome, Outcome::kOk);
  for (const uint64_t id : {first, second}) {
    const absl::StatusOr<LocalReply> reply = watcher->Receive(LongWait());
    ASSERT_TRUE(reply.ok()) << reply.status();
    EXPECT_EQ(reply->id, id);
    EXPECT_EQ(reply->answer.outcome, Outcome::kNotHeld);
    EXPECT_EQ(reply->loss, LossReason::kReleased);
  }
  // What is lost already.
  EXPECT_EQ(Call(*watcher, await).answer.outcome, Outcome::kNotHeld);
}

TEST_F(LocalTest, AWaiterThatDisconnectsLeavesTheQueue) {
  const auto holder = Connect();
  ASSERT_EQ(Call(*holder, AcquireOf("key")).answer.outcome, Outcome::kOk);
  const auto waiters = [&] {
    return Call(*holder, {.operation = LocalOperation::kListLocks})
        .answer.locks[0]
        .waiters;
  };
  const absl::Time deadline = absl::Now() + LongWait();
  {
    const auto waiter = Connect();
    LocalRequest acquire = AcquireOf("key");
    acquire.lock.wait = LongWait();
    waiter->Send(acquire);
    ASSERT_TRUE(waiter->Flush().ok());
    while (waiters() != 1) ASSERT_LT(absl::Now(), deadline);
  }
  while (waiters() != 0) ASSERT_LT(absl::Now(), deadline);
}

TEST_F(LocalTest, WithdrawsAWaiter) {
  const auto holder = Connect();
  ASSERT_EQ(Call(*holder, AcquireOf("key")).answer.outcome, Outcome::kOk);
  const auto client = Connect();
  LocalRequest acquire = AcquireOf("key");
  acquire.lock.wait = LongWait();
  const uint64_t id = client->Send(acquire);
  EXPECT_EQ(
      Call(*client, {.operation = LocalOperation::kWithdraw, .withdrawn = id})
          .answer.outcome,
      Outcome::kOk);
  const absl::StatusOr<LocalReply> reply = client->Receive(LongWait());
  ASSERT_TRUE(reply.ok()) << reply.status();
  EXPECT_EQ(reply->id, id);
  EXPECT_EQ(reply->answer.outcome, Outcome::kWithdrawn);
}

TEST_F(LocalTest, CarriesManyRequestsAtATime) {
  const auto client = Connect();
  constexpr int kRequests = 2000;
  for (int i = 0; i < kRequests; ++i) {
    LocalRequest acquire = AcquireOf(absl::StrCat("key", i));
    acquire.release_on_disconnect = true;
    client->Send(acquire);
  }
  ASSERT_TRUE(client->Flush().ok());
  uint64_t ids = 0;
  for (int i = 0; i < kRequests; ++i) {
    const absl::StatusOr<LocalReply> reply = client->Receive(LongWait());
    ASSERT_TRUE(reply.ok()) << reply.status();
    EXPECT_EQ(reply->answer.outcome, Outcome::kOk);
    ids += reply->id;
  }
  EXPECT_EQ(ids, uint64_t{kRequests} * (kRequests + 1) / 2);
}

TEST_F(LocalTest, TellsItsStatusAndItsMembers) {
  const auto client = Connect();
  const LocalReply status =
      Call(*client, {.operation = LocalOperation::kStatus});
  ASSERT_TRUE(status.status.has_value());
  EXPECT_EQ(status.status->name, agent_->name());
  EXPECT_EQ(status.status->address, agent_->address());
  EXPECT_EQ(status.status->role, MemberRole::kLeader);
  EXPECT_TRUE(status.status->standing.has_session);
  for (const bool is_local : {false, true}) {
    const LocalReply members =
        Call(*client,
             {.operation = LocalOperation::kListMembers, .is_local = is_local});
    ASSERT_EQ(members.answer.members.size(), 1u);
    EXPECT_EQ(members.answer.members[0].id, status.status->id);
  }
}

TEST_F(LocalTest, SaysWhenARequestBreaksALimit) {
  const auto client = Connect();
  EXPECT_EQ(Call(*client, AcquireOf("")).answer.outcome, Outcome::kInvalid);
  EXPECT_EQ(Call(*client, AcquireOf(std::string(1025, 'x'))).answer.outcome,
            Outcome::kInvalid);
  LocalRequest acquire = AcquireOf("key");
  acquire.lock.ttl = absl::InfiniteDuration();
  EXPECT_EQ(Call(*client, acquire).answer.outcome, Outcome::kInvalid);
}

TEST_F(LocalTest, LeavesWhenAsked) {
  const auto client = Connect();
  EXPECT_EQ(Call(*client, {.operation = LocalOperation::kLeave}).answer.outcome,
            Outcome::kOk);
  EXPECT_EQ(Call(*client, AcquireOf("key")).answer.outcome, Outcome::kLeaving);
}

TEST_F(LocalTest, GarbageEndsItsConnectionAndNoOther) {
  const auto client = Connect();
  const std::string kGarbage[] = {
      "GET / HTTP/1.1\r\n\r\n",
      std::string("\0\0\0\0", 4),
      std::string("\7\0\0\0garbage", 11),
  };
  uint64_t expected = 0;
  for (const std::string& garbage : kGarbage) {
    const FileDescriptor stranger = ConnectRaw();
    ASSERT_EQ(send(stranger.get(), garbage.data(), garbage.size(), 0),
              static_cast<ssize_t>(garbage.size()));
    char byte;
    EXPECT_LE(read(stranger.get(), &byte, 1), 0);
    EXPECT_EQ(Malformed(*client), ++expected);
  }
}

TEST_F(LocalTest, ItsFileIsForItsUserAlone) {
  struct stat status;
  ASSERT_EQ(stat(path_.c_str(), &status), 0);
  EXPECT_EQ(status.st_mode & 0777, 0600u);
}

TEST(LocalServerTest, MembersOfAGroupMayBeLetIn) {
  const std::string path = NewPath();
  CoordinatorOptions options = Agent(path);
  options.local_socket_group = absl::StrCat(getegid());
  const auto agent = Coordinator::Create(options);
  ASSERT_TRUE(agent.ok()) << agent.status();
  struct stat status;
  ASSERT_EQ(stat(path.c_str(), &status), 0);
  EXPECT_EQ(status.st_mode & 0777, 0660u);
  EXPECT_EQ(status.st_gid, getegid());
  EXPECT_TRUE(LocalClient::Connect(path).ok());
  options.local_socket = NewPath();
  options.local_socket_group = "no such group";
  EXPECT_TRUE(absl::IsInvalidArgument(Coordinator::Create(options).status()));
}

TEST(LocalServerTest, AFolderThatIsMissingOrOpenToOthersIsRefused) {
  const absl::Status missing =
      Coordinator::Create(Agent("/no/such/folder/a.sock")).status();
  EXPECT_TRUE(absl::IsNotFound(missing)) << missing;
  const std::string folder = NewPath();
  ASSERT_EQ(mkdir(folder.c_str(), 0700), 0);
  ASSERT_EQ(chmod(folder.c_str(), 0777), 0);
  const std::string path = folder + "/a.sock";
  const absl::Status open = Coordinator::Create(Agent(path)).status();
  EXPECT_TRUE(absl::IsPermissionDenied(open)) << open;
  EXPECT_TRUE(absl::IsPermissionDenied(LocalClient::Connect(path).status()));
  rmdir(folder.c_str());
}

// A listener that accepts nobody, and connections that fill its queue.
class BusyAgent {
 public:
  explicit BusyAgent(const std::string& path)
      : listener_(socket(AF_UNIX, SOCK_STREAM, 0)) {
    const SocketAddress name = ToUnixAddress(path).value();
    EXPECT_EQ(bind(listener_.get(), name.get(), name.length), 0);
    EXPECT_EQ(listen(listener_.get(), 1), 0);
    for (;;) {
      FileDescriptor fd(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0));
      if (connect(fd.get(), name.get(), name.length) != 0) break;
      waiting_.push_back(std::move(fd));
    }
    EXPECT_EQ(errno, EAGAIN);
  }

  void AcceptAll() {
    while (accepted_.size() < waiting_.size()) {
      accepted_.emplace_back(accept(listener_.get(), nullptr, nullptr));
    }
  }

 private:
  FileDescriptor listener_;
  std::vector<FileDescriptor> waiting_;
  std::vector<FileDescriptor> accepted_;
};

TEST(LocalClientTest, WaitsForABusyAgentToAcceptIt) {
  const std::string path = NewPath();
  BusyAgent agent(path);
  int looks = 0;
  const auto client =
      LocalClient::Connect(path, {.timeout = LongWait(), .is_interrupted = [&] {
                                    if (++looks == 2) agent.AcceptAll();
                                    return false;
                                  }});
  EXPECT_TRUE(client.ok()) << client.status();
  EXPECT_GE(looks, 2);
}

TEST(LocalClientTest, GivesUpOnABusyAgentInTimeOrWhenInterrupted) {
  const std::string path = NewPath();
  const BusyAgent agent(path);
  const absl::Status late =
      LocalClient::Connect(path, {.timeout = absl::Milliseconds(1)}).status();
  EXPECT_TRUE(absl::IsUnavailable(late)) << late;
  EXPECT_TRUE(absl::StrContains(late.message(), "accepted")) << late;
  const absl::Status interrupted =
      LocalClient::Connect(
          path, {.timeout = LongWait(), .is_interrupted = [] { return true; }})
          .status();
  EXPECT_TRUE(absl::IsCancelled(interrupted)) << interrupted;
}

TEST(LocalClientTest, NamesAllPlacesAtWhichNobodyListens) {
  const absl::Status status =
      LocalClient::ConnectToAny({"/no/such/one.sock", "/no/such/two.sock"}, {})
          .status();
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  EXPECT_TRUE(absl::StrContains(status.message(), "one.sock")) << status;
  EXPECT_TRUE(absl::StrContains(status.message(), "two.sock")) << status;
}

TEST_F(LocalTest, ALiveAgentsSocketIsNotTaken) {
  const absl::Status status = Coordinator::Create(Agent(path_)).status();
  EXPECT_TRUE(absl::IsAlreadyExists(status)) << status;
}

TEST_F(LocalTest, AClientOutlivesItsAgent) {
  const auto client = Connect();
  agent_.reset();
  const absl::StatusOr<LocalReply> reply =
      client->Call(AcquireOf("key"), LongWait());
  // The connection is gone before anything was sent: nothing is unknown.
  EXPECT_TRUE(absl::IsUnavailable(reply.status())) << reply.status();
  EXPECT_TRUE(absl::IsUnavailable(LocalClient::Connect(path_).status()));
}

TEST(LocalServerTest, ADeadAgentsFileIsReplaced) {
  const std::string path = NewPath();
  {
    const FileDescriptor dead(socket(AF_UNIX, SOCK_STREAM, 0));
    const SocketAddress name = ToUnixAddress(path).value();
    ASSERT_EQ(bind(dead.get(), name.get(), name.length), 0);
  }
  EXPECT_TRUE(Coordinator::Create(Agent(path)).ok());
}

// Somebody removed it, and started another agent.
TEST(LocalServerTest, AnAgentRemovesItsOwnFileOnly) {
  const std::string path = NewPath();
  std::unique_ptr<Coordinator> first = Coordinator::Create(Agent(path)).value();
  // In one step, because an agent restores a socket that was removed.
  const std::string other = NewPath();
  const std::unique_ptr<Coordinator> second =
      Coordinator::Create(Agent(other)).value();
  const std::string alias = NewPath();
  ASSERT_EQ(link(other.c_str(), alias.c_str()), 0);
  ASSERT_EQ(rename(alias.c_str(), path.c_str()), 0);
  first.reset();
  EXPECT_TRUE(LocalClient::Connect(path).ok());
}

// Else the second would replace the file of the first, which nobody reaches
// then.
TEST(LocalServerTest, OfTwoThatStartAtOnceOneWaits) {
  const std::string path = NewPath();
  {
    const FileDescriptor dead(socket(AF_UNIX, SOCK_STREAM, 0));
    const SocketAddress name = ToUnixAddress(path).value();
    ASSERT_EQ(bind(dead.get(), name.get(), name.length), 0);
  }
  // Another agent is about to replace it.
  FileDescriptor other(
      open((path + ".lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  ASSERT_EQ(flock(other.get(), LOCK_EX), 0);
  absl::StatusOr<std::unique_ptr<Coordinator>> agent;
  std::thread thread([&] { agent = Coordinator::Create(Agent(path)); });
  absl::SleepFor(absl::Milliseconds(100));
  EXPECT_FALSE(LocalClient::Connect(path).ok());
  other.Close();
  thread.join();
  ASSERT_TRUE(agent.ok()) << agent.status();
  EXPECT_TRUE(LocalClient::Connect(path).ok());
}

TEST(LocalServerTest, WhoWaitsForThousandsLeavesRoomForOthers) {
  const std::string path = NewPath();
  CoordinatorOptions options = Agent(path);
  options.limits.acquires_max = 105;
  const std::unique_ptr<Coordinator> agent =
      Coordinator::Create(std::move(options)).value();
  ASSERT_TRUE(agent->Connect(LongWait()).ok());
  const absl::StatusOr<HeldLock> held = agent->Lock("key", LongTtl());
  ASSERT_TRUE(held.ok());
  const std::unique_ptr<LocalClient> greedy =
      LocalClient::Connect(path).value();
  for (int i = 0; i < 100; ++i) {
    LocalRequest acquire = AcquireOf("key");
    acquire.lock.wait = LongWait();
    greedy->Send(acquire);
  }
  LocalRequest last = AcquireOf("key");
  last.lock.wait = LongWait();
  EXPECT_EQ(greedy->Call(last, LongWait())->answer.outcome, Outcome::kBusy);
  // The share is that of its process, however many connections it opens.
  const std::unique_ptr<LocalClient> again = LocalClient::Connect(path).value();
  EXPECT_EQ(again->Call(last, LongWait())->answer.outcome, Outcome::kBusy);
  EXPECT_EQ(again->Call(AcquireOf("free"), LongWait())->answer.outcome,
            Outcome::kOk);
  EXPECT_THAT(
      again->Call(StatusRequest(), LongWait())->status->problems,
      testing::Contains(testing::HasSubstr("reserved for other clients")));
  EXPECT_TRUE(Briefly(agent->TryLock("other", LongTtl())).ok());
}

TEST(LocalServerTest, AFileThatIsNoSocketIsLeftAlone) {
  const std::string path = NewPath();
  const FileDescriptor file(open(path.c_str(), O_CREAT | O_WRONLY, 0600));
  ASSERT_TRUE(file.is_open());
  const absl::Status status = Coordinator::Create(Agent(path)).status();
  EXPECT_TRUE(absl::IsAlreadyExists(status)) << status;
  EXPECT_EQ(access(path.c_str(), F_OK), 0);
  unlink(path.c_str());
}

// --- The protocol -----------------------------------------------------------

LocalReply FullReply() {
  const LockInfo lock = {.key = std::string("k\0y", 3),
                         .token = FencingToken(789),
                         .holder = {.node = {.high = 1, .low = 2}, .number = 3},
                         .holder_name = "holder",
                         .owner = "owner",
                         .remaining = -absl::Milliseconds(5),
                         .lease_remaining = absl::Minutes(2),
                         .session_remaining = -absl::Milliseconds(5),
                         .waiters = 4,
                         .revoke_reason = "it hangs"};
  const MemberInfo member = {.id = {.high = 5, .low = 6},
                             .name = "member",
                             .address = *Address::Parse("[2001:db8::1]:7946"),
                             .state = MemberState::kSuspect,
                             .role = MemberRole::kVoter,
                             .zone = "north"};
  return {{.id = 42,
           .answer = {.outcome = Outcome::kHeld,
                      .token = lock.token,
                      .holder = lock,
                      .locks = {lock, lock},
                      .waiters = {{.session = lock.holder,
                                   .name = "waiter",
                                   .owner = "its owner"}},
                      .more = true,
                      .members = {member},
                      .text = "text"},
           .belief = absl::Milliseconds(13),
           .loss = LossReason::kRevoked},
          AgentStatus{.id = member.id,
                      .name = "agent",
                      .address = member.address,
                      .is_leaving = true,
                      .role = MemberRole::kLearner,
                      .session_ttl_max = absl::Hours(22),
                      .survival = {.voters = {{.id = member.id,
                                               .name = "v\n",
                                               .is_alive = true,
                                               .zone = "north",
                                               .has_disk_problem = true}},
                                   .has_majority = true,
                                   .deaths = 3,
                                   .zones = {{.name = "north",
                                              .voters = 1,
                                              .is_loss_tolerated = true}}},
                      .outage = {.kind = Outage::Kind::kMajorityLost,
                                 .leaderless = absl::Seconds(7),
                                 .hears_nobody = true,
                                 .voters = 3,
                                 .missing = {{.id = member.id,
                                              .name = "gone\n",
                                              .address = member.address,
                                              .silent = absl::Seconds(8)}}},
                      .snapshots_installed = 11,
                      .impersonations = 19,
                      .unasked = 20,
                      .strangers_refused = 14,
                      .members_refused = 15,
                      .streams_closed = 16,
                      .streams_refused = 17,
                      .links_stuck = 18,
                      .longest_turn = absl::Milliseconds(21),
                      .busiest_turn = absl::Milliseconds(4),
                      .saves = {.saves = 3,
                                .total = absl::Milliseconds(5),
                                .longest = absl::Milliseconds(2)},
                      .local_malformed = 12,
                      .zone = "north",
                      .stalled = absl::Seconds(9),
                      .election_timeout = absl::Seconds(2),
                      .round_trip = absl::Seconds(1)}};
}

TEST(LocalProtocolTest, RepliesSurviveTheTrip) {
  const LocalReply reply = FullReply();
  const absl::StatusOr<LocalReply> read = DecodeLocalReply(EncodeLocal(reply));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->id, reply.id);
  EXPECT_EQ(read->answer.outcome, reply.answer.outcome);
  EXPECT_EQ(read->answer.token, reply.answer.token);
  EXPECT_EQ(read->answer.holder, reply.answer.holder);
  EXPECT_EQ(read->answer.locks, reply.answer.locks);
  EXPECT_EQ(read->answer.more, reply.answer.more);
  EXPECT_EQ(read->answer.members, reply.answer.members);
  EXPECT_EQ(read->answer.waiters, reply.answer.waiters);
  EXPECT_EQ(read->answer.text, reply.answer.text);
  ASSERT_TRUE(read->status.has_value());
  EXPECT_EQ(read->status->address, reply.status->address);
  EXPECT_EQ(read->status->role, reply.status->role);
  EXPECT_EQ(read->status->session_ttl_max, absl::Hours(22));
  EXPECT_EQ(read->status->survival, reply.status->survival);
  EXPECT_EQ(read->status->outage, reply.status->outage);
  EXPECT_EQ(read->status->snapshots_installed, 11u);
  EXPECT_EQ(read->status->local_malformed, 12u);
  EXPECT_EQ(read->status->strangers_refused, 14u);
  EXPECT_EQ(read->status->members_refused, 15u);
  EXPECT_EQ(read->status->streams_closed, 16u);
  EXPECT_EQ(read->status->streams_refused, 17u);
  EXPECT_EQ(read->status->links_stuck, 18u);
  EXPECT_EQ(read->status->impersonations, 19u);
  EXPECT_EQ(read->status->unasked, 20u);
  EXPECT_EQ(read->status->longest_turn, absl::Milliseconds(21));
  EXPECT_EQ(read->status->busiest_turn, absl::Milliseconds(4));
  EXPECT_EQ(read->status->saves.saves, 3u);
  EXPECT_EQ(read->status->saves.total, absl::Milliseconds(5));
  EXPECT_EQ(read->status->saves.longest, absl::Milliseconds(2));
  EXPECT_TRUE(read->status->is_leaving);
  EXPECT_EQ(read->status->zone, "north");
  EXPECT_EQ(read->status->stalled, absl::Seconds(9));
  EXPECT_EQ(read->status->election_timeout, absl::Seconds(2));
  EXPECT_EQ(read->status->round_trip, absl::Seconds(1));
  EXPECT_EQ(read->belief, reply.belief);
  EXPECT_EQ(read->loss, reply.loss);
}

TEST(LocalProtocolTest, AnAnswerAloneHasTheBytesOfItsReply) {
  const Answer answers[] = {
      {.outcome = Outcome::kOk},
      {.outcome = Outcome::kOk, .token = FencingToken(FencingToken::kMax)},
      {.outcome = Outcome::kNotHeld},
      {.outcome = Outcome::kOk, .holder = LockInfo()},
      {.outcome = Outcome::kOk, .locks = {{}}},
      {.outcome = Outcome::kOk, .waiters = {{}}},
      {.outcome = Outcome::kOk, .more = true},
      {.outcome = Outcome::kOk, .members = {{}}},
      {.outcome = Outcome::kOk, .text = "text"},
      {.outcome = Outcome::kOk, .term = Term(1)},
      {.outcome = Outcome::kOk, .remaining = absl::Seconds(1)},
      {.outcome = Outcome::kOk, .values = {"value"}},
      {.outcome = Outcome::kOk, .news = {.events = {{}}}},
      {.outcome = Outcome::kOk, .news = {.next = {ClusterId{1, 1}}}},
      {.outcome = Outcome::kOk, .news = {.missed = true}}};
  for (const Answer& answer : answers) {
    for (const uint64_t id : {uint64_t{0}, uint64_t{1}, UINT64_MAX}) {
      std::string bytes;
      EncodeLocal(AgentReply{.id = id, .answer = answer},
                  [&](absl::string_view it) { bytes = std::string(it); });
      EXPECT_EQ(bytes, EncodeLocal(LocalReply{{.id = id, .answer = answer}}))
          << id << " " << &answer - answers;
    }
  }
}

TEST(LocalProtocolTest, RequestsSurviveTheTrip) {
  const LocalRequest request = {
      .id = 1,
      .operation = LocalOperation::kAcquire,
      .lock = {.key = std::string("k\0y", 3),
               .ttl = absl::Seconds(3),
               .wait = absl::Seconds(4),
               .owner = "owner",
               .releases_itself = true},
      .token = FencingToken(789),
      .release_on_disconnect = true,
      .keep_renewed = true,
      .withdrawn = 5,
      .list = {.prefix = "p", .after = "a", .limit = 6},
      .is_local = true};
  const absl::StatusOr<LocalRequest> read =
      DecodeLocalRequest(EncodeLocal(request));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->id, request.id);
  EXPECT_EQ(read->operation, request.operation);
  EXPECT_EQ(read->lock.key, request.lock.key);
  EXPECT_EQ(read->lock.owner, request.lock.owner);
  EXPECT_EQ(read->token, request.token);
  EXPECT_EQ(read->lock.ttl, request.lock.ttl);
  EXPECT_EQ(read->lock.wait, request.lock.wait);
  EXPECT_EQ(read->release_on_disconnect, request.release_on_disconnect);
  EXPECT_EQ(read->keep_renewed, request.keep_renewed);
  EXPECT_EQ(read->lock.releases_itself, request.lock.releases_itself);
  EXPECT_EQ(read->withdrawn, request.withdrawn);
  EXPECT_EQ(read->list.prefix, request.list.prefix);
  EXPECT_EQ(read->list.after, request.list.after);
  EXPECT_EQ(read->list.limit, request.list.limit);
  EXPECT_EQ(read->is_local, request.is_local);
}

TEST(LocalProtocolTest, NeitherIsReadAsTheOther) {
  EXPECT_FALSE(DecodeLocalReply(EncodeLocal(LocalRequest())).ok());
  EXPECT_FALSE(DecodeLocalRequest(EncodeLocal(LocalReply())).ok());
}

// Whatever the damage: an error or a value within the limits, never a crash.
TEST(LocalProtocolTest, DamageIsSurvived) {
  const std::string messages[] = {EncodeLocal(FullReply()),
                                  EncodeLocal(AcquireOf("key"))};
  Random random(1);
  for (const std::string& message : messages) {
    for (int i = 0; i < 20000; ++i) {
      std::string damaged = message;
      for (uint64_t n = random.Between(1, 4); n > 0; --n) {
        damaged[random.Below(damaged.size())] =
            static_cast<char>(random.Below(256));
      }
      if (random.Chance(1, 4)) damaged.resize(random.Below(damaged.size()));
      static_cast<void>(DecodeLocalReply(damaged).ok());
      static_cast<void>(DecodeLocalRequest(damaged).ok());
    }
  }
}

}  // namespace
}  // namespace cachalot
