#ifndef TESTS_ENGINE_JOBS_PORT_FIXTURE_H_
#define TESTS_ENGINE_JOBS_PORT_FIXTURE_H_

#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/jobs/job_options.h"
#include "engine/jobs/job_port.h"
#include "gtest/gtest.h"

namespace cachalot {

// For one part of the scheduler. The test answers each request itself, so an
// answer can be late, or overtaken by another event.
class JobPortTest : public testing::Test {
 protected:
  static constexpr char kKey[] = "cron/job";
  static constexpr char kStatusKey[] = "cron/job#status";
  static constexpr FencingToken kToken{5};
  static constexpr FencingToken kStatusToken{9};

  static absl::Time At(double second) {
    return absl::FromUnixSeconds(1'800'000'000) + absl::Seconds(second);
  }
  static JobTime Clocks(double second) {
    return {FastInstant() + absl::Hours(1) + absl::Seconds(second), At(second)};
  }
  static CronSchedule Every(int seconds) {
    return CronSchedule::Parse(absl::StrCat("@every ", seconds, "s")).value();
  }
  static Answer Granted(FencingToken token, const std::string& value) {
    return {.outcome = Outcome::kOk,
            .token = token,
            .lease_end = FastInstant::Never(),
            .values = {value}};
  }

  virtual SchedulerOutput& out() { return port_.out(); }

  template <typename Body>
  bool Asks(const std::string& key) {
    return Find<Body>(key) != out().requests.end();
  }
  // Removes the oldest such request.
  template <typename Body>
  std::pair<RequestId, Body> Take(const std::string& key) {
    const auto found = Find<Body>(key);
    if (found == out().requests.end()) {
      ADD_FAILURE() << "no such request for " << key;
      return {};
    }
    std::pair taken(found->request, std::get<Body>(found->body));
    out().requests.erase(found);
    return taken;
  }
  // The lines since the last call.
  std::string Log() {
    std::string log;
    for (const JobMessage& message : std::exchange(out().messages, {}))
      absl::StrAppend(&log, message.text, "\n");
    return log;
  }

  JobTime now_ = Clocks(1);
  JobOptions job_ = {"job", Every(60)};
  JobPort port_;

 private:
  template <typename Body>
  std::vector<RequestSubmitted>::iterator Find(const std::string& key) {
    return absl::c_find_if(
        out().requests, [&](const RequestSubmitted& request) {
          const auto* const body = std::get_if<Body>(&request.body);
          return body != nullptr && body->key == key;
        });
  }
};

}  // namespace cachalot

#endif  // TESTS_ENGINE_JOBS_PORT_FIXTURE_H_
