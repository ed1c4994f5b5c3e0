#ifndef TESTS_FUZZ_MUTATIONS_H_
#define TESTS_FUZZ_MUTATIONS_H_

#include <string>
#include <utility>
#include <vector>

#include "engine/base/random.h"

namespace cachalot {

// `inputs`, and 200 copies of each that are damaged or cut short.
inline std::vector<std::string> WithMutations(std::vector<std::string> inputs) {
  Random random(1);
  const size_t count = inputs.size();
  for (size_t i = 0; i < 200 * count; ++i) {
    std::string input = inputs[i % count];
    do {
      input[random.Below(input.size())] = static_cast<char>(random.Next());
    } while (random.Chance(1, 2));
    if (random.Chance(1, 8)) input.resize(random.Below(input.size()));
    inputs.push_back(std::move(input));
  }
  return inputs;
}

}  // namespace cachalot

#endif  // TESTS_FUZZ_MUTATIONS_H_
