#include "sim/checkers/true_answers.h"

#include <cstdint>
#include <string>
#include <utility>

#include "engine/types/command.h"
#include "gtest/gtest.h"

namespace cachalot::sim {
namespace {

// "a" is held for the owner "one".
class TrueAnswersTest : public testing::Test {
 protected:
  TrueAnswersTest() {
    Apply(OpenSession{.session = session_, .ttl = absl::Minutes(1)});
    Apply(Acquire{.session = session_,
                  .sequence = Sequence(++sequence_),
                  .key = "a",
                  .ttl = absl::Minutes(1),
                  .owner = "one"});
    token_ = table_.last_token();
  }

  void Apply(LockCommand command) {
    table_.Apply(table_.applied().Next(), ClusterTime(), {std::move(command)});
  }
  std::string Write() {
    return answers_.NoteWrite(ClusterId(), "a", token_, /*is_ordered=*/true,
                              RealInstant());
  }
  Complaint TakeEffect(const std::string& value) {
    Apply(SetValue{
        session_, Sequence(++sequence_), {}, "a", token_, SharedBytes(value)});
    return answers_.CheckValues(ClusterId(), table_, RealInstant());
  }

  const SessionId session_ = {NodeId{0, 1}, 1};
  uint64_t sequence_ = 0;
  LockTable table_;
  FencingToken token_;
  TrueAnswers answers_;
};

TEST_F(TrueAnswersTest, OnlyAnUnknownWriteMayTakeEffectLater) {
  const std::string unknown = Write();
  const std::string refused = Write();
  EXPECT_FALSE(answers_.NoteWriteAnswer(unknown, Outcome::kUnknown));
  EXPECT_FALSE(answers_.NoteWriteAnswer(refused, Outcome::kUnavailable));
  EXPECT_FALSE(TakeEffect(unknown));
  EXPECT_TRUE(TakeEffect(refused));
}

TEST_F(TrueAnswersTest, AWriteThatHasTakenEffectIsNotRefused) {
  const std::string value = Write();
  EXPECT_FALSE(TakeEffect(value));
  EXPECT_TRUE(answers_.NoteWriteAnswer(value, Outcome::kNotHeld));
}

TEST_F(TrueAnswersTest, NoWriteOvertakesALaterOne) {
  const std::string first = Write();
  EXPECT_FALSE(TakeEffect(Write()));
  EXPECT_TRUE(TakeEffect(first));
}

TEST_F(TrueAnswersTest, ALivingApplicationLeavesNoLockBehind) {
  EXPECT_FALSE(answers_.CheckReleased({}, table_, false));
  answers_.NoteUnwanted(1, "one", "was refused");
  EXPECT_TRUE(answers_.CheckReleased({}, table_, false));
  answers_.NoteUndoing("one", {}, FencingToken());
  EXPECT_FALSE(answers_.CheckReleased({}, table_, false));
  EXPECT_TRUE(answers_.CheckReleased({}, table_, true));
  answers_.Forget(1);
  EXPECT_FALSE(answers_.CheckReleased({}, table_, true));
}

TEST_F(TrueAnswersTest, ACopyInAnotherClusterMayStayForItsFirstLease) {
  answers_.NoteUnwanted(1, "one", "was released");
  answers_.NoteUndoing("one", {}, table_.last_token());
  EXPECT_TRUE(answers_.CheckReleased({}, table_, false));
  EXPECT_FALSE(answers_.CheckReleased({2, 2}, table_, false));
  EXPECT_TRUE(answers_.CheckReleased({2, 2}, table_, true));
}

}  // namespace
}  // namespace cachalot::sim
