#include "sim/checkers/session_lengths.h"

#include "absl/time/time.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "gtest/gtest.h"

namespace cachalot::sim {
namespace {

constexpr SessionId kSession = {{.high = 1}, 1};

class SessionLengthsTest : public testing::Test {
 protected:
  SessionLengthsTest() {
    EXPECT_FALSE(judge_.ObserveConfiguration(
        LogIndex(1), {.session_ttl_max = absl::Seconds(10)}));
  }

  SessionLengths judge_;
};

TEST_F(SessionLengthsTest, RefusesASessionThatIsLongerThanAllowed) {
  const auto open = [](absl::Duration ttl) {
    return OpenSession{.session = kSession, .ttl = ttl};
  };
  EXPECT_FALSE(judge_.CheckCommands(LogIndex(2), {open(absl::Seconds(10))}));
  EXPECT_TRUE(judge_.CheckCommands(
      LogIndex(3), {KeepAlive{.session = kSession}, open(absl::Seconds(11))}));
}

TEST_F(SessionLengthsTest, WhatIsAllowedRisesOnly) {
  EXPECT_FALSE(judge_.ObserveConfiguration(
      LogIndex(2), {.session_ttl_max = absl::Seconds(30)}));
  EXPECT_TRUE(judge_.ObserveConfiguration(
      LogIndex(3), {.session_ttl_max = absl::Seconds(29)}));
}

TEST_F(SessionLengthsTest, RefusesAPromiseThatIsLongerThanAllowed) {
  const LogIndex index(2);
  EXPECT_FALSE(
      judge_.CheckCommands(index, {Acquire{.promise = absl::Seconds(10)}}));
  EXPECT_TRUE(
      judge_.CheckCommands(index, {Acquire{.promise = absl::Seconds(11)}}));
  EXPECT_TRUE(
      judge_.CheckCommands(index, {Renew{.promise = absl::Seconds(11)}}));
}

}  // namespace
}  // namespace cachalot::sim
