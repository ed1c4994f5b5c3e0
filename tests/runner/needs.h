#ifndef TESTS_RUNNER_NEEDS_H_
#define TESTS_RUNNER_NEEDS_H_

#include <string>

#include "gtest/gtest.h"

namespace cachalot {

// Also fails the current test if the feature is missing and no test may be
// skipped.
bool MachineHas(const std::string& feature);

}  // namespace cachalot

// Skips the current test if the machine lacks a feature of needs.sh.
#define SKIP_WITHOUT(feature) \
  if (!::cachalot::MachineHas(feature)) GTEST_SKIP() << "needs " << (feature)

#endif  // TESTS_RUNNER_NEEDS_H_
