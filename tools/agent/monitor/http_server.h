#ifndef TOOLS_AGENT_MONITOR_HTTP_SERVER_H_
#define TOOLS_AGENT_MONITOR_HTTP_SERVER_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/types/address.h"

struct event_base;
struct evhttp;
struct evhttp_request;

namespace cachalot::tools {

struct HttpAnswer {
  int code = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string body;
  // If set, the answer is a stream of server-sent events. This gives the next
  // one each second: one line, or nothing. Whatever strangers do, the feeds of
  // all streams are called at most 40 times a second.
  std::function<std::string()> feed;
};

// Answers GET and HEAD over HTTP/1.1, one request at a time, on the thread that
// calls Run(). Whoever asks is a stranger: what is malformed, long or slow is
// refused or cut off by libevent, and when no descriptor is left, the host with
// the most connections loses some.
class HttpServer {
 public:
  // `path` has no query.
  using Handler = std::function<HttpAnswer(absl::string_view path)>;

  // Listens at `address`, HOST:PORT; ":PORT" is all addresses.
  //
  // Errors: InvalidArgument (`address`), Unavailable (nobody can listen there;
  // says why).
  static absl::StatusOr<std::unique_ptr<HttpServer>> Create(
      const std::string& address, Handler handler);
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Serves until `stop_fd` is readable.
  void Run(int stop_fd);

  uint16_t port() const { return address_.port; }

 private:
  explicit HttpServer(Handler handler) : handler_(std::move(handler)) {}

  struct Stream {
    evhttp_request* request = nullptr;
    std::function<std::string()> feed;
    Address from;
    int seconds = 0;
  };

  absl::Status Listen(const std::string& address);
  void Answer(evhttp_request* request);
  // False: all places are taken, and no host has more than its share.
  bool MakeRoomForStream(const Address& from);
  void FeedStreams();

  const Handler handler_;
  event_base* base_ = nullptr;
  evhttp* http_ = nullptr;
  Address address_;
  std::deque<Stream> streams_;
  int early_feeds_ = 0;  // of new streams, in this second
};

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_MONITOR_HTTP_SERVER_H_
