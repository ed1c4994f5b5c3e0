#ifndef TESTS_IO_SECURE_STREAM_PAIR_H_
#define TESTS_IO_SECURE_STREAM_PAIR_H_

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "engine/base/check.h"
#include "io/os/frame_writer.h"
#include "io/os/socket.h"
#include "io/secure/secure_stream.h"

namespace cachalot {

// The two ends of a secure stream, before their handshake.
class StreamPair {
 public:
  using Security = std::shared_ptr<const StreamSecurity>;
  // May change what is under way.
  using Meddle = std::function<void(std::string& bytes)>;

  StreamPair(Security opens, Security accepts)
      : opener(std::move(opens), SecureStream::Side::kOpened),
        acceptor(std::move(accepts), SecureStream::Side::kAccepted) {
    std::array<int, 2> fds;
    CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds.data()) == 0);
    in_ = FileDescriptor(fds[0]);
    out_ = FileDescriptor(fds[1]);
  }

  // The opener sends the frame "hello". What the acceptor has read in the end.
  std::string Speak(const Meddle& meddle = [](std::string&) {}) {
    frames_.Add("hello");
    FrameWriter nothing;
    std::string heard;
    for (int round = 0; round < 4; ++round) {
      heard += Carry(opener, frames_, acceptor, meddle);
      Carry(acceptor, nothing, opener, meddle);
    }
    return heard;
  }

  // After Speak(): the opener sends one more. What the acceptor reads.
  std::string Send(std::string frame) {
    frames_.Add(std::move(frame));
    return Carry(opener, frames_, acceptor, [](std::string&) {});
  }

  SecureStream opener;
  SecureStream acceptor;

 private:
  std::string Carry(SecureStream& from, FrameWriter& frames, SecureStream& to,
                    const Meddle& meddle) {
    static_cast<void>(from.Write(frames, in_.get()));
    std::array<char, 16 << 10> buffer;
    const ssize_t count = recv(out_.get(), buffer.data(), buffer.size(), 0);
    std::string bytes(buffer.data(),
                      static_cast<size_t>(std::max<ssize_t>(count, 0)));
    meddle(bytes);
    std::string heard;
    if (to.problem().empty()) static_cast<void>(to.Receive(bytes, &heard));
    return heard;
  }

  FileDescriptor in_;
  FileDescriptor out_;
  FrameWriter frames_;  // of the opener
};

}  // namespace cachalot

#endif  // TESTS_IO_SECURE_STREAM_PAIR_H_
