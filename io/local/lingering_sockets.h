#ifndef IO_LOCAL_LINGERING_SOCKETS_H_
#define IO_LOCAL_LINGERING_SOCKETS_H_

#include <cstddef>
#include <cstdint>
#include <list>

#include "absl/time/time.h"
#include "engine/types/instant.h"
#include "io/os/event_loop.h"
#include "io/os/socket.h"

namespace cachalot {

// Closes connections in stages (RFC 9112, 9.6). Suppose that a server refuses a
// request whose body is still arriving. If it closed the socket at once, the
// kernel would reset the connection, and the client would never read the
// refusal. So the server ends only its output, and discards the client's bytes
// until the client closes too.
class LingeringSockets {
 public:
  static constexpr absl::Duration kTimeMax = absl::Seconds(10);

  // `loop` is not owned, and outlives this object.
  explicit LingeringSockets(EventLoop* loop) : loop_(*loop) {}
  ~LingeringSockets();
  LingeringSockets(const LingeringSockets&) = delete;
  LingeringSockets& operator=(const LingeringSockets&) = delete;

  // REQUIRES: the kernel has the whole response; the loop does not watch
  // `socket`, which is non-blocking.
  void Add(FileDescriptor socket, FastInstant now);
  // Closes the sockets that have lingered for kTimeMax.
  void OnTime(FastInstant now);
  // Frees a descriptor. False if there is none.
  bool CloseOldest();

  size_t size() const { return sockets_.size(); }

 private:
  struct Socket final : EventLoop::Handler {
    void OnReady(uint32_t events) override;

    LingeringSockets* owner = nullptr;
    std::list<Socket>::iterator place;
    FileDescriptor descriptor;
    FastInstant deadline;
  };

  void Close(Socket& socket);

  EventLoop& loop_;
  std::list<Socket> sockets_;  // by deadline
};

}  // namespace cachalot

#endif  // IO_LOCAL_LINGERING_SOCKETS_H_
