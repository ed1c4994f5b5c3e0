#include "tools/agent/monitor/http_connection.h"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

namespace cachalot::tools {
namespace {

// No route needs a body. Hand-written health checks often omit the host.
constexpr RequestParser::Rules kRules = {.body_bytes_max = 1024,
                                         .needs_host = false};

constexpr char kBrowserPolicy[] =
    "X-Content-Type-Options: nosniff\r\n"
    "Content-Security-Policy: default-src 'self'; img-src data:\r\n";

HttpAnswer Refusal(HttpStatus status, absl::string_view text) {
  return {.code = static_cast<int>(status), .body = absl::StrCat(text, "\n")};
}

// RFC 9112, 7.1. An empty chunk is the last.
std::string Chunk(absl::string_view bytes) {
  return absl::StrCat(absl::Hex(bytes.size()), "\r\n", bytes, "\r\n");
}

}  // namespace

HttpConnection::HttpConnection(FileDescriptor socket, const Address& host,
                               EventLoop* loop, Owner* owner)
    : socket_(std::move(socket)),
      host_(host),
      loop_(*loop),
      owner_(*owner),
      answered_at_(owner->Now()),
      active_at_(answered_at_) {}

void HttpConnection::OnReady(uint32_t /*events*/) {
  if (unsent_.empty() && !closes_) {
    // No response is owed here, so the end of the input ends the connection.
    if (unparsed_.empty() && !Receive())
      return owner_.Remove(*this, /*is_graceful=*/false);
    if (is_stream()) unparsed_.clear();
    if (!unparsed_.empty()) Parse();
  }
  active_at_ = owner_.Now();
  Send();
}

bool HttpConnection::Receive() {
  std::array<char, 4096> bytes;
  const ssize_t count = recv(socket_.get(), bytes.data(), bytes.size(), 0);
  if (count < 0) return errno == EAGAIN || errno == EINTR;
  unparsed_.assign(bytes.data(), static_cast<size_t>(count));
  return count > 0;
}

void HttpConnection::Parse() {
  if (parser_ == nullptr) parser_ = std::make_unique<RequestParser>(kRules);
  absl::string_view rest = unparsed_;
  parser_->Read(rest);
  unparsed_.erase(0, unparsed_.size() - rest.size());
  const HttpRequest& request = parser_->request();
  Framing framing = Framing::Of(request);
  if (const auto& failure = parser_->failure(); failure.has_value()) {
    framing.closes = true;
    Respond(Refusal(failure->status, failure->text), framing);
  } else if (!parser_->is_complete()) {
    if (parser_->TakeContinue()) unsent_.AddUnframed(kContinueResponse);
    return;
  } else if (request.method == "GET" || request.method == "HEAD") {
    Respond(owner_.Answer(request, *this), framing);
  } else {
    framing.closes = true;
    Respond(Refusal(HttpStatus::kNotImplemented,
                    "the monitor has no such method; send GET or HEAD"),
            framing);
  }
  parser_.reset();
}

void HttpConnection::Respond(HttpAnswer answer, Framing framing) {
  answered_at_ = owner_.Now();
  const bool has_events = answer.feed != nullptr;
  std::string bytes;
  // Probes of HTTP/1.0 compare the whole status line.
  BeginHead(bytes, framing.is_http_1_0 ? "HTTP/1.0" : "HTTP/1.1",
            static_cast<HttpStatus>(answer.code),
            has_events ? "text/event-stream" : answer.type, absl::Now());
  bytes += kBrowserPolicy;
  if (!has_events) {
    absl::StrAppend(&bytes, "Content-Length: ", answer.body.size(), "\r\n");
  } else if (framing.has_body) {
    feed_ = std::move(answer.feed);
    is_chunked_ = !framing.is_http_1_0;
    if (is_chunked_) bytes += "Transfer-Encoding: chunked\r\n";
    framing.closes = true;
  }
  EndHead(bytes, framing);
  if (framing.has_body) bytes += answer.body;
  closes_ = framing.closes && !is_stream();
  unsent_.AddUnframed(bytes);
  if (is_stream() && owner_.MayFeedEarly()) AddEvent();
}

void HttpConnection::AddEvent() {
  const std::string line = feed_();
  if (line.empty()) return;
  const std::string event = absl::StrCat("retry: 500\ndata: ", line, "\n\n");
  unsent_.AddUnframed(is_chunked_ ? Chunk(event) : event);
}

void HttpConnection::Feed() {
  if (!unsent_.empty()) return;
  AddEvent();
  Send();
}

void HttpConnection::EndStream() {
  if (is_chunked_) unsent_.AddUnframed(Chunk(""));
  feed_ = nullptr;
  closes_ = true;
  active_at_ = owner_.Now();
  Send();
}

void HttpConnection::Send() {
  if (unsent_.WriteTo(socket_.get()) == FrameWriter::Progress::kBroken)
    return owner_.Remove(*this, /*is_graceful=*/false);
  if (unsent_.empty() && closes_)
    return owner_.Remove(*this, /*is_graceful=*/true);
  // A pipelined request waits until there is room for its response.
  const bool has_output = !unsent_.empty() || !unparsed_.empty();
  loop_.Modify(socket_.get(), has_output ? EPOLLOUT : EPOLLIN);
}

}  // namespace cachalot::tools
