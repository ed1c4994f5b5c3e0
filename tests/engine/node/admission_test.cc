#include "engine/core/admission.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class AdmissionTest : public PartTest {
 protected:
  using Verdict = Admission::Verdict;

  Admission::Verdict Classify(ClusterId cluster, NodeId to) {
    Origin origin = StreamFrom(2);
    return admission_.Classify(
        core_,
        {.cluster_name = HashClusterName(core_.options.cluster),
         .cluster = cluster,
         .from = kOther,
         .to = to,
         .from_address = At(2),
         .message = PushPull()},
        Speaker(), origin);
  }

  Admission admission_{core_.options, core_.now.slow};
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

}  // namespace
}  // namespace cachalot
