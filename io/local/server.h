#ifndef IO_LOCAL_SERVER_H_
#define IO_LOCAL_SERVER_H_

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/base/chunked_map.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "io/local/access_rules.h"
#include "io/local/client_codec.h"
#include "io/local/path.h"
#include "io/local/protocol.h"
#include "io/local/remote_listener.h"
#include "io/os/acceptor.h"
#include "io/os/event_loop.h"
#include "io/os/socket.h"
#include "io/secure/handshakes.h"
#include "io/secure/secure_stream.h"
#include "io/service/grant.h"
#include "io/service/lock_service.h"
#include "io/telemetry/log.h"

namespace cachalot {

// Where a LocalServer listens, and for whom besides its own user and root.
struct LocalServerOptions {
  std::string path;  // empty: no socket on this machine
  // Members of this group may connect too; the socket's mode is 0660 then, and
  // 0600 without it.
  std::optional<gid_t> group;
  // Null: AccessRules::Default(), and users of this machine trust each other.
  std::shared_ptr<const AccessRules> rules;
  // Where clients from other machines connect, with `security`; none: nowhere.
  Address remote;
  std::shared_ptr<const StreamSecurity> security;
  Logger* log = nullptr;          // not owned, may be null, outlives the server
  ClientCodecFactory make_codec;  // null: only the local protocol is spoken
};

// Serves the programs on this machine: a Unix socket on which they send
// LocalRequests and get LocalReplies. Programs on other machines do the same
// over TLS; server_remote.cc has what is different for them.
//
// Lives on the driver's thread. Bounded: connections, requests in flight and
// replies that wait for each. Bytes that are no request end their connection.
class LocalServer : private EventLoop::Handler {
 public:
  // Listens at `options.path`. A file that a dead agent left there is replaced.
  // `service` is not owned, outlives the server, and is not running yet.
  // Errors: AlreadyExists (another agent listens there), InvalidArgument (the
  // path is too long), NotFound (its folder does not exist), PermissionDenied
  // (the folder is not this user's to write, or is not safe from others; the
  // group is not one of this user's), Internal.
  static absl::StatusOr<std::unique_ptr<LocalServer>> Create(
      LocalServerOptions options, LockService* service);
  // The service has stopped. Removes the socket's file.
  ~LocalServer() override;

  // In place of those of the options, also for connections that are open.
  void UseRules(std::shared_ptr<const AccessRules> rules) {
    options_.rules = std::move(rules);
  }
  void UseSecurity(std::shared_ptr<const StreamSecurity> security) {
    options_.security = std::move(security);
  }

 private:
  class Connection;

  // A kAwaitLoss or kAwaitRevocation.
  struct Watcher {
    std::shared_ptr<Connection> connection;
    uint64_t request = 0;
    bool awaits_revocation = false;
  };
  // To be renewed, once the program is known to have read that it has the lock.
  struct Renewal {
    FastInstant granted;
    absl::Duration ttl;
  };
  // A lock that was taken here, until it is lost.
  struct Taken {
    std::shared_ptr<Grant> grant;
    std::optional<Renewal> renewal;
    std::vector<Watcher> watchers;
    // Why its program must release it; kNone: it need not.
    LockLoss revocation;
    std::shared_ptr<const Caller> taker;
    Address taken_from;            // none: this machine
    bool releases_itself = false;  // LocalRequest::releases_itself
    uint64_t secret = 0;           // LocalRequest::secret
    // Of a taker on another machine: it may believe in the lock until then,
    // whatever happens here. Once `is_ending`, that does not move.
    SlowInstant promised_until;
    bool is_ending = false;
    // Its connection was closed for its certificate. It ends with the promise,
    // unless its taker checks it first with a valid certificate.
    bool is_orphan = false;
    bool is_given_back = false;
    // Portable::holder if the grant is portable, else zero.
    uint64_t holder = 0;
    absl::Duration ttl;  // with which it was taken
    // The number of the connection with which it ends; zero: none.
    uint64_t bound_to = 0;
    // Its taker asked for a portable lock, and may not await a revocation.
    bool polls = false;
  };

  LocalServer(LocalServerOptions options, FileDescriptor listener,
              LockService* service);

  void OnReady(uint32_t events) override;  // of the listener
  void Watch(uint32_t events);
  // Listens again if the socket's file was removed.
  void RestoreFile();
  bool IsWelcome(const Peer& peer) const;
  // Closes the one of that kind that has been idle for longest; false if none
  // is.
  bool PushOutIdle(bool is_remote);
  bool IsFull() const;  // of local connections
  std::string DescribeFull() const;
  // A program was refused because the agent is full.
  void NoteFull();
  bool Add(const std::shared_ptr<Connection>& connection);
  void Flush();
  void Forget(Connection* connection);
  void OnChange(const LockChange& change);
  void OnRevoked(const LockChange& change);
  // The lock that was taken here under `key` and `token`; null if it was not,
  // or is lost. Whoever names the token has read the grant.
  Taken* FindTaken(const std::string& key, FencingToken token);
  void BeginRenewal(Taken& taken);
  void RefuseSlowSenders();

  // The refusal, if `caller` may not ask for this.
  std::optional<Answer> FindDenial(const Caller& caller, const Address& from,
                                   const LocalRequest& request);
  // Whether the lock that `token` names is the caller's own.
  bool IsTakenBy(const Caller& caller, FencingToken token);

  absl::Status ListenToOtherMachines();
  void Welcome(ProvedStream client);
  // For how long its taker is told to believe in the lock.
  absl::Duration Promise(Taken& taken);
  // Gives the lock back when all that was promised has run out.
  void EndAfterPromise(Taken& taken);
  void LookAtRemote();
  void BoundUnread();

  LocalServerOptions options_;
  const FileDescriptor listener_;
  ino_t file_;  // the socket's file, which another agent may replace
  std::chrono::steady_clock::time_point look_for_file_at_;
  LockService* const service_;
  Acceptor acceptor_;
  const size_t connections_max_;
  uint32_t watched_ = EPOLLIN;  // of the listener
  // If it is not watched: when it is again, at the end of a turn.
  std::chrono::steady_clock::time_point accept_at_;
  uint64_t spoken_ = 0;
  absl::flat_hash_set<std::shared_ptr<Connection>> connections_;
  ChunkedMap<FencingToken, Taken> taken_;
  // Have something to write at the end of the turn.
  std::vector<std::shared_ptr<Connection>> unflushed_;
  std::vector<char> buffer_;  // for one read
  uint64_t malformed_ = 0;
  // By Translator::deadline(), which may have moved since.
  std::deque<std::pair<FastInstant, std::weak_ptr<Connection>>> receiving_;
  // Makes the Portable::attempt of an acquire that has no idempotency key.
  const uint64_t salt_;

  const AccessRules default_rules_ = AccessRules::Default();
  RateLimitedLog denials_{options_.log};
  int64_t denied_ = 0;
  int64_t refused_ = 0;                     // by NoteFull()
  std::unique_ptr<RemoteListener> remote_;  // may be null
  size_t remote_count_ = 0;                 // of connections_
  size_t remote_max_ = 0;
  absl::btree_set<std::pair<SlowInstant, FencingToken>> ending_;
  // Whose certificates are checked next; filled anew when it is empty.
  std::vector<std::weak_ptr<Connection>> unchecked_;
  FastInstant check_at_;
  bool has_unread_ = false;  // replies were left over since BoundUnread()
};

}  // namespace cachalot

#endif  // IO_LOCAL_SERVER_H_
