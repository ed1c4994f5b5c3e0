#include "engine/jobs/host_choice.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/jobs/port_fixture.h"

namespace cachalot {
namespace {

using testing::ElementsAre;

class HostChoiceTest : public JobPortTest {
 protected:
  // Over many ticks, for the runner with the owner "a" at the member "m1".
  std::set<std::string> Choices(std::vector<WaiterInfo> standbys,
                                bool has_failed) const {
    Answer lock = {.locks = {{.owner = "a"}}};
    lock.locks[0].holder_name = "m1";
    lock.waiters = std::move(standbys);
    std::set<std::string> choices;
    for (int tick = 0; tick < 64; ++tick) {
      const std::string choice =
          ChooseSuccessor(job_, {.tick = At(tick)}, has_failed, lock);
      absl::c_reverse(lock.waiters);
      EXPECT_EQ(ChooseSuccessor(job_, {.tick = At(tick)}, has_failed, lock),
                choice)
          << "it depends on the order of the queue";
      choices.insert(choice);
    }
    return choices;
  }
  static WaiterInfo Standby(const char* owner, const char* member) {
    WaiterInfo standby = {.owner = owner};
    standby.name = member;
    return standby;
  }
};

TEST_F(HostChoiceTest, AJobMovesOnlyAsItsPolicySays) {
  const std::vector standbys = {Standby("b", "m1"), Standby("c", "m2")};
  EXPECT_THAT(Choices(standbys, true), ElementsAre(""));
  job_.policy.retries = 1;
  EXPECT_THAT(Choices(standbys, false), ElementsAre(""));
  EXPECT_THAT(Choices(standbys, true), ElementsAre("b", "c"));
  job_.policy.spreads_over_hosts = true;
  EXPECT_THAT(Choices(standbys, false), ElementsAre("", "b", "c"));
}

TEST_F(HostChoiceTest, ChoosesOnlyAStandbyThatItCanTellFromItself) {
  job_.policy.retries = 1;
  EXPECT_THAT(
      Choices({Standby("", "m3"), Standby("a", "m1"), Standby("a", "m2")},
              true),
      ElementsAre("m2"));
}

}  // namespace
}  // namespace cachalot
