// What programs in other languages call.

#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cstddef>
#include <cstring>
#include <string>
#include <thread>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "io/api/cachalot.h"

namespace {

// A member that founds its own cluster.
cachalot_member* Found() {
  const char* const seeds[] = {"127.0.0.1:0"};
  cachalot_member_options options = {.size = sizeof(options)};
  options.bind = seeds[0];
  options.seeds = seeds;
  options.seed_count = 1;
  options.bootstrap = 1;
  cachalot_member* member = nullptr;
  EXPECT_EQ(cachalot_member_create(&options, &member), CACHALOT_OK)
      << cachalot_error();
  EXPECT_EQ(cachalot_member_connect(member, 30'000), CACHALOT_OK)
      << cachalot_error();
  return member;
}

class CApiTest : public testing::Test {
 protected:
  static void SetUpTestSuite() { member_ = Found(); }
  static void TearDownTestSuite() { cachalot_member_destroy(member_); }

  cachalot_lock* Take(const char* key,
                      const cachalot_lock_options* options = nullptr) {
    cachalot_lock* lock = nullptr;
    EXPECT_EQ(cachalot_lock_acquire(member_, key, options, &lock), CACHALOT_OK)
        << cachalot_error();
    return lock;
  }

  static cachalot_member* member_;
};

cachalot_member* CApiTest::member_ = nullptr;

TEST_F(CApiTest, TakesRenewsAndReleasesALock) {
  cachalot_lock* const first = Take("a");
  const uint64_t token = cachalot_lock_token(first);
  EXPECT_GT(cachalot_lock_remaining_ns(first), 0);
  EXPECT_EQ(cachalot_lock_renew(first, 60'000), CACHALOT_OK);
  EXPECT_EQ(cachalot_lock_release(first), CACHALOT_OK);
  EXPECT_EQ(cachalot_lock_remaining_ns(first), 0);
  EXPECT_EQ(cachalot_lock_release(first), CACHALOT_FAILED_PRECONDITION);
  cachalot_lock* const second = Take("a");
  EXPECT_GT(cachalot_lock_token(second), token);
  cachalot_lock_destroy(second);
  cachalot_lock_destroy(first);
}

TEST(CDrainTest, ServesOnlyHoldersUntilTheLastRelease) {
  cachalot_member* const member = Found();
  cachalot_lock* first = nullptr;
  ASSERT_EQ(cachalot_lock_acquire(member, "a", nullptr, &first), CACHALOT_OK);
  std::jthread drain(
      [&] { EXPECT_EQ(cachalot_member_drain(member, 60'000), CACHALOT_OK); });
  // The drain refuses this wait, or ends it.
  cachalot_lock* second = nullptr;
  EXPECT_EQ(cachalot_lock_acquire(member, "a", nullptr, &second),
            CACHALOT_FAILED_PRECONDITION);
  const uint64_t token = cachalot_lock_token(first);
  const cachalot_lock_options holding = {
      .size = sizeof(holding), .holding = &token, .holding_count = 1};
  EXPECT_EQ(cachalot_lock_acquire(member, "b", &holding, &second), CACHALOT_OK);
  EXPECT_GT(cachalot_lock_remaining_ns(first), 0);
  cachalot_lock_destroy(second);
  cachalot_lock_destroy(first);
  drain.join();
  cachalot_member_destroy(member);
}

TEST_F(CApiTest, AQueueReportsAnswersAndLosses) {
  cachalot_queue* const queue = cachalot_queue_create();
  cachalot_lock* const first = Take("queued");
  const cachalot_lock_options options = {.size = sizeof(options),
                                         .ttl_ms = 300};
  cachalot_call* const call = cachalot_lock_begin(member_, "queued", &options);
  cachalot_queue_add_call(queue, call, 7);
  EXPECT_EQ(cachalot_queue_take(queue, 0), 7);
  EXPECT_EQ(cachalot_queue_take(queue, 20), 0);
  cachalot_lock_destroy(first);
  EXPECT_EQ(cachalot_queue_take(queue, 30'000), 7);
  int32_t is_done = 0;
  cachalot_lock* second = nullptr;
  ASSERT_EQ(cachalot_call_wait(call, 0, &is_done, &second), CACHALOT_OK);
  ASSERT_EQ(is_done, 1);
  EXPECT_EQ(cachalot_queue_take(queue, 30'000), 7);
  cachalot_queue_destroy(queue);
  cachalot_lock_destroy(second);
  cachalot_call_destroy(call);
}

TEST_F(CApiTest, DoesNotWaitForALockIfToldSo) {
  cachalot_lock* const held = Take("a");
  cachalot_lock_options options = {.size = sizeof(options), .wait_ms = -1};
  cachalot_lock* refused = held;
  EXPECT_EQ(cachalot_lock_acquire(member_, "a", &options, &refused),
            CACHALOT_ALREADY_EXISTS);
  EXPECT_EQ(refused, nullptr);
  options.wait_ms = 50;
  EXPECT_EQ(cachalot_lock_acquire(member_, "a", &options, &refused),
            CACHALOT_DEADLINE_EXCEEDED);
  EXPECT_NE(std::string(cachalot_error()), "");
  cachalot_lock_destroy(held);
}

TEST_F(CApiTest, ACallThatIsDestroyedHoldsNothing) {
  cachalot_lock* const held = Take("a");
  cachalot_call* const call = cachalot_lock_begin(member_, "a", nullptr);
  int32_t is_done = 1;
  cachalot_lock* lock = held;
  EXPECT_EQ(cachalot_call_wait(call, 1, &is_done, &lock), CACHALOT_OK);
  EXPECT_EQ(is_done, 0);
  EXPECT_EQ(lock, nullptr);
  cachalot_call_destroy(call);
  cachalot_lock_destroy(held);
  // One that was granted, and that nobody took.
  cachalot_call_destroy(cachalot_lock_begin(member_, "a", nullptr));
  cachalot_lock_destroy(Take("a"));
}

TEST_F(CApiTest, ACallHandsItsLockOverOnce) {
  cachalot_call* const call = cachalot_lock_begin(member_, "a", nullptr);
  int32_t is_done = 0;
  cachalot_lock* lock = nullptr;
  ASSERT_EQ(cachalot_call_wait(call, INT64_MAX, &is_done, &lock), CACHALOT_OK);
  EXPECT_EQ(is_done, 1);
  ASSERT_NE(lock, nullptr);
  cachalot_lock* again = nullptr;
  EXPECT_EQ(cachalot_call_wait(call, -1, &is_done, &again),
            CACHALOT_FAILED_PRECONDITION);
  EXPECT_EQ(again, nullptr);
  cachalot_call_destroy(call);
  EXPECT_GT(cachalot_lock_remaining_ns(lock), 0);
  cachalot_lock_destroy(lock);
}

TEST_F(CApiTest, TellsItsHolderThatALockIsLost) {
  struct Told {
    std::atomic<int> belief = -1;
    std::string reason;
  } told;
  cachalot_lock_options options = {.size = sizeof(options), .ttl_ms = 100};
  options.context = &told;
  options.on_change = [](void* context, cachalot_belief belief,
                         const char* reason) {
    auto* const seen = static_cast<Told*>(context);
    seen->reason = reason;
    seen->belief = belief;
    seen->belief.notify_all();
  };
  cachalot_lock* const lock = Take("a", &options);
  for (int seen = told.belief; seen != CACHALOT_LOST; seen = told.belief) {
    told.belief.wait(seen);
  }
  EXPECT_EQ(told.reason, "expired");
  EXPECT_EQ(cachalot_lock_remaining_ns(lock), 0);
  cachalot_lock_destroy(lock);
}

TEST(CApiHandlesTest, AreDestroyedInAnyOrder) {
  cachalot_member* const member = Found();
  cachalot_lock* lock = nullptr;
  ASSERT_EQ(cachalot_lock_acquire(member, "a", nullptr, &lock), CACHALOT_OK);
  cachalot_call* const call = cachalot_lock_begin(member, "a", nullptr);
  cachalot_member_destroy(member);
  EXPECT_EQ(cachalot_lock_remaining_ns(lock), 0);
  cachalot_call_destroy(call);
  cachalot_lock_destroy(lock);
}

// A header of another version has fewer fields, or more.
TEST_F(CApiTest, OptionsOfOtherVersionsAreUnderstoodOrRefused) {
  cachalot_lock_options older = {.size =
                                     offsetof(cachalot_lock_options, owner)};
  older.owner = reinterpret_cast<const char*>(1);  // was not there yet
  cachalot_lock_destroy(Take("a", &older));
  struct {
    cachalot_lock_options known;
    int64_t unknown;
  } newer = {.known = {.size = sizeof(newer)}, .unknown = 0};
  cachalot_lock_destroy(Take("a", &newer.known));
  newer.unknown = 7;
  cachalot_lock* lock = nullptr;
  EXPECT_EQ(cachalot_lock_acquire(member_, "a", &newer.known, &lock),
            CACHALOT_INVALID_ARGUMENT);
  EXPECT_TRUE(absl::StrContains(cachalot_error(), "install a newer version"));
  const cachalot_lock_options none = {};
  EXPECT_EQ(cachalot_lock_acquire(member_, "a", &none, &lock),
            CACHALOT_INVALID_ARGUMENT);
}

// What nobody has set is not believed: nothing can be read behind the options.
TEST_F(CApiTest, ASizeThatCannotBeIsRefused) {
  const auto page = static_cast<size_t>(sysconf(_SC_PAGESIZE));
  void* const pages = mmap(nullptr, 2 * page, PROT_READ | PROT_WRITE,
                           MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  ASSERT_NE(pages, MAP_FAILED);
  char* const end = static_cast<char*>(pages) + page;
  ASSERT_EQ(mprotect(end, page, PROT_NONE), 0);
  auto* const options = reinterpret_cast<cachalot_lock_options*>(
      end - sizeof(cachalot_lock_options));
  options->size = size_t{1} << 40;
  cachalot_lock* lock = nullptr;
  EXPECT_EQ(cachalot_lock_acquire(member_, "a", options, &lock),
            CACHALOT_INVALID_ARGUMENT);
  munmap(pages, 2 * page);
}

TEST(CApiErrorTest, IsThatOfTheThread) {
  cachalot_member* member = nullptr;
  const cachalot_member_options options = {.size = sizeof(options)};
  EXPECT_EQ(cachalot_member_create(&options, &member),
            CACHALOT_INVALID_ARGUMENT);
  EXPECT_EQ(member, nullptr);
  EXPECT_STRNE(cachalot_error(), "");
  std::thread([] { EXPECT_STREQ(cachalot_error(), ""); }).join();
}

}  // namespace
