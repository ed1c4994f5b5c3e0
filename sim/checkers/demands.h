#ifndef SIM_CHECKERS_DEMANDS_H_
#define SIM_CHECKERS_DEMANDS_H_

#include <vector>

#include "engine/types/demand.h"
#include "engine/types/ids.h"

namespace cachalot::sim {

// The rules of engine/types/demand.h written a second time.

// Whether a request may want that.
bool IsDemand(const Demand& demand);

// Whether one lock can meet all of them at a time. Of a semaphore's sizes, that
// of the last demand counts, which is the newest.
bool CanMeet(const std::vector<Demand>& demands);
// Whether `wanted` keeps nobody out whom `met` lets in. False of permits.
bool AddsNothing(const Demand& met, const Demand& wanted);

// What somebody has of a lock, or wants.
struct Part {
  FencingToken token;  // none: he has not been granted it
  Demand demand;
  // Grants that he has besides. In which way he has the same lock is not in his
  // way.
  std::vector<FencingToken> holding;

  bool Has(const FencingToken& other) const;
};

// Whether `part` can be had beside what others have of the lock. These may not
// be able to meet: one client may have a lock in several ways.
bool CanHaveBeside(const std::vector<Part>& others, const Part& part);

}  // namespace cachalot::sim

#endif  // SIM_CHECKERS_DEMANDS_H_
