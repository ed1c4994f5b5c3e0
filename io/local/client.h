#ifndef IO_LOCAL_CLIENT_H_
#define IO_LOCAL_CLIENT_H_

#include <sys/types.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/agent/client_request.h"
#include "engine/types/address.h"
#include "io/local/path.h"
#include "io/local/protocol.h"
#include "io/os/frame_reader.h"
#include "io/os/frame_writer.h"
#include "io/os/socket.h"
#include "io/os/wait_deadline.h"
#include "io/secure/secure_stream.h"

namespace cachalot {

// A program's connection to the agent on its machine. For one thread at a time.
//
// Whoever listens there must be this user, root, or the user that the program
// trusts by name (SO_PEERCRED), and its folder must be safe from others.
class LocalClient {
 public:
  struct ConnectOptions {
    // Of an agent that is too busy to accept: connecting is tried again.
    absl::Duration timeout = absl::Seconds(10);
    // Looked at several times a second; null: nothing interrupts.
    std::function<bool()> is_interrupted;
    std::optional<uid_t> trusted_user;
  };

  // Errors: Unavailable (no agent listens at `path`, or it does not accept),
  // PermissionDenied (another user's), InvalidArgument (the path), Cancelled
  // (interrupted), Internal.
  static absl::StatusOr<std::unique_ptr<LocalClient>> Connect(
      const std::string& path, const ConnectOptions& options);
  static absl::StatusOr<std::unique_ptr<LocalClient>> Connect(
      const std::string& path);
  // To the first of `paths` at which an agent listens.
  // Errors: as above; Unavailable names them all.
  static absl::StatusOr<std::unique_ptr<LocalClient>> ConnectToAny(
      const std::vector<std::string>& paths, const ConnectOptions& options);
  // To the port for clients of an agent on any machine. `security` has
  // certificates and StreamUse::kClients. With a timeout of zero it returns at
  // once, and the handshake goes on in Flush() and Receive(). Believe in a lock
  // only for as long as kCheck says. If the agent has no place for the
  // handshake, it tries again within the timeout.
  // Errors: Unavailable, PermissionDenied (a certificate), Cancelled, Internal.
  static absl::StatusOr<std::unique_ptr<LocalClient>> ConnectRemote(
      const Address& address, std::shared_ptr<const StreamSecurity> security,
      const ConnectOptions& options);

  // Sends `request`, under a number of its own, and waits for its reply.
  //
  // That the agent said no is in the reply's outcome (ToStatus() makes a status
  // of it). Errors: Unavailable (the request was not sent), Unknown (no reply
  // in time, or the agent went away: it may have happened).
  absl::StatusOr<LocalReply> Call(RequestBody request, absl::Duration timeout);
  // The same with every field of the format, whether or not they fit together.
  absl::StatusOr<LocalReply> Call(LocalRequest request, absl::Duration timeout);

  // The same in pieces, for many requests at a time. Send() gathers; returns
  // the number that the reply will have.
  uint64_t Send(RequestBody request);
  uint64_t Send(const LocalRequest& request);
  // The same under the request's own id, which must be above 2^62.
  void SendAsNumbered(ClientRequest&& request);
  // The same for the first request on a Unix socket, with a lifeline.
  void SendFirst(ClientRequest&& request, int descriptor);
  // Writes what was gathered. The agent acts on nothing of what was gathered
  // last unless all of it was written.
  // Errors: Unavailable (the agent went away, or takes no more).
  absl::Status Flush(absl::Duration timeout = absl::InfiniteDuration());
  // The next reply, whichever comes first.
  // Errors: DeadlineExceeded (none came), Unavailable (the agent went away).
  absl::StatusOr<LocalReply> Receive(absl::Duration timeout);

  // For an event loop; none of these waits. ReadSome() reads what has come, for
  // TakeReply(). Errors: Unavailable (the agent went away).
  absl::Status ReadSome();
  FrameWriter::Progress WriteSome();
  bool wants_to_write() const;
  // Why the connection has ended, given the error of a write or read. Aborted:
  // the agent has closed it before the handshake, perhaps for want of room.
  absl::Status ExplainBreak(int error_number) const;
  std::optional<LocalReply> TakeReply();

  // For poll(): readable when replies have come. Replies may also have been
  // read already; Receive(absl::ZeroDuration()) tells.
  int fd() const { return socket_.get(); }
  // Where the agent listens, and who it is.
  const std::string& path() const { return path_; }
  const Peer& agent() const { return agent_; }  // empty if is_remote()
  bool is_remote() const { return secure_ != nullptr; }
  // Whether the agent has closed the connection.
  bool IsClosed() const;
  // When the certificate of a remote connection expires.
  absl::Time certificate_end() const { return certificate_end_; }

 private:
  LocalClient(FileDescriptor socket, std::string path, Peer agent);

  static absl::StatusOr<std::unique_ptr<LocalClient>> BeginRemote(
      const Address& address, std::shared_ptr<const StreamSecurity> security);
  // Aborted: the agent has closed the connection, and has given no reason.
  absl::Status AwaitHandshake(const ConnectOptions& options,
                              const WaitDeadline& deadline);

  const FileDescriptor socket_;
  const std::string path_;
  const Peer agent_;
  std::unique_ptr<SecureStream> secure_;  // null: a Unix socket
  absl::Time certificate_end_ = absl::InfiniteFuture();
  uint64_t last_id_ = 0;
  FrameReader reader_;
  FrameWriter writer_;
  std::deque<LocalReply> replies_;  // not yet received
  std::vector<char> buffer_;
};

}  // namespace cachalot

#endif  // IO_LOCAL_CLIENT_H_
