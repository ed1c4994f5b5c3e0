// What a lock and its release cost on a stream, counted without a clock.

#include <cstdint>

#include "gtest/gtest.h"
#include "io/local/client_codec.h"
#include "io/local/protocol.h"
#include "tests/engine/budget/allocations.h"
#include "tools/agent/http/http_codec.h"

namespace cachalot::tools {
namespace {

constexpr char kPair[] =
    R"({"id":1001,"route":"acquire","body":{"key":"report-17",)"
    R"("secret":"0123456789abcdef0123456789abcdef","first_caller":"cert:app",)"
    R"("idempotency_key":"0123456789abcdef-1001","ttl":"30000ms",)"
    R"("wait":"5000ms","owner":"app:4711","release_on_disconnect":true}})"
    "\n"
    R"({"id":1002,"route":"release","body":{"key":"report-17",)"
    R"("token":"1798822800000000001","first_caller":"cert:app",)"
    R"("secret":"0123456789abcdef0123456789abcdef"}})"
    "\n";

TEST(StreamCostTest, APairAllocatesOnlyItsResultsAndTheParsersBuffers) {
  const auto codec = MakeHttpCodec();
  codec->Receive(
      "GET /v1/stream HTTP/1.1\r\nHost: x\r\nUpgrade: cachalot-json\r\n\r\n");
  LocalReply reply = {{.answer = {.outcome = Outcome::kOk,
                                  .token = FencingToken(1798822800000000001)}}};
  const auto serve_pair = [&] {
    const ClientCodec::Step step = codec->Receive(kPair);
    ASSERT_EQ(step.concurrent.size(), 2) << step.bytes;
    for (const LocalRequest& request : step.concurrent) {
      reply.id = request.id;
      codec->Reply(reply);
    }
  };
  serve_pair();
  const uint64_t before = CountAllocations();
  serve_pair();
  // The list of requests, the idempotency key, the token and two replies. For
  // each line, the JSON parser also grows its buffers.
  constexpr uint64_t kForEachLine = 10;
  EXPECT_LE(CountAllocations() - before, 5 + 2 * kForEachLine);
}

}  // namespace
}  // namespace cachalot::tools
