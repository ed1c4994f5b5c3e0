#include "tools/agent/monitor/http_server.h"

#include <poll.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "engine/types/address.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/os/socket.h"
#include "tests/io/testing/connect_from.h"

namespace cachalot::tools {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

// A server that says which path was asked for.
class HttpServerTest : public testing::Test {
 protected:
  HttpServerTest() : stop_(eventfd(0, EFD_CLOEXEC)) {
    server_ = HttpServer::Create("127.0.0.1:0", [](absl::string_view path) {
                if (path == "/live") {
                  return HttpAnswer{.feed = [] { return "event"; }};
                }
                return HttpAnswer{.code = path == "/no" ? 503 : 200,
                                  .body = absl::StrCat("this is ", path, "\n")};
              }).value();
    thread_ = std::thread([this] { server_->Run(stop_.get()); });
  }
  ~HttpServerTest() override {
    const uint64_t one = 1;
    EXPECT_EQ(write(stop_.get(), &one, sizeof one), 8);
    thread_.join();
  }

  FileDescriptor Connect(uint8_t host = 1) const {
    return ConnectFrom(host, Address::V4(127, 0, 0, 1, server_->port()));
  }
  // Asks for a stream, which stays open. The code of the answer.
  std::string Watch(uint8_t host, const std::string& name = "localhost") {
    const int fd = streams_.emplace_back(Connect(host)).get();
    const std::string request =
        absl::StrCat("GET /live HTTP/1.1\r\nHost: ", name, "\r\n\r\n");
    send(fd, request.data(), request.size(), MSG_NOSIGNAL);
    std::string begin = "HTTP/1.1 ...";
    recv(fd, begin.data(), begin.size(), MSG_WAITALL);
    return begin.substr(begin.size() - 3);
  }

  // All that the server says until it closes.
  std::string Say(const std::string& bytes) const {
    const FileDescriptor fd = Connect();
    EXPECT_GE(send(fd.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL), 0);
    return ReadAll(fd);
  }
  static std::string ReadAll(const FileDescriptor& fd) {
    std::string answer;
    char buffer[4096];
    ssize_t count;
    while ((count = read(fd.get(), buffer, sizeof buffer)) > 0) {
      answer.append(buffer, static_cast<size_t>(count));
    }
    return answer;
  }
  std::string Get(const std::string& path) const {
    return Say(absl::StrCat(
        "GET ", path, " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"));
  }

  std::vector<FileDescriptor> streams_;
  FileDescriptor stop_;
  std::unique_ptr<HttpServer> server_;
  std::thread thread_;
};

TEST_F(HttpServerTest, AnswersByThePathAlone) {
  EXPECT_THAT(
      Get("/metrics?name=a&b"),
      AllOf(StartsWith("HTTP/1.1 200 "), HasSubstr("this is /metrics\n"),
            HasSubstr("Content-Type: text/plain")));
  EXPECT_THAT(Get("/no"), StartsWith("HTTP/1.1 503 "));
  EXPECT_THAT(Say("HEAD / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"),
              AllOf(StartsWith("HTTP/1.1 200 "), Not(HasSubstr("this is"))));
}

TEST_F(HttpServerTest, NonsenseHarmsNobodyElse) {
  std::vector<FileDescriptor> silent;
  for (int i = 0; i < 50; ++i) silent.push_back(Connect());
  EXPECT_THAT(Say("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n"
                  "Connection: close\r\n\r\nhello"),
              Not(HasSubstr(" 200 ")));
  EXPECT_THAT(Say(absl::StrCat("GET / HTTP/1.1\r\nX: ",
                               std::string(100000, 'x'), "\r\n\r\n")),
              Not(HasSubstr(" 200 ")));
  EXPECT_THAT(Say(std::string("\0\xff\x01 \r\n\r\n", 9)),
              Not(HasSubstr(" 200 ")));
  EXPECT_THAT(Get("/"), StartsWith("HTTP/1.1 200 "));
}

TEST_F(HttpServerTest, AnswersHandWrittenProbes) {
  EXPECT_THAT(Say("GET /a HTTP/1.0\n\n"), StartsWith("HTTP/1.0 200 OK\r\n"));
  EXPECT_THAT(Say("GET /a HTTP/1.1\r\nConnection: close\r\n\r\n"),
              StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(Say("OPTIONS / HTTP/1.1\r\nHost: x\r\n\r\n"),
              StartsWith("HTTP/1.1 501 "));
}

TEST_F(HttpServerTest, AClientThatSendsALargeBodyReadsTheRefusal) {
  const std::string body(size_t{16} << 20, 'x');
  const std::string request =
      absl::StrCat("GET / HTTP/1.1\r\nHost: x\r\nContent-Length: ", body.size(),
                   "\r\n\r\n", body);
  const FileDescriptor fd = Connect();
  ASSERT_EQ(send(fd.get(), request.data(), request.size(), MSG_NOSIGNAL),
            static_cast<ssize_t>(request.size()));
  EXPECT_THAT(ReadAll(fd), StartsWith("HTTP/1.1 413 "));
}

TEST_F(HttpServerTest, AnswersAPipelineBeforeAHalfClose) {
  const std::string requests =
      "GET /a HTTP/1.1\r\nHost: x\r\n\r\nGET /b HTTP/1.1\r\nHost: x\r\n\r\n";
  const FileDescriptor fd = Connect();
  send(fd.get(), requests.data(), requests.size(), MSG_NOSIGNAL);
  shutdown(fd.get(), SHUT_WR);
  EXPECT_THAT(ReadAll(fd), AllOf(HasSubstr("this is /a\nHTTP/1.1 200 "),
                                 HasSubstr("this is /b\n")));
}

TEST_F(HttpServerTest, AStreamHasAnEventAtOnceAndOneEachSecond) {
  ASSERT_EQ(Watch(1), "200");
  const std::string chunk = "18\r\nretry: 500\ndata: event\n\n\r\n";
  std::string all;
  for (char byte = 0; !absl::EndsWith(all, "\r\n\r\n" + chunk + chunk);
       all += byte) {
    ASSERT_EQ(read(streams_.back().get(), &byte, 1), 1) << all;
    ASSERT_LT(all.size(), 500) << all;
  }
  EXPECT_THAT(all, HasSubstr("Transfer-Encoding: chunked\r\n"));
}

TEST_F(HttpServerTest, HostsShareTheStreams) {
  for (int i = 0; i < 32; ++i) ASSERT_EQ(Watch(66), "200");
  EXPECT_EQ(Watch(66), "503");
  for (int i = 0; i < 16; ++i) ASSERT_EQ(Watch(1), "200");
  EXPECT_EQ(Watch(1), "503");
  EXPECT_EQ(Watch(66), "503");
}

TEST_F(HttpServerTest, AWebSiteCannotWatchThroughItsVisitor) {
  for (const char* name : {"localhost:7980", "127.0.0.1", "[::1]:7980"}) {
    EXPECT_EQ(Watch(1, name), "200") << name;
  }
  EXPECT_EQ(Watch(1, "localhost.example.com:7980"), "403");
}

TEST_F(HttpServerTest, SaysWhyItCannotListen) {
  const auto never = [](absl::string_view) { return HttpAnswer(); };
  const auto twice =
      HttpServer::Create(absl::StrCat("127.0.0.1:", server_->port()), never);
  EXPECT_THAT(twice.status().message(), HasSubstr("already in use"));
  EXPECT_TRUE(
      absl::IsInvalidArgument(HttpServer::Create("nowhere", never).status()));
}

TEST_F(HttpServerTest, WhoSendsWithoutEndIsCutOff) {
  signal(SIGPIPE, SIG_IGN);
  const std::string digits(1 << 16, '1');
  const FileDescriptor fd = Connect();
  std::string next = "GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
  // A sender whose window is closed may see no reset for minutes, only the FIN.
  pollfd stream = {.fd = fd.get(), .events = POLLOUT | POLLRDHUP};
  for (ssize_t sent = 0;; next = digits) {
    ASSERT_EQ(poll(&stream, 1, 60'000), 1);
    if (stream.revents != POLLOUT) break;
    sent += send(fd.get(), next.data(), next.size(), MSG_DONTWAIT);
    ASSERT_LT(sent, 20 << 20);
  }
  EXPECT_THAT(Get("/a"), HasSubstr("this is /a"));
}

}  // namespace
}  // namespace cachalot::tools
