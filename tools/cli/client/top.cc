#include "tools/cli/client/top.h"

#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "io/os/escape.h"
#include "tools/base/interrupt.h"
#include "tools/base/output.h"
#include "tools/base/table.h"
#include "tools/base/words.h"
#include "tools/cli/client/job_list.h"
#include "tools/cli/client/overview.h"

namespace cachalot::tools {
namespace {

// While it exists, keys that are typed at the terminal arrive one by one,
// without an echo.
class Keyboard {
 public:
  Keyboard() {
    if (tcgetpgrp(STDIN_FILENO) != getpgrp()) return;
    if (tcgetattr(STDIN_FILENO, &before_) != 0) return;
    termios keys = before_;
    keys.c_lflag &= ~tcflag_t{ICANON | ECHO};
    keys.c_cc[VMIN] = keys.c_cc[VTIME] = 0;
    is_open_ = tcsetattr(STDIN_FILENO, TCSANOW, &keys) == 0;
  }
  ~Keyboard() {
    if (is_open_) tcsetattr(STDIN_FILENO, TCSANOW, &before_);
  }

  // Waits for up to `duration`. False if q or an interrupt came.
  bool Pause(absl::Duration duration) const {
    if (!is_open_) return tools::Pause(duration);
    if (!WaitUntilReadable(STDIN_FILENO, WaitDeadline::After(duration))) {
      return !Interrupted();
    }
    char key = 0;
    return read(STDIN_FILENO, &key, 1) == 1 && key != 'q' && key != 'Q';
  }

 private:
  termios before_ = {};
  bool is_open_ = false;
};

// Escapes `key`, and replaces its middle by "..." if it is wider than `width`.
std::string Shorten(absl::string_view key, size_t width) {
  std::string text = Escape(key);
  for (size_t half = std::min(key.size(), width) / 2;
       DisplayWidth(text) > width && half > 0; --half) {
    text = absl::StrCat(Escape(key.substr(0, half)), "...",
                        Escape(key.substr(key.size() - half)));
  }
  return text;
}

std::string DrawStanding(const Overview& view, const JobList& jobs) {
  std::string text;
  if (const std::optional<AgentStatus>& status = view.status) {
    absl::StrAppend(
        &text, Escape(status->name), " in ", Escape(status->cluster_name), ", ",
        StandingInWords(*status), "\nterm ", status->term.value(),
        ", members alive ", status->members_alive, ", failure tolerance ",
        status->survival.deaths, ", locks ", status->locks, ", waiting here ",
        status->measures.waiting, "\n");
  }
  for (const auto& problems : {view.problems, DescribeRefusedFiles(jobs)}) {
    for (const std::string& problem : problems)
      absl::StrAppend(&text, "problem: ", Escape(problem), "\n");
  }
  return text;
}

std::string DrawFailingJobs(const JobList& jobs, size_t rows,
                            size_t key_width) {
  const std::vector<const JobView*> failing = ChooseFailing(jobs);
  if (failing.empty()) return "";
  Table table({"FAILING JOB", "PROBLEM"});
  for (const JobView* job : absl::MakeSpan(failing).subspan(0, rows))
    table.Add({Shorten(job->name, key_width), Escape(DescribeFailure(*job))});
  return absl::StrCat("\n", table.ToString(),
                      failing.size() > rows
                          ? "more jobs are failing; see `cachalot jobs`\n"
                          : "");
}

// The most telling name that is known.
std::string Who(const std::string& owner, const std::string& client,
                const std::string& member) {
  if (!owner.empty()) return Escape(owner);
  return Escape(client.empty() ? member : client);
}

std::string DrawWaits(const LongestWaits& waits, size_t rows,
                      size_t key_width) {
  if (waits.locks.empty()) return "";
  Table table(
      {"LONGEST WAIT", "KEY", "WAITERS", "WAITER", "HOLDER", "HELD FOR"});
  for (const auto& [lock, waiter] :
       absl::MakeSpan(waits.locks).subspan(0, rows)) {
    table.Add({waiter.client.empty() ? "unknown" : Words(waiter.waited),
               Shorten(lock.key, key_width), absl::StrCat(lock.waiters),
               Who(waiter.owner, waiter.client, waiter.name),
               Who(lock.owner, lock.client, lock.holder_name),
               lock.client.empty() ? "" : Words(lock.held_for)});
  }
  return absl::StrCat(
      "\n", table.ToString(),
      waits.more || waits.locks.size() > rows
          ? "more locks have waiters; filter them with --prefix\n"
          : "");
}

// Members and events have up to a quarter of `rows` each.
std::string DrawCluster(Overview view, size_t rows, size_t key_width) {
  const auto keep = [](auto& items, size_t count) {
    items.resize(std::min(items.size(), count));
  };
  keep(view.members, rows / 4);
  keep(view.events, rows / 4);
  const size_t room = rows - view.members.size() - view.events.size();
  view.has_more_locks |= view.locks.size() > room;
  keep(view.locks, room);
  Table members({"MEMBER", "ROLE", "STATE", "ADDRESS"});
  for (const MemberInfo& member : view.members) {
    members.Add({Escape(member.name), MemberRoleName(member.role),
                 MemberStateName(member.state), member.address.ToString()});
  }
  Table locks({"KEY", "WAITERS", "LEASE", "HOLDER", "OWNER", "CLIENT"});
  std::set<std::string> counted;  // a shared lock has a row for each holder
  for (const LockInfo& lock : view.locks) {
    locks.Add(
        {Shorten(lock.key, key_width),
         counted.insert(lock.key).second ? absl::StrCat(lock.waiters) : "",
         Words(lock.lease_remaining), Escape(lock.holder_name),
         Escape(lock.owner), ClientInWords(lock.client, lock.held_for)});
  }
  Table events({"AGO", "EVENT", "KEY", "MEMBER", "REASON"});
  for (const LockEvent& event : view.events) {
    events.Add({Words(event.age), LockEventName(event.kind),
                Shorten(event.key, key_width), Escape(event.member),
                Escape(event.text)});
  }
  return absl::StrCat(
      "\n", members.ToString(), "\n", locks.ToString(),
      view.has_more_locks
          ? "more locks are not shown; filter them with --prefix\n\n"
          : "\n",
      events.ToString());
}

// Failing jobs have up to a sixth of `rows`, and waits a third. Keys have up to
// two fifths of `columns`.
std::string Draw(const Overview& view, const JobList& jobs, size_t rows,
                 size_t columns) {
  const size_t key_width = columns / 5 * 2;
  const std::string wrong = DrawFailingJobs(jobs, rows / 6, key_width) +
                            DrawWaits(view.waits, rows / 3, key_width);
  const auto used = static_cast<size_t>(absl::c_count(wrong, '\n'));
  return absl::StrCat(
      DrawStanding(view, jobs), wrong,
      DrawCluster(view, rows - std::min(rows, used), key_width));
}

// None if they cannot be read, as without the right to.
JobList JobsOf(const ClientOptions& options, const Overview& view,
               const WaitDeadline& deadline) {
  if (!view.status.has_value()) return {};
  const bool has_table = view.status->role != MemberRole::kMember;
  if (!has_table && !IsReady(*view.status)) return {};
  const auto client = ConnectToAgent(options, deadline);
  if (!client.ok()) return {};
  return ReadJobs(**client, {.is_local = has_table}, deadline)
      .value_or(JobList());
}

std::string CutLines(absl::string_view text, size_t columns) {
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  for (std::string& line : lines) {
    // No character has more than four bytes.
    line.resize(std::min(line.size(), 4 * columns));
    while (!IsUtf8(line) || DisplayWidth(line) > columns) line.pop_back();
  }
  return absl::StrJoin(lines, "\n");
}

}  // namespace

ExitCode ShowTop(const ClientOptions& options, const std::string& prefix) {
  OverviewReader reader(options);
  Overview view = reader.Read(prefix, "", WaitDeadline::After(options.timeout));
  if (!view.status.has_value()) {
    return Fail(kProgram,
                absl::UnavailableError(absl::StrJoin(view.problems, "; ")));
  }
  JobList jobs = JobsOf(options, view, WaitDeadline::After(options.timeout));
  if (isatty(STDOUT_FILENO) == 0) {
    return Finish(WriteOutput(Draw(view, jobs, SIZE_MAX, SIZE_MAX)));
  }
  CatchInterrupts();
  const Keyboard keyboard;
  for (uint64_t frame = 1;; ++frame) {
    constexpr int kRowsOfFrame = 11;
    winsize size = {};
    ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
    const auto rows =
        static_cast<size_t>(std::max(size.ws_row - kRowsOfFrame, 12));
    const size_t columns = size.ws_col == 0 ? 80 : size.ws_col;
    // From the top, on a cleared screen.
    const absl::Status written = WriteOutput(absl::StrCat(
        "\033[H\033[J", CutLines(Draw(view, jobs, rows, columns), columns)));
    if (!written.ok() || !keyboard.Pause(absl::Seconds(1)))
      return Finish(written);
    view = reader.Read(prefix, "", WaitDeadline::After(absl::Seconds(1)));
    // There may be thousands.
    constexpr uint64_t kFramesPerJobList = 3;
    if (frame % kFramesPerJobList == 0)
      jobs = JobsOf(options, view, WaitDeadline::After(absl::Seconds(1)));
  }
}

}  // namespace cachalot::tools
