#ifndef IO_LOCAL_CONNECTION_H_
#define IO_LOCAL_CONNECTION_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/chunked_map.h"
#include "io/local/backup_transfer.h"
#include "io/local/protocol.h"
#include "io/local/server.h"
#include "io/local/translator.h"
#include "io/os/frame_reader.h"
#include "io/os/frame_writer.h"

namespace cachalot {

// One program. Kept by its unanswered requests, too.
class LocalServer::Connection
    : public EventLoop::Handler,
      public std::enable_shared_from_this<LocalServer::Connection> {
 public:
  // `secure` and `from`: of a program on another machine.
  Connection(LocalServer* server, FileDescriptor socket, Caller caller,
             std::unique_ptr<SecureStream> secure = nullptr, Address from = {})
      : server_(server),
        socket_(std::move(socket)),
        caller_(std::make_shared<const Caller>(std::move(caller))),
        secure_(std::move(secure)),
        from_(from),
        reader_(is_remote() ? kRemoteRequestBytesMax : kLocalFrameBytesMax) {}

  int fd() const { return socket_.get(); }
  // Asks for nothing, holds nothing and watches no lock: it can be closed
  // without harm.
  bool IsIdle() const {
    return in_flight_ == 0 && acquires_.empty() && grants_.empty() &&
           awaited_.empty() && writer_.empty();
  }
  // It is beyond the server's limit, and may only read.
  void MarkSpare() { is_spare_ = true; }
  // Rises with what any connection says.
  uint64_t spoke_at() const { return spoke_at_; }
  bool is_remote() const { return secure_ != nullptr; }
  const Address& from() const { return from_; }
  size_t unread_bytes() const { return writer_.bytes(); }
  // Closes it if its certificate is no longer good. False if it is closed.
  bool CheckTrust();
  void TakeBytes(absl::string_view bytes);
  // `by_peer`: the program has closed it. Otherwise the program may go on
  // believing in its portable locks.
  void Close(bool by_peer = false);
  void RefuseIfSlow(FastInstant now);
  void OnReady(uint32_t events) override;
  // Writes the replies of the turn.
  void Flush();
  // A lock that this connection watches is lost.
  // `may_live`: it is portable, and only this agent may have lost it.
  void OnLost(uint64_t id, FencingToken token, const LockLoss& loss,
              bool may_live);
  // A lock that this connection watches is to be released.
  void OnRevoked(uint64_t id, Taken& taken);

 private:
  // The largest request within the limits has less than 32 KiB.
  static constexpr size_t kRemoteRequestBytesMax = size_t{64} << 10;

  // What an acquire has asked for besides the lock.
  struct Terms {
    absl::Duration ttl;
    uint64_t secret = 0;
    uint64_t holder = 0;  // zero unless LocalRequest::is_portable
    bool release_on_disconnect = false;
    bool releases_itself = false;
    bool keep_renewed = false;
    // The program may learn of the grant through another request.
    bool may_be_known = false;
  };

  // An acquire or a watch that has not been answered.
  struct Wait {
    RequestId request;
    Terms terms;  // of an acquire
  };

  void Read();
  void Translate(absl::string_view bytes);
  // Tells the server if the translator has a new deadline.
  void TimeRequest(FastInstant earlier_deadline);
  // Carries out the requests that the translator has.
  void CarryTranslated();
  void FlushAtEndOfTurn();
  bool Take(absl::string_view frame);
  void Carry(LocalRequest&& request);
  // `resumes`: see Portable.
  void Acquire(LocalRequest&& request, FencingToken resumes = {});
  void OnAcquired(uint64_t id, Answer&& answer, std::shared_ptr<Grant> grant);
  // Of LocalRequest::is_portable.
  void RenewOrMove(LocalRequest&& request);
  void Move(LocalRequest&& request);
  void Release(LocalRequest&& request);
  // Answers a request for a portable lock that this agent does not have.
  void ReplyElsewhere(LocalRequest&& request);
  // Answers with the time for which the program may believe in the lock.
  void ReplyHeld(uint64_t id, Answer&& answer, Taken& taken);
  uint64_t HolderId(uint64_t secret);
  void AwaitEvents(LocalRequest&& request);
  // Notes a request that can be withdrawn. Refuses it, and returns null, if
  // its number is in use.
  Wait* BeginWait(uint64_t id, RequestId number);
  void Withdraw(const LocalRequest& request);
  void Keep(const LocalRequest& request);
  void Check(const LocalRequest& request);
  void OrphanGrants();
  void AwaitLoss(const LocalRequest& request);
  void AwaitRevocation(const LocalRequest& request);
  void Await(Taken& taken, Watcher watcher);
  void TellStatus(uint64_t id);
  // `request` names no lock that was taken here, or one that is lost.
  void ReplyNotHeld(uint64_t id, const LockLoss& loss = {});
  void ReplyRevoked(uint64_t id, Taken& taken);
  void Reply(LocalReply&& reply);
  void Reply(uint64_t id, Answer&& answer);
  // Keeps this object alive for a callback, which is then small enough to need
  // no memory of its own. The callback keeps what EndCall() returns.
  void BeginCall() {
    if (calls_++ == 0) kept_for_calls_ = shared_from_this();
  }
  [[nodiscard]] std::shared_ptr<Connection> EndCall() {
    return --calls_ == 0 ? std::move(kept_for_calls_) : nullptr;
  }
  // An answer to the request `id`, to be passed on.
  LockService::AnswerCallback PassOn(uint64_t id);
  void KeepUntilClosed(std::shared_ptr<Grant> grant);
  // `is_lost`: the program had the lock, and has ended without a release.
  void GiveBack(const Grant& grant, bool is_lost);
  void Watch(uint32_t events);

  LockService* service() { return server_->service_; }

  LocalServer* const server_;
  FileDescriptor socket_;
  const std::shared_ptr<const Caller> caller_;
  const std::unique_ptr<SecureStream> secure_;
  const Address from_;
  bool is_closed_ = false;
  bool has_program_ended_ = false;  // it has closed its Unix socket
  bool is_spare_ = false;
  bool is_flush_due_ = false;
  uint32_t watched_ = EPOLLIN;
  FrameReader reader_;
  FrameWriter writer_;
  // The first bytes, until there are enough to tell the protocol.
  std::string first_bytes_;
  bool knows_protocol_ = false;
  std::unique_ptr<Translator> translator_;  // null: the local protocol
  const uint64_t number_ = ++server_->spoken_;
  uint64_t spoke_at_ = number_;
  // The last secret and its HolderId().
  std::pair<uint64_t, uint64_t> holder_;
  size_t in_flight_ = 0;
  // Acquires and watches that wait for their answer, by the program's number.
  ChunkedMap<uint64_t, Wait> acquires_;
  size_t calls_ = 0;  // between BeginCall() and EndCall()
  std::shared_ptr<Connection> kept_for_calls_;
  // To be released when the connection ends. Some may be lost already: those
  // are dropped when the list has doubled.
  std::vector<std::shared_ptr<Grant>> grants_;
  size_t sweep_at_ = 64;
  // Whose loss it waits for.
  absl::btree_multiset<FencingToken> awaited_;
  BackupTransfer backup_;
};

}  // namespace cachalot

#endif  // IO_LOCAL_CONNECTION_H_
