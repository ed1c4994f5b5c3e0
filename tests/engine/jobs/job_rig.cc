#include "tests/engine/jobs/job_rig.h"

#include <algorithm>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"

namespace cachalot {

Answer JobRig::EventsFrom(size_t first) const {
  Answer answer = {.outcome = Outcome::kOk};
  answer.news.events.assign(events_.begin() + static_cast<ptrdiff_t>(first),
                            events_.end());
  answer.news.next = {ClusterId{1, 1}, {LogIndex(events_.size())}};
  return answer;
}

JobRig::Host& JobRig::AddHost(std::vector<JobOptions> jobs,
                              absl::Duration clock_error) {
  Host& host = hosts_.emplace_back(absl::StrCat("host", hosts_.size() + 1));
  host.clock_error = clock_error;
  host.scheduler.Configure(TimeAt(host), std::move(jobs));
  RunUntil(0);
  return host;
}

JobTime JobRig::TimeAt(const Host& host) const {
  return {FastInstant() + absl::Hours(1) + now_,
          AtSecond(0) + now_ + host.clock_error};
}

void JobRig::RunUntil(double second) {
  const absl::Duration end = std::max(now_, absl::Seconds(second));
  for (int turns = 0;; ++turns) {
    CHECK(turns < 1'000'000) << "a scheduler spins";
    bool has_acted = !answers_.empty();
    for (const auto& [caller, answer] : std::exchange(answers_, {}))
      caller.host->scheduler.OnAnswer(TimeAt(*caller.host), caller.request,
                                      answer);
    absl::Duration wait = absl::InfiniteDuration();
    for (Host& host : hosts_) {
      host.scheduler.OnTime(TimeAt(host));
      has_acted |= CarryOut(host);
      wait = std::min(wait, host.scheduler.NextDeadline() - TimeAt(host).fast);
    }
    if (has_acted) continue;
    if (now_ + wait > end) break;
    now_ += std::max(wait, absl::ZeroDuration());
  }
  now_ = end;
}

bool JobRig::CarryOut(Host& host) {
  const SchedulerOutput out = std::exchange(host.scheduler.output(), {});
  for (const JobMessage& message : out.messages)
    (message.is_trace ? host.traces : host.messages).push_back(message.text);
  for (const EndProcesses& order : out.ends) host.ends.push_back(order.cause);
  for (const auto& [request, body] : out.requests) Serve(host, request, body);
  for (const RequestId request : out.withdrawals) Withdraw(host, request);
  for (const StartRun& order : out.starts) {
    runs.push_back({order, &host, now_});
    if (exit_code.has_value()) EndRun(runs.back(), *exit_code);
  }
  return !out.requests.empty() || !out.withdrawals.empty() ||
         !out.starts.empty();
}

void JobRig::EndRun(Run& run, int code, bool leaves_processes) {
  Scheduler& scheduler = run.host->scheduler;
  scheduler.OnRunEnded(TimeAt(*run.host), run.order.job, code);
  if (!leaves_processes)
    scheduler.OnLockUnused(TimeAt(*run.host), run.order.job);
}

std::vector<int64_t> JobRig::Ticks() const {
  std::vector<int64_t> ticks;
  ticks.reserve(runs.size());
  for (const Run& run : runs)
    ticks.push_back(absl::ToInt64Seconds(run.order.tick - AtSecond(0)));
  return ticks;
}

void JobRig::Serve(Host& host, RequestId request, const Request& body) {
  requests.emplace_back(now_, body);
  Caller caller = {&host, request};
  if (const std::optional<Fault> failure = fault ? fault(body) : std::nullopt) {
    if (failure->takes_effect) Apply(body);
    return Reply(caller, {.outcome = failure->outcome, .text = "a fault"});
  }
  if (const auto* const acquire = std::get_if<AcquireRequest>(&body)) {
    caller.owner = acquire->owner;
    Lock& lock = locks_[acquire->key];
    lock.waiters.push_back(caller);
    if (lock.token.IsNone()) Grant(lock, "");
  } else if (const auto* const watch = std::get_if<WatchRequest>(&body)) {
    const size_t first = watch->from.place.index.value();
    if (watch->from.cluster.IsNone()) {
      Answer missed = EventsFrom(events_.size());
      missed.news.missed = true;
      Reply(caller, std::move(missed));
    } else if (first < events_.size()) {
      Reply(caller, EventsFrom(first));
    } else {
      watches_.push_back(caller);
    }
  } else {
    Reply(caller, Apply(body));
  }
}

Answer JobRig::Apply(const Request& body) {
  Answer answer = {.outcome = Outcome::kOk, .lease_end = FastInstant::Never()};
  if (const auto* const get = std::get_if<GetRequest>(&body)) {
    const Lock& lock = locks_[get->key];
    answer.values = {lock.value};
    answer.locks = {{.token = lock.token, .owner = lock.holder.owner}};
    for (const Caller& waiter : lock.waiters)
      answer.waiters.push_back({.owner = waiter.owner});
    for (const absl::Duration error : voter_errors)
      answer.voter_clocks.push_back(
          absl::ToUnixNanos(AtSecond(0) + now_ + error));
  } else if (const auto* const write = std::get_if<SetValueRequest>(&body)) {
    CHECK(locks_[write->key].token == write->token);
    Store(write->key, write->value);
  } else if (const auto* const release = std::get_if<ReleaseRequest>(&body)) {
    CHECK(locks_[release->key].token == release->token);
    Grant(locks_[release->key], release->heir);
  }
  return answer;
}

void JobRig::Grant(Lock& lock, const std::string& heir) {
  lock.token = FencingToken();
  if (lock.waiters.empty()) return;
  auto next = absl::c_find_if(lock.waiters, [&heir](const Caller& waiter) {
    return !heir.empty() && waiter.owner == heir;
  });
  if (next == lock.waiters.end()) next = lock.waiters.begin();
  lock.holder = *next;
  lock.waiters.erase(next);
  lock.token = FencingToken(++last_token_);
  Reply(lock.holder, {.outcome = Outcome::kOk,
                      .token = lock.token,
                      .lease_end = FastInstant::Never(),
                      .values = {lock.value}});
}

void JobRig::Withdraw(Host& host, RequestId request) {
  const auto is_it = [&](const Caller& caller) {
    return caller.host == &host && caller.request == request;
  };
  size_t count = std::erase_if(watches_, is_it);
  for (auto& [key, lock] : locks_) count += std::erase_if(lock.waiters, is_it);
  if (count > 0) Reply({&host, request}, {.outcome = Outcome::kWithdrawn});
}

void JobRig::Store(const std::string& key, const std::string& value) {
  locks_[key].value = value;
  events_.push_back(
      {.kind = LockEvent::Kind::kValueSet, .key = key, .text = value});
  for (const Caller& caller : std::exchange(watches_, {}))
    Reply(caller, EventsFrom(events_.size() - 1));
}

void JobRig::Reply(const Caller& caller, Answer answer) {
  answers_.emplace_back(caller, std::move(answer));
}

void JobRig::ChangeStatus(const std::function<void(JobStatus&)>& change) {
  JobStatus status = Status();
  change(status);
  Store("cron/job#status", status.ToString());
}

std::string JobRig::HolderOf(const std::string& key) {
  const Lock& lock = locks_[key];
  return lock.token.IsNone() ? "" : lock.holder.host->name;
}

void JobRig::Revoke(const std::string& key) {
  const Lock& lock = locks_[key];
  lock.holder.host->scheduler.OnNotice(TimeAt(*lock.holder.host),
                                       {.key = key,
                                        .token = lock.token,
                                        .belief = Belief::kSuspect,
                                        .reason = LossReason::kRevoked});
}

}  // namespace cachalot
