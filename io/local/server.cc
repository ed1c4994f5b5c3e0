#include "io/local/server.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "engine/types/request.h"
#include "io/local/connection.h"
#include "io/local/listener.h"
#include "io/local/protocol.h"
#include "io/os/descriptors.h"
#include "io/os/escape.h"
#include "io/os/unshared.h"
#include "io/os/wait_deadline.h"
#include "io/secure/openssl_check.h"

namespace cachalot {
namespace {

// Descriptors beyond the limit, on which no lock can be acquired: a full agent
// still renews and releases, answers probes, and says that it is full.
constexpr size_t kSpareConnections = 8;
// A status takes about as long as a hundred acquires.
constexpr int kDeferredPerTurnMax = 8;
constexpr absl::Duration kGreetingLifetime = absl::Milliseconds(200);
// For so long the status reports a request that has exceeded a share.
constexpr absl::Duration kRefusalLifetime = absl::Minutes(1);
// For so long the listener is left alone when nobody can be taken or refused.
constexpr auto kAcceptPause = std::chrono::milliseconds(100);
// For so long a server that ends waits for HTTP clients to read their
// responses. It is short because the restart of an agent takes that much
// longer.
constexpr absl::Duration kLastResponsesTimeMax = absl::Seconds(2);
// Of one connection and turn.
constexpr size_t kReadBytesMax = size_t{64} << 10;

}  // namespace

absl::StatusOr<std::unique_ptr<LocalServer>> LocalServer::Create(
    LocalServerOptions options, LockService* service) {
  if (absl::Status usable = CheckOpenSsl(); !usable.ok()) return usable;
  absl::StatusOr<FileDescriptor> listener =
      options.path.empty() ? FileDescriptor()
                           : ListenAt(options.path, options.group);
  if (!listener.ok()) return listener.status();
  std::unique_ptr<LocalServer> server(
      new LocalServer(std::move(options), *std::move(listener), service));
  absl::Status status = server->ListenToOtherMachines();
  if (status.ok() && server->listener_.is_open()) {
    status = service->driver().loop()->Add(server->listener_.get(), EPOLLIN,
                                           server.get());
  }
  if (!status.ok()) return status;
  return server;
}

LocalServer::LocalServer(LocalServerOptions options, FileDescriptor listener,
                         LockService* service)
    : options_(std::move(options)),
      listener_(std::move(listener)),
      file_(FileAt(options_.path)),
      service_(service),
      acceptor_(listener_.get()),
      connections_max_(ShareDescriptors(DescriptorsMax()).local),
      driver_(service->custodian_driver()),
      buffer_(kReadBytesMax) {
  const size_t remote_spare = std::min(remote_max_ / 8 + 1, remote_max_ - 1);
  driver_.Serve(this, {Caller::HolderId, AccessRules::ExplainDenial},
                connections_max_,
                options_.remote.IsNone() ? 0 : remote_max_ - remote_spare);
  AnnounceRules();
}

LocalServer::~LocalServer() {
  Flush();
  remote_.reset();
  if (listener_.is_open()) {
    service_->driver().loop()->Remove(listener_.get());
    if (FileAt(options_.path) == file_) unlink(options_.path.c_str());
  }
  std::vector<Connection*> open;
  open.reserve(connections_.size());
  for (const auto& [id, connection] : connections_) {
    service_->driver().loop()->Remove(connection->fd());
    open.push_back(connection.get());
  }
  const WaitDeadline deadline = WaitDeadline::After(kLastResponsesTimeMax);
  while (true) {
    std::erase_if(open, [](auto* each) { return !each->WriteLastBytes(); });
    if (open.empty() || deadline.has_passed()) return;
    std::vector<pollfd> sockets;
    sockets.reserve(open.size());
    for (const Connection* each : open)
      sockets.push_back({.fd = each->fd(), .events = POLLOUT});
    poll(sockets.data(), sockets.size(), deadline.PollTimeout());
  }
}

void LocalServer::OnReady(uint32_t) {
  FileDescriptor socket;
  const Acceptor::Outcome outcome = acceptor_.Accept(&socket, nullptr);
  if (outcome == Acceptor::Outcome::kStuck) {
    Watch(0);
    accept_at_ = std::chrono::steady_clock::now() + kAcceptPause;
  }
  if (!socket.is_open()) return;
  const size_t descriptors_max = connections_max_ + kSpareConnections;
  while (CountLocalDescriptors() >= descriptors_max) {
    if (PushOut(/*is_remote=*/false)) continue;
    ++refused_;
    return denials_.Write(
        driver_.ReadClock().fast, LogEvent::kDescriptorsShort, Address(), [&] {
          return WithReason(
              "",
              absl::StrCat("the agent is full: all of its ", connections_max_,
                           " local connections are in use; raise its limit of "
                           "open files "
                           "(LimitNOFILE, ulimit -n) and restart it"));
        });
  }
  const absl::StatusOr<Peer> peer = GetPeer(socket.get());
  if (!peer.ok() || !IsWelcome(*peer)) return;
  Caller caller = Caller::Of(*peer);
  caller.description = SharedBytes(
      service_->process_names().Describe(peer->user, peer->process));
  Add(std::make_shared<Connection>(this, std::move(socket), std::move(caller),
                                   peer->process));
}

bool LocalServer::Add(const std::shared_ptr<Connection>& connection) {
  if (!service_->driver()
           .loop()
           ->Add(connection->fd(), EPOLLIN, connection.get())
           .ok()) {
    return false;
  }
  connections_[connection->id()] = connection;
  driver_.ReadClock();
  driver_.Step(ClientConnected{connection->id(), connection->Identify(),
                               connection->caller().description,
                               connection->caller().names});
  if (connection->is_remote()) ++remote_count_;
  return true;
}

// The file's mode says the same; this holds whatever becomes of the file.
bool LocalServer::IsWelcome(const Peer& peer) const {
  if (peer.user == geteuid() || peer.user == 0) return true;
  if (!options_.group.has_value()) return false;
  return peer.group == *options_.group ||
         std::find(peer.groups.begin(), peer.groups.end(), *options_.group) !=
             peer.groups.end();
}

void LocalServer::Watch(uint32_t events) {
  if (watched_ == events) return;
  watched_ = events;
  service_->driver().loop()->Modify(listener_.get(), events);
}

void LocalServer::RestoreFile() {
  const auto now = std::chrono::steady_clock::now();
  if (now < look_for_file_at_) return;
  look_for_file_at_ = now + std::chrono::seconds(2);
  if (FileAt(options_.path) != 0) return;
  const absl::StatusOr<FileDescriptor> socket =
      ListenAt(options_.path, options_.group);
  if (!socket.ok()) return;  // its folder may come back later
  // The acceptor keeps the number of the descriptor.
  service_->driver().loop()->Remove(listener_.get());
  dup3(socket->get(), listener_.get(), O_CLOEXEC);
  CloseInChildren(listener_.get());
  service_->driver().loop()->Add(listener_.get(), watched_, this).IgnoreError();
  file_ = FileAt(options_.path);
  LogTo(options_.log, LogEvent::kFilesRestored, [&] {
    return LogText{absl::StrCat("the socket ", Escape(options_.path),
                                " was removed, and this member has created it "
                                "again; find out what removes it"),
                   {{"path", options_.path}}};
  });
}

bool LocalServer::PushOut(bool is_remote) {
  if (lingering(is_remote).CloseOldest()) return true;
  const ConnectionId chosen = custodian().ChooseToClose(
      is_remote,
      [this](ConnectionId id) { return connections_.at(id)->is_busy(); });
  if (chosen == ConnectionId()) return false;
  connections_.at(chosen)->Close();
  return true;
}

void LocalServer::Flush() {
  const bool is_left_alone = watched_ == 0;
  if (is_left_alone && accept_at_ <= std::chrono::steady_clock::now()) {
    Watch(EPOLLIN);
  }
  // A flush may add to the list: those wait for the next turn.
  const size_t count = unflushed_.size();
  for (size_t i = 0; i < count; ++i)
    std::exchange(unflushed_[i], nullptr)->Flush();
  unflushed_.erase(unflushed_.begin(),
                   unflushed_.begin() + static_cast<ptrdiff_t>(count));
}

void LocalServer::RefuseSlowSenders(FastInstant now) {
  while (!receiving_.empty() && receiving_.front().first <= now) {
    const auto connection = receiving_.front().second.lock();
    receiving_.pop_front();
    if (connection != nullptr) connection->RefuseIfSlow(now);
  }
}

void LocalServer::ServeDeferred() {
  for (int i = 0; i < kDeferredPerTurnMax && !deferring_.empty(); ++i) {
    std::shared_ptr<Connection> connection = std::move(deferring_.front());
    deferring_.pop_front();
    if (connection->ServeDeferred())
      deferring_.push_back(std::move(connection));
  }
}

void LocalServer::OnTurnEnded(const Now& now) {
  if (remote_ != nullptr) LookAtRemote(now.fast);
  if (listener_.is_open()) RestoreFile();
  if (!receiving_.empty()) RefuseSlowSenders(now.fast);
  if (local_lingering_.size() + remote_lingering_.size() > 0) {
    local_lingering_.OnTime(now.fast);
    remote_lingering_.OnTime(now.fast);
  }
  ServeDeferred();
  const Shares::Refusals& refusals = custodian().refusals();
  if (std::exchange(refusals_logged_, refusals.count) != refusals.count) {
    const LogEvent event = refusals.resource == Resource::kLocalConnections
                               ? LogEvent::kDescriptorsShort
                               : LogEvent::kShareExceeded;
    denials_.Write(now.fast, event, Address(), [&] {
      return WithReason("refused a request of ", refusals.last);
    });
  }
  Flush();
}

void LocalServer::Send(ConnectionId connection, AgentReply&& reply) {
  const auto found = connections_.find(connection);
  if (found != connections_.end()) found->second->Reply(std::move(reply));
}

void LocalServer::Greet(SendGreeting&& send) {
  AgentReply reply = {.id = send.id, .answer = {.outcome = Outcome::kOk}};
  (reply.greeting.Make() = greeting()).caller = std::move(send.caller);
  reply.greeting->scopes = std::move(send.scopes);
  Send(send.connection, std::move(reply));
}

void LocalServer::Administer(PassToDriver&& passed) {
  connections_.at(passed.connection)->Defer(std::move(passed.request));
}

void LocalServer::NoteDenial(const LogDenial& denial) {
  ++denied_;
  denials_.WriteOncePerHost(driver_.now().fast, LogEvent::kAccessDenied,
                            connections_.at(denial.connection)->from(),
                            [&] { return WithReason("", denial.text); });
}

void LocalServer::Forget(ConnectionId connection) {
  death_watches_.erase(connection);
}

void LocalServer::TakeLifeline(ConnectionId id, FileDescriptor lifeline) {
  std::unique_ptr<DeathWatch> watch =
      DeathWatch::OfLifeline(std::move(lifeline), service_->driver().loop(),
                             [this, id] { OnDeath(id); });
  if (watch == nullptr) return;
  death_watches_[id] = std::move(watch);
  driver_.Step(LifelineReceived{id});
}

void LocalServer::OnDeath(ConnectionId id) {
  // What the program has sent before its end comes first.
  const auto open = connections_.find(id);
  if (open != connections_.end()) return open->second->EndInput();
  driver_.ReadClock();
  driver_.Step(ClientDied{id});
}

void LocalServer::Remove(Connection& connection, bool by_peer) {
  const ConnectionId id = connection.id();
  if (connection.is_remote()) --remote_count_;
  if (by_peer && connection.is_peer_the_holder() &&
      custodian().FindStake(id) != ConnectionStake::kNothing &&
      !death_watches_.contains(id)) {
    std::unique_ptr<DeathWatch> watch = DeathWatch::OfPeer(
        connection.fd(), connection.process(), service_->driver().loop(),
        [this, id] { OnDeath(id); });
    if (watch != nullptr) death_watches_[id] = std::move(watch);
  }
  connections_.erase(id);
  driver_.ReadClock();
  driver_.Step(ClientDisconnected{id});
  const auto watch = death_watches_.find(id);
  if (watch != death_watches_.end() && watch->second->has_died()) {
    driver_.Step(ClientDied{id});
  }
  Watch(EPOLLIN);
}

void LocalServer::AnnounceRules() {
  driver_.Step(AccessChanged{.rules = rules().List(),
                             .trusts_local_users = options_.rules == nullptr});
}

// Many clients ask for it every second.
const Greeting& LocalServer::greeting() {
  const bool is_ready = service_->is_ready();
  if (driver_.now().fast >= greeting_until_ ||
      is_ready != greeting_.is_ready()) {
    greeting_ = GreetingOf(service_->Status());
    greeting_.version = kAgentProtocolVersion;
    greeting_until_ = driver_.now().fast + kGreetingLifetime;
  }
  return greeting_;
}

AgentStatus LocalServer::Status() {
  AgentStatus status = service_->Status();
  status.local_malformed = malformed_;
  for (LimitUse& use : custodian().ListLimits()) {
    status.limits.push_back(std::move(use));
  }
  const Shares::Refusals& refusals = custodian().refusals();
  if (refusals.count > 0 &&
      driver_.now().fast - refusals.last_at < kRefusalLifetime) {
    status.problems.push_back(
        absl::StrCat("refused a request of ", Escape(refusals.last)));
  }
  for (const std::string& problem : rules().DescribeUnknownNames()) {
    status.problems.push_back(absl::StrCat("the access file, ", problem));
  }
  if (std::string text = expiring_.Describe(absl::Now()); !text.empty()) {
    status.problems.push_back(std::move(text));
  }
  Measures& measures = status.measures;
  measures.denied = denied_;
  measures.clients = static_cast<int64_t>(connections_.size());
  measures.clients_refused = refused_ + static_cast<int64_t>(refusals.count) +
                             (remote_ == nullptr ? 0 : remote_->refused());
  return status;
}

}  // namespace cachalot
