#include "io/telemetry/upgrade_log.h"

#include <vector>

#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/io/testing/kept_log.h"

namespace cachalot {
namespace {

using enum UpgradeStatus::State;
using testing::ElementsAre;

UpgradeStatus Waiting(UpgradeStatus::State state, int hours = 0) {
  return {.state = state,
          .pending = {"salvage"},
          .finalizes_in = absl::Hours(hours)};
}

std::vector<LogEvent> EventsOf(const std::vector<UpgradeStatus>& views) {
  KeptLog kept;
  const auto log = Logger::Create(LogLevel::kWarning, kept.Function()).value();
  UpgradeLog upgrade(log.get());
  for (const UpgradeStatus& view : views) upgrade.Look(view);
  log->Stop(absl::InfiniteDuration());
  std::vector<LogEvent> events;
  for (const LogRecord& record : kept.Records()) events.push_back(record.event);
  return events;
}

TEST(UpgradeLogTest, AnnouncesTheFinalizationOnceADayAndThenLogsIt) {
  EXPECT_THAT(
      EventsOf({Waiting(kMixed),
                Waiting(kPending, 48),
                Waiting(kPending, 25),
                Waiting(kPending, 24),
                {.state = kFinal},
                {.state = kFinal}}),
      ElementsAre(LogEvent::kUpgradeScheduled, LogEvent::kUpgradeScheduled,
                  LogEvent::kUpgradeFinalized));
}

TEST(UpgradeLogTest, LogsARecoveryThatOverridesAHold) {
  EXPECT_THAT(EventsOf({Waiting(kHeld), {}, {.state = kFinal}}),
              ElementsAre(LogEvent::kUpgradeFinalized));
}

TEST(UpgradeLogTest, ANewClusterHasNothingToFinalize) {
  EXPECT_THAT(EventsOf({{}, {.state = kFinal}}), ElementsAre());
}

}  // namespace
}  // namespace cachalot
