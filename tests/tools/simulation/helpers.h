#ifndef TESTS_TOOLS_SIMULATION_HELPERS_H_
#define TESTS_TOOLS_SIMULATION_HELPERS_H_

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <sstream>
#include <string>

#include "absl/strings/numbers.h"
#include "cachalot/simulation.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;
using testing::HasSubstr;

inline SimulationOptions WithoutFaults() {
  return {.seeds = 1, .faults = SimulatedFaults::None()};
}

// For a longer search for false alarms: --test_env=CORRECT_SEEDS=5000.
inline uint64_t SeedsOfCorrectProgram() {
  const char* const text = std::getenv("CORRECT_SEEDS");
  uint64_t seeds = 0;
  return text != nullptr && absl::SimpleAtoi(text, &seeds) ? seeds : 25;
}

inline void ExpectPasses(const SimulationOptions& options,
                         const std::function<void(Simulation&)>& scenario) {
  const SimulationResult result = Simulate(options, scenario);
  EXPECT_TRUE(result.ok()) << result;
  EXPECT_TRUE(result.unfinished_seeds.empty()) << result;
}

inline std::string ReadWholeFile(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

}  // namespace cachalot

#endif  // TESTS_TOOLS_SIMULATION_HELPERS_H_
