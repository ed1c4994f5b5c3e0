#ifndef TESTS_FUZZ_SEAM_H_
#define TESTS_FUZZ_SEAM_H_

#include "absl/strings/string_view.h"

namespace cachalot {

// Fuzzes the interface of one node. Its peers may send anything: random bytes,
// and well-formed messages from members, strangers and itself that contradict
// each other. The driver is correct, and checks the node's contract after each
// step (contract_driver.h).
void FuzzTheSeam(absl::string_view tape);

}  // namespace cachalot

#endif  // TESTS_FUZZ_SEAM_H_
