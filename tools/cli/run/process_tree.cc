#include "tools/cli/run/process_tree.h"

#include <sys/prctl.h>
#include <sys/wait.h>

#include <csignal>
#include <cstddef>
#include <map>
#include <set>

#include "absl/algorithm/container.h"

namespace cachalot::tools {
namespace {

bool HasChildren() {
  siginfo_t ignored;
  return waitid(P_ALL, 0, &ignored, WEXITED | WNOHANG | WNOWAIT | __WALL) == 0;
}

}  // namespace

ProcessTree::ProcessTree(bool lists_children)
    : lists_children_(lists_children) {
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  // A shell forks `>(tee log)` from the process that then becomes this program.
  if (HasChildren()) outsiders_ = Descendants();
}

bool ProcessTree::IsEmpty() const {
  return outsiders_.empty() ? !HasChildren() : Descendants().empty();
}

void ProcessTree::Terminate(std::optional<ProcessId> group) const {
  // Listed first, so that what a signal handler starts can do its clean-up.
  const std::vector<ProcEntry> processes = Descendants();
  for (const int signal : {SIGTERM, SIGCONT}) {
    if (group.has_value()) group->SignalGroup(signal);
    for (const ProcEntry& process : processes) {
      if (group.has_value() && process.group() == group->number()) continue;
      process.Signal(signal);
    }
  }
}

void ProcessTree::Kill(std::optional<ProcessId> group) const {
  // All are stopped first, so that no script starts its next command, and the
  // tree keeps its shape while it is listed.
  if (group.has_value()) group->SignalGroup(SIGSTOP);
  const std::vector<ProcEntry> processes = Descendants(/*stops=*/true);
  // Children die first, because a parent may be the watchdog that holds a lock
  // for them.
  for (size_t i = processes.size(); i > 0; --i) {
    processes[i - 1].Signal(SIGKILL);
  }
  if (group.has_value()) group->SignalGroup(SIGKILL);
}

std::vector<ProcEntry> ProcessTree::Descendants(bool stops) const {
  const std::optional<ProcEntry> self = ProcEntry::Self();
  if (!self.has_value()) return {};
  std::map<pid_t, std::vector<ProcEntry>> by_parent;
  if (!lists_children_) {
    for (const ProcEntry& process : ProcEntry::All()) {
      by_parent[process.parent()].push_back(process);
    }
  }
  std::vector<ProcEntry> found;
  std::set<pid_t> seen;
  const auto add_children = [&](const ProcEntry& parent) {
    const std::vector<ProcEntry> children =
        lists_children_ ? parent.Children() : by_parent[parent.pid()];
    for (const ProcEntry& child : children) {
      const auto is_same = [&child](const ProcEntry& other) {
        return other.IsSameAs(child);
      };
      if (absl::c_any_of(outsiders_, is_same)) continue;
      if (!seen.insert(child.pid()).second) continue;
      if (stops) child.Signal(SIGSTOP);
      found.push_back(child);
    }
  };
  // The second pass finds the orphans that were adopted during the first.
  size_t next = 0;
  for (int pass = 0; pass < 2; ++pass) {
    add_children(*self);
    while (next < found.size()) add_children(found[next++]);
  }
  return found;
}

}  // namespace cachalot::tools
