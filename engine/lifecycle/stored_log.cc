#include "engine/lifecycle/stored_log.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "engine/core/replica.h"
#include "engine/lifecycle/salvage.h"
#include "engine/types/features.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"

namespace cachalot {
namespace {

absl::StatusOr<LockTable> ReplayStoredLog(const SavedState& saved) {
  absl::StatusOr<LockTable> table = OpenStoredLog(saved, kNextFeatures);
  if (!table.ok()) return table;
  LogIndex index = saved.first;
  for (const Entry& entry : saved.entries) {
    ApplyQuietly(index, entry, *table);
    index = index.Next();
  }
  return table;
}

Term LastTermOf(const SavedState& saved) {
  return saved.entries.empty() ? saved.snapshot.value_or(Snapshot()).term
                               : saved.entries.back().term;
}

Memory DescribeStoredLog(const SavedState& saved, const Memory& memory,
                         const LockTable& table) {
  Memory backup = {
      .cluster = saved.identity.cluster,
      .votes = {.last_term = LastTermOf(saved),
                .configured_at =
                    LogIndex(saved.first.value() + saved.entries.size() - 1)},
      .session_ttl_max = memory.session_ttl_max,
      .tokens_seen = std::min(std::max(memory.tokens_seen, table.last_token()),
                              FencingToken(limits::kTokenFloorMax)),
      .token_lead = memory.token_lead,
      .is_lost = true};
  for (const PastCluster& before : memory.past) {
    if (memory.cluster == backup.cluster && memory.HasReplaced(before.cluster))
      backup.NoteReplaced(before.cluster);
  }
  return backup;
}

}  // namespace

absl::StatusOr<LockTable> OpenStoredLog(const SavedState& saved,
                                        uint32_t features) {
  if (saved.identity.node.IsNone()) {
    return absl::InvalidArgumentError("the saved state names no node");
  }
  const Snapshot base = saved.snapshot.value_or(Snapshot());
  if (saved.snapshot.has_value() && saved.first != base.index.Next()) {
    return absl::InvalidArgumentError(
        "the saved log does not go on from the saved snapshot");
  }
  Term term = base.term;
  ClusterTime time = base.time;
  uint32_t needs = base.configuration.features;
  for (const Entry& entry : saved.entries) {
    if (entry.term < term || entry.time < time) {
      return absl::InvalidArgumentError("terms or times fall in the saved log");
    }
    term = entry.term;
    time = entry.time;
    if (entry.kind == EntryKind::kConfiguration) {
      const auto configuration = DecodeConfiguration(entry.payload.view());
      if (!configuration.ok()) return configuration.status();
      needs = configuration->features;
    }
  }
  if ((needs & ~features) != 0) {
    return absl::InvalidArgumentError(
        "the saved log uses a feature that this release lacks, because an "
        "upgrade was finalized: start the newer release again");
  }
  if (base.index == LogIndex()) return LockTable();
  absl::StatusOr<LockTable> table = LockTable::Decode(base.table);
  if (!table.ok()) return table;
  if (absl::Status end = table->CheckEnd(base.index, base.time); !end.ok())
    return end;
  return table;
}

absl::Status CheckIdMark(NodeId saved, uint64_t id_mark) {
  if (id_mark == 0 || saved.low == id_mark) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "the saved log is of a member that had no certificate, or one with "
      "another name: start it as before, let it leave its cluster, and start "
      "it again");
}

absl::StatusOr<Backup> BackupOfStoredLog(const SavedState& saved) {
  const absl::StatusOr<LockTable> table = ReplayStoredLog(saved);
  if (!table.ok()) return table.status();
  return Backup{
      DescribeStoredLog(saved, saved.memory.value_or(Memory()), *table),
      ValuesOf(*table)};
}

bool IsOrderedRestore(const Backup& pending) {
  return pending.use == Backup::Use::kOrdered && !pending.values.empty() &&
         pending.memory.votes.configured_at == LogIndex();
}

absl::StatusOr<StateChange> PrepareStart(const SavedState& saved,
                                         const Memory& memory,
                                         const Boxed<Backup>& pending,
                                         bool force_bootstrap) {
  StateChange start = {.memory = memory};
  const bool gives_up = force_bootstrap || memory.has_no_votes() ||
                        memory.HasGivenUp(saved.identity.node);
  if (saved.identity.cluster.IsNone() || !gives_up) return start;
  const absl::StatusOr<LockTable> table = ReplayStoredLog(saved);
  if (!table.ok()) return table.status();
  const bool has_continued = memory.has_left && memory.remembers_cluster();
  Salvage salvage = {.pending = pending};
  salvage.TakeLog(
      *table, LastTermOf(saved), DescribeStoredLog(saved, memory, *table),
      has_continued ? Backup::Use::kOutdated : Backup::Use::kSalvaged);
  // The log that an operator has chosen keeps others out, even without values.
  if (force_bootstrap && !has_continued && salvage.pending == nullptr) {
    salvage.pending.Make() = {
        .memory = DescribeStoredLog(saved, memory, *table),
        .use = Backup::Use::kSalvaged};
  }
  start.identity = Identity();
  start.restore = std::move(salvage.pending);
  start.restore.Make();
  start.orphans = std::move(salvage.orphans);
  return start;
}

}  // namespace cachalot
