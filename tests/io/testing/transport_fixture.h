#ifndef TESTS_IO_TESTING_TRANSPORT_FIXTURE_H_
#define TESTS_IO_TESTING_TRANSPORT_FIXTURE_H_

#include <errno.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "io/net/transport.h"
#include "tests/io/testing/connect_from.h"
#include "tests/io/testing/long_wait.h"

namespace cachalot {

inline Address Loopback() { return Address::V4(127, 0, 0, 1, 0); }

// One node's transport, and all that it received.
class Endpoint : private Transport::Receiver {
 public:
  Endpoint(EventLoop* loop, Clock* clock, TransportOptions options) {
    absl::StatusOr<std::unique_ptr<Transport>> created =
        Transport::Create(options, loop, clock, this);
    EXPECT_TRUE(created.ok()) << created.status();
    transport = *std::move(created);
  }

  Address address() const { return transport->address(); }
  void SendFrame(const Address& to, std::string bytes) {
    transport->SendFrame(to, std::move(bytes));
    transport->Flush();
  }

  std::unique_ptr<Transport> transport;
  std::vector<std::pair<Address, std::string>> datagrams;
  std::vector<std::string> frames;
  std::vector<Address> sources;  // of the frames
  std::vector<std::pair<Address, bool>> links;
  std::vector<std::pair<Address, int>> connect_errors;
  std::vector<std::string> speakers;  // of datagrams and frames
  int reads = 0;
  // What is said of whoever sent `frame`.
  std::function<bool(const std::string& frame)> is_member =
      [](const std::string&) { return true; };
  // If set, each frame is answered with it.
  std::string answer;

 private:
  void OnBytesRead() override { ++reads; }
  void OnDatagram(DatagramReceived datagram) override {
    auto& [from, bytes, speaker] = datagram;
    speakers.push_back(speaker.name);
    datagrams.emplace_back(from, std::move(bytes));
  }
  bool OnFrame(FrameReceived frame) override {
    auto& [from, bytes, speaker] = frame;
    speakers.push_back(speaker.name);
    frames.push_back(std::move(bytes));
    sources.push_back(from);
    if (!answer.empty()) {
      transport->AnswerFrame(from, answer);
      transport->Flush();
    }
    return is_member(frames.back());
  }
  void OnLinkUp(const Address& peer) override {
    links.emplace_back(peer, true);
  }
  void OnLinkBroken(const Address& peer, int connect_error) override {
    links.emplace_back(peer, false);
    if (connect_error != 0) connect_errors.emplace_back(peer, connect_error);
  }
};

class TransportTest : public testing::Test {
 protected:
  TransportTest() : loop_(EventLoop::Create().value()) {}

  std::unique_ptr<Endpoint> Open(const Address& bind = Loopback()) {
    options_.bind = bind;
    options_.seed = ++seed_;
    auto endpoint = std::make_unique<Endpoint>(loop_.get(), &clock_, options_);
    endpoints_.push_back(endpoint.get());
    return endpoint;
  }

  void Close(std::unique_ptr<Endpoint>* endpoint) {
    std::erase(endpoints_, endpoint->get());
    endpoint->reset();
  }

  // Runs all endpoints until `condition` holds.
  void RunUntil(const std::function<bool()>& condition) {
    const absl::Time deadline = absl::Now() + LongWait();
    while (!condition()) {
      ASSERT_LT(absl::Now(), deadline);
      FastInstant next = FastInstant::Never();
      for (Endpoint* endpoint : endpoints_) {
        next = std::min(next, endpoint->transport->NextDeadline());
      }
      loop_->Wait(next == FastInstant::Never() ? LongWait()
                                               : next - clock_.Read().fast);
      for (Endpoint* endpoint : endpoints_) {
        endpoint->transport->OnTime(clock_.Read().fast);
      }
    }
  }

  // The first `size` bytes of a frame of four megabytes, and no more.
  static std::string Unfinished(size_t size) {
    return std::string("\0\0\x40\0", 4) + std::string(size, 'x');
  }

  // Writes all of `bytes`, while the endpoints run.
  void WriteAll(const FileDescriptor& to, const std::string& bytes) {
    size_t written = 0;
    RunUntil([&] {
      const ssize_t count =
          send(to.get(), bytes.data() + written,
               std::min<size_t>(bytes.size() - written, 65536),
               MSG_NOSIGNAL | MSG_DONTWAIT);
      if (count > 0) written += static_cast<size_t>(count);
      if (count < 0 && errno != EAGAIN) return true;  // closed
      loop_->Wake();
      return written == bytes.size();
    });
  }

  // True if the other side has closed it; waits for that.
  static bool IsClosed(const FileDescriptor& connection) {
    char byte;
    return recv(connection.get(), &byte, 1, 0) <= 0;
  }

  // A socket that listens on loopback, by hand.
  static FileDescriptor Listen() {
    FileDescriptor listener(socket(AF_INET, SOCK_STREAM, 0));
    const SocketAddress any = ToSocketAddress(Loopback(), AF_INET);
    EXPECT_EQ(bind(listener.get(), any.get(), any.length), 0);
    EXPECT_EQ(listen(listener.get(), 16), 0);
    // Bounds accept(), and recv() on the sockets that it returns.
    const timeval limit = absl::ToTimeval(LongWait());
    EXPECT_EQ(setsockopt(listener.get(), SOL_SOCKET, SO_RCVTIMEO, &limit,
                         sizeof(limit)),
              0);
    return listener;
  }

  // A stranger's connection.
  static FileDescriptor Connect(const Address& to) {
    return ConnectFrom(1, to);
  }

  TransportOptions options_;
  uint64_t seed_ = 0;
  Clock clock_;
  std::unique_ptr<EventLoop> loop_;
  std::vector<Endpoint*> endpoints_;
};

}  // namespace cachalot

#endif  // TESTS_IO_TESTING_TRANSPORT_FIXTURE_H_
