#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/consensus/consensus.h"
#include "engine/consensus/quorum.h"
#include "engine/node/node.h"
#include "engine/types/command.h"
#include "engine/wire/codec.h"
#include "sim/judge/judge.h"

// The log: leaders, commits, and what the committed entries do.

namespace cachalot::sim {

void Judge::NoteLog(const Step& step, Cluster& cluster) {
  NoteLeadership(step, cluster);
  NoteConfiguration(step);
  NoteStamps(step, cluster);
  NoteCommits(step, cluster);
  NoteSnapshots(step, cluster);
  CompareTables(step, cluster);
  CheckDisk(step);
}

// Once nothing is on its way there, the disk has the node's log.
void Judge::CheckDisk(const Step& step) {
  const Consensus& consensus = step.node.consensus();
  const SavedState& kept = step.world.disk(step.host).contents();
  if (consensus.saved() != consensus.last_save() || consensus.NeedsFlush() ||
      kept.identity.node != step.node.id()) {
    return;
  }
  const LogIndex end(kept.first.value() + kept.entries.size());
  if (end == consensus.last_index().Next() &&
      (kept.entries.empty() ||
       kept.entries.back().term == consensus.log().last_term())) {
    return;
  }
  Complain(step.world, step.host,
           absl::StrCat("its log ends at ", consensus.last_index().value(),
                        ", and on its disk before ", end.value()));
}

// Once for each term that the node leads, when it begins to.
void Judge::NoteLeadership(const Step& step, Cluster& cluster) {
  const Consensus& consensus = step.node.consensus();
  const Term term = consensus.term();
  if (!consensus.leads() || step.process.led == term) return;
  step.process.led = term;
  ++counters_.elections;
  Check(step, cluster.leaders.ObserveLeader(term, step.node.id()));
  Check(step,
        votes_.CheckElection(consensus.configuration(), term, step.node.id()));
  // What it committed itself was compared when it did.
  const LogIndex end = cluster.log.LastBefore(term);
  for (LogIndex index =
           std::max(step.process.commit.Next(), consensus.first_index());
       index <= end; index = index.Next()) {
    Check(step, cluster.log.CheckLeaderHas(term, index, consensus.Find(index)));
  }
}

void Judge::NoteConfiguration(const Step& step) {
  const Consensus& consensus = step.node.consensus();
  const LogIndex index = consensus.log().configuration_index();
  const LogIndex before =
      std::exchange(step.process.configuration_index, index);
  if (index != before) {
    step.process.known_voters = consensus.configuration();
    CheckMembersOf(step, consensus.configuration(), index);
    ClusterOf(step.node).appended.try_emplace(
        {index, consensus.log().last_term()}, consensus.configuration());
  }
  if (!consensus.leads() || index <= before) return;
  const LogIndex commit = consensus.commit();
  // One step may append several.
  LogIndex last = before;
  for (LogIndex i = std::max(before.Next(), consensus.first_index());
       i <= index; i = i.Next()) {
    const Entry& entry = *consensus.Find(i);
    if (entry.kind != EntryKind::kConfiguration) continue;
    const LogIndex previous = std::exchange(last, i);
    if (entry.term != consensus.term()) continue;
    Check(step, CheckConfigurationProposal(
                    {.index = i,
                     .before = previous,
                     .term = consensus.term(),
                     .commit = commit,
                     .commit_term = consensus.TermAt(commit)}));
  }
}

// The node's log has a new configuration.
void Judge::CheckMembersOf(const Step& step, const Configuration& configuration,
                           LogIndex index) {
  const Node& node = step.node;
  if ((configuration.features & ~node.options().features) != 0) {
    Fail(step, "it has received a log with a feature that it lacks");
  }
  const Consensus& consensus = node.consensus();
  if (consensus.leads() && configuration.IsJoint() &&
      consensus.TermAt(index) == consensus.term()) {
    const bool leaves = node.is_leaving() || configuration.HasKicked(node.id());
    Check(step, vote_rules_.CheckChange(configuration, leaves));
  }
  vote_rules_.ObserveVoters(configuration);
}

void Judge::NoteStamps(const Step& step, Cluster& cluster) {
  const Consensus& consensus = step.node.consensus();
  Process& process = step.process;
  const LogIndex last = consensus.last_index();
  const Term last_term = consensus.TermAt(last);
  if (last == process.last && last_term == process.last_term) return;
  const bool is_longer = last > process.last &&
                         process.last >= consensus.first_index() &&
                         consensus.TermAt(process.last) == process.last_term;
  LogIndex index = is_longer ? process.last.Next() : process.commit.Next();
  index = std::max(index, consensus.first_index());
  for (; index <= last; index = index.Next()) {
    cluster.time.ObserveStamp(index, consensus.TermAt(index),
                              step.world.read_at());
  }
  CheckTime(step, cluster);
  process.last = last;
  process.last_term = last_term;
}

// A node counts cluster time from the end of its log.
void Judge::CheckTime(const Step& step, const Cluster& cluster) {
  const ClusterTime taken =
      step.node.consensus().TimeAt(step.world.Read(step.host).slow);
  Check(step, cluster.time.CheckReading(step.node.consensus().commit(), taken,
                                        step.world.now()));
}

void Judge::NoteCommits(const Step& step, Cluster& cluster) {
  const Consensus& consensus = step.node.consensus();
  Process& process = step.process;
  const LogIndex commit = consensus.commit();
  if (commit < process.commit) {
    Complain(step.world, step.host, "the commit index fell");
  }
  const bool leads = consensus.leads();
  if (leads && commit > process.commit) {
    const Term term = consensus.TermAt(commit);
    // The configuration may have changed within the step, before or after the
    // commit: by one of the two a majority must have saved the entry.
    const Complaint complaint =
        CheckCommitQuorum(process.configuration, commit, term, saved_);
    if (complaint.has_value()) {
      Check(step,
            CheckCommitQuorum(consensus.configuration(), commit, term, saved_));
    }
  }
  if (process.commit < commit) {
    while (process.commit < commit) {
      process.commit = process.commit.Next();
      NoteCommit(step, cluster, process.commit);
    }
    process.appended.erase(process.appended.begin(),
                           process.appended.upper_bound(commit));
  }
  const std::pair configured(consensus.term(),
                             consensus.log().configuration_index());
  if (leads && process.configured != configured) {
    process.configured = configured;
    process.configuration = consensus.configuration();
  }
}

void Judge::NoteCommit(const Step& step, Cluster& cluster, LogIndex index) {
  const Entry* entry = step.node.consensus().Find(index);
  if (entry == nullptr) {
    // Others committed it, and a snapshot that covers it was installed.
    if (index <= cluster.log.last()) return;
    // It was compacted in the step that committed it.
    const auto found = step.process.appended.find(index);
    if (found == step.process.appended.end()) {
      Complain(step.world, step.host,
               absl::StrCat("a snapshot covers entry ", index.value(),
                            ", which nobody committed"));
      return;
    }
    entry = &found->second;
  }
  bool is_first = false;
  Check(step, cluster.log.ObserveCommit(
                  index, *entry, step.node.consensus().term(), &is_first));
  if (!is_first) return;
  ++counters_.entries;
  if (options_.one_birth && index == LogIndex(1)) NoteBirth(step);
  Check(step, cluster.time.ObserveCommit(index, *entry));
  Apply(step, cluster, index, *entry);
}

void Judge::NoteBirth(const Step& step) {
  std::vector<std::pair<ClusterId, bool>> earlier;
  for (const ClusterId other : cluster_order_) {
    if (other == step.process.cluster) continue;
    if (clusters_.at(other).log.last() == LogIndex()) continue;
    earlier.push_back({other, MayGoOn(step.world, other)});
  }
  Check(step, CheckOneBirth(step.process.cluster, earlier));
}

bool Judge::MayGoOn(const World& world) const {
  return std::any_of(
      cluster_order_.begin(), cluster_order_.end(),
      [&](const ClusterId& cluster) { return MayGoOn(world, cluster); });
}

// Whether those voters that run, or come back with their disks, can commit
// something, by any configuration that one of them may lead with.
bool Judge::MayGoOn(const World& world, ClusterId cluster) const {
  return CanCommit(FindAble(world, cluster), FindKnownVoters(world, cluster));
}

// Whether the node that has just left was needed by members that stay.
bool Judge::TakesQuorumAlong(const Step& step) const {
  absl::btree_set<NodeId> able = FindAble(step.world, step.cluster);
  const std::vector<Configuration> known = {configuration(step.cluster)};
  if (!CanCommit(able, known)) return false;
  able.erase(step.process.node);
  if (CanCommit(able, FindKnownVoters(step.world, step.cluster))) return false;
  // A member stays unless it was asked to leave at the same time.
  return std::any_of(
      processes_.begin(), processes_.end(), [&](const auto& running) {
        const Process& other = running.second;
        return able.contains(other.node) && other.last > LogIndex() &&
               !known[0].HasKicked(other.node) &&
               (!other.leaves || other.comes_back) &&
               other.refused_at <= step.process.asked_to_leave_at;
      });
}

std::vector<Configuration> Judge::FindBindingVoters(ClusterId id) const {
  const Cluster& cluster = clusters_.at(id);
  std::vector<Configuration> binding = {cluster.configurations.last()};
  for (const auto& [place, configuration] : cluster.appended) {
    if (place.first > cluster.log.last()) binding.push_back(configuration);
  }
  return binding;
}

// A node leads with the last configuration in its log, committed or not.
std::vector<Configuration> Judge::FindKnownVoters(const World& world,
                                                  ClusterId cluster) const {
  std::vector<Configuration> known;
  for (const HostId host : world.hosts()) {
    const Node* const node = world.node(host);
    if (node != nullptr) {
      if (node->identity().cluster == cluster) {
        known.push_back(node->consensus().configuration());
      }
      continue;
    }
    // It will know what its disk says when it comes back.
    const std::optional<SavedState> kept = world.disk(host).Kept();
    if (kept.has_value() && kept->identity.cluster == cluster) {
      known.push_back(LastConfiguration(*kept));
    }
  }
  if (committed(cluster) == LogIndex()) return known;
  // A node with an older configuration lacks a committed entry, and cannot
  // lead.
  const std::vector<Configuration> binding = FindBindingVoters(cluster);
  std::erase_if(known, [&](const Configuration& configuration) {
    return std::find(binding.begin(), binding.end(), configuration) ==
           binding.end();
  });
  return known;
}

// The members that run, or come back with their disks.
absl::btree_set<NodeId> Judge::FindAble(const World& world,
                                        ClusterId cluster) const {
  absl::btree_set<NodeId> able;
  for (const HostId host : world.hosts()) {
    if (world.IsOutdated(host)) continue;
    const Node* const node = world.node(host);
    if (node != nullptr && node->identity().cluster == cluster) {
      able.insert(node->id());
      continue;
    }
    // Its saves stay in the simulated disk only until the process stops.
    if (!world.KeepsDisk(host)) continue;
    const std::optional<SavedState> kept = world.disk(host).Kept();
    const bool comes_back = kept.has_value() &&
                            kept->identity.cluster == cluster &&
                            !(kept->memory.has_value() &&
                              (kept->memory->has_no_votes() ||
                               kept->memory->HasGivenUp(kept->identity.node)));
    if (comes_back) able.insert(kept->identity.node);
  }
  return able;
}

// Whether the voters that a node knew when it gave up its cluster could elect a
// leader, with its help (engine/birth/README.md, B9).
bool Judge::CouldElect(const Step& step) const {
  absl::btree_set<NodeId> able = FindAble(step.world, step.cluster);
  able.insert(step.process.node);
  // An administrator knows the real voters, also those that the node has
  // missed.
  if (std::holds_alternative<RecoveryOrdered>(step.event) &&
      committed(step.cluster) > LogIndex()) {
    if (!CanCommit(able, FindBindingVoters(step.cluster))) return false;
  }
  const Configuration& known = step.process.known_voters;
  const auto is_broken = [&able](const std::vector<Voter>& voters) {
    const auto running = std::count_if(
        voters.begin(), voters.end(),
        [&able](const Voter& voter) { return able.contains(voter.id); });
    return !voters.empty() &&
           static_cast<size_t>(running) < MajorityOf(voters.size());
  };
  return !is_broken(known.voters) && !is_broken(known.outgoing);
}

void Judge::Apply(const Step& step, Cluster& cluster, LogIndex index,
                  const Entry& entry) {
  // After a violation the tables need not agree any more.
  if (!violations_.empty()) return;
  if (entry.kind == EntryKind::kCommands) {
    ApplyCommands(step, cluster, index, entry);
    return;
  }
  const absl::StatusOr<Configuration> configuration =
      DecodeConfiguration(entry.payload.view());
  CHECK(configuration.ok()) << configuration.status().ToString();
  if (configuration->IsJoint()) ++counters_.configuration_changes;
  cluster.table.ApplyFeatures(configuration->features);
  cluster.model.ApplyFeatures(configuration->features);
  Check(step, cluster.configurations.ObserveCommit(index, *configuration));
  Check(step, cluster.kicked.ObserveConfiguration(index, *configuration));
  Check(step,
        cluster.session_lengths.ObserveConfiguration(index, *configuration));
}

void Judge::ApplyCommands(const Step& step, Cluster& cluster, LogIndex index,
                          const Entry& entry) {
  const absl::StatusOr<std::vector<LockCommand>> commands =
      DecodeCommands(entry.payload.view());
  CHECK(commands.ok()) << commands.status().ToString();
  Check(step, cluster.kicked.CheckCommands(index, *commands));
  Check(step, cluster.session_lengths.CheckCommands(index, *commands));
  const bool had_ended = !cluster.model.successor().IsNone();
  const LockModel::Effects& effects =
      cluster.model.Apply(index, entry.time, *commands);
  if (!had_ended && !cluster.model.successor().IsNone()) {
    ++counters_.merges;
    Check(step, cluster_endings_.ObserveEnd(step.process.cluster,
                                            cluster.model.successor()));
  }
  const std::vector<Reply> replies =
      cluster.table.Apply(index, entry.time, *commands);
  Check(step, CheckReplies(index, effects.replies, replies));
  Check(step, cluster.grants.ObserveEntry(*commands, replies));
  Check(step, cluster.stories.ObserveEntry(index, effects.events));
  const RealInstant stamped = cluster.time.last_stamped();
  for (const LockModel::Lease& lease : effects.leases) {
    cluster.leases.ObserveLease(lease.session, lease.token, lease.ttl, stamped);
    // The first lease of a token is that of its grant.
    cluster.reads.ObserveGrant(lease.token, cluster.log.last());
  }
  for (const auto& [anchor, number, tokens] : effects.extensions) {
    counters_.portable.shared += tokens.size();
    Check(step, shared_renewals_.CheckExtension(anchor, number, tokens));
  }
  for (const LockModel::Ended& ended : effects.ended) {
    NoteEnded(step, cluster, ended);
  }
  Count(effects);
  if (index.value() % options_.tables_every == 0) {
    Check(step,
          cluster.tables.ObserveTable(index, cluster.table.Fingerprint()));
    Check(step, cluster.model.Compare(cluster.table));
  }
}

// Somebody else may be granted the lock from now on: its former holder's belief
// must have ended by its own clock, even if it has received nothing.
void Judge::NoteEnded(const Step& step, Cluster& cluster,
                      const LockModel::Ended& ended) {
  cluster.leases.ObserveEnd(ended.token);
  cluster.reads.ObserveEnd(ended.token, cluster.log.last());
  if (!options_.clocks_in_bound) return;
  NotePortableEnd(step, cluster, ended);
  for (const auto& [host, process] : processes_) {
    if (process.node != ended.session.node) continue;
    for (const auto& [request, held] : process.beliefs.held()) {
      if (held.token != ended.token || held.is_portable) continue;
      const RealInstant until = EndOf(step.world, host, held.until);
      if (until <= step.world.now()) continue;
      Complain(step.world, host,
               Say(held.key, " (token ", held.token, ") is believed in until ",
                   until, ", but entry ", cluster.log.last(), " took it away"));
    }
  }
}

void Judge::Count(const LockModel::Effects& effects) {
  counters_.sessions_opened += effects.sessions_opened;
  counters_.sessions_closed += effects.sessions_closed;
  counters_.sessions_expired += effects.sessions_expired;
  counters_.waits += effects.queued;
  counters_.grants += effects.granted;
  counters_.grants_after_wait += effects.granted_after_wait;
  counters_.portable.moves += effects.moved;
  counters_.portable.adoptions += effects.adopted;
  counters_.portable.replaced += effects.replaced;
  for (const LockModel::Ended& ended : effects.ended) {
    switch (ended.how) {
      case LockModel::End::kReleased:
      case LockModel::End::kLost:
        ++counters_.releases;
        break;
      case LockModel::End::kExpired:
        ++counters_.lock_expiries;
        break;
      case LockModel::End::kWithdrawn:
        ++counters_.withdrawals;
        break;
      case LockModel::End::kSessionOver:
        break;
    }
  }
}

// When they are ordered to be saved: the node's own and installed ones.
void Judge::NoteSnapshots(const Step& step, const Cluster& cluster) {
  for (const Snapshot* snapshot : step.snapshots) {
    Check(step, cluster.log.CheckSnapshot(snapshot->index, snapshot->term,
                                          snapshot->time));
    Check(step, cluster.configurations.CheckSnapshot(snapshot->index,
                                                     snapshot->configuration));
  }
}

void Judge::CompareTables(const Step& step, Cluster& cluster) {
  const Consensus& consensus = step.node.consensus();
  const uint64_t snapshots = consensus.counters().snapshots_installed;
  const bool has_installed = snapshots != step.process.snapshots;
  counters_.snapshots += snapshots - step.process.snapshots;
  step.process.snapshots = snapshots;
  const LogIndex applied = consensus.applied();
  if (applied == step.process.applied) return;
  if (applied < step.process.applied) {
    Complain(step.world, step.host, "the applied index fell");
  }
  step.process.applied = applied;
  for (LogIndex index = step.node.table().applied().Next();
       has_installed && index <= applied; index = index.Next()) {
    if (cluster.configurations.HasEntry(index)) continue;
    return Fail(step, Say("its table lacks entry ", index,
                          ", which its snapshot covers"));
  }
  if (applied.value() % options_.tables_every != 0) return;
  Check(step,
        cluster.tables.ObserveTable(applied, step.node.table().Fingerprint()));
}

}  // namespace cachalot::sim
