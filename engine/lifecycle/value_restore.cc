#include "engine/lifecycle/value_restore.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/checksum.h"
#include "engine/lifecycle/restored_jobs.h"
#include "engine/lifecycle/stored_log.h"
#include "engine/types/fingerprint.h"

namespace cachalot {
namespace {

// What an entry needs for a value besides its key and bytes.
constexpr size_t kBytesPerValue = 32;
// A member that has a session becomes a learner within this time, if at all.
constexpr absl::Duration kLearnerPatience = absl::Seconds(10);

// The value of kRestoreKey.
std::string NameOf(const Backup& backup) {
  return absl::StrCat(backup.memory.cluster.ToString(), " ",
                      backup.memory.tokens_seen.ToString());
}

uint64_t HashValues(const KeptValues& values) {
  Fingerprint hash;
  for (const auto& [key, value] : values)
    hash.Add(Checksum(key)).Add(Checksum(value));
  return hash.value();
}

// Founders whose logs have the same values can continue each other's restore,
// as can founders of any release with the same backup.
uint64_t SourceOf(const Backup& backup) {
  const bool is_of_log = backup.log_end().index != LogIndex();
  return (is_of_log ? HashValues(backup.values) : Checksum(NameOf(backup))) | 1;
}

// kRestoreKey follows the values, if there are any.
uint32_t TotalOf(const Backup& backup) {
  return static_cast<uint32_t>(backup.values.size() +
                               (backup.values.empty() ? 0 : 1));
}

// The value of kRestoreKey, which is the last that a restore writes.
std::string FindMarker(const LockTable& table) {
  const Answer answer = table.Get({.key = kRestoreKey}, table.time());
  return answer.values.empty() ? "" : answer.values[0];
}

// Release 0.9.1 restores with ordinary requests, and leaves only kRestoreKey.
bool IsRestoreOver(const LockTable& table, const Backup& backup,
                   uint64_t source) {
  const RestoreProgress& progress = table.restore();
  if (progress.source == 0) return !FindMarker(table).empty();
  return progress.source == source ? progress.taken >= TotalOf(backup)
                                   : progress.closed_until == ClusterTime();
}

// Whether this process has brought a backup to a cluster that took the same one
// earlier, and whose clients may have changed the values since.
bool RepeatsRestore(const NodeCore& core, const Backup& backup,
                    uint64_t source) {
  return IsOrderedRestore(backup) && core.options.memory.has_value() &&
         core.options.memory->cluster != core.identity.cluster &&
         core.client.quarantine_end() <= core.now.fast &&
         core.table().restore().source == source &&
         IsRestoreOver(core.table(), backup, source);
}

RestoreValues PartOf(const NodeCore& core, const Backup& backup,
                     uint64_t source, uint32_t first) {
  const absl::Time now =
      absl::FromUnixNanos(static_cast<int64_t>(core.WallClock(core.now.fast)));
  RestoreValues part = {.session = core.client.session(),
                        .source = source,
                        .first = first,
                        .total = TotalOf(backup)};
  size_t bytes = 0;
  for (size_t i = first;
       i < part.total && bytes < core.options.consensus.portions.entry_bytes;
       ++i) {
    KeptValue& kept = part.values.emplace_back(
        i < backup.values.size() ? backup.values[i]
                                 : KeptValue(kRestoreKey, NameOf(backup)));
    SkipDueRuns(now, kept);
    bytes += kBytesPerValue + kept.first.size() + kept.second.size();
  }
  return part;
}

}  // namespace

KeptValues ValueRestore::Collect(const NodeCore& core) const {
  Salvage salvage = {.pending = salvage_.pending};
  salvage.TakeLog(core.replica.TableAtEndOf(core.consensus),
                  core.consensus.log().last_term(),
                  {.cluster = core.identity.cluster}, Backup::Use::kOrdered);
  return std::move(salvage.pending->values);
}

void ValueRestore::KeepOwnValues(NodeCore& core, Metadata& metadata,
                                 Backup::Use use) {
  if (use != Backup::Use::kOrdered && !core.options.keeps_log) return;
  const bool had_values = has_values();
  if (!had_values && core.consensus.last_index() == LogIndex()) return;
  salvage_.TakeLog(core.replica.TableAtEndOf(core.consensus),
                   core.consensus.log().last_term(), metadata.ForBackup(core),
                   use);
  if (!had_values && !has_values()) return;
  // An old copy that has been in service may have writes that its cluster
  // lacks.
  const bool may_have_diverged =
      core.HasOnlyVote() || !core.client.tokens_seen().IsNone();
  if (use == Backup::Use::kOutdated && may_have_diverged && has_values())
    salvage_.Settle(LockTable());
  Save(core, metadata);
}

void ValueRestore::KeepCandidate(NodeCore& core, Metadata& metadata) {
  KeepOwnValues(core, metadata, Backup::Use::kOrdered);
  if (has_values() && !IsChosenByOperator(core))
    SetUse(core, metadata, Backup::Use::kSalvaged);
}

// Under the standing order, kOrdered can stem from a bootstrap that has failed.
// REQUIRES: has_values().
bool ValueRestore::IsChosenByOperator(const NodeCore& core) const {
  const Backup& pending = *salvage_.pending;
  return core.options.force_bootstrap ||
         pending.log_end().index == LogIndex() ||
         (pending.use == Backup::Use::kOrdered && !core.MayRecover());
}

void ValueRestore::SetUse(NodeCore& core, Metadata& metadata, Backup::Use use) {
  if (std::exchange(salvage_.pending->use, use) != use) Save(core, metadata);
}

// The values of a cluster that its last member has left are not carried over.
void ValueRestore::Offer(NodeCore& core, const Memory& memory) {
  const bool offers =
      core.identity.cluster.IsNone() && has_values() &&
      (salvage_.pending->use == Backup::Use::kOrdered ||
       (salvage_.pending->use == Backup::Use::kSalvaged && memory.is_lost));
  if (!offers) core.offered = {};
  if (std::exchange(is_offered_, offers) || !offers) return;
  const Backup& pending = *salvage_.pending;
  core.offered = {.end = pending.log_end(),
                  .is_empty = pending.values.empty(),
                  .is_ordered = IsChosenByOperator(core),
                  .source = SourceOf(pending),
                  .checksum = HashValues(pending.values),
                  .tokens = pending.memory.tokens_seen};
  if (pending.memory.cluster != memory.cluster) return;
  for (const PastCluster& past : memory.past) {
    if (past.cluster != memory.cluster && (past.is_lost || past.is_over))
      core.offered.earlier_clusters.push_back(past.cluster);
  }
}

// An operator's backup is restored even if it has no values, and so is not
// named as the source.
void ValueRestore::NameSource(NodeCore& core, Metadata& metadata,
                              uint64_t source) {
  hold_.Expect(source);
  if (!is_offered_ || (source == 0 && IsChosenByOperator(core))) return;
  SetUse(core, metadata,
         source == core.offered.source ? Backup::Use::kOrdered
                                       : Backup::Use::kSalvaged);
}

bool ValueRestore::Offers(const NodeCore& core) const {
  if (!has_values()) return false;
  const Backup& pending = *salvage_.pending;
  const uint64_t source = core.table().restore().source;
  return pending.use == Backup::Use::kOrdered &&
         pending.memory.cluster != core.identity.cluster &&
         (source == 0 || source == source_);
}

bool ValueRestore::ExpectsValues(const NodeCore& core) const {
  return Offers(core) || hold_.expects_first_part();
}

// Whether the cluster has opened, and this node's table has all that was
// committed before the node joined, or never will.
bool ValueRestore::HasCaughtUp(const NodeCore& core) {
  const bool is_served = core.is_served() && core.client.has_session();
  served_since_ =
      is_served ? std::min(served_since_, core.now.slow) : SlowInstant::Never();
  return core.table().SessionEndOf(core.id()).has_value() ||
         served_since_ + kLearnerPatience <= core.now.slow;
}

void ValueRestore::Fire(NodeCore& core, Metadata& metadata,
                        RequestRouter& router) {
  SendPart(core, metadata, router);
  hold_.Fire(core, router, /*sends=*/Offers(core));
}

void ValueRestore::SendPart(NodeCore& core, Metadata& metadata,
                            RequestRouter& router) {
  if (!has_values()) return;
  const SlowInstant retry_at = std::exchange(next_send_, SlowInstant::Never());
  const bool has_caught_up = HasCaughtUp(core);
  if (core.phase != Phase::kMember) return;
  const Backup& pending = *salvage_.pending;
  if (pending.memory.cluster == core.identity.cluster) {
    // A cluster that commits has these values, or later ones. An operator who
    // wanted the earlier ones must learn that the old cluster has resumed.
    if (!has_caught_up) return;
    if (IsOrderedRestore(pending)) salvage_.orphans.push_back(pending);
    salvage_.pending.reset();
    return Save(core, metadata);
  }
  if (source_ == 0) source_ = SourceOf(pending);
  if (retry_at == SlowInstant::Never() &&
      RepeatsRestore(core, pending, source_)) {
    if (!has_caught_up) return;
    Salvage settled = {.pending = salvage_.pending};
    settled.Settle(core.table());
    if (settled.orphans.empty()) return Finish(core, metadata);
    salvage_.Settle(core.table());
    return Save(core, metadata);
  }
  if (IsRestoreOver(core.table(), pending, source_) ||
      (has_caught_up && !Offers(core))) {
    return Finish(core, metadata);
  }
  if (!Offers(core) || core.consensus.leader().IsNone() ||
      !HasBaseFeatures(core.consensus.committed_features()))
    return;
  const RestoreProgress& progress = core.table().restore();
  if (sent_from_ == progress.taken && core.now.slow < retry_at &&
      retry_at != SlowInstant::Never()) {
    next_send_ = retry_at;
    return;
  }
  sent_from_ = progress.taken;
  next_send_ = core.now.slow + 2 * core.consensus.election_timeout();
  std::vector<LockCommand> part = {PartOf(core, pending, source_, sent_from_)};
  router.Submit(core, part);
}

void ValueRestore::Finish(NodeCore& core, Metadata& metadata) {
  const Backup& pending = *salvage_.pending;
  const RestoreProgress& progress = core.table().restore();
  const uint64_t values = pending.values.size();
  uint64_t written =
      progress.source == source_ ? progress.taken - progress.skipped : 0;
  if (written > 0 && !FindMarker(core.table()).empty()) --written;
  if (written > 0 || pending.use == Backup::Use::kOrdered) {
    core.Observe([&] {
      return ValuesRestored{.written = written,
                            .skipped = values - std::min(values, written)};
    });
  }
  // Clients may have changed the values since they were written.
  if (written == values) {
    salvage_.pending.reset();
  } else {
    salvage_.Settle(core.table());
  }
  Save(core, metadata);
}

void ValueRestore::Save(NodeCore& core, Metadata& metadata) {
  if (!core.options.memory.has_value()) salvage_.orphans.clear();
  source_ = 0;
  is_offered_ = false;
  next_send_ = served_since_ = SlowInstant::Never();
  is_saved_ = false;
  metadata.Save(core);
}

void ValueRestore::AddTo(StateChange& change) {
  if (!change.memory.has_value() || std::exchange(is_saved_, true)) return;
  change.orphans = std::exchange(salvage_.orphans, {});
  change.restore = salvage_.pending;
  change.restore.Make();
}

bool ValueRestore::DelaysReads(const NodeCore& core) const {
  const bool is_restoring =
      ExpectsValues(core) ||
      core.table().restore().closed_until != ClusterTime();
  return is_restoring &&
         (core.IsClosed() || core.table().last_token().IsNone());
}

}  // namespace cachalot
