#include "engine/holder/pending_requests.h"

#include <cstdint>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class RenewalBatchTest : public testing::Test {
 protected:
  uint64_t RenewOn(LinkId link) {
    const GrantRequest::Renew renew = {
        {.binding = GrantTerms::Binding::kConnection}};
    return pending_.Send(
        {.id = link}, {.what = GrantRequest{"key", FencingToken(1), "", renew}},
        {}, out_);
  }

  PendingRequests pending_;
  HolderOutput out_;
};

TEST_F(RenewalBatchTest, BelongsToOneConnection) {
  RenewOn(LinkId(1));
  const uint64_t second = RenewOn(LinkId(2));
  pending_.Flush(out_);
  ASSERT_EQ(out_.sends.size(), 2);
  pending_.Forget(LinkId(1));
  EXPECT_THAT(pending_.TakeBatch(out_.sends[0].request.id), IsEmpty());
  EXPECT_THAT(pending_.TakeBatch(out_.sends[1].request.id),
              ElementsAre(second));
}

TEST_F(RenewalBatchTest, IsNotSentAfterItsConnectionHasEnded) {
  RenewOn(LinkId(1));
  pending_.Forget(LinkId(1));
  pending_.Flush(out_);
  EXPECT_TRUE(out_.sends.empty());
}

}  // namespace
}  // namespace cachalot
