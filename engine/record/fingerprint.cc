#include "engine/record/fingerprint.h"

namespace cachalot {

template uint64_t FingerprintOf(const Node&);

}  // namespace cachalot
