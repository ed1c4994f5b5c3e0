#include "engine/jobs/tick_plan.h"

#include <optional>
#include <string>

#include "gtest/gtest.h"
#include "tests/engine/jobs/port_fixture.h"

namespace cachalot {
namespace {

class TickPlanTest : public JobPortTest {
 protected:
  static std::string RecordOf(const CronSchedule& schedule, int second = 0) {
    return TickPlan(schedule, MissedTicks::kRunAll, "").Record(At(second));
  }
  // A runner that follows one with the schedule `former` at second `change`.
  static TickPlan Successor(const CronSchedule& former, const CronSchedule& own,
                            int change) {
    TickPlan plan(own, MissedTicks::kRunAll, RecordOf(former));
    plan.NoteChange(At(change));
    return plan;
  }
};

TEST_F(TickPlanTest, TicksCountFromNowWithoutAPlausibleRecord) {
  for (const char* const record :
       {"", "soon", "1969-12-31T23:00:00Z", "infinite-past", "infinite-future",
        "2999-01-01T00:00:00Z"}) {
    TickPlan plan(Every(60), MissedTicks::kRunAll, record);
    EXPECT_FALSE(plan.is_of_other_schedule()) << record;
    EXPECT_EQ(plan.FindRestart(At(7)), At(7)) << record;
  }
}

TEST_F(TickPlanTest, AnEditBeforeTheFirstRecordLeavesNothingToMakeUpFor) {
  TickPlan plan(Every(60), MissedTicks::kRunAll, "");
  plan.Reconfigure(Every(10), MissedTicks::kRunAll, At(25));
  plan.Record(At(5));
  EXPECT_EQ(plan.next(), At(10));
}

// The reference lists the ticks second by second.
TEST_F(TickPlanTest, BeforeAnEditOnlySharedTicksRunAndAllFormerTicksCount) {
  for (const int former : {2, 3, 10}) {
    for (const int own : {2, 4, 5, 15}) {
      for (int change = 1; change <= 31; change += 3) {
        SCOPED_TRACE(testing::Message()
                     << former << " to " << own << " at " << change);
        TickPlan all(Every(former), MissedTicks::kRunAll,
                     RecordOf(Every(former)));
        TickPlan once = all;
        all.Reconfigure(Every(own), MissedTicks::kRunAll, At(change));
        once.Reconfigure(Every(own), MissedTicks::kRunOnce, At(change));
        JobDrop ticks;
        std::optional<absl::Time> latest;
        for (int second = 1; second <= 60; ++second) {
          const bool counts = second % (second <= change ? former : own) == 0;
          if (counts && ticks.count++ == 0) ticks.first = At(second);
          if (counts) ticks.last = At(second);
          if (counts && second % own == 0) {
            latest = At(second);
            ASSERT_EQ(all.FindDue(At(60)), latest);
            all.Record(At(second));
          }
          ASSERT_EQ(once.FindDue(At(second)), latest);
          ASSERT_EQ(once.Between(At(0), At(second)), ticks);
        }
        EXPECT_EQ(all.record(), RecordOf(Every(own), 60));
        EXPECT_EQ(all.FindRestart(At(60)), std::nullopt);
      }
    }
  }
}

TEST_F(TickPlanTest, AnEditIsRecordedAfterItsSharedTicks) {
  TickPlan plan(Every(20), MissedTicks::kRunAll, RecordOf(Every(20)));
  plan.Reconfigure(Every(30), MissedTicks::kRunAll, At(70));
  EXPECT_EQ(plan.FindRestart(At(75)), std::nullopt);
  plan.Record(At(60));
  EXPECT_EQ(plan.FindRestart(At(75)), At(70));
}

TEST_F(TickPlanTest, NoTickOfAnUnknownScheduleIsMadeUpFor) {
  TickPlan plan(Every(30), MissedTicks::kRunAll, RecordOf(Every(20)));
  EXPECT_FALSE(plan.Identify("@every 20s", std::nullopt));
  plan.ContinueAt(At(60));
  EXPECT_EQ(plan.FindRestart(At(100)), At(100));
  plan.NoteChange(At(100));
  EXPECT_FALSE(plan.Identify("@every 10s", std::nullopt));
  EXPECT_FALSE(plan.Identify("@later-release", std::nullopt));
  EXPECT_EQ(plan.next(), At(120));
  EXPECT_TRUE(plan.Identify("@every 20s", std::nullopt));
  EXPECT_EQ(plan.next(), At(60));
}

TEST_F(TickPlanTest, ALateReportDoesNotReplaceTheRunnersOwnEdit) {
  TickPlan plan(Every(20), MissedTicks::kRunAll, RecordOf(Every(20)));
  plan.Reconfigure(Every(30), MissedTicks::kRunAll, At(70));
  EXPECT_FALSE(plan.Identify("@every 20s", std::nullopt));
}

TEST_F(TickPlanTest, ContinuesOnlyAtATickOfItsOwnBetweenTheRecordAndTheEdit) {
  TickPlan plan = Successor(Every(20), Every(30), 100);
  for (const int next : {-30, 40, 150}) {
    plan.ContinueAt(At(next));
    EXPECT_EQ(plan.next(), At(120)) << next;
  }
  plan.ContinueAt(At(60));
  EXPECT_EQ(plan.next(), At(60));
}

TEST_F(TickPlanTest, SkipsOnlyForwardAndOnlyTicksThatAreAMinuteOld) {
  TickPlan plan(Every(600), MissedTicks::kSkip, RecordOf(Every(600)));
  EXPECT_EQ(plan.FindDue(At(659)), At(600));
  EXPECT_EQ(plan.FindDue(At(660)), std::nullopt);
  EXPECT_EQ(plan.FindExpired(At(659)), std::nullopt);
  EXPECT_EQ(plan.FindExpired(At(660)), At(600));
  plan.SkipTo(At(600));
  plan.SkipTo(At(0));
  EXPECT_EQ(plan.next(), At(1200));
  plan.SkipTo(At(1200));
  EXPECT_EQ(plan.next(), At(1800));
}

}  // namespace
}  // namespace cachalot
