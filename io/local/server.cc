#include "io/local/server.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "engine/types/request.h"
#include "io/local/connection.h"
#include "io/local/listener.h"
#include "io/local/protocol.h"
#include "io/os/descriptors.h"
#include "io/os/escape.h"
#include "io/os/unshared.h"

namespace cachalot {
namespace {

// Connections beyond the limit, which may only read: a full agent still answers
// probes, and says that it is full.
constexpr size_t kSpareConnections = 4;
// For so long the listener is left alone when nobody can be taken or refused.
constexpr auto kAcceptPause = std::chrono::milliseconds(100);
// Of one connection and turn.
constexpr size_t kReadBytesMax = size_t{64} << 10;

uint64_t DrawSalt() {
  uint64_t salt = 0;
  CHECK(getentropy(&salt, sizeof salt) == 0) << errno;
  return salt;
}

}  // namespace

absl::StatusOr<std::unique_ptr<LocalServer>> LocalServer::Create(
    LocalServerOptions options, LockService* service) {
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
      buffer_(kReadBytesMax),
      salt_(DrawSalt()) {
  service_->set_on_turn_ended([this] {
    if (remote_ != nullptr) LookAtRemote();
    if (listener_.is_open()) RestoreFile();
    if (!receiving_.empty()) RefuseSlowSenders();
    Flush();
  });
}

LocalServer::~LocalServer() {
  service_->set_on_turn_ended(nullptr);
  Flush();
  for (const std::shared_ptr<Connection>& connection : connections_) {
    service_->driver().loop()->Remove(connection->fd());
  }
  if (!listener_.is_open()) return;
  service_->driver().loop()->Remove(listener_.get());
  if (FileAt(options_.path) == file_) unlink(options_.path.c_str());
}

void LocalServer::OnReady(uint32_t) {
  FileDescriptor socket;
  const Acceptor::Outcome outcome = acceptor_.Accept(&socket, nullptr);
  if (outcome == Acceptor::Outcome::kStuck) {
    Watch(0);
    accept_at_ = std::chrono::steady_clock::now() + kAcceptPause;
  }
  if (!socket.is_open()) return;
  if (IsFull()) PushOutIdle(/*is_remote=*/false);
  if (connections_.size() - remote_count_ >=
      connections_max_ + kSpareConnections) {
    return NoteFull();
  }
  const absl::StatusOr<Peer> peer = GetPeer(socket.get());
  if (!peer.ok() || !IsWelcome(*peer)) return;
  Caller caller = Caller::Of(*peer);
  caller.description = SharedBytes(
      service_->process_names().Describe(peer->user, peer->process));
  const auto connection =
      std::make_shared<Connection>(this, std::move(socket), std::move(caller));
  if (IsFull()) connection->MarkSpare();
  Add(connection);
}

bool LocalServer::IsFull() const {
  return connections_.size() - remote_count_ >= connections_max_;
}

std::string LocalServer::DescribeFull() const {
  return absl::StrCat("the agent is full: all of its ", connections_max_,
                      " local connections are in use; raise its limit of open "
                      "files (LimitNOFILE, ulimit -n) and restart it");
}

void LocalServer::NoteFull() {
  ++refused_;
  denials_.Write(service_->ReadClock().fast, LogEvent::kDescriptorsShort,
                 Address(), [&] { return WithReason("", DescribeFull()); });
}

bool LocalServer::Add(const std::shared_ptr<Connection>& connection) {
  if (!service_->driver()
           .loop()
           ->Add(connection->fd(), EPOLLIN, connection.get())
           .ok()) {
    return false;
  }
  connections_.insert(connection);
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

// Programs that connect and say nothing cannot shut others out.
bool LocalServer::PushOutIdle(bool is_remote) {
  std::shared_ptr<Connection> longest;
  for (const std::shared_ptr<Connection>& connection : connections_) {
    if (!connection->IsIdle() || connection->is_remote() != is_remote) continue;
    if (longest == nullptr || connection->spoke_at() < longest->spoke_at()) {
      longest = connection;
    }
  }
  if (longest == nullptr) return false;
  longest->Close();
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

void LocalServer::RefuseSlowSenders() {
  const FastInstant now = service_->ReadClock().fast;
  while (!receiving_.empty() && receiving_.front().first <= now) {
    const auto connection = receiving_.front().second.lock();
    receiving_.pop_front();
    if (connection != nullptr) connection->RefuseIfSlow(now);
  }
}

void LocalServer::OnChange(const LockChange& change) {
  if (change.belief == Belief::kSuspect && change.reason != LossReason::kNone) {
    return OnRevoked(change);
  }
  if (change.belief != Belief::kLost) return;
  const std::optional<Taken> found = taken_.Take(change.token);
  if (!found.has_value()) return;
  const Taken& taken = *found;
  LockLoss loss = {.reason = change.reason, .text = change.text};
  // Not its taker has released it, but this server.
  if (taken.is_given_back) {
    loss = taken.revocation.reason != LossReason::kNone
               ? taken.revocation
               : LockLoss{LossReason::kExpired, "its connection has ended"};
  }
  // Its holder may yet move it here, or to another agent.
  const bool may_live = taken.holder != 0 &&
                        loss.reason != LossReason::kReleased &&
                        taken.revocation.reason == LossReason::kNone;
  for (const Watcher& watcher : taken.watchers) {
    watcher.connection->OnLost(watcher.request, change.token, loss, may_live);
  }
}

void LocalServer::OnRevoked(const LockChange& change) {
  Taken* const found = taken_.Find(change.token);
  if (found == nullptr) return;
  Taken& taken = *found;
  taken.revocation = {.reason = change.reason, .text = change.text};
  if (taken.taker->is_remote() && !taken.releases_itself) {
    EndAfterPromise(taken);
  } else if (!taken.releases_itself &&
             !std::exchange(taken.is_given_back, true)) {
    service_->Release({.key = change.key, .token = change.token},
                      [](const Answer&) {},
                      {.is_lost = true, .holder = taken.holder});
  }
  const auto first_told = std::stable_partition(
      taken.watchers.begin(), taken.watchers.end(),
      [](const Watcher& watcher) { return !watcher.awaits_revocation; });
  const std::vector<Watcher> told(first_told, taken.watchers.end());
  taken.watchers.erase(first_told, taken.watchers.end());
  for (const Watcher& watcher : told) {
    watcher.connection->OnRevoked(watcher.request, taken);
  }
}

LocalServer::Taken* LocalServer::FindTaken(const std::string& key,
                                           FencingToken token) {
  Taken* const found = taken_.Find(token);
  if (found == nullptr || found->grant->key() != key) return nullptr;
  BeginRenewal(*found);
  return found;
}

void LocalServer::BeginRenewal(Taken& taken) {
  const std::optional<Renewal> renewal =
      std::exchange(taken.renewal, std::nullopt);
  if (!renewal.has_value()) return;
  // What is to be given back is not renewed.
  if (taken.revocation.reason != LossReason::kNone || taken.is_ending) return;
  service_->KeepRenewed(*taken.grant, renewal->granted, renewal->ttl);
}

void LocalServer::Forget(Connection* connection) {
  if (connection->is_remote()) --remote_count_;
  connections_.erase(connection->shared_from_this());
  Watch(EPOLLIN);
}

}  // namespace cachalot
