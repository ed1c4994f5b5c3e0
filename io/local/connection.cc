#include "io/local/connection.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/base/checksum.h"
#include "engine/base/in_place.h"
#include "engine/base/overloaded.h"
#include "engine/types/limits.h"
#include "engine/types/request.h"
#include "io/local/job_guard.h"
#include "io/service/administration.h"

namespace cachalot {
namespace {

constexpr size_t kRequestsInFlightMax = limits::kRequestsPerSessionMax;
// Past this, the result of a read is dropped, and the client told to retry.
constexpr size_t kUnreadResultBytesMax = size_t{8} << 20;
// A program that does not read what it asked for is cut off.
constexpr size_t kUnreadBytesMax = size_t{16} << 20;

void RefuseResultOfRead(AgentReply& reply) {
  const Answer& answer = reply.answer;
  if (answer.locks.empty() && answer.waiters.empty() &&
      answer.news.events.empty())
    return;
  reply.answer = {.outcome = Outcome::kBusy,
                  .text =
                      "this client has not read its earlier replies yet; retry "
                      "with fewer lists at a time"};
}

// A local program may end its output, and still read the response.
bool HasHungUp(int socket, bool is_remote) {
  pollfd state = {.fd = socket, .events = POLLRDHUP};
  return poll(&state, 1, 0) == 1 &&
         (is_remote || (state.revents & POLLHUP) != 0);
}

}  // namespace

ClientIdentity LocalServer::Connection::Identify() const {
  const uint64_t principal = Checksum(caller_.name());
  if (is_remote()) {
    const absl::string_view ip(reinterpret_cast<const char*>(from_.ip.data()),
                               from_.ip.size());
    return {.principal = principal,
            .machine = Checksum(ip) | 1,
            .caller = principal};
  }
  // A process of another pid namespace has no id here.
  const auto process = static_cast<uint64_t>(process_);
  return {.principal = principal,
          .process = process,
          .caller = process != 0 ? process : id_.value() << 32};
}

void LocalServer::Connection::OnReady(uint32_t events) {
  const std::shared_ptr<Connection> self = shared_from_this();
  if ((events & EPOLLOUT) != 0) Flush();
  if (!is_closed_ && deferred_.empty() &&
      (events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) {
    Read(/*has_hung_up=*/(events & EPOLLHUP) != 0);
  }
}

// A lifeline comes with the first bytes. The kernel closes any other
// descriptor.
ssize_t LocalServer::Connection::ReceiveFirst(std::vector<char>& buffer) {
  iovec data = {.iov_base = buffer.data(), .iov_len = buffer.size()};
  alignas(cmsghdr) std::array<char, CMSG_LEN(sizeof(int))> control = {};
  msghdr message = {.msg_iov = &data,
                    .msg_iovlen = 1,
                    .msg_control = control.data(),
                    .msg_controllen = control.size()};
  const ssize_t count = recvmsg(socket_.get(), &message, MSG_CMSG_CLOEXEC);
  if (count <= 0) return count;
  has_read_ = true;
  // This agent may have had no descriptor left for it.
  knows_lifelines_ = (message.msg_flags & MSG_CTRUNC) != 0;
  const cmsghdr* const header = CMSG_FIRSTHDR(&message);
  if (header != nullptr && header->cmsg_type == SCM_RIGHTS &&
      header->cmsg_len == CMSG_LEN(sizeof(int))) {
    int lifeline = -1;
    std::memcpy(&lifeline, CMSG_DATA(header), sizeof lifeline);
    knows_lifelines_ = true;
    server_->TakeLifeline(id_, FileDescriptor(lifeline));
  }
  return count;
}

void LocalServer::Connection::Read(bool has_hung_up) {
  // Such a socket is watched only for a hang-up or an error.
  if (has_input_ended_) return Close(/*by_peer=*/true);
  std::vector<char>& buffer = server_->buffer_;
  const ssize_t count =
      has_read_ || is_remote()
          ? recv(socket_.get(), buffer.data(), buffer.size(), 0)
          : ReceiveFirst(buffer);
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (count == 0 && !has_hung_up) return OnInputEnded();
  if (count <= 0) return Close(/*by_peer=*/count == 0 || errno == ECONNRESET);
  server_->driver_.ReadClock();
  const absl::string_view bytes(buffer.data(), static_cast<size_t>(count));
  if (!is_remote()) return TakeBytes(bytes);
  if (!CheckTrust()) return;
  std::string plain;
  if (!secure_->Receive(bytes, &plain)) return Close();
  TakePlainBytes(plain);
}

void LocalServer::Connection::TakePlainBytes(absl::string_view bytes) {
  TakeBytes(bytes);
  if (!is_closed_ && secure_->has_peer_ended()) OnInputEnded();
}

// A program such as `nc` ends its output, and then reads the response.
void LocalServer::Connection::OnInputEnded() {
  if (!OwesResponse()) return Close(/*by_peer=*/true);
  has_input_ended_ = true;
  // Over TCP, a client that has given up looks the same, and its acquire must
  // be withdrawn. Its kernel answers these bytes with a reset.
  if (is_remote()) secure_->UpdateKey();
  Watch(watched_);
  FlushAtEndOfTurn();
}

// The end of the input withdraws a request that waits, and ends a stream.
bool LocalServer::Connection::OwesResponse() const {
  if (translator_ == nullptr || translator_->is_concurrent()) return false;
  return translator_->will_answer_soon() || !writer_.empty() ||
         (is_remote() && secure_->bytes_waiting() > 0);
}

void LocalServer::Connection::TakeBytes(absl::string_view bytes) {
  std::string first;
  if (!knows_protocol_ && server_->options_.make_codec != nullptr) {
    first_bytes_.append(bytes.data(), bytes.size());
    if (first_bytes_.size() < Translator::kBytesToTell) return;
    knows_protocol_ = true;
    first.swap(first_bytes_);
    bytes = first;
    if (Translator::IsMeantBy(bytes)) {
      // It could not read the response, so its request must have no effect.
      if (is_remote() && !secure_->speaks_http()) {
        server_->remote_->NoteRefused(
            from_,
            "an HTTPS client must send a server name, offer ALPN, or "
            "offer more than one cipher suite");
        return Close();
      }
      translator_ = std::make_unique<Translator>(server_->options_.make_codec(),
                                                 &writer_);
    }
  }
  if (translator_ != nullptr) return Translate(bytes);
  const bool is_well_formed = reader_.Read(
      bytes, [this](const std::string& frame) { return Take(frame); });
  if (is_well_formed || is_closed_) return;
  ++server_->malformed_;
  Close();
}

void LocalServer::Connection::Translate(absl::string_view bytes) {
  const FastInstant before = translator_->deadline();
  translator_->Receive(server_->driver_.now().fast, bytes);
  TimeRequest(before);
  CarryTranslated();
  if (!writer_.empty() || translator_->closes()) FlushAtEndOfTurn();
}

void LocalServer::Connection::TimeRequest(FastInstant earlier_deadline) {
  const FastInstant deadline = translator_->deadline();
  if (deadline == earlier_deadline || deadline == FastInstant::Never()) return;
  server_->receiving_.emplace_back(deadline, weak_from_this());
}

// Of a pipeline one in each turn, so that a long one delays nobody.
void LocalServer::Connection::CarryTranslated() {
  if (is_closed_) return;
  if (std::optional<LocalRequest> request = translator_->TakeRequest()) {
    Admit(*std::move(request));
  }
  for (LocalRequest& request : translator_->TakeConcurrent()) {
    Admit(std::move(request));
  }
}

void LocalServer::Connection::RefuseIfSlow(FastInstant now) {
  if (is_closed_ || translator_->deadline() > now) return;
  translator_->OnTime(now);
  FlushAtEndOfTurn();
}

bool LocalServer::Connection::Take(absl::string_view frame) {
  absl::StatusOr<LocalRequest> request = DecodeLocalRequest(frame);
  if (!request.ok()) return false;
  Admit(*std::move(request));
  return true;
}

void LocalServer::Connection::Admit(LocalRequest&& request) {
  if (++in_flight_ > kRequestsInFlightMax) {
    return Refuse(request.id, Outcome::kBusy,
                  "too many requests on this connection");
  }
  if (request.has_lifeline && !std::exchange(knows_lifelines_, true)) {
    server_->driver_.Step(ProxyDetected{id_});
  }
  // Not kRefused, which a script takes for "another has the lock".
  if (!request.refusal.empty())
    return Refuse(request.id, Outcome::kInvalid, std::move(request.refusal));
  AgentEvent event(std::in_place_type<RequestReceived>, InPlace([&] {
                     return RequestReceived{
                         id_, ToClientRequest(std::move(request))};
                   }));
  auto& received = std::get<RequestReceived>(event);
  if (std::optional<Answer> refusal = GuardJobs(received.request)) {
    const bool is_denied = refusal->outcome == Outcome::kInvalid;
    if (is_denied) server_->NoteDenial({id_, refusal->text});
    return Reply(AgentReply{.id = received.request.id,
                            .answer = *std::move(refusal),
                            .is_denied = is_denied});
  }
  received.is_concurrent =
      translator_ == nullptr || translator_->is_concurrent();
  // It takes a system call, and matters only for this request.
  received.has_hung_up = received.request.is<PassLock>() &&
                         ((is_remote() && secure_->has_peer_ended()) ||
                          HasHungUp(socket_.get(), is_remote()));
  server_->driver_.Step(std::move(event));
}

std::optional<Answer> LocalServer::Connection::GuardJobs(
    const ClientRequest& request) {
  const auto* const acquire = request.as<AcquireLock>();
  if (acquire == nullptr || server_->options_.rules != nullptr ||
      !AsksForJob(acquire->lock) ||
      server_->rules().Check(caller(), {Right::kAdminister, {"", true}}).ok()) {
    return std::nullopt;
  }
  return RefuseForeignJob(
      caller().description.view(), acquire->lock, [this](std::string key) {
        return service()->is_ready() ? service()->driver().ReadLocally(
                                           GetRequest{.key = std::move(key)})
                                     : Answer{.outcome = Outcome::kUnavailable};
      });
}

void LocalServer::Connection::Refuse(uint64_t id, Outcome outcome,
                                     std::string text) {
  Reply(AgentReply{.id = id,
                   .answer = {.outcome = outcome, .text = std::move(text)}});
}

void LocalServer::Connection::Defer(ClientRequest&& request) {
  if (deferred_.empty()) server_->deferring_.push_back(shared_from_this());
  deferred_.push_back(std::move(request));
  ++own_calls_;
}

bool LocalServer::Connection::ServeDeferred() {
  if (is_closed_) return false;
  ClientRequest request = std::move(deferred_.front());
  deferred_.pop_front();
  Administer(std::move(request));
  return !deferred_.empty();
}

void LocalServer::Connection::Administer(ClientRequest&& request) {
  EngineDriver& driver = service()->driver();
  LockService::AnswerCallback done = PassOn(request.id);
  if (const auto* const read = request.as<ClusterRequest>())
    return done(driver.ReadLocally(read->body));
  const auto send = [&](LocalReply&& reply) {
    reply.id = request.id;
    --own_calls_;
    Reply(std::move(reply));
  };
  std::visit(
      Overloaded{
          [&](StatusRequest) {
            send({{.answer = {.outcome = Outcome::kOk}}, server_->Status()});
          },
          [&](BackupRequest what) { send(backup_.Reply(driver, what)); },
          [&](LeaveRequest what) {
            LeaveCluster(*service(), what.is_forced, std::move(done));
          },
          [&](StopRequest what) {
            service()->StopWithoutLeaving(what.is_forced, std::move(done));
          },
          [&](const TransferByName& what) {
            TransferLeader(*service(), what.member, std::move(done));
          },
          [&](const KickByName& what) {
            KickMember(*service(), what.member, std::move(done));
          },
          [&](InitRequest) { done(driver.Init()); },
          [&](RecoverRequest what) { done(driver.Recover(what.is_confirmed)); },
          [&](const DissolveRequest& what) {
            done(driver.Dissolve(what.into, what.is_confirmed));
          }},
      *request.as<DriverRequest>());
}

LockService::AnswerCallback LocalServer::Connection::PassOn(uint64_t id) {
  return [self = shared_from_this(), id](Answer&& answer) {
    --self->own_calls_;
    self->Reply(AgentReply{.id = id, .answer = std::move(answer)});
  };
}

void LocalServer::Connection::Reply(LocalReply&& reply) {
  --in_flight_;
  if (is_closed_) return;
  if (writer_.bytes() > kUnreadResultBytesMax) RefuseResultOfRead(reply);
  if (translator_ == nullptr) {
    EncodeLocal(reply,
                [this](absl::string_view bytes) { writer_.Copy(bytes); });
  } else {
    translator_->Reply(server_->driver_.now().fast, reply);
    TimeRequest(FastInstant::Never());
  }
  FlushAtEndOfTurn();
}

void LocalServer::Connection::Reply(AgentReply&& reply) {
  if (is_closed_ || translator_ != nullptr ||
      writer_.bytes() > kUnreadResultBytesMax) {
    // With braces, g++ would clear the kilobytes of the absent status.
    LocalReply whole;
    static_cast<AgentReply&>(whole) = std::move(reply);
    return Reply(std::move(whole));
  }
  --in_flight_;
  EncodeLocal(reply, [this](absl::string_view bytes) { writer_.Copy(bytes); });
  FlushAtEndOfTurn();
}

void LocalServer::Connection::FlushAtEndOfTurn() {
  if (!std::exchange(is_flush_due_, true)) {
    server_->unflushed_.push_back(shared_from_this());
  }
}

FrameWriter::Progress LocalServer::Connection::Write() {
  return is_remote() ? secure_->Write(writer_, socket_.get())
                     : writer_.WriteTo(socket_.get());
}

void LocalServer::Connection::Flush() {
  is_flush_due_ = false;
  // A request that was sent behind one that has been answered.
  if (translator_ != nullptr) CarryTranslated();
  if (!CheckTrust()) return;
  switch (Write()) {
    case FrameWriter::Progress::kDrained:
      if (translator_ != nullptr &&
          (translator_->closes() || (has_input_ended_ && !OwesResponse())))
        return Finish();
      return Watch(EPOLLIN);
    case FrameWriter::Progress::kBlocked:
      if (writer_.bytes() > kUnreadBytesMax) return Close();
      server_->has_unread_ |= is_remote();
      return Watch(EPOLLIN | EPOLLOUT);
    case FrameWriter::Progress::kBroken:
      return Close(/*by_peer=*/errno == EPIPE || errno == ECONNRESET);
  }
}

bool LocalServer::Connection::WriteLastBytes() {
  // The clients of streams and of the local protocol repeat their requests.
  if (translator_ != nullptr && !translator_->is_concurrent()) {
    const FrameWriter::Progress progress = Write();
    if (progress == FrameWriter::Progress::kBlocked) return true;
    if (progress == FrameWriter::Progress::kDrained && is_remote())
      secure_->End(socket_.get());
  }
  socket_.Close();
  return false;
}

void LocalServer::Connection::Finish() {
  const std::shared_ptr<Connection> self = shared_from_this();
  if (is_remote()) secure_->End(socket_.get());
  FileDescriptor socket = Detach(/*by_peer=*/!translator_->closes());
  server_->lingering(is_remote())
      .Add(std::move(socket), server_->driver_.now().fast);
}

void LocalServer::Connection::Watch(uint32_t events) {
  if (has_input_ended_) events &= ~uint32_t{EPOLLIN};
  if (watched_ == events) return;
  watched_ = events;
  service()->driver().loop()->Modify(socket_.get(), events);
}

void LocalServer::Connection::EndInput() { shutdown(socket_.get(), SHUT_RD); }

void LocalServer::Connection::Close(bool by_peer) { Detach(by_peer); }

FileDescriptor LocalServer::Connection::Detach(bool by_peer) {
  const std::shared_ptr<Connection> self = shared_from_this();
  is_closed_ = true;
  service()->driver().loop()->Remove(socket_.get());
  server_->Remove(*this, by_peer);
  writer_.Clear();
  return std::move(socket_);
}

}  // namespace cachalot
