#include "io/record/replay.h"

#include <signal.h>
#include <sys/resource.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "engine/base/random.h"
#include "engine/record/fingerprint.h"
#include "engine/record/steps.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/os/clock.h"
#include "io/os/wait_deadline.h"
#include "io/record/segment.h"
#include "io/record/step_recorder.h"

namespace cachalot {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr uint64_t kBytesMax = 2 << 20;

// A cluster of one, whose steps are recorded.
class ReplayTest : public testing::Test {
 protected:
  ReplayTest() { fs::remove_all(directory_); }

  void Start() {
    recorder_.reset();
    recorder_ = StepRecorder::Create({directory_, kBytesMax}, nullptr).value();
    node_ = Node::Create({.seed = random_.Next(),
                          .address = Address::V4(127, 0, 0, 1, 1),
                          .bootstrap = true,
                          .birth_delay = absl::ZeroDuration(),
                          .consensus = {.compact_after_entries = 64,
                                        .compact_keep_entries = 8,
                                        .portions = {.events_kept = 64}}},
                         clock_.Read())
                .value();
  }
  void Step(const Event& event) {
    for (const Action& action : recorder_->Step(*node_, clock_.Read(), event)) {
      if (const auto* order = std::get_if<SaveState>(&action))
        Step(StateSaved{order->save});
    }
  }
  // Locks, and a megabyte a second at most that cannot be compressed.
  void WorkUntil(const std::function<bool()>& is_enough) {
    const WaitDeadline end = WaitDeadline::After(absl::Seconds(60));
    while (!is_enough()) {
      ASSERT_FALSE(end.has_passed());
      std::string noise(1000, '\0');
      for (char& byte : noise) byte = static_cast<char>(random_.Next());
      Step(DatagramReceived{.bytes = noise});
      Step(RequestSubmitted{
          RequestId(++requests_),
          AcquireRequest{absl::StrCat(random_.Below(20)), absl::Seconds(1)}});
      Step(TurnEnded{});
      absl::SleepFor(absl::Milliseconds(1));
    }
  }
  std::vector<uint64_t> Segments() { return ListSegments(directory_).value(); }
  void WorkForSegments(size_t count) {
    WorkUntil([&] {
      return Segments().size() >= count && node_->table().lock_count() > 0;
    });
  }
  // How often it began at a checkpoint. It must end where the node is.
  int ReplayAll(absl::Time from = absl::InfinitePast()) {
    recorder_.reset();
    replay_ = Replay::Open(directory_, from, nullptr).value();
    int beginnings = 0;
    while (replay_->Read() && !HasFailure()) {
      beginnings += replay_->begins_anew();
      EXPECT_EQ(replay_->Step().status(), absl::OkStatus());
    }
    EXPECT_TRUE(replay_->node() != nullptr &&
                FingerprintOf(*replay_->node()) == FingerprintOf(*node_));
    return beginnings;
  }
  void ExpectToGoOn(const std::function<void()>& harm,
                    const std::function<void()>& mend) {
    Start();
    WorkForSegments(2);
    harm();
    WorkUntil([&] { return !recorder_->problem().empty(); });
    mend();
    EXPECT_THAT(recorder_->problem(), HasSubstr(directory_));
    WorkUntil([&] { return recorder_->problem().empty(); });
  }

  const std::string directory_ = testing::TempDir() + "/record";
  Random random_{1};
  Clock clock_;
  uint64_t requests_ = 0;
  std::optional<Node> node_;
  std::unique_ptr<StepRecorder> recorder_;
  std::unique_ptr<Replay> replay_;
};

TEST_F(ReplayTest, ACheckpointOfOtherStepsIsSkipped) {
  Start();
  WorkForSegments(3);
  recorder_.reset();
  fs::copy(StatePath(directory_, 2), StatePath(directory_, 1),
           fs::copy_options::overwrite_existing);
  ReplayAll();
  EXPECT_THAT(replay_->skipped(), ElementsAre(HasSubstr("does not belong")));
}

TEST_F(ReplayTest, TheRingIsBoundedAndWhatIsLeftIsReplayed) {
  Start();
  WorkUntil([&] { return requests_ > 5000; });
  ReplayAll();
  EXPECT_THAT(replay_->skipped(), IsEmpty());
  EXPECT_GT(Segments().front(), 1u);
  uint64_t bytes = 0;
  for (const auto& file : fs::directory_iterator(directory_))
    bytes += file.file_size();
  EXPECT_LT(bytes, kBytesMax * 5 / 4);
  EXPECT_GT(bytes, kBytesMax / 3);
}

TEST_F(ReplayTest, EachProcessBeginsAnew) {
  Start();
  WorkForSegments(2);
  EXPECT_TRUE(absl::IsAlreadyExists(
      StepRecorder::Create({directory_, kBytesMax}, nullptr).status()));
  Start();
  WorkForSegments(4);
  EXPECT_EQ(ReplayAll(), 2);
  EXPECT_EQ(ReplayAll(Replay::FindEnd(directory_).value()), 1);
}

TEST_F(ReplayTest, DamageIsToldAndATornEndIsNot) {
  Start();
  WorkForSegments(3);
  recorder_.reset();
  fs::resize_file(StepsPath(directory_, 1),
                  fs::file_size(StepsPath(directory_, 1)) - 1);
  std::fstream(StepsPath(directory_, 2)).seekp(100) << "damage";
  ReplayAll();
  EXPECT_THAT(replay_->skipped(),
              ElementsAre(HasSubstr("2.steps is damaged at byte 0")));
}

TEST_F(ReplayTest, OtherActionsAreFound) {
  Start();
  WorkForSegments(1);
  // What the record does not have changes what the node does.
  static_cast<void>(node_->Step(clock_.Read(), LeaveRequested{}));
  WorkUntil([&, end = requests_ + 10] { return requests_ > end; });
  recorder_.reset();
  replay_ = Replay::Open(directory_, absl::InfinitePast(), nullptr).value();
  absl::Status status;
  while (status.ok() && replay_->Read()) status = replay_->Step().status();
  EXPECT_TRUE(absl::IsAborted(status)) << status;
}

class CustodianReplayTest : public ReplayTest {
 protected:
  // A client connects before the first checkpoint, and is refused a lock after
  // it.
  void Record(bool is_complete) {
    Start();
    recorder_->Include(&custodian_);
    const Now now = clock_.Read();
    const auto record = [&](AgentEvent event) {
      std::ignore = recorder_->Step(custodian_, now, std::move(event));
    };
    record(AccessChanged{{{{"user:1"}, {Right::kAcquire}, {"key"}}}});
    record(ClientConnected{kClient, {}, SharedBytes("a client"), {"user:1"}});
    WorkForSegments(1);
    if (is_complete) {
      record(LeaveBegun());
    } else {
      std::ignore = custodian_.Step(now, LeaveBegun());
    }
    record(RequestReceived{
        kClient, {.id = 7, .what = AcquireLock{{"key", absl::Seconds(1)}}}});
    recorder_.reset();
  }

  static constexpr ConnectionId kClient{1};
  Custodian custodian_{
      {.functions = {{[](absl::string_view /*name*/, uint64_t secret) {
         return ~secret;
       }}}}};
};

TEST_F(CustodianReplayTest, RepeatsTheRepliesToClients) {
  Record(/*is_complete=*/true);
  ReplayAll();
  ASSERT_EQ(replay_->agent_actions().size(), 1);
  EXPECT_EQ(
      std::get<SendReply>(replay_->agent_actions()[0]).reply.answer.outcome,
      Outcome::kLeaving);
  EXPECT_EQ(replay_->custodian()->FindClient(kClient)->description.view(),
            "a client");
}

TEST_F(CustodianReplayTest, FindsOtherReplies) {
  Record(/*is_complete=*/false);
  replay_ = Replay::Open(directory_, absl::InfinitePast(), nullptr).value();
  absl::Status status;
  while (status.ok() && replay_->Read()) status = replay_->Step().status();
  EXPECT_TRUE(absl::IsAborted(status)) << status;
}

TEST_F(ReplayTest, AFullDiskIsAGap) {
  signal(SIGXFSZ, SIG_IGN);
  const auto limit = [](rlim_t bytes) {
    return [limit = rlimit{bytes, RLIM_INFINITY}] {
      setrlimit(RLIMIT_FSIZE, &limit);
    };
  };
  ExpectToGoOn(limit(0), limit(RLIM_INFINITY));
  EXPECT_EQ(ReplayAll(), 2);
}

TEST_F(ReplayTest, AMissingDirectoryIsMadeAgain) {
  ExpectToGoOn([&] { fs::rename(directory_, directory_ + ".gone"); },
               [&] { fs::remove_all(directory_ + ".gone"); });
  EXPECT_FALSE(StepRecorder::Create({directory_, kBytesMax}, nullptr).ok());
  EXPECT_EQ(ReplayAll(), 1);
}

TEST_F(ReplayTest, AFailedCheckLeavesItsStep) {
  const auto fail = [this] {
    Start();
    WorkForSegments(1);
    static_cast<void>(recorder_->Step(*node_, Now(), RecoveryOrdered{}));
  };
  EXPECT_DEATH(fail(), "clock went backwards\n.*cachalot replay");
  replay_ = Replay::Open(directory_, absl::InfinitePast(), nullptr).value();
  while (replay_->Read() && replay_->next().actions.has_value()) {
    ASSERT_TRUE(replay_->Step().ok());
  }
  ASSERT_TRUE(std::holds_alternative<RecoveryOrdered>(
      std::get<Event>(replay_->next().input)));
  EXPECT_DEATH(replay_->Step().IgnoreError(), "clock went backwards");
}

}  // namespace
}  // namespace cachalot
