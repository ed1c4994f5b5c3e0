#include "tools/agent/http/stream_codec.h"

#include <charconv>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/check.h"
#include "tools/agent/http/json_body.h"
#include "tools/agent/http/requests.h"
#include "tools/agent/json/json_writer.h"

namespace cachalot::tools {
namespace {

// Enough for the line of a grant, unless its key or its value is long.
constexpr size_t kUsualReplyBytes = 256;
// Bounds what a client can make the agent reserve with empty lines.
constexpr size_t kReservedRequestsMax = 256;
constexpr char kReplyEnd[] = "}\n";

void BeginReply(const absl::AlphaNum& id, HttpStatus status,
                std::string& bytes) {
  absl::StrAppend(&bytes, R"({"id":)", id, R"(,"status":)",
                  static_cast<int>(status), R"(,"body":)");
}

// Without an id the client cannot tell which request has failed, and would wait
// for ever. So the stream ends.
void AppendLine(std::optional<uint64_t> id, const HttpResponse& response,
                ClientCodec::Step& step) {
  BeginReply(id.has_value() ? absl::StrCat(*id) : "null", response.status,
             step.bytes);
  absl::StrAppend(&step.bytes, response.body, kReplyEnd);
  step.closes = !id.has_value();
}

size_t CountLineEnds(absl::string_view bytes, size_t count_max) {
  size_t count = 0;
  for (size_t at = bytes.find('\n');
       at != absl::string_view::npos && count < count_max;
       at = bytes.find('\n', at + 1)) {
    ++count;
  }
  return count;
}

std::optional<uint64_t> IdField(const Field& object) {
  const Field* const id = object.Find("id");
  return id == nullptr ? std::nullopt : id->AsUnsigned();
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
  // A request is large, so the vector should not have to move any.
  step.concurrent.reserve(CountLineEnds(bytes, kReservedRequestsMax));
  while (!bytes.empty() && !step.closes) {
    const absl::string_view piece = bytes.substr(0, bytes.find('\n'));
    const bool ends_line = piece.size() < bytes.size();
    bytes.remove_prefix(piece.size() + (ends_line ? 1 : 0));
    absl::string_view line = is_skipping_ ? "" : piece;
    // A line that arrives whole is not buffered.
    if (!ends_line || !line_.empty())
      line = line_.append(line.data(), line.size());
    if (line.size() > kStreamLineBytesMax) {
      AppendLine(LeadingId(line),
                 InvalidRequest(HttpStatus::kContentTooLarge,
                                absl::StrCat("the request is too large; send "
                                             "lines of at most ",
                                             kStreamLineBytesMax, " bytes")),
                 step);
      std::string().swap(line_);
      is_skipping_ = true;
    }
    if (!ends_line) return;
    if (!std::exchange(is_skipping_, false)) TakeLine(line, step);
    if (!line_.empty()) std::string().swap(line_);
  }
}

void StreamCodec::TakeLine(absl::string_view line, ClientCodec::Step& step) {
  if (absl::StripAsciiWhitespace(line).empty()) return;
  FieldList fields;
  const absl::Status parsed = ParseJsonBody(line, fields);
  if (!parsed.ok()) {
    return AppendLine(LeadingId(line),
                      InvalidRequest(HttpStatus::kBadRequest, parsed.message()),
                      step);
  }
  const std::optional<uint64_t> id = IdField(fields.root());
  const Field* const route = fields.root().Find("route");
  const Field* const body = fields.root().Find("body");
  if (!id.has_value() || route == nullptr ||
      route->type != Field::Type::kString || body == nullptr ||
      body->type != Field::Type::kObject || fields.root().size != 3) {
    return AppendLine(
        id,
        InvalidRequest(
            HttpStatus::kBadRequest,
            R"(the line is not a request; send one such as {"id": 1, "route": "hello", "body": {}})"),
        step);
  }
  LocalRequest& request = step.concurrent.emplace_back();
  const std::optional<HttpResponse> response =
      route->text == "withdraw" ? ReadWithdrawal(*body, request)
                                : ReadRequest(route->text, *body, request);
  if (response.has_value()) {
    step.concurrent.pop_back();
    return AppendLine(id, *response, step);
  }
  request.id = ++last_id_;
  open_.try_emplace(request.id, OpenRequest{*id, RequestSummary::Of(request)});
  if (request.operation == LocalOperation::kWatch) watches_[*id] = request.id;
}

std::optional<HttpResponse> StreamCodec::ReadWithdrawal(
    const Field& body, LocalRequest& request) const {
  const std::optional<uint64_t> id = IdField(body);
  if (body.size != 1 || !id.has_value()) {
    return InvalidRequest(
        HttpStatus::kBadRequest,
        R"("withdraw" needs the id of a request for events, as in {"id": 7})");
  }
  const auto watch = watches_.find(*id);
  // It may have been answered meanwhile.
  if (watch == watches_.end())
    return ToHttpResponse({.operation = LocalOperation::kWithdraw},
                          {{.answer = {.outcome = Outcome::kOk}}});
  request.operation = LocalOperation::kWithdraw;
  request.withdrawn = watch->second;
  return std::nullopt;
}

void StreamCodec::Reply(const LocalReply& reply, ClientCodec::Step& step) {
  const auto found = open_.find(reply.id);
  CHECK(found != open_.end()) << "request " << reply.id << " is not open";
  const OpenRequest& open = found->second;
  const auto watch = watches_.find(open.id);
  if (watch != watches_.end() && watch->second == reply.id)
    watches_.erase(watch);
  step.bytes.reserve(kUsualReplyBytes);
  BeginReply(open.id, HttpStatusOf(reply), step.bytes);
  JsonWriter body(&step.bytes);
  body.Object([&] { WriteReply(body, open.summary, reply); });
  step.bytes += kReplyEnd;
  open_.erase(found);
}

}  // namespace cachalot::tools
