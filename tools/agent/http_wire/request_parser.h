#ifndef TOOLS_AGENT_HTTP_WIRE_REQUEST_PARSER_H_
#define TOOLS_AGENT_HTTP_WIRE_REQUEST_PARSER_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "tools/agent/http_wire/http_message.h"

namespace cachalot::tools {

// The request line and the headers together. It also bounds the header of a
// chunk, and a trailer.
inline constexpr size_t kHttpHeadBytesMax = size_t{16} << 10;
// Enough for the most keys of one request, with every byte escaped.
inline constexpr size_t kHttpBodyBytesMax = size_t{128} << 10;
// A whole request, including chunk headers and trailers.
inline constexpr size_t kHttpRequestBytesMax = 2 * kHttpBodyBytesMax;

// Reads one HTTP/1.x request from bytes that arrive in any pieces. The result
// does not depend on where they were split.
class RequestParser {
 public:
  struct Failure {
    HttpStatus status;
    std::string text;
  };

  // The defaults are those of the API.
  struct Rules {
    size_t body_bytes_max = kHttpBodyBytesMax;
    bool needs_host = true;  // under HTTP/1.1
  };

  explicit RequestParser(const Rules& rules);
  ~RequestParser();
  RequestParser(const RequestParser&) = delete;
  RequestParser& operator=(const RequestParser&) = delete;

  // Consumes `bytes` up to the end of the request, or up to a failure.
  void Read(absl::string_view& bytes);

  // Empty lines before a request do not count.
  bool has_begun() const { return has_begun_; }
  bool is_complete() const { return part_ == Part::kNone; }
  const std::optional<Failure>& failure() const { return failure_; }
  // Incomplete until is_complete().
  const HttpRequest& request() const { return request_; }

  // True once, when the client waits for "100 Continue" to send its body.
  bool TakeContinue();

 private:
  enum class Part { kRequestLine, kHeaders, kBody, kNone };
  // Boost.Beast's parser, which only the source file includes.
  struct Beast;

  // Both return how many of `bytes` they have consumed.
  size_t ReadHead(absl::string_view bytes);
  size_t ReadBody(absl::string_view bytes);

  void TakeRequestLine(absl::string_view line);
  void TakeHeaderLine(absl::string_view line);
  void EndHead();
  void TakeHeader(absl::string_view name, absl::string_view value);
  void SplitTarget(absl::string_view target);
  // Returns how many of `bytes` Beast has consumed.
  size_t Parse(absl::string_view bytes);

  void FailAsTooLarge();
  void FailAsMalformed(absl::string_view problem,
                       absl::string_view advice = "");
  void Fail(HttpStatus status, std::string text);

  const Rules rules_;
  const std::unique_ptr<Beast> beast_;
  HttpRequest request_;
  std::optional<Failure> failure_;
  Part part_ = Part::kRequestLine;  // the one that is being read
  size_t bytes_read_ = 0;
  std::string line_;      // of the head, so far
  std::string unparsed_;  // the header lines, or the start of a chunk's header
  bool has_begun_ = false;
  bool expects_continue_ = false;
};

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_HTTP_WIRE_REQUEST_PARSER_H_
