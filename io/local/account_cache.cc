#include "io/local/account_cache.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "io/local/path.h"
#include "io/os/quiet_thread.h"

namespace cachalot {
namespace {

// Half of the interval between two lookups of an agent.
constexpr std::chrono::seconds kAccountOverdue(5);

std::string NameOfAccount(const std::string& account) {
  return account.substr(account.find(':') + 1);
}

bool NeedsNameService(const std::string& account) {
  uint32_t id = 0;
  return !absl::SimpleAtoi(NameOfAccount(account), &id);
}

}  // namespace

struct AccountCache::State {
  using Time = std::chrono::steady_clock;

  void Work() {
    std::unique_lock lock(mutex);
    while (!queue.empty()) {
      const std::string account = queue.front();
      queue.pop_front();
      lock.unlock();
      const absl::StatusOr<uint32_t> id = LookUpAccount(account);
      lock.lock();
      answers.insert_or_assign(account, id);
      asked_at.erase(account);
      has_answer.notify_all();
    }
    --threads;
  }

  std::mutex mutex;  // guards the rest
  std::condition_variable has_answer;
  std::map<std::string, absl::StatusOr<uint32_t>> answers;
  std::map<std::string, Time::time_point> asked_at;  // queued or under way
  std::deque<std::string> queue;
  size_t threads = 0;
};

AccountCache::AccountCache() : state_(std::make_shared<State>()) {}

AccountCache::~AccountCache() {
  const std::lock_guard lock(state_->mutex);
  state_->queue.clear();
}

void AccountCache::Refresh(const std::vector<std::string>& accounts,
                           absl::Duration timeout) {
  State& state = *state_;
  std::unique_lock lock(state.mutex);
  const std::set<std::string> wanted(accounts.begin(), accounts.end());
  std::erase_if(state.answers, [&](const auto& answer) {
    return !wanted.contains(answer.first);
  });
  for (const std::string& account : wanted) {
    if (NeedsNameService(account) &&
        state.asked_at.try_emplace(account, State::Time::now()).second)
      state.queue.push_back(account);
  }
  while (state.threads < std::min(state.asked_at.size(), kThreadsMax)) {
    auto thread = StartQuietThread([shared = state_] { shared->Work(); });
    if (!thread.ok()) break;  // the next call tries again
    thread->detach();
    ++state.threads;
  }
  for (const std::string& account : wanted) {
    const auto asked = state.asked_at.find(account);
    if (asked == state.asked_at.end()) continue;
    state.has_answer.wait_until(
        lock, asked->second + absl::ToChronoMilliseconds(timeout),
        [&] { return !state.asked_at.contains(account); });
  }
}

absl::StatusOr<uint32_t> AccountCache::Find(const std::string& account) const {
  if (!NeedsNameService(account)) return LookUpAccount(account);
  const std::lock_guard lock(state_->mutex);
  const auto answer = state_->answers.find(account);
  const auto asked = state_->asked_at.find(account);
  const bool is_overdue = asked != state_->asked_at.end() &&
                          State::Time::now() - asked->second > kAccountOverdue;
  if (answer == state_->answers.end() || is_overdue)
    return absl::UnavailableError("the name service does not answer");
  return answer->second;
}

absl::StatusOr<uint32_t> LookUpAccount(const std::string& account) {
  const std::string name = NameOfAccount(account);
  return account.starts_with("user:") ? FindUser(name) : FindGroup(name);
}

}  // namespace cachalot
