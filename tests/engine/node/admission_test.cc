#include "engine/core/admission.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class AdmissionTest : public PartTest {
 protected:
  using Verdict = Admission::Verdict;

  Admission::Verdict Classify(ClusterId cluster, NodeId to) {
    sender_.cluster = cluster;
    sender_.to = to;
    return admission_.Classify(core_, sender_, Speaker(), origin_);
  }

  Admission admission_{core_.options, core_.now.slow};
  Origin origin_ = StreamFrom(2);
  Envelope sender_ = {.cluster_name = HashClusterName(core_.options.cluster),
                      .from = kOther,
                      .from_address = At(2),
                      .message = PushPull()};
};

TEST_F(AdmissionTest, ClassifiesByTheClustersOfBothEnds) {
  EXPECT_EQ(Classify(ClusterId(), kSelf), Verdict::kSeeker);
  EXPECT_EQ(Classify(kCluster, kSelf), Verdict::kClusterToJoin);
  Join();
  EXPECT_EQ(Classify(kCluster, kSelf), Verdict::kMember);
  EXPECT_EQ(Classify({8, 8}, kSelf), Verdict::kOtherCluster);
  EXPECT_EQ(Classify(kCluster, {3, 3}), Verdict::kDropped);
}

TEST_F(AdmissionTest, LimitsTheAnswersToIntroductions) {
  for (int i = 0; i < 300; ++i) {
    EXPECT_EQ(Classify(ClusterId(), NodeId()), Verdict::kDropped);
  }
  EXPECT_EQ(TakeSent<PushPull>().size(), 256);
  Pass(absl::Seconds(1));
  Classify(ClusterId(), NodeId());
  EXPECT_EQ(TakeSent<PushPull>().size(), 1);
}

TEST_F(AdmissionTest, EachMessageFromItselfOrFromNobodyIsDropped) {
  Join();
  for (const NodeId from : {kSelf, NodeId()}) {
    sender_.from = from;
    EXPECT_EQ(Classify(kCluster, kSelf),
              from == kSelf ? Verdict::kOwnId : Verdict::kDropped);
  }
}

TEST_F(AdmissionTest, TwoSeekersExchangeNoMessagesOfACluster) {
  sender_.message = Append();
  EXPECT_EQ(Classify(ClusterId(), kSelf), Verdict::kDropped);
  Join();
  sender_.message = PushPull{.is_reply = true};
  EXPECT_EQ(Classify(ClusterId(), kSelf), Verdict::kFormerMember);
  EXPECT_EQ(Classify(ClusterId(), NodeId()), Verdict::kDropped);
}

TEST_F(AdmissionTest, AnotherNameIsReportedOnceAndGetsNoEndlessAnswers) {
  sender_.cluster_name = HashClusterName("other");
  origin_.on_stream = false;
  Classify(kCluster, kSelf);
  origin_.on_stream = true;
  Classify(kCluster, kSelf);
  sender_.message = PushPull{.is_reply = true};
  Classify(kCluster, kSelf);
  EXPECT_EQ(TakeReceivers<PushPull>(), "2");
  EXPECT_EQ(Observed<OtherNameMet>().size(), 1);
  for (int n = 3; n < 100; ++n) {
    origin_ = StreamFrom(n);
    Classify(kCluster, kSelf);
  }
  EXPECT_EQ(Observed<OtherNameMet>().size(), 64);
}

TEST_F(AdmissionTest, AsksToJoinFiveTimesASecondWhereTheSenderListens) {
  admission_.AskToJoin(core_, {.source = At(2)});
  EXPECT_TRUE(core_.out.sends.empty());
  for (const bool on_stream : {true, false}) {
    origin_.on_stream = on_stream;
    admission_.AskToJoin(core_, origin_);
    admission_.AskToJoin(core_, origin_);
    ASSERT_EQ(core_.out.sends.size(), 1);
    EXPECT_EQ(core_.out.sends[0].channel == Outgoing::Channel::kSameStream,
              on_stream);
    EXPECT_NE(TakeSent<PushPull>().at(0).Find(kSelf), nullptr);
    Pass(absl::Milliseconds(200));
  }
}

// Rule 34 of engine/consensus/README.md.
TEST_F(AdmissionTest, OnlyAMemberWithASessionRepliesOnTheLeadersStream) {
  const auto goes_back = [this](const Message& message) {
    core_.out.sends = {{.to = kOther, .message = message}};
    SendAppendRepliesBack(core_, origin_);
    const Outgoing& sent = core_.out.sends[0];
    return sent.channel == Outgoing::Channel::kSameStream &&
           sent.address == At(2);
  };
  EXPECT_FALSE(goes_back(AppendReply()));
  OpenOwnSession();
  EXPECT_TRUE(goes_back(AppendReply()));
  EXPECT_FALSE(goes_back(Ping()));
  origin_.on_stream = false;
  EXPECT_FALSE(goes_back(AppendReply()));
}

}  // namespace
}  // namespace cachalot
