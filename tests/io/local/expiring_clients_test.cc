#include "io/local/expiring_clients.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using ::testing::ContainsRegex;
using ::testing::HasSubstr;

TEST(ExpiringClientsTest, AnAbsentClientIsForgottenAfterADay) {
  const absl::Time now = absl::UnixEpoch();
  ExpiringClients clients;
  clients.Note("nightly", now + absl::Hours(99), now);
  EXPECT_THAT(clients.Describe(now + absl::Hours(24)), HasSubstr("nightly"));
  EXPECT_EQ(clients.Describe(now + absl::Hours(26)), "");
}

TEST(ExpiringClientsTest, NamesThoseThatExpireFirstAndIsBounded) {
  const absl::Time now = absl::UnixEpoch();
  ExpiringClients clients;
  for (int i = 0; i < 5000; ++i) {
    clients.Note(std::to_string(i), now + absl::Hours(5000 - i), now);
  }
  EXPECT_THAT(clients.Describe(now),
              ContainsRegex(": 4095 at .*, 4091 at [^ ]* and 4091 more;"));
}

}  // namespace
}  // namespace cachalot
