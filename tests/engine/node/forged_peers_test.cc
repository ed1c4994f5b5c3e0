// A node among peers that may send anything.

#include <cstdint>
#include <string>

#include "engine/base/random.h"
#include "gtest/gtest.h"
#include "tests/fuzz/seam.h"

namespace cachalot {
namespace {

class ForgedPeersTest : public testing::TestWithParam<uint64_t> {};

// ContractDriver checks each step.
TEST_P(ForgedPeersTest, TheNodeKeepsItsContract) {
  Random random(GetParam());
  for (int run = 0; run < 100; ++run) {
    std::string tape(random.Between(500, 8000), '\0');
    for (char& byte : tape) byte = static_cast<char>(random.Next());
    FuzzTheSeam(tape);
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, ForgedPeersTest,
                         testing::Range<uint64_t>(0, 8));

}  // namespace
}  // namespace cachalot
