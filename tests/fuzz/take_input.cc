// libFuzzer's entry point, for a program with one target.

#include <cstddef>
#include <cstdint>

#include "tests/fuzz/corpus.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  cachalot::FuzzTarget::All().front()->take_input(
      {reinterpret_cast<const char*>(data), size});
  return 0;
}
