#include "tools/agent/http_wire/response_head.h"

#include "absl/strings/str_cat.h"

namespace cachalot::tools {
namespace {

const char* ReasonPhrase(HttpStatus status) {
  switch (status) {
    case HttpStatus::kOk:
      return "OK";
    case HttpStatus::kAccepted:
      return "Accepted";
    case HttpStatus::kBadRequest:
      return "Bad Request";
    case HttpStatus::kForbidden:
      return "Forbidden";
    case HttpStatus::kNotFound:
      return "Not Found";
    case HttpStatus::kMethodNotAllowed:
      return "Method Not Allowed";
    case HttpStatus::kRequestTimeout:
      return "Request Timeout";
    case HttpStatus::kConflict:
      return "Conflict";
    case HttpStatus::kContentTooLarge:
      return "Payload Too Large";
    case HttpStatus::kTooManyRequests:
      return "Too Many Requests";
    case HttpStatus::kHeadersTooLarge:
      return "Request Header Fields Too Large";
    case HttpStatus::kNotImplemented:
      return "Not Implemented";
    case HttpStatus::kUnavailable:
      return "Service Unavailable";
    case HttpStatus::kGatewayTimeout:
      return "Gateway Timeout";
  }
  return "";
}

}  // namespace

void BeginHead(std::string& bytes, absl::string_view version, HttpStatus status,
               absl::string_view content_type, absl::Time now) {
  absl::StrAppend(
      &bytes, version, " ", static_cast<int>(status), " ", ReasonPhrase(status),
      absl::FormatTime("\r\nDate: %a, %d %b %Y %H:%M:%S GMT", now,
                       absl::UTCTimeZone()),
      "\r\nContent-Type: ", content_type, "\r\nCache-Control: no-store\r\n");
}

void EndHead(std::string& bytes, const Framing& framing) {
  if (framing.closes) {
    bytes += "Connection: close\r\n";
  } else if (framing.is_http_1_0) {
    bytes += "Connection: keep-alive\r\n";
  }
  bytes += "\r\n";
}

}  // namespace cachalot::tools
