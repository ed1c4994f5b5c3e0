#ifndef TOOLS_AGENT_MONITOR_HTTP_CONNECTION_H_
#define TOOLS_AGENT_MONITOR_HTTP_CONNECTION_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/types/address.h"
#include "engine/types/instant.h"
#include "io/os/event_loop.h"
#include "io/os/frame_writer.h"
#include "io/os/socket.h"
#include "tools/agent/http_wire/http_message.h"
#include "tools/agent/http_wire/request_parser.h"
#include "tools/agent/http_wire/response_head.h"

namespace cachalot::tools {

struct HttpAnswer {
  int code = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string body;
  // If set, the answer is a stream of server-sent events. This gives the next
  // one each second: one line, or nothing. Whatever strangers do, the feeds of
  // all streams are called at most 40 times a second.
  std::function<std::string()> feed;
  bool shows_keys = false;  // in `body`; a feed always does
};

// One client of the monitor. It reads a request only when the kernel has taken
// the previous response, so a client that never reads costs one response.
class HttpConnection final : public EventLoop::Handler {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    // For GET and HEAD.
    virtual HttpAnswer Answer(const HttpRequest& request,
                              HttpConnection& connection) = 0;
    // Whether a new stream may have its first event before its first second.
    virtual bool MayFeedEarly() = 0;
    // Destroys the connection. `is_graceful`: the client may still be reading.
    virtual void Remove(HttpConnection& connection, bool is_graceful) = 0;
    virtual FastInstant Now() = 0;
  };

  // The owner adds the socket to `loop` for EPOLLIN, and removes it. `host` is
  // the client's address without its port.
  HttpConnection(FileDescriptor socket, const Address& host, EventLoop* loop,
                 Owner* owner);

  // Each of these three may destroy this object.
  void OnReady(uint32_t events) override;
  // Sends the next event, unless the client has not read the previous one.
  // REQUIRES: is_stream().
  void Feed();
  // Sends the end of the stream, and then closes. REQUIRES: is_stream().
  void EndStream();

  FileDescriptor& socket() { return socket_; }
  const Address& host() const { return host_; }
  bool is_stream() const { return feed_ != nullptr; }
  // When the client was accepted, or was last given a response.
  FastInstant answered_at() const { return answered_at_; }
  // When it has last sent or read anything.
  FastInstant active_at() const { return active_at_; }

 private:
  // False: the client has ended its output, or the connection is broken.
  bool Receive();
  // Takes at most one request, so that a pipeline delays no other client.
  void Parse();
  void Respond(HttpAnswer answer, Framing framing);
  void AddEvent();
  // May destroy this object.
  void Send();

  FileDescriptor socket_;
  const Address host_;
  EventLoop& loop_;
  Owner& owner_;
  FastInstant answered_at_;
  FastInstant active_at_;
  std::string unparsed_;
  std::unique_ptr<RequestParser> parser_;  // null between requests
  FrameWriter unsent_;
  std::function<std::string()> feed_;
  bool is_chunked_ = false;  // the stream
  bool closes_ = false;      // when unsent_ is empty
};

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_MONITOR_HTTP_CONNECTION_H_
