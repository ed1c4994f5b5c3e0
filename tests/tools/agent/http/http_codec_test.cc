#include "tools/agent/http/http_codec.h"

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/tools/agent/http/exchange.h"
#include "tools/agent/http_wire/request_parser.h"

namespace cachalot::tools {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

constexpr char kCheckBody[] = R"({"key": "a", "token": "7"})";
constexpr char kChunkedHead[] =
    "POST /v1/check HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n";

class HttpCodecTest : public testing::Test {
 protected:
  // `bytes` are refused with `status`, and nothing is read after them.
  void ExpectAbandoned(const std::string& bytes, int status) {
    SCOPED_TRACE(bytes.substr(0, 100));
    codec_ = MakeHttpCodec(absl::UnixEpoch);
    const ClientCodec::Step step = codec_->Receive(bytes);
    EXPECT_TRUE(step.closes);
    EXPECT_FALSE(step.request.has_value());
    const Response response = OnlyResponse(step.bytes);
    EXPECT_EQ(response.status, status);
    EXPECT_EQ(response.body.at("effect"), "refused");
    EXPECT_THAT(response.head, HasSubstr("Connection: close\r\n"));
    const ClientCodec::Step next = codec_->Receive(Get("/v1/status"));
    EXPECT_EQ(next.bytes, "");
    EXPECT_FALSE(next.request.has_value());
    EXPECT_FALSE(codec_->is_receiving());
  }

  std::unique_ptr<ClientCodec> codec_ = MakeHttpCodec(absl::UnixEpoch);
};

TEST_F(HttpCodecTest, ServesRequestsOneAfterAnother) {
  for (uint64_t id = 1; id <= 3; ++id) {
    EXPECT_EQ(codec_->Receive(Post("/v1/check", kCheckBody)).request.value().id,
              id);
    const ClientCodec::Step step = codec_->Reply(OkReply());
    EXPECT_FALSE(step.closes);
    EXPECT_EQ(step.bytes,
              "HTTP/1.1 200 OK\r\nDate: Thu, 01 Jan 1970 00:00:00 GMT\r\n"
              "Content-Type: application/json\r\n"
              "Cache-Control: no-store\r\nContent-Length: 30\r\n\r\n"
              "{\"outcome\":\"ok\",\"valid_ms\":0}\n");
  }
}

TEST_F(HttpCodecTest, RefusesWhatAProxyCouldFrameOtherwise) {
  ExpectAbandoned(Get("/v1/status", "Transfer-Encoding : chunked\r\n"), 400);
  ExpectAbandoned(Get("/v1/status", "Transfer-Encoding: gzip, chunked\r\n"),
                  400);
  ExpectAbandoned(Get("/v1/status", "Host: other\r\n"), 400);
  ExpectAbandoned("GET /v1/status HTTP/1.1\r\n\r\n", 400);
}

TEST_F(HttpCodecTest, AcceptsWhatTheCommandAccepts) {
  const LocalRequest request = Accepted(
      Post("/v1/acquire", R"({"key": "a", "ttl": "30.5", "mode": "SHARED"})",
           "Idempotency-Key: \"x\"\r\n"));
  EXPECT_EQ(request.lock.ttl, absl::Milliseconds(30500));
  EXPECT_EQ(request.lock.demand.mode, LockMode::kShared);
  EXPECT_EQ(request.idempotency_key, "x");
}

TEST_F(HttpCodecTest, TakesAFullBatchAndAHighWriteNumber) {
  const std::vector<Json> locks(kLeasesPerRequestMax,
                                {{"key", "a"}, {"token", "7"}, {"ttl", 30}});
  EXPECT_EQ(Accepted(Post("/v1/renew-many", Json{{"locks", locks}}.dump()))
                .leases.size(),
            kLeasesPerRequestMax);
  EXPECT_EQ(
      Accepted(
          Post("/v1/value",
               R"({"key":"a","token":"7","value":"","number":4294967296})"))
          .write_number,
      uint64_t{1} << 32);
}

TEST_F(HttpCodecTest, ReadsARequestByteByByte) {
  const std::string bytes = Post("/v1/acquire", R"({"key": "a", "ttl": 1})",
                                 "Empty:\r\nidempotency-KEY:  x y \r\n");
  for (size_t i = 0; i + 1 < bytes.size(); ++i) {
    ASSERT_FALSE(codec_->Receive(bytes.substr(i, 1)).request.has_value());
    EXPECT_EQ(codec_->Receive("").bytes, "");
    EXPECT_TRUE(codec_->is_receiving());
  }
  EXPECT_EQ(codec_->Receive("}").request.value().idempotency_key, "x y");
  EXPECT_FALSE(codec_->is_receiving());
}

TEST_F(HttpCodecTest, ReadsChunksAndIgnoresTrailers) {
  const ClientCodec::Step step = codec_->Receive(absl::StrCat(
      kChunkedHead, "b;x=y\r\n{\"key\":\"a\",\r\nC\r\n\"token\":\"7\"}\r\n",
      "0\r\nConnection: close\r\n\r\n"));
  EXPECT_EQ(step.request.value().token, FencingToken(7));
  EXPECT_FALSE(codec_->Reply(OkReply()).closes);
}

TEST_F(HttpCodecTest, AcceptsABareLineFeedAfterTheLastChunk) {
  const ClientCodec::Step step = codec_->Receive(absl::StrCat(
      kChunkedHead, "17\r\n{\"key\":\"a\",\"token\":\"7\"}\r\n0\r\n\n"));
  EXPECT_EQ(step.request.value().token, FencingToken(7));
}

TEST_F(HttpCodecTest, ReadsAnEmptyChunkedBodyByteByByte) {
  std::string sent;
  for (const char byte : absl::StrCat(kChunkedHead, "0\r\n\r\n"))
    sent += codec_->Receive({&byte, 1}).bytes;
  EXPECT_THAT(OnlyResponse(sent).text(), HasSubstr("the body is empty"));
}

TEST_F(HttpCodecTest, AcceptsAHeadAsPeopleTypeIt) {
  EXPECT_EQ(Accepted("\nGET  /v1/lock?key=a  HTTP/1.1\nHost: x\n\n").lock.key,
            "a");
}

TEST_F(HttpCodecTest, AcceptsWhatFormerReleasesAccepted) {
  EXPECT_EQ(Accepted(Get("/v1/lock?key=a\tb")).lock.key, "a\tb");
  for (const std::string& header :
       {absl::StrCat("Connection: close;\r\n"),
        absl::StrCat("X: a\r\n ", std::string(5000, 'b'), "\r\n")})
    EXPECT_EQ(Accepted(Get("/v1/lock?key=a", header)).lock.key, "a");
  const std::string padded =
      absl::StrCat(kChunkedHead,
                   "8  \r\n{\"key\":\"\r\n2 \r\na \r\ne "
                   "\r\n\",\"token\":\"7\"}\r\n0 \r\n\r\n");
  EXPECT_EQ(Accepted(padded).lock.key, "a ");
  ClientCodec::Step step;
  for (const char byte : padded) step = codec_->Receive({&byte, 1});
  EXPECT_EQ(step.request.value_or(LocalRequest()).lock.key, "a ");
}

TEST_F(HttpCodecTest, RefusesALengthThatIsRepeatedWithTheSameValue) {
  ExpectAbandoned(Post("/v1/check", "{}", "Content-Length: 2\r\n"), 400);
  ExpectAbandoned(Get("/v1/status", "Content-Length: 0, 0\r\n"), 400);
}

TEST_F(HttpCodecTest, BoundsATrailer) {
  ExpectAbandoned(absl::StrCat(kChunkedHead, "0\r\nX: ",
                               std::string(kHttpBodyBytesMax, 'x'), "\r\n\r\n"),
                  413);
}

TEST_F(HttpCodecTest, SaysContinueOnceAfterTheHeaders) {
  const std::string bytes =
      Post("/v1/check", kCheckBody, "Expect: 100-Continue\r\n");
  const size_t body = bytes.find('{');
  EXPECT_EQ(codec_->Receive(bytes.substr(0, body - 1)).bytes, "");
  EXPECT_EQ(codec_->Receive("\n").bytes, "HTTP/1.1 100 Continue\r\n\r\n");
  EXPECT_EQ(codec_->Receive("{").bytes, "");
  EXPECT_TRUE(codec_->Receive(bytes.substr(body + 1)).request.has_value());
}

TEST_F(HttpCodecTest, DoesNotSayContinueInHttp10) {
  EXPECT_EQ(codec_
                ->Receive("POST /v1/check HTTP/1.0\r\nExpect: "
                          "100-continue\r\nContent-Length: 9\r\n\r\n")
                .bytes,
            "");
}

TEST_F(HttpCodecTest, ClosesAfterTheResponseIfAskedTo) {
  for (const std::string& bytes :
       {Get("/v1/status", "Connection: close\r\n"),
        std::string("GET /v1/status HTTP/1.0\r\n\r\n")}) {
    codec_ = MakeHttpCodec(absl::UnixEpoch);
    EXPECT_FALSE(codec_->Receive(bytes + Get("/v1/members")).closes);
    const ClientCodec::Step step = codec_->Reply(OkReply());
    EXPECT_TRUE(step.closes);
    EXPECT_FALSE(step.request.has_value());
    EXPECT_THAT(OnlyResponse(step.bytes).head, HasSubstr("Connection: close"));
  }
}

TEST_F(HttpCodecTest, KeepsHttp10AliveIfAskedTo) {
  codec_->Receive("GET /v1/status HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n");
  const ClientCodec::Step step = codec_->Reply(OkReply());
  EXPECT_FALSE(step.closes);
  EXPECT_THAT(step.bytes, HasSubstr("Connection: keep-alive\r\n"));
}

TEST_F(HttpCodecTest, IgnoresAnOfferToUpgrade) {
  const std::string offer = "Connection: Upgrade\r\nUpgrade: h2c\r\n";
  codec_->Receive(Get("/v1/status", offer) +
                  Post("/v1/check", kCheckBody, offer));
  EXPECT_EQ(codec_->Reply(OkReply()).request.value().lock.key, "a");
  EXPECT_FALSE(codec_->Reply(OkReply()).closes);
}

TEST_F(HttpCodecTest, AcceptsAnAbsoluteUrl) {
  EXPECT_EQ(Accepted(Get("http://localhost/v1/lock?key=a")).lock.key, "a");
}

TEST_F(HttpCodecTest, AnswersPipelinedRequestsInOrder) {
  const std::string last = Get("/v1/members");
  EXPECT_EQ(codec_->Receive(Get("/v1/status") + Get("/nothing")).bytes, "");
  EXPECT_FALSE(
      codec_->Receive(Post("/v1/check", kCheckBody) + last.substr(0, 9))
          .request.has_value());
  // The client is not slow while it is the agent's turn.
  EXPECT_FALSE(codec_->is_receiving());

  const ClientCodec::Step step = codec_->Reply(OkReply());
  const std::vector<Response> responses = ReadResponses(step.bytes);
  ASSERT_EQ(responses.size(), 2);
  EXPECT_EQ(responses[0].status, 200);
  EXPECT_EQ(responses[1].status, 404);
  EXPECT_EQ(step.request.value().operation, LocalOperation::kCheck);

  EXPECT_FALSE(codec_->Reply(OkReply()).request.has_value());
  EXPECT_TRUE(codec_->is_receiving());
  EXPECT_EQ(codec_->Receive(last.substr(9)).request.value().operation,
            LocalOperation::kListMembers);
}

TEST_F(HttpCodecTest, AnswersTheOpenRequestBeforeItRefusesTooManyBehindIt) {
  codec_->Receive(Get("/v1/status"));
  const std::string next = Get("/v1/members");
  for (size_t sent = 0; sent <= 2 * kHttpPipelinedBytesMax;
       sent += next.size()) {
    const ClientCodec::Step step = codec_->Receive(next);
    ASSERT_TRUE(step.bytes.empty() && !step.closes);
  }
  const ClientCodec::Step step = codec_->Reply(OkReply());
  const std::vector<Response> responses = ReadResponses(step.bytes);
  ASSERT_EQ(responses.size(), 2);
  EXPECT_EQ(responses[0].status, 200);
  EXPECT_EQ(responses[1].status, 429);
  EXPECT_TRUE(step.closes);
  EXPECT_FALSE(step.request.has_value());
}

TEST_F(HttpCodecTest, BoundsTheHead) {
  const auto with_head_of = [](size_t size) {
    const size_t padding = size - Get("/v1/status", "X: \r\n").size();
    return Get("/v1/status",
               absl::StrCat("X: ", std::string(padding, 'x'), "\r\n"));
  };
  Accepted(with_head_of(kHttpHeadBytesMax));
  ExpectAbandoned(with_head_of(kHttpHeadBytesMax + 1), 431);
  ExpectAbandoned("GET /" + std::string(kHttpHeadBytesMax, 'x'), 431);
}

TEST_F(HttpCodecTest, RefusesALargeBodyBeforeItArrives) {
  std::string body = kCheckBody;
  body.resize(kHttpBodyBytesMax, ' ');
  Accepted(Post("/v1/check", body));
  const std::string bytes =
      Post("/v1/check", body + " ", "Expect: 100-continue\r\n");
  ExpectAbandoned(bytes.substr(0, bytes.find('{')), 413);
}

TEST_F(HttpCodecTest, BoundsChunksAndTheirFraming) {
  ExpectAbandoned(absl::StrCat(kChunkedHead, "ffffff\r\n",
                               std::string(kHttpBodyBytesMax + 1, ' ')),
                  413);
  std::string bytes = kChunkedHead;
  while (bytes.size() < kHttpRequestBytesMax) bytes += "1\r\n \r\n";
  ExpectAbandoned(bytes, 413);
}

TEST_F(HttpCodecTest, ClosesWhenTheFramingIsInDoubt) {
  for (const char* const header :
       {"Content-Length: 2\r\n", "Content-Length: -1\r\n",
        "Transfer-Encoding: chunked\r\n", "Transfer-Encoding: gzip\r\n",
        "Idempotency-Key: a\r\nIdempotency-Key: b\r\n"}) {
    ExpectAbandoned(Post("/v1/check", kCheckBody, header), 400);
  }
  ExpectAbandoned(absl::StrCat(kChunkedHead, "zz\r\n"), 400);
  ExpectAbandoned("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", 400);
  ExpectAbandoned("GET /v1/status HTTP/2.0\r\n\r\n", 400);
  ExpectAbandoned(Get("/v1/lock?key=a b"), 400);
  ExpectAbandoned(Get("/v1/lock?key=a#b"), 400);
}

TEST_F(HttpCodecTest, StaysOpenAfterARefusalOfAWellFramedRequest) {
  const ClientCodec::Step step =
      codec_->Receive(Post("/v1/check", "{") + Get("/v1/acquire") + Get("/") +
                      Get("/v1/status"));
  const std::vector<Response> responses = ReadResponses(step.bytes);
  ASSERT_EQ(responses.size(), 3);
  EXPECT_EQ(responses[0].status, 400);
  EXPECT_EQ(responses[1].status, 405);
  EXPECT_THAT(responses[1].head, HasSubstr("Allow: POST\r\n"));
  EXPECT_EQ(responses[2].status, 404);
  EXPECT_THAT(responses[2].text(), HasSubstr("POST /v1/acquire"));
  EXPECT_FALSE(step.closes);
  EXPECT_TRUE(step.request.has_value());
}

TEST_F(HttpCodecTest, SendsNoBodyForHead) {
  codec_->Receive("HEAD /v1/locks HTTP/1.1\r\nHost: x\r\n\r\n");
  const std::string bytes = codec_->Reply(OkReply()).bytes;
  EXPECT_THAT(bytes, HasSubstr("200 OK"));
  EXPECT_THAT(bytes, EndsWith("\r\n\r\n"));
  EXPECT_THAT(bytes, Not(HasSubstr("{")));
}

TEST_F(HttpCodecTest, AnEmptyLineAfterABodyBeginsNoRequest) {
  codec_->Receive(Post("/v1/check", kCheckBody) + "\r\n");
  codec_->Reply(OkReply());
  EXPECT_FALSE(codec_->is_receiving());
  EXPECT_TRUE(codec_->Receive(Get("/v1/status")).request.has_value());
}

TEST_F(HttpCodecTest, RefusesASlowSenderForGood) {
  codec_->Receive("GET /v1/status HTTP/1.1\r\nHost: x\r\n");
  EXPECT_EQ(OnlyResponse(codec_->RefuseSlowSender()).status, 408);
  EXPECT_FALSE(codec_->Receive("\r\n").request.has_value());
}

}  // namespace
}  // namespace cachalot::tools
