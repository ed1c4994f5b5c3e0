// The uses of cached locks.

#include <iterator>
#include <memory>

#include "engine/types/limits.h"
#include "sim/checkers/complaint.h"
#include "tests/io/judge/judge.h"

namespace cachalot::io_judge {

void Judge::Uses(ProcessId process, const std::shared_ptr<HeldLock>& use) {
  const FencingToken token = use->token();
  const auto complain = [&](const char* what) {
    Complain(sim::Say("p", process.value(), " uses the cached lock under ",
                      token, ", ", what));
  };
  const auto next = grants_.lower_bound(token);
  if (next == grants_.begin()) return complain("below all grants");
  auto& [first, granted] = *std::prev(next);
  if (granted.process != process || granted.key != use->key() ||
      token.number() - first.number() > limits::kCachedTokensMax) {
    return complain("which is no token of its grant");
  }
  if (token <= granted.last_use) return complain("which does not rise");
  if (granted.is_recalled) return complain("after its recall");
  if (use->remaining() > absl::ZeroDuration()) {
    if (granted.is_lost || granted.is_release_asked) {
      return complain("after the end of its grant");
    }
    for (const auto& [other_token, other] : grants_) {
      if (other.cluster == granted.cluster && IsInUse(other)) {
        return complain("while another does");
      }
    }
  }
  if (!granted.last_use.IsNone()) ++counters_.cached_uses;
  Permit(token);  // its holder may release it after the grant is lost
  granted.door = Door::kEmbedder;
  granted.use = use;
  granted.last_use = token;
}

bool Judge::IsInUse(const Granted& granted) const {
  const std::shared_ptr<HeldLock> use = granted.use.lock();
  return use != nullptr && IsRunning(granted.process) &&
         use->remaining() > absl::ZeroDuration();
}

}  // namespace cachalot::io_judge
