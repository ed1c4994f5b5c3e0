#ifndef SIM_EXPLORE_DURABLE_JUDGE_H_
#define SIM_EXPLORE_DURABLE_JUDGE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "sim/explore/data_directory.h"
#include "sim/explore/machine.h"
#include "sim/world/host.h"

namespace cachalot::sim {

// The names of the rules that a DurableWorld can break.
namespace verdict {
// Blank founders that must await `init` have bootstrapped without it.
inline constexpr char kNoInit[] = "no-init";
// A founder had heard of a cluster, or remembered one, that no order has ended.
inline constexpr char kHeard[] = "heard";
inline constexpr char kRemembered[] = "remembered";
// A stored log has ended, although its member was not replaced.
inline constexpr char kLogEnded[] = "log-ended";
// A cluster that had something to lose has ended for another.
inline constexpr char kMerged[] = "merged";
// A value was read that is older than an acknowledged one, or missing.
inline constexpr char kOlderValue[] = "older-value";
// A successor has its value from another source than the ordered one.
inline constexpr char kOtherSource[] = "other-source";
// A node has sent a promise that it had not saved.
inline constexpr char kUnsaved[] = "unsaved";

inline constexpr const char* kAll[] = {kNoInit,      kHeard,  kRemembered,
                                       kLogEnded,    kMerged, kOlderValue,
                                       kOtherSource, kUnsaved};
}  // namespace verdict

struct DurableViolation {
  absl::string_view verdict;  // one of verdict::kAll
  std::string sentence;
};

// What was judged. A rule whose count is zero was not tested.
struct DurableCounts {
  uint64_t writes = 0;  // that were acknowledged
  uint64_t reads = 0;   // that were answered, and not excused
  uint64_t orders = 0;  // that were accepted
  uint64_t bootstraps = 0;
  uint64_t ended_logs = 0;
  uint64_t reverted_quorums = 0;

  DurableCounts& operator+=(const DurableCounts& other);
};

// What a process knows of clusters.
struct FounderKnowledge {
  ClusterId remembered;              // by its directory
  absl::btree_set<ClusterId> heard;  // while it was in no cluster
  bool has_order = false;            // to bootstrap a successor
  bool awaits_init = false;
};

// Checks that a durable cluster changes only on an order (README.md, "The
// rules"). It sees directories, packets, committed state and the answers to
// clients, and never the reasons that a node gives for a decision.
//
// Clients write rising numbers into one value; 0 stands for no value.
class DurableJudge {
 public:
  // With standing orders, every cluster may be replaced or merged.
  explicit DurableJudge(bool has_standing_orders)
      : has_standing_orders_(has_standing_orders),
        is_source_known_(!has_standing_orders) {}

  // --- What the operator does ------------------------------------------------

  // An order ends the cluster of `machine`, and each that it has heard of. The
  // successor must begin with the value `source`, if the order names one.
  void NoteSuccessorOrdered(const Machine& machine,
                            std::optional<uint64_t> source);
  // A blank member has named the cluster that its `recover` replaces.
  void NoteDeclaredLost(ClusterId cluster);
  void NoteDissolveOrdered(const Machine& machine);
  void NoteLeaveOrdered(const Machine& machine);
  void NoteInitOrdered(HostId host);
  // The directory of `host` was replaced, or has lost files. `machines` are
  // all, as they are afterwards.
  void NoteDirectoryChanged(absl::Span<const Machine> machines, HostId host,
                            bool is_old_copy);

  // --- What the machines do --------------------------------------------------

  // Before the process starts.
  void NoteStart(const Machine& machine, bool awaits_init);
  // Before the turn in which `packet` arrives.
  void NoteArrival(const Machine& machine, const Packet& packet);
  // After each turn.
  void Watch(const Machine& machine);

  // --- What the clients see --------------------------------------------------

  void NoteWriteSent(ClusterId cluster, uint64_t value);
  void NoteWritten(ClusterId cluster, uint64_t value);
  // The least value that a read may return if it begins now.
  uint64_t FindFloor(ClusterId cluster) const;
  void NoteRead(HostId host, ClusterId cluster, uint64_t floor, uint64_t value);

  // Keeps the first violation.
  void Complain(absl::string_view rule, std::string sentence);
  const std::optional<DurableViolation>& violation() const {
    return violation_;
  }
  const DurableCounts& counts() const { return counts_; }
  void ResetCounts() { counts_ = DurableCounts(); }

 private:
  struct Process {
    FounderKnowledge knowledge;
    Identity log;  // of the directory after the last turn; none without a log
    bool is_leaving = false;
  };

  struct Cluster {
    // What each machine knew when it agreed to the bootstrap. A founder cannot
    // withdraw, so what it hears later does not count.
    absl::btree_map<HostId, FounderKnowledge> founders;
    bool exists = false;      // it has committed an entry
    bool has_source = false;  // a founder has had an order
    bool may_end = false;     // by an order, or because it had nothing to lose
    bool has_old_copy = false;
    bool has_reverted_quorum = false;
    // The end of the most up-to-date log that was ever stored.
    std::pair<Term, LogIndex> latest;
    // As of the latest commit of a leader.
    LogIndex commit;
    Configuration configuration;
    bool has_stake = false;  // a second voter, a lock or a value
    absl::btree_set<NodeId> voters_ever;
    // Of the value.
    uint64_t floor = 0;
    absl::btree_set<uint64_t> sent;
  };

  void WatchKnowledge(const Machine& machine);
  void WatchCommits(const Machine& machine);
  void WatchLeaver(const DataDirectory& directory);
  void WatchLog(const Machine& machine);
  void JudgeBootstrap(const Node& node);
  void JudgeFounder(ClusterId born, HostId host,
                    const FounderKnowledge& knowledge);
  void JudgeEndOfLog(HostId host, const Identity& log);
  // Whether the cluster exists, and nothing excuses its end.
  bool MustContinue(ClusterId cluster) const;

  bool has_standing_orders_;
  absl::btree_map<HostId, Process> processes_;
  absl::btree_map<ClusterId, Cluster> clusters_;
  absl::btree_set<NodeId> participants_;  // have learned of a commit
  absl::btree_set<NodeId> leavers_;
  absl::btree_set<NodeId> old_copies_;
  absl::btree_set<HostId> initialized_;  // and in no cluster since
  // The values of all ordered sources. A successor may begin with another if a
  // source may have been destroyed, or an order has named none.
  absl::btree_set<uint64_t> sources_;
  absl::btree_set<HostId> source_hosts_;
  bool is_source_known_;
  DurableCounts counts_;
  std::optional<DurableViolation> violation_;
};

}  // namespace cachalot::sim

#endif  // SIM_EXPLORE_DURABLE_JUDGE_H_
