#include "engine/birth/witness.h"

#include <cstdint>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/limits.h"
#include "engine/types/saved_state.h"
#include "engine/wire/message.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using Verdict = Witness::Verdict;

constexpr NodeId kOne = {1, 1};
constexpr NodeId kTwo = {1, 2};

Promised At(uint64_t term, uint64_t index, bool has_voted = false) {
  return {Term(term), LogIndex(index), has_voted};
}

Witness Process(uint64_t starts, Promised found, uint64_t chance = 0) {
  return Witness(Witness::ProcessNumber(starts, chance), found, {});
}

Verdict Send(const Witness& sender, NodeId from, Witness& receiver, NodeId to) {
  Envelope envelope = {.from = from, .to = to};
  sender.Stamp(envelope);
  return receiver.Hear(envelope, [](NodeId) { return true; });
}

TEST(WitnessTest, BothEndsAgreeOnWhichProcessIsOutdated) {
  struct Case {
    const char* what;
    Witness next;
    bool is_outdated;
  };
  for (Case c : {Case{"the same disk", Process(6, At(3, 7, true)), false},
                 Case{"more than was told", Process(6, At(3, 8, true)), false},
                 Case{"a later term", Process(9, At(4, 0)), false},
                 Case{"an entry is lost", Process(6, At(3, 6, true)), true},
                 Case{"the vote is lost", Process(6, At(3, 7)), true},
                 Case{"the term is lost", Process(9, At(2, 99, true)), true},
                 Case{"a twin", Process(5, At(3, 7, true), 1), true},
                 Case{"an earlier start", Process(4, At(3, 7, true)), true}}) {
    SCOPED_TRACE(c.what);
    Witness witness;
    Witness before = Process(5, At(1, 1));
    const Witness straggler = before;
    before.NoteOrdered(SaveId(1), At(3, 7, true), {});
    before.NoteOrdered(SaveId(2), At(5, 0), {});
    before.NoteSaved(SaveId(1));
    ASSERT_EQ(Send(before, kOne, witness, kTwo), Verdict::kCurrent);
    ASSERT_EQ(Send(straggler, kOne, witness, kTwo), Verdict::kCurrent);
    EXPECT_EQ(Send(c.next, kOne, witness, kTwo),
              c.is_outdated ? Verdict::kSenderIsOutdated : Verdict::kCurrent);
    EXPECT_EQ(Send(witness, kTwo, c.next, kOne),
              c.is_outdated ? Verdict::kReceiverIsOutdated : Verdict::kCurrent);
  }
}

TEST(WitnessTest, DoubtEndsWithTheAnswersOrSomeTimeAfterTheQuestions) {
  const Address absent = Address::V4(10, 0, 0, 3, 7946);
  Witness witness = Process(2, At(1, 1));
  witness.Await({{.id = kTwo}, {.id = {1, 3}, .address = absent}});
  const SlowInstant asked = SlowInstant() + absl::Hours(1);
  EXPECT_TRUE(witness.IsInDoubt(asked));
  EXPECT_EQ(witness.TakeUnasked(asked, absl::Seconds(1)).size(), 2u);
  EXPECT_EQ(witness.TakeUnasked(asked, absl::Seconds(9)).size(), 0u);
  EXPECT_FALSE(witness.IsInDoubt(asked + absl::Seconds(1)));
  witness.NoteAbsent(absent);
  Send(Witness(), kTwo, witness, NodeId());
  EXPECT_TRUE(witness.IsInDoubt(asked)) << "it was not meant";
  Send(Witness(), kTwo, witness, kOne);
  EXPECT_FALSE(witness.IsInDoubt(asked));
}

TEST(WitnessTest, SavesTheLatestOfEachVoterOnce) {
  const Configuration joint = {.voters = {{kOne}, {kTwo}},
                               .outgoing = {{kOne}}};
  Witness witness;
  for (const uint64_t starts : {2U, 3U}) {
    const Witness sender = Process(starts, At(starts, 1));
    Send(sender, kOne, witness, kTwo);
    const Witnessed latest = {kOne, sender.process(), At(starts, 1)};
    EXPECT_EQ(witness.NoteOrdered(SaveId(2 * starts), {}, joint),
              std::vector{latest});
    EXPECT_TRUE(witness.NoteOrdered(SaveId(2 * starts + 1), {}, joint).empty());
  }
}

TEST(WitnessTest, RemembersOthersUnderANewId) {
  Witness witness;
  Send(Process(3, {}), kOne, witness, kTwo);
  witness.StartOver();
  EXPECT_EQ(Send(Process(2, {}), kOne, witness, {1, 3}),
            Verdict::kSenderIsOutdated);
}

TEST(WitnessTest, ForgetsFormerMembersWhenItIsFull) {
  Witness witness;
  for (uint64_t i = 1; i <= limits::kMembersMax + 1; ++i) {
    witness.Hear({.from = {1, i}, .from_process = Witness::ProcessNumber(3, 0)},
                 [](NodeId id) { return id == kOne; });
  }
  EXPECT_EQ(Send(Process(2, {}), kOne, witness, {2, 1}),
            Verdict::kSenderIsOutdated);
  EXPECT_EQ(Send(Process(2, {}), kTwo, witness, {2, 1}), Verdict::kCurrent);
}

TEST(WitnessTest, PatienceBeginsOnlyWhenThereIsAVoterToAsk) {
  Witness witness;
  EXPECT_TRUE(witness.TakeUnasked({}, absl::Seconds(1)).empty());
  witness.Await({{.id = kTwo}});
  EXPECT_EQ(witness.TakeUnasked({}, absl::Seconds(1)).size(), 1U);
}

}  // namespace
}  // namespace cachalot
