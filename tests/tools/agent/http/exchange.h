#ifndef TESTS_TOOLS_AGENT_HTTP_EXCHANGE_H_
#define TESTS_TOOLS_AGENT_HTTP_EXCHANGE_H_

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "io/local/protocol.h"
#include "tools/agent/http/http_codec.h"
#include "tools/base/json_text.h"

// The client's side of an HTTP codec.
namespace cachalot::tools {

inline std::string Post(absl::string_view path, absl::string_view body,
                        absl::string_view headers = "") {
  return absl::StrCat("POST ", path, " HTTP/1.1\r\nHost: localhost\r\n",
                      headers, "Content-Length: ", body.size(), "\r\n\r\n",
                      body);
}

inline std::string Get(absl::string_view target,
                       absl::string_view headers = "") {
  return absl::StrCat("GET ", target, " HTTP/1.1\r\nHost: localhost\r\n",
                      headers, "\r\n");
}

struct Response {
  int status = 0;
  std::string head;
  Json body = Json::object();

  std::string text() const { return ReadText(body, "text"); }
};

// Splits by Content-Length, as a client does.
inline std::vector<Response> ReadResponses(std::string bytes) {
  const std::string length_header = "\r\nContent-Length: ";
  std::vector<Response> responses;
  while (!bytes.empty()) {
    const std::string head = bytes.substr(0, bytes.find("\r\n\r\n") + 4);
    const size_t length = std::stoul(
        head.substr(head.find(length_header) + length_header.size()));
    EXPECT_LE(head.size() + length, bytes.size());
    responses.push_back({std::stoi(head.substr(head.find(' '))), head,
                         Json::parse(bytes.substr(head.size(), length))});
    bytes.erase(0, head.size() + length);
  }
  return responses;
}

inline Response OnlyResponse(const std::string& bytes) {
  const std::vector<Response> responses = ReadResponses(bytes);
  EXPECT_EQ(responses.size(), 1) << bytes;
  return responses.empty() ? Response() : responses.front();
}

// What a new connection asks of the agent for `bytes`.
inline LocalRequest Accepted(absl::string_view bytes) {
  const ClientCodec::Step step = MakeHttpCodec()->Receive(bytes);
  EXPECT_EQ(step.bytes, "");
  EXPECT_TRUE(step.request.has_value());
  return step.request.value_or(LocalRequest());
}

// The response of a new connection when the agent answers with `reply`.
inline Response Exchange(absl::string_view bytes, const LocalReply& reply) {
  const auto codec = MakeHttpCodec();
  const ClientCodec::Step step = codec->Receive(bytes);
  EXPECT_TRUE(step.request.has_value()) << step.bytes;
  return OnlyResponse(step.request.has_value() ? codec->Reply(reply).bytes
                                               : step.bytes);
}

inline LocalReply OkReply() { return {{.answer = {.outcome = Outcome::kOk}}}; }

}  // namespace cachalot::tools

#endif  // TESTS_TOOLS_AGENT_HTTP_EXCHANGE_H_
