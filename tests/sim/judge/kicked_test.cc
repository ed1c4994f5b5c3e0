#include "sim/checkers/kicked.h"

#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "gtest/gtest.h"

namespace cachalot::sim {
namespace {

constexpr NodeId kStays = {.high = 1};
constexpr NodeId kKicked = {.high = 2};

class KickedStayOutTest : public testing::Test {
 protected:
  KickedStayOutTest() {
    EXPECT_FALSE(judge_.ObserveConfiguration(
        LogIndex(1), {.voters = {{.id = kStays}, {.id = kKicked}}}));
    EXPECT_FALSE(judge_.CheckCommands(LogIndex(2),
                                      {KeepAlive{.session = {kKicked, 1}}}));
    EXPECT_FALSE(judge_.ObserveConfiguration(
        LogIndex(3), {.voters = {{.id = kStays}},
                      .outgoing = {{.id = kStays}, {.id = kKicked}},
                      .kicked = {kKicked}}));
  }

  KickedStayOut judge_;
};

TEST_F(KickedStayOutTest, RefusesAVoteAlsoIfTheListHasForgottenIt) {
  EXPECT_TRUE(judge_.ObserveConfiguration(
      LogIndex(4), {.voters = {{.id = kStays}, {.id = kKicked}}}));
}

TEST_F(KickedStayOutTest, RefusesWhatProlongsOrGrants) {
  for (const LockCommand& command :
       {LockCommand(KeepAlive{.session = {kKicked, 1}}),
        LockCommand(OpenSession{.session = {kKicked, 2}}),
        LockCommand(Acquire{.session = {kKicked, 1}}),
        LockCommand(Renew{.session = {kKicked, 1}})}) {
    EXPECT_TRUE(judge_.CheckCommands(LogIndex(4), {command}));
  }
}

TEST_F(KickedStayOutTest, AcceptsWhatGivesBackAndWhatOthersAsk) {
  EXPECT_FALSE(judge_.CheckCommands(
      LogIndex(4),
      {Release{.session = {kKicked, 1}}, CloseSession{.session = {kKicked, 1}},
       KeepAlive{.session = {kStays, 1}}}));
}

}  // namespace
}  // namespace cachalot::sim
