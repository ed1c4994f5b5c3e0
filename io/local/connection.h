#ifndef IO_LOCAL_CONNECTION_H_
#define IO_LOCAL_CONNECTION_H_

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "io/local/protocol.h"
#include "io/local/server.h"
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
  void Close();
  void OnReady(uint32_t events) override;
  // Writes the replies of the turn.
  void Flush();
  // A lock that this connection watches is lost.
  void OnLost(uint64_t id, FencingToken token, const LockLoss& loss);
  // A lock that this connection watches is to be released.
  void OnRevoked(uint64_t id, Taken& taken);

 private:
  // The largest request within the limits has less than 32 KiB.
  static constexpr size_t kRemoteRequestBytesMax = size_t{64} << 10;

  void Read();
  bool Take(absl::string_view frame);
  void Carry(LocalRequest&& request);
  void Acquire(LocalRequest&& request);
  // `renew_for`: zero, if the program renews the lock itself.
  void OnAcquired(uint64_t id, Answer&& answer, std::shared_ptr<Grant> grant,
                  bool release_on_disconnect, bool releases_itself,
                  absl::Duration renew_for, uint64_t secret);
  void AwaitEvents(LocalRequest&& request);
  // Notes a request that can be withdrawn. Refuses it if its number is in use.
  bool BeginWait(uint64_t id, RequestId number);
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
  void Reply(uint64_t id, Answer&& answer) {
    Reply(LocalReply{.id = id, .answer = std::move(answer)});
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
  bool is_spare_ = false;
  bool is_flush_due_ = false;
  uint32_t watched_ = EPOLLIN;
  FrameReader reader_;
  FrameWriter writer_;
  uint64_t spoke_at_ = ++server_->spoken_;
  size_t in_flight_ = 0;
  // Acquires and watches that wait for their answer, by the program's number.
  absl::btree_map<uint64_t, RequestId> acquires_;
  // To be released when the connection ends. Some may be lost already: those
  // are dropped when the list has doubled.
  std::vector<std::shared_ptr<Grant>> grants_;
  size_t sweep_at_ = 64;
  // Whose loss it waits for.
  absl::btree_multiset<FencingToken> awaited_;
};

}  // namespace cachalot

#endif  // IO_LOCAL_CONNECTION_H_
