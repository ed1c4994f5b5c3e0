#ifndef TESTS_TOOLS_HTTP_FORMER_REQUEST_PARSER_H_
#define TESTS_TOOLS_HTTP_FORMER_REQUEST_PARSER_H_

#include <http_parser.h>

#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "tests/tools/http/former/http_message.h"

namespace cachalot::tools::former {

// The request line and the headers together.
inline constexpr size_t kHttpHeadBytesMax = size_t{16} << 10;
// Enough for the most keys of one request, with every byte escaped.
inline constexpr size_t kHttpBodyBytesMax = size_t{128} << 10;
// A whole request, including chunk headers and trailers.
inline constexpr size_t kHttpRequestBytesMax = 2 * kHttpBodyBytesMax;

// Reads one HTTP/1.x request from bytes that arrive in any pieces.
class RequestParser {
 public:
  struct Failure {
    HttpStatus status;
    std::string text;
  };

  RequestParser();
  RequestParser(const RequestParser&) = delete;
  RequestParser& operator=(const RequestParser&) = delete;

  // Consumes `bytes` up to the end of the request, or up to a failure.
  void Read(absl::string_view& bytes);

  // Empty lines before a request do not count.
  bool has_begun() const { return has_begun_; }
  bool is_complete() const { return is_complete_; }
  const std::optional<Failure>& failure() const { return failure_; }
  // Incomplete until is_complete().
  const HttpRequest& request() const { return request_; }

  // True once, when the client waits for "100 Continue" to send its body.
  bool TakeContinue();

 private:
  static const http_parser_settings& Settings();

  void OnTarget(absl::string_view piece);
  void OnHeaderName(absl::string_view piece);
  void OnHeaderValue(absl::string_view piece);
  void EndHeader();
  void OnHeadComplete();
  void OnBody(absl::string_view piece);
  void OnComplete();

  void SplitTarget();
  void FailAsTooLarge();
  void Fail(HttpStatus status, std::string text);

  http_parser parser_{};
  HttpRequest request_;
  std::optional<Failure> failure_;
  size_t bytes_read_ = 0;
  std::string target_;
  // The header that is being read.
  std::string name_;
  std::string value_;
  bool is_in_value_ = false;
  bool has_begun_ = false;
  bool has_head_ = false;
  bool is_complete_ = false;
  bool expects_continue_ = false;
  bool repeats_idempotency_key_ = false;
  int hosts_ = 0;  // headers of that name
  // Reported with the whole head, so that its pieces do not choose the error.
  const char* bad_header_ = nullptr;
};

}  // namespace cachalot::tools::former

#endif  // TESTS_TOOLS_HTTP_FORMER_REQUEST_PARSER_H_
