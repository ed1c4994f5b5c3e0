#ifndef ENGINE_CLIENT_CLIENT_SESSION_H_
#define ENGINE_CLIENT_CLIENT_SESSION_H_

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/limits.h"
#include "engine/types/options.h"
#include "engine/types/request.h"

namespace cachalot {

// A member's session with its cluster: when to send which of its commands, and
// until when it is valid locally.
//
// Invariants:
//  - Validity counts from before a command was sent, never from its reply
//    (README.md, lemma 3). Within one session it never moves to an earlier
//    time.
//  - Each session has a higher number than the one before it.
//  - While a session is ending, it is neither extended nor closed (lemma 5).
class ClientSession {
 public:
  // kOpen returns to kOpening when the cluster has ended the session.
  enum class State : uint8_t {
    kNone,     // the member has no cluster
    kOpening,  // OpenSession is sent until it is answered
    kOpen,
    kClosing,  // CloseSession is sent until it is answered
    kClosed,
  };

  ClientSession(const LeaseOptions& options, NodeId member, std::string name);

  void NumberFrom(uint64_t number) { id_.number = number; }
  // Begins the next session, whose OpenSession is due at `from`.
  void OpenNext(FastInstant from);
  // Goes to kClosing, or to kClosed if no cluster can know of the session.
  void BeginClose(FastInstant now);
  void MarkClosed() { state_ = State::kClosed; }
  // The member has given up its cluster, and now has the id `member`.
  void Reset(FastInstant now, NodeId member);
  // Why its grants are being lost in batches; nothing once all are gone.
  void set_ending(std::optional<LossReason> reason) { ending_ = reason; }
  void NoteToken(FencingToken token) {
    tokens_seen_ = std::max(tokens_seen_, token);
  }
  // Why the cluster opens no session; empty if it has not said so.
  void set_refusal(std::string text) { refusal_ = std::move(text); }

  FastInstant NextSend() const;
  // The command that is due. REQUIRES: NextSend() <= now.
  LockCommand Send(FastInstant now, Sequence first_outstanding);
  OpenSession SendOpen(FastInstant now, FencingToken token_floor,
                       bool ends_quarantine);
  // Also resets the backoff.
  void SendAt(FastInstant time);

  // These four require kOpening.
  void OnOpened(FastInstant now, const Reply& reply);
  void OnQuarantined(FastInstant now, const Reply& reply);
  void OnFeaturesMissing(FastInstant now);
  void OnNumberTaken(FastInstant now);
  // Returns the round trip, or nothing if the reply is ignored.
  std::optional<absl::Duration> OnKept(FastInstant now, const Reply& reply);

  // The latest time that is known to precede the log entry `grant`, whose
  // request was first sent at `first_sent` (README.md, lemma 4).
  FastInstant LatestTimeBefore(LogIndex grant, FastInstant first_sent) const;

  State state() const { return state_; }
  const SessionId& id() const { return id_; }
  const std::optional<LossReason>& ending() const { return ending_; }
  // Whether requests can be sent in it.
  bool is_usable() const {
    return state_ == State::kOpen && !ending_.has_value();
  }
  bool is_leaving() const {
    return state_ == State::kClosing || state_ == State::kClosed;
  }
  FastInstant valid_until() const { return valid_until_; }
  FastInstant suspect_from() const {
    return valid_until_ - keep_alive_interval_;
  }
  FastInstant close_deadline() const {
    return state_ == State::kClosing ? close_by_ : FastInstant::Never();
  }
  FastInstant quarantine_end() const { return quarantine_end_; }
  absl::Duration keep_alive_interval() const { return keep_alive_interval_; }
  absl::Duration validity_max() const { return validity_max_; }
  FencingToken tokens_seen() const { return tokens_seen_; }
  const std::string& refusal() const { return refusal_; }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  absl::Duration ttl() const {
    return std::min(options_.session_ttl, validity_max_);
  }

  LeaseOptions options_;
  NodeId member_;
  std::string member_name_;
  // The highest token of any cluster that the member has heard of. It never
  // falls, and each OpenSession carries it.
  FencingToken tokens_seen_;

  State state_ = State::kNone;
  std::optional<LossReason> ending_;
  SessionId id_;  // of the present session, or the last one
  // Both are fixed within a session.
  absl::Duration validity_max_ = limits::ValidityMax();
  absl::Duration keep_alive_interval_;  // a third of ttl()
  FastInstant valid_until_;

  // When its OpenSession was first sent; never if it was not.
  FastInstant first_sent_ = FastInstant::Never();
  FastInstant next_send_ = FastInstant::Never();
  absl::Duration backoff_;
  FastInstant close_by_ = FastInstant::Never();

  FastInstant quarantine_end_;
  std::string refusal_;
  // How many sessions in a row had ended before they were known to be open.
  int numbers_taken_ = 0;

  uint64_t last_keep_alive_ = 0;
  // The latest keep-alives without a reply: number and time of sending.
  std::deque<std::pair<uint64_t, FastInstant>> unanswered_;
  // The latest answered commands: log index and time of sending.
  std::deque<std::pair<LogIndex, FastInstant>> confirmed_;
};

}  // namespace cachalot

#endif  // ENGINE_CLIENT_CLIENT_SESSION_H_
