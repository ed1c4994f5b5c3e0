// Whatever a stranger sends, the HTTP server ends the connection with it.

#include <errno.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <array>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/base/check.h"
#include "io/os/socket.h"
#include "tests/fuzz/corpus.h"
#include "tests/fuzz/mutations.h"
#include "tools/agent/monitor/http_server.h"

namespace cachalot::http_fuzz {
namespace {

struct Server {
  Server() { signal(SIGPIPE, SIG_IGN); }
  ~Server() { eventfd_write(stop.get(), 1); }

  FileDescriptor stop{eventfd(0, 0)};
  std::unique_ptr<tools::HttpServer> http =
      tools::HttpServer::Create("127.0.0.1:0", [](absl::string_view path) {
        if (path != "/live") return tools::HttpAnswer{.body = "body"};
        return tools::HttpAnswer{.feed = [] { return "event"; }};
      }).value();
  std::jthread thread{[this] { http->Run(stop.get()); }};
};

}  // namespace

void TakeInput(const std::string& input) {
  static const Server server;
  const SocketAddress to =
      ToSocketAddress(Address::V4(127, 0, 0, 1, server.http->port()), AF_INET);
  const FileDescriptor stream(socket(AF_INET, SOCK_STREAM, 0));
  const timeval patience = {.tv_sec = 20};
  setsockopt(stream.get(), SOL_SOCKET, SO_RCVTIMEO, &patience,
             sizeof(patience));
  CHECK(connect(stream.get(), to.get(), to.length) == 0);
  send(stream.get(), input.data(), input.size(), 0);
  shutdown(stream.get(), SHUT_WR);
  std::array<char, 4096> bytes;
  ssize_t count = 1;
  while (count > 0) count = recv(stream.get(), bytes.data(), bytes.size(), 0);
  CHECK(count == 0 || errno != EAGAIN);
}

std::vector<std::string> Corpus() {
  return WithMutations(
      {"GET /a?b HTTP/1.1\r\nHost: h\r\n\r\nHEAD /live HTTP/1.0\r\n\r\n",
       "GET /live HTTP/1.1\r\nTransfer-Encoding: "
       "chunked\r\n\r\n1\r\na\r\n0\r\n\r\n"});
}

const FuzzTarget kTarget("http_fuzz", TakeInput, Corpus);

}  // namespace cachalot::http_fuzz
