#ifndef IO_SECURE_HANDSHAKES_H_
#define IO_SECURE_HANDSHAKES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "engine/types/address.h"
#include "engine/types/instant.h"
#include "io/os/event_loop.h"
#include "io/os/socket.h"
#include "io/secure/secure_stream.h"

namespace cachalot {

// An accepted connection whose other end has shown its key or certificate.
struct ProvedStream {
  FileDescriptor socket;
  Address from;
  std::unique_ptr<SecureStream> secure;  // may have bytes waiting
  std::string said;  // together with the end of the handshake
};

// Takes the connections of one port through their TLS handshakes.
//
// Anybody can begin one, and a step of it may take milliseconds, while
// heartbeats wait. So each turn has one step, and hosts (IP addresses) take
// turns. When no place is left, the host with the most connections loses one. A
// flood from one host thus delays another host by one step for each of its own.
//
// Of the loop's thread.
class Handshakes {
 public:
  enum class Refusal { kUnproven, kTooMany, kTooSlow };
  // The pointers are not owned, and outlive it.
  struct Options {
    const std::shared_ptr<const StreamSecurity>* security = nullptr;
    EventLoop* loop = nullptr;
    size_t places = 1;  // handshakes at a time, each with a descriptor
    std::function<void(ProvedStream)> on_proved;
    // Not for those who close their connections themselves.
    std::function<void(const Address& from, Refusal, absl::string_view why)>
        on_refused;
  };

  explicit Handshakes(Options options) : options_(std::move(options)) {}
  ~Handshakes();
  Handshakes(const Handshakes&) = delete;
  Handshakes& operator=(const Handshakes&) = delete;

  // `socket` is non-blocking.
  void Add(FastInstant now, FileDescriptor socket, const Address& from);
  // To be called once in each turn. Wakes the loop if more is to be done.
  void OnTime(FastInstant now);
  // When the oldest handshake has had its time.
  FastInstant NextDeadline() const;

 private:
  struct Handshake;
  struct Host {
    size_t places = 0;
    std::deque<Handshake*> ready;  // wait for their next step
  };
  struct Handshake : EventLoop::Handler {
    void OnReady(uint32_t) override { owner->Queue(*this); }

    Handshakes* owner = nullptr;
    Host* host = nullptr;
    std::list<Handshake>::iterator position;
    FastInstant began;
    FastInstant awaited_since;  // `began`, or the time of its first step
    int steps = 0;
    bool is_ready = false;
    ProvedStream stream;
  };

  Handshake& ChooseVictim(FastInstant now);
  void Queue(Handshake& handshake);
  void Unqueue(Handshake& handshake);
  // False if that took no work of TLS.
  bool Step(FastInstant now, Handshake& handshake);
  ProvedStream Remove(Handshake& handshake);

  const Options options_;
  std::list<Handshake> all_;       // the oldest first
  std::map<Address, Host> hosts_;  // without ports; those that have places
  std::deque<Host*> turns_;        // those that have one ready, the next first
};

}  // namespace cachalot

#endif  // IO_SECURE_HANDSHAKES_H_
