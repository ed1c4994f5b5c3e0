#ifndef TOOLS_CLI_RUN_PROCESS_TREE_H_
#define TOOLS_CLI_RUN_PROCESS_TREE_H_

#include <csignal>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "io/os/process_id.h"
#include "tools/cli/run/proc_entry.h"

namespace cachalot::tools {

// The descendants of this process, in whatever process group or session they
// are. They are found through /proc. No other thread may fork or reap.
//
// `group` is a process group that has only descendants in it. It is
// signalled first, and even if /proc is not mounted.
class ProcessTree {
 public:
  // Makes this process a subreaper (prctl(2)), so that it adopts the orphans
  // among its descendants. Children that it has already are not in the tree.
  //
  // With the kernel's lists of children, the cost of each call depends only on
  // the tree. Without them, it must read every process of the host.
  explicit ProcessTree(bool lists_children = ProcEntry::CanListChildren());

  // Why some descendants could escape on this system, for people; empty if none
  // can.
  static std::string FindWeakness();

  // These children of this process, and their descendants, are not in the tree.
  void Spare(std::set<pid_t> children) { spared_ = std::move(children); }

  // A child that has not been reaped still counts.
  bool IsEmpty() const;
  // The oldest process, if all have left the session that this process leads.
  // One whose session cannot be read has not.
  std::optional<pid_t> FindDaemonIfOnlyDaemons() const;
  // Lists the processes, so that Kill() can stop them at once: while they run,
  // they compete with this process for the processor. `is_late` gets the number
  // found so far, and ends the search by returning true.
  void Survey(absl::FunctionRef<bool(size_t)> is_late);
  size_t surveyed() const { return surveyed_.size(); }
  // Survey(), and then `signal` and SIGCONT to each process once.
  void Terminate(
      std::optional<ProcessId> group,
      absl::FunctionRef<bool(size_t)> is_late = [](size_t) { return false; },
      int signal = SIGTERM);
  // Marks the oldest child and its descendants, as of the last survey.
  void MarkOldestBranch();
  bool HasMarked() const;
  // Sends SIGKILL. It can miss a process that is being forked or whose parent
  // is hidden, so the caller must repeat it until the tree is empty.
  void Kill(std::optional<ProcessId> group);

 private:
  // Parents come before their children. `visit` gets each before its children
  // are listed, and returns whether to go on.
  std::vector<ProcEntry> Descendants(absl::FunctionRef<bool(ProcEntry&)> visit =
                                         [](ProcEntry&) { return true; }) const;

  bool lists_children_;
  std::vector<ProcEntry> outsiders_;
  std::set<pid_t> spared_;
  std::vector<ProcEntry> surveyed_;
  std::vector<ProcEntry> marked_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_PROCESS_TREE_H_
