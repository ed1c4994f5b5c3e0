#ifndef SIM_REPORT_PAGE_OVERLAPS_H_
#define SIM_REPORT_PAGE_OVERLAPS_H_

#include <string>
#include <vector>

#include "sim/report/record.h"
#include "sim/world/host.h"

namespace cachalot::sim {

// A time in which more clients believe in a lock than it has room for.
struct Overlap {
  RealSpan span;
  std::string key;
  std::vector<HostId> holders;  // one for each grant; the newcomer is the last
  // Why exclusion is not promised here. Empty: the promise is broken.
  std::string excuse;
};

// In the order in which they begin. The rule is that of CheckSoleBelief()
// (sim/checkers/checkers.h).
std::vector<Overlap> FindOverlaps(const Recording& recording);

}  // namespace cachalot::sim

#endif  // SIM_REPORT_PAGE_OVERLAPS_H_
