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
// An operator's source sends its first part within this time of the bootstrap.
constexpr absl::Duration kOrderedHeadStart = absl::Seconds(3);
// A member that has a session becomes a learner within this time, if at all.
constexpr absl::Duration kLearnerPatience = absl::Seconds(10);

// The value of kRestoreKey.
std::string NameOf(const Backup& backup) {
  return absl::StrCat(backup.memory.cluster.ToString(), " ",
                      backup.memory.tokens_seen.ToString());
}

// Members that have salvaged the same values can continue each other's restore,
// as can founders of any release with the same backup.
uint64_t SourceOf(const Backup& backup) {
  if (backup.use == Backup::Use::kOrdered) return Checksum(NameOf(backup)) | 1;
  Fingerprint hash;
  for (const auto& [key, value] : backup.values)
    hash.Add(Checksum(key)).Add(Checksum(value));
  return hash.value() | 1;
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

// The table takes the first source, so the better sources begin earlier. Once
// it has taken a part, waiting would only keep the table closed for longer.
bool WaitsForBetterSource(const NodeCore& core, const Backup& backup,
                          bool is_superseded) {
  if (core.table().restore().source != 0) return false;
  const absl::Duration age =
      core.consensus.TimeAt(core.now.slow) - ClusterTime();
  const absl::Duration quarantine = core.table().opens_at() - ClusterTime();
  // The table learns of its quarantine from the first entry of a leader.
  if (is_superseded &&
      age < std::max(quarantine, core.identity.quarantine) * 3 / 4)
    return true;
  // Only a founder's identity has a quarantine.
  const bool is_forced = core.options.force_bootstrap &&
                         core.identity.quarantine > absl::ZeroDuration();
  return backup.use != Backup::Use::kOrdered && !is_forced &&
         age < std::min(kOrderedHeadStart, quarantine / 2);
}

RestoreValues PartOf(const NodeCore& core, const Backup& backup,
                     uint64_t source, uint32_t first) {
  const absl::Time now =
      absl::FromUnixNanos(static_cast<int64_t>(core.WallClock(core.now.fast)));
  RestoreValues part = {
      .session = core.client.session(),
      .source = source,
      .first = first,
      .total = TotalOf(backup),
      .needs_quarantine = backup.use != Backup::Use::kOrdered};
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
  const LockTable table = core.replica.TableAtEndOf(core.consensus);
  const Term term = core.consensus.log().last_term();
  salvage_.TakeLog(table, term, metadata.ForBackup(core), use);
  exchange_.Withdraw();
  // A table that has never opened may just not have got its values.
  const bool has_opened = table.opens_at() < table.time();
  if (!has_values() && has_opened && use == Backup::Use::kSalvaged) {
    exchange_.Offer({core.identity.cluster, term, table.applied()},
                    metadata.memory(), /*is_empty=*/true);
  }
  if (!had_values && !has_values()) return;
  // An old copy that has been in service may have writes that its cluster
  // lacks.
  const bool may_have_diverged =
      core.HasOnlyVote() || !core.client.tokens_seen().IsNone();
  if (use == Backup::Use::kOutdated && may_have_diverged && has_values())
    salvage_.Settle(LockTable());
  Save(core, metadata);
}

bool ValueRestore::Offers(const NodeCore& core) const {
  if (!has_values() || is_erased_) return false;
  const Backup& pending = *salvage_.pending;
  const uint64_t source = core.table().restore().source;
  return pending.use != Backup::Use::kOutdated &&
         pending.memory.cluster != core.identity.cluster &&
         (source == 0 || source == source_);
}

bool ValueRestore::ExpectsValues(const NodeCore& core) const {
  return Offers(core) || exchange_.expects_values();
}

void ValueRestore::HearOffer(const NodeCore& core, const ValueOffer& offer) {
  exchange_.Hear(core, offer);
  if (!has_values() || core.table().restore().source != 0) return;
  const Backup& pending = *salvage_.pending;
  const bool is_automatic = core.MayRecover() && core.phase == Phase::kSeeking;
  const bool is_chosen =
      core.options.force_bootstrap ||
      (pending.use == Backup::Use::kOrdered && !is_automatic);
  if (is_chosen || !offer.Supersedes(pending.log_end())) return;
  is_superseded_ = true;
  is_erased_ |= offer.is_empty;
}

bool ValueRestore::MaySendPart(const NodeCore& core) const {
  if (core.consensus.leader().IsNone() ||
      WaitsForBetterSource(core, *salvage_.pending, is_superseded_))
    return false;
  const uint32_t features = core.consensus.committed_features();
  if (salvage_.pending->use == Backup::Use::kOrdered)
    return (features & kFeatureRecovery) != 0;
  return (features & kFeatureSalvage) != 0 && core.IsClosed();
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
  if (Offers(core)) {
    exchange_.Offer(salvage_.pending->log_end(), metadata.memory(),
                    /*is_empty=*/false);
  } else if (has_values()) {
    exchange_.Withdraw();
  }
  exchange_.Fire(core);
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
  const bool enters_open_table =
      pending.use == Backup::Use::kOrdered && Offers(core);
  if (IsRestoreOver(core.table(), pending, source_) ||
      (has_caught_up && !enters_open_table)) {
    return Finish(core, metadata);
  }
  if (!Offers(core) || !MaySendPart(core)) return;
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
  is_superseded_ = is_erased_ = false;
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
