#include "io/local/remote_listener.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "io/frame_writer.h"

namespace cachalot {
namespace {

// When all clients come back at once, they must not push each other out.
constexpr absl::Duration kHandshakeMin = absl::Seconds(1);
constexpr absl::Duration kHandshakeMax = absl::Seconds(10);
constexpr absl::Duration kAcceptPause = absl::Milliseconds(10);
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
      now_(now) {}

RemoteListener::~RemoteListener() {
  while (!handshakes_.empty()) Remove(handshakes_.front());
  options_.loop->Remove(socket_.get());
}

void RemoteListener::OnTime(FastInstant now) {
  now_ = now;
  had_worked_ = std::exchange(has_worked_, false);
  if (paused_until_ <= now) {
    paused_until_ = FastInstant::Never();
    options_.loop->Modify(socket_.get(), EPOLLIN);
  }
  while (!handshakes_.empty() &&
         now - handshakes_.front().began > kHandshakeMax) {
    NoteRefused(Remove(handshakes_.front()).from,
                "its handshake did not go on");
  }
}

void RemoteListener::NoteRefused(const Address& from, absl::string_view why) {
  ++refused_;
  log_.WriteOncePerHost(now_, LogEvent::kStrangerRefused, from, [&] {
    return WithReason(
        absl::StrCat("refused the client at ", from.ToString(), ": "), why);
  });
}

void RemoteListener::OnReady(uint32_t) {
  if (had_worked_) return;
  if (handshakes_.size() >= options_.handshakes_max) {
    if (now_ - handshakes_.front().began < kHandshakeMin) return Pause();
    NoteRefused(Remove(handshakes_.front()).from, "too many handshakes");
  }
  FileDescriptor socket;
  SocketAddress from;
  if (acceptor_.Accept(&socket, &from) == Acceptor::Outcome::kStuck) Pause();
  if (!socket.is_open()) return;
  const int fd = socket.get();
  SetOption(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  SetOption(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, 1000 * kSilenceSecondsMax);
  ProbeWhenSilent(fd, kSilenceSecondsMax);
  const auto added = handshakes_.emplace(handshakes_.end());
  added->listener = this;
  added->position = added;
  added->began = now_;
  added->client = {std::move(socket), FromSocketAddress(from),
                   std::make_unique<SecureStream>(
                       *options_.security, SecureStream::Side::kAccepted)};
  if (!options_.loop->Add(fd, EPOLLIN, &*added).ok()) Remove(*added);
}

void RemoteListener::Pause() {
  options_.loop->Modify(socket_.get(), 0);
  paused_until_ = now_ + kAcceptPause;
}

void RemoteListener::Continue(Handshake& handshake) {
  if (has_worked_) return;
  RemoteClient& client = handshake.client;
  SecureStream& secure = *client.secure;
  const int fd = client.socket.get();
  std::array<char, 16 << 10> buffer;
  const ssize_t count = recv(fd, buffer.data(), buffer.size(), 0);
  bool is_sound =
      count > 0 ? secure.Receive({buffer.data(), static_cast<size_t>(count)},
                                 &client.said)
                : count < 0 && (errno == EAGAIN || errno == EINTR);
  has_worked_ = secure.bytes_waiting() > 0;
  FrameWriter nothing;
  is_sound &= secure.Write(nothing, fd) != FrameWriter::Progress::kBroken;
  if (!is_sound) {
    // Who only looks whether the port is open is not worth a line.
    if (!secure.problem().empty()) NoteRefused(client.from, secure.problem());
    Remove(handshake);
  } else if (secure.is_open()) {
    options_.on_client(Remove(handshake));
  } else {
    options_.loop->Modify(fd, secure.bytes_waiting() > 0 ? EPOLLOUT : EPOLLIN);
  }
}

RemoteClient RemoteListener::Remove(Handshake& handshake) {
  RemoteClient client = std::move(handshake.client);
  options_.loop->Remove(client.socket.get());
  handshakes_.erase(handshake.position);
  return client;
}

}  // namespace cachalot
