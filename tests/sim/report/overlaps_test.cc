#include "sim/report/page/overlaps.h"

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/types/demand.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/report/heading.h"
#include "sim/report/record.h"
#include "sim/report/recorder.h"
#include "sim/run/plan.h"
#include "sim/run/run_result.h"
#include "sim/run/runner.h"
#include "sim/world/choices.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"

namespace cachalot::sim {
namespace {

using testing::ElementsAre;
using testing::Field;
using testing::IsEmpty;
using testing::SizeIs;

class OverlapsTest : public testing::Test {
 protected:
  static RealInstant At(int seconds) {
    return RealInstant() + absl::Seconds(seconds);
  }

  // Each machine has one grant, whose token is the machine's number.
  BeliefRecord& Believe(uint64_t host, int from, int until,
                        Demand demand = {}) {
    run_.beliefs.push_back({.span = {At(from), At(until)},
                            .key = "door",
                            .holder = HostId(host),
                            .token = absl::StrCat(host),
                            .demand = demand});
    return run_.beliefs.back();
  }

  std::vector<Overlap> Find() const { return FindOverlaps(run_); }
  void Excuse(const char* why) { run_.heading.overlap_excuse = why; }

 private:
  Recording run_;
};

TEST_F(OverlapsTest, OneHolderMayFollowAnotherAtOnce) {
  Believe(1, 0, 2);
  Believe(2, 2, 4);
  EXPECT_THAT(Find(), IsEmpty());
}

TEST_F(OverlapsTest, ReadersShareALockButNotWithAWriter) {
  Believe(1, 0, 9, {.mode = LockMode::kConcurrentRead});
  Believe(2, 1, 5, {.mode = LockMode::kShared});
  Believe(3, 2, 3, {.mode = LockMode::kShared});
  EXPECT_THAT(Find(), IsEmpty());
  Believe(4, 4, 8, {.mode = LockMode::kProtectedWrite});
  const std::vector<Overlap> found = Find();
  ASSERT_THAT(found, SizeIs(1));
  EXPECT_THAT(found[0].holders, ElementsAre(HostId(2), HostId(4)));
  EXPECT_EQ(found[0].span.begin, At(4));
  EXPECT_EQ(found[0].span.end, At(5));
  EXPECT_EQ(found[0].excuse, "");
}

TEST_F(OverlapsTest, PermitsAreCountedOverAllHolders) {
  Believe(1, 0, 9, {.permits = 3, .takes = 2});
  Believe(2, 1, 9, {.permits = 3, .takes = 1});
  EXPECT_THAT(Find(), IsEmpty());
  Believe(3, 2, 9, {.permits = 3, .takes = 1});
  EXPECT_THAT(Find(), ElementsAre(Field(&Overlap::holders, SizeIs(3))));
}

TEST_F(OverlapsTest, ACallerIsNotInItsOwnWayButInThatOfItsNeighbour) {
  Believe(1, 0, 9);
  BeliefRecord& again = Believe(1, 1, 2);
  again.token = "2";
  again.holding = {"1"};
  EXPECT_THAT(Find(), IsEmpty());
  Believe(1, 3, 4).token = "3";
  EXPECT_THAT(Find(), SizeIs(1));
}

TEST_F(OverlapsTest, PortableGrantsAndUnknownModesAreInNobodysWay) {
  Believe(1, 0, 9).is_portable = true;
  Believe(2, 1, 9).demand = std::nullopt;
  Believe(3, 2, 9);
  EXPECT_THAT(Find(), IsEmpty());
}

TEST_F(OverlapsTest, SuspicionContinuesAnOverlap) {
  Believe(1, 0, 2);
  Believe(2, 1, 9);
  Believe(1, 2, 3).is_suspect = true;
  const std::vector<Overlap> found = Find();
  ASSERT_THAT(found, SizeIs(1));
  EXPECT_EQ(found[0].span.end, At(3));
}

TEST_F(OverlapsTest, ClustersPromiseEachOtherNothing) {
  Believe(1, 0, 9);
  Believe(2, 1, 9).cluster = 1;
  EXPECT_THAT(Find(), ElementsAre(Field(&Overlap::excuse,
                                        "they are in different clusters")));
}

TEST_F(OverlapsTest, ClocksBeyondTheirBoundExcuseAnOverlap) {
  Believe(1, 0, 9);
  Believe(2, 1, 9);
  ChoiceSource choices(1);
  Plan plan = Plan::Draw(&choices);
  plan.judge.clocks_in_bound = false;
  Excuse(HeadingOf(plan, RunResult()).overlap_excuse.c_str());
  EXPECT_THAT(Find(), ElementsAre(Field(&Overlap::excuse,
                                        "clocks do not keep their bound")));
}

TEST_F(OverlapsTest, RunsThatPassBreakNoPromise) {
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    ChoiceSource choices(seed);
    const Plan plan = Plan::Draw(&choices);
    Recorder recorder;
    const RunResult result = RunPlan(plan, &choices, {.watchers = {&recorder}});
    ASSERT_FALSE(result.failed()) << "seed " << seed;
    Recording run = recorder.Take();
    run.heading = HeadingOf(plan, result);
    for (const Overlap& overlap : FindOverlaps(run)) {
      EXPECT_NE(overlap.excuse, "") << "seed " << seed << ", " << overlap.key;
    }
  }
}

}  // namespace
}  // namespace cachalot::sim
