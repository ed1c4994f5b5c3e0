#include "engine/consensus/replicator.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/consensus/quorum.h"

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

template <typename Kind>
void SendOnStream(NodeId to, Kind message, Outbox& out) {
  Outgoing& outgoing = out.sends.emplace_back();
  outgoing.to = to;
  outgoing.message = std::move(message);
}

}  // namespace

Replicator::Replicator(const Source& source, SlowInstant now)
    : rounds_(now, source.log.last_index()),
      next_heartbeat_(now + source.options.heartbeat_interval) {
  SyncFollowers(source, now);
}

void Replicator::SyncFollowers(const Source& source, SlowInstant now) {
  absl::btree_map<NodeId, Progress> kept;
  const auto keep = [&](const std::vector<Voter>& voters) {
    for (const Voter& voter : voters) {
      if (voter.id == source.self || kept.contains(voter.id)) continue;
      const auto known = followers_.find(voter.id);
      if (known != followers_.end()) {
        kept[voter.id] = std::move(known->second);
        continue;
      }
      Progress& progress = kept[voter.id];
      progress.next = source.log.last_index().Next();
      progress.last_answer = progress.last_kept = progress.last_saved = now;
    }
  };
  keep(source.log.configuration().voters);
  keep(source.log.configuration().outgoing);
  // A voter that is being removed is told so; otherwise it would believe itself
  // a voter for ever (rule 18).
  keep(source.log.ConfigurationAt(source.commit).outgoing);
  keep(learners_);
  followers_ = std::move(kept);
}

void Replicator::SetLearners(const Source& source, SlowInstant now,
                             const std::vector<Voter>& learners) {
  if (learners_ == learners) return;
  learners_ = learners;
  SyncFollowers(source, now);
  needs_flush_ = true;
}

const Progress* Replicator::Find(NodeId peer) const {
  const auto found = followers_.find(peer);
  return found == followers_.end() ? nullptr : &found->second;
}

// --- Sending ----------------------------------------------------------------

void Replicator::Open(const Source& source, SlowInstant now, Outbox& out) {
  for (auto& [peer, progress] : followers_) {
    SendAppend(source, now, peer, progress, /*with_entries=*/true, out);
  }
}

void Replicator::Tell(const Source& source, SlowInstant now, NodeId peer,
                      Outbox& out) {
  SendAppend(source, now, peer, followers_.at(peer), /*with_entries=*/false,
             out);
}

void Replicator::PollFollowers(const Source& source, SlowInstant now,
                               Outbox& out) {
  for (auto& [peer, progress] : followers_) {
    if (progress.mode != Progress::Mode::kReplicate) continue;
    SendAppend(source, now, peer, progress, /*with_entries=*/false, out);
  }
}

void Replicator::FireTimers(const Source& source, SlowInstant now,
                            Outbox& out) {
  if (IsHeartbeatDue(now)) SendHeartbeats(source, now, out);
  if (next_deferred_ <= now) {
    next_deferred_ = SlowInstant::Never();
    needs_flush_ = true;
  }
}

void Replicator::Flush(const Source& source, SlowInstant now,
                       bool has_new_round, Outbox& out) {
  needs_flush_ = false;
  next_deferred_ = SlowInstant::Never();
  for (auto& [peer, progress] : followers_) {
    const bool confirms_reads =
        has_new_round && !IsSteadyLearner(source, peer, progress);
    const SlowInstant due =
        confirms_reads ? now : FindDue(source, now, peer, progress);
    if (due > now) {
      next_deferred_ = std::min(next_deferred_, due);
      continue;
    }
    const size_t before = out.sends.size();
    Replicate(source, now, peer, progress, /*is_heartbeat=*/false, out);
    if (confirms_reads && out.sends.size() == before) {
      SendAppend(source, now, peer, progress, /*with_entries=*/false, out);
    }
  }
}

void Replicator::SendHeartbeats(const Source& source, SlowInstant now,
                                Outbox& out) {
  next_heartbeat_ = now + source.options.heartbeat_interval;
  // So late may an answer come that waited for a disk or a link.
  absl::Duration memory = SavePatience(source);
  for (const auto& [peer, progress] : followers_) {
    memory = std::max(memory, progress.patience);
  }
  rounds_.BeginHeartbeat(now, source.log.last_index(), memory);
  const bool skips_learners =
      ++learners_skipped_ < HeartbeatsPerLearnerHeartbeat(source);
  if (!skips_learners) learners_skipped_ = 0;
  for (auto& [peer, progress] : followers_) {
    if (skips_learners && IsSteadyLearner(source, peer, progress)) continue;
    Replicate(source, now, peer, progress, /*is_heartbeat=*/true, out);
  }
}

bool Replicator::IsSteadyLearner(const Source& source, NodeId peer,
                                 const Progress& progress) const {
  return progress.mode == Progress::Mode::kReplicate &&
         progress.close_since != SlowInstant::Never() && source.is_settled &&
         !source.log.configuration().Contains(peer);
}

// All learners together cost about as many heartbeats as two voters. A learner
// gives its leader up after four election timeouts, far later than the next.
int64_t Replicator::HeartbeatsPerLearnerHeartbeat(const Source& source) const {
  const int64_t learners = std::ssize(learners_);
  if (learners < 4) return 1;
  return std::min(learners / 2, 3 * source.options.election_timeout /
                                    (2 * source.options.heartbeat_interval));
}

SlowInstant Replicator::FindDue(const Source& source, SlowInstant now,
                                NodeId peer, const Progress& progress) const {
  const uint64_t unsent =
      source.log.last_index().Next().value() - progress.next.value();
  if (progress.mode != Progress::Mode::kReplicate || unsent == 0 ||
      unsent >= source.options.portions.deferred_entries || !source.may_defer) {
    return now;
  }
  // Compaction waits for these.
  if (source.snapshot.has_value() && progress.next <= source.snapshot->index)
    return now;
  if (IsSteadyLearner(source, peer, progress)) return SlowInstant::Never();
  // The voters that have saved the most make the quorum; of equals, the first.
  const auto is_preferred = [&](NodeId id) {
    if (id == source.self) return true;
    const Progress* const other = Find(id);
    return other != nullptr && other->mode == Progress::Mode::kReplicate &&
           std::tie(other->match, peer) > std::tie(progress.match, id);
  };
  const bool is_spare = source.log.configuration().Contains(peer) &&
                        HasQuorum(source.log.configuration(), is_preferred);
  return is_spare ? progress.last_sent + DeferralMax() : now;
}

void Replicator::Replicate(const Source& source, SlowInstant now, NodeId peer,
                           Progress& progress, bool is_heartbeat, Outbox& out) {
  switch (progress.mode) {
    case Progress::Mode::kProbe:
      if (is_heartbeat) progress.awaits_answer = false;
      if (progress.awaits_answer) return;
      SendAppend(source, now, peer, progress, /*with_entries=*/!is_heartbeat,
                 out);
      return;
    case Progress::Mode::kReplicate: {
      bool sent = false;
      const size_t window =
          static_cast<size_t>(source.options.appends_in_flight_max);
      while (progress.mode == Progress::Mode::kReplicate &&
             progress.next <= source.log.last_index() &&
             progress.in_flight.size() < window &&
             progress.bytes_in_flight < progress.window_bytes) {
        SendAppend(source, now, peer, progress, /*with_entries=*/true, out);
        sent = true;
      }
      if (!is_heartbeat || sent) return;
      // Rule 14: heartbeats are sent also if the window is full. Otherwise the
      // loss of the whole window would stop replication for ever.
      if (now - progress.last_sent >= source.options.heartbeat_interval / 2) {
        SendAppend(source, now, peer, progress, /*with_entries=*/false, out);
      }
      return;
    }
    case Progress::Mode::kSnapshot:
      if (!progress.snapshot.has_value()) {
        // The log goes on from the last snapshot, however old that is.
        if (source.snapshot.has_value() &&
            source.snapshot->index != LogIndex()) {
          progress.snapshot = source.snapshot;
          progress.chunk_bytes = kFirstChunkBytes;
          ++snapshots_sent_;
          SendChunk(source, now, peer, progress, out);
          return;
        }
        wants_snapshot_ = true;
      } else if (!progress.awaits_answer) {
        progress.chunk_repeats = 0;
        SendChunk(source, now, peer, progress, out);
        return;
      } else if (now - progress.last_sent >=
                 (1 << progress.chunk_repeats) * kChunkRetryHeartbeats *
                     source.options.heartbeat_interval) {
        if (progress.chunk_repeats == kChunkRepeatsMax &&
            progress.snapshot_received == 0 &&
            progress.snapshot->index < source.log.base_index()) {
          // It has been away for long, and the log does not go on from there.
          progress.BecomeSnapshot();
          return Replicate(source, now, peer, progress, is_heartbeat, out);
        }
        progress.chunk_repeats =
            std::min(progress.chunk_repeats + 1, kChunkRepeatsMax);
        SendChunk(source, now, peer, progress, out);
        return;
      }
      if (is_heartbeat) {
        SendAppend(source, now, peer, progress, /*with_entries=*/false, out);
      }
      return;
  }
}

void Replicator::SendAppend(const Source& source, SlowInstant now, NodeId peer,
                            Progress& progress, bool with_entries,
                            Outbox& out) {
  if (progress.next <= source.log.base_index()) {
    // What it needs is compacted.
    if (progress.mode != Progress::Mode::kSnapshot) {
      BeginSnapshot(source, peer, progress);
      Replicate(source, now, peer, progress, /*is_heartbeat=*/false, out);
      return;
    }
    progress.next = source.log.first_index();
  }
  Append append{.term = source.term,
                .previous_index = progress.next.Previous(),
                .commit = source.commit,
                .read_round = rounds_.last(),
                .acknowledged = progress.match};
  append.previous_term = source.log.TermAt(append.previous_index);
  size_t bytes = 0;
  if (with_entries) {
    const size_t enough = std::min<size_t>(
        source.options.portions.append_bytes,
        progress.window_bytes - static_cast<size_t>(progress.bytes_in_flight));
    LogIndex index = progress.next;
    while (index <= source.log.last_index()) {
      const Entry* entry = source.log.Find(index);
      const size_t size = entry->payload.size();
      const bool is_full =
          append.entries.size() >= source.options.portions.append_entries ||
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
  SendOnStream(peer, std::move(append), out);
}

void Replicator::BeginSnapshot(const Source& source, NodeId peer,
                               Progress& progress) {
  NoteTo(source.observer, [&] {
    return absl::StrCat(peer.ToShortString(), " is too far behind -> snapshot");
  });
  progress.BecomeSnapshot();
  needs_flush_ = true;
}

void Replicator::SendChunk(const Source& source, SlowInstant now, NodeId peer,
                           Progress& progress, Outbox& out) {
  const Snapshot& snapshot = *progress.snapshot;
  SnapshotChunk chunk{.term = source.term,
                      .index = snapshot.index,
                      .index_term = snapshot.term,
                      .time = snapshot.time,
                      .configuration = snapshot.configuration,
                      .offset = progress.snapshot_received,
                      .total = snapshot.table.size(),
                      .read_round = rounds_.last()};
  chunk.bytes = static_cast<std::string>(snapshot.table.Subcord(
      static_cast<size_t>(chunk.offset),
      std::min<size_t>(progress.chunk_bytes,
                       source.options.portions.snapshot_chunk_bytes)));
  progress.awaits_answer = true;
  progress.last_sent = now;
  SendOnStream(peer, std::move(chunk), out);
}

// --- Answers ----------------------------------------------------------------

// True if what carried `read_round` was sent within the follower's timeout.
bool Replicator::IsRecent(const Source& source, SlowInstant now,
                          const Progress& progress, uint64_t read_round) const {
  const Rounds::Round& round = rounds_.Find(read_round);
  return round.number <= read_round &&
         now - round.began < progress.Patience(source.timeout);
}

// An answer proves that its sender hears us only if it answers something
// recent: it may have waited in a stream during a partition that still lasts.
void Replicator::NoteAnswer(const Source& source, SlowInstant now, NodeId peer,
                            Progress& progress, uint64_t read_round) {
  // A round that was never begun proves nothing.
  if (read_round > rounds_.last()) return;
  const Rounds::Round& round = rounds_.Find(read_round);
  if (read_round > progress.read_round && round.number == read_round) {
    progress.trip = std::min(progress.trip, now - round.began);
    for (Progress::Flight& flight : progress.in_flight) {
      if (flight.sent > round.began) break;
      flight.link = std::max(flight.link, now - round.began);
    }
  }
  // Judged before it raises the timeout.
  const bool is_recent = IsRecent(source, now, progress, read_round);
  if (read_round > progress.read_round && round.number <= read_round) {
    progress.NoteDelay(round.began, now, source.timeout);
  }
  progress.read_round = std::max(progress.read_round, read_round);
  if (!is_recent) return;
  const absl::Duration patience = progress.Patience(source.timeout);
  // A follower that fell silent has to keep up again before it may vote.
  if (now - progress.last_answer >= patience) {
    const int64_t skipped = source.log.configuration().Contains(peer)
                                ? 0
                                : HeartbeatsPerLearnerHeartbeat(source) - 1;
    const absl::Duration unasked = skipped * source.options.heartbeat_interval;
    if (now - progress.last_answer >= patience + unasked) {
      progress.close_since = SlowInstant::Never();
    }
  }
  progress.last_answer = now;
  progress.has_answered = true;
}

// What was appended since the leader sent what is answered says nothing about
// the follower: under load that may be thousands of entries.
void Replicator::NoteCloseness(const Source& source, SlowInstant now,
                               Progress& progress, uint64_t read_round) {
  const uint64_t wanted = rounds_.Find(read_round).last_index.value();
  const bool replicates = progress.mode == Progress::Mode::kReplicate;
  if (replicates && progress.match.value() + kCloseEntries >= wanted) {
    progress.close_since = std::min(progress.close_since, now);
    progress.catches_up = false;
  } else if (!replicates || now - progress.last_kept >= SavePatience(source)) {
    progress.close_since = SlowInstant::Never();
  }  // else it may be saving what it lacks
}

bool Replicator::Take(const Source& source, SlowInstant now, NodeId from,
                      const AppendReply& m) {
  Progress& progress = followers_.at(from);
  NoteAnswer(source, now, from, progress, m.read_round);
  if (!m.accepted) {
    TakeRefusal(source, now, from, progress, m);
    return false;
  }
  progress.match = std::max(progress.match, m.index);
  if (progress.match >= rounds_.Find(m.read_round).last_index) {
    progress.last_kept = progress.last_saved = now;
  }
  while (!progress.in_flight.empty() &&
         progress.in_flight.front().last <= progress.match) {
    const Progress::Flight& answered = progress.in_flight.front();
    progress.last_saved = std::max(progress.last_saved, answered.sent);
    progress.saving.Note(answered.sent, now,
                         SaveStallMin() + 3 * progress.saving.peak());
    progress.AdaptWindow(now, answered, source.log.last_index(),
                         source.options);
    progress.bytes_in_flight -= answered.bytes;
    progress.in_flight.pop_front();
  }
  // That two logs agree at index 0 proves nothing.
  const bool waits_for_snapshot = progress.mode == Progress::Mode::kSnapshot &&
                                  (progress.match < source.log.base_index() ||
                                   progress.match == LogIndex());
  if (progress.mode != Progress::Mode::kReplicate && !waits_for_snapshot) {
    progress.catches_up |= progress.mode == Progress::Mode::kSnapshot;
    progress.BecomeReplicate();
  }
  progress.next = std::max(progress.next, progress.match.Next());
  needs_flush_ |= progress.next <= source.log.last_index();
  NoteCloseness(source, now, progress, m.read_round);
  return true;
}

void Replicator::TakeRefusal(const Source& source, SlowInstant now, NodeId from,
                             Progress& progress, const AppendReply& m) {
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
      if (IsRecent(source, now, progress, m.read_round) &&
          rounds_.Find(m.read_round).began > progress.last_sent) {
        progress.chunk_repeats = 0;
      }
      return;
  }
  needs_flush_ = true;
  progress.awaits_answer = false;
  const bool is_empty = m.index == LogIndex() && source.commit > LogIndex();
  if (is_empty || m.index < source.log.base_index()) {
    BeginSnapshot(source, from, progress);
    return;
  }
  // Rule 13: both sides skip the entries of later terms than the other's.
  const LogIndex agreed = source.log.LastNotAbove(
      std::min(m.index,
               m.rejected == LogIndex() ? LogIndex() : m.rejected.Previous()),
      m.hint_term);
  progress.next = std::max(progress.match.Next(), agreed.Next());
}

bool Replicator::Take(const Source& source, SlowInstant now, NodeId from,
                      const SnapshotReply& m) {
  Progress& progress = followers_.at(from);
  NoteAnswer(source, now, from, progress, m.read_round);
  if (progress.mode != Progress::Mode::kSnapshot ||
      !progress.snapshot.has_value() || m.index != progress.snapshot->index) {
    return false;
  }
  if (m.received < progress.snapshot->table.size()) {
    // What it said before: the answer to a chunk that was sent twice. If each
    // of these brought another chunk, all would be sent twice from then on.
    if (m.received == progress.snapshot_received) return false;
    progress.AdaptChunks(now - progress.last_sent, source.options);
    progress.snapshot_received = m.received;
    progress.awaits_answer = false;
    needs_flush_ = true;
    return false;
  }
  needs_flush_ = true;
  NoteTo(source.observer, [&] {
    return absl::StrCat(from.ToShortString(), " has the snapshot up to ",
                        m.index.value());
  });
  progress.match = std::max(progress.match, m.index);
  progress.BecomeReplicate();
  progress.catches_up = true;
  NoteCloseness(source, now, progress, m.read_round);
  return true;
}

void Replicator::NoteLinkDown(NodeId peer) {
  const auto found = followers_.find(peer);
  if (found == followers_.end()) return;
  Progress& progress = found->second;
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

// --- Views ------------------------------------------------------------------

// CheckQuorum (rule 8; dissertation, 6.2).
bool Replicator::HeardFromQuorum(const Source& source, SlowInstant now,
                                 absl::Duration patience_min) const {
  const absl::Duration timeout = std::max(source.timeout, patience_min);
  return HasQuorum(source.log.configuration(), [&](NodeId id) {
    if (id == source.self) return true;
    const Progress* found = Find(id);
    return found != nullptr &&
           now - found->last_answer < found->Patience(timeout);
  });
}

absl::Duration Replicator::SavePatience(const Source& source) const {
  const auto usual =
      QuorumValue<absl::Duration>(source.log.configuration(), [&](NodeId id) {
        const Progress* found = Find(id);
        return found == nullptr ? source.save_time : found->saving.peak();
      });
  return std::max({SaveStallMin(), 4 * source.timeout, 3 * usual});
}

bool Replicator::HasFasterDisk(const Source& source, SlowInstant stalled_since,
                               SlowInstant now) const {
  const absl::Duration patience = std::max(SaveStallMin(), 4 * source.timeout);
  const absl::Duration stalled = now - stalled_since;
  return stalled >= patience &&
         absl::c_any_of(followers_, [&](const auto& follower) {
           const Progress& progress = follower.second;
           return source.log.configuration().Contains(follower.first) &&
                  progress.last_saved > stalled_since + patience / 2 &&
                  stalled >= 3 * progress.saving.peak();
         });
}

// The log goes on from what they are being sent, or were sent last.
bool Replicator::IsSendingSnapshots(const Log& log) const {
  for (const auto& [peer, progress] : followers_) {
    const bool waits_for_it = progress.snapshot.has_value() &&
                              progress.snapshot->index >= log.base_index();
    const bool reads_on =
        progress.catches_up && progress.next > log.base_index();
    if (waits_for_it || reads_on) return true;
  }
  return false;
}

// Entries that were only deferred stay until the next Flush() (rule 31).
LogIndex Replicator::LimitCompaction(const Source& source,
                                     LogIndex base) const {
  for (const auto& [peer, progress] : followers_) {
    const bool is_deferred =
        progress.mode == Progress::Mode::kReplicate &&
        std::ssize(progress.in_flight) < source.options.appends_in_flight_max &&
        progress.bytes_in_flight < progress.window_bytes &&
        progress.next.value() + source.options.portions.deferred_entries >
            source.log.last_index().Next().value();
    if (is_deferred) base = std::min(base, progress.next.Previous());
  }
  return base;
}

}  // namespace cachalot
