#include "sim/checkers/vote_rules.h"

#include "engine/types/ids.h"
#include "engine/types/options.h"
#include "engine/types/saved_state.h"
#include "gtest/gtest.h"

namespace cachalot::sim {
namespace {

constexpr NodeId kVoter = {.high = 1};
constexpr NodeId kNewcomer = {.high = 2};

Address AddressAt(uint16_t port) { return Address::V4(10, 0, 0, 1, port); }

// Whether the judge objects when `newcomer` joins `voter`.
bool Objects(NodeOptions voter, NodeOptions newcomer,
             bool is_last_resort = false) {
  voter.address = AddressAt(1);
  if (newcomer.address.IsNone()) newcomer.address = AddressAt(2);
  VoteRules rules;
  rules.ObserveNode(kVoter, voter);
  rules.ObserveNode(kNewcomer, newcomer);
  const Configuration joint = {.voters = {{.id = kVoter}, {.id = kNewcomer}},
                               .outgoing = {{.id = kVoter}}};
  return rules.CheckChange(joint, is_last_resort).has_value();
}

TEST(VoteRulesTest, AllowsEqualAndBetterMembers) {
  EXPECT_FALSE(Objects({}, {}));
  EXPECT_FALSE(Objects({}, {.is_agent = true}));
  EXPECT_FALSE(Objects({.is_agent = true}, {.keeps_log = true}));
  EXPECT_FALSE(Objects({.is_agent = true}, {.vote = VotePolicy::kPrefer}));
}

TEST(VoteRulesTest, AllowsALesserMemberOnlyAsALastResort) {
  EXPECT_TRUE(Objects({.is_agent = true}, {}));
  EXPECT_TRUE(Objects({.keeps_log = true}, {.is_agent = true}));
  EXPECT_FALSE(Objects({.keeps_log = true}, {}, /*is_last_resort=*/true));
}

TEST(VoteRulesTest, AllowsAVoterToRestartWithoutItsDisk) {
  EXPECT_FALSE(Objects({.keeps_log = true}, {.address = AddressAt(1)}));
}

TEST(VoteRulesTest, NeverAllowsAMemberThatDeclines) {
  EXPECT_TRUE(
      Objects({}, {.vote = VotePolicy::kNever}, /*is_last_resort=*/true));
}

}  // namespace
}  // namespace cachalot::sim
