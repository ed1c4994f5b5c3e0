#ifndef ENGINE_BIRTH_SURVIVORS_H_
#define ENGINE_BIRTH_SURVIVORS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/instant.h"

namespace cachalot {

// When the named founders that are left replace a cluster that has lost its
// majority, without a person who tells them to: rule B14 of README.md in this
// folder. Most of the founders have to be here, so no other part of them does
// the same.
//
// Not thread-safe. A value.
class Survivors {
 public:
  // What a founder knows of its own cluster.
  enum class State : uint8_t {
    kFine,   // it has a leader, may elect one, or never was
    kLost,   // it is a member, and the majority of the voters is lost
    kSeeks,  // it is in no cluster, and looks for this one
  };

  // Decides nothing.
  Survivors() = default;
  // `name`: this node's. `founders`: of the cluster, each once. Each of the two
  // steps, to give the cluster up and to found another, is taken after `delay`.
  Survivors(std::string name, std::vector<std::string> founders,
            absl::Duration delay);

  // Another process has said that it has no leader.
  void Hear(SlowInstant now, absl::string_view name, State state);

  // To be called after each step, with the state of this node. True: it is to
  // take its next step now.
  bool Update(SlowInstant now, State state);
  // When Update() is to be called again at the latest.
  SlowInstant NextDeadline() const { return next_look_; }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Heard {
    State state = State::kFine;
    SlowInstant at;
  };

  bool AreMost(SlowInstant now) const;

  // Fixed. No founders: nothing is decided.
  std::string name_;
  std::vector<std::string> founders_;
  absl::Duration delay_;

  // Other founders, by name.
  absl::btree_map<std::string, Heard> heard_;
  State state_ = State::kFine;  // of this node
  SlowInstant since_;           // what was said before does not count
  SlowInstant next_look_ = SlowInstant::Never();
};

}  // namespace cachalot

#endif  // ENGINE_BIRTH_SURVIVORS_H_
