#include "tools/agent/http/http_codec.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/base/check.h"
#include "tools/agent/http/replies.h"
#include "tools/agent/http/requests.h"
#include "tools/agent/http/stream_codec.h"
#include "tools/agent/http_wire/http_message.h"
#include "tools/agent/http_wire/request_parser.h"
#include "tools/agent/http_wire/response_head.h"

namespace cachalot::tools {
namespace {

void AppendResponse(std::string& bytes, const HttpResponse& response,
                    const Framing& framing, absl::Time now) {
  BeginHead(bytes, "HTTP/1.1", response.status, "application/json", now);
  absl::StrAppend(&bytes, "Content-Length: ", response.body.size() + 1, "\r\n");
  if (!response.allow.empty())
    absl::StrAppend(&bytes, "Allow: ", response.allow, "\r\n");
  EndHead(bytes, framing);
  if (framing.has_body) absl::StrAppend(&bytes, response.body, "\n");
}

class HttpCodec final : public ClientCodec {
 public:
  explicit HttpCodec(absl::Time (*now)()) : now_(now) {}

  Step Receive(absl::string_view bytes) override {
    Step step;
    Advance(bytes, step);
    return step;
  }

  Step Reply(const LocalReply& reply) override {
    Step step;
    if (stream_ != nullptr) {
      stream_->Reply(reply, step);
      return step;
    }
    CHECK(open_.has_value());
    Respond(ToHttpResponse(open_->request, reply), open_->framing, step);
    open_.reset();
    if (has_overflowed_ && !is_closed_) {
      const Answer busy = {
          .outcome = Outcome::kBusy,
          .text = absl::StrCat(
              "more than ", kHttpPipelinedBytesMax,
              " bytes of pipelined requests were dropped; reconnect, and "
              "read each response before the next request")};
      Respond(ErrorResponse(busy), Framing(), step);
    }
    Advance(std::exchange(pipelined_, {}), step);
    return step;
  }

  bool is_receiving() const override {
    return parser_ != nullptr && parser_->has_begun();
  }

  std::string RefuseSlowSender() override {
    if (!is_receiving()) return "";
    Step step;
    Abandon(HttpStatus::kRequestTimeout,
            "the request did not arrive in time; reconnect, send it without "
            "pauses, and check "
            "its Content-Length",
            step);
    return std::move(step.bytes);
  }

 private:
  struct OpenRequest {
    RequestSummary request;
    Framing framing;
  };

  // Answers requests until one needs the agent, and keeps the bytes behind it.
  void Advance(absl::string_view bytes, Step& step) {
    while (!bytes.empty() && !is_closed_ && !open_.has_value()) {
      if (stream_ != nullptr) {
        stream_->Receive(bytes, step);
        is_closed_ = step.closes;
        break;
      }
      if (parser_ == nullptr)
        parser_ = std::make_unique<RequestParser>(RequestParser::Rules());
      parser_->Read(bytes);
      if (const auto& failure = parser_->failure(); failure.has_value()) {
        Abandon(failure->status, failure->text, step);
      } else if (parser_->is_complete()) {
        Dispatch(parser_->request(), step);
        parser_.reset();
      } else if (parser_->TakeContinue()) {
        step.bytes += kContinueResponse;
      }
    }
    if (open_.has_value()) Keep(bytes);
    step.closes = is_closed_;
  }

  void Upgrade(const HttpRequest& http, Step& step) {
    if (http.method != "GET" || http.upgrade != kStreamProtocol) {
      return Respond(
          InvalidRequest(
              HttpStatus::kBadRequest,
              absl::StrCat("a stream needs GET with the header "
                           "\"Upgrade: ",
                           kStreamProtocol, "\"; a proxy may have removed it")),
          Framing::Of(http), step);
    }
    absl::StrAppend(&step.bytes,
                    "HTTP/1.1 101 Switching Protocols\r\nConnection: "
                    "Upgrade\r\nUpgrade: ",
                    kStreamProtocol, "\r\n\r\n");
    stream_ = std::make_unique<StreamCodec>();
  }

  void Dispatch(const HttpRequest& http, Step& step) {
    if (http.path == kStreamPath) return Upgrade(http, step);
    LocalRequest& request = step.request.emplace();
    if (const std::optional<HttpResponse> refusal =
            ReadRequest(http, request)) {
      step.request.reset();
      return Respond(*refusal, Framing::Of(http), step);
    }
    request.id = ++last_id_;
    open_ = OpenRequest{RequestSummary::Of(request), Framing::Of(http)};
  }

  // An overflow is not refused at once, because the client would take that for
  // the response to the open request, which may still take effect.
  void Keep(absl::string_view bytes) {
    has_overflowed_ = has_overflowed_ ||
                      pipelined_.size() + bytes.size() > kHttpPipelinedBytesMax;
    if (has_overflowed_) {
      std::string().swap(pipelined_);
    } else {
      absl::StrAppend(&pipelined_, bytes);
    }
  }

  // Refuses the request that is being read. Its end is unknown, so no other can
  // follow it.
  void Abandon(HttpStatus status, absl::string_view text, Step& step) {
    Framing framing = Framing::Of(parser_->request());
    framing.closes = true;
    Respond(InvalidRequest(status, text), framing, step);
    parser_.reset();
  }

  void Respond(const HttpResponse& response, const Framing& framing,
               Step& step) {
    AppendResponse(step.bytes, response, framing, now_());
    is_closed_ = framing.closes;
  }

  absl::Time (*now_)();
  std::unique_ptr<StreamCodec> stream_;  // after an upgrade
  // Null between requests, so that an idle connection keeps no buffers.
  std::unique_ptr<RequestParser> parser_;
  std::optional<OpenRequest> open_;
  std::string pipelined_;  // behind `open_`
  uint64_t last_id_ = 0;
  bool has_overflowed_ = false;
  bool is_closed_ = false;
};

}  // namespace

std::unique_ptr<ClientCodec> MakeHttpCodec(absl::Time (*now)()) {
  return std::make_unique<HttpCodec>(now);
}

}  // namespace cachalot::tools
