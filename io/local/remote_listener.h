#ifndef IO_LOCAL_REMOTE_LISTENER_H_
#define IO_LOCAL_REMOTE_LISTENER_H_

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/address.h"
#include "engine/instant.h"
#include "io/acceptor.h"
#include "io/event_loop.h"
#include "io/log.h"
#include "io/secure/secure_stream.h"
#include "io/socket.h"

namespace cachalot {

// A connection from another machine whose certificate is proved.
struct RemoteClient {
  FileDescriptor socket;
  Address from;
  std::unique_ptr<SecureStream> secure;
  std::string said;  // together with the end of the handshake
};

// Takes TCP connections through their TLS handshakes. Strangers get a bounded
// number of descriptors for a bounded time, and take none from proved clients.
// Of the driver's thread.
class RemoteListener : private EventLoop::Handler {
 public:
  // The pointers are not owned, and outlive it. `log` may be null.
  struct Options {
    Address address;
    const std::shared_ptr<const StreamSecurity>* security = nullptr;
    EventLoop* loop = nullptr;
    Logger* log = nullptr;
    // Beyond it the oldest one is closed, if it has had a moment.
    size_t handshakes_max = 1;
    std::function<void(RemoteClient)> on_client;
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
  struct Handshake : EventLoop::Handler {
    void OnReady(uint32_t) override { listener->Continue(*this); }

    RemoteListener* listener = nullptr;
    std::list<Handshake>::iterator position;
    FastInstant began;
    RemoteClient client;
  };

  RemoteListener(Options options, FileDescriptor socket, FastInstant now);

  void OnReady(uint32_t events) override;
  void Pause();
  void Continue(Handshake& handshake);
  RemoteClient Remove(Handshake& handshake);

  const Options options_;
  const FileDescriptor socket_;
  Acceptor acceptor_;
  RateLimitedLog log_;
  FastInstant now_;
  FastInstant paused_until_ = FastInstant::Never();
  std::list<Handshake> handshakes_;  // the oldest first
  int64_t refused_ = 0;
  // A step of a handshake may take milliseconds, and heartbeats wait meanwhile.
  // So each turn has one, and nobody is accepted while others wait for theirs.
  bool has_worked_ = false;  // in this turn
  bool had_worked_ = false;  // in the last one
};

}  // namespace cachalot

#endif  // IO_LOCAL_REMOTE_LISTENER_H_
