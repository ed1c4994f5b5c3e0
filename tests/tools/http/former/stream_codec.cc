#include "tests/tools/http/former/stream_codec.h"

#include <charconv>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/check.h"
#include "tests/tools/http/former/json_body.h"
#include "tests/tools/http/former/requests.h"

namespace cachalot::tools::former {
namespace {

// Without an id the client cannot tell which request has failed, and would wait
// for ever. So the stream ends.
void AppendLine(std::optional<uint64_t> id, const HttpResponse& response,
                ClientCodec::Step& step) {
  absl::StrAppend(&step.bytes, R"({"id":)",
                  id.has_value() ? absl::StrCat(*id) : "null", R"(,"status":)",
                  static_cast<int>(response.status), R"(,"body":)",
                  ToLine(response.body), "}\n");
  step.closes = !id.has_value();
}

// The id of a line that cannot be parsed, if that is its first field.
std::optional<uint64_t> LeadingId(absl::string_view line) {
  for (const absl::string_view token : {"{", R"("id")", ":", ""}) {
    line = absl::StripLeadingAsciiWhitespace(line);
    if (!absl::ConsumePrefix(&line, token)) return std::nullopt;
  }
  uint64_t id = 0;
  const std::from_chars_result read =
      std::from_chars(line.data(), line.data() + line.size(), id);
  return read.ec == std::errc() ? std::optional(id) : std::nullopt;
}

}  // namespace

void StreamCodec::Receive(absl::string_view bytes, ClientCodec::Step& step) {
  while (!bytes.empty() && !step.closes) {
    const absl::string_view piece = bytes.substr(0, bytes.find('\n'));
    const bool ends_line = piece.size() < bytes.size();
    bytes.remove_prefix(piece.size() + (ends_line ? 1 : 0));
    if (!is_skipping_) line_.append(piece.data(), piece.size());
    if (line_.size() > kStreamLineBytesMax) {
      AppendLine(LeadingId(line_),
                 InvalidRequest(HttpStatus::kContentTooLarge,
                                absl::StrCat("the request is too large; send "
                                             "lines of at most ",
                                             kStreamLineBytesMax, " bytes")),
                 step);
      std::string().swap(line_);
      is_skipping_ = true;
    }
    if (!ends_line) return;
    is_skipping_ = false;
    TakeLine(std::exchange(line_, {}), step);
  }
}

void StreamCodec::TakeLine(absl::string_view line, ClientCodec::Step& step) {
  if (absl::StripAsciiWhitespace(line).empty()) return;
  const absl::StatusOr<Json> parsed = ParseJsonBody(line);
  if (!parsed.ok()) {
    return AppendLine(
        LeadingId(line),
        InvalidRequest(HttpStatus::kBadRequest, parsed.status().message()),
        step);
  }
  const auto id_field = parsed->find("id");
  const auto route = parsed->find("route");
  const auto body = parsed->find("body");
  std::optional<uint64_t> id;
  if (id_field != parsed->end() && id_field->is_number_unsigned()) {
    id = id_field->get<uint64_t>();
  }
  if (!id.has_value() || route == parsed->end() || !route->is_string() ||
      body == parsed->end() || !body->is_object() || parsed->size() != 3) {
    return AppendLine(
        id,
        InvalidRequest(
            HttpStatus::kBadRequest,
            R"(the line is not a request; send one such as {"id": 1, "route": "hello", "body": {}})"),
        step);
  }
  std::variant<LocalRequest, HttpResponse> result =
      *route == "withdraw"
          ? ToWithdrawal(*body)
          : ToLocalRequest(route->get_ref<const std::string&>(), *body);
  if (const auto* const refusal = std::get_if<HttpResponse>(&result)) {
    return AppendLine(id, *refusal, step);
  }
  LocalRequest& request =
      step.concurrent.emplace_back(std::get<LocalRequest>(std::move(result)));
  request.id = ++last_id_;
  open_.try_emplace(request.id, OpenRequest{*id, RequestSummary::Of(request)});
  if (request.operation == LocalOperation::kWatch) watches_[*id] = request.id;
}

std::variant<LocalRequest, HttpResponse> StreamCodec::ToWithdrawal(
    const Json& body) const {
  const auto id = body.find("id");
  if (body.size() != 1 || id == body.end() || !id->is_number_unsigned()) {
    return InvalidRequest(
        HttpStatus::kBadRequest,
        R"("withdraw" needs the id of a request for events, as in {"id": 7})");
  }
  const auto watch = watches_.find(id->get<uint64_t>());
  // It may have been answered meanwhile.
  if (watch == watches_.end())
    return ToHttpResponse({.operation = LocalOperation::kWithdraw},
                          {{.answer = {.outcome = Outcome::kOk}}});
  return LocalRequest{.operation = LocalOperation::kWithdraw,
                      .withdrawn = watch->second};
}

void StreamCodec::Reply(const LocalReply& reply, ClientCodec::Step& step) {
  const auto open = open_.extract(reply.id);
  CHECK(!open.empty()) << "request " << reply.id << " is not open";
  const auto watch = watches_.find(open.mapped().id);
  if (watch != watches_.end() && watch->second == reply.id)
    watches_.erase(watch);
  AppendLine(open.mapped().id, ToHttpResponse(open.mapped().summary, reply),
             step);
}

}  // namespace cachalot::tools::former
