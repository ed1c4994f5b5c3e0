#include "io/local/agents.h"

#include <filesystem>
#include <fstream>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

TEST(AgentsTest, FindsARevocationListThatAppearsInItsDirectoryLater) {
  const auto directory = std::filesystem::path(testing::TempDir()) / "client";
  std::filesystem::remove_all(directory);
  std::filesystem::create_directory(directory);
  const Agents agents(
      {.list = "lock1:7947", .certificates = {.cert = directory}});
  EXPECT_EQ(agents.certificates().cert, directory / "client.pem");
  EXPECT_EQ(agents.certificates().crl, "");
  std::ofstream(directory / "crl.pem").close();
  EXPECT_EQ(agents.certificates().crl, directory / "crl.pem");
}

}  // namespace
}  // namespace cachalot
