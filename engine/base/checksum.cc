#include "engine/base/checksum.h"

#include <xxhash.h>

namespace cachalot {

uint64_t Checksum(absl::string_view bytes) {
  return XXH64(bytes.data(), bytes.size(), /*seed=*/0);
}

}  // namespace cachalot
