#include "engine/requests/roll_call.h"

#include <cstdint>
#include <variant>
#include <vector>

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

using Outcomes = std::vector<Outcome>;

class RollCallTest : public PartTest {
 protected:
  RollCallTest() {
    Meet({2, 3, 4});
    Follow({1, 2, 3});
  }
  // Returns the number of its pings.
  uint64_t Begin(uint64_t request) {
    call_.Begin(core_, RequestId(request));
    return TakeSent<Ping>().at(0).probe;
  }
  void Acknowledge(int from, uint64_t probe) {
    call_.Admit(core_, {.from = Id(from), .message = Ack{.probe = probe}});
  }
  Outcomes Fire() {
    Actions actions;
    call_.Fire(core_, actions);
    Outcomes outcomes;
    for (const Action& action : actions)
      outcomes.push_back(std::get<AnswerRequest>(action).answer.outcome);
    return outcomes;
  }

  RollCall call_;
};

TEST_F(RollCallTest, AsksOnlyTheVoters) {
  call_.Begin(core_, RequestId(1));
  EXPECT_EQ(TakeReceivers<Ping>(), "2 3");
}

TEST_F(RollCallTest, SucceedsAsSoonAsAQuorumAnswersTheLastRequest) {
  const uint64_t first = Begin(1);
  Acknowledge(2, first);
  const uint64_t second = Begin(2);
  Acknowledge(2, first);
  Acknowledge(3, second);
  EXPECT_EQ(Fire(), Outcomes());
  Acknowledge(2, second);
  EXPECT_EQ(Fire(), Outcomes(2, Outcome::kOk));
}

TEST_F(RollCallTest, IsRefusedAtOnceWhenTheNodeHasLeft) {
  Begin(1);
  core_.phase = Phase::kLeft;
  EXPECT_EQ(Fire(), Outcomes{Outcome::kRefused});
}

}  // namespace
}  // namespace cachalot
