#ifndef TESTS_ENGINE_BUDGET_ALLOCATIONS_H_
#define TESTS_ENGINE_BUDGET_ALLOCATIONS_H_

#include <cstdint>

namespace cachalot {

// How often this thread has called operator new.
uint64_t CountAllocations();

}  // namespace cachalot

#endif  // TESTS_ENGINE_BUDGET_ALLOCATIONS_H_
