#include "sim/judge/log_judge.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/node/node.h"
#include "engine/types/cluster_time.h"
#include "sim/checkers/checkers.h"
#include "sim/checkers/complaint.h"
#include "sim/checkers/election_checkers.h"
#include "sim/judge/committed_entries.h"
#include "sim/judge/evidence.h"
#include "sim/judge/quorums.h"

namespace cachalot::sim {
namespace {

// Once nothing is on its way there, the disk has the node's log.
void CheckDisk(const JudgedStep& step) {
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
  step.Fail(absl::StrCat("its log ends at ", consensus.last_index().value(),
                         ", and on its disk before ", end.value()));
}

// The node's log has a new configuration.
void CheckMembersOf(const JudgedStep& step, const Configuration& configuration,
                    LogIndex index) {
  const Node& node = step.node;
  if ((configuration.features & ~node.options().features) != 0) {
    step.Fail("it has received a log with a feature that it lacks");
  }
  const Consensus& consensus = node.consensus();
  if (consensus.leads() && configuration.IsJoint() &&
      consensus.TermAt(index) == consensus.term()) {
    const bool leaves = node.is_leaving() || configuration.HasKicked(node.id());
    step.Check(step.evidence.vote_rules.CheckChange(configuration, leaves));
  }
  step.evidence.vote_rules.ObserveVoters(configuration);
}

// A node counts cluster time from the end of its log.
void CheckTime(const JudgedStep& step, const ClusterRecord& cluster) {
  const ClusterTime taken =
      step.node.consensus().TimeAt(step.world.Read(step.host).slow);
  step.Check(cluster.time.CheckReading(step.node.consensus().commit(), taken,
                                       step.world.now()));
}

void NoteBirth(const JudgedStep& step) {
  std::vector<std::pair<ClusterId, bool>> earlier;
  for (const ClusterId other : step.evidence.cluster_order) {
    if (other == step.process.cluster) continue;
    if (step.evidence.clusters.at(other).log.last() == LogIndex()) continue;
    earlier.push_back({other, MayGoOn(step.evidence, step.world, other)});
  }
  step.Check(CheckOneBirth(step.process.cluster, earlier));
}

// When they are ordered to be saved: the node's own and installed ones.
void NoteSnapshots(const JudgedStep& step, const ClusterRecord& cluster) {
  for (const Snapshot* snapshot : step.snapshots) {
    step.Check(cluster.log.CheckSnapshot(snapshot->index, snapshot->term,
                                         snapshot->time));
    step.Check(cluster.configurations.CheckSnapshot(snapshot->index,
                                                    snapshot->configuration));
  }
}

}  // namespace

LogJudge::LogJudge(const Consensus& consensus, const SavedState* kept)
    : commit_(consensus.commit()),
      applied_(consensus.applied()),
      last_(commit_),
      configuration_index_(consensus.log().configuration_index()),
      known_voters_(consensus.configuration()) {
  if (kept == nullptr) return;
  LogIndex index = kept->first;
  for (const Entry& entry : kept->entries) {
    appended_[index] = entry;
    index = index.Next();
  }
}

void LogJudge::NoteOrder(const SaveState& order) {
  LogIndex index = order.change.first;
  for (const Entry& entry : order.change.entries) {
    if (index > commit_) appended_[index] = entry;
    index = index.Next();
  }
}

void LogJudge::NoteLastCommits(const JudgedStep& step) {
  const LogIndex end = std::min(step.node.consensus().commit(), last_);
  while (commit_ < end) {
    commit_ = commit_.Next();
    NoteCommit(step, step.evidence.ClusterOf(step.node), commit_);
  }
}

void LogJudge::NoteLog(const JudgedStep& step, ClusterRecord& cluster) {
  NoteLeadership(step, cluster);
  NoteConfiguration(step);
  NoteStamps(step, cluster);
  NoteCommits(step, cluster);
  NoteSnapshots(step, cluster);
  CompareTables(step, cluster);
  CheckDisk(step);
}

// Once for each term that the node leads, when it begins to.
void LogJudge::NoteLeadership(const JudgedStep& step, ClusterRecord& cluster) {
  const Consensus& consensus = step.node.consensus();
  const Term term = consensus.term();
  if (!consensus.leads() || led_ == term) return;
  led_ = term;
  ++step.evidence.counters.elections;
  step.Check(cluster.leaders.ObserveLeader(term, step.node.id()));
  step.Check(step.evidence.votes.CheckElection(consensus.configuration(), term,
                                               step.node.id()));
  // What it committed itself was compared when it did.
  const LogIndex end = cluster.log.LastBefore(term);
  for (LogIndex index = std::max(commit_.Next(), consensus.first_index());
       index <= end; index = index.Next()) {
    step.Check(cluster.log.CheckLeaderHas(term, index, consensus.Find(index)));
  }
}

void LogJudge::NoteConfiguration(const JudgedStep& step) {
  const Consensus& consensus = step.node.consensus();
  const LogIndex index = consensus.log().configuration_index();
  const LogIndex before = std::exchange(configuration_index_, index);
  if (index != before) {
    known_voters_ = consensus.configuration();
    CheckMembersOf(step, consensus.configuration(), index);
    step.evidence.ClusterOf(step.node).appended.try_emplace(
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
    step.Check(
        CheckConfigurationProposal({.index = i,
                                    .before = previous,
                                    .term = consensus.term(),
                                    .commit = commit,
                                    .commit_term = consensus.TermAt(commit)}));
  }
}

void LogJudge::NoteStamps(const JudgedStep& step, ClusterRecord& cluster) {
  const Consensus& consensus = step.node.consensus();
  const LogIndex last = consensus.last_index();
  const Term last_term = consensus.TermAt(last);
  if (last == last_ && last_term == last_term_) return;
  const bool is_longer = last > last_ && last_ >= consensus.first_index() &&
                         consensus.TermAt(last_) == last_term_;
  LogIndex index = is_longer ? last_.Next() : commit_.Next();
  index = std::max(index, consensus.first_index());
  for (; index <= last; index = index.Next()) {
    cluster.time.ObserveStamp(index, consensus.TermAt(index),
                              step.world.read_at());
  }
  CheckTime(step, cluster);
  last_ = last;
  last_term_ = last_term;
}

void LogJudge::NoteCommits(const JudgedStep& step, ClusterRecord& cluster) {
  const Consensus& consensus = step.node.consensus();
  const LogIndex commit = consensus.commit();
  if (commit < commit_) {
    step.Fail("the commit index fell");
  }
  const bool leads = consensus.leads();
  if (leads && commit > commit_) {
    const Term term = consensus.TermAt(commit);
    // The configuration may have changed within the step, before or after the
    // commit: by one of the two a majority must have saved the entry.
    const Complaint complaint =
        CheckCommitQuorum(configuration_, commit, term, step.evidence.saved);
    if (complaint.has_value()) {
      step.Check(CheckCommitQuorum(consensus.configuration(), commit, term,
                                   step.evidence.saved));
    }
  }
  if (commit_ < commit) {
    while (commit_ < commit) {
      commit_ = commit_.Next();
      NoteCommit(step, cluster, commit_);
    }
    appended_.erase(appended_.begin(), appended_.upper_bound(commit));
  }
  const std::pair configured(consensus.term(),
                             consensus.log().configuration_index());
  if (leads && configured_ != configured) {
    configured_ = configured;
    configuration_ = consensus.configuration();
  }
}

void LogJudge::NoteCommit(const JudgedStep& step, ClusterRecord& cluster,
                          LogIndex index) {
  const Entry* entry = step.node.consensus().Find(index);
  if (entry == nullptr) {
    // Others committed it, and a snapshot that covers it was installed.
    if (index <= cluster.log.last()) return;
    // It was compacted in the step that committed it.
    const auto found = appended_.find(index);
    if (found == appended_.end()) {
      step.Fail(absl::StrCat("a snapshot covers entry ", index.value(),
                             ", which nobody committed"));
      return;
    }
    entry = &found->second;
  }
  bool is_first = false;
  step.Check(cluster.log.ObserveCommit(
      index, *entry, step.node.consensus().term(), &is_first));
  if (!is_first) return;
  ++step.evidence.counters.entries;
  if (step.evidence.options.one_birth && index == LogIndex(1)) NoteBirth(step);
  step.Check(cluster.time.ObserveCommit(index, *entry));
  ApplyCommitted(step, cluster, index, *entry);
}

void LogJudge::CompareTables(const JudgedStep& step, ClusterRecord& cluster) {
  const Consensus& consensus = step.node.consensus();
  const uint64_t snapshots = consensus.counters().snapshots_installed;
  const bool has_installed = snapshots != snapshots_;
  step.evidence.counters.snapshots += snapshots - snapshots_;
  snapshots_ = snapshots;
  const LogIndex applied = consensus.applied();
  if (applied == applied_) return;
  if (applied < applied_) {
    step.Fail("the applied index fell");
  }
  applied_ = applied;
  for (LogIndex index = step.node.table().applied().Next();
       has_installed && index <= applied; index = index.Next()) {
    if (cluster.configurations.HasEntry(index)) continue;
    return step.Fail(
        Say("its table lacks entry ", index, ", which its snapshot covers"));
  }
  if (applied.value() % step.evidence.options.tables_every != 0) return;
  step.Check(
      cluster.tables.ObserveTable(applied, step.node.table().Fingerprint()));
}

}  // namespace cachalot::sim
