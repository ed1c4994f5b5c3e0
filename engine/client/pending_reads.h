#ifndef ENGINE_CLIENT_PENDING_READS_H_
#define ENGINE_CLIENT_PENDING_READS_H_

#include <cstddef>
#include <cstdint>

#include "absl/container/btree_map.h"
#include "absl/time/time.h"
#include "engine/client/client_core.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"
#include "engine/wire/message.h"

namespace cachalot {

// The requests that the leader answers without the log: lists, watches and
// admin requests. They need no session.
//
// Invariants:
//  - No read number is used twice, and each caller is answered once.
//  - `watches_` has exactly the reads that are watches.
class PendingReads {
 public:
  // How many lists are in flight at a time, since each is up to a megabyte.
  static constexpr size_t kListsAtATime = 16;

  void NumberFrom(uint64_t number) { last_number_ = number; }

  // SendDue() must follow these three.
  void Submit(ClientCore& core, FastInstant now, RequestId request, Read read);
  void SubmitWatch(ClientCore& core, FastInstant now, RequestId request,
                   const WatchRequest& watch);
  // Returns false if nothing has become due.
  bool OnResult(ClientCore& core, FastInstant now, const ReadResult& result);

  // Does nothing unless `request` is a watch.
  void Withdraw(ClientCore& core, RequestId request);
  void FailAllAsLeaving(ClientCore& core);
  void TimeOut(ClientCore& core, FastInstant now);

  void RetransmitAllAt(const ClientCore& core, FastInstant time);
  // REQUIRES: there is a leader.
  void SendDue(ClientCore& core, FastInstant now);

  bool empty() const { return reads_.empty(); }
  size_t watch_count() const { return watches_.size(); }
  size_t other_count() const { return reads_.size() - watches_.size(); }
  void CheckInvariants() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Pending {
    RequestId request;
    Read read;
    FastInstant next_send;
    absl::Duration backoff;
    FastInstant deadline;
    bool was_sent = false;
    FastInstant watch_end;  // until when the caller of a watch waits
  };

  Pending& Add(ClientCore& core, FastInstant now, RequestId request, Read read);
  void WatchOneRound(ClientCore& core, FastInstant now, RequestId request,
                     WatchRequest watch, FastInstant end);
  static void Send(ClientCore& core, FastInstant now, Pending& pending);

  absl::btree_map<uint64_t, Pending> reads_;  // by Read::number
  absl::btree_map<RequestId, uint64_t> watches_;
  uint64_t last_number_ = 0;
};

}  // namespace cachalot

#endif  // ENGINE_CLIENT_PENDING_READS_H_
