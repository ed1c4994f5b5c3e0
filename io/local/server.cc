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

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/limits.h"
#include "engine/types/request.h"
#include "io/local/connection.h"
#include "io/local/listener.h"
#include "io/local/protocol.h"
#include "io/os/descriptors.h"
#include "io/os/escape.h"
#include "io/os/frame_reader.h"
#include "io/os/frame_writer.h"
#include "io/os/unshared.h"
#include "io/service/administration.h"
#include "io/service/lock_scope.h"

namespace cachalot {
namespace {

// Connections beyond the limit, which may only read: a full agent still answers
// probes, and says that it is full.
constexpr size_t kSpareConnections = 4;
// For so long the listener is left alone when nobody can be taken or refused.
constexpr auto kAcceptPause = std::chrono::milliseconds(100);
constexpr size_t kRequestsInFlightMax = limits::kRequestsPerSessionMax;
// The last acquires that the member takes are for programs with few of them:
// one that waits for thousands of locks does not keep the others from theirs.
constexpr size_t kFewAcquires = 64;
// A program that does not read what it asked for is cut off.
constexpr size_t kUnreadBytesMax = size_t{16} << 20;
// Of one connection and turn.
constexpr size_t kReadBytesMax = size_t{64} << 10;
// So many frames' memory is kept for later ones, unless they are larger.
constexpr size_t kSpareFramesMax = 256;
constexpr size_t kSpareFrameBytesMax = 1024;
// "revoked (it hangs)".
std::string InWords(const LockLoss& loss) {
  std::string words = LossReasonName(loss.reason);
  if (!loss.text.empty()) absl::StrAppend(&words, " (", loss.text, ")");
  return words;
}

bool IsBriefRead(LocalOperation operation) {
  using enum LocalOperation;
  return operation == kStatus || operation == kListMembers ||
         operation == kListLocks || operation == kListWaiters ||
         operation == kGet;
}

// A holder may see its lease end a moment before the cluster extends it.
bool MayBeHeld(const Grant& grant) {
  const LossReason reason = grant.loss_reason();
  return reason == LossReason::kNone || reason == LossReason::kExpired;
}

}  // namespace

void LocalServer::Connection::OnReady(uint32_t events) {
  const std::shared_ptr<Connection> self = shared_from_this();
  if ((events & EPOLLOUT) != 0) Flush();
  if (!is_closed_ && (events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) Read();
}

void LocalServer::Connection::Read() {
  std::vector<char>& buffer = server_->buffer_;
  const ssize_t count = recv(socket_.get(), buffer.data(), buffer.size(), 0);
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (count <= 0) {
    Close();
    return;
  }
  const absl::string_view bytes(buffer.data(), static_cast<size_t>(count));
  if (!is_remote()) return TakeBytes(bytes);
  if (!CheckTrust()) return;
  std::string plain;
  if (!secure_->Receive(bytes, &plain)) return Close();
  TakeBytes(plain);
}

void LocalServer::Connection::TakeBytes(absl::string_view bytes) {
  spoke_at_ = ++server_->spoken_;
  std::vector<std::string>& frames = server_->frames_;
  bool is_well_formed = reader_.Read(bytes, &frames, &server_->spare_frames_);
  for (const std::string& frame : frames) {
    if (is_closed_) break;
    is_well_formed = is_well_formed && Take(frame);
    // One read may hold hundreds of requests, each with a long reply.
    if (writer_.bytes() > kUnreadBytesMax) Flush();
  }
  server_->DropFrames();
  if (is_well_formed || is_closed_) return;
  ++server_->malformed_;
  Close();
}

bool LocalServer::Connection::Take(absl::string_view frame) {
  absl::StatusOr<LocalRequest> request = DecodeLocalRequest(frame);
  if (!request.ok()) return false;
  if (in_flight_ >= kRequestsInFlightMax) {
    ++in_flight_;  // Reply() takes it off
    Reply(request->id, {.outcome = Outcome::kBusy,
                        .text = "too many requests on this connection"});
    return true;
  }
  ++in_flight_;
  Carry(*std::move(request));
  return true;
}

void LocalServer::Connection::Carry(LocalRequest&& request) {
  const uint64_t id = request.id;
  if (!request.refusal.empty()) {
    return Reply(
        id, {.outcome = Outcome::kInvalid, .text = std::move(request.refusal)});
  }
  if (auto denial = server_->FindDenial(*caller_, from_, request)) {
    return Reply(id, *std::move(denial));
  }
  if (is_spare_ && !IsBriefRead(request.operation)) {
    server_->NoteFull();
    // Other requests are about locks, and their senders connect again.
    if (request.operation != LocalOperation::kAcquire) return Close();
    return Reply(id,
                 {.outcome = Outcome::kBusy, .text = server_->DescribeFull()});
  }
  const auto claim = [&request]() -> HeldClaim {
    return {.key = std::move(request.lock.key),
            .owner = std::move(request.lock.owner),
            .token = request.token,
            .scope = LockScope::kLocalSocket};
  };
  switch (request.operation) {
    case LocalOperation::kAcquire:
      return Acquire(std::move(request));
    case LocalOperation::kRenew:
      return service()->Renew(claim(), request.lock.ttl, PassOn(id));
    case LocalOperation::kRelease:
      if (server_->LacksSecret(request)) {
        return Reply(id, {.outcome = Outcome::kNotHeld,
                          .text = "a running job holds it; end that job, or "
                                  "use `release --force --reason TEXT`"});
      }
      return service()->Release(claim(), PassOn(id),
                                {.heir = std::move(request.member)});
    case LocalOperation::kSetValue:
      return service()->SetValue(claim(), std::move(request.value),
                                 request.stays, PassOn(id));
    case LocalOperation::kGet:
      return service()->Read(GetRequest{.key = std::move(request.lock.key),
                                        .with_events = request.with_events},
                             request.is_local, PassOn(id));
    case LocalOperation::kVerify:
      return service()->Verify(std::move(request.lock.key), request.token,
                               PassOn(id));
    case LocalOperation::kWatch:
      return AwaitEvents(std::move(request));
    case LocalOperation::kWithdraw:
      return Withdraw(request);
    case LocalOperation::kListLocks:
      return service()->Read(std::move(request.list), request.is_local,
                             PassOn(id));
    case LocalOperation::kListMembers:
      return service()->Read(ListMembersRequest{}, request.is_local,
                             PassOn(id));
    case LocalOperation::kStatus:
      return TellStatus(id);
    case LocalOperation::kLeave:
      return service()->Leave(PassOn(id));
    case LocalOperation::kKeep:
      return Keep(request);
    case LocalOperation::kCheck:
      return Check(request);
    case LocalOperation::kAwaitLoss:
      return AwaitLoss(request);
    case LocalOperation::kAwaitRevocation:
      return AwaitRevocation(request);
    case LocalOperation::kRevoke:
      return service()->Ask(RevokeRequest{.key = std::move(request.lock.key),
                                          .token = request.token,
                                          .reason = std::move(request.reason)},
                            PassOn(id));
    case LocalOperation::kListWaiters:
      return service()->Ask(
          ListWaitersRequest{.key = std::move(request.lock.key),
                             .skip = request.skip,
                             .limit = request.list.limit},
          PassOn(id));
    case LocalOperation::kTransferLeader:
      return TransferLeader(*service(), std::move(request.member), PassOn(id));
    case LocalOperation::kKick:
      return KickMember(*service(), std::move(request.member), PassOn(id));
    case LocalOperation::kStop:
      return Reply(id, service()->StopWithoutLeaving(request.is_forced));
    case LocalOperation::kRecover:
      return Reply(id, service()->driver().Recover(request.is_forced));
  }
}

void LocalServer::Connection::Acquire(LocalRequest&& request) {
  if (service()->has_few_acquires_left() && acquires_.size() >= kFewAcquires) {
    Reply(request.id,
          {.outcome = Outcome::kBusy,
           .text = absl::StrCat("this program waits for ", acquires_.size(),
                                " locks, and the rest of what the agent takes "
                                "is for others")});
    return;
  }
  const RequestId number = service()->NewRequest();
  if (!BeginWait(request.id, number)) return;
  request.lock.client = caller_->description;
  const bool releases_itself = request.lock.releases_itself;
  const absl::Duration renew_for =
      request.keep_renewed ? request.lock.ttl : absl::ZeroDuration();
  service()->Acquire(
      number, std::move(request.lock),
      {.scope = LockScope::kLocalSocket,
       .on_change = [server = server_](
                        const LockChange& change) { server->OnChange(change); },
       .releases_itself = releases_itself || is_remote()},
      [self = shared_from_this(), id = request.id,
       release_on_disconnect = request.release_on_disconnect, releases_itself,
       secret = request.secret,
       renew_for](Answer&& answer, std::shared_ptr<Grant> grant) {
        self->OnAcquired(id, std::move(answer), std::move(grant),
                         release_on_disconnect, releases_itself, renew_for,
                         secret);
      });
}

void LocalServer::Connection::OnAcquired(uint64_t id, Answer&& answer,
                                         std::shared_ptr<Grant> grant,
                                         bool release_on_disconnect,
                                         bool releases_itself,
                                         absl::Duration renew_for,
                                         uint64_t secret) {
  acquires_.erase(id);
  if (grant != nullptr) {
    server_->taken_.Put(grant->token(), Taken());
    Taken& taken = *server_->taken_.Find(grant->token());
    taken.grant = grant;
    taken.secret = secret;
    taken.taker = caller_;
    taken.taken_from = from_;
    taken.releases_itself = releases_itself;
    // Not yet: a program that is stopped never reads its answer, and must not
    // keep the lock from others for ever.
    if (renew_for > absl::ZeroDuration()) {
      // Who waited has his lease from before the grant.
      const FastInstant now = service()->ReadClock().fast;
      const absl::Duration passed = renew_for - grant->LeaseRemaining(now);
      taken.renewal = {.granted = now - std::max(passed, absl::ZeroDuration()),
                       .ttl = renew_for};
    }
    if (is_closed_) {
      // Granted before the withdrawal arrived: nobody knows of it.
      GiveBack(*grant, /*is_lost=*/false);
    } else if (release_on_disconnect) {
      KeepUntilClosed(std::move(grant));
    }
  }
  Reply(id, std::move(answer));
}

void LocalServer::Connection::AwaitEvents(LocalRequest&& request) {
  const RequestId number = service()->NewRequest();
  if (!BeginWait(request.id, number)) return;
  service()->Watch(
      number,
      {std::move(request.lock.key), request.is_prefix, request.from,
       request.lock.wait},
      [self = shared_from_this(), id = request.id](Answer&& answer) {
        self->acquires_.erase(id);
        self->Reply(id, std::move(answer));
      });
}

bool LocalServer::Connection::BeginWait(uint64_t id, RequestId number) {
  if (acquires_.emplace(id, number).second) return true;
  Reply(id, {.outcome = Outcome::kInvalid,
             .text = "this request's number is in use"});
  return false;
}

void LocalServer::Connection::Withdraw(const LocalRequest& request) {
  const auto acquire = acquires_.find(request.withdrawn);
  if (acquire == acquires_.end()) {
    Reply(request.id, {.outcome = Outcome::kInvalid,
                       .text = "no such request waits on this connection"});
    return;
  }
  service()->Withdraw(acquire->second);
  Reply(request.id, {.outcome = Outcome::kOk});
}

void LocalServer::Connection::Keep(const LocalRequest& request) {
  const auto grant =
      std::find_if(grants_.begin(), grants_.end(), [&](const auto& grant) {
        return grant->key() == request.lock.key &&
               grant->token() == request.token;
      });
  if (grant == grants_.end()) {
    return ReplyNotHeld(request.id);
  }
  const LockLoss loss = (*grant)->loss();
  // Nobody would end the renewal when the program dies.
  service()->StopRenewing(**grant);
  Taken* const taken = server_->taken_.Find(request.token);
  if (taken != nullptr) taken->renewal.reset();
  grants_.erase(grant);
  if (loss.reason != LossReason::kNone) return ReplyNotHeld(request.id, loss);
  Reply(request.id, {.outcome = Outcome::kOk});
}

void LocalServer::Connection::Check(const LocalRequest& request) {
  Taken* taken = server_->FindTaken(request.lock.key, request.token);
  if (taken == nullptr) return ReplyNotHeld(request.id);
  Grant& grant = *taken->grant;
  if (std::exchange(taken->is_orphan, false)) KeepUntilClosed(taken->grant);
  const absl::Duration left = server_->Promise(*taken);
  if (left == absl::ZeroDuration()) {
    return ReplyNotHeld(request.id, grant.loss());
  }
  Reply(
      {.id = request.id, .answer = {.outcome = Outcome::kOk}, .belief = left});
}

void LocalServer::Connection::AwaitLoss(const LocalRequest& request) {
  Taken* taken = server_->FindTaken(request.lock.key, request.token);
  if (taken == nullptr) return ReplyNotHeld(request.id);
  Await(*taken, {.connection = shared_from_this(), .request = request.id});
}

void LocalServer::Connection::AwaitRevocation(const LocalRequest& request) {
  Taken* taken = server_->FindTaken(request.lock.key, request.token);
  if (taken == nullptr) return ReplyNotHeld(request.id);
  if (taken->revocation.reason != LossReason::kNone) {
    return ReplyRevoked(request.id, *taken);
  }
  Await(*taken, {.connection = shared_from_this(),
                 .request = request.id,
                 .awaits_revocation = true});
}

void LocalServer::Connection::Await(Taken& taken, Watcher watcher) {
  awaited_.insert(taken.grant->token());
  taken.watchers.push_back(std::move(watcher));
}

void LocalServer::Connection::OnLost(uint64_t id, FencingToken token,
                                     const LockLoss& loss) {
  awaited_.erase(awaited_.find(token));
  ReplyNotHeld(id, loss);
}

void LocalServer::Connection::OnRevoked(uint64_t id, Taken& taken) {
  awaited_.erase(awaited_.find(taken.grant->token()));
  ReplyRevoked(id, taken);
}

void LocalServer::Connection::ReplyNotHeld(uint64_t id, const LockLoss& loss) {
  std::string text = "not held, or not taken at this agent";
  if (loss.reason != LossReason::kNone) {
    text = absl::StrCat("the lock is lost: ", InWords(loss));
  }
  Reply({.id = id,
         .answer = {.outcome = Outcome::kNotHeld, .text = std::move(text)},
         .loss = loss.reason});
}

void LocalServer::Connection::ReplyRevoked(uint64_t id, Taken& taken) {
  const LockLoss& why = taken.revocation;
  std::string text = absl::StrCat("the lock must be released: ", InWords(why));
  if (why.reason == LossReason::kLeft) text = "the agent leaves the cluster";
  if (why.reason == LossReason::kKicked) {
    text = "the agent was kicked out of the cluster";
  }
  Reply({.id = id,
         .answer = {.outcome = Outcome::kOk, .text = std::move(text)},
         .belief = server_->Promise(taken),
         .loss = why.reason});
}

void LocalServer::Connection::TellStatus(uint64_t id) {
  LocalReply reply = {.id = id,
                      .answer = {.outcome = Outcome::kOk},
                      .status = service()->Status()};
  reply.status->local_malformed = server_->malformed_;
  Measures& measures = reply.status->measures;
  measures.denied = server_->denied_;
  measures.clients = static_cast<int64_t>(server_->connections_.size());
  measures.clients_refused = server_->refused_;
  if (server_->remote_ != nullptr) {
    measures.clients_refused += server_->remote_->refused();
  }
  if (is_spare_) reply.status->problems.push_back(server_->DescribeFull());
  Reply(std::move(reply));
}

void LocalServer::Connection::Reply(LocalReply&& reply) {
  --in_flight_;
  if (is_closed_) return;
  EncodeLocal(reply, [this](absl::string_view bytes) { writer_.Copy(bytes); });
  if (!std::exchange(is_flush_due_, true)) {
    server_->unflushed_.push_back(shared_from_this());
  }
}

LockService::AnswerCallback LocalServer::Connection::PassOn(uint64_t id) {
  return [self = shared_from_this(), id](Answer&& answer) {
    self->Reply(id, std::move(answer));
  };
}

void LocalServer::Connection::KeepUntilClosed(std::shared_ptr<Grant> grant) {
  grants_.push_back(std::move(grant));
  if (grants_.size() < sweep_at_) return;
  grants_.erase(std::remove_if(grants_.begin(), grants_.end(),
                               [](const std::shared_ptr<Grant>& grant) {
                                 return grant->loss_reason() !=
                                        LossReason::kNone;
                               }),
                grants_.end());
  sweep_at_ = std::max<size_t>(64, 2 * grants_.size());
}

void LocalServer::Connection::GiveBack(const Grant& grant, bool is_lost) {
  service()->Release({.key = grant.key(), .token = grant.token()},
                     [](const Answer&) {}, {.is_lost = is_lost});
}

void LocalServer::Connection::Flush() {
  is_flush_due_ = false;
  if (!CheckTrust()) return;
  switch (is_remote() ? secure_->Write(writer_, socket_.get())
                      : writer_.WriteTo(socket_.get())) {
    case FrameWriter::Progress::kDrained:
      return Watch(EPOLLIN);
    case FrameWriter::Progress::kBlocked:
      if (writer_.bytes() > kUnreadBytesMax) return Close();
      server_->has_unread_ |= is_remote();
      return Watch(EPOLLIN | EPOLLOUT);
    case FrameWriter::Progress::kBroken:
      return Close();
  }
}

void LocalServer::Connection::Watch(uint32_t events) {
  if (watched_ == events) return;
  watched_ = events;
  service()->driver().loop()->Modify(socket_.get(), events);
}

// What waits for a lock leaves the queue in any case: nobody would hear of the
// grant.
void LocalServer::Connection::Close() {
  is_closed_ = true;
  for (const auto& [id, request] : acquires_) service()->Withdraw(request);
  // Each lock once, however often this connection waits for its loss.
  for (auto it = awaited_.begin(); it != awaited_.end();
       it = awaited_.upper_bound(*it)) {
    const auto is_ours = [this](const Watcher& watcher) {
      return watcher.connection.get() == this;
    };
    auto& watchers = server_->taken_.Find(*it)->watchers;
    watchers.erase(std::remove_if(watchers.begin(), watchers.end(), is_ours),
                   watchers.end());
  }
  awaited_.clear();
  for (const std::shared_ptr<Grant>& grant : grants_) {
    Taken* const taken = server_->taken_.Find(grant->token());
    if (is_remote() && taken != nullptr) {
      server_->EndAfterPromise(*taken);
    } else if (MayBeHeld(*grant)) {
      GiveBack(*grant, /*is_lost=*/true);
    }
  }
  grants_.clear();
  service()->driver().loop()->Remove(socket_.get());
  socket_.Close();
  writer_.Clear();
  server_->Forget(this);
}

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
      buffer_(kReadBytesMax) {
  service_->set_on_turn_ended([this] {
    if (remote_ != nullptr) LookAtRemote();
    if (listener_.is_open()) RestoreFile();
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
  caller.description =
      service_->process_names().Describe(peer->user, peer->process);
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
  for (const std::shared_ptr<Connection>& connection :
       std::exchange(unflushed_, {})) {
    connection->Flush();
  }
}

void LocalServer::DropFrames() {
  for (std::string& frame : frames_) {
    if (spare_frames_.size() >= kSpareFramesMax) break;
    if (frame.capacity() > kSpareFrameBytesMax) continue;
    spare_frames_.push_back(std::move(frame));
  }
  frames_.clear();
}

void LocalServer::OnChange(const LockChange& change) {
  if (change.belief == Belief::kSuspect && change.reason != LossReason::kNone) {
    return OnRevoked(change);
  }
  if (change.belief != Belief::kLost) return;
  Taken* const found = taken_.Find(change.token);
  if (found == nullptr) return;
  const Taken taken = std::move(*found);
  taken_.Erase(change.token);
  LockLoss loss = {.reason = change.reason, .text = change.text};
  // Not its taker has released it, but this server.
  if (taken.is_given_back) {
    loss = taken.revocation.reason != LossReason::kNone
               ? taken.revocation
               : LockLoss{LossReason::kExpired, "its connection has ended"};
  }
  for (const Watcher& watcher : taken.watchers) {
    watcher.connection->OnLost(watcher.request, change.token, loss);
  }
}

void LocalServer::OnRevoked(const LockChange& change) {
  Taken* const found = taken_.Find(change.token);
  if (found == nullptr) return;
  Taken& taken = *found;
  taken.revocation = {.reason = change.reason, .text = change.text};
  if (taken.taker->is_remote() && !taken.releases_itself) {
    EndAfterPromise(taken);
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
