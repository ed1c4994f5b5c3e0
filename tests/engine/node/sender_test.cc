#include "engine/core/sender.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class SenderTest : public PartTest {
 protected:
  Envelope Wrap(const Message& message,
                Outgoing::Channel channel = Outgoing::Channel::kStream) {
    core_.out.Send({kOther, At(2), channel, message});
    sender_.Emit(core_, witness_, actions_);
    const auto* const frame = std::get_if<SendFrame>(&actions_.back());
    return Decode(frame != nullptr
                      ? frame->bytes
                      : std::get<SendDatagram>(actions_.back()).bytes)
        .value();
  }

  Sender sender_{core_.options};
  Witness witness_;
  Actions actions_;
};

TEST_F(SenderTest, WithholdsAPromiseUntilItsSave) {
  core_.out.Send({.to = kOther,
                  .address = At(2),
                  .message = VoteReply(),
                  .after = SaveId(2)});
  sender_.Emit(core_, witness_, actions_);
  sender_.Release(core_, witness_, actions_, SaveId(1));
  EXPECT_TRUE(actions_.empty());
  sender_.Release(core_, witness_, actions_, SaveId(2));
  ASSERT_EQ(actions_.size(), 1);
  EXPECT_EQ(Decode(std::get<SendFrame>(actions_[0]).bytes)->from, kSelf);
}

TEST_F(SenderTest, CountsAMessageWithoutAnAddress) {
  core_.out.Send({.to = kOther, .message = VoteReply()});
  sender_.Emit(core_, witness_, actions_);
  EXPECT_TRUE(actions_.empty());
  EXPECT_EQ(core_.stats.unroutable, 1);
}

TEST_F(SenderTest, AHungDiskWithholdsTheFirstAndLastOfEqualPromises) {
  for (const int to : {3, 2, 2, 2, 2, 3}) {
    core_.out.Send({.to = Id(to),
                    .address = At(to),
                    .message = AppendReply{.accepted = true},
                    .after = SaveId(1)});
  }
  sender_.Emit(core_, witness_, actions_);
  sender_.Release(core_, witness_, actions_, SaveId(1));
  EXPECT_EQ(actions_.size(), 4);
}

TEST_F(SenderTest, TheLogNamesTheFeaturesThatItNeeds) {
  Lead({}, {.features = kAllFeatures});
  EXPECT_EQ(Wrap(Append()).needs, kAllFeatures);
  EXPECT_EQ(
      Wrap(SnapshotChunk{.configuration = core_.consensus.configuration()})
          .needs,
      kAllFeatures);
  EXPECT_EQ(Wrap(Ping()).needs, 0);
}

TEST_F(SenderTest, FrequentAndFullMessagesOmitWhatOthersCarry) {
  core_.profile.zone = "east";
  core_.profile.has_disk_problem = true;
  core_.token_lead = 500;
  const Envelope rare = Wrap(Ping());
  EXPECT_TRUE(rare.profile == core_.profile);
  EXPECT_EQ(rare.token_clock, FencingToken(501));
  EXPECT_EQ(Wrap(Append()).profile.release, 0);
  const Envelope full = Wrap(PingRequest(), Outgoing::Channel::kDatagram);
  EXPECT_TRUE(full.profile.release == 0 && full.profile.zone.empty());
  EXPECT_FALSE(full.profile.has_disk_problem);

  const auto hear = [this](const Envelope& envelope, bool on_stream) {
    core_.roster.Hear(envelope, on_stream, [](NodeId) { return true; });
    return *core_.roster.Find(kSelf);
  };
  hear(rare, /*on_stream=*/true);
  EXPECT_TRUE(hear(full, /*on_stream=*/false) == core_.profile);
}

TEST_F(SenderTest, AnIntroductionDescribesTheCluster) {
  const auto introduce = [this](bool is_led) {
    return std::get<PushPull>(Wrap(PushPull{.is_led = is_led}).message);
  };
  Lead();
  core_.options.cluster = "billing";
  core_.AddPredecessor({kForeign, Id(9)});
  const PushPull led = introduce(true);
  EXPECT_EQ(led.cluster_name, "billing");
  EXPECT_TRUE(led.predecessors == core_.predecessors);
  EXPECT_TRUE(led.is_newcomer && led.has_opened);
  const PushPull leaderless = introduce(false);
  EXPECT_FALSE(leaderless.is_newcomer || leaderless.has_opened);
}

TEST_F(SenderTest, OnlyAppendsNameTheFailingVoters) {
  core_.roster.Report(kSelf, {.failing = {Id(3)}, .disk_problems = {Id(2)}});
  const Envelope append = Wrap(Append());
  EXPECT_TRUE(append.failing == std::vector{Id(3)});
  EXPECT_TRUE(append.disk_problems == std::vector{Id(2)});
  const Envelope ping = Wrap(Ping());
  EXPECT_TRUE(ping.failing.empty() && ping.disk_problems.empty());
}

TEST_F(SenderTest, ADetourOverridesTheAddressOfARequest) {
  Meet({3});
  core_.detours.SetOwn(kOther, Id(3));
  core_.out.Send({.to = kOther, .address = At(2), .message = LeaveIntent()});
  sender_.Emit(core_, witness_, actions_);
  EXPECT_EQ(std::get<SendFrame>(actions_.at(0)).to, At(3));
}

}  // namespace
}  // namespace cachalot
