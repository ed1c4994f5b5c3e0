#ifndef ENGINE_LOCKS_SUCCESSION_H_
#define ENGINE_LOCKS_SUCCESSION_H_

#include <cstdint>
#include <optional>

#include "engine/types/command.h"

namespace cachalot {

// What a cluster has agreed on with others that it has met: with which number
// it lets them end for it, and whether it has ended for one of them itself.
//
// Clusters that end for each other never form a circle, whatever is lost,
// repeated or late, and whoever leads: each ends with a number above all with
// which it has welcomed others (engine/birth/README.md, B11).
struct Succession {
  // The highest number with which others were welcomed; 0: none were. Never
  // falls.
  uint64_t welcome = 0;
  // How the cluster ended; nothing: it has not. Set once.
  std::optional<EndCluster> end;

  // REQUIRES: the cluster has not ended.
  void Apply(const WelcomeCluster& command);
  void Apply(const EndCluster& command);

  friend bool operator==(const Succession&, const Succession&) = default;
};

}  // namespace cachalot

#endif  // ENGINE_LOCKS_SUCCESSION_H_
