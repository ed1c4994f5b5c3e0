#include "tools/cli/client/command_lock.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/types/limits.h"
#include "io/os/wait_deadline.h"
#include "io/telemetry/survival_text.h"
#include "tools/base/interrupt.h"
#include "tools/base/output.h"
#include "tools/cli/client/command_session.h"

namespace cachalot::tools {

namespace {

// An agent that runs takes a request back at once.
constexpr absl::Duration kCleanUpTimeout = absl::Milliseconds(500);
// Long enough to replace a silent connection. A second signal ends the wait.
constexpr absl::Duration kInterruptedCleanUpTimeout = absl::Seconds(3);
// A waiter is told of a lost quorum after this time.
constexpr absl::Duration kQuietWait = absl::Seconds(2);

}  // namespace

Answer CommandLock::Acquire(AcquireRequest request) {
  const absl::Duration wait = request.wait;
  const WaitDeadline wait_end = WaitDeadline::After(request.wait);
  auto session = OpenSession(options_,
                             {.role = role_,
                              .request_timeout = options_.timeout,
                              .answer_margin = options_.timeout,
                              .secret = secret_},
                             this, options_.timeout + request.wait);
  if (!session.ok()) return NoAnswer(session.status());
  session_ = *std::move(session);
  if (wait > absl::ZeroDuration())
    request.wait = std::max(wait_end.left(), absl::Milliseconds(1));
  // No agent promises more, and others should not wait longer for a job that
  // has died with its machine.
  if (role_ == HolderRole::kJob && request.ttl <= limits::TtlMax()) {
    request.ttl = std::min(request.ttl, limits::ValidityMax());
  }
  key_ = request.key;
  const bool names_held_locks = !request.holding.empty();
  last_request_ = last_request_.Next();
  session_->holder().Submit(Now(), last_request_, std::move(request));
  Answer answer = AwaitGrant(wait);
  if (answer.outcome == Outcome::kNotHeld && names_held_locks) {
    answer.text =
        "a lock of --holding has ended, or this agent has not renewed it "
        "since its start; if it is still held, renew it at this agent first";
  }
  if (answer.outcome != Outcome::kOk) {
    CleanUp(Interrupted() && role_ == HolderRole::kJob
                ? kInterruptedCleanUpTimeout
                : kCleanUpTimeout);
    return answer;
  }
  token_ = answer.token;
  condition_.valid_until = std::max(condition_.valid_until, answer.lease_end);
  if (const Lease* const lease = session_->holder().Find(token_))
    condition_.span = lease->span;
  return answer;
}

Answer CommandLock::AwaitGrant(absl::Duration wait) {
  const bool waits = wait > absl::ZeroDuration();
  const AgentChooser& chooser = session_->holder().chooser();
  // A short wait may last until the cluster's answer, but it is over by then.
  const WaitDeadline quiet = waits && wait < kQuietWait
                                 ? WaitDeadline::Never()
                                 : WaitDeadline::After(kQuietWait);
  WaitDeadline patience = WaitDeadline::Never();
  bool is_told = false;
  const auto give_up = [this](Answer answer) {
    session_->holder().Withdraw(Now(), last_request_);
    return answer;
  };
  for (session_->Turn(); !answer_.has_value(); session_->Turn()) {
    if (Interrupted()) {
      LetNextInterruptEndTheProcess();
      return give_up(NoAnswer(absl::CancelledError("interrupted")));
    }
    const AgentChooser::Link* const link = chooser.active();
    if (link != nullptr) {
      patience = WaitDeadline::After(options_.timeout);
    } else if (!waits && chooser.is_unreachable()) {
      return give_up(
          {.outcome = Outcome::kUnavailable, .text = chooser.problem()});
    } else if (patience.has_passed()) {
      patience = WaitDeadline::Never();
      Complain(absl::StrCat("waiting: ", chooser.problem()));
    }
    if (link != nullptr && link->greeting.has_value() &&
        !link->greeting->outage.empty() && quiet.has_passed() &&
        !std::exchange(is_told, true)) {
      Complain(absl::StrCat("waiting: ", link->greeting->outage));
    }
    session_->Wait(patience.left(), InterruptFd());
  }
  // The details were printed already.
  if (is_told) answer_->text = WithoutQuorumDetails(answer_->text);
  return *std::exchange(answer_, std::nullopt);
}

void CommandLock::CleanUp(absl::Duration timeout) {
  const WaitDeadline deadline = WaitDeadline::After(timeout);
  const LeaseHolder& holder = session_->holder();
  for (session_->Turn(); !holder.is_idle() && !deadline.has_passed() &&
                         !holder.chooser().is_unreachable();
       session_->Turn()) {
    session_->Wait(deadline.left());
  }
}

absl::Duration CommandLock::UntilTurn() {
  const FastInstant next = session_->NextDeadline();
  if (next == FastInstant::Never()) return absl::InfiniteDuration();
  return std::max(next - Now(), absl::ZeroDuration());
}

absl::Duration CommandLock::Left() { return condition_.end() - Now(); }

Answer CommandLock::Ask(Request request, const WaitDeadline& deadline) {
  answer_.reset();
  last_request_ = last_request_.Next();
  session_->holder().Submit(Now(), last_request_, std::move(request));
  for (session_->Turn(); !answer_.has_value() && !deadline.has_passed();
       session_->Turn()) {
    session_->Wait(deadline.left());
  }
  return answer_.value_or(Answer{.outcome = Outcome::kUnknown});
}

Answer CommandLock::Renew(absl::Duration ttl) {
  return Ask(RenewRequest{key_, token_, ttl},
             WaitDeadline::After(options_.timeout));
}

Answer CommandLock::Release(absl::Duration timeout, bool is_lost) {
  const WaitDeadline deadline = WaitDeadline::After(timeout);
  Answer answer =
      Ask(ReleaseRequest{.key = key_, .token = token_, .is_lost = is_lost},
          deadline);
  // The holder releases a lock whose validity has ended by itself.
  CleanUp(std::min(deadline.left(), kCleanUpTimeout));
  return answer;
}

void CommandLock::TakeOver(absl::FunctionRef<absl::Duration()> left) {
  const FastInstant before = Now();
  condition_.valid_until = before + left();
  session_->TakeOver(condition_.valid_until);
}

void CommandLock::OnAnswer(RequestId request, Answer&& answer) {
  if (request == last_request_) answer_ = std::move(answer);
}

}  // namespace cachalot::tools
