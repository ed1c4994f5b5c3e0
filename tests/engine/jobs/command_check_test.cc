#include "engine/jobs/command_check.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/jobs/port_fixture.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class CommandCheckTest : public JobPortTest {
 protected:
  CommandCheckTest() { job_.command = 2; }

  template <typename Body>
  Body Serve(Outcome outcome = Outcome::kOk) {
    const auto [request, body] = Take<Body>(kStatusKey);
    Answer answer = Granted(kStatusToken, stored_.ToString());
    answer.outcome = outcome;
    EXPECT_TRUE(check_.OnAnswer(now_, job_, "standby", request, answer, port_));
    return body;
  }
  void Read() {
    check_.Begin(job_, port_);
    Serve<GetRequest>();
  }
  void Write() {
    Serve<AcquireRequest>();
    stored_ = JobStatus::Parse(Serve<SetValueRequest>().value);
    EXPECT_EQ(Take<ReleaseRequest>(kStatusKey).second.token, kStatusToken);
  }
  void TearDown() override { EXPECT_TRUE(out().requests.empty()); }

  JobStatus stored_ = {.token = kToken, .command = 1};
  CommandCheck check_;
};

TEST_F(CommandCheckTest, AnUnknownOrEqualCommandIsNoConflict) {
  for (const unsigned command : {0U, 2U}) {
    stored_.command = command;
    Read();
  }
  job_.command = 0;
  check_.Begin(job_, port_);
  EXPECT_EQ(Log(), "");
}

TEST_F(CommandCheckTest, WarnsOnceAndRemovesOnlyItsOwnNote) {
  Read();
  check_.Begin(job_, port_);
  Write();
  EXPECT_THAT(Log(), HasSubstr("has another command"));
  Read();
  Write();
  EXPECT_EQ(Log(), "");
  stored_.command = 2;
  stored_.conflict.value().host = "another";
  Read();
  EXPECT_FALSE(Asks<AcquireRequest>(kStatusKey));
  stored_.conflict.value().host = "standby";
  Read();
  Write();
  EXPECT_FALSE(stored_.conflict.has_value());
}

TEST_F(CommandCheckTest, WritesNothingIfTheConflictEndsWhileItAwaitsTheLock) {
  Read();
  stored_.command = 2;
  Serve<AcquireRequest>();
  EXPECT_EQ(Take<ReleaseRequest>(kStatusKey).second.token, kStatusToken);
}

TEST_F(CommandCheckTest, AFailureOrAStopEndsTheCheck) {
  Read();
  Serve<AcquireRequest>(Outcome::kTimedOut);
  Read();
  const RequestId acquire = Take<AcquireRequest>(kStatusKey).first;
  check_.End(job_, port_);
  EXPECT_THAT(out().withdrawals, ElementsAre(acquire));
  EXPECT_FALSE(check_.OnAnswer(now_, job_, "standby", acquire,
                               Granted(kStatusToken, ""), port_));
}

}  // namespace
}  // namespace cachalot
