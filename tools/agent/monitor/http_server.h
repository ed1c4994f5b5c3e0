#ifndef TOOLS_AGENT_MONITOR_HTTP_SERVER_H_
#define TOOLS_AGENT_MONITOR_HTTP_SERVER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/types/address.h"
#include "engine/types/instant.h"
#include "io/local/lingering_sockets.h"
#include "io/os/acceptor.h"
#include "io/os/clock.h"
#include "io/os/event_loop.h"
#include "io/os/socket.h"
#include "tools/agent/monitor/http_connection.h"

namespace cachalot::tools {

// Answers GET and HEAD over HTTP/1.1, one request at a time, on the thread that
// calls Run(). Whoever asks is a stranger: what is malformed, long or slow is
// refused or cut off, and when no descriptor is left, the host with the most
// connections loses some.
class HttpServer : private EventLoop::Handler, private HttpConnection::Owner {
 public:
  // `path` has no query.
  using Handler = std::function<HttpAnswer(absl::string_view path)>;

  // Listens at `address`, HOST:PORT; ":PORT" is all addresses.
  //
  // Errors: InvalidArgument (`address`), Unavailable (nobody can listen there;
  // says why).
  static absl::StatusOr<std::unique_ptr<HttpServer>> Create(
      const std::string& address, Handler handler);
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Serves until `stop_fd` is readable.
  void Run(int stop_fd);

  uint16_t port() const { return address_.port; }

 private:
  HttpServer(Handler handler, std::unique_ptr<EventLoop> loop,
             FileDescriptor listener);

  void OnReady(uint32_t events) override;  // of the listener
  HttpAnswer Answer(const HttpRequest& request,
                    HttpConnection& connection) override;
  bool MayFeedEarly() override;
  void Remove(HttpConnection& connection, bool is_graceful) override;
  FastInstant Now() override { return clock_.Read().fast; }

  // Frees at least one descriptor, if there is a client.
  void MakeRoomForConnection();
  // False: all places are taken, and no host has more than its share.
  bool MakeRoomForStream(const Address& host);
  std::vector<HttpConnection*> ListStreams();
  void FeedStreams();
  void CloseSilent();

  const Handler handler_;
  const std::unique_ptr<EventLoop> loop_;
  const FileDescriptor listener_;
  const Address address_;
  const size_t sockets_max_;  // those of connections_ and lingering_
  Acceptor acceptor_;
  Clock clock_;
  std::map<int, HttpConnection> connections_;  // by descriptor
  LingeringSockets lingering_;
  size_t seconds_ = 0;   // since Run() has begun
  int early_feeds_ = 0;  // of new streams, in this second
};

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_MONITOR_HTTP_SERVER_H_
