// Coverage-guided fuzzing of the simulator: the input is the text of a choice
// log (sim/world/choices.h), and the run of this log must break no property.
//
// libFuzzer's mutations of bytes would rarely give a valid log, so the custom
// mutator here removes, changes and adds choices.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/base/check.h"
#include "engine/base/random.h"
#include "sim/run/runner.h"
#include "sim/world/choices.h"
#include "tests/fuzz/brief_run.h"
#include "tests/fuzz/corpus.h"

namespace cachalot::sim::choices_fuzz {
namespace {

absl::string_view TextOf(const uint8_t* data, size_t size) {
  return {reinterpret_cast<const char*>(data), size};
}

// 0, a slightly larger value, a small value, or any value.
uint64_t DrawValue(Random& random, uint64_t value) {
  switch (random.Below(4)) {
    case 0:
      return 0;
    case 1:
      return value + 1;
    case 2:
      return random.Below(8);
    default:
      return random.Below(uint64_t{1} << random.Below(40));
  }
}

// REQUIRES: not empty.
void MutateOnce(Random& random, ChoiceLog& log) {
  const auto chosen =
      std::next(log.choices().begin(),
                static_cast<ptrdiff_t>(random.Below(log.choices().size())));
  ChoicePlace place = chosen->first;
  const uint64_t value = chosen->second;
  switch (random.Below(4)) {
    case 0:  // later in the same stream
      place.index += 1 + random.Below(64);
      break;
    case 1:  // in a stream beside it
      place.number = random.Chance(1, 2) ? place.number + 1
                                         : random.Below(place.number + 1);
      break;
    default:
      break;
  }
  log.Set(place, DrawValue(random, value));
}

ChoiceLog Mutated(ChoiceLog log, uint64_t seed) {
  Random random(seed, "choices");
  if (log.choices().empty()) log.Set({.stream = "plan"}, 1);
  for (uint64_t i = random.Between(uint64_t{1}, uint64_t{8});
       i > 0 && !log.choices().empty(); --i) {
    MutateOnce(random, log);
  }
  return log;
}

// The whole lines that fit into `size`.
std::string CutToLines(std::string text, size_t size) {
  if (text.size() <= size) return text;
  const size_t end = text.rfind('\n', size);
  text.resize(end == std::string::npos || end >= size ? 0 : end + 1);
  return text;
}

}  // namespace

void TakeInput(const absl::string_view& input) {
  const absl::StatusOr<ChoiceLog> log = ChoiceLog::Parse(input);
  if (!log.ok()) return;
  ChoiceSource choices(*log);
  const RunResult result = RunBriefly(&choices);
  CHECK(!result.failed()) << result.violation->sentence;
}

extern "C" size_t LLVMFuzzerCustomMutator(uint8_t* data, size_t size,
                                          size_t size_max, unsigned int seed) {
  absl::StatusOr<ChoiceLog> log = ChoiceLog::Parse(TextOf(data, size));
  const ChoiceLog mutated =
      Mutated(log.ok() ? *std::move(log) : ChoiceLog(), seed);
  const std::string text = CutToLines(mutated.ToText(), size_max);
  std::memcpy(data, text.data(), text.size());
  return text.size();
}

namespace {

constexpr uint64_t kSeeds = 6;
constexpr unsigned int kMutantsEach = 3;

std::string MutantOf(const std::string& text, unsigned int seed) {
  constexpr size_t kRoom = 4096;
  std::vector<uint8_t> bytes(text.begin(), text.end());
  bytes.resize(text.size() + kRoom);
  const size_t size =
      LLVMFuzzerCustomMutator(bytes.data(), text.size(), bytes.size(), seed);
  return std::string(bytes.begin(),
                     bytes.begin() + static_cast<std::ptrdiff_t>(size));
}

}  // namespace

// The empty log, the logs of a few seeds, and mutations of those.
std::vector<std::string> Corpus() {
  std::vector<std::string> inputs = {""};
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::ChoiceSource choices(seed, /*records=*/true);
    sim::RunBriefly(&choices);
    const std::string text = choices.TakeLog().ToText();
    inputs.push_back(text);
    for (unsigned int mutant = 1; mutant <= kMutantsEach; ++mutant) {
      inputs.push_back(MutantOf(text, mutant));
    }
  }
  return inputs;
}

const FuzzTarget kTarget("choices_fuzz", TakeInput, Corpus);

}  // namespace cachalot::sim::choices_fuzz
