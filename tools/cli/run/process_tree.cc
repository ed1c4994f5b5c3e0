#include "tools/cli/run/process_tree.h"

#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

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

bool Contains(const std::vector<ProcEntry>& list, const ProcEntry& process) {
  return absl::c_any_of(
      list, [&](const ProcEntry& other) { return other.IsSameAs(process); });
}

}  // namespace

ProcessTree::ProcessTree(bool lists_children)
    : lists_children_(lists_children) {
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  // A shell forks `>(tee log)` from the process that then becomes this program.
  if (HasChildren()) outsiders_ = Descendants();
}

std::string ProcessTree::FindWeakness() {
  int is_subreaper = 0;
  if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0 ||
      prctl(PR_GET_CHILD_SUBREAPER, &is_subreaper) != 0 || is_subreaper == 0) {
    return "this system refuses PR_SET_CHILD_SUBREAPER, so a process that "
           "outlives its parent can outlive the lock";
  }
  if (!ProcEntry::Self().has_value())
    return "/proc is not mounted, so a process in another process group can "
           "outlive the lock";
  return "";
}

bool ProcessTree::IsEmpty() const {
  return outsiders_.empty() && spared_.empty() ? !HasChildren()
                                               : Descendants().empty();
}

std::optional<pid_t> ProcessTree::FindDaemonIfOnlyDaemons() const {
  const std::optional<ProcEntry> self = ProcEntry::Self();
  if (!self.has_value()) return std::nullopt;
  const auto is_daemon = [&self](const ProcEntry& process) {
    return process.session() > 0 && process.session() != self->session();
  };
  const std::vector<ProcEntry> processes = Descendants(is_daemon);
  if (processes.empty() || !absl::c_all_of(processes, is_daemon))
    return std::nullopt;
  return processes.front().pid();
}

void ProcessTree::Survey(absl::FunctionRef<bool(size_t)> is_late) {
  rlimit limit = {};
  getrlimit(RLIMIT_NOFILE, &limit);
  surveyed_.clear();
  size_t count = 0;
  surveyed_ = Descendants([&](ProcEntry& process) {
    if (++count < limit.rlim_cur / 2) process.Pin();
    return !is_late(count);
  });
}

void ProcessTree::Terminate(std::optional<ProcessId> group,
                            absl::FunctionRef<bool(size_t)> is_late,
                            int signal) {
  // Listed first, so that what a signal handler starts can do its clean-up.
  Survey(is_late);
  for (const int next : {signal, SIGCONT}) {
    if (group.has_value()) group->SignalGroup(next);
    for (const ProcEntry& process : surveyed_) {
      if (group.has_value() && process.group() == group->number()) continue;
      process.Signal(next);
    }
  }
}

// The kernel lists adopted orphans after the children that were there before.
void ProcessTree::MarkOldestBranch() {
  std::set<pid_t> branch;
  for (const ProcEntry& process : surveyed_) {
    if (!branch.empty() && !branch.contains(process.parent())) continue;
    branch.insert(process.pid());
    marked_.push_back(process);
  }
}

bool ProcessTree::HasMarked() const {
  return absl::c_any_of(Descendants(), [this](const ProcEntry& process) {
    return Contains(marked_, process);
  });
}

void ProcessTree::Kill(std::optional<ProcessId> group) {
  // All are stopped first, so that no script starts its next command, and the
  // tree keeps its shape while it is listed.
  if (group.has_value()) group->SignalGroup(SIGSTOP);
  for (const ProcEntry& process : surveyed_) process.Signal(SIGSTOP);
  surveyed_.clear();
  const std::vector<ProcEntry> processes = Descendants([](ProcEntry& process) {
    process.Signal(SIGSTOP);
    return true;
  });
  // Children die first, because a parent may be the watchdog that holds a lock
  // for them.
  for (size_t i = processes.size(); i > 0; --i) {
    processes[i - 1].Signal(SIGKILL);
  }
  if (group.has_value()) group->SignalGroup(SIGKILL);
}

std::vector<ProcEntry> ProcessTree::Descendants(
    absl::FunctionRef<bool(ProcEntry&)> visit) const {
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
  bool goes_on = true;
  const auto add_children = [&](const ProcEntry& parent) {
    const std::vector<ProcEntry> children =
        lists_children_ ? parent.Children() : by_parent[parent.pid()];
    for (const ProcEntry& child : children) {
      if (Contains(outsiders_, child) || spared_.contains(child.pid()))
        continue;
      if (!seen.insert(child.pid()).second) continue;
      goes_on = goes_on && visit(found.emplace_back(child));
    }
  };
  // The second pass finds the orphans that were adopted during the first.
  size_t next = 0;
  for (int pass = 0; pass < 2 && goes_on; ++pass) {
    add_children(*self);
    while (next < found.size() && goes_on) add_children(found[next++]);
  }
  return found;
}

}  // namespace cachalot::tools
