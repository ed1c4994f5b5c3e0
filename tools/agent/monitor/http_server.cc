#include "tools/agent/monitor/http_server.h"

#include <netdb.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "io/discovery/host_port.h"
#include "io/os/descriptors.h"

namespace cachalot::tools {
namespace {

constexpr absl::Duration kSilenceMax = absl::Seconds(10);
constexpr size_t kDescriptorsMax = 1024;
// Kept for what a handler opens, whoever connects.
constexpr size_t kDescriptorsOfHandler = 16;
constexpr size_t kStreamsMax = 32;
// New streams in a second that need not wait for their first event.
constexpr int kEarlyFeedsMax = 8;
// Then its browser asks again, and another may have its place.
constexpr absl::Duration kStreamTimeMax = absl::Seconds(60);

// The descriptors up to that of the listener are in use already.
size_t CountFreeDescriptors(int listener) {
  const size_t all = std::min(DescriptorsMax(), kDescriptorsMax);
  const size_t taken = static_cast<size_t>(listener) + kDescriptorsOfHandler;
  return std::max(all - std::min(all, taken), size_t{4});
}

// The first address of `host`, which may be a name.
std::optional<Address> FindAddress(const std::string& host) {
  const addrinfo hints = {.ai_flags = AI_ADDRCONFIG,
                          .ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0)
    return std::nullopt;
  SocketAddress name = {.length = found->ai_addrlen};
  std::memcpy(&name.storage, found->ai_addr, found->ai_addrlen);
  freeaddrinfo(found);
  return FromSocketAddress(name);
}

absl::StatusOr<FileDescriptor> Listen(const HostPort& place) {
  if (place.host.empty()) {
    absl::StatusOr<FileDescriptor> both = BindListener({.port = place.port});
    if (both.ok()) return both;
    return BindListener(Address::V4(0, 0, 0, 0, place.port));
  }
  const std::optional<Address> address =
      place.literal.has_value() ? place.literal : FindAddress(place.host);
  if (!address.has_value()) return absl::NotFoundError("no such host");
  return BindListener({.ip = address->ip, .port = place.port});
}

// Any web site can have its own name resolve to 127.0.0.1, and so read what
// listens there through a visitor's browser (DNS rebinding).
bool NamesThisMachine(const HttpRequest& request) {
  if (!request.host.has_value()) return true;
  absl::string_view host = *request.host;
  if (!absl::EndsWith(host, "]")) host = host.substr(0, host.rfind(':'));
  return absl::EqualsIgnoreCase(host, "localhost") ||
         Address::Parse(absl::StrCat(host, ":1")).has_value();
}

struct Stop final : EventLoop::Handler {
  void OnReady(uint32_t /*events*/) override { is_due = true; }

  bool is_due = false;
};

}  // namespace

absl::StatusOr<std::unique_ptr<HttpServer>> HttpServer::Create(
    const std::string& address, Handler handler) {
  const absl::StatusOr<HostPort> place = ParseHostPort(address);
  if (!place.ok()) return place.status();
  absl::StatusOr<std::unique_ptr<EventLoop>> loop = EventLoop::Create();
  if (!loop.ok()) return absl::UnavailableError(loop.status().message());
  absl::StatusOr<FileDescriptor> listener = Listen(*place);
  if (!listener.ok()) {
    return absl::UnavailableError(
        absl::StrCat("cannot listen on ", address, ": ",
                     absl::IsAlreadyExists(listener.status())
                         ? strerror(EADDRINUSE)
                         : listener.status().message()));
  }
  std::unique_ptr<HttpServer> server(new HttpServer(
      std::move(handler), *std::move(loop), *std::move(listener)));
  const absl::Status added =
      server->loop_->Add(server->listener_.get(), EPOLLIN, server.get());
  if (!added.ok()) return absl::UnavailableError(added.message());
  return server;
}

HttpServer::HttpServer(Handler handler, std::unique_ptr<EventLoop> loop,
                       FileDescriptor listener)
    : handler_(std::move(handler)),
      loop_(std::move(loop)),
      listener_(std::move(listener)),
      address_(LocalAddress(listener_.get())),
      sockets_max_(CountFreeDescriptors(listener_.get())),
      acceptor_(listener_.get()),
      lingering_(loop_.get()) {}

void HttpServer::Run(int stop_fd) {
  Stop stop;
  CHECK(loop_->Add(stop_fd, EPOLLIN, &stop).ok());
  for (FastInstant next = Now() + absl::Seconds(1); !stop.is_due;) {
    loop_->Wait(next - Now());
    if (Now() < next) continue;
    next = Now() + absl::Seconds(1);
    loop_->Modify(listener_.get(), EPOLLIN);
    CloseSilent();
    FeedStreams();
  }
  loop_->Remove(stop_fd);
  for (HttpConnection* const stream : ListStreams()) stream->EndStream();
}

void HttpServer::OnReady(uint32_t /*events*/) {
  if (connections_.size() + lingering_.size() >= sockets_max_)
    MakeRoomForConnection();
  FileDescriptor socket;
  SocketAddress from;
  switch (acceptor_.Accept(&socket, &from)) {
    case Acceptor::Outcome::kAccepted:
      break;
    case Acceptor::Outcome::kNobody:
      return;
    case Acceptor::Outcome::kRefused:
      return MakeRoomForConnection();
    case Acceptor::Outcome::kStuck:
      return loop_->Modify(listener_.get(), 0);  // until the next second
  }
  const int fd = socket.get();
  const Address host = {.ip = FromSocketAddress(from).ip};
  HttpConnection::Owner* const owner = this;
  HttpConnection& connection =
      connections_.try_emplace(fd, std::move(socket), host, loop_.get(), owner)
          .first->second;
  if (!loop_->Add(fd, EPOLLIN, &connection).ok()) connections_.erase(fd);
}

// Ends a quarter of the connections, so that a flood cannot make a liveness
// probe fail: of the most crowded hosts, those that were answered the longest
// ago.
void HttpServer::MakeRoomForConnection() {
  if (lingering_.CloseOldest()) return;
  std::map<Address, std::multimap<FastInstant, int, std::greater<>>> hosts;
  for (const auto& [fd, connection] : connections_) {
    hosts[connection.host()].emplace(
        connection.is_stream() ? Now() : connection.answered_at(), fd);
  }
  // The place of each among those of its host, its silence, its descriptor.
  std::vector<std::tuple<int, absl::Duration, int>> all;
  const FastInstant now = Now();
  for (const auto& [host, latest_first] : hosts) {
    int place = 0;
    for (const auto& [answered_at, fd] : latest_first) {
      all.emplace_back(place++, now - answered_at, fd);
    }
  }
  std::sort(all.rbegin(), all.rend());
  all.resize((all.size() + 3) / 4);
  for (const auto& [place, silence, fd] : all) {
    Remove(connections_.at(fd), /*is_graceful=*/false);
  }
}

void HttpServer::Remove(HttpConnection& connection, bool is_graceful) {
  FileDescriptor socket = std::move(connection.socket());
  loop_->Remove(socket.get());
  connections_.erase(socket.get());
  if (is_graceful) lingering_.Add(std::move(socket), Now());
}

void HttpServer::CloseSilent() {
  const FastInstant now = Now();
  lingering_.OnTime(now);
  for (auto next = connections_.begin(); next != connections_.end();) {
    HttpConnection& connection = next++->second;
    if (!connection.is_stream() && now - connection.active_at() >= kSilenceMax)
      Remove(connection, /*is_graceful=*/false);
  }
}

HttpAnswer HttpServer::Answer(const HttpRequest& request,
                              HttpConnection& connection) {
  HttpAnswer answer = handler_(request.path);
  if ((answer.feed || answer.shows_keys) && address_.IsLoopback() &&
      !NamesThisMachine(request)) {
    return {.code = 403,
            .body = "the Host header must be localhost or an IP address\n"};
  }
  if (answer.feed && !MakeRoomForStream(connection.host())) {
    return {.code = 503,
            .body = "too many event streams are open; retry later\n"};
  }
  return answer;
}

bool HttpServer::MayFeedEarly() { return ++early_feeds_ <= kEarlyFeedsMax; }

std::vector<HttpConnection*> HttpServer::ListStreams() {
  std::vector<HttpConnection*> streams;
  for (auto& [fd, connection] : connections_) {
    if (connection.is_stream()) streams.push_back(&connection);
  }
  return streams;
}

bool HttpServer::MakeRoomForStream(const Address& host) {
  const std::vector<HttpConnection*> streams = ListStreams();
  if (streams.size() < kStreamsMax) return true;
  std::map<Address, int> counts;
  for (const HttpConnection* const stream : streams) ++counts[stream->host()];
  HttpConnection& victim =
      **std::max_element(streams.begin(), streams.end(),
                         [&](const HttpConnection* a, const HttpConnection* b) {
                           return counts[a->host()] < counts[b->host()];
                         });
  if (counts[victim.host()] <= counts[host] + 1) return false;
  victim.EndStream();
  return true;
}

void HttpServer::FeedStreams() {
  early_feeds_ = 0;
  ++seconds_;
  // The feeds may not have time for all: each is the first in its turn.
  const std::vector<HttpConnection*> streams = ListStreams();
  for (size_t i = 0; i < streams.size(); ++i) {
    HttpConnection& stream = *streams[(i + seconds_) % streams.size()];
    if (Now() - stream.answered_at() > kStreamTimeMax) {
      stream.EndStream();
    } else {
      stream.Feed();
    }
  }
}

}  // namespace cachalot::tools
