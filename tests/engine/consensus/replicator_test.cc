#include "engine/consensus/replicator.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "tests/engine/consensus/parts.h"

namespace cachalot {
namespace {

using Mode = Progress::Mode;

constexpr SlowInstant kNever = SlowInstant::Never();

// Member 1 leads the voters 2 and 3, which have its three entries.
class ReplicatorTest : public testing::Test {
 protected:
  ReplicatorTest() {
    log_.Reset({.configuration = Voting({1, 2, 3})});
    AddEntries(3);
    replicator_ = Replicator(source_, now_);
    Accept(2, 3);
    Accept(3, 3);
  }

  const Progress& Of(uint64_t peer) const {
    return replicator_.followers().at(IdOf(peer));
  }
  uint64_t round() const { return replicator_.last_round(); }
  void PassMs(int milliseconds) {
    now_ = now_ + absl::Milliseconds(milliseconds);
  }
  void AddEntries(int count) {
    for (int i = 0; i < count; ++i) log_.Append(CommandEntry(1, "entry"));
  }
  void TakeSnapshot(uint64_t index) {
    snapshot_ = {.index = LogIndex(index), .table = absl::Cord("table")};
  }

  // Both return the receivers with their numbers of entries: "2:1 3:chunk".
  std::string Flush(bool has_new_round = false) {
    Outbox out;
    replicator_.Flush(source_, now_, has_new_round, out);
    return Describe(out);
  }
  std::string FireNextTimer() {
    now_ = std::max(now_, replicator_.NextDeadline());
    Outbox out;
    replicator_.FireTimers(source_, now_, out);
    return Describe(out);
  }

  // Both answer the last round, or one so many `rounds_ago`.
  void Accept(uint64_t peer, uint64_t index, uint64_t rounds_ago = 0) {
    replicator_.Take(source_, now_, IdOf(peer),
                     AppendReply{.accepted = true,
                                 .index = LogIndex(index),
                                 .read_round = round() - rounds_ago});
  }
  void Reject(uint64_t peer, uint64_t rejected, uint64_t hint,
              uint64_t rounds_ago = 0) {
    replicator_.Take(source_, now_, IdOf(peer),
                     AppendReply{.index = LogIndex(hint),
                                 .hint_term = Term(1),
                                 .rejected = LogIndex(rejected),
                                 .read_round = round() - rounds_ago});
  }

  ConsensusOptions options_;
  Log log_;
  std::optional<Snapshot> snapshot_;
  Replicator::Source source_ = {.options = options_,
                                .self = IdOf(1),
                                .term = Term(1),
                                .log = log_,
                                .commit = LogIndex(3),
                                .snapshot = snapshot_,
                                .timeout = options_.election_timeout,
                                .is_settled = true};
  SlowInstant now_ = SlowInstant() + absl::Hours(1);
  Replicator replicator_;

 private:
  static std::string Describe(const Outbox& out) {
    std::string text;
    for (const Outgoing& sent : out.sends) {
      const auto* const append = std::get_if<Append>(&sent.message);
      absl::StrAppend(
          &text, text.empty() ? "" : " ", sent.to.low, ":",
          append == nullptr ? "chunk" : absl::StrCat(append->entries.size()));
    }
    return text;
  }
};

TEST_F(ReplicatorTest, ANewFollowerCountsAsIfItHadJustAnswered) {
  replicator_.SetLearners(source_, now_, VotersOf({4}));
  EXPECT_EQ(Of(4).last_answer, now_);
  EXPECT_EQ(Of(4).last_saved, now_);
  EXPECT_FALSE(Of(4).has_answered);
  Accept(4, 3);
  EXPECT_TRUE(Of(4).has_answered);
}

TEST_F(ReplicatorTest, AnIdleLeaderSendsOnlyHeartbeatsOutsideTheWindow) {
  EXPECT_EQ(Flush(), "");
  EXPECT_EQ(FireNextTimer(), "2:0 3:0");
  EXPECT_TRUE(Of(2).in_flight.empty());
}

TEST_F(ReplicatorTest, AnAcknowledgementReopensAndWidensAFullWindow) {
  options_.appends_in_flight_max = 1;
  AddEntries(1);
  Flush();
  AddEntries(1);
  EXPECT_EQ(Flush(), "");
  Accept(2, 4);
  EXPECT_EQ(Of(2).bytes_in_flight, 0);
  EXPECT_GT(Of(2).window_bytes, Progress::kWindowBytesMin);
  EXPECT_TRUE(replicator_.needs_flush());
  EXPECT_EQ(Flush(), "2:1");
}

TEST_F(ReplicatorTest, TheWindowGrowsOnlyIfItIsTheLimitAndHalvesOnASlowLink) {
  constexpr size_t kBefore = 4 * Progress::kWindowBytesMin;
  const struct {
    int took_ms;
    uint64_t unsent;
    size_t after;
  } cases[] = {{10, 1, kBefore + 500},
               {10, 0, kBefore},
               {100, 1, kBefore},
               {200, 1, kBefore / 2}};
  for (const auto& c : cases) {
    Progress progress = {.window_bytes = kBefore};
    progress.AdaptWindow(now_ + absl::Milliseconds(c.took_ms),
                         {.bytes = 500, .sent = now_}, LogIndex(c.unsent),
                         options_);
    EXPECT_EQ(progress.window_bytes, c.after) << c.took_ms;
  }
}

TEST_F(ReplicatorTest, IgnoresRejectionsOfEarlierAppends) {
  Reject(2, /*rejected=*/3, /*hint=*/1);
  EXPECT_EQ(Of(2).mode, Mode::kReplicate);
  replicator_.SetLearners(source_, now_, VotersOf({4}));
  Reject(4, /*rejected=*/3, /*hint=*/1);
  EXPECT_EQ(Flush(), "4:2");
  Reject(4, /*rejected=*/3, /*hint=*/1);
  EXPECT_EQ(Flush(), "");
}

TEST_F(ReplicatorTest, OnlyTheFirstAnswerToAHeartbeatMeasuresTheLink) {
  AddEntries(1);
  Flush();
  FireNextTimer();
  PassMs(10);
  AddEntries(1);
  Flush();
  Accept(2, 3);
  PassMs(20);
  Accept(2, 3);
  EXPECT_EQ(Of(2).trip, absl::Milliseconds(10));
  EXPECT_EQ(Of(2).answering.peak(), absl::Milliseconds(10));
  replicator_.BeginReadRound();
  Accept(2, 3);
  EXPECT_EQ(Of(2).in_flight.at(0).link, absl::Milliseconds(10));
  EXPECT_EQ(Of(2).in_flight.at(1).link, absl::ZeroDuration())
      << "it was sent after the heartbeat";
}

TEST_F(ReplicatorTest, TheAnswerToAForgottenRoundProvesAndMeasuresNothing) {
  const SlowInstant start = now_;
  FireNextTimer();
  PassMs(5000);
  FireNextTimer();
  PassMs(10);
  Accept(2, 3, /*rounds_ago=*/1);
  EXPECT_EQ(Of(2).last_answer, start);
  EXPECT_EQ(Of(2).answering.peak(), absl::ZeroDuration());
}

TEST_F(ReplicatorTest, RemembersRoundsAsLongAsItsSlowestFollowerNeeds) {
  for (const int delay_ms : {200, 700, 2500}) {
    FireNextTimer();
    PassMs(delay_ms);
    FireNextTimer();
    Accept(2, 3, /*rounds_ago=*/1);
    EXPECT_EQ(Of(2).last_answer, now_) << delay_ms;
  }
}

TEST_F(ReplicatorTest, TracksHowFarBehindTheDiskOfAFollowerIs) {
  PassMs(10);
  const SlowInstant sent = now_;
  AddEntries(1);
  Flush();
  AddEntries(1);
  FireNextTimer();
  Accept(2, 4);
  EXPECT_EQ(Of(2).last_saved, sent);
  EXPECT_LT(Of(2).last_kept, sent);
  EXPECT_EQ(Of(2).saving.peak(), now_ - sent);
  Accept(2, 5);
  EXPECT_EQ(Of(2).last_kept, now_);
}

TEST_F(ReplicatorTest, AFollowerThatFellSilentMustKeepUpAgain) {
  PassMs(250);
  FireNextTimer();
  Accept(2, 3);
  EXPECT_EQ(Of(2).close_since, now_);
}

TEST_F(ReplicatorTest, AFollowerThatAnswersButSavesNothingIsNoLongerClose) {
  AddEntries(200);
  const SlowInstant end = now_ + replicator_.SavePatience(source_);
  while (now_ < end) {
    ASSERT_NE(Of(2).close_since, kNever);
    FireNextTimer();
    Accept(2, 3);
  }
  EXPECT_EQ(Of(2).close_since, kNever);
}

TEST_F(ReplicatorTest, SendsTheSnapshotInPlaceOfCompactedEntries) {
  AddEntries(2);
  Accept(2, 5);
  TakeSnapshot(5);
  log_.Compact(LogIndex(5));
  EXPECT_EQ(Flush(), "3:chunk");
  Accept(3, 3);
  EXPECT_EQ(Of(3).close_since, kNever);
  Accept(3, 5);
  EXPECT_EQ(Of(3).mode, Mode::kReplicate);
}

TEST_F(ReplicatorTest, FourSteadyLearnersGetEverySecondHeartbeat) {
  replicator_.SetLearners(source_, now_, VotersOf({4, 5, 6, 7}));
  for (uint64_t learner = 4; learner <= 7; ++learner) Accept(learner, 3);
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(FireNextTimer(), "2:0 3:0");
    EXPECT_EQ(FireNextTimer(), "2:0 3:0 4:0 5:0 6:0 7:0");
  }
}

TEST_F(ReplicatorTest, ASteadyLearnerGetsItsEntriesWithTheHeartbeat) {
  source_.may_defer = true;
  replicator_.SetLearners(source_, now_, VotersOf({4}));
  Accept(4, 3);
  AddEntries(1);
  EXPECT_EQ(Flush(), "2:1 3:1");
  EXPECT_EQ(FireNextTimer(), "2:0 3:0 4:1");
}

// Entry 5 is deferred for voter 3 (rule 31).
class DeferredEntryTest : public ReplicatorTest {
 protected:
  void SetUp() override {
    source_.may_defer = true;
    AddEntries(1);
    ASSERT_EQ(Flush(), "2:1 3:1");
    AddEntries(1);
    ASSERT_EQ(Flush(), "2:1");
  }

  const SlowInstant heartbeat_ = now_ + options_.heartbeat_interval;
};

TEST_F(DeferredEntryTest, IsSentAfterAMillisecond) {
  EXPECT_EQ(replicator_.NextDeadline(), now_ + absl::Milliseconds(1));
  FireNextTimer();
  EXPECT_EQ(replicator_.NextDeadline(), heartbeat_);
  EXPECT_TRUE(replicator_.needs_flush());
  EXPECT_EQ(Flush(), "3:1");
  EXPECT_EQ(Flush(), "");
  EXPECT_EQ(replicator_.NextDeadline(), heartbeat_);
}

TEST_F(DeferredEntryTest, IsSentWhenAChangeBegins) {
  source_.may_defer = false;
  EXPECT_EQ(Flush(), "3:1");
  EXPECT_EQ(replicator_.NextDeadline(), heartbeat_);
}

TEST_F(DeferredEntryTest, CarriesTheRoundOfARead) {
  replicator_.BeginReadRound();
  EXPECT_EQ(Flush(/*has_new_round=*/true), "2:0 3:1");
}

TEST_F(DeferredEntryTest, IsSentAfterARejection) {
  Reject(3, /*rejected=*/4, /*hint=*/3);
  EXPECT_EQ(Flush(), "3:2");
}

TEST_F(DeferredEntryTest, IsSentWhenCompactionWaitsForIt) {
  TakeSnapshot(4);
  EXPECT_EQ(Flush(), "");
  TakeSnapshot(5);
  EXPECT_EQ(replicator_.LimitCompaction(source_, LogIndex(5)), LogIndex(4));
  EXPECT_EQ(Flush(), "3:1");
}

// Learner 4 has no log, and is about to be sent a snapshot (rule 23).
class ChunkSendingTest : public ReplicatorTest {
 protected:
  ChunkSendingTest() {
    TakeSnapshot(2);
    replicator_.SetLearners(source_, now_, VotersOf({4}));
    RejectHeartbeat();
  }
  void RejectHeartbeat(uint64_t rounds_ago = 0) {
    Reject(4, /*rejected=*/3, /*hint=*/0, rounds_ago);
  }
  bool Report(uint64_t received, uint64_t index = 2) {
    return replicator_.Take(source_, now_, IdOf(4),
                            SnapshotReply{.index = LogIndex(index),
                                          .received = received,
                                          .read_round = round()});
  }
  int HeartbeatsUntilChunk() {
    int count = 1;
    while (!absl::StrContains(FireNextTimer(), "chunk") && count < 1000)
      ++count;
    return count;
  }
  void BackOffUpTo(int heartbeats) {
    ASSERT_EQ(Flush(), "4:chunk");
    for (int pause = 4; pause <= heartbeats; pause *= 2)
      ASSERT_EQ(HeartbeatsUntilChunk(), pause);
  }
};

TEST_F(ChunkSendingTest, TheEmptySnapshotOfABootstrapIsNotSent) {
  TakeSnapshot(0);
  EXPECT_EQ(Flush(), "");
  EXPECT_TRUE(replicator_.wants_snapshot());
}

TEST_F(ChunkSendingTest, OnlyAReplyToTheSnapshotInFlightCounts) {
  EXPECT_FALSE(Report(5));
  Flush();
  EXPECT_FALSE(Report(5, /*index=*/1));
  EXPECT_TRUE(Report(5));
  EXPECT_FALSE(Report(5));
}

TEST_F(ChunkSendingTest, TheLogIsKeptForAReceiverWhoseLastReplyWasLost) {
  AddEntries(200);
  FireNextTimer();
  Accept(4, 2);
  EXPECT_EQ(Of(4).mode, Mode::kReplicate);
  EXPECT_TRUE(replicator_.IsSendingSnapshots(log_));
}

TEST_F(ChunkSendingTest, ProgressOrABrokenStreamEndsTheBackoff) {
  BackOffUpTo(8);
  Report(1);
  BackOffUpTo(8);
  replicator_.NoteLinkDown(IdOf(4));
  EXPECT_EQ(HeartbeatsUntilChunk(), 4);
}

TEST_F(ChunkSendingTest, OnlyAPromptAnswerToALaterHeartbeatEndsTheBackoff) {
  BackOffUpTo(8);
  RejectHeartbeat(/*rounds_ago=*/1);
  EXPECT_EQ(HeartbeatsUntilChunk(), 16);
  for (int i = 0; i < 30; ++i) FireNextTimer();
  RejectHeartbeat(/*rounds_ago=*/29);
  EXPECT_EQ(30 + HeartbeatsUntilChunk(), 32);
  FireNextTimer();
  RejectHeartbeat();
  EXPECT_EQ(1 + HeartbeatsUntilChunk(), 4);
}

TEST_F(ChunkSendingTest, StartsOverForAnAbsentReceiverOnceTheLogHasMovedOn) {
  BackOffUpTo(256);
  EXPECT_EQ(replicator_.snapshots_sent(), 1);
  TakeSnapshot(3);
  log_.Compact(LogIndex(3));
  EXPECT_EQ(HeartbeatsUntilChunk(), 256);
  EXPECT_EQ(replicator_.snapshots_sent(), 2);
}

TEST_F(ChunkSendingTest, DoesNotStartOverForAReceiverThatHasAPart) {
  Flush();
  Report(1);
  TakeSnapshot(3);
  log_.Compact(LogIndex(3));
  BackOffUpTo(256);
  EXPECT_EQ(Of(4).snapshot_received, 1);
}

}  // namespace
}  // namespace cachalot
