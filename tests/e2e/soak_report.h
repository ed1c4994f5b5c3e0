#ifndef TESTS_E2E_SOAK_REPORT_H_
#define TESTS_E2E_SOAK_REPORT_H_

#include <sys/types.h>

#include <array>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "sim/clients/history.h"

namespace cachalot::tools {

// What agents take of their machine over a long run.
class SoakReport {
 public:
  // Notes the most that one of them takes now.
  void Look(const std::vector<pid_t>& agents);
  // From here on the same processes live, so that what leaks adds up.
  void BeginLongLives() { long_lives_from_ = looks_.size(); }
  // A line for each thing of which the last third of that time has always taken
  // clearly more than the middle third at its least.
  std::vector<std::string> FindLeaks() const;
  // Adds the longest time without a grant up to each look. The longest of all.
  absl::Duration AddGaps(const sim::History& history);
  std::string ToSvg() const;

 private:
  enum Series { kMemory, kDescriptors, kThreads, kGap, kSeries };
  struct Values {
    sim::RealInstant at;
    std::array<double, kSeries> of = {};
  };

  std::vector<Values> looks_;
  size_t long_lives_from_ = 0;
};

}  // namespace cachalot::tools

#endif  // TESTS_E2E_SOAK_REPORT_H_
