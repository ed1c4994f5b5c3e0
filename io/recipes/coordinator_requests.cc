#include "io/recipes/coordinator_requests.h"

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/jobs/job_status.h"
#include "io/os/virtual_thread.h"

namespace cachalot {

struct CoordinatorRequests::Arrival {
  Event event;
  std::optional<HeldLock> lock;  // of a grant
};

struct CoordinatorRequests::Mailbox {
  void Post(std::optional<Arrival> arrival) {
    const std::lock_guard lock(mutex);
    if (arrival.has_value() && !is_closed)
      arrivals.push_back(*std::move(arrival));
    is_woken = true;
    has_changed.notify_one();
  }
  void Reply(RequestId request, Answer answer) {
    Post(Arrival{AnswerRequest{request, std::move(answer)}});
  }

  std::mutex mutex;
  std::condition_variable has_changed;
  std::vector<Arrival> arrivals;
  bool is_woken = false;
  bool is_closed = false;
};

namespace {

// `precondition` is the meaning of FailedPrecondition for the request.
Answer AnswerOf(const absl::Status& status, Outcome precondition) {
  using enum absl::StatusCode;
  const std::pair<absl::StatusCode, Outcome> outcomes[] = {
      {kOk, Outcome::kOk},
      {kCancelled, Outcome::kWithdrawn},
      {kDeadlineExceeded, Outcome::kTimedOut},
      {kInvalidArgument, Outcome::kInvalid},
      {kResourceExhausted, Outcome::kBusy},
      {kUnavailable, Outcome::kUnavailable},
      {kFailedPrecondition, precondition}};
  Answer answer = {.text = absl::StrCat(status.message())};
  for (const auto& [code, outcome] : outcomes) {
    if (code == status.code()) answer.outcome = outcome;
  }
  return answer;
}

Answer AnswerOf(absl::StatusOr<LockState> state) {
  if (!state.ok()) return AnswerOf(state.status(), Outcome::kLeaving);
  return {.outcome = Outcome::kOk,
          .locks = std::move(state->holders),
          .waiters = std::move(state->waiters),
          .values = {std::move(state->value)},
          .voter_clocks = std::move(state->voter_clocks)};
}

}  // namespace

CoordinatorRequests::CoordinatorRequests(Coordinator* coordinator, Clock* clock)
    : coordinator_(*coordinator),
      clock_(*clock),
      mailbox_(std::make_shared<Mailbox>()) {}

CoordinatorRequests::~CoordinatorRequests() {
  for (auto& [request, wait] : waits_) wait.request_stop();
  // Their locks are released outside the mutex.
  std::vector<Arrival> unread;
  const std::lock_guard lock(mailbox_->mutex);
  mailbox_->is_closed = true;
  unread.swap(mailbox_->arrivals);
}

void CoordinatorRequests::Submit(RequestId request, Request&& body) {
  const std::shared_ptr<Mailbox>& mailbox = mailbox_;
  if (const auto* const acquire = std::get_if<AcquireRequest>(&body)) {
    // The member renews a job's lock, too, because a run blocks this thread.
    coordinator_.LockAsync(
        acquire->key, acquire->ttl,
        {.wait = acquire->wait,
         .stop = waits_[request].get_token(),
         .owner = acquire->owner,
         .renew = !acquire->key.ends_with(kJobStatusSuffix)},
        [mailbox, request](absl::StatusOr<HeldLock> lock) {
          Arrival arrival = {AnswerRequest{
              request, AnswerOf(lock.status(), Outcome::kLeaving)}};
          if (lock.ok()) arrival.lock = *std::move(lock);
          mailbox->Post(std::move(arrival));
        });
  } else if (const auto* const get = std::get_if<GetRequest>(&body)) {
    coordinator_.GetAsync(get->key, {},
                          [mailbox, request](absl::StatusOr<LockState> state) {
                            mailbox->Reply(request, AnswerOf(std::move(state)));
                          });
  } else if (const auto* const watch = std::get_if<WatchRequest>(&body)) {
    coordinator_.WatchAsync(
        watch->key,
        {watch->is_prefix, watch->from, watch->wait,
         waits_[request].get_token()},
        [mailbox, request](absl::StatusOr<LockEvents> events) {
          Answer answer = AnswerOf(events.status(), Outcome::kLeaving);
          if (events.ok()) answer.news = *std::move(events);
          mailbox->Reply(request, std::move(answer));
        });
  } else {
    ActOnLock(request, std::move(body));
  }
}

void CoordinatorRequests::ActOnLock(RequestId request, Request&& body) {
  const auto* const renew = std::get_if<RenewRequest>(&body);
  const auto* const write = std::get_if<SetValueRequest>(&body);
  const auto* const release = std::get_if<ReleaseRequest>(&body);
  CHECK(renew != nullptr || write != nullptr || release != nullptr);
  const FencingToken token = renew != nullptr   ? renew->token
                             : write != nullptr ? write->token
                                                : release->token;
  const auto done = [mailbox = mailbox_, request,
                     token](const absl::Status& status) {
    Answer answer = AnswerOf(status, Outcome::kNotHeld);
    answer.token = token;
    mailbox->Reply(request, std::move(answer));
  };
  const auto held = held_.find(token);
  if (held == held_.end()) return done(absl::FailedPreconditionError(""));
  HeldLock& lock = held->second.lock;
  if (renew != nullptr) return lock.RenewAsync(renew->ttl, done);
  if (write != nullptr)
    return lock.SetValueAsync(write->value, {.stays = write->stays}, done);
  held->second.on_danger.reset();
  if (release->heir.empty()) {
    lock.ReleaseAsync(done);
  } else {
    lock.HandOverAsync(
        release->heir,
        [done](const absl::StatusOr<bool>& result) { done(result.status()); });
  }
  held_.erase(held);
}

void CoordinatorRequests::Withdraw(RequestId request) {
  if (const auto wait = waits_.find(request); wait != waits_.end())
    wait->second.request_stop();
}

std::vector<CoordinatorRequests::Event> CoordinatorRequests::Wait(
    absl::Duration timeout) {
  std::vector<Arrival> arrivals;
  {
    std::unique_lock lock(mailbox_->mutex);
    // The steady clock does not count suspend.
    WaitFor(mailbox_->has_changed, lock, std::min(timeout, absl::Seconds(1)),
            [this] { return mailbox_->is_woken; });
    mailbox_->is_woken = false;
    arrivals.swap(mailbox_->arrivals);
  }
  std::vector<Event> events;
  for (auto& [event, lock] : arrivals) {
    if (auto* const answered = std::get_if<AnswerRequest>(&event)) {
      Answer& answer = answered->answer;
      waits_.erase(answered->request);
      if (lock.has_value()) {
        answer.token = lock->token();
        answer.values = {absl::StrCat(lock->value())};
        Keep(*std::move(lock));
      }
      if (const HeldLock* const held = Find(answer.token))
        answer.lease_end = clock_.Read().fast + held->lease_remaining();
    }
    events.push_back(std::move(event));
  }
  return events;
}

void CoordinatorRequests::Keep(HeldLock lock) {
  const NotifyHolder danger = {.key = lock.key(),
                               .token = lock.token(),
                               .belief = Belief::kSuspect,
                               .reason = LossReason::kExpired};
  Held& held = held_.try_emplace(danger.token, std::move(lock)).first->second;
  held.on_danger.emplace(held.lock.stop_token(), [mailbox = mailbox_, danger] {
    mailbox->Post(Arrival{danger});
  });
}

void CoordinatorRequests::Wake() { mailbox_->Post(std::nullopt); }

const HeldLock* CoordinatorRequests::Find(FencingToken token) const {
  const auto held = held_.find(token);
  return held == held_.end() ? nullptr : &held->second.lock;
}

}  // namespace cachalot
