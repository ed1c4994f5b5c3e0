#ifndef ENGINE_CONSENSUS_CONSENSUS_H_
#define ENGINE_CONSENSUS_CONSENSUS_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/strings/cord.h"
#include "engine/base/random.h"
#include "engine/consensus/log.h"
#include "engine/consensus/loss_detector.h"
#include "engine/consensus/progress.h"
#include "engine/consensus/read_index.h"
#include "engine/consensus/replicator.h"
#include "engine/types/action.h"
#include "engine/types/cluster_time.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/observer.h"
#include "engine/types/options.h"
#include "engine/types/saved_state.h"
#include "engine/wire/message.h"
#include "engine/wire/outbox.h"

namespace cachalot {

// One agreed order of entries, and who votes on it: Raft (Ongaro and Ousterhout
// 2014; Ongaro's dissertation) with PreVote, CheckQuorum and leader stickiness,
// pipelined appends, ReadIndex, joint consensus, leadership transfer and
// snapshots in chunks. Payloads are opaque.
//
// The rules that it follows, with their sources, are numbered in README.md of
// this folder; comments here and elsewhere cite them as "rule 7". In short:
//  - entries of earlier terms commit only through an entry of this term (1);
//  - reads and changes of voters wait for such an entry (2, 3);
//  - one change of voters at a time, effective when appended (4);
//  - a vote does not depend on what the voter believes its own role to be (5);
//  - a follower commits no further than what the append proved (7);
//  - what promises durability waits for its save, nothing else does (11);
//  - each entry carries the cluster time, chained along this log alone.
//
// Learners are not part of the configuration: a leader may replicate to any
// node.
//
// Flush() sends what was appended within a turn: one order to save, and the
// new entries to the followers that are due them (rule 31).
//
// Not thread-safe. A value: a copy is independent of the original.
class Consensus {
 public:
  enum class Role : uint8_t { kFollower, kPreCandidate, kCandidate, kLeader };

  struct Counters {
    uint64_t elections_won = 0;
    uint64_t snapshots_sent = 0;
    uint64_t snapshots_installed = 0;
    uint64_t entries_committed = 0;
    uint64_t malformed = 0;  // messages that no correct node sends

    friend bool operator==(const Counters&, const Counters&) = default;
  };

  // Without log and voters, and idle until Found(), Restore() or a leader's
  // message brings some. `observer` is not owned, may be null, and outlives
  // every copy.
  Consensus(ConsensusOptions options, NodeId self, Random random,
            SlowInstant now, Observer* observer);
  // Defined in one place: generated in each file that needs them, they take the
  // compiler seconds.
  Consensus(const Consensus& other);
  Consensus& operator=(const Consensus& other);
  Consensus(Consensus&& other) noexcept;
  Consensus& operator=(Consensus&& other) noexcept;
  ~Consensus();

  // The payload of the first entry of each term that this node leads.
  void SetOpening(std::string payload);
  // The next Flush() orders a save, though nothing of consensus has changed:
  // the node has something of its own to add to it.
  void RequestSave() { has_pending_ = true; }
  // Numbers the orders to save after `last`: the earlier ones were given under
  // another identity and no longer matter.
  void NumberSavesFrom(SaveId last);

  // Restores the state that an earlier process saved. REQUIRES: the
  // configuration entries decode; nothing was called that changes the log.
  void Restore(SlowInstant now, const SavedState& saved);

  // Starts a cluster of these voters and stands for election in it.
  // REQUIRES: no log, no voters; `founders` contains this node, and is not
  // joint.
  void Found(SlowInstant now, Configuration founders, Outbox& out);

  void Receive(SlowInstant now, NodeId from, const ConsensusMessage& message,
               Outbox& out);
  // The stream to `peer` broke: what was sent may be lost.
  void NoteLinkDown(NodeId peer);
  // Nobody listens any more where `peer` did, as far as this node can see. If
  // it led, there is no reason to wait for it (rule 24).
  void NoteEnded(SlowInstant now, NodeId peer);
  // Every order to save up to `save` is done.
  void NoteSaved(SlowInstant now, SaveId save, Outbox& out);
  void FireTimers(SlowInstant now, Outbox& out);
  SlowInstant NextDeadline() const;
  // The node slept `lateness` past its deadline: messages that should have
  // kept timers from firing may still be on their way in (rule 20).
  void NoteStall(SlowInstant now, absl::Duration lateness);

  // This node's measured round trip to a quorum; zero if it is unknown (rule
  // 35).
  void SetRoundTrip(absl::Duration trip);
  // The configured one, or more if round trips are long.
  absl::Duration election_timeout() const { return election_timeout_; }
  // How long the last save took, or the open one if that is longer.
  absl::Duration SaveTime(SlowInstant now) const;

  // --- For leaders ----------------------------------------------------------

  // Appends a batch of commands. False, and nothing appended, if more than
  // Portions::uncommitted_bytes are not committed yet, or while this leader
  // hands over: try again later. REQUIRES: leads().
  bool Propose(SlowInstant now, std::string payload);
  // Begins the joint change to `voters`, and adds `kicked`, if any, to those
  // who never vote again. REQUIRES: CanChangeVoters(); `kicked` is not in
  // `voters`.
  void ChangeVoters(SlowInstant now, std::vector<Voter> voters,
                    NodeId kicked = NodeId());
  // Raises Configuration::session_ttl_max: whatever is proposed afterwards
  // stands behind the entry that says so. REQUIRES: CanChangeVoters(); it is
  // lower now.
  void AllowSessions(SlowInstant now, absl::Duration ttl_max);
  // Adds to Configuration::features, and clears `is_new` and `finalize_at`.
  // REQUIRES: CanChangeVoters().
  void EnableFeatures(SlowInstant now, uint32_t features);
  // Adds kBaseFeatures, and clears `finalize_at`. A new cluster remains new.
  // REQUIRES: CanChangeVoters().
  void EnableBaseFeatures(SlowInstant now);
  // Sets Configuration::finalize_at and `scheduled_in`.
  // REQUIRES: CanChangeVoters().
  void ScheduleFinalization(SlowInstant now, ClusterTime at);
  // Sets Configuration::validity_max. REQUIRES: CanChangeVoters().
  void LimitValidity(SlowInstant now, absl::Duration validity_max);
  // Voters listen elsewhere from now on. REQUIRES: CanChangeVoters(); they are
  // the present ones.
  void MoveVoters(SlowInstant now, std::vector<Voter> voters);
  // Leading, with an entry of this term committed, and neither a change of
  // voters nor of the leader under way.
  bool CanChangeVoters() const;
  // Replicates to these in addition to the voters, and to no others.
  void SetLearners(SlowInstant now, const std::vector<Voter>& learners);
  // Asks for proof that this node leads now; confirmed through TakeReads().
  // REQUIRES: leads().
  void RequestRead(uint64_t read);
  // Has every follower answer now. REQUIRES: leads().
  void PollFollowers(SlowInstant now, Outbox& out);
  // Since when a follower has been close behind; never if it is not.
  SlowInstant CloseSince(NodeId peer) const {
    return InstantOf(peer, &Progress::close_since);
  }
  // When the follower last answered; never if it is not one. A new leader
  // counts every voter as if it had just answered.
  SlowInstant LastAnswer(NodeId peer) const {
    return InstantOf(peer, &Progress::last_answer);
  }
  // When it last had saved all that it had been sent; never if it is not a
  // follower. A new leader counts every voter as above.
  SlowInstant LastKept(NodeId peer) const {
    return InstantOf(peer, &Progress::last_kept);
  }
  SlowInstant LastSaved(NodeId peer) const {
    return InstantOf(peer, &Progress::last_saved);
  }
  bool IsHeartbeatDue(SlowInstant now) const;
  // A follower that has not answered for longer is silent (rule 35).
  absl::Duration AnswerPatience(NodeId peer) const;
  // A disk that has saved nothing for longer hangs. REQUIRES: leads().
  absl::Duration SavePatience() const;
  // Whether it has answered this leader in this term.
  bool HasAnswered(NodeId peer) const;
  // The last round that this leader has begun, and the last that `peer` has
  // answered. REQUIRES: leads().
  uint64_t last_round() const {
    return std::get<Leader>(role_).replicator.last_round();
  }
  uint64_t AnsweredRound(NodeId peer) const;

  // --- Another leader (consensus_transfer.cc) -------------------------------

  // The other voter that has the most of the log, of several the one that
  // answered last; none if this leader is the only voter.
  NodeId FindHeir() const;
  // Has `heir` take over. From now on this leader proposes nothing. If it still
  // leads when the heir should have won, it goes on as before.
  // REQUIRES: CanChangeVoters(); `heir` is another voter.
  void TransferTo(SlowInstant now, NodeId heir, Outbox& out);
  // A transfer is under way: Propose() takes nothing.
  bool is_handing_over() const;
  // This node leads because its predecessor asked it to.
  bool was_handed_over() const;

  // --- The end of a turn ----------------------------------------------------

  // Sends what the turn has produced, and returns what is to be saved, if
  // anything.
  std::optional<SaveState> Flush(SlowInstant now, Outbox& out);
  // True if Flush() would have something to do.
  bool NeedsFlush() const;

  // --- Results --------------------------------------------------------------

  // The next entry to apply, in order, or null. Configuration entries are
  // returned, too. Call AdvanceApplied() after applying it.
  const Entry* NextCommitted() const;
  void AdvanceApplied();
  // The reads that are confirmed and that the applied entries cover, in order.
  // Those whose leader stepped down first are returned as lost.
  std::vector<uint64_t> TakeReads() { return reads_.TakeReady(applied_); }
  std::vector<uint64_t> TakeLostReads() { return reads_.TakeLost(); }
  // A whole snapshot that has arrived: to be installed, if its table decodes.
  // Null: none has, or the log has grown beyond it since.
  const Snapshot* arrived_snapshot() const;
  void InstallSnapshot(SlowInstant now, Outbox& out);
  void RejectSnapshot();
  // A follower needs a snapshot: call StoreSnapshot().
  bool wants_snapshot() const {
    const Leader* leader = std::get_if<Leader>(&role_);
    return leader != nullptr && leader->replicator.wants_snapshot();
  }
  // The log has grown beyond the options: call StoreSnapshot().
  bool wants_compaction() const;
  // `table` is the encoded LockTable as of `index`, which was applied() since
  // the last snapshot arrived.
  void StoreSnapshot(SlowInstant now, LogIndex index, absl::Cord table);

  // --- Leaving --------------------------------------------------------------

  // As leader: whether a member asked to leave and has not fallen silent since.
  bool IsLeaving(NodeId id) const;
  // And whether it knew the same members then (LeaveIntent::present).
  // It has said so after `since`: a silent one may have decided to stay.
  bool IsLeavingWith(NodeId id, uint64_t present, SlowInstant since) const;
  bool HasLeavers() const { return !leaving_.empty(); }
  void ForgetSilentLeavers(SlowInstant now);
  // As leader: tells all members that asked to leave that they may go, although
  // they may vote. REQUIRES: nobody stays.
  void LetAllGo(Outbox& out);
  // True once it is certain that this node does not vote and will not be made
  // a voter if it goes now: those who stay have committed voters without it.
  bool MayGo() const;

  // --- Views ----------------------------------------------------------------

  Role role() const;
  bool leads() const { return std::holds_alternative<Leader>(role_); }
  Term term() const { return term_; }
  // The last term that is known to have begun by a handover.
  Term last_handover() const { return last_handover_; }
  NodeId vote() const { return vote_; }
  // With what is not saved yet.
  Promised promised() const;
  // None if unknown. This node itself, if it leads.
  NodeId leader() const { return leader_; }
  LogIndex commit() const { return commit_; }
  LogIndex applied() const { return applied_; }
  bool HasAppliedAll() const { return applied_ == commit_; }
  const Log& log() const { return log_; }
  LogIndex first_index() const { return log_.first_index(); }
  LogIndex last_index() const { return log_.last_index(); }
  const Entry* Find(LogIndex index) const { return log_.Find(index); }
  Term TermAt(LogIndex index) const { return log_.TermAt(index); }
  const Configuration& configuration() const { return log_.configuration(); }
  // No change is in flight and the configuration is committed.
  bool configuration_settled() const;
  bool IsVoter(NodeId id) const { return configuration().Contains(id); }
  // Whether `id` was kicked, as far as this node knows what is committed.
  bool WasKicked(NodeId id) const {
    return log_.ConfigurationAt(commit_).HasKicked(id);
  }
  // The term of the last entry that another leader has appended.
  // REQUIRES: leads().
  Term previous_term() const { return std::get<Leader>(role_).previous_term; }
  uint32_t committed_features() const {
    return log_.ConfigurationAt(commit_).features;
  }
  // Cluster time now, as a leader would stamp it.
  ClusterTime TimeAt(SlowInstant now) const;
  ClusterTime applied_time() const { return log_.TimeAt(applied_); }
  Counters counters() const;
  // The address of a voter or learner, if it is one.
  std::optional<Address> AddressOf(NodeId id) const;
  // Leading, and an entry of this term is committed.
  bool HasCommittedInTerm() const;
  SaveId last_save() const { return last_save_; }
  // The order to save that will hold what is pending, or the last one given.
  SaveId PendingSave() const;
  SaveId saved() const { return saved_; }
  // The leader counts on entries that this node has acknowledged and does not
  // have: nothing that it was restored from can be trusted (rule 21).
  bool has_lost_entries() const { return has_lost_entries_; }

  void CheckInvariants() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  // A follower or a learner. Its state is in leader_ and the election timer.
  struct Follower {
    friend bool operator==(const Follower&, const Follower&) = default;
  };
  // A candidate, or a node that first asks whether it would be elected.
  struct Candidacy {
    // PreVote: the term is not raised, and nothing is promised.
    bool is_pre_vote = true;
    // The last leader asked for it (TimeoutNow): voters that still hear that
    // leader vote all the same.
    bool is_transfer = false;
    // The voters that would vote for this node in the next term, itself among
    // them. Empty unless it is asking them.
    absl::btree_set<NodeId> pre_votes;
    // Those that have voted for it in this term; itself from the completion of
    // `own_vote` on. They count during later pre-votes, too (rule 36).
    absl::btree_set<NodeId> votes;
    // The order to save that holds this node's own vote, and when it was given;
    // none if this node has not stood in this term.
    SaveId own_vote;
    SlowInstant began;
    friend bool operator==(const Candidacy&, const Candidacy&) = default;
  };
  struct Leader {
    Replicator replicator;
    // The entry with which BecomeLeader() opened the term. Once it is
    // committed, reads and changes of voters may begin (rules 2 and 3). Set
    // once; at most log_.last_index().
    LogIndex opened_at;
    Term previous_term;  // of the entry before that one
    // Of the entries after commit_, without their headers.
    uint64_t uncommitted_bytes = 0;
    // When this leader next checks that a majority answered within an election
    // timeout (CheckQuorum). NoteStall() may put it off.
    SlowInstant next_quorum_check;
    // Until then, or until the term commits an entry, that check is not made:
    // the first answers may take as long as the votes did (rule 35).
    SlowInstant opening_until;
    // At the last of these checks: which saves were done, and since when that
    // has been so while one was under way.
    SaveId saved_before;
    SlowInstant save_since;
    bool was_handed_over = false;  // Candidacy::is_transfer
    // While a voter is to take over: which, and until when this leader waits
    // for that. TransferTo() sets it, FireTransfer() clears it.
    struct Transfer {
      NodeId heir;
      SlowInstant give_up_at;
      // The heir had the whole log and was sent TimeoutNow. Set once.
      bool is_asked = false;
      friend bool operator==(const Transfer&, const Transfer&) = default;
    };
    std::optional<Transfer> transfer;
    friend bool operator==(const Leader&, const Leader&) = default;
  };

  void Handle(SlowInstant now, NodeId from, const VoteRequest& m, Outbox& out);
  void Handle(SlowInstant now, NodeId from, const VoteReply& m, Outbox& out);
  void Handle(SlowInstant now, NodeId from, const Append& m, Outbox& out);
  void Handle(SlowInstant now, NodeId from, const AppendReply& m, Outbox& out);
  void Handle(SlowInstant now, NodeId from, const SnapshotChunk& m,
              Outbox& out);
  void Handle(SlowInstant now, NodeId from, const SnapshotReply& m,
              Outbox& out);
  void Handle(SlowInstant now, NodeId from, const TimeoutNow& m, Outbox& out);
  void Handle(SlowInstant now, NodeId from, const LeaveIntent& m, Outbox& out);
  void Handle(SlowInstant now, NodeId from, const LeaveReply& m, Outbox& out);

  // False for a term so far ahead that elections alone cannot have raised it.
  bool IsPlausible(Term term) const;

  // Elections.
  void SetTerm(Term term, NodeId vote);
  void BecomeFollower(SlowInstant now, Term term, NodeId leader);
  // Called before BecomeFollower(); without effect unless this node leads.
  void ObserveStepDown(LeadershipLost::Reason reason, NodeId by) const;
  void ObserveSilence(SlowInstant now) const;
  void ObserveVoters(const Configuration& configuration) const;
  void HearLeader(SlowInstant now, Term term, NodeId leader);
  // Asks all voters for their votes or, before that, whether they would vote.
  void Campaign(SlowInstant now, bool is_pre_vote, bool is_transfer,
                Outbox& out);
  void CountVotes(SlowInstant now, Outbox& out);
  void BecomeLeader(SlowInstant now, Outbox& out);
  void ResetElectionTimer(SlowInstant now);
  void DeferTo(SlowInstant now, NodeId candidate, const VoteRequest& request);
  bool is_saving_term() const { return saved_ < term_save_; }
  bool MayStand() const;
  bool IsUpToDate(LogIndex last_index, Term last_term) const;
  bool HearsLeader(SlowInstant now) const;
  // After this silence of its leader, a follower votes for another.
  absl::Duration LeaderTimeout(SlowInstant now) const;
  // A message between the leader and `follower` ends a silence.
  void NoteSilence(NodeId follower, SlowInstant since, SlowInstant now);

  // Replication, leader's side.
  void AppendOwn(SlowInstant now, EntryKind kind, SharedBytes payload,
                 const Configuration* configuration);
  void AppendConfiguration(SlowInstant now, const Configuration& next);
  // Never if `peer` is no follower.
  SlowInstant InstantOf(NodeId peer, SlowInstant Progress::*field) const;
  // Of the payload. REQUIRES: the log has the entry.
  uint64_t BytesOf(LogIndex index) const;
  Replicator::Source AsSource() const;
  // REQUIRES: leads().
  Replicator& replicator() { return std::get<Leader>(role_).replicator; }
  // Null if `peer` is no follower.
  const Progress* FindProgress(NodeId peer) const;
  bool AdmitReply(SlowInstant now, NodeId from, Term term);
  void AdvanceCommit(SlowInstant now, Outbox& out);
  void OnCommitted(SlowInstant now, LogIndex from, LogIndex to, Outbox& out);
  void HandOver(SlowInstant now, Outbox& out);
  void AskHeir(SlowInstant now, Outbox& out);
  void FireTransfer(SlowInstant now);
  bool DoesNotVote(NodeId id) const;
  void ConfirmReads();
  bool MayBeginReads() const;
  bool HasHungDisk(SlowInstant now);

  // Replication, follower's side.
  bool TakeEntries(SlowInstant now, const Append& m);
  bool IsSecondLeader(NodeId from, Term term) const;
  bool IsSound(const SnapshotChunk& m) const;
  bool FitsLog(LogIndex index, Term term, ClusterTime time) const;
  void ShowThatItHears(NodeId leader, AppendReply reply, Outbox& out);

  void NoteAppended(LogIndex index);
  void KeepSnapshot(const Snapshot& snapshot);
  void Send(NodeId to, ConsensusMessage message, SaveId after, Outbox& out);
  template <typename Make>
  void Note(const Make& text) const {
    NoteTo(observer_, text);
  }
  template <typename Make>
  void Observe(const Make& observation) const {
    ObserveTo(observer_, observation);
  }

  // Fixed.
  ConsensusOptions options_;
  NodeId self_;
  // For election timeouts.
  Random random_;
  // The payload of the entry with which this node opens a term. SetOpening().
  SharedBytes opening_;
  Observer* observer_;  // not owned; may be null

  // --- Saved: a process that restarts with its disk finds it again ----------

  // The highest term that this node has entered. Never falls, also over
  // restarts. At least log_.last_term(). SetTerm() only.
  Term term_;
  // For whom this node has voted in term_; none: not yet. Within a term it is
  // given once and never taken back (rule 6). SetTerm() only.
  NodeId vote_;
  // AppendOwn() of a leader and TakeEntries() of a follower add to it;
  // TakeEntries() truncates, but never at or below commit_.
  Log log_;
  // The newest snapshot that was taken or installed, if any.
  // log_.base_index() <= snapshot_->index <= applied_.
  std::optional<Snapshot> snapshot_;

  // --- Not saved ------------------------------------------------------------

  std::variant<Follower, Candidacy, Leader> role_;
  // Whom this node follows in term_; itself if it leads; none if it has heard
  // no leader in this term, or none for too long.
  NodeId leader_;
  // The last entry known to be committed: at a start that of the snapshot;
  // never falls. Raised by AdvanceCommit() of a leader, by Append, and by
  // InstallSnapshot(). applied_ <= commit_ <= log_.last_index().
  LogIndex commit_;
  // The last entry that the node has applied. AdvanceApplied(), one by one, and
  // InstallSnapshot().
  LogIndex applied_;
  // The local time at which the last entry became the last: cluster time goes
  // on from there (engine/client/README.md, lemma 1). Set whenever the end of
  // the log changes, and at a start. An earlier value would make cluster time
  // run fast; a later one only delays expiries.
  SlowInstant anchor_;
  // When an append or a chunk of a snapshot last came from a leader of a term
  // that was not over; counts while it follows leader_. HearLeader() only.
  SlowInstant last_heard_leader_;
  // The last round of leader_ that an append named (rule 26).
  uint64_t heard_round_ = 0;
  // When this node stands for election or, as a learner, gives up its leader.
  // Never: it leads, or it does not vote and follows nobody.
  SlowInstant election_deadline_ = SlowInstant::Never();
  // At least ConsensusOptions::election_timeout. SetRoundTrip() only.
  absl::Duration election_timeout_;
  LossDetector loss_;
  // The last term whose pre-candidate this node has let go first (rule 36).
  Term deferred_in_;
  Term last_handover_;
  // A member that asked to leave.
  struct Leaver {
    SlowInstant heard;  // when its last intent came
    // The leaver's own clock when it sent that, in ns: for LeaveReply only.
    uint64_t asked_at = 0;
    uint64_t present = 0;  // whom it knew then: LeaveIntent::present
  };
  // Of a leader; empty otherwise. At most limits::kMembersMax. Those that have
  // been silent for long are dropped by ForgetSilentLeavers().
  absl::btree_map<NodeId, Leaver> leaving_;
  // The term in which the leader permitted this node to leave; nothing: not
  // yet. Has no effect once term_ is higher.
  std::optional<Term> let_go_in_;

  // --- Saves ----------------------------------------------------------------
  //
  // A truncation cuts pending_, saves_in_flight_ and stable_, so that a late
  // completion does not vouch for entries that were replaced (rule 12).

  // What has changed since the last order to save; valid if has_pending_.
  // Flush() makes it the next order.
  StateChange pending_;
  bool has_pending_ = false;
  // The last order that was given, and the last that is done. Both rise;
  // saved_ <= last_save_. Flush() and NoteSaved().
  SaveId last_save_;
  SaveId saved_;
  // The order that holds term_ and vote_. SetTerm() only.
  SaveId term_save_;
  // (order, last index of the log that is saved when it is done) of the orders
  // that are not done, oldest first.
  std::deque<std::pair<SaveId, LogIndex>> saves_in_flight_;
  // Since when the disk has been busy with the oldest of these.
  SlowInstant saving_since_;
  absl::Duration save_time_;  // of the last save that is done
  // How far this node's log is saved: what a leader counts for itself. At most
  // log_.last_index(). NoteSaved() raises it; a truncation and
  // InstallSnapshot() may lower it.
  LogIndex stable_;
  bool has_lost_entries_ = false;  // never becomes false again

  // --- A snapshot on its way in ---------------------------------------------

  // The snapshot whose chunks are being gathered, from offset 0; each is saved,
  // too. A chunk of another leader, snapshot or size starts again from nothing.
  std::optional<SnapshotPart> incoming_;
  // A complete snapshot, and who sent it. The node takes some time to decode
  // it, and then installs or rejects it.
  std::optional<Snapshot> arrived_;
  NodeId arrived_from_;

  ReadIndex reads_;
  // Without what the Replicator of the present term has counted.
  Counters counters_;
};

const char* RoleName(Consensus::Role role);

}  // namespace cachalot

#endif  // ENGINE_CONSENSUS_CONSENSUS_H_
