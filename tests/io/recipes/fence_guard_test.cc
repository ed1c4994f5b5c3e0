#include "io/recipes/fence_guard.h"

#include <unistd.h>

#include <array>
#include <fstream>
#include <string>

#include "absl/status/status.h"
#include "engine/types/ids.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/os/forked_child.h"
#include "tests/io/testing/watched_save.h"

namespace cachalot {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class FenceGuardTest : public testing::Test {
 protected:
  // Whether `guard` lets the token in.
  absl::Status Write(FenceGuard& guard, uint64_t token) {
    const int before = writes_;
    const absl::Status status = guard.Write(FencingToken(token), [this] {
      ++writes_;
      return absl::OkStatus();
    });
    EXPECT_EQ(writes_ - before, status.ok() ? 1 : 0);
    return status;
  }

  std::string path_ =
      testing::TempDir() + "/fence_of_" +
      testing::UnitTest::GetInstance()->current_test_info()->name();
  int writes_ = 0;
};

TEST_F(FenceGuardTest, TurnsAwayWhoeverIsLate) {
  FenceGuard guard;
  EXPECT_TRUE(Write(guard, 5).ok());
  EXPECT_TRUE(Write(guard, 5).ok());
  EXPECT_TRUE(Write(guard, 7).ok());
  const absl::Status late = Write(guard, 5);
  EXPECT_TRUE(absl::IsFailedPrecondition(late)) << late;
  EXPECT_THAT(std::string(late.message()), HasSubstr("token 5 is stale"));
  EXPECT_TRUE(absl::IsInvalidArgument(Write(guard, 0)));
}

TEST_F(FenceGuardTest, AFileRemembersForAll) {
  {
    FenceGuard guard(path_);
    EXPECT_TRUE(Write(guard, 5).ok());
    EXPECT_TRUE(Write(guard, FencingToken::kMax).ok());
  }
  FenceGuard another(path_);
  EXPECT_TRUE(absl::IsFailedPrecondition(Write(another, 7)));
  EXPECT_TRUE(Write(another, FencingToken::kMax).ok());
}

TEST_F(FenceGuardTest, AGuardRemembersWhatItsFileHasLost) {
  FenceGuard guard(path_);
  EXPECT_TRUE(Write(guard, 5).ok());
  ASSERT_EQ(unlink(path_.c_str()), 0);
  EXPECT_TRUE(absl::IsFailedPrecondition(Write(guard, 4)));
}

TEST_F(FenceGuardTest, AWriteWithTheSameTokenRestoresALostFile) {
  FenceGuard guard(path_);
  EXPECT_TRUE(Write(guard, 5).ok());
  ASSERT_EQ(unlink(path_.c_str()), 0);
  EXPECT_TRUE(Write(guard, 5).ok());
  FenceGuard another(path_);
  EXPECT_TRUE(absl::IsFailedPrecondition(Write(another, 4)));
}

// It lives on, with all that was open when it was forked.
TEST_F(FenceGuardTest, AChildOfForkKeepsNobodyOut) {
  FenceGuard guard(path_);
  std::array<int, 2> lifeline;
  ASSERT_EQ(pipe(lifeline.data()), 0);
  const auto in_child = [&] {
    close(lifeline[1]);
    char byte;
    return static_cast<int>(read(lifeline[0], &byte, 1));
  };
  absl::StatusOr<ForkedChild> child;
  const auto start_child = [&] {
    child = ForkedChild::Start(in_child);
    return child.status();
  };
  ASSERT_TRUE(guard.Write(FencingToken(5), start_child).ok());
  FenceGuard another(path_);
  EXPECT_TRUE(Write(another, 6).ok());  // while the child lives
  close(lifeline[0]);
  close(lifeline[1]);
  EXPECT_EQ(child->Wait(), 0);
}

// A loss of power must not let in whoever was late before it. Another process
// may have written the token, and failed to sync it.
TEST_F(FenceGuardTest, ATokenIsSafeBeforeItsFirstWrite) {
  const auto write = [this](uint64_t token) {
    return [this, token] {
      FenceGuard guard(path_);
      return Write(guard, token).ok() && Write(guard, token).ok() &&
             Write(guard, token + 1).ok();
    };
  };
  for (const uint64_t token : {5u, 6u}) {
    WatchedSave save(write(token));
    EXPECT_THAT(save.Finish(), ElementsAre("write", "fdatasync", "fsync",
                                           "write", "fdatasync"));
    EXPECT_TRUE(save.has_succeeded());
  }
}

TEST_F(FenceGuardTest, WhoeverFailsHasBeenThere) {
  FenceGuard guard(path_);
  const absl::Status failed = guard.Write(
      FencingToken(9), [] { return absl::ResourceExhaustedError("full"); });
  EXPECT_TRUE(absl::IsResourceExhausted(failed)) << failed;
  EXPECT_TRUE(absl::IsFailedPrecondition(Write(guard, 8)));
}

TEST_F(FenceGuardTest, AFileOfSomethingElseIsLeftAlone) {
  std::ofstream(path_) << "balance = 100\n";
  FenceGuard guard(path_);
  EXPECT_TRUE(absl::IsDataLoss(Write(guard, 5)));
  std::string line;
  std::getline(std::ifstream(path_), line);
  EXPECT_EQ(line, "balance = 100");
  FenceGuard nowhere(path_ + "/fence");
  EXPECT_FALSE(Write(nowhere, 5).ok());
}

}  // namespace
}  // namespace cachalot
