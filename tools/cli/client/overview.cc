#include "tools/cli/client/overview.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/jobs/job_status.h"
#include "engine/types/backup.h"
#include "engine/types/limits.h"

namespace cachalot::tools {
namespace {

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

// An agent that awaits an order reports that in place of the outage. The view
// also needs a warning, since its copy of the table is no longer updated.
std::vector<std::string> ProblemsOf(const AgentStatus& status) {
  std::vector<std::string> problems = status.problems;
  if (status.standing.has_leader || status.role == MemberRole::kMember)
    return problems;
  const bool is_lost =
      !status.survival.has_majority && !status.survival.voters.empty();
  problems.insert(
      problems.begin(),
      absl::StrCat(is_lost ? "the quorum is lost" : "there is no leader",
                   ", so no lock is granted or renewed. Members and locks are "
                   "shown as this agent last knew them"));
  return problems;
}

void HideValues(std::vector<LockEvent>& events) {
  for (LockEvent& event : events) {
    if (event.kind == LockEvent::Kind::kValueSet) event.text.clear();
  }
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
  view.problems = ProblemsOf(*view.status);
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
  ReadWaits(prefix, is_local, view);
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

void OverviewReader::ReadWaits(const std::string& prefix, bool is_local,
                               Overview& view) {
  const ListLocksRequest list = {.prefix = prefix,
                                 .limit = Overview::kLocksMax,
                                 .order = ListOrder::kLongestWait};
  if (auto reply = Ask(ClusterRequest{list, is_local}, view))
    view.waits = LongestWaits::From(reply->answer);
  std::map<std::string, size_t> places;
  for (const ContendedLock& each : view.waits.locks) {
    places.emplace(each.lock.key, places.size());
    const auto has_key = [&](const LockInfo& lock) {
      return lock.key == each.lock.key;
    };
    if (absl::c_none_of(view.locks, has_key)) view.locks.push_back(each.lock);
  }
  const auto rank = [&places](const LockInfo& lock) {
    const auto found = places.find(lock.key);
    return std::tuple(found == places.end() ? places.size() : found->second,
                      RankOf(lock), lock.waiters == 0);
  };
  absl::c_stable_sort(view.locks, [&rank](const auto& a, const auto& b) {
    return rank(a) < rank(b);
  });
  view.locks.resize(std::min(view.locks.size(), Overview::kLocksMax));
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

}  // namespace cachalot::tools
