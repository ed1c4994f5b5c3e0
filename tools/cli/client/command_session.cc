#include "tools/cli/client/command_session.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>
#include <variant>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/holder/lock_search.h"
#include "io/os/wait_deadline.h"
#include "tools/base/interrupt.h"
#include "tools/base/words.h"

namespace cachalot::tools {

absl::StatusOr<std::unique_ptr<HolderSession>> OpenSession(
    const ClientOptions& options, const HolderOptions& holder,
    HolderSession::Listener* listener, absl::Duration patience) {
  auto session = HolderSession::Create(AgentsOf(options), holder, listener);
  if (!session.ok()) return session;
  const absl::Status connected = (*session)->Connect(patience, InterruptFd());
  if (Interrupted()) return absl::CancelledError("interrupted");
  if (absl::IsDeadlineExceeded(connected)) {
    return absl::UnavailableError(
        absl::StrCat("no answer from the agent within ", Words(patience)));
  }
  if (!connected.ok()) return connected;
  return session;
}

uint64_t DrawSecret() {
  uint64_t secret = 0;
  CHECK(getentropy(&secret, sizeof secret) == 0) << errno;
  return secret;
}

absl::Status CommandSession::Open() {
  if (session_ != nullptr) return absl::OkStatus();
  HolderOptions holder = {
      .role = role_, .request_timeout = options_.timeout, .secret = secret_};
  if (role_ == HolderRole::kScript) holder.answer_margin = absl::ZeroDuration();
  auto session = OpenSession(options_, holder, this, options_.timeout);
  if (!session.ok()) return session.status();
  session_ = *std::move(session);
  return absl::OkStatus();
}

Answer CommandSession::Ask(Request request) {
  if (const absl::Status opened = Open(); !opened.ok()) return NoAnswer(opened);
  LeaseHolder& holder = session_->holder();
  const FastInstant asked_at = session_->ReadClock().fast;
  last_request_ = last_request_.Next();
  holder.Submit(asked_at, last_request_, std::move(request));
  FastInstant heard_at = asked_at;
  for (session_->Turn(); !answer_.has_value(); session_->Turn()) {
    if (const AgentChooser::Link* const link = holder.chooser().active())
      heard_at = std::max(heard_at, link->heard_at);
    // The holder greets its agent about once a second.
    const FastInstant now = session_->ReadClock().fast;
    const FastInstant end = heard_at + options_.timeout + absl::Seconds(2);
    if (end <= now) {
      // Only a wait can be withdrawn. Any other request has timed out by now.
      holder.Withdraw(now, last_request_);
      return {.outcome = Outcome::kUnavailable,
              .text = holder.chooser().problem()};
    }
    session_->Wait(end - now);
  }
  return *std::exchange(answer_, std::nullopt);
}

Answer CommandSession::Search(ClientRequest request) {
  if (const absl::Status opened = Open(); !opened.ok()) return NoAnswer(opened);
  LeaseHolder& holder = session_->holder();
  LockSearch search(session_->ReadClock().fast, std::move(request),
                    options_.timeout, holder);
  while (true) {
    session_->Turn();
    if (answer_.has_value())
      search.OnAnswer(*std::exchange(answer_, std::nullopt));
    const FastInstant now = session_->ReadClock().fast;
    if (std::optional<Answer> result = search.Advance(now, holder))
      return *std::move(result);
    session_->Write(now);
    if (!answer_.has_value()) session_->Wait(search.NextDeadline() - now);
  }
}

void CommandSession::OnAnswer(RequestId request, Answer&& answer) {
  if (last_request_ == RequestId() || request == last_request_)
    answer_ = std::move(answer);
}

Asked ActOnLock(const ClientOptions& options, GrantRequest request,
                absl::string_view doing) {
  // A job's secret lets it release and write its own lock, but a renewal with
  // the secret would take the lock from the job's watchdog.
  const bool may_be_of_job =
      request.token.IsNone() ||
      request.token.ToString() == Environment("CACHALOT_TOKEN");
  uint64_t secret = 0;
  if (!may_be_of_job ||
      std::holds_alternative<GrantRequest::Renew>(request.what) ||
      !absl::SimpleAtoi(Environment(kJobSecretVariable), &secret)) {
    secret = 0;
  }
  Answer answer = CommandSession(options, HolderRole::kScript)
                      .Search({.secret = secret, .what = std::move(request)});
  if (answer.outcome == Outcome::kNotHeld && answer.text.empty()) {
    answer.text =
        "the lock has ended, belongs to another client, or was acquired under "
        "another key";
  }
  if (answer.outcome != Outcome::kOk)
    return {.exit_code = Refuse(options, doing, answer)};
  return {.reply = LocalReply{{.answer = std::move(answer)}}};
}

}  // namespace cachalot::tools
