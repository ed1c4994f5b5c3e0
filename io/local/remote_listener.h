#ifndef IO_LOCAL_REMOTE_LISTENER_H_
#define IO_LOCAL_REMOTE_LISTENER_H_

#include <cstdint>
#include <functional>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/types/address.h"
#include "engine/types/instant.h"
#include "io/os/acceptor.h"
#include "io/os/event_loop.h"
#include "io/os/socket.h"
#include "io/secure/handshakes.h"
#include "io/secure/secure_stream.h"
#include "io/telemetry/log.h"

namespace cachalot {

// The port for clients on other machines. Strangers get a bounded number of
// descriptors for a bounded time, and take none from proved clients. Of the
// driver's thread.
class RemoteListener : private EventLoop::Handler {
 public:
  // The pointers are not owned, and outlive it. `log` may be null.
  struct Options {
    Address address;
    const std::shared_ptr<const StreamSecurity>* security = nullptr;
    EventLoop* loop = nullptr;
    Logger* log = nullptr;
    size_t handshakes_max = 1;
    std::function<void(ProvedStream)> on_client;
  };

  // Errors: those of BindListener().
  static absl::StatusOr<std::unique_ptr<RemoteListener>> Create(
      Options options, FastInstant now);
  ~RemoteListener() override;

  // To be called at the end of each turn.
  void OnTime(FastInstant now);
  // Counts and logs that a client was sent away.
  void NoteRefused(const Address& from, absl::string_view why);
  int64_t refused() const { return refused_; }

 private:
  RemoteListener(Options options, FileDescriptor socket, FastInstant now);

  void OnReady(uint32_t events) override;

  const Options options_;
  const FileDescriptor socket_;
  Acceptor acceptor_;
  RateLimitedLog log_;
  FastInstant now_;
  FastInstant paused_until_ = FastInstant::Never();
  Handshakes handshakes_;
  int64_t refused_ = 0;
};

}  // namespace cachalot

#endif  // IO_LOCAL_REMOTE_LISTENER_H_
