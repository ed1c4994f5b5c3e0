#ifndef IO_LOCAL_DEATH_WATCH_H_
#define IO_LOCAL_DEATH_WATCH_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <memory>

#include "io/os/event_loop.h"
#include "io/os/socket.h"

namespace cachalot {

// The proof that a program on this machine has ended. A closed connection is no
// proof, because a proxy may have closed it.
class DeathWatch : private EventLoop::Handler {
 public:
  // `lifeline` is the read end of a pipe whose write end only the program has.
  // A proxy does not pass descriptors on. Null if it is no pipe.
  static std::unique_ptr<DeathWatch> OfLifeline(FileDescriptor lifeline,
                                                EventLoop* loop,
                                                std::function<void()> on_death);
  // For a client that knows no lifelines: watches the process that has opened
  // the connection. Null if the kernel does not show it.
  static std::unique_ptr<DeathWatch> OfPeer(int socket, pid_t process,
                                            EventLoop* loop,
                                            std::function<void()> on_death);
  ~DeathWatch() override;

  // `on_death` is not called for a process that had ended before.
  bool has_died() const { return !watched_.is_open(); }

 private:
  DeathWatch(FileDescriptor watched, EventLoop* loop,
             std::function<void()> on_death);
  static std::unique_ptr<DeathWatch> Start(FileDescriptor watched,
                                           uint32_t events, EventLoop* loop,
                                           std::function<void()> on_death);
  void OnReady(uint32_t events) override;

  FileDescriptor watched_;
  EventLoop* const loop_;
  std::function<void()> on_death_;  // may destroy this object
};

}  // namespace cachalot

#endif  // IO_LOCAL_DEATH_WATCH_H_
