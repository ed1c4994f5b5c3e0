#ifndef TESTS_IO_SECURE_STREAM_PAIR_H_
#define TESTS_IO_SECURE_STREAM_PAIR_H_

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "engine/check.h"
#include "io/frame_writer.h"
#include "io/secure/secure_stream.h"
#include "io/socket.h"

namespace cachalot {

// The two ends of a secure stream, before their handshake.
struct StreamPair {
  using Security = std::shared_ptr<const StreamSecurity>;
  // May change what is under way.
  using Meddle = std::function<void(std::string& bytes)>;

  StreamPair(Security opens, Security accepts)
      : opener(std::move(opens), SecureStream::Side::kOpened),
        acceptor(std::move(accepts), SecureStream::Side::kAccepted) {}

  // The opener sends the frame "hello". What the acceptor has read in the end.
  std::string Speak(const Meddle& meddle = [](std::string&) {}) {
    std::array<int, 2> fds;
    CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds.data()) == 0);
    const FileDescriptor in(fds[0]);
    const FileDescriptor out(fds[1]);
    std::array<FrameWriter, 2> frames;
    frames[0].Add("hello");
    std::array<std::string, 2> heard;
    const std::array ends = {&opener, &acceptor};
    for (size_t turn = 0; turn < 8; ++turn) {
      const size_t from = turn % 2;
      static_cast<void>(ends[from]->Write(frames[from], in.get()));
      std::string bytes(16 << 10, '\0');
      bytes.resize(static_cast<size_t>(std::max<ssize_t>(
          recv(out.get(), bytes.data(), bytes.size(), 0), 0)));
      meddle(bytes);
      if (!ends[1 - from]->problem().empty()) continue;
      static_cast<void>(ends[1 - from]->Receive(bytes, &heard[1 - from]));
    }
    return heard[1];
  }

  SecureStream opener;
  SecureStream acceptor;
};

}  // namespace cachalot

#endif  // TESTS_IO_SECURE_STREAM_PAIR_H_
