#ifndef ENGINE_CONSENSUS_REPLICATOR_H_
#define ENGINE_CONSENSUS_REPLICATOR_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/time/time.h"
#include "engine/consensus/log.h"
#include "engine/consensus/progress.h"
#include "engine/consensus/rounds.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/observer.h"
#include "engine/types/options.h"
#include "engine/types/saved_state.h"
#include "engine/wire/message.h"
#include "engine/wire/outbox.h"

namespace cachalot {

// Sends a leader's log to its followers for one term, and tracks what each has
// saved and how soon it answers. It only reads the log: Consensus appends to it
// and decides what is committed. A value.
class Replicator {
 public:
  // The leader's state, for the duration of one call.
  struct Source {
    const ConsensusOptions& options;
    NodeId self;
    Term term;
    const Log& log;
    LogIndex commit;
    const std::optional<Snapshot>& snapshot;
    absl::Duration timeout;    // Consensus::election_timeout()
    absl::Duration save_time;  // of the leader's last save
    bool is_settled = false;   // Consensus::configuration_settled()
    bool may_defer = false;    // rule 31
    Observer* observer = nullptr;
  };

  // Disks that work pause for a second now and then.
  static constexpr absl::Duration SaveStallMin() { return absl::Seconds(2); }

  Replicator() = default;
  Replicator(const Source& source, SlowInstant now);

  // To be called when the configuration, or what is committed of it, changes.
  void SyncFollowers(const Source& source, SlowInstant now);
  void SetLearners(const Source& source, SlowInstant now,
                   const std::vector<Voter>& learners);

  // Sends each follower the entry that opens the term. Most have the one before
  // it, so probing with an empty append would only cost a round trip.
  void Open(const Source& source, SlowInstant now, Outbox& out);
  // Sends an empty append. REQUIRES: `peer` is a follower.
  void Tell(const Source& source, SlowInstant now, NodeId peer, Outbox& out);
  // The same to all followers whose logs agree with the leader's.
  void PollFollowers(const Source& source, SlowInstant now, Outbox& out);
  // Returns the number of a new round, which the next Flush() must send.
  uint64_t BeginReadRound() { return rounds_.BeginRead(); }
  // Sends the entries that are due at the end of a turn.
  void Flush(const Source& source, SlowInstant now, bool has_new_round,
             Outbox& out);
  bool needs_flush() const { return needs_flush_; }
  void FireTimers(const Source& source, SlowInstant now, Outbox& out);
  SlowInstant NextDeadline() const {
    return std::min(next_heartbeat_, next_deferred_);
  }
  bool IsHeartbeatDue(SlowInstant now) const { return next_heartbeat_ <= now; }

  // True if the follower may have saved more of the log. REQUIRES: `from` is a
  // follower, and the reply is of this term.
  bool Take(const Source& source, SlowInstant now, NodeId from,
            const AppendReply& m);
  bool Take(const Source& source, SlowInstant now, NodeId from,
            const SnapshotReply& m);
  void NoteLinkDown(NodeId peer);

  // A follower needs a snapshot, and there is none.
  bool wants_snapshot() const { return wants_snapshot_; }
  void NoteSnapshotStored() {
    wants_snapshot_ = false;
    needs_flush_ = true;
  }
  bool IsSendingSnapshots(const Log& log) const;
  // How far the log may be compacted; at most `base`.
  LogIndex LimitCompaction(const Source& source, LogIndex base) const;

  // Null if `peer` is not a follower.
  const Progress* Find(NodeId peer) const;
  const absl::btree_map<NodeId, Progress>& followers() const {
    return followers_;
  }
  const std::vector<Voter>& learners() const { return learners_; }
  uint64_t last_round() const { return rounds_.last(); }
  uint64_t snapshots_sent() const { return snapshots_sent_; }
  bool HeardFromQuorum(const Source& source, SlowInstant now,
                       absl::Duration patience_min) const;
  // A voter that has saved nothing for longer is slower than a quorum.
  absl::Duration SavePatience(const Source& source) const;
  // Whether another voter keeps saving, although the leader's own disk has
  // finished nothing since `stalled_since` (rule 22).
  bool HasFasterDisk(const Source& source, SlowInstant stalled_since,
                     SlowInstant now) const;

  friend bool operator==(const Replicator&, const Replicator&) = default;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  void SendHeartbeats(const Source& source, SlowInstant now, Outbox& out);
  // Rule 31.
  bool IsSteadyLearner(const Source& source, NodeId peer,
                       const Progress& progress) const;
  int64_t HeartbeatsPerLearnerHeartbeat(const Source& source) const;
  // When `peer` is to be sent the entries that it lacks; never: with its next
  // heartbeat.
  SlowInstant FindDue(const Source& source, SlowInstant now, NodeId peer,
                      const Progress& progress) const;
  void Replicate(const Source& source, SlowInstant now, NodeId peer,
                 Progress& progress, bool is_heartbeat, Outbox& out);
  void SendAppend(const Source& source, SlowInstant now, NodeId peer,
                  Progress& progress, bool with_entries, Outbox& out);
  void BeginSnapshot(const Source& source, NodeId peer, Progress& progress);
  void SendChunk(const Source& source, SlowInstant now, NodeId peer,
                 Progress& progress, Outbox& out);

  bool IsRecent(const Source& source, SlowInstant now, const Progress& progress,
                uint64_t read_round) const;
  void NoteAnswer(const Source& source, SlowInstant now, NodeId peer,
                  Progress& progress, uint64_t read_round);
  void NoteCloseness(const Source& source, SlowInstant now, Progress& progress,
                     uint64_t read_round);
  void TakeRefusal(const Source& source, SlowInstant now, NodeId from,
                   Progress& progress, const AppendReply& m);

  // Each voter, outgoing voter and learner; never the leader. Voters on their
  // way out stay until that is committed (rule 18).
  absl::btree_map<NodeId, Progress> followers_;
  // Nodes that receive the log and count towards nothing.
  std::vector<Voter> learners_;
  Rounds rounds_;
  // When every follower is next sent something, if only an empty append.
  SlowInstant next_heartbeat_;
  // How many heartbeats have passed since the last one to the learners.
  int64_t learners_skipped_ = 0;
  // When a voter is due the entries that Flush() has deferred (rule 31).
  SlowInstant next_deferred_ = SlowInstant::Never();
  bool needs_flush_ = false;
  bool wants_snapshot_ = false;
  uint64_t snapshots_sent_ = 0;
};

}  // namespace cachalot

#endif  // ENGINE_CONSENSUS_REPLICATOR_H_
