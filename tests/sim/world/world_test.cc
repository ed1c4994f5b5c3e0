#include "sim/world/world.h"

#include <algorithm>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace cachalot::sim {
namespace {

struct WakeUps : Watcher {
  void Stepped(const World& world, HostId host, const Event& event,
               const Actions& /*actions*/) override {
    if (host == HostId(2) && std::holds_alternative<TimeAdvanced>(event))
      times.push_back(world.now());
  }

  std::vector<RealInstant> times;
};

TEST(WorldTest, ADeadlineThatWasArmedTwiceWakesItsNodeOnce) {
  ChoiceSource choices(1);
  WakeUps wake_ups;
  World world({}, &choices);
  world.AddWatcher(&wake_ups);
  for (const HostId host : HostRange(2)) {
    HostOptions options;
    options.node.bootstrap = host == HostId(1);
    if (!options.node.bootstrap) options.node.seeds = {HostAddress(HostId(1))};
    world.Start(world.AddHost(options));
  }
  for (int i = 0; i < 100; ++i) {
    // Its timers come before a deadline that is already armed.
    world.SubmitToNode(
        HostId(2), AcquireRequest{absl::StrCat("key-", i), absl::Seconds(1)});
    const RealInstant end = world.now() + absl::Milliseconds(30);
    while (world.NextDue() <= end) world.RunNext();
    world.PassTime(end);
  }
  ASSERT_GT(wake_ups.times.size(), 10);
  EXPECT_EQ(std::ranges::adjacent_find(wake_ups.times), wake_ups.times.end());
}

}  // namespace
}  // namespace cachalot::sim
