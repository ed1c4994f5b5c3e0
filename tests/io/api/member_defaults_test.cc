#include "io/api/member_defaults.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

class MemberDefaultsTest : public testing::Test {
 protected:
  MemberDefaultsTest() {
    site_.places = {.user = 1000, .state_home = testing::TempDir()};
    ListenAt("127.0.0.1:7946");
  }

  void ListenAt(const std::string& address) {
    options_.bind = address;
    site_.endpoints.bind = site_.endpoints.advertise =
        Address::Parse(address).value();
  }
  void ListenOnTheNetwork() {
    ListenAt("10.0.0.1:7946");
    options_.key_file = "key";
  }
  // Sets `applied_`.
  absl::StatusOr<MemberDefaults> Apply() {
    applied_ = options_;
    return ApplyMemberDefaults(site_, applied_);
  }
  std::string Refusal() { return std::string(Apply().status().message()); }
  bool AwaitsInit() { return Apply().ok() && applied_.await_init.value(); }

  MemberSite site_;
  CoordinatorOptions options_;
  CoordinatorOptions applied_;
};

TEST_F(MemberDefaultsTest, AFounderOnLoopbackNeedsNoSettingAndNoWait) {
  site_.is_own_seed = true;
  const MemberDefaults chosen = Apply().value();
  EXPECT_TRUE(chosen.has_default_directory);
  EXPECT_TRUE(chosen.uses_user_key);
  EXPECT_THAT(applied_.data_dir, testing::EndsWith("/127.0.0.1%3a7946"));
  EXPECT_EQ(applied_.await_init, false);
  EXPECT_EQ(absl::Duration(applied_.birth_delay), absl::ZeroDuration());
}

TEST_F(MemberDefaultsTest, AFounderThatAnOlderMemberCanReachListensFirst) {
  site_.is_own_seed = true;
  options_.insecure = true;
  EXPECT_FALSE(Apply().value().uses_user_key);
  EXPECT_GT(absl::Duration(applied_.birth_delay), absl::ZeroDuration());
}

TEST_F(MemberDefaultsTest, AProgramWithBootstrapCanStartAgain) {
  options_.bootstrap = true;
  ASSERT_TRUE(Apply().value().has_default_directory);
  EXPECT_FALSE(applied_.bootstrap);
  EXPECT_EQ(applied_.bootstrap_expect, 1);
}

TEST_F(MemberDefaultsTest, AnAgentGoesByItsOwnNameOrItsPort) {
  ListenOnTheNetwork();
  options_.is_agent = true;
  options_.name = "lock1";
  EXPECT_TRUE(Apply().value().may_vanish);
  EXPECT_THAT(applied_.data_dir, testing::EndsWith("/cachalot/7946"));
  site_.is_named = true;
  ASSERT_TRUE(Apply().ok());
  EXPECT_THAT(applied_.data_dir, testing::EndsWith("/cachalot/lock1"));
}

TEST_F(MemberDefaultsTest, AnAgentWithoutAPlaceStartsOnlyIfItNeverVotes) {
  options_.is_agent = true;
  site_.places.state_home = "/dev/null";
  EXPECT_THAT(Refusal(), testing::HasSubstr("--data-dir"));
  options_.vote = VotePolicy::kNever;
  EXPECT_EQ(Refusal(), "");
}

TEST_F(MemberDefaultsTest, AMemberWithoutADirectoryNeverVotes) {
  for (const char* const address :
       {"127.0.0.1:1", "10.0.0.1:1", "10.0.0.1:0"}) {
    ListenAt(address);
    options_.insecure = true;
    EXPECT_FALSE(Apply().value().has_default_directory) << address;
    EXPECT_EQ(applied_.vote, VotePolicy::kNever) << address;
  }
}

TEST_F(MemberDefaultsTest, BeyondLoopbackAVoteNeedsADirectoryOrAChoice) {
  ListenOnTheNetwork();
  options_.vote = VotePolicy::kPrefer;
  EXPECT_THAT(Refusal(), testing::HasSubstr("data_dir"));
  options_.vote = VotePolicy::kAuto;
  options_.bootstrap = true;
  EXPECT_THAT(Refusal(), testing::HasSubstr("data_dir"));
  options_.in_memory = true;
  EXPECT_EQ(Refusal(), "");
  EXPECT_EQ(applied_.vote, VotePolicy::kAuto);
}

TEST_F(MemberDefaultsTest, PortZeroBootstrapsInMemoryOnlyIfItIsTold) {
  ListenAt("127.0.0.1:0");
  site_.is_own_seed = true;
  EXPECT_THAT(Refusal(), testing::HasSubstr("data_dir"));
  options_.bootstrap = true;
  EXPECT_FALSE(Apply().value().has_default_directory);
}

TEST_F(MemberDefaultsTest, OnlyASingleFounderOnLoopbackNeedsNoInit) {
  options_.data_dir = "data";
  options_.name = "a";
  options_.founders = {"a"};
  EXPECT_FALSE(AwaitsInit());
  options_.founders = {"a", "b", "c"};
  EXPECT_TRUE(AwaitsInit());
  options_.founders = {"a"};
  ListenOnTheNetwork();
  EXPECT_TRUE(AwaitsInit());
  options_.await_init = false;
  EXPECT_FALSE(AwaitsInit());
}

TEST_F(MemberDefaultsTest, OnlyAFounderOrAVolunteerAmongReplicasLasts) {
  options_.data_dir = "data";
  options_.founders = {"a", "b", "c"};
  options_.name = "a";
  EXPECT_FALSE(Apply().value().may_vanish);
  options_.name = "d";
  EXPECT_TRUE(Apply().value().may_vanish);
  options_.vote = VotePolicy::kPrefer;
  EXPECT_FALSE(Apply().value().may_vanish);
}

TEST_F(MemberDefaultsTest, BeyondLoopbackAMemberNeedsAKey) {
  for (const char* const address : {"10.0.0.1:1", "0.0.0.0:1"}) {
    ListenAt(address);
    EXPECT_THAT(Refusal(), testing::HasSubstr("key_file"));
  }
}

}  // namespace
}  // namespace cachalot
