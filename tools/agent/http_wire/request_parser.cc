#include "tools/agent/http_wire/request_parser.h"

// Boost 1.74 asserts wrongly when an empty chunked body arrives in pieces.
#define BOOST_DISABLE_ASSERTS

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "boost/beast/http/parser.hpp"
#include "boost/beast/http/string_body.hpp"

namespace cachalot::tools {
namespace {

namespace http = boost::beast::http;

constexpr char kConnectionHeader[] = "Connection:";
constexpr char kEncodeUrl[] =
    ", and percent-encode spaces and special characters in the URL";

absl::string_view FromBeast(boost::beast::string_view text) {
  return {text.data(), text.size()};
}

// Removes "http://host" from a target in absolute form (RFC 9112, 3.2.2).
bool ConsumeOrigin(absl::string_view& target) {
  const absl::string_view scheme = target.substr(0, target.find(':'));
  target.remove_prefix(scheme.size());
  if (scheme.empty() || !absl::c_all_of(scheme, absl::ascii_isalpha) ||
      !absl::ConsumePrefix(&target, "://")) {
    return false;
  }
  const absl::string_view host = target.substr(0, target.find_first_of("/?"));
  target.remove_prefix(host.size());
  return !host.empty();
}

// Some programs pad the size of a chunk with spaces, which Beast refuses. This
// turns those of the header at `at` into leading zeros.
void PadChunkSize(std::string& bytes, size_t at) {
  const size_t digits = bytes.find_first_not_of("\r\n", at);
  const size_t spaces =
      bytes.find_first_not_of("0123456789ABCDEFabcdef", digits);
  const size_t end = bytes.find_first_not_of(' ', spaces);
  if (end == std::string::npos || spaces == digits || bytes[end] != '\r')
    return;
  std::fill(&bytes[spaces], &bytes[end], '0');
  std::rotate(&bytes[digits], &bytes[spaces], &bytes[end]);
}

// The length of a last chunk that is followed by a bare line feed, or zero.
size_t FindLooseEnd(absl::string_view bytes) {
  const size_t zeros = absl::StartsWith(bytes, "\r\n") ? 2 : 0;
  const size_t end = bytes.find_first_not_of('0', zeros);
  if (end == bytes.npos || end == zeros) return 0;
  return absl::StartsWith(bytes.substr(end), "\r\n\n") ? end + 3 : 0;
}

// Beast refuses a Connection header unless all its options are tokens.
std::string KeepKnownOptions(absl::string_view options) {
  std::string line = kConnectionHeader;
  for (absl::string_view option : absl::StrSplit(options, ',')) {
    option = absl::StripAsciiWhitespace(option);
    if (absl::EqualsIgnoreCase(option, "close") ||
        absl::EqualsIgnoreCase(option, "keep-alive"))
      absl::StrAppend(&line, option, ",");
  }
  return line;
}

}  // namespace

struct RequestParser::Beast : http::request_parser<http::string_body> {
  Beast() { on_chunk_header(*this); }

  void operator()(uint64_t chunk_size, boost::beast::string_view /*extensions*/,
                  boost::beast::error_code& /*error*/) {
    chunk_end = get().body().size() + chunk_size;
  }
  bool awaits_chunk() const {
    return chunked() && get().body().size() == chunk_end;
  }

  uint64_t chunk_end = 0;
};

RequestParser::RequestParser(const Rules& rules)
    : rules_(rules), beast_(std::make_unique<Beast>()) {
  // This class applies the limits, because Beast's versions count differently.
  beast_->header_limit(2 * kHttpRequestBytesMax);
  beast_->body_limit(std::numeric_limits<uint64_t>::max());
}

RequestParser::~RequestParser() = default;

void RequestParser::Read(absl::string_view& bytes) {
  while (!is_complete() && !failure_.has_value()) {
    const bool has_head = part_ == Part::kBody;
    const size_t limit = has_head ? kHttpRequestBytesMax : kHttpHeadBytesMax;
    if (bytes_read_ == limit && has_head) return FailAsTooLarge();
    if (bytes_read_ == limit) {
      return Fail(HttpStatus::kHeadersTooLarge,
                  absl::StrCat("the request line and headers exceed ", limit,
                               " bytes; send fewer or shorter headers"));
    }
    if (bytes.empty()) return;
    const absl::string_view piece = bytes.substr(0, limit - bytes_read_);
    const size_t count = has_head ? ReadBody(piece) : ReadHead(piece);
    bytes.remove_prefix(count);
    bytes_read_ += count;
    if (beast_->is_done() && !failure_.has_value()) {
      request_.body = std::move(beast_->get().body());
      part_ = Part::kNone;
    }
  }
}

bool RequestParser::TakeContinue() {
  // RFC 9110, 10.1.1: not for HTTP/1.0.
  return !request_.is_http_1_0 && std::exchange(expects_continue_, false);
}

// Beast takes only the strict form of a head. People who type a request also
// send empty lines before it, bare line feeds and further spaces (RFC 9112, 2.2
// and 3), so each line is rewritten.
size_t RequestParser::ReadHead(absl::string_view bytes) {
  if (!has_begun_ && (bytes[0] == '\r' || bytes[0] == '\n')) return 1;
  has_begun_ = true;
  const absl::string_view piece = bytes.substr(0, bytes.find('\n'));
  absl::StrAppend(&line_, piece);
  if (piece.size() == bytes.size()) return piece.size();
  const absl::string_view line = absl::StripSuffix(line_, "\r");
  if (part_ == Part::kRequestLine) {
    TakeRequestLine(line);
  } else {
    TakeHeaderLine(line);
  }
  line_.clear();
  return piece.size() + 1;
}

size_t RequestParser::ReadBody(absl::string_view bytes) {
  bytes = bytes.substr(0, kHttpHeadBytesMax - unparsed_.size());
  absl::StrAppend(&unparsed_, bytes);
  absl::string_view rest = unparsed_;
  while (!rest.empty() && !failure_.has_value()) {
    if (beast_->awaits_chunk())
      PadChunkSize(unparsed_, unparsed_.size() - rest.size());
    size_t count = beast_->awaits_chunk() ? FindLooseEnd(rest) : 0;
    if (count == 0) {
      count = Parse(rest);
    } else {
      Parse(absl::StrCat(rest.substr(0, count - 1), "\r\n"));
    }
    if (count == 0) break;
    rest.remove_prefix(count);
    if (beast_->get().body().size() > rules_.body_bytes_max) FailAsTooLarge();
    // The rest belongs to the next request.
    if (beast_->is_done())
      return bytes.size() - std::min(rest.size(), bytes.size());
  }
  unparsed_.erase(0, unparsed_.size() - rest.size());
  if (unparsed_.size() == kHttpHeadBytesMax) FailAsTooLarge();
  return bytes.size();
}

void RequestParser::TakeRequestLine(absl::string_view line) {
  part_ = Part::kHeaders;
  std::vector<absl::string_view> words =
      absl::StrSplit(line, ' ', absl::SkipEmpty());
  if (words.size() > 3) return FailAsMalformed("invalid URL", kEncodeUrl);
  words.resize(3);
  absl::string_view minor = words[2];
  if (!absl::ConsumePrefix(&minor, "HTTP/1.") || minor.size() != 1 ||
      minor < "0" || minor > "9") {
    return Fail(HttpStatus::kBadRequest,
                "this version of HTTP is not supported; send HTTP/1.1");
  }
  // A later minor version counts as 1.1 (RFC 9110, 2.5).
  request_.is_http_1_0 = minor == "0";
  Parse(absl::StrCat(words[0], " ",
                     absl::StrReplaceAll(words[1], {{"\t", "%09"}}),
                     request_.is_http_1_0 ? " HTTP/1.0\r\n" : " HTTP/1.1\r\n"));
  // Some versions of Beast ignore the case of a method.
  const http::verb method = beast_->get().method();
  if (method == http::verb::unknown ||
      FromBeast(http::to_string(method)) != words[0])
    FailAsMalformed("invalid HTTP method");
}

void RequestParser::TakeHeaderLine(absl::string_view line) {
  const bool is_continuation = line.find_first_of(" \t") == 0;
  // Beast unfolds only short headers.
  if (is_continuation && !unparsed_.empty())
    unparsed_.resize(unparsed_.size() - 2);
  if (absl::StartsWithIgnoreCase(line, kConnectionHeader)) {
    unparsed_ += KeepKnownOptions(line.substr(line.find(':') + 1));
  } else {
    absl::StrAppend(&unparsed_, line);
  }
  unparsed_ += "\r\n";
  if (line.empty()) return EndHead();
  // A proxy could frame such a request otherwise (RFC 9112, 5.1).
  if (!is_continuation && line.find(' ') < line.find(':')) {
    Fail(HttpStatus::kBadRequest,
         "a header's name contains a space; remove it");
  }
}

void RequestParser::EndHead() {
  part_ = Part::kBody;
  Parse(unparsed_);
  unparsed_.clear();
  if (!beast_->is_header_done()) return FailAsMalformed("invalid header");
  // All is read here, because trailers must not change it.
  const auto& head = beast_->get();
  request_.method = absl::StrCat(FromBeast(head.method_string()));
  request_.keeps_alive = beast_->keep_alive();
  // Beast accepts a length that is repeated with the same value.
  if (head.count(http::field::content_length) > 1 ||
      absl::StrContains(FromBeast(head[http::field::content_length]), ',')) {
    FailAsMalformed("bad Content-Length");
  }
  for (const auto& header : head)
    TakeHeader(FromBeast(header.name_string()), FromBeast(header.value()));
  SplitTarget(FromBeast(head.target()));
  const size_t hosts = head.count(http::field::host);
  if (hosts > 1 || (hosts == 0 && rules_.needs_host && !request_.is_http_1_0)) {
    Fail(HttpStatus::kBadRequest,
         "the header Host is missing or repeated; send it once, with any name");
  }
  if (beast_->content_length().value_or(0) > rules_.body_bytes_max)
    FailAsTooLarge();
}

void RequestParser::TakeHeader(absl::string_view name,
                               absl::string_view value) {
  if (absl::EqualsIgnoreCase(name, "Transfer-Encoding")) {
    // A proxy could frame such a request otherwise (RFC 9112, 6.1).
    if (!absl::EqualsIgnoreCase(value, "chunked")) {
      Fail(HttpStatus::kBadRequest,
           "the Transfer-Encoding is not supported; send chunked, or none");
    }
  } else if (absl::EqualsIgnoreCase(name, "Host")) {
    request_.host.emplace(value);
  } else if (absl::EqualsIgnoreCase(name, "Upgrade")) {
    request_.upgrade = absl::AsciiStrToLower(value);
  } else if (absl::EqualsIgnoreCase(name, "Expect")) {
    expects_continue_ = absl::EqualsIgnoreCase(value, "100-continue");
  } else if (absl::EqualsIgnoreCase(name, "Idempotency-Key")) {
    if (request_.idempotency_key.has_value()) {
      Fail(HttpStatus::kBadRequest,
           "the header Idempotency-Key is repeated; send it once");
    }
    // The IETF's draft has it in quotes.
    if (value.size() > 2 && value.front() == '"' && value.back() == '"') {
      value = value.substr(1, value.size() - 2);
    }
    request_.idempotency_key.emplace(value);
  }
}

void RequestParser::SplitTarget(absl::string_view target) {
  // To drop a fragment would cut a key short.
  if (absl::StrContains(target, '#')) {
    return Fail(HttpStatus::kBadRequest, "the URL contains #; write it as %23");
  }
  if (target.find_first_of("/*") != 0 && !ConsumeOrigin(target))
    return FailAsMalformed("invalid URL", kEncodeUrl);
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(target, absl::MaxSplits('?', 1));
  request_.path = absl::StrCat(parts.first);
  request_.query = absl::StrCat(parts.second);
}

size_t RequestParser::Parse(absl::string_view bytes) {
  boost::beast::error_code error;
  const size_t count =
      beast_->put(boost::asio::const_buffer(bytes.data(), bytes.size()), error);
  if (error == http::error::bad_target) {
    FailAsMalformed("invalid URL", kEncodeUrl);
  } else if (error && error != http::error::need_more) {
    FailAsMalformed(error.message());
  }
  return count;
}

void RequestParser::FailAsTooLarge() {
  Fail(HttpStatus::kContentTooLarge,
       absl::StrCat("the body is too large; send at most ",
                    rules_.body_bytes_max, " bytes, in few chunks"));
}

void RequestParser::FailAsMalformed(absl::string_view problem,
                                    absl::string_view advice) {
  Fail(HttpStatus::kBadRequest,
       absl::StrCat("malformed HTTP request (", problem, "); send HTTP/1.1",
                    advice));
}

void RequestParser::Fail(HttpStatus status, std::string text) {
  if (!failure_.has_value()) failure_ = Failure{status, std::move(text)};
}

}  // namespace cachalot::tools
