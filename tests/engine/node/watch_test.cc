// Watches, values and recalls between nodes.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/types/limits.h"
#include "engine/types/lock_event.h"
#include "engine/types/request.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/testing/test_cluster.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

std::vector<std::string> EventsIn(const Answer& answer) {
  if (answer.outcome != Outcome::kOk) return {OutcomeName(answer.outcome)};
  if (answer.news.missed) return {"missed"};
  std::vector<std::string> events;
  for (const LockEvent& event : answer.news.events) {
    events.push_back(absl::StrCat(LockEventName(event.kind), " ", event.key));
  }
  return events;
}

// Node 1 leads.
class WatchTest : public testing::Test {
 protected:
  void Start(uint32_t events_kept = Portions().events_kept) {
    for (const int node : {1, 2, 3}) {
      cluster_.Start(node, {1}, [=](NodeOptions& options) {
        options.consensus.portions.events_kept = events_kept;
      });
    }
    ASSERT_TRUE(cluster_.RunUntil([&] {
      return AllVote(cluster_, {1, 2, 3});
    }));
    ASSERT_EQ(cluster_.Leader(), 1);
  }
  // From now on.
  WatchRequest Watch(std::string key, bool is_prefix = false) {
    return {std::move(key), is_prefix,
            cluster_.Ask(2, GetRequest{"k"}).news.next, absl::Minutes(1)};
  }
  void Use(const std::string& key) {
    cluster_.Ask(3, ReleaseRequest{key, cluster_.Ask(3, Try(key)).token});
  }
  Answer AnswerWithin(absl::Duration time, RequestId request) {
    cluster_.Run(time);
    return cluster_.AnswerTo(request).value_or(Answer());
  }
  Answer AnswerSoon(RequestId request) {
    return AnswerWithin(absl::Milliseconds(20), request);
  }

  TestCluster cluster_;
};

TEST_F(WatchTest, IsToldAtOnceOfItsLocksAlone) {
  Start();
  const RequestId of_key = cluster_.Submit(2, Watch("a/1"));
  const RequestId of_prefix = cluster_.Submit(2, Watch("a/", true));
  const RequestId of_longer = cluster_.Submit(1, Watch("a/10", true));
  cluster_.Run(absl::Milliseconds(7500));
  Use("b");
  cluster_.Ask(3, Try("a/10"));
  EXPECT_THAT(EventsIn(AnswerSoon(of_prefix)), ElementsAre("granted a/10"));
  EXPECT_THAT(EventsIn(AnswerSoon(of_longer)), ElementsAre("granted a/10"));
  cluster_.Ask(3, Try("a/1"));
  EXPECT_THAT(EventsIn(AnswerSoon(of_key)), ElementsAre("granted a/1"));
}

TEST_F(WatchTest, GoesOnAtTheNextLeader) {
  Start();
  const WatchRequest watch = Watch("k");
  Use("k");
  cluster_.Kill(1);
  EXPECT_THAT(EventsIn(cluster_.Ask(2, watch)),
              ElementsAre("granted k", "released k"));
}

TEST_F(WatchTest, IsToldWhatItHasMissed) {
  Start(/*events_kept=*/4);
  const WatchRequest watch = Watch("k");
  WatchRequest foreign = watch;
  ++foreign.from.cluster.low;
  EXPECT_THAT(EventsIn(cluster_.Ask(2, foreign)), ElementsAre("missed"));
  Use("k");
  Use("k");
  EXPECT_EQ(cluster_.Ask(2, watch).news.events.size(), 4u);
  cluster_.Ask(3, Try("other"));
  EXPECT_THAT(EventsIn(cluster_.Ask(2, watch)), ElementsAre("missed"));
}

TEST_F(WatchTest, WhileItWaitsItMissesOnlyWhatComesAllAtOnce) {
  Start(/*events_kept=*/4);
  const RequestId first = cluster_.Submit(2, Watch("k"));
  const RequestId second = cluster_.Submit(2, Watch("a"));
  for (int i = 0; i < 5; ++i) Use("other");
  cluster_.Run(absl::Seconds(3));
  cluster_.Ask(3, Try("k"));
  EXPECT_THAT(EventsIn(AnswerSoon(first)), ElementsAre("granted k"));
  AcquireRequest five = Try("a");
  five.also = {{"b"}, {"c"}, {"d"}, {"e"}};
  cluster_.Ask(3, five);
  EXPECT_THAT(EventsIn(AnswerSoon(second)), ElementsAre("missed"));
}

TEST_F(WatchTest, LongEventsComeInPages) {
  Start();
  const FencingToken token = cluster_.Ask(3, Try("k")).token;
  WatchRequest watch = Watch("k");
  for (char c = 'a'; c <= 'z'; ++c) {
    cluster_.Ask(3, SetValueRequest{"k", token, std::string(4096, c)});
  }
  std::string told;
  for (int page = 0; page < 2; ++page) {
    const LockEvents news = cluster_.Ask(2, watch).news;
    for (const LockEvent& event : news.events) told += event.text.back();
    told += ' ';
    watch.from = news.next;
  }
  EXPECT_EQ(told, "abcdefghijklmnop qrstuvwxyz ");
}

TEST_F(WatchTest, TellsQuietLocksFromALeaderThatIsGone) {
  Start();
  WatchRequest watch = Watch("k");
  watch.wait = absl::Seconds(8);
  const RequestId quiet = cluster_.Submit(2, watch);
  const RequestId blind = cluster_.Submit(3, watch);
  cluster_.CutOff(3);
  EXPECT_EQ(AnswerWithin(absl::Seconds(7), blind).outcome,
            Outcome::kUnavailable);
  EXPECT_FALSE(cluster_.AnswerTo(quiet).has_value());
  EXPECT_THAT(EventsIn(AnswerWithin(absl::Seconds(2), quiet)), ElementsAre());
}

TEST_F(WatchTest, TooManyAreRefusedAndKeepNoOtherReadWaiting) {
  Start();
  const WatchRequest watch = Watch("k");
  RequestId last;
  for (size_t i = 0; i < limits::kWatchesPerNodeMax; ++i) {
    last = cluster_.Submit(2, watch);
  }
  EXPECT_THAT(cluster_.Ask(2, watch).text, HasSubstr("1024 watches"));
  EXPECT_EQ(AnswerSoon(cluster_.Submit(2, ListLocksRequest())).outcome,
            Outcome::kOk);
  cluster_.Deliver(2, RequestWithdrawn{last});
  EXPECT_EQ(AnswerSoon(last).outcome, Outcome::kWithdrawn);
  last = cluster_.Submit(2, watch);
  cluster_.Ask(3, Try("k"));
  EXPECT_THAT(EventsIn(AnswerSoon(last)), ElementsAre("granted k"));
}

TEST_F(WatchTest, AMemberWithoutTheLogKeepsItsLeaderMeanwhile) {
  constexpr int kLast = 22;
  for (int i = 1; i < kLast; ++i) cluster_.Start(i, {1});
  cluster_.Run(absl::Seconds(40));
  cluster_.Start(kLast, {1});
  cluster_.Run(absl::Seconds(10));
  int member = kLast;
  while (member > 1 && cluster_.node(member).has_table_copy()) --member;
  ASSERT_GT(member, 1);
  cluster_.Submit(member, Watch("k"));
  EXPECT_FALSE(
      cluster_.RunUntil([&] { return cluster_.node(member).leader().IsNone(); },
                        absl::Seconds(5)));
}

TEST_F(WatchTest, ThousandsOfGrantsWithValuesFitTheirFrames) {
  Start();
  const FencingToken token = cluster_.Ask(3, Try("k")).token;
  cluster_.Ask(3, SetValueRequest{"k", token, std::string(4096, 'v')});
  AcquireRequest read = Wait("k", absl::Minutes(1));
  read.demand.mode = LockMode::kShared;
  RequestId last;
  for (int i = 0; i < 1100; ++i) last = cluster_.Submit(2, read);
  cluster_.Run(absl::Seconds(1));
  cluster_.filter = [](int, const Address&, const std::string& bytes) {
    EXPECT_LE(bytes.size(), limits::kFrameBytesMax);
    return true;
  };
  cluster_.Ask(3, ReleaseRequest{"k", token});
  EXPECT_EQ(AnswerSoon(last).values.size(), 1u);
}

TEST_F(WatchTest, ATryWaitsForTheRecallOfACachedLockAndNoLonger) {
  Start();
  AcquireRequest cached = Try("k");
  cached.is_cached = true;
  const FencingToken token = cluster_.Ask(3, cached).token;
  const Answer in_use =
      AnswerWithin(absl::Milliseconds(250), cluster_.Submit(2, Try("k")));
  EXPECT_EQ(in_use.outcome, Outcome::kHeld);
  EXPECT_EQ(in_use.token, token);
  const RequestId again = cluster_.Submit(2, Try("k"));
  cluster_.Run(absl::Milliseconds(20));
  EXPECT_TRUE(cluster_.notices().back().second.is_wanted);
  cluster_.Ask(3, ReleaseRequest{"k", token});
  EXPECT_EQ(AnswerSoon(again).outcome, Outcome::kOk);
}

}  // namespace
}  // namespace cachalot
