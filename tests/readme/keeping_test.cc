#include "tests/readme/keeping.h"

#include <future>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "cachalot/coordinator.h"
#include "gtest/gtest.h"
#include "tests/readme/loss.inc"

namespace {

cachalot::Coordinator* member = nullptr;
std::string holder;  // whoever held the lock that the function runs under

std::string OwnerOf(const std::string& key) {
  const auto locks = member->GetLocks(key);
  if (!locks.ok()) return locks.status().ToString();
  if (locks->size() > 1) return "held more than once";
  return locks->empty() ? "not held" : "held by " + (*locks)[0].holder_name;
}

class KeepingTest : public testing::Test {
 protected:
  KeepingTest() {
    cachalot::CoordinatorOptions options;
    options.bind = "127.0.0.1:0";
    options.seeds = {"127.0.0.1:0"};
    options.bootstrap = true;
    options.name = "n1";
    options.birth_delay = absl::Milliseconds(20);
    coordinator_ = cachalot::Coordinator::Create(std::move(options)).value();
    member = coordinator_.get();
    EXPECT_TRUE(member->Connect(absl::Seconds(30)).ok());
    holder.clear();
  }

  std::unique_ptr<cachalot::Coordinator> coordinator_;
};

TEST_F(KeepingTest, TheBackupRunsUnderItsLock) {
  EXPECT_TRUE(BackUpOnce(*coordinator_).ok());
  EXPECT_EQ(holder, "held by n1");
  EXPECT_EQ(OwnerOf("backup"), "not held");
}

TEST_F(KeepingTest, TheShardIsKept) {
  {
    const auto shard = KeepShard(*coordinator_, {});
    ASSERT_TRUE(shard.ok()) << shard.status();
    EXPECT_EQ(OwnerOf("shard-7"), "held by n1");
    std::stop_source shutdown;
    shutdown.request_stop();
    EXPECT_TRUE(absl::IsCancelled(
        KeepShard(*coordinator_, shutdown.get_token()).status()));
  }
  EXPECT_TRUE(absl::StatusOr<cachalot::HeldLock>(
                  coordinator_->Lock("shard-7", absl::Seconds(1)))
                  .ok());
}

TEST_F(KeepingTest, TheLeaderLeads) {
  EXPECT_TRUE(Lead(*coordinator_, {}).ok());
  EXPECT_EQ(holder, "held by n1");
  EXPECT_EQ(OwnerOf("election/scheduler"), "not held");
}

TEST_F(KeepingTest, TheThreePlainCallsWork) {
  EXPECT_EQ(LockByKey(*member), absl::OkStatus());
}

TEST_F(KeepingTest, TheHolderGivesWay) {
  const cachalot::EventCursor before = member->Get("shard")->cursor;
  auto holds = std::async([] { return GiveWay(*member); });
  ASSERT_TRUE(member->Watch("shard", {.from = before}).ok());
  EXPECT_EQ(absl::StatusOr<cachalot::HeldLock>(
                member->Lock("shard", absl::Seconds(30)))
                ->value(),
            "go on at page 17");
  EXPECT_TRUE(holds.get().ok());
}

TEST_F(KeepingTest, TheReaderBecomesAWriter) {
  Page page;
  EXPECT_TRUE(Refresh(*coordinator_, page).ok());
  EXPECT_EQ(holder, "2 grants");
  // A destructor does not wait for its release: a listing may overtake that,
  // but the next request for the key does not.
  EXPECT_EQ(absl::StatusOr<cachalot::HeldLock>(
                coordinator_->TryLock("page", absl::Seconds(30)))
                .status(),
            absl::OkStatus());
}

TEST_F(KeepingTest, TheCoroutineHasTheLock) {
  absl::Notification is_done;
  // On the member's thread.
  const cachalot::AwaitingCoordinator cluster(member, [&is_done](auto task) {
    task();
    is_done.Notify();
  });
  RefreshAll(cluster).handle.resume();
  ASSERT_TRUE(is_done.WaitForNotificationWithTimeout(absl::Seconds(30)));
  EXPECT_EQ(holder, "refreshed");
}

}  // namespace

void Refresh(cachalot::FencingToken token) {
  EXPECT_FALSE(token.IsNone());
  holder = "refreshed";
}

bool Page::IsOld() const { return true; }

absl::Status Page::Renew(cachalot::FencingToken token) {
  const auto locks = member->GetLocks("page");
  EXPECT_TRUE(locks.ok() && locks->back().token == token) << locks.status();
  holder = std::to_string(locks->size()) + " grants";
  return absl::OkStatus();
}

void BackUp(int part) {
  if (part == 2) holder = OwnerOf("backup");
}

void Schedule(cachalot::FencingToken token, std::stop_token stop) {
  EXPECT_FALSE(token.IsNone());
  EXPECT_FALSE(stop.stop_requested());
  holder = OwnerOf("election/scheduler");
}
