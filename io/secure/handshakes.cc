#include "io/secure/handshakes.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <tuple>

#include "absl/strings/match.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "io/os/frame_writer.h"

namespace cachalot {
namespace {

// For so long a slow peer keeps its place against newcomers of its own kind.
constexpr absl::Duration kHandshakeMin = absl::Seconds(1);
constexpr absl::Duration kHandshakeMax = absl::Seconds(10);
// An honest handshake has two, or a few more if its packets come one by one.
constexpr int kUsualStepsMax = 4;
constexpr int kReadsPerTurnMax = 64;

// A busy member must not spend its time on those who have given up meanwhile:
// it would never catch up.
bool IsAbandonedHello(absl::string_view first_bytes, int socket) {
  pollfd closed = {.fd = socket, .events = POLLRDHUP};
  return absl::StartsWith(first_bytes, "\x16") && poll(&closed, 1, 0) == 1;
}

}  // namespace

Handshakes::~Handshakes() {
  while (!all_.empty()) Remove(all_.front());
}

void Handshakes::Add(FastInstant now, FileDescriptor socket,
                     const Address& from) {
  const int fd = socket.get();
  const auto added = all_.emplace(all_.end());
  added->owner = this;
  added->host = &hosts_[Address{.ip = from.ip}];
  ++added->host->places;
  added->position = added;
  added->began = added->awaited_since = now;
  added->stream = {std::move(socket), from};
  // One shot: those who wait for their step must not fill each batch of events.
  const bool is_watched =
      options_.loop->Add(fd, EPOLLIN | EPOLLONESHOT, &*added).ok();
  if (is_watched && all_.size() <= options_.places) return;
  options_.on_refused(Remove(is_watched ? ChooseVictim(now) : *added).from,
                      Refusal::kTooMany, "too many handshakes");
}

// Of the most crowded host: one that keeps us waiting, or else the newest. So
// clients that all come back at once do not push each other out.
Handshakes::Handshake& Handshakes::ChooseVictim(FastInstant now) {
  const FastInstant late = now - kHandshakeMin;
  const auto rank = [late](const Handshake& each) {
    return std::tuple(each.host->places,
                      !each.is_ready && each.awaited_since <= late);
  };
  Handshake* victim = &all_.back();
  for (auto each = all_.rbegin(); each != all_.rend(); ++each) {
    if (rank(*each) > rank(*victim)) victim = &*each;
  }
  return *victim;
}

void Handshakes::Queue(Handshake& handshake) {
  CHECK(!handshake.is_ready);
  handshake.is_ready = true;
  std::deque<Handshake*>& ready = handshake.host->ready;
  if (ready.empty()) turns_.push_back(handshake.host);
  const bool is_nearly_done =
      handshake.steps > 0 && handshake.steps < kUsualStepsMax;
  ready.insert(is_nearly_done ? ready.begin() : ready.end(), &handshake);
}

void Handshakes::Unqueue(Handshake& handshake) {
  if (!std::exchange(handshake.is_ready, false)) return;
  std::erase(handshake.host->ready, &handshake);
  if (handshake.host->ready.empty()) std::erase(turns_, handshake.host);
}

FastInstant Handshakes::NextDeadline() const {
  return all_.empty() ? FastInstant::Never()
                      : all_.front().began + kHandshakeMax;
}

void Handshakes::OnTime(FastInstant now) {
  while (NextDeadline() <= now) {
    options_.on_refused(Remove(all_.front()).from, Refusal::kTooSlow,
                        "the handshake timed out");
  }
  for (int i = 0; i < kReadsPerTurnMax && !turns_.empty(); ++i) {
    Handshake& next = *turns_.front()->ready.front();
    turns_.pop_front();
    turns_.push_back(next.host);
    Unqueue(next);
    if (Step(now, next)) break;
  }
  if (!turns_.empty()) options_.loop->Wake();
}

bool Handshakes::Step(FastInstant now, Handshake& handshake) {
  ProvedStream& stream = handshake.stream;
  const int fd = stream.socket.get();
  std::array<char, 16 << 10> buffer;
  const ssize_t count = recv(fd, buffer.data(), buffer.size(), 0);
  const bool is_over =
      count == 0 || (count < 0 && errno != EAGAIN && errno != EINTR);
  const absl::string_view arrived(buffer.data(),
                                  count > 0 ? static_cast<size_t>(count) : 0);
  if (is_over || (handshake.steps == 0 && IsAbandonedHello(arrived, fd))) {
    Remove(handshake);
    return false;
  }
  if (handshake.steps++ == 0) {
    handshake.awaited_since = now;
    stream.secure = std::make_unique<SecureStream>(
        *options_.security, SecureStream::Side::kAccepted);
  }
  SecureStream& secure = *stream.secure;
  const bool is_sound = secure.Receive(arrived, &stream.said) &&
                        secure.StillTrusts(*options_.security);
  // Also the reason of a refusal.
  FrameWriter nothing;
  const FrameWriter::Progress progress = secure.Write(nothing, fd);
  if (!is_sound) {
    options_.on_refused(stream.from, Refusal::kUnproven, secure.problem());
    Remove(handshake);
  } else if (progress == FrameWriter::Progress::kBroken) {
    Remove(handshake);
  } else if (secure.is_open()) {
    options_.on_proved(Remove(handshake));
  } else {
    options_.loop->Modify(
        fd, EPOLLONESHOT | (secure.bytes_waiting() > 0 ? EPOLLOUT : EPOLLIN));
  }
  return true;
}

ProvedStream Handshakes::Remove(Handshake& handshake) {
  Unqueue(handshake);
  ProvedStream stream = std::move(handshake.stream);
  options_.loop->Remove(stream.socket.get());
  if (--handshake.host->places == 0) {
    hosts_.erase(Address{.ip = stream.from.ip});
  }
  all_.erase(handshake.position);
  return stream;
}

}  // namespace cachalot
