#include "tools/agent/http/stream_codec.h"

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/tools/agent/http/exchange.h"

namespace cachalot::tools {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr char kUpgrade[] = "Connection: Upgrade\r\nUpgrade: Cachalot-JSON\r\n";
constexpr char kHello[] = R"({"id":9,"route":"hello","body":{}})"
                          "\n";

class StreamCodecTest : public testing::Test {
 protected:
  StreamCodecTest() {
    EXPECT_THAT(codec_->Receive(Get(kStreamPath, kUpgrade)).bytes,
                StartsWith("HTTP/1.1 101 "));
  }

  std::unique_ptr<ClientCodec> codec_ = MakeHttpCodec();
};

TEST_F(StreamCodecTest, AnswersRequestsInAnyOrder) {
  const ClientCodec::Step step = codec_->Receive(
      R"({"id":70,"route":"acquire","body":{"key":"a","ttl":1,"wait":9}})"
      "\r\n\n"
      R"({"body":{"key":"a","token":"7"},"route":"detach","id":0})"
      "\n{\"id\":");
  ASSERT_EQ(step.concurrent.size(), 2);
  EXPECT_EQ(step.concurrent[1].operation, LocalOperation::kKeep);
  EXPECT_FALSE(codec_->is_receiving());  // a busy stream is never complete
  LocalReply reply = OkReply();
  reply.id = step.concurrent[1].id;
  EXPECT_EQ(codec_->Reply(reply).bytes,
            R"({"id":0,"status":200,"body":{"outcome":"ok"}})"
            "\n");
  reply.id = step.concurrent[0].id;
  reply.answer.outcome = Outcome::kTimedOut;
  EXPECT_THAT(codec_->Reply(reply).bytes,
              StartsWith(R"({"id":70,"status":409,)"));
  EXPECT_TRUE(codec_
                  ->Receive(R"(5,"route":"hello","body":{}})"
                            "\n")
                  .concurrent.at(0)
                  .is_greeting);
}

TEST_F(StreamCodecTest, WithdrawsAWatchUntilItIsAnswered) {
  constexpr char kWithdraw[] = R"({"id":8,"route":"withdraw","body":{"id":7}})"
                               "\n";
  LocalReply reply = OkReply();
  reply.id =
      codec_
          ->Receive(R"({"id":7,"route":"events","body":{"key":"a","wait":9}})"
                    "\n")
          .concurrent.at(0)
          .id;
  const LocalRequest withdrawal = codec_->Receive(kWithdraw).concurrent.at(0);
  EXPECT_EQ(withdrawal.operation, LocalOperation::kWithdraw);
  EXPECT_EQ(withdrawal.withdrawn, reply.id);
  codec_->Reply(reply);
  const ClientCodec::Step late = codec_->Receive(kWithdraw);
  EXPECT_TRUE(late.concurrent.empty());
  EXPECT_THAT(late.bytes, StartsWith(R"({"id":8,"status":200,)"));
}

TEST_F(StreamCodecTest, GoesOnAfterABadRequestThatHasAnId) {
  for (const auto& [line, status] : {
           std::pair<std::string, int>{
               R"({"id":4,"route":"acquire","body":{}})", 400},
           {R"({"id":4,"route":"unlock","body":{}})", 404},
           {R"({"id":4,"route":"hello"})", 400},
           {R"({"id":4,"route":"withdraw","body":{"id":"7"}})", 400},
           {R"({"id":4,"route":"hello","body":{},"more":1})", 400},
           {R"( { "id": 4, oops)", 400},
           {R"({"id":4,)" + std::string(3 * kStreamLineBytesMax, ' '), 413},
       }) {
    const size_t half = line.size() / 2;
    std::string bytes = codec_->Receive(line.substr(0, half)).bytes;
    const ClientCodec::Step step =
        codec_->Receive(absl::StrCat(line.substr(half), "\n", kHello));
    bytes += step.bytes;
    EXPECT_EQ(Json::parse(bytes).at("id"), 4);
    EXPECT_EQ(Json::parse(bytes).at("status"), status);
    EXPECT_FALSE(step.closes);
    EXPECT_EQ(step.concurrent.size(), 1);
  }
}

TEST_F(StreamCodecTest, EndsAfterALineWithoutAnId) {
  const ClientCodec::Step step = codec_->Receive(absl::StrCat("{}\n", kHello));
  EXPECT_THAT(step.bytes, StartsWith(R"({"id":null,"status":400,)"));
  EXPECT_TRUE(step.closes);
  EXPECT_TRUE(step.concurrent.empty());
  EXPECT_TRUE(codec_->Receive(kHello).concurrent.empty());
}

TEST(StreamUpgradeTest, TheFirstRequestMayFollowAtOnce) {
  EXPECT_EQ(MakeHttpCodec()
                ->Receive(Get(kStreamPath, kUpgrade) + kHello)
                .concurrent.size(),
            1);
}

TEST(StreamUpgradeTest, NeedsItsHeader) {
  const Response response =
      OnlyResponse(MakeHttpCodec()->Receive(Get(kStreamPath)).bytes);
  EXPECT_EQ(response.status, 400);
  EXPECT_THAT(response.text(), HasSubstr("Upgrade: cachalot-json"));
}

}  // namespace
}  // namespace cachalot::tools
