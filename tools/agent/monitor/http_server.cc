#include "tools/agent/monitor/http_server.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/http.h>
#include <event2/keyvalq_struct.h>
#include <event2/listener.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "io/discovery/host_port.h"
#include "io/os/socket.h"

namespace cachalot::tools {
namespace {

constexpr ev_ssize_t kHeadersBytesMax = 8192;
constexpr ev_ssize_t kBodyBytesMax = 1024;  // which nobody needs
constexpr int kSilenceSecondsMax = 10;
constexpr size_t kUnreadBytesMax = size_t{32} << 10;
constexpr rlim_t kDescriptorsMax = 1024;
constexpr size_t kStreamsMax = 32;
// New streams in a second that need not wait for their first event.
constexpr int kEarlyFeedsMax = 8;
// Then its browser asks again, and another may have its place.
constexpr int kStreamSecondsMax = 60;
// Kept for what a handler opens, whoever connects.
constexpr rlim_t kDescriptorsOfHandler = 16;
// When no other descriptor is left, nobody is accepted for so long.
constexpr timeval kAcceptPause = {.tv_sec = 0, .tv_usec = 10'000};

void Resume(evutil_socket_t, short, void* listener) {
  evconnlistener_enable(static_cast<evconnlistener*>(listener));
}

// Without its port. None if `fd` is no TCP connection.
Address HostAt(int fd) {
  SocketAddress name;
  name.length = sizeof(name.storage);
  if (getpeername(fd, name.get(), &name.length) != 0) return Address();
  return {.ip = FromSocketAddress(name).ip};
}

// Ends a quarter of the connections, so that a flood cannot make a liveness
// probe fail: of the most crowded hosts, those that were answered the longest
// ago. libevent 2.1 does not list its connections, so this asks the kernel.
void ThinOut(uint16_t port) {
  std::map<Address, std::multimap<uint32_t, int>> hosts;
  for (int fd = 0; fd < static_cast<int>(kDescriptorsMax); ++fd) {
    tcp_info info = {};
    socklen_t size = sizeof(info);
    if (LocalAddress(fd).port == port &&
        getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
        info.tcpi_state != TCP_LISTEN) {
      hosts[HostAt(fd)].emplace(info.tcpi_last_data_sent, fd);
    }
  }
  // The place of each among those of its host, its silence, its descriptor.
  std::vector<std::tuple<int, uint32_t, int>> all;
  for (const auto& [host, by_silence] : hosts) {
    int place = 0;
    for (const auto& [silence, fd] : by_silence) {
      all.emplace_back(place++, silence, fd);
    }
  }
  std::sort(all.rbegin(), all.rend());
  all.resize(all.size() / 4);
  for (const auto& [place, silence, fd] : all) shutdown(fd, SHUT_RDWR);
}

// Any web site can have its own name resolve to 127.0.0.1, and so read what
// listens there through a visitor's browser (DNS rebinding).
bool NamesThisMachine(evhttp_request* request) {
  const char* const host = evhttp_request_get_host(request);
  return host == nullptr || absl::EqualsIgnoreCase(host, "localhost") ||
         Address::Parse(absl::StrCat(host, ":1")).has_value();
}

void PauseAccepting(evconnlistener* listener, void*) {
  ThinOut(LocalAddress(evconnlistener_get_fd(listener)).port);
  evconnlistener_disable(listener);
  event_base_once(evconnlistener_get_base(listener), -1, EV_TIMEOUT, Resume,
                  listener, &kAcceptPause);
}

// Lets the handler use what is kept for it.
class AllDescriptors {
 public:
  AllDescriptors() {
    CHECK(getrlimit(RLIMIT_NOFILE, &before_) == 0);
    rlimit all = before_;
    all.rlim_cur =
        std::min(before_.rlim_cur + kDescriptorsOfHandler, before_.rlim_max);
    setrlimit(RLIMIT_NOFILE, &all);
  }
  ~AllDescriptors() { setrlimit(RLIMIT_NOFILE, &before_); }
  AllDescriptors(const AllDescriptors&) = delete;
  AllDescriptors& operator=(const AllDescriptors&) = delete;

 private:
  rlimit before_;
};

// libevent keeps all that comes while it answers, and a chunk's size of any
// length.
bufferevent* NewConnection(event_base* base, void*) {
  bufferevent* const connection = bufferevent_socket_new(base, -1, 0);
  CHECK(connection != nullptr);
  evbuffer_add_cb(
      bufferevent_get_input(connection),
      [](evbuffer* input, const evbuffer_cb_info*, void* its) {
        if (evbuffer_get_length(input) <= kUnreadBytesMax) return;
        shutdown(bufferevent_getfd(static_cast<bufferevent*>(its)), SHUT_RDWR);
      },
      connection);
  return connection;
}

void SendEvent(evhttp_request* request, const std::string& line) {
  if (line.empty()) return;
  const std::string event = absl::StrCat("retry: 500\ndata: ", line, "\n\n");
  evbuffer* const bytes = evbuffer_new();
  CHECK(bytes != nullptr);
  evbuffer_add(bytes, event.data(), event.size());
  evhttp_send_reply_chunk(request, bytes);
  evbuffer_free(bytes);
}

}  // namespace

absl::StatusOr<std::unique_ptr<HttpServer>> HttpServer::Create(
    const std::string& address, Handler handler) {
  std::unique_ptr<HttpServer> server(new HttpServer(std::move(handler)));
  const absl::Status listening = server->Listen(address);
  if (!listening.ok()) return listening;
  return server;
}

HttpServer::~HttpServer() {
  for (const Stream& stream : streams_) evhttp_send_reply_end(stream.request);
  if (http_ != nullptr) evhttp_free(http_);
  if (base_ != nullptr) event_base_free(base_);
}

absl::Status HttpServer::Listen(const std::string& address) {
  const absl::StatusOr<HostPort> place = ParseHostPort(address);
  if (!place.ok()) return place.status();
  base_ = event_base_new();
  if (base_ == nullptr)
    return absl::UnavailableError(
        "cannot create the event loop: out of memory");
  http_ = evhttp_new(base_);
  CHECK(http_ != nullptr);
  evhttp_set_allowed_methods(http_, EVHTTP_REQ_GET | EVHTTP_REQ_HEAD);
  evhttp_set_max_headers_size(http_, kHeadersBytesMax);
  evhttp_set_max_body_size(http_, kBodyBytesMax);
  evhttp_set_timeout(http_, kSilenceSecondsMax);
  evhttp_set_bevcb(http_, NewConnection, nullptr);
  evhttp_set_gencb(
      http_,
      [](evhttp_request* request, void* server) {
        static_cast<HttpServer*>(server)->Answer(request);
      },
      this);
  const auto bind = [&](const char* host) {
    errno = 0;
    return evhttp_bind_socket_with_handle(http_, host, place->port);
  };
  // libevent leaves it to net.ipv6.bindv6only whether [::] takes IPv4, too.
  evhttp_bound_socket* bound = nullptr;
  if (place->host.empty()) {
    absl::StatusOr<FileDescriptor> both = BindListener({.port = place->port});
    if (both.ok())
      bound = evhttp_accept_socket_with_handle(http_, both->Release());
  }
  if (bound == nullptr) {
    bound = bind(place->host.empty() ? "0.0.0.0" : place->host.c_str());
  }
  if (bound == nullptr) {
    const bool is_found =
        errno == EADDRINUSE || errno == EADDRNOTAVAIL || errno == EACCES;
    return absl::UnavailableError(
        absl::StrCat("cannot listen on ", address, ": ",
                     is_found ? strerror(errno) : "no such host"));
  }
  evconnlistener_set_error_cb(evhttp_bound_socket_get_listener(bound),
                              PauseAccepting);
  // libevent has asked for a queue of 128.
  listen(evhttp_bound_socket_get_fd(bound), SOMAXCONN);
  address_ = LocalAddress(evhttp_bound_socket_get_fd(bound));
  return absl::OkStatus();
}

void HttpServer::Answer(evhttp_request* request) {
  const AllDescriptors all;
  const evhttp_uri* const uri = evhttp_request_get_evhttp_uri(request);
  const char* const named = uri == nullptr ? nullptr : evhttp_uri_get_path(uri);
  const std::string path = named == nullptr ? "" : named;
  HttpAnswer answer = handler_(path);
  evhttp_connection* const connection = evhttp_request_get_connection(request);
  const Address from =
      HostAt(bufferevent_getfd(evhttp_connection_get_bufferevent(connection)));
  if (answer.feed && address_.IsLoopback() && !NamesThisMachine(request)) {
    answer = {.code = 403,
              .body = "the Host header must be localhost or an IP address\n"};
  } else if (answer.feed && !MakeRoomForStream(from)) {
    answer = {.code = 503,
              .body = "too many event streams are open; retry later\n"};
  }
  evkeyvalq* const headers = evhttp_request_get_output_headers(request);
  evhttp_add_header(headers, "Content-Type",
                    answer.feed ? "text/event-stream" : answer.type.c_str());
  evhttp_add_header(headers, "Cache-Control", "no-store");
  evhttp_add_header(headers, "X-Content-Type-Options", "nosniff");
  evhttp_add_header(headers, "Content-Security-Policy",
                    "default-src 'self'; img-src data:");
  const bool has_body = evhttp_request_get_command(request) != EVHTTP_REQ_HEAD;
  if (answer.feed && has_body) {
    evhttp_connection_set_timeout(connection, 2 * kStreamSecondsMax);
    evhttp_add_header(headers, "Connection", "close");
    evhttp_send_reply_start(request, answer.code, nullptr);
    if (++early_feeds_ <= kEarlyFeedsMax) SendEvent(request, answer.feed());
    return streams_.push_back({request, std::move(answer.feed), from});
  }
  if (has_body) {
    evbuffer_add(evhttp_request_get_output_buffer(request), answer.body.data(),
                 answer.body.size());
  }
  evhttp_send_reply(request, answer.code, nullptr, nullptr);
}

bool HttpServer::MakeRoomForStream(const Address& from) {
  if (streams_.size() < kStreamsMax) return true;
  std::map<Address, int> counts;
  for (const Stream& stream : streams_) ++counts[stream.from];
  const auto victim = std::max_element(streams_.begin(), streams_.end(),
                                       [&](const Stream& a, const Stream& b) {
                                         return counts[a.from] < counts[b.from];
                                       });
  if (counts[victim->from] <= counts[from] + 1) return false;
  evhttp_send_reply_end(victim->request);
  streams_.erase(victim);
  return true;
}

void HttpServer::FeedStreams() {
  early_feeds_ = 0;
  const AllDescriptors all;
  for (Stream& stream : std::exchange(streams_, {})) {
    // Null once the other side has gone.
    evhttp_connection* const connection =
        evhttp_request_get_connection(stream.request);
    if (connection == nullptr || ++stream.seconds > kStreamSecondsMax) {
      evhttp_send_reply_end(stream.request);
      continue;
    }
    evbuffer* const unread =
        bufferevent_get_output(evhttp_connection_get_bufferevent(connection));
    if (evbuffer_get_length(unread) == 0) {
      SendEvent(stream.request, stream.feed());
    }
    streams_.push_back(std::move(stream));
  }
  // The feeds may not have time for all: each is the first in its turn.
  if (!streams_.empty()) {
    std::rotate(streams_.begin(), streams_.begin() + 1, streams_.end());
  }
}

void HttpServer::Run(int stop_fd) {
  rlimit limit;
  CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
  const rlim_t usual = limit.rlim_cur;
  if (usual > 2 * kDescriptorsOfHandler) {
    limit.rlim_cur = std::min(usual, kDescriptorsMax) - kDescriptorsOfHandler;
    setrlimit(RLIMIT_NOFILE, &limit);
  }
  event* const stop = event_new(
      base_, stop_fd, EV_READ,
      [](evutil_socket_t, short, void* base) {
        event_base_loopbreak(static_cast<event_base*>(base));
      },
      base_);
  CHECK(stop != nullptr);
  event_add(stop, nullptr);
  event* const tick = event_new(
      base_, -1, EV_PERSIST,
      [](evutil_socket_t, short, void* server) {
        static_cast<HttpServer*>(server)->FeedStreams();
      },
      this);
  CHECK(tick != nullptr);
  const timeval second = {.tv_sec = 1, .tv_usec = 0};
  event_add(tick, &second);
  event_base_dispatch(base_);
  event_free(tick);
  event_free(stop);
  limit.rlim_cur = usual;
  setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace cachalot::tools
