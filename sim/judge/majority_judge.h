#ifndef SIM_JUDGE_MAJORITY_JUDGE_H_
#define SIM_JUDGE_MAJORITY_JUDGE_H_

#include <vector>

#include "sim/checkers/majority_reports.h"

namespace cachalot::sim {

struct JudgedStep;

// Judges whether one process reports the loss and the return of the majority
// truthfully and in time.
class MajorityJudge {
 public:
  void NoteReport(bool is_lost) { news_.push_back(is_lost); }
  void NoteNewId() {
    reports_ = {};
    has_followed_ = false;
  }
  // To be called after each step.
  void NoteMajority(const JudgedStep& step);

 private:
  MajorityReports::Facts FindMajorityFacts(const JudgedStep& step) const;

  MajorityReports reports_;
  // What it reported in the present step: lost, or back.
  std::vector<bool> news_;
  // Whether it is a learner of the leader that it knew last.
  bool has_followed_ = false;
};

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_MAJORITY_JUDGE_H_
