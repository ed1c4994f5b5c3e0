// For targets that define TakeInput().

#include <cstddef>
#include <cstdint>
#include <string>

#include "tests/fuzz/corpus.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  cachalot::TakeInput(std::string(data, data + size));
  return 0;
}
