#ifndef IO_LOCAL_SERVER_H_
#define IO_LOCAL_SERVER_H_

#include <sys/epoll.h>
#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "engine/agent/client_request.h"
#include "io/local/access_rules.h"
#include "io/local/client_codec.h"
#include "io/local/death_watch.h"
#include "io/local/expiring_clients.h"
#include "io/local/lingering_sockets.h"
#include "io/local/path.h"
#include "io/local/protocol.h"
#include "io/local/remote_listener.h"
#include "io/os/acceptor.h"
#include "io/os/event_loop.h"
#include "io/os/socket.h"
#include "io/secure/handshakes.h"
#include "io/secure/secure_stream.h"
#include "io/service/custodian_driver.h"
#include "io/service/lock_service.h"
#include "io/telemetry/log.h"

namespace cachalot {

// Where a LocalServer listens, and for whom besides its own user and root.
struct LocalServerOptions {
  std::string path;  // empty: no socket on this machine
  // Members of this group may connect too; the socket's mode is 0660 then, and
  // 0600 without it.
  std::optional<gid_t> group;
  // Null: AccessRules::Default(), and those of job_guard.h.
  std::shared_ptr<const AccessRules> rules;
  // Where clients from other machines connect, with `security`; none: nowhere.
  Address remote;
  std::shared_ptr<const StreamSecurity> security;
  Logger* log = nullptr;          // not owned, may be null, outlives the server
  ClientCodecFactory make_codec;  // null: only the local protocol is spoken
};

// Serves the programs on this machine: a Unix socket on which they send
// ClientRequests and get LocalReplies. Programs on other machines do the same
// over TLS (server_remote.cc). It establishes who is connected; the Custodian
// decides what each may ask for, and everything about their locks.
//
// Lives on the driver's thread. Bounded: connections, requests in flight and
// replies that wait for each. Bytes that are no request end their connection.
class LocalServer : private EventLoop::Handler,
                    private CustodianDriver::Clients {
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
    AnnounceRules();
  }
  void UseSecurity(std::shared_ptr<const StreamSecurity> security) {
    options_.security = std::move(security);
  }

 private:
  class Connection;

  LocalServer(LocalServerOptions options, FileDescriptor listener,
              LockService* service);

  const Custodian& custodian() const { return driver_.custodian(); }

  void OnReady(uint32_t events) override;  // of the listener
  void Watch(uint32_t events);
  // Listens again if the socket's file was removed.
  void RestoreFile();
  bool IsWelcome(const Peer& peer) const;
  // Closes the connection of that kind with the least at stake; false if all
  // are vital.
  bool PushOut(bool is_remote);
  size_t CountLocalDescriptors() const {
    return connections_.size() - remote_count_ + death_watches_.size() +
           local_lingering_.size();
  }
  LingeringSockets& lingering(bool is_remote) {
    return is_remote ? remote_lingering_ : local_lingering_;
  }
  bool Add(const std::shared_ptr<Connection>& connection);
  // The connection has ended. `by_peer`: this agent has not ended it.
  void Remove(Connection& connection, bool by_peer);
  void TakeLifeline(ConnectionId id, FileDescriptor lifeline);
  void OnDeath(ConnectionId id);
  void Flush();
  void RefuseSlowSenders(FastInstant now);
  void ServeDeferred();

  void Send(ConnectionId connection, AgentReply&& reply) override;
  void Greet(SendGreeting&& send) override;
  void Administer(PassToDriver&& passed) override;
  void NoteDenial(const LogDenial& denial) override;
  void Forget(ConnectionId connection) override;
  void OnTurnEnded(const Now& now) override;
  bool has_work() const override {
    return !unflushed_.empty() || !deferring_.empty();
  }

  void AnnounceRules();
  const AccessRules& rules() const {
    return options_.rules == nullptr ? default_rules_ : *options_.rules;
  }
  const Greeting& greeting();
  AgentStatus Status();

  static size_t RemoteClientsMax();
  absl::Status ListenToOtherMachines();
  void Welcome(ProvedStream client);
  void LookAtRemote(FastInstant now);
  void BoundUnread();

  LocalServerOptions options_;
  const FileDescriptor listener_;
  ino_t file_;  // the socket's file, which another agent may replace
  std::chrono::steady_clock::time_point look_for_file_at_;
  LockService* const service_;
  Acceptor acceptor_;
  const size_t connections_max_;
  const size_t remote_max_ = RemoteClientsMax();
  CustodianDriver& driver_;
  uint32_t watched_ = EPOLLIN;  // of the listener
  // If it is not watched: when it is again, at the end of a turn.
  std::chrono::steady_clock::time_point accept_at_;
  uint64_t last_connection_ = 0;
  absl::flat_hash_map<ConnectionId, std::shared_ptr<Connection>> connections_;
  // Also of connections that have ended, while locks are bound to them.
  absl::flat_hash_map<ConnectionId, std::unique_ptr<DeathWatch>> death_watches_;
  // Of connections that have ended. They count against the same limits.
  LingeringSockets local_lingering_{service_->driver().loop()};
  LingeringSockets remote_lingering_{service_->driver().loop()};
  // Have something to write at the end of the turn.
  std::vector<std::shared_ptr<Connection>> unflushed_;
  // Have requests that take long, of which each turn serves a few.
  std::deque<std::shared_ptr<Connection>> deferring_;
  std::vector<char> buffer_;  // for one read
  uint64_t malformed_ = 0;
  // By Translator::deadline(), which may have moved since.
  std::deque<std::pair<FastInstant, std::weak_ptr<Connection>>> receiving_;
  Greeting greeting_;
  FastInstant greeting_until_;

  const AccessRules default_rules_ = AccessRules::Default();
  RateLimitedLog denials_{options_.log};
  int64_t denied_ = 0;
  int64_t refused_ = 0;  // connections for which there was no room
  uint64_t refusals_logged_ = 0;

  std::unique_ptr<RemoteListener> remote_;  // may be null
  ExpiringClients expiring_;
  size_t remote_count_ = 0;  // of connections_
  // Whose certificates are checked next; filled anew when it is empty.
  std::vector<std::weak_ptr<Connection>> unchecked_;
  FastInstant check_at_;
  bool has_unread_ = false;  // replies were left over since BoundUnread()
};

}  // namespace cachalot

#endif  // IO_LOCAL_SERVER_H_
