#include <algorithm>
#include <sstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/consensus/consensus.h"
#include "engine/consensus/quorum.h"
#include "engine/types/features.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"

// What a leader appends and commits. Replicator sends it to the followers.

namespace cachalot {

Replicator::Source Consensus::AsSource() const {
  return {.options = options_,
          .self = self_,
          .term = term_,
          .log = log_,
          .commit = commit_,
          .snapshot = snapshot_,
          .timeout = election_timeout_,
          .save_time = save_time_,
          .is_settled = configuration_settled(),
          .may_defer = CanChangeVoters(),
          .observer = observer_};
}

void Consensus::BecomeLeader(SlowInstant now, Outbox& out) {
  deferred_in_ = Term();
  ++counters_.elections_won;
  const Candidacy& candidacy = std::get<Candidacy>(role_);
  Leader leader = {
      .replicator = Replicator(AsSource(), now),
      .next_quorum_check = now + election_timeout_,
      .opening_until = now + 2 * std::min(now - candidacy.began,
                                          limits::AdaptedTimeoutMax()),
      .saved_before = saved_,
      .save_since = now,
      .was_handed_over = candidacy.is_transfer};
  for (LogIndex i = log_.last_index(); i > commit_; i = i.Previous()) {
    leader.uncommitted_bytes += BytesOf(i);
  }
  leader.previous_term = log_.last_term();
  role_ = std::move(leader);
  leader_ = self_;
  election_deadline_ = SlowInstant::Never();
  incoming_.reset();
  arrived_.reset();
  Observe([&] { return LeadershipWon{term_}; });
  Note([&] {
    return absl::StrCat("has the votes -> leader of term ", term_.value());
  });
  // The first leader of a cluster logs the founders' configuration, so that
  // nodes which receive only the log learn of the voters.
  if (log_.configuration_index() == LogIndex()) {
    const Configuration founders = configuration();
    AppendConfiguration(now, founders);
  }
  // Rule 1: entries of former terms commit through one of this term.
  AppendOwn(now, EntryKind::kCommands, opening_, nullptr);
  std::get<Leader>(role_).opened_at = log_.last_index();
  replicator().Open(AsSource(), now, out);
}

void Consensus::SetLearners(SlowInstant now,
                            const std::vector<Voter>& learners) {
  if (leads()) replicator().SetLearners(AsSource(), now, learners);
}

const Progress* Consensus::FindProgress(NodeId peer) const {
  const Leader* leader = std::get_if<Leader>(&role_);
  return leader == nullptr ? nullptr : leader->replicator.Find(peer);
}

SlowInstant Consensus::InstantOf(NodeId peer,
                                 SlowInstant Progress::*field) const {
  const Progress* progress = FindProgress(peer);
  return progress == nullptr ? SlowInstant::Never() : progress->*field;
}

absl::Duration Consensus::AnswerPatience(NodeId peer) const {
  const Progress* progress = FindProgress(peer);
  return progress == nullptr ? election_timeout_
                             : progress->Patience(election_timeout_);
}

absl::Duration Consensus::SavePatience() const {
  return std::get<Leader>(role_).replicator.SavePatience(AsSource());
}

uint64_t Consensus::AnsweredRound(NodeId peer) const {
  const Progress* progress = FindProgress(peer);
  return progress == nullptr ? 0 : progress->read_round;
}

bool Consensus::HasAnswered(NodeId peer) const {
  const Progress* progress = FindProgress(peer);
  return progress != nullptr && progress->has_answered;
}

// --- Appending --------------------------------------------------------------

void Consensus::AppendOwn(SlowInstant now, EntryKind kind, SharedBytes payload,
                          const Configuration* configuration) {
  // Cluster time continues from the last entry, plus what has passed here since
  // that entry became the last. Nothing else may move it.
  const ClusterTime time = TimeAt(now);
  log_.Append(Entry{.term = term_,
                    .time = time,
                    .kind = kind,
                    .payload = std::move(payload)},
              configuration);
  anchor_ = now;
  std::get<Leader>(role_).uncommitted_bytes += BytesOf(log_.last_index());
  NoteAppended(log_.last_index());
}

void Consensus::AppendConfiguration(SlowInstant now,
                                    const Configuration& next) {
  AppendOwn(now, EntryKind::kConfiguration,
            SharedBytes(EncodeConfiguration(next)), &next);
}

uint64_t Consensus::BytesOf(LogIndex index) const {
  return log_.Find(index)->payload.size();
}

bool Consensus::Propose(SlowInstant now, std::string payload) {
  CHECK(leads());
  if (is_handing_over()) return false;
  if (std::get<Leader>(role_).uncommitted_bytes >
      options_.portions.uncommitted_bytes) {
    return false;
  }
  AppendOwn(now, EntryKind::kCommands, SharedBytes(std::move(payload)),
            nullptr);
  return true;
}

bool Consensus::HasCommittedInTerm() const {
  const Leader* leader = std::get_if<Leader>(&role_);
  return leader != nullptr && commit_ >= leader->opened_at;
}

// An entry of this term is committed (rule 3), and no change is in flight (rule
// 4).
bool Consensus::CanChangeVoters() const {
  return HasCommittedInTerm() && configuration_settled() && !is_handing_over();
}

// The first of two steps (rule 3; dissertation, 4.3): from this entry on a
// quorum needs majorities of both lists. OnCommitted() makes the second step.
void Consensus::ChangeVoters(SlowInstant now, std::vector<Voter> voters,
                             NodeId kicked) {
  CHECK(CanChangeVoters());
  CHECK(!voters.empty());
  std::sort(voters.begin(), voters.end());
  Configuration joint = configuration();
  joint.outgoing = std::exchange(joint.voters, std::move(voters));
  if (!kicked.IsNone()) {
    if (joint.kicked.size() >= limits::kKickedMax) {
      joint.kicked.erase(joint.kicked.begin());
    }
    joint.kicked.push_back(kicked);
  }
  ObserveVoters(joint);
  Note([&] {
    return (std::ostringstream() << "change of voters " << joint).str();
  });
  AppendConfiguration(now, joint);
  replicator().SyncFollowers(AsSource(), now);
}

// The voters stay, so one step suffices.
void Consensus::AllowSessions(SlowInstant now, absl::Duration ttl_max) {
  CHECK(CanChangeVoters());
  CHECK(ttl_max > configuration().session_ttl_max);
  Configuration next = configuration();
  next.session_ttl_max = ttl_max;
  Note([&] {
    return absl::StrCat("sessions of up to ", absl::FormatDuration(ttl_max),
                        " from here on");
  });
  AppendConfiguration(now, next);
}

// As above.
void Consensus::LimitValidity(SlowInstant now, absl::Duration validity_max) {
  CHECK(CanChangeVoters());
  Configuration next = configuration();
  next.validity_max = validity_max;
  AppendConfiguration(now, next);
}

// As above.
void Consensus::EnableFeatures(SlowInstant now, uint32_t features) {
  CHECK(CanChangeVoters());
  Configuration next = configuration();
  next.features |= features;
  next.is_new = false;
  next.finalize_at = ClusterTime();
  Note(
      [&] { return absl::StrCat("features ", next.features, " are enabled"); });
  AppendConfiguration(now, next);
}

// As above.
void Consensus::EnableBaseFeatures(SlowInstant now) {
  CHECK(CanChangeVoters());
  Configuration next = configuration();
  next.features |= kBaseFeatures;
  next.finalize_at = ClusterTime();
  Note([] { return std::string("the base features are enabled"); });
  AppendConfiguration(now, next);
}

// As above.
void Consensus::ScheduleFinalization(SlowInstant now, ClusterTime at) {
  CHECK(CanChangeVoters());
  Configuration next = configuration();
  next.finalize_at = at;
  next.scheduled_in = term_;
  AppendConfiguration(now, next);
}

// As above.
void Consensus::MoveVoters(SlowInstant now, std::vector<Voter> voters) {
  CHECK(CanChangeVoters());
  CHECK(IdsOf(voters) == IdsOf(configuration().voters));
  Configuration next = configuration();
  next.voters = std::move(voters);
  Note([&] {
    return (std::ostringstream() << "voters have moved " << next).str();
  });
  AppendConfiguration(now, next);
}

// --- Followers --------------------------------------------------------------

bool Consensus::IsHeartbeatDue(SlowInstant now) const {
  const Leader* const leader = std::get_if<Leader>(&role_);
  return leader != nullptr && leader->replicator.IsHeartbeatDue(now);
}

void Consensus::PollFollowers(SlowInstant now, Outbox& out) {
  replicator().PollFollowers(AsSource(), now, out);
}

void Consensus::NoteLinkDown(NodeId peer) {
  if (leads()) replicator().NoteLinkDown(peer);
}

// Whether a reply of `term` is a follower's to this leader. A later term ends
// this node's.
bool Consensus::AdmitReply(SlowInstant now, NodeId from, Term term) {
  if (term > term_) {
    Note([&] {
      return absl::StrCat(from.ToShortString(), " is in term ", term.value(),
                          " -> step down");
    });
    ObserveStepDown(LeadershipLost::Reason::kHigherTerm, from);
    BecomeFollower(now, term, NodeId());
  }
  return term == term_ && FindProgress(from) != nullptr;
}

void Consensus::Handle(SlowInstant now, NodeId from, const AppendReply& m,
                       Outbox& out) {
  if (!AdmitReply(now, from, m.term)) return;
  if (m.index > log_.last_index()) {
    ++counters_.malformed;
    return;
  }
  NoteSilence(from, LastAnswer(from), now);
  const bool has_saved = replicator().Take(AsSource(), now, from, m);
  ConfirmReads();
  if (!has_saved) return;
  AdvanceCommit(now, out);
  AskHeir(now, out);
}

void Consensus::Handle(SlowInstant now, NodeId from, const SnapshotReply& m,
                       Outbox& out) {
  if (!AdmitReply(now, from, m.term)) return;
  const bool has_saved = replicator().Take(AsSource(), now, from, m);
  ConfirmReads();
  if (has_saved) AdvanceCommit(now, out);
}

// --- Committing -------------------------------------------------------------

void Consensus::AdvanceCommit(SlowInstant now, Outbox& out) {
  Leader& leader = std::get<Leader>(role_);
  const LogIndex agreed =
      QuorumValue<LogIndex>(configuration(), [&](NodeId id) {
        if (id == self_) return stable_;
        const Progress* found = FindProgress(id);
        return found == nullptr ? LogIndex() : found->match;
      });
  // Rule 1 (Raft, figure 8): counting commits entries of this term only.
  if (agreed <= commit_ || log_.TermAt(agreed) != term_) return;
  const LogIndex before = commit_;
  while (commit_ < agreed) {
    commit_ = commit_.Next();
    leader.uncommitted_bytes -= BytesOf(commit_);
  }
  OnCommitted(now, before, commit_, out);
}

void Consensus::OnCommitted(SlowInstant now, LogIndex from, LogIndex to,
                            Outbox& out) {
  const Leader& leader = std::get<Leader>(role_);
  const LogIndex changed_at = log_.configuration_index();
  const bool just_committed = from < changed_at && changed_at <= to;
  // A change that a former leader began is finished as soon as this term has
  // committed (rules 3 and 16: by the index of the configuration, once).
  const bool inherited =
      from < leader.opened_at && leader.opened_at <= to && changed_at <= to;
  if (!just_committed && !inherited) return;
  if (configuration().IsJoint()) {
    Configuration next = configuration();
    next.outgoing.clear();
    ObserveVoters(next);
    Note([&] { return (std::ostringstream() << "voters are " << next).str(); });
    AppendConfiguration(now, next);
    replicator().SyncFollowers(AsSource(), now);
    return;
  }
  for (const auto& [id, leaver] : leaving_) {
    if (id == self_ || !DoesNotVote(id)) continue;
    Send(id, LeaveReply{.term = term_, .asked_at = leaver.asked_at}, SaveId(),
         out);
  }
  // Tell the voters that were removed.
  for (const auto& [peer, progress] : replicator().followers()) {
    const bool is_out = !IsVoter(peer) && log_.VotesSince(from, peer);
    if (is_out) replicator().Tell(AsSource(), now, peer, out);
  }
  replicator().SyncFollowers(AsSource(), now);
  if (!IsVoter(self_)) HandOver(now, out);
}

// --- Reads (dissertation, 6.4) ----------------------------------------------

void Consensus::RequestRead(uint64_t read) {
  CHECK(leads());
  reads_.Add(read);
}

// Rule 2: no read before this term has committed an entry.
bool Consensus::MayBeginReads() const {
  return reads_.has_new() && HasCommittedInTerm();
}

// A read is confirmed by a quorum that has answered a round which began after
// the read came (rule 2).
void Consensus::ConfirmReads() {
  if (!reads_.has_unconfirmed()) return;
  const auto confirmed = QuorumValue<uint64_t>(configuration(), [&](NodeId id) {
    return id == self_ ? last_round() : AnsweredRound(id);
  });
  reads_.Confirm(confirmed, commit_);
}

// --- The end of a turn ------------------------------------------------------

bool Consensus::NeedsFlush() const {
  if (has_pending_) return true;
  const Leader* leader = std::get_if<Leader>(&role_);
  return leader != nullptr &&
         (leader->replicator.needs_flush() || MayBeginReads());
}

// All that the turn has to save becomes one order (rule 10).
std::optional<SaveState> Consensus::Flush(SlowInstant now, Outbox& out) {
  if (leads()) {
    const bool has_new_round = MayBeginReads();
    if (has_new_round) reads_.Assign(replicator().BeginReadRound());
    replicator().Flush(AsSource(), now, has_new_round, out);
    ConfirmReads();
  }
  if (!has_pending_) return std::nullopt;
  last_save_ = last_save_.Next();
  if (saves_in_flight_.empty()) saving_since_ = now;
  saves_in_flight_.emplace_back(last_save_, log_.last_index());
  has_pending_ = false;
  return SaveState{.save = last_save_,
                   .change = std::exchange(pending_, StateChange())};
}

}  // namespace cachalot
