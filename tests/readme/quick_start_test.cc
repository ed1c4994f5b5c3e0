#include "tests/readme/quick_start.h"

#include <iostream>
#include <sstream>
#include <string>

#include "absl/status/statusor.h"
#include "engine/types/address.h"
#include "gtest/gtest.h"
#include "io/os/socket.h"

std::string OwnAddress() {
  // Found once, so that the program is its own seed; free again by then.
  static const std::string address = [] {
    const absl::StatusOr<cachalot::BoundSockets> sockets =
        cachalot::BindSockets(cachalot::Address::V4(127, 0, 0, 1, 0));
    return sockets.ok() ? sockets->address.ToString() : std::string();
  }();
  return address;
}

std::string OwnDirectory() { return testing::TempDir() + "/quick_start"; }

namespace {

TEST(ReadmeTest, TheQuickStartTakesALock) {
  std::ostringstream captured;
  std::streambuf* const usual = std::cout.rdbuf(captured.rdbuf());
  EXPECT_EQ(QuickStart(), 0);
  std::cout.rdbuf(usual);
  EXPECT_NE(captured.str().find("mine for"), std::string::npos);
}

}  // namespace
