#include "tools/cli/run/belief_watch.h"

#include <time.h>

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/clock.h"
#include "engine/base/check.h"
#include "io/os/wait_deadline.h"
#include "tools/base/interrupt.h"

namespace cachalot::tools {

namespace {

int64_t Read(clockid_t clock) {
  timespec time;
  CHECK(clock_gettime(clock, &time) == 0);
  return int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
}

// What is left of an answer, less what each clock misses between two readings.
// An agent on another machine has taken off what their rates may differ by.
absl::Duration Cautious(absl::Duration belief) {
  return belief - belief / 1000 - absl::Milliseconds(2);
}

// How often a portable lock is offered to an agent while it has none.
constexpr absl::Duration kMovePause = absl::Milliseconds(50);
// How long one agent of several may take to answer.
constexpr absl::Duration kPatienceMax = absl::Seconds(1);

bool IsDue(const std::optional<BeliefInstant>& instant) {
  return instant.has_value() && instant->Until() <= absl::ZeroDuration();
}

}  // namespace

BeliefInstant BeliefInstant::Now() {
  return {.boottime = Read(CLOCK_BOOTTIME), .raw = Read(CLOCK_MONOTONIC_RAW)};
}

absl::Duration BeliefInstant::Until() const {
  const BeliefInstant now = Now();
  return absl::Nanoseconds(std::min(boottime - now.boottime, raw - now.raw));
}

BeliefWatch::BeliefWatch(const ClientOptions& options, std::string key,
                         FencingToken token, BeliefInstant end,
                         absl::Duration span, size_t place,
                         std::optional<LocalRequest> renewal)
    : agents_(AgentsOf(options)),
      key_(std::move(key)),
      token_(token),
      renewal_(std::move(renewal)),
      end_(end),
      span_(span),
      lines_(agents_.size()),
      place_(place) {
  // It replaces a watch that may have moved the lock.
  if (span_ > absl::ZeroDuration()) Move(/*to_next=*/false);
}

absl::Status BeliefWatch::Begin(absl::Duration timeout,
                                const LocalClient* taker) {
  const WaitDeadline deadline = WaitDeadline::After(timeout);
  const absl::Status connected =
      Connect(agents_.size() == 1 ? timeout : kPatienceMax);
  if (!connected.ok() && !is_portable())
    return absl::UnavailableError(connected.message());
  while (true) {
    Turn();
    if (span_ > absl::ZeroDuration()) return absl::OkStatus();
    if (loss_.has_value()) return absl::FailedPreconditionError(loss_->text);
    // An agent that runs and closes this connection is full.
    const bool is_refused = fd() < 0 && (!is_portable() || !taker->IsClosed());
    if (deadline.has_passed() || Interrupted() || is_refused) {
      return absl::UnavailableError("the agent did not confirm the lock");
    }
    WaitUntilReadable(
        fd(), WaitDeadline::After(std::min(UntilTurn(), deadline.left())));
  }
}

void BeliefWatch::Turn() {
  if (loss_.has_value()) return;
  if (next_turn_.Until() <= absl::ZeroDuration()) {
    if (IsFailing()) Move(/*to_next=*/true);
    next_turn_ = BeliefInstant::Now() + Interval();
    if (line().client == nullptr && !Connect(absl::ZeroDuration()).ok()) {
      return Move(/*to_next=*/true);
    }
    if (line().question == 0) Ask();
  }
  while (line().client != nullptr && !loss_.has_value()) {
    const absl::StatusOr<LocalReply> reply =
        line().client->Receive(absl::ZeroDuration());
    if (absl::IsDeadlineExceeded(reply.status())) break;
    if (reply.ok()) {
      Take(*reply);
    } else {
      line() = Line();
      return Move(/*to_next=*/true);
    }
  }
}

absl::Duration BeliefWatch::UntilTurn() const {
  if (loss_.has_value()) return absl::InfiniteDuration();
  return std::max(next_turn_.Until(), absl::ZeroDuration());
}

absl::StatusOr<LocalReply> BeliefWatch::Release(LocalClient& taker,
                                                LocalRequest release,
                                                absl::Duration timeout) {
  if (!is_portable()) {
    // The agent closes a connection whose certificate has expired.
    const bool is_replaced =
        taker.is_remote() && taker.IsClosed() && line().client != nullptr;
    return (is_replaced ? *line().client : taker).Call(release, timeout);
  }
  release.is_portable = true;
  const WaitDeadline deadline = WaitDeadline::After(timeout);
  bool was_sent = false;
  while (true) {
    const absl::Duration patience =
        std::min(deadline.left(), agents_.size() == 1 ? timeout : timeout / 3);
    const absl::Status connected =
        line().client == nullptr ? Connect(patience) : absl::OkStatus();
    absl::StatusOr<LocalReply> reply =
        connected.ok() ? line().client->Call(release, patience) : connected;
    const Outcome outcome =
        reply.ok() ? reply->answer.outcome : Outcome::kUnknown;
    if (outcome == Outcome::kOk || outcome == Outcome::kNotHeld ||
        deadline.left() < kMovePause) {
      // An earlier copy may have released it.
      if (outcome == Outcome::kNotHeld && was_sent)
        reply->answer = {.outcome = Outcome::kOk};
      return reply;
    }
    was_sent |= connected.ok() && end_.Until() > absl::ZeroDuration();
    line() = Line();
    place_ = (place_ + 1) % agents_.size();
    absl::SleepFor(kMovePause);
  }
}

absl::Status BeliefWatch::Connect(absl::Duration timeout) {
  absl::StatusOr<std::unique_ptr<LocalClient>> client = agents_.ConnectTo(
      place_, {.timeout = timeout, .is_interrupted = Interrupted});
  if (client.ok()) line() = {.client = *std::move(client)};
  return client.status();
}

void BeliefWatch::Listen() {
  if (line().loss_request != 0) return;
  LocalRequest request = {.operation = LocalOperation::kAwaitLoss,
                          .lock = {.key = key_},
                          .token = token_,
                          .is_portable = is_portable()};
  line().loss_request = line().client->Send(request);
  request.operation = LocalOperation::kAwaitRevocation;
  line().revocation_request = line().client->Send(request);
}

void BeliefWatch::Ask() {
  line().asked_at = BeliefInstant::Now();
  line().asks_renewal = IsDue(next_renewal_) && !revocation_.has_value();
  if (line().asks_renewal) {
    line().question = line().client->Send(renewal_.value_or(LocalRequest()));
  } else {
    Listen();
    line().question = line().client->Send({.operation = LocalOperation::kCheck,
                                           .lock = {.key = key_},
                                           .token = token_,
                                           .is_portable = is_portable()});
  }
  if (!line().client->Flush(absl::ZeroDuration()).ok()) {
    line() = Line();
    Move(/*to_next=*/true);
  }
}

void BeliefWatch::Take(const LocalReply& reply) {
  const bool is_answer = reply.id == line().question;
  const bool is_renewal = is_answer && line().asks_renewal;
  if (is_answer) line().question = 0;
  if (reply.id == line().loss_request) line().loss_request = 0;
  if (reply.answer.outcome == Outcome::kNotHeld) {
    // A lock that may not be renewed is held until its end all the same.
    if (is_renewal && reply.loss != LossReason::kNone) {
      revocation_ = Loss{.reason = reply.loss, .text = reply.answer.text};
      return;
    }
    loss_ = Loss{.reason = reply.loss, .text = reply.answer.text};
    line().client = nullptr;
    return;
  }
  if (reply.answer.outcome != Outcome::kOk) return Move(/*to_next=*/is_renewal);
  if (reply.id == line().revocation_request) return TakeRevocation(reply);
  if (!is_answer) return;
  span_ = std::max(span_, reply.belief);
  if (is_renewal) {
    next_renewal_ = line().asked_at + span_ / 4;
    next_turn_ = BeliefInstant::Now();  // to listen
  }
  const BeliefInstant end = line().asked_at + Cautious(reply.belief);
  // A lock that is revoked is not renewed: its end is the earliest that we know
  // of.
  const bool is_later = end.Until() > end_.Until();
  if (is_later != revocation_.has_value()) end_ = end;
}

void BeliefWatch::Move(bool to_next) {
  if (!is_portable() || revocation_.has_value()) return;
  const BeliefInstant now = BeliefInstant::Now();
  next_renewal_ = now;
  next_turn_ = to_next ? now + kMovePause : now;
  if (!to_next) return;
  place_ = (place_ + 1) % agents_.size();
  arrived_at_ = now;
}

bool BeliefWatch::IsFailing() const {
  if (agents_.size() == 1) return false;
  const Line& line = lines_[place_];
  const absl::Duration patience =
      span_ == absl::ZeroDuration() ? kPatienceMax : Interval();
  const bool is_silent = line.question != 0 && IsDue(line.asked_at + patience);
  const bool runs_out =
      span_ > absl::ZeroDuration() && end_.Until() < span_ * 0.55;
  return (is_silent || runs_out) && IsDue(arrived_at_ + patience);
}

void BeliefWatch::TakeRevocation(const LocalReply& reply) {
  revocation_ = Loss{.reason = reply.loss, .text = reply.answer.text};
  // Nothing says how long this was on its way: asked again at once.
  const BeliefInstant end = BeliefInstant::Now() + Cautious(reply.belief);
  if (end.Until() < end_.Until()) end_ = end;
  next_turn_ = BeliefInstant::Now();
}

absl::Duration BeliefWatch::Interval() const {
  return std::clamp(span_ / 10, absl::Milliseconds(20), absl::Seconds(1));
}

absl::StatusOr<std::unique_ptr<BeliefWatch>> StartBeliefWatch(
    const ClientOptions& options, const std::string& key, FencingToken token,
    const TakenLock& taken) {
  auto watch = std::make_unique<BeliefWatch>(
      options, key, token, BeliefInstant::Now(), absl::ZeroDuration(),
      taken.place, taken.renewal);
  const absl::Status begun = watch->Begin(options.timeout, taken.client.get());
  if (!begun.ok()) return begun;
  return watch;
}

}  // namespace cachalot::tools
