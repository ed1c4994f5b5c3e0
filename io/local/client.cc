#include "io/local/client.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <iterator>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "io/local/installation.h"
#include "io/secure/certificates.h"

namespace cachalot {
namespace {

constexpr size_t kReplyReadBytesMax = size_t{64} << 10;

absl::Status Gone() {
  return absl::UnavailableError("the agent closed the connection");
}

// Unavailable: nobody is there, so that another place may be tried.
absl::Status ConnectError(const std::string& path, int error_number) {
  switch (error_number) {
    case ENOENT:
    case ENOTDIR:
    case ECONNREFUSED:
      return absl::UnavailableError(path);
    case EACCES:
    case EPERM:
      return absl::PermissionDeniedError(absl::StrCat(
          "no permission to use ", path, ": it belongs to another user's agent",
          IsSocketOfService(path)
              ? "; join its socket-group, by default with \"usermod -aG "
                "cachalot USER\", and log in again"
              : "; ask for membership in its --socket-group"));
    default:
      return SystemError(absl::StrCat("connect ", path), error_number);
  }
}

absl::Status NoAgent(const std::vector<std::string>& paths) {
  if (paths.size() == 1 && !absl::StrContains(paths[0], '/') &&
      !absl::EndsWith(paths[0], ".sock")) {
    return absl::UnavailableError(absl::StrCat(
        "no agent is listening at ", paths[0],
        ", which is read as the path of a socket: for a host, add the port of "
        "its --clients, as in ",
        paths[0], ":7947"));
  }
  return absl::UnavailableError(absl::StrCat(
      "no agent is listening at ", absl::StrJoin(paths, " or "),
      absl::c_any_of(paths, IsSocketOfService)
          ? ": see \"systemctl status cachalot\", and start that service"
          : ": start one, for a trial with \"cachalot agent --dev\", or pass "
            "its socket with --agent"));
}

absl::Status NoRemoteAgent(const std::string& address, int error_number) {
  return absl::UnavailableError(
      SystemError(absl::StrCat("no agent with --clients answers at ", address),
                  error_number)
          .message());
}

// Between two handshakes with an agent that is crowded.
constexpr absl::Duration kRetryMin = absl::Milliseconds(100);
constexpr absl::Duration kRetryMax = absl::Seconds(1);

// How often somebody who waits to be accepted looks whether to go on.
constexpr timeval kLookInterval = {.tv_sec = 0, .tv_usec = 100'000};

// An agent that does not accept, because it is stopped or has no descriptors
// left, lets the kernel queue some who connect. The others wait here for room.
absl::StatusOr<FileDescriptor> OpenConnection(
    const std::string& path, const LocalClient::ConnectOptions& options) {
  const absl::StatusOr<SocketAddress> address = ToUnixAddress(path);
  if (!address.ok()) return address.status();
  FileDescriptor fd(
      socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd.is_open()) return SystemError("socket", errno);
  const WaitDeadline deadline = WaitDeadline::After(options.timeout);
  while (connect(fd.get(), address->get(), address->length) != 0) {
    if (errno != EAGAIN && errno != EINTR) return ConnectError(path, errno);
    if (options.is_interrupted != nullptr && options.is_interrupted()) {
      return absl::CancelledError("interrupted");
    }
    if (deadline.has_passed()) {
      return absl::DeadlineExceededError(
          absl::StrCat("the agent at ", path, " accepted no connection within ",
                       absl::FormatDuration(options.timeout)));
    }
    // There is no event for room in the queue: block, each time for a while.
    if (fcntl(fd.get(), F_SETFL, 0) != 0 ||
        setsockopt(fd.get(), SOL_SOCKET, SO_SNDTIMEO, &kLookInterval,
                   sizeof kLookInterval) != 0) {
      return SystemError("SO_SNDTIMEO", errno);
    }
  }
  if (fcntl(fd.get(), F_SETFL, O_NONBLOCK) != 0) {
    return SystemError("O_NONBLOCK", errno);
  }
  return fd;
}

absl::StatusOr<Peer> CheckAgent(const std::string& path, int socket,
                                std::optional<uid_t> trusted_user) {
  absl::StatusOr<Peer> peer = GetPeer(socket);
  if (!peer.ok()) return peer;
  const uid_t user = peer->user;
  if (user == 0 || user == geteuid() || user == trusted_user) return peer;
  return absl::PermissionDeniedError(absl::StrCat(
      "the process listening at ", path, " belongs to user ", user,
      ", who is neither root nor you: if it is your agent, pass --agent-user ",
      user));
}

// False if `deadline` passed first.
bool WaitFor(int fd, short events, const WaitDeadline& deadline) {
  for (;;) {
    pollfd poll_fd = {.fd = fd, .events = events, .revents = 0};
    const int count = poll(&poll_fd, 1, deadline.PollTimeout());
    if (count > 0) return true;
    if (deadline.has_passed()) return false;
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<LocalClient>> LocalClient::Connect(
    const std::string& path, const ConnectOptions& options) {
  return ConnectToAny({path}, options);
}

absl::StatusOr<std::unique_ptr<LocalClient>> LocalClient::Connect(
    const std::string& path) {
  return Connect(path, ConnectOptions());
}

absl::StatusOr<std::unique_ptr<LocalClient>> LocalClient::ConnectToAny(
    const std::vector<std::string>& paths, const ConnectOptions& options) {
  for (const std::string& path : paths) {
    const absl::Status safe = CheckSocketFolder(path, options.trusted_user);
    if (!safe.ok()) return safe;
    absl::StatusOr<FileDescriptor> socket = OpenConnection(path, options);
    if (absl::IsUnavailable(socket.status())) continue;
    if (absl::IsDeadlineExceeded(socket.status())) {
      return absl::UnavailableError(socket.status().message());
    }
    if (!socket.ok()) return socket.status();
    absl::StatusOr<Peer> agent =
        CheckAgent(path, socket->get(), options.trusted_user);
    if (!agent.ok()) return agent.status();
    return std::unique_ptr<LocalClient>(
        new LocalClient(*std::move(socket), path, *std::move(agent)));
  }
  return NoAgent(paths);
}

absl::StatusOr<std::unique_ptr<LocalClient>> LocalClient::ConnectRemote(
    const Address& address, std::shared_ptr<const StreamSecurity> security,
    const ConnectOptions& options) {
  const WaitDeadline deadline = WaitDeadline::After(options.timeout);
  for (absl::Duration pause = kRetryMin;;
       pause = std::min(2 * pause, kRetryMax)) {
    auto client = BeginRemote(address, security);
    if (!client.ok() || options.timeout == absl::ZeroDuration()) return client;
    const absl::Status status = (*client)->AwaitHandshake(options, deadline);
    if (status.ok()) return client;
    if (!absl::IsAborted(status)) return status;
    if (deadline.left() <= pause) {
      return absl::UnavailableError(status.message());
    }
    absl::SleepFor(pause);
  }
}

absl::StatusOr<std::unique_ptr<LocalClient>> LocalClient::BeginRemote(
    const Address& address, std::shared_ptr<const StreamSecurity> security) {
  const int family = FamilyOf(address);
  FileDescriptor fd(
      socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd.is_open()) return SystemError("socket", errno);
  SetOption(fd.get(), IPPROTO_TCP, TCP_NODELAY, 1);
  ProbeWhenSilent(fd.get());
  const SocketAddress name = ToSocketAddress(address, family);
  if (connect(fd.get(), name.get(), name.length) != 0 && errno != EINPROGRESS) {
    return NoRemoteAgent(address.ToString(), errno);
  }
  std::unique_ptr<LocalClient> client(
      new LocalClient(std::move(fd), address.ToString(), Peer()));
  client->certificate_end_ = security->certificates()->own().end;
  client->secure_ = std::make_unique<SecureStream>(std::move(security),
                                                   SecureStream::Side::kOpened);
  return client;
}

absl::Status LocalClient::AwaitHandshake(const ConnectOptions& options,
                                         const WaitDeadline& deadline) {
  while (!secure_->is_open()) {
    if (options.is_interrupted != nullptr && options.is_interrupted()) {
      return absl::CancelledError("interrupted");
    }
    if (WriteSome() == FrameWriter::Progress::kBroken) {
      return ExplainBreak(errno);
    }
    if (deadline.has_passed()) return NoRemoteAgent(path_, ETIMEDOUT);
    const bool writes = secure_->bytes_waiting() > 0;
    WaitFor(fd(), writes ? POLLOUT : POLLIN,
            WaitDeadline::After(std::min(
                deadline.left(), absl::DurationFromTimeval(kLookInterval))));
    if (writes) continue;
    const absl::Status read = ReadSome();
    if (!read.ok()) return read;
  }
  return absl::OkStatus();
}

absl::Status LocalClient::ExplainBreak(int error_number) const {
  if (!is_remote() || secure_->is_open()) return Gone();
  if (error_number != ECONNRESET && error_number != EPIPE) {
    return NoRemoteAgent(path_, error_number);
  }
  return absl::AbortedError(
      absl::StrCat(path_,
                   " closes connections before the handshake: too many clients "
                   "are connecting at once, or it is not an agent"));
}

bool LocalClient::wants_to_write() const {
  if (!is_remote()) return !writer_.empty();
  return secure_->bytes_waiting() > 0 ||
         (secure_->is_open() && !writer_.empty());
}

bool LocalClient::IsClosed() const {
  return WaitFor(fd(), POLLRDHUP, WaitDeadline::After(absl::ZeroDuration()));
}

FrameWriter::Progress LocalClient::WriteSome() {
  return is_remote() ? secure_->Write(writer_, fd()) : writer_.WriteTo(fd());
}

LocalClient::LocalClient(FileDescriptor socket, std::string path, Peer agent)
    : socket_(std::move(socket)),
      path_(std::move(path)),
      agent_(std::move(agent)),
      reader_(kLocalFrameBytesMax),
      buffer_(kReplyReadBytesMax) {}

absl::StatusOr<LocalReply> LocalClient::Call(RequestBody request,
                                             absl::Duration timeout) {
  return Call(ToLocalRequest({.what = std::move(request)}), timeout);
}

absl::StatusOr<LocalReply> LocalClient::Call(LocalRequest request,
                                             absl::Duration timeout) {
  const WaitDeadline deadline = WaitDeadline::After(timeout);
  const uint64_t id = Send(std::move(request));
  const absl::Status flushed = Flush(timeout);
  if (!flushed.ok()) return flushed;
  std::deque<LocalReply> others;
  absl::StatusOr<LocalReply> reply = Receive(deadline.left());
  while (reply.ok() && reply->id != id) {
    others.push_back(*std::move(reply));
    reply = Receive(deadline.left());
  }
  replies_.insert(replies_.begin(), std::make_move_iterator(others.begin()),
                  std::make_move_iterator(others.end()));
  if (reply.ok()) return reply;
  return absl::UnknownError(absl::StrCat("the request may have taken effect: ",
                                         reply.status().message()));
}

uint64_t LocalClient::Send(RequestBody request) {
  return Send(ToLocalRequest({.what = std::move(request)}));
}

uint64_t LocalClient::Send(const LocalRequest& request) {
  EncodeLocal(request, ++last_id_,
              [this](absl::string_view bytes) { writer_.Copy(bytes); });
  return last_id_;
}

void LocalClient::SendAsNumbered(ClientRequest&& request) {
  const LocalRequest fields = ToLocalRequest(std::move(request));
  EncodeLocal(fields, fields.id,
              [this](absl::string_view bytes) { writer_.Copy(bytes); });
}

// If this fails, so does the next write.
void LocalClient::SendFirst(ClientRequest&& request, int descriptor) {
  LocalRequest fields = ToLocalRequest(std::move(request));
  fields.has_lifeline = true;
  writer_.Copy(EncodeLocal(fields));
  const absl::string_view bytes = writer_.Front();
  iovec data = {.iov_base = const_cast<char*>(bytes.data()),
                .iov_len = bytes.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof descriptor)> control = {};
  msghdr message = {.msg_iov = &data,
                    .msg_iovlen = 1,
                    .msg_control = control.data(),
                    .msg_controllen = control.size()};
  cmsghdr* const header = CMSG_FIRSTHDR(&message);
  header->cmsg_len = CMSG_LEN(sizeof descriptor);
  header->cmsg_level = SOL_SOCKET;
  header->cmsg_type = SCM_RIGHTS;
  std::memcpy(CMSG_DATA(header), &descriptor, sizeof descriptor);
  const ssize_t count = sendmsg(fd(), &message, MSG_NOSIGNAL);
  if (count > 0) writer_.Consume(static_cast<size_t>(count));
}

std::optional<LocalReply> LocalClient::TakeReply() {
  if (replies_.empty()) return std::nullopt;
  std::optional<LocalReply> reply = std::move(replies_.front());
  replies_.pop_front();
  return reply;
}

absl::Status LocalClient::Flush(absl::Duration timeout) {
  const WaitDeadline deadline = WaitDeadline::After(timeout);
  for (;;) {
    switch (WriteSome()) {
      case FrameWriter::Progress::kDrained:
        return absl::OkStatus();
      case FrameWriter::Progress::kBroken:
        return Gone();
      case FrameWriter::Progress::kBlocked:
        break;
    }
    if (is_remote() && !secure_->is_open()) return absl::OkStatus();
    // The agent may be waiting for us to read before it reads on.
    if (!WaitFor(socket_.get(), POLLIN | POLLOUT, deadline)) {
      return absl::UnavailableError("the agent is not reading requests");
    }
    const absl::Status read = ReadSome();
    if (!read.ok()) return read;
  }
}

absl::StatusOr<LocalReply> LocalClient::Receive(absl::Duration timeout) {
  const WaitDeadline deadline = WaitDeadline::After(timeout);
  while (replies_.empty()) {
    if (is_remote() && !secure_->is_open()) WriteSome();
    const bool is_readable = WaitFor(socket_.get(), POLLIN, deadline);
    if (!is_readable) return absl::DeadlineExceededError("no reply in time");
    const absl::Status read = ReadSome();
    if (!read.ok()) return read;
  }
  return *TakeReply();
}

absl::Status LocalClient::ReadSome() {
  if (is_remote() && !secure_->problem().empty()) return Gone();
  const ssize_t count = recv(socket_.get(), buffer_.data(), buffer_.size(), 0);
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return absl::OkStatus();
  if (count <= 0) {
    return replies_.empty() ? ExplainBreak(count == 0 ? ECONNRESET : errno)
                            : absl::OkStatus();
  }
  absl::string_view bytes(buffer_.data(), static_cast<size_t>(count));
  std::string plain;
  if (is_remote()) {
    const bool was_open = secure_->is_open();
    const bool is_sound = secure_->Receive(bytes, &plain);
    if (!was_open) WriteSome();
    if (!is_sound) {
      return absl::Status(
          was_open ? absl::StatusCode::kUnavailable
                   : absl::StatusCode::kPermissionDenied,
          absl::StrCat("TLS with ", path_, ": ", secure_->problem()));
    }
    bytes = plain;
  }
  absl::Status status;
  const bool is_sound = reader_.Read(bytes, [&](const std::string& frame) {
    absl::StatusOr<LocalReply> reply = DecodeLocalReply(frame);
    status = reply.status();
    if (reply.ok()) replies_.push_back(*std::move(reply));
    return status.ok();
  });
  if (is_sound || !status.ok()) return status;
  return absl::UnavailableError("the agent uses an incompatible protocol");
}

}  // namespace cachalot
