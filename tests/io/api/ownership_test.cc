#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "io/api/held_lock.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "io/service/status_codes.h"
#include "tests/io/testing/members.h"
#include "tests/runner/socket_path.h"
#include "tests/io/testing/briefly.h"

// Who may renew and release a lock, and who is told that it is lost.

namespace cachalot {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// One member, with a local socket.
class OwnershipTest : public testing::Test {
 protected:
  OwnershipTest() : path_(TestSocketPath("agent.sock")) {
    CoordinatorOptions options = Founder();
    options.local_socket = path_;
    member_ = StartFounder(std::move(options));
  }

  HeldLock Take(absl::string_view key, LockOptions options = {}) {
    absl::StatusOr<HeldLock> lock =
        member_->TryLock(key, LongTtl(), std::move(options));
    EXPECT_TRUE(lock.ok()) << lock.status();
    return *std::move(lock);
  }

  // Asks through the local socket.
  Answer Ask(LocalRequest request) {
    const std::unique_ptr<LocalClient> client =
        LocalClient::Connect(path_).value();
    absl::StatusOr<LocalReply> reply = client->Call(request, LongWait());
    EXPECT_TRUE(reply.ok()) << reply.status();
    return reply->answer;
  }

  Answer AskToRelease(std::string owner, FencingToken token = {}) {
    return Ask({.operation = LocalOperation::kRelease,
                .lock = {.key = "key", .owner = std::move(owner)},
                .token = token});
  }

  Answer AskToRenew(std::string owner, FencingToken token = {}) {
    return Ask(
        {.operation = LocalOperation::kRenew,
         .lock = {.key = "key", .ttl = LongTtl(), .owner = std::move(owner)},
         .token = token});
  }

  Answer AskToLock(std::string owner) {
    return Ask(
        {.operation = LocalOperation::kAcquire,
         .lock = {.key = "key", .ttl = LongTtl(), .owner = std::move(owner)}});
  }

  const std::string path_;
  std::unique_ptr<Coordinator> member_;
};

void ExpectAskedForProof(const absl::Status& status) {
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  EXPECT_THAT(std::string(status.message()),
              HasSubstr("pass the token or the owner"));
}

// Two threads that try the same key: the one that was refused gives up what it
// does not have.
TEST_F(OwnershipTest, AKeyAloneIsNoProof) {
  Changes changes;
  LockOptions options;
  options.on_change = changes.callback();
  const HeldLock winner = Take("pool", std::move(options));
  EXPECT_FALSE(Briefly(member_->TryLock("pool", LongTtl())).ok());
  ExpectAskedForProof(member_->Release("pool", ""));
  ExpectAskedForProof(member_->Release("pool", FencingToken()));
  ExpectAskedForProof(member_->Renew("pool", LongTtl(), ""));
  ExpectAskedForProof(member_->Renew("pool", LongTtl(), FencingToken()));
  EXPECT_EQ(winner.state(), Belief::kHeld);
  EXPECT_THAT(changes.all(), IsEmpty());
}

TEST_F(OwnershipTest, TheTokenIsProof) {
  const HeldLock lock = Take("key", OwnedBy("mine"));
  EXPECT_TRUE(member_->Renew("key", LongTtl(), lock.token()).ok());
  EXPECT_TRUE(member_->Release("key", lock.token()).ok());
  EXPECT_EQ(lock.loss_reason(), LossReason::kReleased);
  EXPECT_EQ(lock.remaining(), absl::ZeroDuration());
  EXPECT_TRUE(
      absl::IsFailedPrecondition(member_->Release("key", lock.token())));
  // A token of the past does no harm to who came after.
  const HeldLock next = Take("key", OwnedBy("mine"));
  EXPECT_TRUE(
      absl::IsFailedPrecondition(member_->Release("key", lock.token())));
  EXPECT_TRUE(absl::IsFailedPrecondition(
      member_->Renew("key", LongTtl(), lock.token())));
  EXPECT_EQ(next.state(), Belief::kHeld);
}

TEST_F(OwnershipTest, TheOwnerIsProofWhereItTookTheLock) {
  const HeldLock lock = Take("key", OwnedBy("pool"));
  EXPECT_TRUE(member_->Renew("key", LongTtl(), "pool").ok());
  const absl::Status refused = member_->Release("key", "other");
  EXPECT_TRUE(absl::IsPermissionDenied(refused)) << refused;
  EXPECT_THAT(std::string(refused.message()), HasSubstr("\"pool\""));
  EXPECT_TRUE(absl::IsFailedPrecondition(member_->Release("none", "pool")));
  EXPECT_EQ(lock.state(), Belief::kHeld);
  EXPECT_TRUE(member_->Release("key", "pool").ok());
}

TEST_F(OwnershipTest, ALockWithoutOwnerIsNobodysByName) {
  const HeldLock lock = Take("key");
  const absl::Status refused = member_->Release("key", "pool");
  EXPECT_TRUE(absl::IsPermissionDenied(refused)) << refused;
  EXPECT_THAT(std::string(refused.message()),
              HasSubstr("pass the lock's token"));
  EXPECT_EQ(lock.state(), Belief::kHeld);
}

TEST_F(OwnershipTest, TheLocalSocketDoesNotReleaseTheProgramsLock) {
  Changes changes;
  LockOptions options = OwnedBy("pool");
  options.on_change = changes.callback();
  const HeldLock lock = Take("key", std::move(options));
  for (const char* owner : {"", "pool", "other"}) {
    for (const Answer& refused : {AskToRelease(owner), AskToRenew(owner)}) {
      EXPECT_EQ(refused.outcome,
                *owner == '\0' ? Outcome::kInvalid : Outcome::kNotHeld);
      EXPECT_THAT(refused.text, HasSubstr("token"));
    }
  }
  EXPECT_EQ(AskToRelease("", lock.token()).outcome, Outcome::kNotHeld);
  EXPECT_EQ(lock.state(), Belief::kHeld);
  EXPECT_THAT(changes.all(), IsEmpty());
}

TEST_F(OwnershipTest, TheProgramDoesNotReleaseALocalLock) {
  const Answer granted = AskToLock("pool");
  ASSERT_EQ(granted.outcome, Outcome::kOk);
  EXPECT_FALSE(member_->Release("key", "pool").ok());
  EXPECT_FALSE(member_->Renew("key", LongTtl(), "pool").ok());
  EXPECT_FALSE(member_->Release("key", granted.token).ok());
  EXPECT_EQ(AskToRenew("pool").outcome, Outcome::kOk);
}

// Three shells that run `try key && work; release key`.
TEST_F(OwnershipTest, AShellThatLostDoesNotReleaseTheWinnersLock) {
  const Answer winner = AskToLock("");
  ASSERT_EQ(winner.outcome, Outcome::kOk);
  EXPECT_EQ(AskToLock("").outcome, Outcome::kHeld);
  const Answer refused = AskToRelease("");
  EXPECT_EQ(refused.outcome, Outcome::kInvalid);
  EXPECT_THAT(refused.text, HasSubstr("pass the token or the owner"));
  EXPECT_EQ(AskToLock("").outcome, Outcome::kHeld);
  EXPECT_EQ(AskToRelease("", winner.token).outcome, Outcome::kOk);
}

// --- Each loss is told once, with its reason ---------------------------------

TEST_F(OwnershipTest, ItsHolderIsToldOfEachLossOnce) {
  const struct {
    const char* name;
    std::function<void(const HeldLock&)> lose;
    LossReason reason;
  } kLosses[] = {
      {"by owner",
       [&](const HeldLock&) {
         EXPECT_TRUE(member_->Release("key", "pool").ok());
       },
       LossReason::kReleased},
      {"by token",
       [&](const HeldLock& lock) {
         EXPECT_TRUE(member_->Release("key", lock.token()).ok());
       },
       LossReason::kReleased},
      {"by both at once",
       [&](const HeldLock& lock) {
         absl::Notification is_done;
         member_->ReleaseAsync("key", lock.token(), [](absl::Status) {});
         member_->ReleaseAsync("key", "pool",
                               [&](absl::Status) { is_done.Notify(); });
         is_done.WaitForNotification();
       },
       LossReason::kReleased},
      {"by time",
       [](const HeldLock& lock) {
         while (lock.remaining() > absl::ZeroDuration()) {
         }
       },
       LossReason::kExpired},
      {"by leaving",
       [&](const HeldLock&) { EXPECT_TRUE(member_->Leave().ok()); },
       LossReason::kLeft},
  };
  for (const auto& loss : kLosses) {
    SCOPED_TRACE(loss.name);
    Changes changes;
    LockOptions options = OwnedBy("pool");
    options.on_change = changes.callback();
    const absl::Duration ttl = loss.reason == LossReason::kExpired
                                   ? absl::Milliseconds(150)
                                   : LongTtl();
    absl::StatusOr<HeldLock> lock = member_->Lock("key", ttl, options);
    ASSERT_TRUE(lock.ok()) << lock.status();
    loss.lose(*lock);
    EXPECT_THAT(changes.AwaitLosses(), ElementsAre(loss.reason));
    EXPECT_EQ(changes.all().back().token, lock->token());
    EXPECT_EQ(lock->loss_reason(), loss.reason);
    // What comes after says nothing twice.
    EXPECT_FALSE(lock->Release().ok());
    EXPECT_THAT(changes.AwaitLosses(), ElementsAre(loss.reason));
  }
}

TEST_F(OwnershipTest, HoldersAreToldThatTheirMemberWasClosed) {
  Changes changes;
  LockOptions options;
  options.on_change = changes.callback();
  const HeldLock lock = Take("key", options);
  HeldLock detached = Take("detached", options);
  detached.Detach();
  member_.reset();
  EXPECT_THAT(changes.AwaitLosses(),
              ElementsAre(LossReason::kClosed, LossReason::kClosed));
  EXPECT_EQ(lock.remaining(), absl::ZeroDuration());
  EXPECT_EQ(lock.loss_reason(), LossReason::kClosed);
}

// A waiter's lease counts from the last time that its place was confirmed,
// which is every few seconds.
TEST_F(OwnershipTest, WhoWaitedIsRenewedInTime) {
  constexpr int kLocks = 20;
  std::vector<HeldLock> held;
  absl::Mutex mutex;
  std::vector<HeldLock> granted;
  std::vector<std::stop_token> tokens;
  for (int i = 0; i < kLocks; ++i) {
    held.push_back(Take(absl::StrCat(i)));
    LockOptions options;
    options.renew = true;
    member_->LockAsync(absl::StrCat(i), absl::Seconds(6), std::move(options),
                       [&](absl::StatusOr<HeldLock> lock) {
                         const absl::MutexLock guard(&mutex);
                         if (!lock.ok()) return;
                         tokens.push_back(lock->stop_token());
                         granted.push_back(*std::move(lock));
                       });
  }
  for (HeldLock& lock : held) {
    EXPECT_TRUE(lock.Release().ok());
    absl::SleepFor(absl::Milliseconds(170));
  }
  absl::SleepFor(absl::Milliseconds(2500));
  std::vector<HeldLock> all;
  {
    const absl::MutexLock guard(&mutex);
    all.swap(granted);
    EXPECT_EQ(tokens.size(), size_t{kLocks});
    for (const std::stop_token& token : tokens) {
      EXPECT_FALSE(token.stop_requested());
    }
  }
}

TEST_F(OwnershipTest, AReleaseInACallbackGivesTheLockUp) {
  HeldLock lock = Take("key");
  absl::Notification is_done;
  member_->GetMembersAsync([&](const auto&) {
    EXPECT_TRUE(absl::IsFailedPrecondition(lock.Release()));
    is_done.Notify();
  });
  is_done.WaitForNotification();
  EXPECT_EQ(lock.remaining(), absl::ZeroDuration());
  LockOptions options;
  options.wait = LongWait();
  EXPECT_TRUE(Briefly(member_->Lock("key", LongTtl(), std::move(options))).ok());
}

TEST_F(OwnershipTest, AHolderIsNotToldOfWhatItsOwnHandleDoes) {
  Changes changes;
  LockOptions options;
  options.on_change = changes.callback();
  {
    HeldLock lock = Take("released", options);
    EXPECT_TRUE(lock.Release().ok());
    const HeldLock dropped = Take("dropped", options);
  }
  // Released in the order of asking: the last has been released by now.
  { const HeldLock lock = Take("another"); }
  while (!member_->GetLocks()->empty()) {
  }
  EXPECT_THAT(changes.all(), IsEmpty());
}

}  // namespace
}  // namespace cachalot
