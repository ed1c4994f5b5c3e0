// A stream gives the same frames however it is cut into reads.

#include <string>
#include <vector>

#include "engine/base/check.h"
#include "io/os/frame_reader.h"
#include "tests/fuzz/corpus.h"
#include "tests/fuzz/mutations.h"

namespace cachalot::frame_fuzz {

void TakeInput(const std::string& input) {
  constexpr size_t kFrameBytesMax = 1000;
  std::vector<std::string> at_once;
  const bool is_sound = FrameReader(kFrameBytesMax).Read(input, &at_once);
  FrameReader reader(kFrameBytesMax);
  std::vector<std::string> in_parts;
  const size_t part = 1 + input.size() % 7;
  bool are_sound = true;
  for (size_t i = 0; i < input.size() && are_sound; i += part) {
    are_sound = reader.Read(input.substr(i, part), &in_parts);
    CHECK(reader.bytes_kept() <= 3 * kFrameBytesMax);
  }
  CHECK(are_sound == is_sound);
  CHECK(in_parts == at_once);
}

std::vector<std::string> Corpus() {
  return WithMutations({std::string("\3\0\0\0one\5\0\0\0three", 16)});
}

const FuzzTarget kTarget("frame_fuzz", TakeInput, Corpus);

}  // namespace cachalot::frame_fuzz
