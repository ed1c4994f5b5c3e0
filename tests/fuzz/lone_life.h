#ifndef TESTS_FUZZ_LONE_LIFE_H_
#define TESTS_FUZZ_LONE_LIFE_H_

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "engine/node/node.h"

namespace cachalot {

// Of a cluster of one that soon takes a snapshot.
NodeOptions LoneOptions();

// Takes a step of the node, and may look at it.
using TakeStep = absl::FunctionRef<Actions(const Now&, const Event&)>;

// Lets `turns` of 200 ms pass, from Now(). In each a lock is asked for, and all
// is saved at once.
void LiveAlone(uint64_t turns, TakeStep take_step);

}  // namespace cachalot

#endif  // TESTS_FUZZ_LONE_LIFE_H_
