#ifndef TESTS_CONFORMANCE_ADAPTERS_CPP_ADAPTER_H_
#define TESTS_CONFORMANCE_ADAPTERS_CPP_ADAPTER_H_

#include "engine/holder/lease_holder.h"

// The two adapters of tests/conformance/README.md. Both serve standard input
// until it ends.
namespace cachalot::conformance {

[[noreturn]] void ServeLibrary();
void ServeCore(HolderRole role);

}  // namespace cachalot::conformance

#endif  // TESTS_CONFORMANCE_ADAPTERS_CPP_ADAPTER_H_
