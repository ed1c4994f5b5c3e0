#ifndef IO_THIN_HOLDER_SESSION_H_
#define IO_THIN_HOLDER_SESSION_H_

#include <poll.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/holder/lease_holder.h"
#include "io/local/agents.h"
#include "io/os/clock.h"
#include "io/os/event_loop.h"
#include "io/os/socket.h"
#include "io/thin/dialer.h"

namespace cachalot {

// The driver of a LeaseHolder: its connections, its clock and its lifeline. It
// has no thread, and only Connect() and Wait() block. The library and the
// commands both use it. For one thread at a time, except ReadClock().
class HolderSession {
 public:
  // Told before anything that follows from it is sent. Must not call back.
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void OnAnswer(RequestId request, Answer&& answer) = 0;
    virtual void OnNotice(const LeaseNotice& notice) = 0;
    // False in a child that one of these has forked.
    virtual bool MayWrite() const { return true; }
  };

  // `options.agents` and `options.salt` are set here. With a `loop`, its events
  // say which connections to read, and children of fork() inherit nothing. The
  // pointers are not owned, and outlive the session.
  // Errors: Internal.
  static absl::StatusOr<std::unique_ptr<HolderSession>> Create(
      Agents agents, HolderOptions options, Listener* listener,
      EventLoop* loop = nullptr);
  ~HolderSession();

  // Waits until an agent answers. `interrupt`: a descriptor that ends the wait
  // when it is readable, or -1.
  // Errors: those of Agents::Connect(), if all agents have failed;
  // DeadlineExceeded, Cancelled.
  absl::Status Connect(absl::Duration timeout, int interrupt = -1);

  Now ReadClock() { return clock_.Read(); }
  // After calls of it, Turn() is due.
  LeaseHolder& holder() { return holder_; }
  const Agents& agents() const { return dialer_.agents(); }

  // Takes in what has arrived. `now` is a fresh reading.
  void Read(FastInstant now);
  // Carries out what is due.
  void Write(FastInstant now);
  void Turn();
  FastInstant NextDeadline() const;
  void AppendPollFds(std::vector<pollfd>& fds) const;
  // Until a turn is due, `interrupt` is readable, or `timeout` has passed.
  // False if it is readable.
  bool Wait(absl::Duration timeout, int interrupt = -1);

  // The connection in use, for requests beside the holder's; null if there is
  // none.
  LocalClient* Borrow();
  // While a process has this descriptor, local agents take the holder for
  // alive.
  int lifeline() const { return lifeline_.get(); }
  // Closes the connections, but not the lifeline.
  void Disconnect();
  void KeepLifelineUntilExit();
  // Closes the connections and the lifeline.
  void End();
  void PrepareFork() { dialer_.PrepareFork(); }
  // A copy of this session in another process has ended. Its connections stay
  // open, but are not used again.
  void TakeOver(FastInstant valid_until);

 private:
  struct Connection : EventLoop::Handler {
    void OnReady(uint32_t /*events*/) override { is_ready = true; }

    size_t agent = 0;
    std::unique_ptr<LocalClient> client;  // null: it is being dialed
    uint32_t watched = 0;
    bool is_ready = false;
    bool has_greeted = false;
  };

  HolderSession(Agents agents, const HolderOptions& options, Listener* listener,
                EventLoop* loop);
  void Read(FastInstant now, LinkId link, Connection& connection);
  void Tell();
  // True if the holder has been told something meanwhile.
  bool CarryOut(FastInstant now);
  void Send(Connection& connection, ClientRequest&& request);
  void RefreshNames(FastInstant now);
  void Dial(FastInstant now, LinkId link, Connection& connection);
  void Flush(FastInstant now, LinkId link, Connection& connection);
  void Fail(FastInstant now, LinkId link, absl::Status status);
  void Close(LinkId link);
  absl::Status FindFailure() const;

  Listener* const listener_;
  EventLoop* const loop_;  // may be null
  Clock clock_;
  Dialer dialer_;
  LeaseHolder holder_;
  std::map<LinkId, Connection> connections_;
  std::vector<std::unique_ptr<LocalClient>> abandoned_;
  std::vector<absl::Status> failures_;  // the last of each agent
  FastInstant dialed_at_;
  FastInstant refresh_at_;  // no name is resolved again before
  bool has_news_ = false;   // for the holder, since its last OnTime()
  FileDescriptor lifeline_;
  FileDescriptor lifeline_end_;  // that agents get
};

}  // namespace cachalot

#endif  // IO_THIN_HOLDER_SESSION_H_
