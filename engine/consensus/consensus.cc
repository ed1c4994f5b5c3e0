#include "engine/consensus/consensus.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/overloaded.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"

// The start, timers, what is saved, and views. Votes are in consensus_votes.cc,
// the follower's side of replication in consensus_follower.cc, the leader's in
// consensus_leader.cc and Replicator, leaving in consensus_leaving.cc, a change
// of the leader on request in consensus_transfer.cc.

namespace cachalot {

namespace {

// Each election raises the term by one, so not even years of absence explain a
// greater difference. A forged term above it could use up the range of terms.
constexpr uint64_t kTermJumpMax = uint64_t{1} << 32;
// The highest term that a node without term and log takes from its cluster.
constexpr uint64_t kFirstTermMax = uint64_t{1} << 48;

Term TermOf(const ConsensusMessage& message) {
  return std::visit(Overloaded{[](const LeaveIntent&) { return Term(); },
                               [](const auto& m) { return m.term; }},
                    message);
}

// After so many election timeouts without a message a learner gives up its
// leader. Longer than a voter waits, since a learner does not stand for
// election.
constexpr int kLearnerElectionTimeouts = 4;

// While a leader sends a snapshot the log may become so many times longer than
// otherwise. A receiver that takes longer needs another snapshot.
constexpr uint64_t kPatienceWithTransfers = 8;
// The log is never much longer, however large the snapshot is: each entry takes
// far more memory than its bytes.
constexpr size_t kEntriesMax = size_t{1} << 18;
// Of entries that the log has dropped.
constexpr size_t kFreedPerTimer = 64;

}  // namespace

const char* RoleName(Consensus::Role role) {
  switch (role) {
    case Consensus::Role::kFollower:
      return "follower";
    case Consensus::Role::kPreCandidate:
      return "pre-candidate";
    case Consensus::Role::kCandidate:
      return "candidate";
    case Consensus::Role::kLeader:
      return "leader";
  }
  return "?";
}

Consensus::Consensus(const Consensus& other) = default;
Consensus& Consensus::operator=(const Consensus& other) = default;
Consensus::Consensus(Consensus&& other) noexcept = default;
Consensus& Consensus::operator=(Consensus&& other) noexcept = default;
Consensus::~Consensus() = default;

Consensus::Consensus(ConsensusOptions options, NodeId self, Random random,
                     SlowInstant now, Observer* observer)
    : options_(options),
      self_(self),
      random_(random),
      observer_(observer),
      anchor_(now),
      election_timeout_(options.election_timeout) {}

void Consensus::SetOpening(std::string payload) {
  opening_ = SharedBytes(std::move(payload));
}

void Consensus::NumberSavesFrom(SaveId last) {
  CHECK(last_save_ == SaveId());
  last_save_ = saved_ = last;
}

void Consensus::Restore(SlowInstant now, const SavedState& saved) {
  CHECK(log_.last_index() == LogIndex());
  CHECK(term_ == Term());
  if (saved.snapshot.has_value()) {
    snapshot_ = saved.snapshot;
    log_.Reset(*saved.snapshot);
    commit_ = applied_ = snapshot_->index;
  }
  for (const Entry& entry : saved.entries) {
    if (entry.kind == EntryKind::kCommands) {
      log_.Append(entry);
      continue;
    }
    const absl::StatusOr<Configuration> configuration =
        DecodeConfiguration(entry.payload.view());
    CHECK(configuration.ok()) << configuration.status();
    log_.Append(entry, &*configuration);
  }
  // Rule 10: the term is not behind this node's own log.
  term_ = std::max(saved.term, log_.last_term());
  vote_ = term_ == saved.term ? saved.vote : NodeId();
  stable_ = log_.last_index();
  incoming_ = saved.incoming;
  anchor_ = now;
  ResetElectionTimer(now);
}

void Consensus::Found(SlowInstant now, Configuration founders, Outbox& out) {
  CHECK(log_.last_index() == LogIndex());
  CHECK(configuration().voters.empty());
  CHECK(!founders.IsJoint());
  std::sort(founders.voters.begin(), founders.voters.end());
  // The log is empty after its base, index 0, which carries the founders'
  // configuration.
  Snapshot birth;
  birth.configuration = std::move(founders);
  CHECK(birth.configuration.Contains(self_));
  log_.Reset(birth);
  anchor_ = now;
  KeepSnapshot(birth);
  Campaign(now, /*is_pre_vote=*/false, /*is_transfer=*/false, out);
}

void Consensus::Receive(SlowInstant now, NodeId from,
                        const ConsensusMessage& message, Outbox& out) {
  if (!IsPlausible(TermOf(message))) {
    ++counters_.malformed;
    return;
  }
  std::visit([&](const auto& m) { Handle(now, from, m, out); }, message);
}

bool Consensus::IsPlausible(Term term) const {
  const bool knows_nothing = term_ == Term() && log_.last_index() == LogIndex();
  const uint64_t term_max =
      knows_nothing ? kFirstTermMax : term_.value() + kTermJumpMax;
  return term.value() <= term_max;
}

// --- Timers -----------------------------------------------------------------

void Consensus::FireTimers(SlowInstant now, Outbox& out) {
  log_.FreeDropped(kFreedPerTimer);
  if (Leader* leader = std::get_if<Leader>(&role_)) {
    FireTransfer(now);
    // CheckQuorum: a leader that no majority answers steps down (rule 8).
    if (leader->next_quorum_check <= now) {
      leader->next_quorum_check = now + election_timeout_;
      if (HasHungDisk(now)) {
        Note([] { return "its disk hangs -> step down"; });
        ObserveStepDown(LeadershipLost::Reason::kDiskHangs, NodeId());
        BecomeFollower(now, term_, NodeId());
        return;
      }
      const bool is_opening =
          now < leader->opening_until && !HasCommittedInTerm();
      if (!is_opening && !leader->replicator.HeardFromQuorum(
                             AsSource(), now, loss_.FollowerSilenceMax(now))) {
        Note([&] {
          return absl::StrCat("no quorum for ",
                              absl::FormatDuration(election_timeout_),
                              " -> step down");
        });
        ObserveStepDown(LeadershipLost::Reason::kNoQuorum, NodeId());
        BecomeFollower(now, term_, NodeId());
        return;
      }
    }
    leader->replicator.FireTimers(AsSource(), now, out);
    return;
  }
  if (election_deadline_ > now) return;
  ObserveSilence(now);
  if (!MayStand()) {
    // Another node may lead by now and not know of this learner.
    leader_ = NodeId();
    election_deadline_ = SlowInstant::Never();
    return;
  }
  // Another term would only begin another save (rule 26).
  if (is_saving_term()) {
    leader_ = NodeId();
    ResetElectionTimer(now);
    return;
  }
  Campaign(now, /*is_pre_vote=*/true, /*is_transfer=*/false, out);
}

void Consensus::NoteSilence(NodeId follower, SlowInstant since,
                            SlowInstant now) {
  const absl::Duration interval = options_.heartbeat_interval;
  // Learners get fewer heartbeats.
  if (now - since > interval + interval && IsVoter(follower))
    loss_.NoteStall(since, now);
}

absl::Duration Consensus::LeaderTimeout(SlowInstant now) const {
  if (leader_.IsNone()) return election_timeout_;
  return std::max(election_timeout_, loss_.LeaderSilenceMax(now));
}

void Consensus::SetRoundTrip(absl::Duration trip) {
  loss_.set_round_trip(trip);
  election_timeout_ = std::max(options_.election_timeout,
                               std::min(2 * trip, limits::AdaptedTimeoutMax()));
}

absl::Duration Consensus::SaveTime(SlowInstant now) const {
  return saves_in_flight_.empty() ? save_time_
                                  : std::max(save_time_, now - saving_since_);
}

// Rule 22.
bool Consensus::HasHungDisk(SlowInstant now) {
  Leader& leader = std::get<Leader>(role_);
  if (saves_in_flight_.empty() || leader.saved_before != saved_) {
    leader.saved_before = saved_;
    leader.save_since = now;
  }
  return leader.replicator.HasFasterDisk(AsSource(), leader.save_since, now);
}

SlowInstant Consensus::NextDeadline() const {
  if (const Leader* leader = std::get_if<Leader>(&role_)) {
    const SlowInstant transfer_ends = leader->transfer.has_value()
                                          ? leader->transfer->give_up_at
                                          : SlowInstant::Never();
    return std::min({leader->replicator.NextDeadline(),
                     leader->next_quorum_check, transfer_ends});
  }
  return election_deadline_;
}

// Puts off CheckQuorum or the election, so that the messages that are waiting
// are handled first (rule 20).
void Consensus::NoteStall(SlowInstant now, absl::Duration lateness) {
  // Once the waiting messages are read, one election timeout is enough.
  const absl::Duration grace = std::min(lateness, election_timeout_);
  if (Leader* leader = std::get_if<Leader>(&role_)) {
    leader->next_quorum_check =
        std::max(leader->next_quorum_check, now + grace);
    return;
  }
  if (election_deadline_ != SlowInstant::Never()) {
    election_deadline_ = std::max(election_deadline_, now + grace);
  }
}

// A voter, or one whose removal may not be committed yet. It is possible that
// only removed voters have the entry that removes them. Those who stay lack it
// and cannot win an election; a removed voter must lead until the entry is
// committed (dissertation, 4.2.2).
bool Consensus::MayStand() const { return log_.VotesSince(commit_, self_); }

void Consensus::ResetElectionTimer(SlowInstant now) {
  if (!MayStand()) {
    election_deadline_ =
        leader_.IsNone() ? SlowInstant::Never()
                         : now + kLearnerElectionTimeouts * election_timeout_;
    return;
  }
  // In (T, 2T]: within T of hearing a leader this node refuses its vote to
  // others, so it does not stand itself before T has passed.
  election_deadline_ = now + LeaderTimeout(now) +
                       random_.Between(absl::Nanoseconds(1), election_timeout_);
}

// --- What is saved ----------------------------------------------------------

SaveId Consensus::PendingSave() const {
  return has_pending_ ? last_save_.Next() : last_save_;
}

void Consensus::NoteAppended(LogIndex index) {
  std::vector<Entry>& entries = pending_.entries;
  if (entries.empty() || index < pending_.first) {
    entries.clear();
    pending_.first = index;
  }
  const uint64_t kept = index.value() - pending_.first.value();
  CHECK(kept <= entries.size()) << "a gap before " << index;
  entries.resize(static_cast<size_t>(kept));
  entries.push_back(*log_.Find(index));
  has_pending_ = true;
}

// Pending entries are saved although the snapshot covers them: they say what
// they replace on the disk, and with them the disk can write the snapshot
// later.
void Consensus::KeepSnapshot(const Snapshot& snapshot) {
  pending_.snapshot = snapshot;
  has_pending_ = true;
}

// What is saved now counts: a candidate's own vote, a leader's own entries
// (rule 11).
void Consensus::NoteSaved(SlowInstant now, SaveId save, Outbox& out) {
  CHECK(save <= last_save_) << "save " << save << " was never ordered";
  const bool was_saving_term = is_saving_term();
  saved_ = std::max(saved_, save);
  if (!saves_in_flight_.empty() && saves_in_flight_.front().first <= save) {
    save_time_ = now - std::exchange(saving_since_, now);
  }
  while (!saves_in_flight_.empty() && saves_in_flight_.front().first <= save) {
    stable_ = std::max(stable_, saves_in_flight_.front().second);
    saves_in_flight_.pop_front();
  }
  if (was_saving_term && !is_saving_term() && !vote_.IsNone() &&
      leader_.IsNone()) {
    // The vote or the request leaves only now, and other disks may be as slow
    // (rule 26).
    ResetElectionTimer(now);
    election_deadline_ =
        election_deadline_ + std::min(save_time_, Replicator::SaveStallMin());
    Candidacy* candidacy = std::get_if<Candidacy>(&role_);
    if (candidacy != nullptr && vote_ == self_) {
      candidacy->votes.insert(self_);
      CountVotes(now, out);
    }
  }
  if (leads()) AdvanceCommit(now, out);
}

bool Consensus::wants_compaction() const {
  const uint64_t keep = options_.compact_keep_entries;
  const uint64_t applied = applied_.value() - log_.base_index().value();
  const Leader* const leader = std::get_if<Leader>(&role_);
  // Who is being sent a snapshot will need the entries behind it.
  const uint64_t patience =
      leader != nullptr && leader->replicator.IsSendingSnapshots(log_)
          ? kPatienceWithTransfers
          : 1;
  // A snapshot of many locks costs more than a log that is much shorter.
  if (snapshot_.has_value() && log_.bytes() < snapshot_->table.size() / 4 &&
      log_.size() < patience * kEntriesMax) {
    return false;
  }
  if (log_.bytes() >= patience * options_.compact_after_bytes) {
    // Not while most of the log is yet to be applied: compaction would free
    // little.
    return 2 * applied >= log_.size();
  }
  return applied > keep &&
         applied - keep >= patience * options_.compact_after_entries;
}

void Consensus::StoreSnapshot(SlowInstant now, LogIndex index,
                              absl::Cord table) {
  CHECK(log_.base_index() <= index && index <= applied_);
  const bool compacts = wants_compaction();
  Snapshot snapshot{.index = index,
                    .term = log_.TermAt(index),
                    .time = log_.TimeAt(index),
                    // In force at its last entry, not the newest (rule 4).
                    .configuration = log_.ConfigurationAt(index),
                    .table = std::move(table)};
  Note([&] {
    return absl::StrCat("snapshot up to ", index.value(), ", ",
                        snapshot.table.size(), " bytes");
  });
  if (compacts) {
    const uint64_t keep =
        log_.bytes() >= options_.compact_after_bytes
            ? 0
            : std::min(options_.compact_keep_entries, index.value());
    LogIndex base(index.value() - keep);
    if (leads()) base = replicator().LimitCompaction(AsSource(), base);
    log_.Compact(std::max(log_.base_index(), base));
    KeepSnapshot(snapshot);
  }
  snapshot_ = std::move(snapshot);
  if (!leads()) return;
  replicator().NoteSnapshotStored();
  replicator().SyncFollowers(AsSource(), now);
}

const Entry* Consensus::NextCommitted() const {
  return applied_ < commit_ ? log_.Find(applied_.Next()) : nullptr;
}

void Consensus::AdvanceApplied() {
  CHECK(applied_ < commit_);
  applied_ = applied_.Next();
  ++counters_.entries_committed;
}

// --- Views and checks -------------------------------------------------------

Consensus::Role Consensus::role() const {
  return std::visit(Overloaded{[](const Follower&) { return Role::kFollower; },
                               [](const Candidacy& c) {
                                 return c.is_pre_vote ? Role::kPreCandidate
                                                      : Role::kCandidate;
                               },
                               [](const Leader&) { return Role::kLeader; }},
                    role_);
}

Consensus::Counters Consensus::counters() const {
  Counters counters = counters_;
  if (const Leader* leader = std::get_if<Leader>(&role_)) {
    counters.snapshots_sent += leader->replicator.snapshots_sent();
  }
  return counters;
}

Promised Consensus::promised() const {
  return {.term = term_,
          .index = log_.last_term() == term_ ? log_.last_index() : LogIndex(),
          .has_voted = !vote_.IsNone()};
}

void Consensus::ObserveVoters(const Configuration& configuration) const {
  Observe([&] {
    return VotersChanged{.voters = IdsOf(configuration.voters),
                         .outgoing = IdsOf(configuration.outgoing)};
  });
}

bool Consensus::configuration_settled() const {
  return !configuration().IsJoint() && log_.configuration_index() <= commit_;
}

ClusterTime Consensus::TimeAt(SlowInstant now) const {
  return log_.last_time() + std::max(now - anchor_, absl::ZeroDuration());
}

std::optional<Address> Consensus::AddressOf(NodeId id) const {
  for (const auto* voters :
       {&configuration().voters, &configuration().outgoing}) {
    for (const Voter& voter : *voters) {
      if (voter.id == id) return voter.address;
    }
  }
  if (const Leader* leader = std::get_if<Leader>(&role_)) {
    for (const Voter& learner : leader->replicator.learners()) {
      if (learner.id == id) return learner.address;
    }
  }
  return std::nullopt;
}

void Consensus::Send(NodeId to, ConsensusMessage message, SaveId after,
                     Outbox& out) {
  Outgoing& outgoing = out.sends.emplace_back();
  outgoing.to = to;
  outgoing.channel = Outgoing::Channel::kStream;
  std::visit([&outgoing](auto& m) { outgoing.message = std::move(m); },
             message);
  outgoing.after = after <= saved_ ? SaveId() : after;
}

void Consensus::CheckInvariants() const {
  CHECK(applied_ <= commit_);
  CHECK(commit_ <= log_.last_index());
  CHECK(log_.base_index() <= applied_);
  CHECK(stable_ <= log_.last_index());
  CHECK(log_.last_term() <= term_);
  CHECK(saved_ <= last_save_);
  if (snapshot_.has_value()) {
    CHECK(snapshot_->index <= applied_);
    CHECK(snapshot_->index >= log_.base_index());
  }
  if (const Leader* leader = std::get_if<Leader>(&role_)) {
    CHECK(leader_ == self_);
    CHECK(vote_ == self_);
    CHECK(leader->opened_at <= log_.last_index());
    uint64_t uncommitted_bytes = 0;
    for (LogIndex i = log_.last_index(); i > commit_; i = i.Previous()) {
      uncommitted_bytes += BytesOf(i);
    }
    CHECK(leader->uncommitted_bytes == uncommitted_bytes);
    for (const auto& [peer, progress] : leader->replicator.followers()) {
      CHECK(peer != self_);
      CHECK(progress.match < progress.next);
      CHECK(progress.match <= log_.last_index());
    }
  }
}

}  // namespace cachalot
