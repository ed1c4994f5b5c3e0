#include "tests/e2e/recorded_client.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "engine/types/request.h"
#include "io/local/protocol.h"
#include "tools/base/interrupt.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {
namespace {

using sim::Operation;
using sim::OperationKind;
using sim::RealInstant;

// Longer than an agent is ever stopped.
constexpr absl::Duration CallTimeout() { return absl::Seconds(15); }

RealInstant Now() {
  return RealInstant::FromNanoseconds(BeliefInstant::Now().boottime);
}

// The instant on one clock; whichever comes first decides.
RealInstant EndOf(const BeliefWatch& watch) {
  return Now() + watch.end().Until();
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
  while (!stop.stop_requested()) {
    if (agent_ != nullptr) {
      Visit();
    } else {
      Connect();
    }
  }
}

void RecordedClient::Connect() {
  absl::StatusOr<std::unique_ptr<LocalClient>> agent =
      ConnectToAgent(options_.agent, WaitDeadline::After(absl::Seconds(1)));
  if (!agent.ok()) {
    absl::SleepFor(absl::Milliseconds(5));  // nothing tells that it is back
    return;
  }
  agent_ = *std::move(agent);
  name_ = absl::StrCat(options_.name, ".", ++connections_);
}

void RecordedClient::Visit() {
  const std::string& key =
      options_.keys[static_cast<size_t>(random_.Below(options_.keys.size()))];
  const std::optional<FencingToken> token = Acquire(key);
  if (!token.has_value()) return;
  const RealInstant asked = history_.back().called;
  const absl::StatusOr<std::unique_ptr<BeliefWatch>> watch =
      StartBeliefWatch(options_.agent, key, *token);
  if (!watch.ok()) {
    // It has never believed in it. Over a network that was cut, the answer may
    // even have come after the end of the lease.
    agent_.reset();
    return Lose(key, *token, asked);
  }
  // Some hold a lock for longer than a session lasts without its agent.
  const absl::Duration time =
      random_.Chance(1, 20)
          ? random_.Between(absl::Seconds(1), absl::Seconds(5))
          : random_.Between(absl::ZeroDuration(), absl::Milliseconds(40));
  Hold(**watch, time / 2);
  if (random_.Chance(1, 4) && agent_ != nullptr) Renew(key, *token);
  Hold(**watch, time / 2);
  if ((*watch)->loss().has_value() || agent_ == nullptr ||
      (*watch)->end().Until() <= absl::ZeroDuration()) {
    // The agent may yet have it, and renew it.
    agent_.reset();
    return Lose(key, *token, EndOf(**watch));
  }
  if (random_.Chance(1, 20)) return Abandon(key, *token);
  Release(key, *token);
}

std::optional<FencingToken> RecordedClient::Acquire(const std::string& key) {
  const bool waits = random_.Chance(3, 4);
  const absl::Duration wait =
      waits ? random_.Between(absl::Milliseconds(1), absl::Seconds(4))
            : absl::ZeroDuration();
  const std::optional<Answer> answer = Ask(
      {.kind = waits ? OperationKind::kLock : OperationKind::kTry, .key = key},
      {.operation = LocalOperation::kAcquire,
       .lock = {.key = key,
                .ttl =
                    random_.Between(absl::Milliseconds(500), absl::Seconds(10)),
                .wait = wait,
                .releases_itself = true},
       .release_on_disconnect = true,
       .keep_renewed = random_.Chance(1, 2)});
  if (!answer.has_value() || answer->outcome != Outcome::kOk) return {};
  ++grants_;
  return answer->token;
}

void RecordedClient::Hold(BeliefWatch& watch, absl::Duration time) {
  const BeliefInstant end = BeliefInstant::Now() + time;
  while (!watch.loss().has_value() && !watch.revocation().has_value()) {
    const absl::Duration left = std::min(end.Until(), watch.end().Until());
    if (left <= absl::ZeroDuration()) return;
    WaitUntilReadable(watch.fd(),
                      WaitDeadline::After(std::min(left, watch.UntilTurn())));
    watch.Turn();
  }
}

void RecordedClient::Renew(const std::string& key, FencingToken token) {
  Ask({.kind = OperationKind::kRenew, .key = key, .token = token},
      {.operation = LocalOperation::kRenew,
       .lock = {.key = key,
                .ttl = random_.Between(absl::Seconds(1), absl::Seconds(10))},
       .token = token});
}

void RecordedClient::Release(const std::string& key, FencingToken token) {
  Ask({.kind = OperationKind::kRelease, .key = key, .token = token},
      {.operation = LocalOperation::kRelease,
       .lock = {.key = key},
       .token = token});
}

void RecordedClient::Abandon(const std::string& key, FencingToken token) {
  history_.push_back({.client = name_,
                      .kind = OperationKind::kRelease,
                      .key = key,
                      .called = Now(),
                      .token = token});
  agent_.reset();
}

void RecordedClient::Lose(const std::string& key, FencingToken token,
                          RealInstant end) {
  history_.push_back({.client = name_,
                      .kind = OperationKind::kLost,
                      .key = key,
                      .called = end,
                      .returned = std::max(end, Now()),
                      .loss = LossReason::kExpired,
                      .token = token});
}

std::optional<Answer> RecordedClient::Ask(Operation operation,
                                          LocalRequest request) {
  operation.client = name_;
  operation.called = Now();
  absl::StatusOr<LocalReply> reply =
      agent_->Call(std::move(request), CallTimeout());
  if (!reply.ok()) {
    agent_.reset();
    history_.push_back(std::move(operation));
    return std::nullopt;
  }
  operation.returned = Now();
  operation.outcome = reply->answer.outcome;
  if (operation.IsAcquire()) operation.token = reply->answer.token;
  history_.push_back(std::move(operation));
  return std::move(reply->answer);
}

}  // namespace cachalot::tools
