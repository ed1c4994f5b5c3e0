#include "io/local/job_guard.h"

#include <string>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

// The job "purge" has `runner`, and no other job has one.
Outcome AskBesideRunner(const std::string& runner, const std::string& caller,
                        const AcquireRequest& acquire) {
  const auto read = [&](const std::string& key) {
    Answer answer = {.outcome = Outcome::kOk};
    if (key == "cron/purge")
      answer.locks.push_back({.token = FencingToken(1), .client = runner});
    return answer;
  };
  return RefuseForeignJob(caller, acquire, read)
      .value_or(Answer{.outcome = Outcome::kOk})
      .outcome;
}

TEST(JobGuardTest, AJobBelongsToTheUserOfItsRunnerOnAnyHost) {
  for (const char* const key : {"cron/purge", "cron/purge#status"}) {
    EXPECT_EQ(AskBesideRunner("ann@a pid 1", "ann@b pid 2 (sh)", {key}),
              Outcome::kOk);
    EXPECT_EQ(AskBesideRunner("ann@a pid 1", "bob@a pid 1 (ann@a)", {key}),
              Outcome::kInvalid);
  }
  EXPECT_EQ(AskBesideRunner("ann@a", "bob@a", {"cron/other"}), Outcome::kOk);
}

TEST(JobGuardTest, ACertificateIsNoUser) {
  const AcquireRequest purge = {"cron/purge"};
  const std::string web = "certificate web at 10.0.0.1:1";
  EXPECT_EQ(AskBesideRunner(web, "certificate web at 10.0.0.2:2", purge),
            Outcome::kOk);
  EXPECT_EQ(AskBesideRunner(web, "certificate web at x at 10.0.0.2:2", purge),
            Outcome::kInvalid);
  EXPECT_EQ(AskBesideRunner("root@a", "certificate root@a at ip", purge),
            Outcome::kInvalid);
}

TEST(JobGuardTest, AFurtherKeyCountsToo) {
  const AcquireRequest both = {.key = "own", .also = {{"cron/purge#status"}}};
  EXPECT_TRUE(AsksForJob(both));
  EXPECT_FALSE(AsksForJob({"own"}));
  EXPECT_EQ(AskBesideRunner("ann@a", "bob@a", both), Outcome::kInvalid);
}

TEST(JobGuardTest, AnAgentThatCannotTellAsksForARetry) {
  const auto refusal = RefuseForeignJob(
      "ann@a", {"cron/purge"},
      [](const std::string&) { return Answer{.outcome = Outcome::kRefused}; });
  EXPECT_EQ(refusal.value_or(Answer()).outcome, Outcome::kUnavailable);
}

}  // namespace
}  // namespace cachalot
