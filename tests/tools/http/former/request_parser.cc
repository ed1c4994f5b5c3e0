#include "tests/tools/http/former/request_parser.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace cachalot::tools::former {
namespace {

RequestParser& OwnerOf(http_parser* parser) {
  return *static_cast<RequestParser*>(parser->data);
}

// Callbacks of http_parser, which stops if they do not return zero.
template <void (RequestParser::*kHandle)()>
int OnEvent(http_parser* parser) {
  (OwnerOf(parser).*kHandle)();
  return OwnerOf(parser).failure().has_value() ? -1 : 0;
}

template <void (RequestParser::*kHandle)(absl::string_view)>
int OnPiece(http_parser* parser, const char* data, size_t size) {
  (OwnerOf(parser).*kHandle)({data, size});
  return OwnerOf(parser).failure().has_value() ? -1 : 0;
}

std::string DescribeMalformed(http_errno error) {
  const bool is_in_url =
      error == HPE_INVALID_URL || error == HPE_INVALID_CONSTANT;
  return absl::StrCat(
      "malformed HTTP request (", http_errno_description(error),
      "); send HTTP/1.1",
      is_in_url
          ? ", and percent-encode spaces and special characters in the URL"
          : "");
}

}  // namespace

RequestParser::RequestParser() {
  http_parser_init(&parser_, HTTP_REQUEST);
  parser_.data = this;
}

const http_parser_settings& RequestParser::Settings() {
  static constexpr http_parser_settings kSettings = {
      .on_message_begin =
          [](http_parser* parser) {
            OwnerOf(parser).has_begun_ = true;
            return 0;
          },
      .on_url = OnPiece<&RequestParser::OnTarget>,
      .on_header_field = OnPiece<&RequestParser::OnHeaderName>,
      .on_header_value = OnPiece<&RequestParser::OnHeaderValue>,
      .on_headers_complete = OnEvent<&RequestParser::OnHeadComplete>,
      .on_body = OnPiece<&RequestParser::OnBody>,
      .on_message_complete = OnEvent<&RequestParser::OnComplete>};
  return kSettings;
}

void RequestParser::Read(absl::string_view& bytes) {
  while (!is_complete_ && !failure_.has_value()) {
    const size_t limit = has_head_ ? kHttpRequestBytesMax : kHttpHeadBytesMax;
    if (bytes_read_ == limit && has_head_) return FailAsTooLarge();
    if (bytes_read_ == limit) {
      return Fail(HttpStatus::kHeadersTooLarge,
                  absl::StrCat("the request line and headers exceed ", limit,
                               " bytes; send fewer or shorter headers"));
    }
    // http_parser takes no bytes for the end of the stream.
    if (bytes.empty()) return;
    const absl::string_view piece = bytes.substr(0, limit - bytes_read_);
    const size_t count =
        http_parser_execute(&parser_, &Settings(), piece.data(), piece.size());
    bytes.remove_prefix(count);
    bytes_read_ += count;
    const auto error = static_cast<http_errno>(parser_.http_errno);
    if (error != HPE_OK && error != HPE_PAUSED) {
      Fail(HttpStatus::kBadRequest, DescribeMalformed(error));
    }
  }
}

bool RequestParser::TakeContinue() {
  // RFC 9110, 10.1.1: not for HTTP/1.0.
  return has_head_ && !request_.is_http_1_0 &&
         std::exchange(expects_continue_, false);
}

void RequestParser::OnTarget(absl::string_view piece) {
  absl::StrAppend(&target_, piece);
}

void RequestParser::OnHeaderName(absl::string_view piece) {
  if (has_head_) return;  // a trailer
  if (is_in_value_) EndHeader();
  absl::StrAppend(&name_, piece);
}

void RequestParser::OnHeaderValue(absl::string_view piece) {
  if (has_head_) return;
  is_in_value_ = true;
  absl::StrAppend(&value_, piece);
}

void RequestParser::EndHeader() {
  absl::string_view value = absl::StripAsciiWhitespace(value_);
  // A proxy could frame these two otherwise (RFC 9112, 5.1 and 6.1).
  if (absl::StrContains(name_, ' ')) {
    bad_header_ = "a header's name contains a space; remove it";
  } else if (absl::EqualsIgnoreCase(name_, "Transfer-Encoding")) {
    if (!absl::EqualsIgnoreCase(value, "chunked")) {
      bad_header_ =
          "the Transfer-Encoding is not supported; send chunked, or none";
    }
  } else if (absl::EqualsIgnoreCase(name_, "Host")) {
    ++hosts_;
  } else if (absl::EqualsIgnoreCase(name_, "Upgrade")) {
    request_.upgrade = absl::AsciiStrToLower(value);
  } else if (absl::EqualsIgnoreCase(name_, "Expect")) {
    expects_continue_ = absl::EqualsIgnoreCase(value, "100-continue");
  } else if (absl::EqualsIgnoreCase(name_, "Idempotency-Key")) {
    repeats_idempotency_key_ = request_.idempotency_key.has_value();
    // The IETF's draft has it in quotes.
    if (value.size() > 2 && value.front() == '"' && value.back() == '"') {
      value = value.substr(1, value.size() - 2);
    }
    request_.idempotency_key.emplace(value);
  }
  name_.clear();
  value_.clear();
  is_in_value_ = false;
}

void RequestParser::OnHeadComplete() {
  EndHeader();
  has_head_ = true;
  request_.method = http_method_str(static_cast<http_method>(parser_.method));
  request_.is_http_1_0 = parser_.http_minor == 0;
  // Asked here, because trailers must not change it.
  request_.keeps_alive = http_should_keep_alive(&parser_) != 0;
  if (parser_.http_major != 1) {
    Fail(HttpStatus::kBadRequest,
         "this version of HTTP is not supported; send HTTP/1.1");
  }
  if (repeats_idempotency_key_) {
    Fail(HttpStatus::kBadRequest,
         "the header Idempotency-Key is repeated; send it once");
  }
  if (bad_header_ != nullptr) Fail(HttpStatus::kBadRequest, bad_header_);
  SplitTarget();
  if (hosts_ > 1 || (hosts_ == 0 && !request_.is_http_1_0)) {
    Fail(HttpStatus::kBadRequest,
         "the header Host is missing or repeated; send it once, with any name");
  }
  if ((parser_.flags & F_CONTENTLENGTH) != 0 &&
      parser_.content_length > kHttpBodyBytesMax) {
    FailAsTooLarge();
  }
}

void RequestParser::OnBody(absl::string_view piece) {
  if (request_.body.size() + piece.size() > kHttpBodyBytesMax) {
    return FailAsTooLarge();
  }
  absl::StrAppend(&request_.body, piece);
}

void RequestParser::OnComplete() {
  is_complete_ = true;
  http_parser_pause(&parser_, 1);
}

void RequestParser::SplitTarget() {
  http_parser_url url;
  http_parser_url_init(&url);
  if (http_parser_parse_url(target_.data(), target_.size(), /*is_connect=*/0,
                            &url) != 0) {
    return Fail(HttpStatus::kBadRequest, DescribeMalformed(HPE_INVALID_URL));
  }
  const auto part = [&](http_parser_url_fields field) {
    return target_.substr(url.field_data[field].off, url.field_data[field].len);
  };
  request_.path = part(UF_PATH);
  request_.query = part(UF_QUERY);
  // To drop a fragment would cut a key short.
  if (absl::StrContains(target_, '#')) {
    Fail(HttpStatus::kBadRequest, "the URL contains #; write it as %23");
  }
}

void RequestParser::FailAsTooLarge() {
  Fail(HttpStatus::kContentTooLarge,
       absl::StrCat("the body is too large; send at most ", kHttpBodyBytesMax,
                    " bytes, in few chunks"));
}

void RequestParser::Fail(HttpStatus status, std::string text) {
  if (!failure_.has_value()) failure_ = Failure{status, std::move(text)};
}

}  // namespace cachalot::tools::former
