#ifndef ENGINE_CLIENT_OUTSTANDING_REQUESTS_H_
#define ENGINE_CLIENT_OUTSTANDING_REQUESTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "engine/base/boxed.h"
#include "engine/base/chunked_map.h"
#include "engine/base/in_place.h"
#include "engine/base/recycling_map.h"
#include "engine/client/client_core.h"
#include "engine/client/retry_window.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"

namespace cachalot {

// Who waits for the outcome of a command. One request of a caller may take
// several commands, which pass this on.
struct Requester {
  bool is_waiting() const { return request != RequestId(); }
  bool awaits_recall() const { return try_deadline != FastInstant::Never(); }
  // Returns the answer for further fields, or null if nobody waits.
  Answer* Respond(ClientCore& core, Outcome outcome,
                  std::string text = {}) const;

  RequestId request;  // none: the command runs in the background
  FastInstant deadline = FastInstant::Never();
  // A try waits briefly for the recall of a cached lock. This keeps its own
  // deadline meanwhile.
  FastInstant try_deadline = FastInstant::Never();
  bool is_lent = false;  // as in AcquireRequest
  // Its wait has ended, and `deadline` is that of the leader's answer.
  bool is_past_wait = false;
};

// A command whose outcome is not known yet.
struct OutstandingRequest {
  bool was_sent() const { return first_sent != FastInstant::Never(); }
  // The Acquire that it is or confirms, or null.
  Acquire* acquire() {
    return confirms != nullptr ? confirms.get()
                               : std::get_if<Acquire>(&command);
  }

  Sequence sequence;
  Requester caller;
  LockCommand command;
  // Set once, because validity counts from it (README.md, lemma 3).
  FastInstant first_sent = FastInstant::Never();
  FastInstant last_sent;
  FastInstant next_send;
  absl::Duration backoff;  // doubles up to LeaseOptions::retry_max

  // Of an Acquire.
  bool is_queued = false;     // the leader has said so
  bool is_abandoned = false;  // a Withdraw decides it
  Boxed<LockInfo> holder;     // who had the lock at `holder_seen`
  FastInstant holder_seen;

  // Of a Renew that confirms a stale grant before the caller gets it.
  Boxed<Acquire> confirms;
  std::vector<SharedBytes> values;
};

// Numbers the commands of a session, and retransmits each until it is finished.
//
// Invariants:
//  - A command keeps its sequence number over all retransmissions, so that it
//    takes effect once. No number is used twice, even in the next session.
//  - FirstOutstanding() never falls, and only queued or abandoned acquires are
//    below it.
//  - `acquires_` has exactly the requests whose caller waits for a grant.
//  - A request keeps its address until it is finished.
class OutstandingRequests {
 public:
  // `command` is a LockCommand with a sequence number, or one such alternative.
  // It is sent at once, or else when there are a leader and a session.
  template <typename Command>
  OutstandingRequest& Begin(ClientCore& core, FastInstant now,
                            const Requester& caller, Command&& command) {
    const Sequence sequence(++last_sequence_);
    const InPlace made([&] {
      return OutstandingRequest{.sequence = sequence,
                                .caller = caller,
                                .command = std::forward<Command>(command),
                                .next_send = now,
                                .backoff = core.FirstRetry()};
    });
    return Start(
        core, now,
        requests_.try_emplace(requests_.end(), sequence, made)->second);
  }
  // Renews the grant `token` of `acquire` before its caller gets it.
  void BeginConfirmation(ClientCore& core, FastInstant now,
                         const Requester& caller, Acquire&& acquire,
                         FencingToken token,
                         const std::vector<SharedBytes>& values);
  // `is_lost`: a caller has had the grant, and did not release it.
  void ReleaseInBackground(ClientCore& core, FastInstant now,
                           const std::string& key, FencingToken token,
                           bool is_lost = false);
  // Replaces an acquire or its confirmation by a new Acquire.
  void Reacquire(ClientCore& core, FastInstant now,
                 OutstandingRequest& request);
  // Undoes an acquire or its confirmation, whose caller no longer waits.
  void Abandon(ClientCore& core, FastInstant now, OutstandingRequest& request);
  // Does nothing if there is no such request.
  void Finish(Sequence sequence);
  std::vector<OutstandingRequest> TakeAll();

  // Each returns null if there is none.
  OutstandingRequest* Find(Sequence sequence);
  OutstandingRequest* FindAcquire(RequestId caller);
  OutstandingRequest* FindConfirmation(FencingToken token);
  // The requests whose deadline is `time` or earlier, oldest first. The
  // deadlines of the others go into ClientCore::next_timeout.
  std::vector<OutstandingRequest*> ListDueBy(ClientCore& core,
                                             FastInstant time);

  // Returns the request that `reply` is for, or null if it is finished or
  // abandoned.
  OutstandingRequest* OnReply(const ClientCore& core, FastInstant now,
                              const Reply& reply);
  static void MarkQueued(ClientCore& core, FastInstant now,
                         OutstandingRequest& request,
                         std::optional<LockInfo> holder);

  void RetransmitAllAt(const ClientCore& core, FastInstant time);
  // REQUIRES: there is a leader.
  void SendDue(ClientCore& core, FastInstant now);
  RetryWindow& window() { return window_; }
  // The lock table may forget the outcomes of all commands below it.
  Sequence FirstOutstanding();

  size_t size() const { return requests_.size(); }
  void CheckInvariants() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  OutstandingRequest& Start(ClientCore& core, FastInstant now,
                            OutstandingRequest& request);
  void Send(ClientCore& core, FastInstant now, OutstandingRequest& request);

  RecyclingMap<Sequence, OutstandingRequest> requests_;
  ChunkedMap<RequestId, Sequence> acquires_;
  uint64_t last_sequence_ = 0;
  Sequence first_outstanding_;  // the last result of FirstOutstanding()
  RetryWindow window_;
};

}  // namespace cachalot

#endif  // ENGINE_CLIENT_OUTSTANDING_REQUESTS_H_
