#ifndef SIM_JUDGE_LOG_JUDGE_H_
#define SIM_JUDGE_LOG_JUDGE_H_

#include <cstdint>
#include <utility>

#include "absl/container/btree_map.h"
#include "engine/consensus/consensus.h"
#include "engine/types/action.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"

namespace cachalot::sim {

struct ClusterRecord;
struct JudgedStep;

// Follows the log of one process under one id: its elections, appends, commits
// and snapshots.
class LogJudge {
 public:
  LogJudge() = default;
  // `kept` is the state that the process continues with, or null.
  LogJudge(const Consensus& consensus, const SavedState* kept);

  void NoteOrder(const SaveState& order);
  // To be called after each step in a cluster.
  void NoteLog(const JudgedStep& step, ClusterRecord& cluster);
  // To be called within the step that ends the cluster. The node may be the
  // first to commit that end, and its log is gone after the step.
  void NoteLastCommits(const JudgedStep& step);

  LogIndex commit() const { return commit_; }
  LogIndex last() const { return last_; }
  const Configuration& known_voters() const { return known_voters_; }

 private:
  void NoteLeadership(const JudgedStep& step, ClusterRecord& cluster);
  void NoteConfiguration(const JudgedStep& step);
  void NoteStamps(const JudgedStep& step, ClusterRecord& cluster);
  void NoteCommits(const JudgedStep& step, ClusterRecord& cluster);
  void NoteCommit(const JudgedStep& step, ClusterRecord& cluster,
                  LogIndex index);
  void CompareTables(const JudgedStep& step, ClusterRecord& cluster);

  // The log as it was seen last.
  LogIndex commit_;
  LogIndex applied_;
  LogIndex last_;
  Term last_term_;
  LogIndex configuration_index_;
  Configuration known_voters_;  // as of configuration_index
  // By which it led, with its term and index.
  Configuration configuration_;
  std::pair<Term, LogIndex> configured_;
  Term led_;  // the last term
  uint64_t snapshots_ = 0;
  // Entries as they were ordered to be saved, from commit on.
  absl::btree_map<LogIndex, Entry> appended_;
};

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_LOG_JUDGE_H_
