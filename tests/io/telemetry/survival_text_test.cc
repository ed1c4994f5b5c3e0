#include "io/telemetry/survival_text.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/address.h"
#include "engine/types/observer.h"
#include "engine/types/survival.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

Survival Of(std::vector<std::pair<std::string, bool>> voters, uint64_t deaths) {
  Survival survival{.has_majority = true, .deaths = deaths};
  for (auto& [name, is_alive] : voters) {
    survival.voters.push_back({.name = std::move(name), .is_alive = is_alive});
  }
  return survival;
}

TEST(SurvivalTextTest, IsOneLineForPeople) {
  EXPECT_EQ(DescribeSurvival({}), "no voters are known yet");
  EXPECT_EQ(DescribeSurvival(Of({{"n1", true}}, 0)),
            "tolerates 0 more failures: the only voter is n1");
  EXPECT_EQ(DescribeSurvival(Of({{"a", true}, {"b", true}, {"c", true}}, 1)),
            "tolerates 1 more failure: the voters are a, b, c");
  EXPECT_EQ(DescribeSurvival(Of({{"a", true}, {"b", false}, {"c", true}}, 0)),
            "tolerates 0 more failures: 2 of 3 voters are alive; missing: b");
  Survival lost = Of({{"a", false}, {"b", false}, {"c", true}}, 0);
  lost.has_majority = false;
  EXPECT_EQ(DescribeSurvival(lost),
            "no quorum: 1 of 3 voters is alive; missing: a, b");
}

TEST(SurvivalTextTest, EscapesNamesThatOthersChose) {
  EXPECT_EQ(DescribeSurvival(Of({{"a\nb\x1b", true}}, 0)),
            "tolerates 0 more failures: the only voter is a\\x0ab\\x1b");
}

TEST(OutageTextTest, SaysWhatIsMissingAndWhatToDo) {
  EXPECT_EQ(DescribeOutage({}), "");
  EXPECT_THAT(DescribeOutage({.kind = Outage::Kind::kNoLeaderYet}),
              HasSubstr("no leader is known yet"));
  EXPECT_EQ(DescribeOutage({.kind = Outage::Kind::kElecting,
                            .leaderless = absl::Milliseconds(1250)}),
            "there has been no leader for 1.2s: the voters are electing one");
  Outage lost = {.kind = Outage::Kind::kMajorityLost,
                 .leaderless = absl::Milliseconds(4567),
                 .voters = 3,
                 .missing = {{.id = {.high = 1, .low = 1},
                              .name = "b\n",
                              .address = Address::V4(10, 0, 0, 2, 7946),
                              .silent = absl::Seconds(5)},
                             {.id = {.high = 2, .low = 2},
                              .address = Address::V4(10, 0, 0, 3, 7946),
                              .silent = absl::Seconds(61)}}};
  EXPECT_EQ(
      DescribeOutage(lost),
      "quorum lost for 4.5s: no answer from b\\x0a, 10.0.0.3:7946. Restart "
      "them, or see `cachalot recover`");
  EXPECT_EQ(DescribeMissingVoters(lost),
            "b\\x0a (10.0.0.2:7946, silent for 5s), 00000000 (10.0.0.3:7946, "
            "silent for 1m1s)");
  lost.hears_nobody = true;
  EXPECT_THAT(DescribeOutage(lost), HasSubstr("Check this member's network"));
}

TEST(OutageTextTest, IsBounded) {
  Outage lost = {.kind = Outage::Kind::kMajorityLost,
                 .leaderless = absl::Hours(1000000),
                 .hears_nobody = true,
                 .voters = 18};
  for (int i = 0; i < 18; ++i) {
    lost.missing.push_back({.name = std::string(64, '\n'),
                            .address = Address::V4(255, 255, 255, 255, 65535),
                            .silent = absl::Hours(1000000)});
  }
  EXPECT_LE(DescribeOutage(lost).size(), kOutageTextBytesMax);
  EXPECT_THAT(DescribeOutage(lost), HasSubstr(", 13 more. "));
}

TEST(SplitTextTest, SaysWhichClustersThereAreAndWhatToDo) {
  SplitFound split = {.ours = {.high = 0x1111111100000000},
                      .other = {.high = 0x2222222200000000},
                      .address = Address::V4(10, 0, 0, 4, 7946)};
  const auto names_both =
      AllOf(HasSubstr("11111111 here"), HasSubstr("22222222 at 10.0.0.4:7946"));
  EXPECT_THAT(DescribeSplit(split),
              AllOf(names_both, HasSubstr("neither dissolves"),
                    HasSubstr("cachalot dissolve")));
  split.merges = true;
  EXPECT_THAT(DescribeSplit(split),
              AllOf(names_both, HasSubstr("dissolves automatically"),
                    Not(HasSubstr("neither dissolves"))));
}

TEST(QuorumDetailsTest, AreRemovedFromErrors) {
  Outage outage;
  outage.kind = Outage::Kind::kMajorityLost;
  EXPECT_EQ(WithoutQuorumDetails("no leader; " + DescribeOutage(outage)),
            "no leader; quorum lost");
  EXPECT_EQ(WithoutQuorumDetails("held by n2"), "held by n2");
}

}  // namespace
}  // namespace cachalot
