#include "tests/e2e/recorded_client.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "engine/types/request.h"
#include "tools/cli/run/belief_instant.h"

namespace cachalot::tools {
namespace {

using sim::Operation;
using sim::OperationKind;
using sim::RealInstant;

RealInstant Now() {
  return RealInstant::FromNanoseconds(BeliefInstant::Now().boottime);
}

// Until its time is over, or the lock's, or the agent is to leave.
void Hold(CommandLock& lock, absl::Duration time) {
  const BeliefInstant end = BeliefInstant::Now() + time;
  while (!lock.loss().has_value() && !lock.revocation().has_value()) {
    const absl::Duration left = std::min(end.Until(), lock.Left());
    if (left <= absl::ZeroDuration()) return;
    lock.session().Wait(left);
    lock.session().Turn();
  }
}

}  // namespace

RecordedClient::RecordedClient(Options options)
    : options_(std::move(options)),
      random_(options_.seed, options_.name),
      thread_([this](std::stop_token stop) { Run(stop); }) {}

sim::History RecordedClient::Stop() {
  thread_.request_stop();
  thread_.join();
  return std::move(history_);
}

void RecordedClient::Run(const std::stop_token& stop) {
  while (!stop.stop_requested()) Visit();
}

void RecordedClient::Visit() {
  name_ = absl::StrCat(options_.name, ".", ++visits_);
  const std::string& key =
      options_.keys[static_cast<size_t>(random_.Below(options_.keys.size()))];
  CommandLock lock(options_.agent, HolderRole::kJob);
  const FencingToken token = Acquire(lock, key);
  if (token.IsNone()) return;
  // Some hold a lock for longer than a session lasts without its agent.
  Hold(lock,
       random_.Chance(1, 20)
           ? random_.Between(absl::Seconds(1), absl::Seconds(5))
           : random_.Between(absl::ZeroDuration(), absl::Milliseconds(40)));
  const RealInstant now = Now();
  const absl::Duration left = lock.Left();
  // Either way it stops using the lock here; the holder retries a release.
  history_.push_back({.client = name_,
                      .kind = OperationKind::kLost,
                      .key = key,
                      .called = now + std::min(left, absl::ZeroDuration()),
                      .returned = Now(),
                      .loss = LossReason::kExpired,
                      .token = token});
  if (!random_.Chance(1, 20))
    lock.Release(options_.agent.timeout, /*is_lost=*/false);
}

FencingToken RecordedClient::Acquire(CommandLock& lock,
                                     const std::string& key) {
  const bool waits = random_.Chance(3, 4);
  Operation operation = {
      .client = name_,
      .kind = waits ? OperationKind::kLock : OperationKind::kTry,
      .key = key,
      .called = Now()};
  const Answer answer = lock.Acquire(
      {.key = key,
       .ttl = random_.Between(absl::Milliseconds(500), absl::Seconds(10)),
       .wait = waits ? random_.Between(absl::Milliseconds(1), absl::Seconds(4))
                     : absl::ZeroDuration()});
  if (answer.outcome == Outcome::kUnavailable ||
      answer.outcome == Outcome::kUnknown) {
    absl::SleepFor(absl::Milliseconds(5));  // nothing tells that it is back
  } else {
    operation.returned = Now();
    operation.outcome = answer.outcome;
    operation.token = answer.token;
  }
  history_.push_back(std::move(operation));
  if (answer.outcome != Outcome::kOk) return FencingToken();
  ++grants_;
  return answer.token;
}

}  // namespace cachalot::tools
