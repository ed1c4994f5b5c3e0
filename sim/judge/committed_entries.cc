#include "sim/judge/committed_entries.h"

#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/base/check.h"
#include "engine/types/command.h"
#include "engine/wire/codec.h"
#include "sim/checkers/complaint.h"
#include "sim/judge/mutual_exclusion.h"
#include "sim/model/lock_model.h"
#include "sim/world/instant.h"

namespace cachalot::sim {
namespace {

void CountEffects(const LockModel::Effects& effects, JudgeCounters& counters) {
  counters.sessions_opened += effects.sessions_opened;
  counters.sessions_closed += effects.sessions_closed;
  counters.sessions_expired += effects.sessions_expired;
  counters.waits += effects.queued;
  counters.grants += effects.granted;
  counters.grants_after_wait += effects.granted_after_wait;
  counters.portable.moves += effects.moved;
  counters.portable.adoptions += effects.adopted;
  counters.portable.replaced += effects.replaced;
  for (const LockModel::Ended& ended : effects.ended) {
    switch (ended.how) {
      case LockModel::End::kReleased:
      case LockModel::End::kLost:
        ++counters.releases;
        break;
      case LockModel::End::kExpired:
        ++counters.lock_expiries;
        break;
      case LockModel::End::kWithdrawn:
        ++counters.withdrawals;
        break;
      case LockModel::End::kSessionOver:
        break;
    }
  }
}

void NotePortableEnd(const JudgedStep& step, ClusterRecord& cluster,
                     const LockModel::Ended& ended) {
  const RealInstant now = step.world.now();
  step.Check(cluster.promises.ObserveEnd(ended.key, ended.token,
                                         ended.is_by_holder, now));
  // Its holder has cancelled it at another member, so its node's answer, which
  // may come after the next grant, is no news.
  if (ended.is_by_holder) cluster.portable_told.insert(ended.token);
  const auto holder = cluster.holders.find(ended.token);
  if (holder == cluster.holders.end() || holder->second.until <= now) return;
  step.Fail(Say(holder->second.who, " believes in ", ended.key, " (token ",
                ended.token, ") until ", holder->second.until, ", but entry ",
                cluster.log.last(), " took it away"));
}

// Somebody else may be granted the lock from now on: its former holder's belief
// must have ended by its own clock, even if it has received nothing.
void NoteEnded(const JudgedStep& step, ClusterRecord& cluster,
               const LockModel::Ended& ended) {
  cluster.leases.ObserveEnd(ended.token);
  cluster.reads.ObserveEnd(ended.token, cluster.log.last());
  if (!step.evidence.options.clocks_in_bound) return;
  NotePortableEnd(step, cluster, ended);
  for (const auto& [host, process] : step.evidence.processes) {
    if (process.node != ended.session.node) continue;
    for (const auto& [request, held] : process.callers.beliefs().held()) {
      if (held.token != ended.token || held.is_portable) continue;
      const RealInstant until = RealTimeOf(step.world, host, held.until);
      if (until <= step.world.now()) continue;
      step.evidence.Complain(
          step.world, host,
          Say(held.key, " (token ", held.token, ") is believed in until ",
              until, ", but entry ", cluster.log.last(), " took it away"));
    }
  }
}

void NoteConflicts(const JudgedStep& step,
                   const std::vector<LockCommand>& commands,
                   const std::vector<Reply>& replies) {
  for (const Reply& reply : replies) {
    if (reply.kind != Reply::Kind::kQueued && reply.outcome != Outcome::kHeld)
      continue;
    for (const LockCommand& command : commands) {
      const auto* const acquire = std::get_if<Acquire>(&command);
      if (acquire != nullptr && acquire->session == reply.session &&
          acquire->sequence == reply.sequence) {
        step.evidence.conflicts[{reply.session.node, acquire->key}] =
            step.world.steps();
      }
    }
  }
}

void ApplyCommands(const JudgedStep& step, ClusterRecord& cluster,
                   LogIndex index, const Entry& entry) {
  const absl::StatusOr<std::vector<LockCommand>> commands =
      DecodeCommands(entry.payload.view());
  CHECK(commands.ok()) << commands.status().ToString();
  step.Check(cluster.kicked.CheckCommands(index, *commands));
  step.Check(cluster.session_lengths.CheckCommands(index, *commands));
  const bool had_ended = !cluster.model.successor().IsNone();
  const LockModel::Effects& effects =
      cluster.model.Apply(index, entry.time, *commands);
  if (!had_ended && !cluster.model.successor().IsNone()) {
    ++step.evidence.counters.merges;
    step.Check(step.evidence.cluster_endings.ObserveEnd(
        step.process.cluster, cluster.model.successor()));
  }
  const std::vector<Reply> replies =
      cluster.table.Apply(index, entry.time, *commands);
  step.Check(CheckReplies(index, effects.replies, replies));
  step.Check(cluster.grants.ObserveEntry(*commands, replies));
  NoteConflicts(step, *commands, replies);
  step.Check(cluster.stories.ObserveEntry(index, effects.events));
  const RealInstant stamped = cluster.time.last_stamped();
  for (const LockModel::Lease& lease : effects.leases) {
    cluster.leases.ObserveLease(lease.session, lease.token, lease.ttl, stamped);
    // The first lease of a token is that of its grant.
    cluster.reads.ObserveGrant(lease.token, cluster.log.last());
  }
  for (const auto& [anchor, number, tokens] : effects.extensions) {
    step.evidence.counters.portable.shared += tokens.size();
    step.Check(
        step.evidence.shared_renewals.CheckExtension(anchor, number, tokens));
  }
  for (const LockModel::Ended& ended : effects.ended) {
    NoteEnded(step, cluster, ended);
  }
  CountEffects(effects, step.evidence.counters);
  if (index.value() % step.evidence.options.tables_every == 0) {
    step.Check(cluster.tables.ObserveTable(index, cluster.table.Fingerprint()));
    step.Check(cluster.model.Compare(cluster.table));
  }
}

}  // namespace

void ApplyCommitted(const JudgedStep& step, ClusterRecord& cluster,
                    LogIndex index, const Entry& entry) {
  // After a violation the tables need not agree any more.
  if (!step.evidence.violations.empty()) return;
  if (entry.kind == EntryKind::kCommands) {
    ApplyCommands(step, cluster, index, entry);
    return;
  }
  const absl::StatusOr<Configuration> configuration =
      DecodeConfiguration(entry.payload.view());
  CHECK(configuration.ok()) << configuration.status().ToString();
  if (configuration->IsJoint()) ++step.evidence.counters.configuration_changes;
  cluster.table.ApplyFeatures(configuration->features);
  cluster.model.ApplyFeatures(configuration->features);
  step.Check(cluster.configurations.ObserveCommit(index, *configuration));
  step.Check(cluster.kicked.ObserveConfiguration(index, *configuration));
  step.Check(
      cluster.session_lengths.ObserveConfiguration(index, *configuration));
}

}  // namespace cachalot::sim
