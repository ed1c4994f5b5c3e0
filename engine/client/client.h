#ifndef ENGINE_CLIENT_CLIENT_H_
#define ENGINE_CLIENT_CLIENT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "engine/client/client_core.h"
#include "engine/client/client_session.h"
#include "engine/client/held_grants.h"
#include "engine/client/lease_validity.h"
#include "engine/client/outstanding_requests.h"
#include "engine/client/pending_reads.h"
#include "engine/types/action.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/limits.h"
#include "engine/types/observer.h"
#include "engine/types/options.h"
#include "engine/types/request.h"
#include "engine/wire/message.h"

namespace cachalot {

// The side of a member that asks for locks. It passes each event to the
// session, the outstanding requests, the reads or the grants, and orders their
// work when a session ends.
//
// Invariants, besides those of the parts:
//  - Each request is answered once. A caller that stops waiting is answered at
//    once, and a later grant is undone in the background.
//  - A session begins without grants, and is closed only after its last holder
//    has been notified (README.md, lemma 5).
//
// Sends to the leader that the node names. Reads the fast clock only. Not
// thread-safe. A value: a copy is independent of the original.
class Client {
 public:
  static constexpr size_t kListsAtATime = PendingReads::kListsAtATime;

  // A grant that is believed in. Belief ends with the lock's own lease or with
  // that of the session, whichever is earlier. The session's end is the same
  // for all grants and moves with each keep-alive: a driver that stores the two
  // separately need not update every grant when it moves.
  struct Held {
    RequestId request;
    std::string key;
    FencingToken token;
    FastInstant lease_end;   // of belief in the lock's own lease
    FastInstant belief_end;  // min(lease_end, session_belief_end())
    Belief belief = Belief::kHeld;
    // Its holder may have moved or released it through another member.
    bool is_portable = false;
  };

  using Output = ClientOutput;

  Client(LeaseOptions options, NodeId self, std::string name,
         Observer* observer);
  // Defined in one place: generated in each file that needs them, they take the
  // compiler seconds.
  Client(const Client& other);
  Client& operator=(const Client& other);
  Client(Client&& other) noexcept;
  Client& operator=(Client&& other) noexcept;
  ~Client();

  // The node has a cluster: opens a session in it, in which tokens are above
  // `token_floor`.
  void Join(FastInstant now, FencingToken token_floor);
  // The node gave up its cluster to join another: every grant is lost, and
  // requests that can be repeated are sent again in the next session. The
  // node's id is `self` from here on.
  void Dissolve(FastInstant now, NodeId self);

  // Numbers sessions and reads after `number`: a node that restarts under its
  // old id must not use a session of the earlier process, nor take an answer to
  // that process for its own.
  void NumberFrom(uint64_t number) {
    core_.session.NumberFrom(number);
    reads_.NumberFrom(number);
  }

  void Submit(FastInstant now, RequestId request, const Request& body);
  void Withdraw(FastInstant now, RequestId request);
  // Releases everything and takes no more requests. Done when closed(). Holders
  // are told `reason`.
  void Leave(FastInstant now, LossReason reason = LossReason::kLeft);
  bool closed() const { return state() == State::kClosed; }
  // The node goes, whether its session is closed or not: tells those holders
  // who have not been told yet. REQUIRES: Leave() was called.
  void GiveUp() { FinishClosing(); }
  // Undoes Leave(): opens a new session.
  void Stay(FastInstant now);
  // Sends this session's OpenSession once more, with an administrator's order.
  // Does nothing without a leader.
  void SendOrder(FastInstant now, FencingToken token_floor,
                 bool ends_quarantine);

  // Where to send from here on; none: no leader is known.
  void NoteLeader(FastInstant now, NodeId leader);
  // Requests or answers may have been lost: sends all that is open again.
  void AskAgain(FastInstant now);
  void Receive(FastInstant now, const Reply& reply);
  void Receive(FastInstant now, const ReadResult& result);
  // The leader had too much to do and dropped what it was sent.
  void NoteBusy(FastInstant now);

  void FireTimers(FastInstant now);
  // At the end of each step: sends again what the answers made room for.
  void SendMore(FastInstant now);
  FastInstant NextDeadline() const;
  Output Take() { return std::exchange(core_.output, Output()); }
  // Or, to be moved from and cleared:
  Output& output() { return core_.output; }
  bool has_output() const { return !core_.output.empty(); }

  // --- Views ----------------------------------------------------------------

  // All grants that are not lost, by token. These two are slow: for tests and
  // the simulator.
  std::vector<Held> held() const;
  std::optional<Held> Find(RequestId request) const;
  std::optional<Held> Find(FencingToken token) const;
  size_t held_count() const { return grants_.all().size(); }
  bool has_session() const { return state() == State::kOpen; }
  SessionId session() const { return core_.session.id(); }
  // How long the cluster usually takes to answer.
  absl::Duration answer_time() const { return core_.round_trip; }
  // Of the open session, or the last one.
  absl::Duration validity_max() const { return core_.session.validity_max(); }
  // The highest token that it has heard of, whoever was granted it.
  FencingToken tokens_seen() const { return core_.session.tokens_seen(); }
  FastInstant session_belief_end() const { return core_.session.valid_until(); }
  // Until when the cluster opens no session, as far as this node was told; in
  // the past if it was told nothing.
  FastInstant quarantine_end() const { return core_.session.quarantine_end(); }
  size_t watch_count() const { return reads_.watch_count(); }
  size_t requests_in_flight() const { return requests_.size(); }

  void CheckInvariants() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  using State = ClientSession::State;

  State state() const { return core_.session.state(); }
  bool HasRoomFor(const Request& body);
  Held Describe(const HeldGrant& grant) const;

  void SendSession(FastInstant now);
  void SendDue(FastInstant now);

  void OnOpened(FastInstant now, const Reply& reply);
  void OnKept(FastInstant now, const Reply& reply);
  void OnQuarantined(FastInstant now, const Reply& reply);
  void OnSessionGone(FastInstant now);
  void OnAnswered(FastInstant now, const Reply& reply);
  void OnLeftSharedLease(const Reply& reply);

  void ExpireGrants(FastInstant now);
  // Loses one batch of grants, and ends the session after the last one.
  void DrainSession(FastInstant now, LossReason reason);
  void LoseAll(LossReason reason);
  void ReplaceSession(FastInstant now);
  void CloseAndReplaceSession(FastInstant now);
  // The cluster knows that the node leaves, or it is too late to tell it.
  void FinishClosing();

  ClientCore core_;
  OutstandingRequests requests_;
  PendingReads reads_;
  HeldGrants grants_;
  // When everything was last retransmitted, or will be next.
  FastInstant retransmit_all_at_;
};

}  // namespace cachalot

#endif  // ENGINE_CLIENT_CLIENT_H_
