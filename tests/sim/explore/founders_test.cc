// Births in small worlds: founders that restart at any moment, whatever they
// remember.

#include <cstdint>
#include <string>

#include "gtest/gtest.h"
#include "sim/explore/beginning.h"
#include "sim/explore/choice.h"
#include "sim/explore/explorer.h"
#include "sim/explore/machine.h"
#include "sim/explore/small_world.h"
#include "sim/explore/walker.h"

namespace cachalot::sim {
namespace {

SmallOptions Founders(Keeps keeps) {
  SmallOptions options;
  options.machine.keeps = keeps;
  options.budget[Bounded::kCrashes] = 4;
  options.budget[Bounded::kLosses] = 2;
  options.budget[Bounded::kBreaks] = 1;
  options.budget[Bounded::kLateWakes] = 3;
  return options;
}

// Three founders have one cluster at a time.
class FoundersTest : public testing::TestWithParam<Keeps> {
 protected:
  void ExpectNoViolation(const WalkOptions& walks) {
    const WalkResult result =
        Walker(walks).Run(Begin(Founders(GetParam()), Beginning::kBirth));
    EXPECT_FALSE(result.violation.has_value())
        << result.violation->sentence << " after "
        << ToString(result.violation->path);
  }
};

TEST_P(FoundersTest, BreakNothingInTheFirstStates) {
  Explorer explorer({.states_max = 40000, .progress_every = 0});
  const ExploreResult result =
      explorer.Run(Begin(Founders(GetParam()), Beginning::kBirth));
  EXPECT_FALSE(result.violation.has_value())
      << result.violation->sentence << " after "
      << ToString(result.violation->path);
  EXPECT_GT(result.depth, 4u);
}

TEST_P(FoundersTest, BreakNothingInLongWalks) {
  // Founders that have forgotten two voters cannot know that they are lost, and
  // wait for a person (engine/birth/README.md, "What cannot be known").
  const bool must_go_on = GetParam() != Keeps::kNothing;
  ExpectNoViolation({.schedules = 100,
                     .length = 300,
                     .depth = 4,
                     .progress_every = must_go_on ? uint64_t{100} : 0});
}

TEST_P(FoundersTest, BreakNothingInShallowWalks) {
  ExpectNoViolation({.seed = 309,
                     .schedules = 60,
                     .length = 300,
                     .depth = 2,
                     .progress_every = 0});
}

std::string NameOf(Keeps keeps) {
  switch (keeps) {
    case Keeps::kDisk:
      return "Disk";
    case Keeps::kMemory:
      return "Memory";
    case Keeps::kDirectory:
      return "Directory";
    case Keeps::kNothing:
      break;
  }
  return "Nothing";
}

INSTANTIATE_TEST_SUITE_P(Keeping, FoundersTest,
                         testing::Values(Keeps::kDisk, Keeps::kMemory,
                                         Keeps::kNothing, Keeps::kDirectory),
                         [](const auto& info) { return NameOf(info.param); });

}  // namespace
}  // namespace cachalot::sim
