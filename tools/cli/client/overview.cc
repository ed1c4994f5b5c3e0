#include "tools/cli/client/overview.h"

#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <set>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "engine/jobs/job_status.h"
#include "engine/types/backup.h"
#include "engine/types/limits.h"
#include "io/os/escape.h"
#include "tools/base/interrupt.h"
#include "tools/base/output.h"
#include "tools/base/table.h"
#include "tools/base/words.h"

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

bool IsOfJob(absl::string_view key) {
  return absl::StartsWith(key, kCronPrefix);
}

// Held locks come first, and those of scheduled jobs are the last of them.
int RankOf(const LockInfo& lock) {
  if (lock.token.IsNone()) return 2;
  return IsOfJob(lock.key) ? 1 : 0;
}

// What scheduled jobs do at every tick.
bool IsRoutine(const LockEvent& event) {
  return IsOfJob(event.key) && (event.kind == LockEvent::Kind::kValueSet ||
                                event.key.ends_with(kJobStatusSuffix));
}

void HideValues(std::vector<LockEvent>& events) {
  for (LockEvent& event : events) {
    if (event.kind == LockEvent::Kind::kValueSet) event.text.clear();
  }
}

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

// Members and events have up to a quarter of `rows` each, and keys up to two
// fifths of `columns`.
std::string Draw(Overview view, size_t rows, size_t columns) {
  const size_t key_width = columns / 5 * 2;
  std::string text;
  if (const std::optional<AgentStatus>& status = view.status) {
    absl::StrAppend(
        &text, Escape(status->name), " in ", Escape(status->cluster_name), ", ",
        StandingInWords(*status), "\nterm ", status->term.value(),
        ", members alive ", status->members_alive, ", failure tolerance ",
        status->survival.deaths, ", locks ", status->locks, ", waiting here ",
        status->measures.waiting, "\n");
  }
  for (const std::string& problem : view.problems) {
    absl::StrAppend(&text, "problem: ", Escape(problem), "\n");
  }
  const auto keep = [](auto& items, size_t count) {
    items.resize(std::min(items.size(), count));
  };
  keep(view.members, rows / 4);
  keep(view.events, rows / 4);
  const size_t room = rows - view.members.size() - view.events.size();
  view.has_more_locks |= view.locks.size() > room;
  absl::c_stable_sort(view.locks, [](const auto& a, const auto& b) {
    return std::pair(RankOf(a), b.waiters) < std::pair(RankOf(b), a.waiters);
  });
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
      text, "\n", members.ToString(), "\n", locks.ToString(),
      view.has_more_locks
          ? "more locks are not shown; filter them with --prefix\n\n"
          : "\n",
      events.ToString());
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

std::optional<LocalReply> OverviewReader::Ask(RequestBody request,
                                              Overview& view) {
  if (client_ == nullptr) return std::nullopt;
  auto reply = client_->Call(std::move(request), deadline_.left());
  if (reply.ok() && reply->answer.outcome == Outcome::kOk) {
    return *std::move(reply);
  }
  if (!reply.ok()) client_ = nullptr;
  const std::string why =
      reply.ok() ? reply->answer.text
                 : "the agent or the leader did not answer in time";
  if (!absl::c_linear_search(view.problems, why)) view.problems.push_back(why);
  return std::nullopt;
}

Overview OverviewReader::Read(const std::string& prefix, const std::string& key,
                              const WaitDeadline& deadline) {
  deadline_ = deadline;
  if (client_ == nullptr) {
    auto client = ConnectToAgent(options_, deadline);
    if (!client.ok()) {
      return {.problems = {std::string(client.status().message())}};
    }
    client_ = *std::move(client);
  }
  Overview view;
  if (auto reply = Ask(StatusRequest(), view)) {
    view.status = reply->status;
  }
  if (!view.status.has_value()) return view;
  view.problems = view.status->problems;
  if (auto reply =
          Ask(ClusterRequest{ListMembersRequest(), /*is_local=*/true}, view)) {
    view.members = std::move(reply->answer.members);
    absl::c_sort(view.members, [](const auto& a, const auto& b) {
      return std::tie(b.role, a.state, a.name) <
             std::tie(a.role, b.state, b.name);
    });
  }
  // So it shows something when there is no leader, too.
  const bool is_local = view.status->role != MemberRole::kMember;
  ReadLocks(prefix, is_local, view);
  if (!key.empty()) {
    if (auto reply =
            Ask(ClusterRequest{GetRequest{.key = key, .with_events = true},
                               is_local},
                view)) {
      view.story = LockState::From(reply->answer);
      view.story->value.clear();
      HideValues(view.story->events);
    }
  }
  if (view.status->standing.has_leader) ReadEvents(prefix, view);
  return view;
}

// The keys of scheduled jobs may be thousands, so those after them are listed
// separately, and come first.
void OverviewReader::ReadLocks(const std::string& prefix, bool is_local,
                               Overview& view) {
  ListLocksRequest list = {.prefix = prefix, .limit = Overview::kLocksMax};
  std::optional<LocalReply> page = Ask(ClusterRequest{list, is_local}, view);
  if (!page.has_value()) return;
  std::vector<LockInfo>& locks = view.locks = std::move(page->answer.locks);
  view.has_more_locks = page->answer.more;
  if (IsOfJob(prefix)) return;
  if (view.has_more_locks && !locks.empty() && IsOfJob(locks.back().key)) {
    list.after = kCronPrefix;
    list.after.resize(limits::kKeyBytesMax, '\xff');
    if (page = Ask(ClusterRequest{list, is_local}, view); page.has_value())
      absl::c_move(page->answer.locks, std::back_inserter(locks));
  }
  std::erase_if(locks, [](const LockInfo& lock) {
    return IsOfJob(lock.key) &&
           (lock.token.IsNone() || lock.key.ends_with(kJobStatusSuffix));
  });
  absl::c_stable_sort(locks, [](const LockInfo& a, const LockInfo& b) {
    return RankOf(a) < RankOf(b);
  });
  view.has_more_locks |= locks.size() > Overview::kLocksMax;
  locks.resize(std::min(locks.size(), Overview::kLocksMax));
}

// Looks back over more and more entries, until there are enough events, or the
// leader does not have them.
void OverviewReader::ReadEvents(const std::string& prefix, Overview& view) {
  WatchRequest watch = {.key = prefix, .is_prefix = true};
  std::optional<LocalReply> reply = Ask(watch, view);
  if (!reply.has_value()) return;
  watch.from = reply->answer.news.next;
  const uint64_t end = watch.from.place.index.value();
  constexpr uint64_t kEntriesMax = 4096;
  for (uint64_t back = 4; back <= kEntriesMax; back *= 4) {
    watch.from.place = {LogIndex(end > back ? end - back : 1)};
    reply = Ask(watch, view);
    if (!reply.has_value()) break;
    const LockEvents& news = reply->answer.news;
    const bool is_cut_off = news.next.place.index.value() < end;
    if (news.missed || (is_cut_off && !view.events.empty())) break;
    view.events.assign(news.events.rbegin(), news.events.rend());
    if (!IsOfJob(prefix)) std::erase_if(view.events, IsRoutine);
    // Only the latest write of a key is shown.
    std::set<std::string> written;
    std::erase_if(view.events, [&written](const LockEvent& event) {
      return event.kind == LockEvent::Kind::kValueSet &&
             !written.insert(event.key).second;
    });
    if (back >= end || view.events.size() >= Overview::kEventsMax) break;
  }
  view.events.resize(std::min(view.events.size(), Overview::kEventsMax));
  HideValues(view.events);
}

ExitCode ShowTop(const ClientOptions& options, const std::string& prefix) {
  OverviewReader reader(options);
  Overview view = reader.Read(prefix, "", WaitDeadline::After(options.timeout));
  if (!view.status.has_value()) {
    return Fail(kProgram,
                absl::UnavailableError(absl::StrJoin(view.problems, "; ")));
  }
  if (isatty(STDOUT_FILENO) == 0) {
    return Finish(WriteOutput(Draw(view, SIZE_MAX, SIZE_MAX)));
  }
  CatchInterrupts();
  const Keyboard keyboard;
  while (true) {
    constexpr int kRowsOfFrame = 11;
    winsize size = {};
    ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
    const auto rows =
        static_cast<size_t>(std::max(size.ws_row - kRowsOfFrame, 12));
    const size_t columns = size.ws_col == 0 ? 80 : size.ws_col;
    // From the top, on a cleared screen.
    const absl::Status written = WriteOutput(absl::StrCat(
        "\033[H\033[J", CutLines(Draw(view, rows, columns), columns)));
    if (!written.ok() || !keyboard.Pause(absl::Seconds(1)))
      return Finish(written);
    view = reader.Read(prefix, "", WaitDeadline::After(absl::Seconds(1)));
  }
}

}  // namespace cachalot::tools
