#include <algorithm>
#include <iterator>
#include <sstream>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/consensus/consensus.h"
#include "engine/consensus/quorum.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"

// The leader's side of Consensus: replication, commitment, reads, the change of
// voters, and the end of a turn.

namespace cachalot {
namespace {

// A follower that lacks no more entries than this is close behind: if it
// becomes a voter the next commits do not have to wait for it.
constexpr uint64_t kCloseEntries = 128;
// A chunk without an answer is sent again after so many heartbeats; after twice
// as many each time, but no longer than 2^kChunkRepeatsMax times that. It may
// still be on its way over a slow link.
constexpr int kChunkRetryHeartbeats = 4;
constexpr int kChunkRepeatsMax = 6;
// The entry that opens the first term. It always comes with the one before it,
// or a voter that has only that could be elected, and open the cluster without
// its quarantine (engine/birth/README.md, B5).
constexpr LogIndex kFirstOpening(2);
// The first chunk of a snapshot.
constexpr size_t kFirstChunkBytes = size_t{16} << 10;

// The least time between two appends to a voter for which no commit waits. If
// another voter stops, one commit is late by this much.
constexpr absl::Duration DeferralMax() { return absl::Milliseconds(1); }

// The progress of the follower `peer`; null if there is no leader's role, or it
// has no such follower.
template <typename Role>
auto FindProgress(Role* leader, NodeId peer)
    -> decltype(&leader->followers.begin()->second) {
  if (leader == nullptr) return nullptr;
  const auto found = leader->followers.find(peer);
  return found == leader->followers.end() ? nullptr : &found->second;
}

}  // namespace

void Consensus::BecomeLeader(SlowInstant now, Outbox& out) {
  ++counters_.elections_won;
  Leader leader;
  leader.next_heartbeat = now + options_.heartbeat_interval;
  leader.next_quorum_check = now + options_.election_timeout;
  leader.saved_before = saved_;
  leader.save_since = now;
  leader.rounds.push_back({leader.read_round, now, log_.last_index()});
  for (LogIndex i = log_.last_index(); i > commit_; i = i.Previous()) {
    leader.uncommitted_bytes += BytesOf(i);
  }
  role_ = std::move(leader);
  leader_ = self_;
  election_deadline_ = SlowInstant::Never();
  leaving_.clear();
  incoming_.reset();
  arrived_.reset();
  Observe([&] { return LeadershipWon{term_}; });
  Note([&] {
    return absl::StrCat("has the votes -> leader of term ", term_.value());
  });
  SyncFollowers(now);
  // The first leader of a cluster logs the founders' configuration, so that
  // nodes which receive only the log learn of the voters.
  if (log_.configuration_index() == LogIndex()) {
    const Configuration founders = configuration();
    AppendConfiguration(now, founders);
  }
  // Rule 1: entries of former terms commit through one of this term.
  AppendOwn(now, EntryKind::kCommands, opening_, nullptr);
  std::get<Leader>(role_).opened_at = log_.last_index();
  for (auto& [peer, progress] : std::get<Leader>(role_).followers) {
    SendAppend(now, peer, progress, /*with_entries=*/false, out);
  }
}

void Consensus::SyncFollowers(SlowInstant now) {
  Leader& leader = std::get<Leader>(role_);
  absl::btree_map<NodeId, Progress> kept;
  const auto keep = [&](const std::vector<Voter>& voters) {
    for (const Voter& voter : voters) {
      if (voter.id == self_ || kept.contains(voter.id)) continue;
      const auto known = leader.followers.find(voter.id);
      if (known != leader.followers.end()) {
        kept[voter.id] = std::move(known->second);
        continue;
      }
      Progress& progress = kept[voter.id];
      progress.next = log_.last_index().Next();
      progress.last_answer = progress.last_kept = progress.last_saved = now;
    }
  };
  keep(configuration().voters);
  keep(configuration().outgoing);
  // A voter that is being removed is told so; otherwise it would believe itself
  // a voter for ever (rule 18).
  keep(log_.ConfigurationAt(commit_).outgoing);
  keep(leader.learners);
  leader.followers = std::move(kept);
}

void Consensus::SetLearners(SlowInstant now,
                            const std::vector<Voter>& learners) {
  Leader* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || leader->learners == learners) return;
  leader->learners = learners;
  SyncFollowers(now);
  flush_requested_ = true;
}

SlowInstant Consensus::InstantOf(NodeId peer,
                                 SlowInstant Progress::*field) const {
  const Progress* progress = FindProgress(std::get_if<Leader>(&role_), peer);
  return progress == nullptr ? SlowInstant::Never() : progress->*field;
}

bool Consensus::HasAnswered(NodeId peer) const {
  const Progress* progress = FindProgress(std::get_if<Leader>(&role_), peer);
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
  SyncFollowers(now);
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
  Note(
      [&] { return absl::StrCat("features ", next.features, " are enabled"); });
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

// --- Sending ----------------------------------------------------------------

bool Consensus::IsHeartbeatDue(SlowInstant now) const {
  const Leader* const leader = std::get_if<Leader>(&role_);
  return leader != nullptr && leader->next_heartbeat <= now;
}

void Consensus::PollFollowers(SlowInstant now, Outbox& out) {
  for (auto& [peer, progress] : std::get<Leader>(role_).followers) {
    if (progress.mode != Progress::Mode::kReplicate) continue;
    SendAppend(now, peer, progress, /*with_entries=*/false, out);
  }
}

void Consensus::SendHeartbeats(SlowInstant now, Outbox& out) {
  Leader& leader = std::get<Leader>(role_);
  leader.next_heartbeat = now + options_.heartbeat_interval;
  BeginRound(now);
  const bool skips_learners =
      ++leader.learners_skipped < HeartbeatsPerLearnerHeartbeat();
  if (!skips_learners) leader.learners_skipped = 0;
  for (auto& [peer, progress] : leader.followers) {
    if (skips_learners && IsSteadyLearner(peer, progress)) continue;
    Replicate(now, peer, progress, /*is_heartbeat=*/true, out);
  }
}

bool Consensus::IsSteadyLearner(NodeId peer, const Progress& progress) const {
  return progress.mode == Progress::Mode::kReplicate &&
         progress.close_since != SlowInstant::Never() &&
         configuration_settled() && !IsVoter(peer);
}

// All learners together cost about as many heartbeats as two voters. A learner
// gives its leader up after four election timeouts, far later than the next.
int64_t Consensus::HeartbeatsPerLearnerHeartbeat() const {
  const int64_t learners = std::ssize(std::get<Leader>(role_).learners);
  if (learners < 4) return 1;
  return std::min(learners / 2, 3 * options_.election_timeout /
                                    (2 * options_.heartbeat_interval));
}

SlowInstant Consensus::FindDue(SlowInstant now, NodeId peer,
                               const Progress& progress) const {
  const uint64_t unsent =
      log_.last_index().Next().value() - progress.next.value();
  if (progress.mode != Progress::Mode::kReplicate || unsent == 0 ||
      unsent >= options_.portions.deferred_entries || !CanChangeVoters()) {
    return now;
  }
  // Compaction waits for these.
  if (snapshot_.has_value() && progress.next <= snapshot_->index) return now;
  if (IsSteadyLearner(peer, progress)) return SlowInstant::Never();
  // The voters that have saved the most make the quorum; of equals, the first.
  const auto is_preferred = [&](NodeId id) {
    if (id == self_) return true;
    const Progress* const other = FindProgress(&std::get<Leader>(role_), id);
    return other != nullptr && other->mode == Progress::Mode::kReplicate &&
           std::tie(other->match, peer) > std::tie(progress.match, id);
  };
  const bool is_spare =
      IsVoter(peer) && HasQuorum(configuration(), is_preferred);
  return is_spare ? progress.last_sent + DeferralMax() : now;
}

void Consensus::Replicate(SlowInstant now, NodeId peer, Progress& progress,
                          bool is_heartbeat, Outbox& out) {
  switch (progress.mode) {
    case Progress::Mode::kProbe:
      if (is_heartbeat) progress.awaits_answer = false;
      if (progress.awaits_answer) return;
      SendAppend(now, peer, progress, /*with_entries=*/!is_heartbeat, out);
      return;
    case Progress::Mode::kReplicate: {
      bool sent = false;
      const size_t window = static_cast<size_t>(options_.appends_in_flight_max);
      while (progress.mode == Progress::Mode::kReplicate &&
             progress.next <= log_.last_index() &&
             progress.in_flight.size() < window &&
             progress.bytes_in_flight < progress.window_bytes) {
        SendAppend(now, peer, progress, /*with_entries=*/true, out);
        sent = true;
      }
      if (!is_heartbeat || sent) return;
      // Rule 14: heartbeats are sent also if the window is full. Otherwise the
      // loss of the whole window would stop replication for ever.
      if (now - progress.last_sent >= options_.heartbeat_interval / 2) {
        SendAppend(now, peer, progress, /*with_entries=*/false, out);
      }
      return;
    }
    case Progress::Mode::kSnapshot:
      if (!progress.snapshot.has_value()) {
        // The log goes on from the last snapshot, however old that is.
        if (snapshot_.has_value() && snapshot_->index != LogIndex()) {
          progress.snapshot = snapshot_;
          progress.chunk_bytes = kFirstChunkBytes;
          ++counters_.snapshots_sent;
          SendChunk(now, peer, progress, out);
          return;
        }
        wants_snapshot_ = true;
      } else if (!progress.awaits_answer) {
        progress.chunk_repeats = 0;
        SendChunk(now, peer, progress, out);
        return;
      } else if (now - progress.last_sent >= (1 << progress.chunk_repeats) *
                                                 kChunkRetryHeartbeats *
                                                 options_.heartbeat_interval) {
        if (progress.chunk_repeats == kChunkRepeatsMax &&
            progress.snapshot_received == 0 &&
            progress.snapshot->index < log_.base_index()) {
          // It has been away for long, and the log does not go on from there.
          progress.BecomeSnapshot();
          return Replicate(now, peer, progress, is_heartbeat, out);
        }
        progress.chunk_repeats =
            std::min(progress.chunk_repeats + 1, kChunkRepeatsMax);
        SendChunk(now, peer, progress, out);
        return;
      }
      if (is_heartbeat) {
        SendAppend(now, peer, progress, /*with_entries=*/false, out);
      }
      return;
  }
}

void Consensus::SendAppend(SlowInstant now, NodeId peer, Progress& progress,
                           bool with_entries, Outbox& out) {
  if (progress.next <= log_.base_index()) {
    // What it needs is compacted.
    if (progress.mode != Progress::Mode::kSnapshot) {
      BeginSnapshot(peer, progress);
      Replicate(now, peer, progress, /*is_heartbeat=*/false, out);
      return;
    }
    progress.next = log_.first_index();
  }
  Append append{.term = term_,
                .previous_index = progress.next.Previous(),
                .commit = commit_,
                .read_round = std::get<Leader>(role_).read_round,
                .acknowledged = progress.match};
  append.previous_term = log_.TermAt(append.previous_index);
  size_t bytes = 0;
  if (with_entries) {
    const size_t enough = std::min<size_t>(
        options_.portions.append_bytes,
        progress.window_bytes - static_cast<size_t>(progress.bytes_in_flight));
    LogIndex index = progress.next;
    while (index <= log_.last_index()) {
      const Entry* entry = log_.Find(index);
      const size_t size = entry->payload.size();
      const bool is_full =
          append.entries.size() >= options_.portions.append_entries ||
          bytes + size > enough;
      if (is_full && !append.entries.empty() && index != kFirstOpening) break;
      bytes += size;
      append.entries.push_back(*entry);
      index = index.Next();
    }
  }
  if (progress.mode == Progress::Mode::kReplicate && !append.entries.empty()) {
    progress.next = LogIndex(progress.next.value() + append.entries.size());
    progress.in_flight.push_back(
        {.last = progress.next.Previous(), .bytes = bytes, .sent = now});
    progress.bytes_in_flight += bytes;
  }
  if (progress.mode == Progress::Mode::kProbe) progress.awaits_answer = true;
  if (progress.mode != Progress::Mode::kSnapshot) progress.last_sent = now;
  // Rule 11: an append promises nothing, so it need not wait for our own save.
  Send(peer, std::move(append), SaveId(), out);
}

void Consensus::BeginSnapshot(NodeId peer, Progress& progress) {
  Note([&] {
    return absl::StrCat(peer.ToShortString(), " is too far behind -> snapshot");
  });
  progress.BecomeSnapshot();
  flush_requested_ = true;
}

void Consensus::SendChunk(SlowInstant now, NodeId peer, Progress& progress,
                          Outbox& out) {
  const Snapshot& snapshot = *progress.snapshot;
  SnapshotChunk chunk{.term = term_,
                      .index = snapshot.index,
                      .index_term = snapshot.term,
                      .time = snapshot.time,
                      .configuration = snapshot.configuration,
                      .offset = progress.snapshot_received,
                      .total = snapshot.table.size(),
                      .read_round = std::get<Leader>(role_).read_round};
  chunk.bytes = std::string(snapshot.table.Subcord(
      static_cast<size_t>(chunk.offset),
      std::min<size_t>(progress.chunk_bytes,
                       options_.portions.snapshot_chunk_bytes)));
  progress.awaits_answer = true;
  progress.last_sent = now;
  Send(peer, std::move(chunk), SaveId(), out);
}

// --- Answers ----------------------------------------------------------------

void Consensus::BeginRound(SlowInstant now) {
  Leader& leader = std::get<Leader>(role_);
  leader.rounds.push_back({++leader.read_round, now, log_.last_index()});
  while (leader.rounds.size() > 1 &&
         now - leader.rounds.front().began >= SavePatience()) {
    leader.rounds.pop_front();
  }
}

// The round of heartbeats in which `read_round` was sent, or the oldest that is
// remembered.
const Consensus::Leader::Round& Consensus::RoundOf(uint64_t read_round) const {
  const Leader& leader = std::get<Leader>(role_);
  if (leader.rounds.back().number <= read_round) return leader.rounds.back();
  // `rounds` has those of heartbeats alone. A round of reads began after the
  // round of heartbeats before it.
  const auto after = std::upper_bound(
      leader.rounds.begin(), leader.rounds.end(), read_round,
      [](uint64_t wanted, const auto& round) { return wanted < round.number; });
  return after == leader.rounds.begin() ? *after : *std::prev(after);
}

// True if what carried `read_round` was sent within the last election timeout.
bool Consensus::IsRecent(SlowInstant now, uint64_t read_round) const {
  const Leader::Round& round = RoundOf(read_round);
  return round.number <= read_round &&
         now - round.began < options_.election_timeout;
}

// An answer proves that its sender hears us only if it answers something
// recent: it may have waited in a stream during a partition that still lasts.
void Consensus::NoteAnswer(SlowInstant now, NodeId peer, Progress& progress,
                           uint64_t read_round) {
  // A round that was never begun proves nothing.
  if (read_round > std::get<Leader>(role_).read_round) return;
  const Leader::Round& round = RoundOf(read_round);
  if (read_round > progress.read_round && round.number == read_round) {
    progress.trip = std::min(progress.trip, now - round.began);
    for (Progress::Flight& flight : progress.in_flight) {
      if (flight.sent > round.began) break;
      flight.link = std::max(flight.link, now - round.began);
    }
  }
  progress.read_round = std::max(progress.read_round, read_round);
  if (!IsRecent(now, read_round)) return;
  // A follower that fell silent has to keep up again before it may vote.
  if (now - progress.last_answer >= options_.election_timeout) {
    const int64_t skipped =
        IsVoter(peer) ? 0 : HeartbeatsPerLearnerHeartbeat() - 1;
    const absl::Duration unasked = skipped * options_.heartbeat_interval;
    if (now - progress.last_answer >= options_.election_timeout + unasked) {
      progress.close_since = SlowInstant::Never();
    }
  }
  progress.last_answer = now;
  progress.has_answered = true;
}

// What was appended since the leader sent what is answered says nothing about
// the follower: under load that may be thousands of entries.
void Consensus::NoteCloseness(SlowInstant now, Progress& progress,
                              uint64_t read_round) {
  const uint64_t wanted = RoundOf(read_round).last_index.value();
  const bool replicates = progress.mode == Progress::Mode::kReplicate;
  if (replicates && progress.match.value() + kCloseEntries >= wanted) {
    progress.close_since = std::min(progress.close_since, now);
    progress.catches_up = false;
  } else if (!replicates || now - progress.last_kept >= SavePatience()) {
    progress.close_since = SlowInstant::Never();
  }  // else it may be saving what it lacks
}

void Consensus::Handle(SlowInstant now, NodeId from, const AppendReply& m,
                       Outbox& out) {
  if (m.term > term_) {
    Note([&] {
      return absl::StrCat(from.ToShortString(), " is in term ", m.term.value(),
                          " -> step down");
    });
    ObserveStepDown(LeadershipLost::Reason::kHigherTerm, from);
    BecomeFollower(now, m.term, NodeId());
    return;
  }
  Progress* const found = FindProgress(std::get_if<Leader>(&role_), from);
  if (found == nullptr || m.term != term_) return;
  Progress& progress = *found;
  if (m.index > log_.last_index()) {
    ++counters_.malformed;
    return;
  }
  NoteAnswer(now, from, progress, m.read_round);
  ConfirmReads();
  if (m.accepted) {
    progress.match = std::max(progress.match, m.index);
    if (progress.match >= RoundOf(m.read_round).last_index) {
      progress.last_kept = progress.last_saved = now;
    }
    while (!progress.in_flight.empty() &&
           progress.in_flight.front().last <= progress.match) {
      const Progress::Flight& answered = progress.in_flight.front();
      progress.last_saved = std::max(progress.last_saved, answered.sent);
      progress.AdaptWindow(now, answered, log_.last_index(), options_);
      progress.bytes_in_flight -= answered.bytes;
      progress.in_flight.pop_front();
    }
    // That two logs agree at index 0 proves nothing.
    const bool waits_for_snapshot =
        progress.mode == Progress::Mode::kSnapshot &&
        (progress.match < log_.base_index() || progress.match == LogIndex());
    if (progress.mode != Progress::Mode::kReplicate && !waits_for_snapshot) {
      progress.catches_up |= progress.mode == Progress::Mode::kSnapshot;
      progress.BecomeReplicate();
    }
    progress.next = std::max(progress.next, progress.match.Next());
    flush_requested_ |= progress.next <= log_.last_index();
    NoteCloseness(now, progress, m.read_round);
    AdvanceCommit(now, out);
    AskHeir(out);
    return;
  }
  switch (progress.mode) {
    case Progress::Mode::kReplicate:
      if (m.rejected <= progress.match) return;  // delayed: rule 13
      progress.BecomeProbe();
      break;
    case Progress::Mode::kProbe:
      if (m.rejected != progress.next.Previous()) return;
      break;
    case Progress::Mode::kSnapshot:
      // It answers what was sent behind the chunk: the link does not hold that
      // up.
      if (IsRecent(now, m.read_round) &&
          RoundOf(m.read_round).began > progress.last_sent) {
        progress.chunk_repeats = 0;
      }
      return;
  }
  flush_requested_ = true;
  progress.awaits_answer = false;
  const bool is_empty = m.index == LogIndex() && commit_ > LogIndex();
  if (is_empty || m.index < log_.base_index()) {
    BeginSnapshot(from, progress);
    return;
  }
  // Rule 13: both sides skip the entries of later terms than the other's.
  const LogIndex agreed = log_.LastNotAbove(
      std::min(m.index,
               m.rejected == LogIndex() ? LogIndex() : m.rejected.Previous()),
      m.hint_term);
  progress.next = std::max(progress.match.Next(), agreed.Next());
}

void Consensus::Handle(SlowInstant now, NodeId from, const SnapshotReply& m,
                       Outbox& out) {
  if (m.term > term_) {
    ObserveStepDown(LeadershipLost::Reason::kHigherTerm, from);
    BecomeFollower(now, m.term, NodeId());
    return;
  }
  Progress* const found = FindProgress(std::get_if<Leader>(&role_), from);
  if (found == nullptr || m.term != term_) return;
  Progress& progress = *found;
  NoteAnswer(now, from, progress, m.read_round);
  ConfirmReads();
  if (progress.mode != Progress::Mode::kSnapshot ||
      !progress.snapshot.has_value() || m.index != progress.snapshot->index) {
    return;
  }
  if (m.received < progress.snapshot->table.size()) {
    // What it said before: the answer to a chunk that was sent twice. If each
    // of these brought another chunk, all would be sent twice from then on.
    if (m.received == progress.snapshot_received) return;
    progress.AdaptChunks(now - progress.last_sent, options_);
    progress.snapshot_received = m.received;
    progress.awaits_answer = false;
    flush_requested_ = true;
    return;
  }
  flush_requested_ = true;
  Note([&] {
    return absl::StrCat(from.ToShortString(), " has the snapshot up to ",
                        m.index.value());
  });
  progress.match = std::max(progress.match, m.index);
  progress.BecomeReplicate();
  progress.catches_up = true;
  NoteCloseness(now, progress, m.read_round);
  AdvanceCommit(now, out);
}

// The log goes on from what they are being sent, or were sent last.
bool Consensus::IsSendingSnapshots() const {
  const Leader* const leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return false;
  for (const auto& [peer, progress] : leader->followers) {
    const bool waits_for_it = progress.snapshot.has_value() &&
                              progress.snapshot->index >= log_.base_index();
    const bool reads_on =
        progress.catches_up && progress.next > log_.base_index();
    if (waits_for_it || reads_on) return true;
  }
  return false;
}

void Consensus::NoteLinkDown(NodeId peer) {
  Progress* const found = FindProgress(std::get_if<Leader>(&role_), peer);
  if (found == nullptr) return;
  Progress& progress = *found;
  if (progress.mode == Progress::Mode::kReplicate) progress.BecomeProbe();
  // What was in flight is lost. If nobody listens at the address, a new stream
  // would break as soon as something is sent: try again with the next
  // heartbeat.
  progress.awaits_answer = true;
  progress.chunk_repeats = 0;
  // Its process may have ended, and then a change that gives it a vote might
  // never be committed.
  progress.close_since = SlowInstant::Never();
}

// CheckQuorum (rule 8; dissertation, 6.2).
bool Consensus::HeardFromQuorum(SlowInstant now) const {
  const Leader& leader = std::get<Leader>(role_);
  return HasQuorum(configuration(), [&](NodeId id) {
    if (id == self_) return true;
    const Progress* found = FindProgress(&leader, id);
    return found != nullptr &&
           now - found->last_answer < options_.election_timeout;
  });
}

// --- Committing -------------------------------------------------------------

void Consensus::AdvanceCommit(SlowInstant now, Outbox& out) {
  Leader& leader = std::get<Leader>(role_);
  const LogIndex agreed =
      QuorumValue<LogIndex>(configuration(), [&](NodeId id) {
        if (id == self_) return stable_;
        const Progress* found = FindProgress(&leader, id);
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
  if (!leader.new_reads.empty()) flush_requested_ = true;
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
    SyncFollowers(now);
    return;
  }
  for (const auto& [id, leaver] : leaving_) {
    if (id == self_ || !DoesNotVote(id)) continue;
    Send(id, LeaveReply{.term = term_, .asked_at = leaver.asked_at}, SaveId(),
         out);
  }
  // Tell the voters that were removed.
  for (auto& [peer, progress] : std::get<Leader>(role_).followers) {
    const bool is_out = !IsVoter(peer) && log_.VotesSince(from, peer);
    if (is_out) SendAppend(now, peer, progress, /*with_entries=*/false, out);
  }
  SyncFollowers(now);
  if (!IsVoter(self_)) HandOver(now, out);
}

// --- Reads (dissertation, 6.4) ----------------------------------------------

void Consensus::RequestRead(uint64_t read) {
  CHECK(leads());
  std::get<Leader>(role_).new_reads.push_back(read);
  flush_requested_ = true;
}

// ReadIndex: a read is confirmed by a quorum that has answered a round which
// began after the read came (rule 2).
void Consensus::ConfirmReads() {
  Leader& leader = std::get<Leader>(role_);
  if (leader.reads.empty()) return;
  const uint64_t confirmed =
      QuorumValue<uint64_t>(configuration(), [&](NodeId id) {
        if (id == self_) return leader.read_round;
        const Progress* found = FindProgress(&leader, id);
        return found == nullptr ? uint64_t{0} : found->read_round;
      });
  while (!leader.reads.empty() && leader.reads.front().first <= confirmed) {
    // commit_ covers all that was committed when the read arrived.
    waiting_reads_.emplace_back(commit_, leader.reads.front().second);
    leader.reads.pop_front();
  }
}

std::vector<uint64_t> Consensus::TakeReads() {
  std::vector<uint64_t> ready;
  while (!waiting_reads_.empty() && waiting_reads_.front().first <= applied_) {
    ready.push_back(waiting_reads_.front().second);
    waiting_reads_.pop_front();
  }
  return ready;
}

std::vector<uint64_t> Consensus::TakeLostReads() {
  return std::exchange(lost_reads_, {});
}

// --- The end of a turn ------------------------------------------------------

bool Consensus::NeedsFlush() const {
  if (has_pending_ || flush_requested_) return true;
  const Leader* leader = std::get_if<Leader>(&role_);
  return leader != nullptr && !leader->new_reads.empty() &&
         HasCommittedInTerm();
}

// All that the turn has to save becomes one order (rule 10).
std::optional<SaveState> Consensus::Flush(SlowInstant now, Outbox& out) {
  flush_requested_ = false;
  if (Leader* leader = std::get_if<Leader>(&role_)) {
    bool new_round = false;
    // Rule 2: no read before this term has committed an entry.
    if (!leader->new_reads.empty() && HasCommittedInTerm()) {
      new_round = true;
      ++leader->read_round;
      for (const uint64_t read : leader->new_reads) {
        leader->reads.emplace_back(leader->read_round, read);
      }
      leader->new_reads.clear();
    }
    leader->next_deferred = SlowInstant::Never();
    for (auto& [peer, progress] : leader->followers) {
      const bool confirms_reads = new_round && !IsSteadyLearner(peer, progress);
      const SlowInstant due =
          confirms_reads ? now : FindDue(now, peer, progress);
      if (due > now) {
        leader->next_deferred = std::min(leader->next_deferred, due);
        continue;
      }
      const size_t before = out.sends.size();
      Replicate(now, peer, progress, /*is_heartbeat=*/false, out);
      if (confirms_reads && out.sends.size() == before) {
        SendAppend(now, peer, progress, /*with_entries=*/false, out);
      }
    }
    ConfirmReads();
  }
  if (!has_pending_) return std::nullopt;
  last_save_ = last_save_.Next();
  saves_in_flight_.emplace_back(last_save_, log_.last_index());
  has_pending_ = false;
  return SaveState{.save = last_save_,
                   .change = std::exchange(pending_, StateChange())};
}

}  // namespace cachalot
