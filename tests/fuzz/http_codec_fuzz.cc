// The bytes of a connection to the HTTP API. However they are split, they yield
// the same responses, and only requests that the local protocol accepts.

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "engine/base/check.h"
#include "io/local/protocol.h"
#include "tests/fuzz/corpus.h"
#include "tests/fuzz/mutations.h"
#include "tools/agent/http/http_codec.h"

namespace cachalot::http_codec_fuzz {
namespace {

// Checks the request, and answers with its own texts.
LocalReply Echo(const LocalRequest& request) {
  const absl::StatusOr<LocalRequest> decoded =
      DecodeLocalRequest(EncodeLocal(request));
  CHECK(decoded.ok() && decoded->refusal.empty());
  for (const KeyDemand& other : request.lock.also)
    CHECK(other.demand.IsValid());
  const LockInfo lock = {.key = request.lock.key,
                         .token = request.token,
                         .owner = request.lock.owner};
  return {{.id = request.id,
           .answer = {.outcome =
                          request.id % 3 == 0 ? Outcome::kHeld : Outcome::kOk,
                      .holder = lock,
                      .locks = {lock},
                      .text = request.reason + request.idempotency_key,
                      .values = {request.value},
                      .news = {.next = request.from}},
           .belief = request.lock.ttl}};
}

// All that the codec sends when `input` arrives in pieces of `piece_size`.
std::string Converse(absl::string_view input, size_t piece_size) {
  const auto codec = tools::MakeHttpCodec(absl::UnixEpoch);
  std::string sent;
  std::string streamed;  // apart, because a stream answers in any order
  bool is_closed = false;
  for (size_t at = 0; at < input.size(); at += piece_size) {
    ClientCodec::Step step = codec->Receive(input.substr(at, piece_size));
    CHECK(!is_closed || (step.bytes.empty() && !step.request.has_value()));
    sent += step.bytes;
    while (step.request.has_value()) {
      CHECK(!step.closes && !codec->is_receiving());
      step = codec->Reply(Echo(*step.request));
      sent += step.bytes;
    }
    for (const LocalRequest& request : step.concurrent) {
      streamed += codec->Reply(Echo(request)).bytes;
    }
    is_closed = step.closes;
  }
  if (codec->is_receiving()) sent += codec->RefuseSlowSender();
  // It is left out if the body arrives with the headers.
  return absl::StrReplaceAll(sent + streamed,
                             {{"HTTP/1.1 100 Continue\r\n\r\n", ""}});
}

std::string PostOf(absl::string_view path, absl::string_view body) {
  return absl::StrCat("POST /v1/", path,
                      " HTTP/1.1\r\nHost: x\r\nContent-Length: ", body.size(),
                      "\r\n\r\n", body);
}

}  // namespace

void TakeInput(const std::string& input) {
  const std::string whole = Converse(input, input.size());
  // Beyond that limit it matters when a request is answered.
  if (input.size() > tools::kHttpPipelinedBytesMax) return;
  const std::string in_pieces = Converse(input, 1 + input.size() % 7);
  CHECK(in_pieces == whole) << input << "\n" << whole << "\n" << in_pieces;
}

std::vector<std::string> Corpus() {
  const std::string lock = R"({"key":"a","token":"7")";
  const std::string chunked =
      "POST /v1/acquire HTTP/1.1\r\nHost: x\r\nIdempotency-Key: x\r\n"
      "Expect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n"
      "b;x\r\n{\"key\":\"a\",\r\n8\r\n\"ttl\":1}\r\n0\r\nTrailer: x\r\n\r\n";
  const std::string reads =
      "GET /v1/lock?key=a+%FF&events=true HTTP/1.0\r\n"
      "Connection: keep-alive\r\n\r\n"
      "GET http://a/v1/locks?prefix=a&after=b&after_token=7 HTTP/1.1\r\nHost: "
      "x\r\n\r\n"
      "GET /v1/waiters?key=a&skip=1 HTTP/1.1\r\nHost: x\r\nConnection: "
      "close\r\n\r\n";
  const std::string watch =
      "GET /v1/events?prefix=&wait=1s&"
      "cursor=0000000000000001-0000000000000002-3-4 HTTP/1.1\r\nHost: x\r\n\r\n"
      "GET /v1/members HTTP/1.1\r\nHost: x\r\nConnection: upgrade\r\nUpgrade: "
      "h2c\r\n\r\n"
      "HEAD /v1/status HTTP/1.1\r\nHost: x\r\n\r\n";
  return WithMutations(
      {PostOf(
           "acquire",
           R"({"key_base64":"/w==","ttl":"1m30s","wait":1.5,"owner":"\u00e4",)"
           R"("mode":"shared","also":[{"key":"b","permits":3,"takes":2}],)"
           R"("holding":["4",5],"delay":null,"idempotency_key":"x",)"
           R"("release_on_disconnect":true})"),
       PostOf("renew", lock + R"(,"ttl":30})") + PostOf("check", lock + "}") +
           PostOf("verify", lock + "}") +
           PostOf("release", lock + R"(,"heir":"n","lost":true})"),
       PostOf("value", lock + R"(,"value":"x","stays":true})") +
           PostOf("revoke", lock + R"(,"reason":"x"})"),
       "GET /v1/stream HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\n"
       "Upgrade: cachalot-json\r\n\r\n"
       R"({"id":1,"route":"acquire","body":{"key":"a","ttl":1}})"
       "\n"
       R"({"id":2,"route":"locks","body":{"limit":1}})"
       "\n\n{\"id\":3,\n",
       chunked, reads, watch, "HEAD POST / HTTP/1.1"});
}

const FuzzTarget kTarget("http_codec_fuzz", TakeInput, Corpus);

}  // namespace cachalot::http_codec_fuzz
