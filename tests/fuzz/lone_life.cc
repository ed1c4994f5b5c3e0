#include "tests/fuzz/lone_life.h"

#include <deque>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

namespace cachalot {

NodeOptions LoneOptions() {
  return {.seed = 1,
          .address = Address::V4(127, 0, 0, 1, 1),
          .bootstrap = true,
          .birth_delay = absl::ZeroDuration(),
          .consensus = {.compact_after_entries = 8, .compact_keep_entries = 2}};
}

void LiveAlone(uint64_t turns, TakeStep take_step) {
  constexpr absl::Duration kTurn = absl::Milliseconds(200);
  Now now;
  for (uint64_t turn = 1; turn <= turns; ++turn) {
    now.slow = now.slow + kTurn;
    now.fast = now.fast + kTurn;
    std::deque<Event> events = {
        TimeAdvanced{},
        RequestSubmitted{RequestId(turn), AcquireRequest{absl::StrCat(turn % 3),
                                                         5 * kTurn, 5 * kTurn}},
        TurnEnded{}};
    for (; !events.empty(); events.pop_front()) {
      for (const Action& action : take_step(now, events.front())) {
        if (const auto* order = std::get_if<SaveState>(&action)) {
          events.insert(events.end(), {StateSaved{order->save}, TurnEnded{}});
        }
      }
    }
  }
}

}  // namespace cachalot
