#include "io/local/remote_listener.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

namespace cachalot {
namespace {

constexpr int kAcceptsPerTurnMax = 64;
constexpr absl::Duration kRemoteAcceptPause = absl::Milliseconds(10);
// A client whose machine has not answered for so long is gone.
constexpr int kSilenceSecondsMax = 6;

}  // namespace

absl::StatusOr<std::unique_ptr<RemoteListener>> RemoteListener::Create(
    Options options, FastInstant now) {
  absl::StatusOr<FileDescriptor> socket = BindListener(options.address);
  if (!socket.ok()) return socket.status();
  std::unique_ptr<RemoteListener> listener(
      new RemoteListener(std::move(options), *std::move(socket), now));
  const absl::Status added = listener->options_.loop->Add(
      listener->socket_.get(), EPOLLIN, listener.get());
  if (!added.ok()) return added;
  return listener;
}

RemoteListener::RemoteListener(Options options, FileDescriptor socket,
                               FastInstant now)
    : options_(std::move(options)),
      socket_(std::move(socket)),
      acceptor_(socket_.get()),
      log_(options_.log),
      now_(now),
      handshakes_(
          {.security = options_.security,
           .loop = options_.loop,
           .places = options_.handshakes_max,
           .on_proved = options_.on_client,
           .on_refused = [this](const Address& from, Handshakes::Refusal,
                                absl::string_view why) {
             NoteRefused(from, why);
           }}) {}

RemoteListener::~RemoteListener() { options_.loop->Remove(socket_.get()); }

void RemoteListener::OnTime(FastInstant now) {
  now_ = now;
  if (paused_until_ <= now) {
    paused_until_ = FastInstant::Never();
    options_.loop->Modify(socket_.get(), EPOLLIN);
  }
  handshakes_.OnTime(now);
}

void RemoteListener::NoteRefused(const Address& from, absl::string_view why) {
  ++refused_;
  log_.WriteOncePerHost(now_, LogEvent::kStrangerRefused, from, [&] {
    return WithReason(
        absl::StrCat("refused the client at ", from.ToString(), ": "), why);
  });
}

void RemoteListener::OnReady(uint32_t) {
  for (int i = 0; i < kAcceptsPerTurnMax; ++i) {
    FileDescriptor socket;
    SocketAddress from;
    if (acceptor_.Accept(&socket, &from) == Acceptor::Outcome::kStuck) {
      options_.loop->Modify(socket_.get(), 0);
      paused_until_ = now_ + kRemoteAcceptPause;
    }
    if (!socket.is_open()) return;
    const int fd = socket.get();
    SetOption(fd, IPPROTO_TCP, TCP_NODELAY, 1);
    SetOption(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, 1000 * kSilenceSecondsMax);
    ProbeWhenSilent(fd, kSilenceSecondsMax);
    handshakes_.Add(now_, std::move(socket), FromSocketAddress(from));
  }
}

}  // namespace cachalot
