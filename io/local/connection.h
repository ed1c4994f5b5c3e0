#ifndef IO_LOCAL_CONNECTION_H_
#define IO_LOCAL_CONNECTION_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/agent/client_request.h"
#include "engine/base/chunked_map.h"
#include "io/local/backup_transfer.h"
#include "io/local/protocol.h"
#include "io/local/server.h"
#include "io/local/translator.h"
#include "io/os/frame_reader.h"
#include "io/os/frame_writer.h"

namespace cachalot {

// The bytes of one program: reads its requests, hands them to the Custodian,
// answers those that it passes back, and writes the replies.
class LocalServer::Connection
    : public EventLoop::Handler,
      public std::enable_shared_from_this<LocalServer::Connection> {
 public:
  // `process`: zero if it is not known. `secure` and `from`: of a program on
  // another machine.
  Connection(LocalServer* server, FileDescriptor socket, Caller caller,
             pid_t process, std::unique_ptr<SecureStream> secure = nullptr,
             Address from = {})
      : server_(server),
        socket_(std::move(socket)),
        caller_(std::move(caller)),
        process_(process),
        secure_(std::move(secure)),
        from_(from),
        reader_(is_remote() ? kRemoteRequestBytesMax : kLocalFrameBytesMax) {}

  ConnectionId id() const { return id_; }
  int fd() const { return socket_.get(); }
  const Caller& caller() const { return caller_; }
  pid_t process() const { return process_; }
  ClientIdentity Identify() const;
  // Its client does not say who it is, so the process at the other end counts
  // as the holder of its locks.
  bool is_peer_the_holder() const { return !is_remote() && !knows_lifelines_; }
  bool is_busy() const { return own_calls_ > 0 || !writer_.empty(); }
  bool is_remote() const { return secure_ != nullptr; }
  // REQUIRES: is_remote().
  const SecureStream& secure() const { return *secure_; }
  const Address& from() const { return from_; }
  size_t unread_bytes() const { return writer_.bytes(); }

  // Closes it if its certificate is no longer good. False if it is closed.
  bool CheckTrust();
  // Takes what the TLS stream has decrypted, and then its end if that has come.
  // REQUIRES: the clock was read after the bytes arrived.
  void TakePlainBytes(absl::string_view bytes);
  // It is closed when what has arrived is read.
  void EndInput();
  // `by_peer`: the other end has closed it.
  void Close(bool by_peer = false);
  void RefuseIfSlow(FastInstant now);
  void OnReady(uint32_t events) override;
  // Takes a request that the Custodian does not serve.
  void Defer(ClientRequest&& request);
  // Answers one deferred request. True if there are more.
  bool ServeDeferred();
  void Reply(AgentReply&& reply);
  // Writes the replies of the turn.
  void Flush();
  // For a server that ends. Writes what the socket takes of an HTTP response,
  // and closes the socket unless bytes remain. True if they do.
  // REQUIRES: the loop does not watch the socket.
  bool WriteLastBytes();

 private:
  // The largest request within the limits, a kRenewMany, has about 270 KiB.
  static constexpr size_t kRemoteRequestBytesMax = size_t{320} << 10;

  void Read(bool has_hung_up);
  ssize_t ReceiveFirst(std::vector<char>& buffer);
  void TakeBytes(absl::string_view bytes);
  // The client sends nothing more, but may still read.
  void OnInputEnded();
  bool OwesResponse() const;
  FrameWriter::Progress Write();
  // Ends an HTTP connection whose last response is with the kernel.
  void Finish();
  // Ends the connection, and returns its socket.
  FileDescriptor Detach(bool by_peer);
  void Translate(absl::string_view bytes);
  // Tells the server if the translator has a new deadline.
  void TimeRequest(FastInstant earlier_deadline);
  void CarryTranslated();
  void FlushAtEndOfTurn();
  bool Take(absl::string_view frame);
  // Takes a request from a codec and counts it. Refuses it if the connection
  // has too many, or if the codec has found it invalid.
  void Admit(LocalRequest&& request);
  // The refusal of a request for the scheduled job of another client.
  std::optional<Answer> GuardJobs(const ClientRequest& request);
  void Administer(ClientRequest&& request);
  void Refuse(uint64_t id, Outcome outcome, std::string text);
  void Reply(LocalReply&& reply);
  // An answer to the request `id`, to be passed on.
  LockService::AnswerCallback PassOn(uint64_t id);
  void Watch(uint32_t events);
  LockService* service() { return server_->service_; }

  LocalServer* const server_;
  FileDescriptor socket_;
  const Caller caller_;
  const pid_t process_;
  const std::unique_ptr<SecureStream> secure_;
  const Address from_;
  const ConnectionId id_{++server_->last_connection_};
  bool is_closed_ = false;
  bool has_read_ = false;
  bool has_input_ended_ = false;
  bool knows_lifelines_ = false;
  bool is_flush_due_ = false;
  uint32_t watched_ = EPOLLIN;
  FrameReader reader_;
  FrameWriter writer_;
  // The first bytes, until there are enough to tell the protocol.
  std::string first_bytes_;
  bool knows_protocol_ = false;
  std::unique_ptr<Translator> translator_;  // null: the local protocol

  size_t in_flight_ = 0;
  size_t own_calls_ = 0;  // of these, for Administer()
  // Nothing more is read while there are any.
  std::deque<ClientRequest> deferred_;
  BackupTransfer backup_;
};

}  // namespace cachalot

#endif  // IO_LOCAL_CONNECTION_H_
