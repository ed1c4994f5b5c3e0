#include "tools/cli/client/ask.h"

#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <unistd.h>

#include <cstddef>
#include <cstdio>
#include <utility>

#include "absl/numeric/int128.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "io/local/protocol.h"
#include "io/os/escape.h"
#include "io/telemetry/survival_text.h"
#include "tools/agent/json/json_writer.h"
#include "tools/agent/json/lock_json.h"
#include "tools/base/interrupt.h"
#include "tools/base/output.h"
#include "tools/base/words.h"
#include "tools/cli/client/named_agent.h"

namespace cachalot::tools {

namespace {

std::string HolderInWords(const LockInfo& holder) {
  std::string words = Escape(holder.holder_name);
  if (!holder.owner.empty()) {
    absl::StrAppend(&words, " (owner ", Escape(holder.owner), ")");
  }
  absl::StrAppend(&words, ", token ", holder.token.ToString(), "; ",
                  TimesLeftInWords(holder));
  return words;
}

// A denial suggests an access rule, which is escaped already and must be copied
// as it is. So the text of an invalid request keeps its backslashes.
std::string EscapeAnswerText(const Answer& answer) {
  if (answer.outcome != Outcome::kInvalid) return Escape(answer.text);
  return absl::StrReplaceAll(EscapeUnprintable(answer.text),
                             {{"\n", Escape("\n")}});
}

// Why nothing was done, or what is not known; for stderr.
std::string RefusalInWords(absl::string_view doing, const Answer& answer) {
  std::string words = absl::StrCat(doing, ": ");
  if (answer.holder.has_value() && answer.outcome == Outcome::kHeld) {
    if (!answer.text.empty()) {
      absl::StrAppend(&words, Escape(answer.text), ": ");
    }
    return absl::StrCat(words, "held by ", HolderInWords(*answer.holder));
  }
  if (answer.holder.has_value() && answer.outcome == Outcome::kTimedOut) {
    return absl::StrCat(words, "still held by ", HolderInWords(*answer.holder));
  }
  absl::StrAppend(&words, OutcomeName(answer.outcome));
  if (!answer.text.empty())
    absl::StrAppend(&words, ": ", EscapeAnswerText(answer));
  if (answer.holder.has_value()) {
    absl::StrAppend(&words, ": held by ", HolderInWords(*answer.holder));
  }
  return words;
}

// An agent without a leader answers only after its own timeout, so a command
// with a shorter one hears nothing. If that agent still reports its status, the
// answer gets the true cause.
Answer ExplainSilence(ClientOptions options, Answer answer) {
  absl::string_view when = answer.text;
  if (!absl::ConsumePrefix(&when, "no answer from the agent")) return answer;
  options.timeout = absl::Milliseconds(250);
  const std::optional<LocalReply> reply = AskQuietly(options, StatusRequest());
  if (!reply.has_value() || !reply->status.has_value()) return answer;
  std::string cause = GreetingOf(*reply->status).outage;
  if (cause.empty()) cause = DescribeOutage(reply->status->outage);
  if (!cause.empty())
    answer.text = absl::StrCat("no answer from the cluster", when, "; ", cause);
  return answer;
}

// Errors: Unavailable (the request was not sent, or only reads), Unknown (no
// answer; it may have happened).
absl::StatusOr<LocalReply> Ask(const ClientOptions& options,
                               LocalClient& client, ClientRequest request,
                               const WaitDeadline& deadline) {
  const bool is_read =
      request.is<ListLocksRequest, ListMembersRequest, ListWaitersRequest,
                 GetRequest, VerifyToken, StatusRequest>();
  const uint64_t id = client.Send(std::move(request.what));
  const absl::Status flushed = client.Flush(deadline.left());
  if (!flushed.ok()) return flushed;
  absl::StatusOr<std::optional<LocalReply>> reply = Await(client, id, deadline);
  if (reply.ok() && reply->has_value()) return **std::move(reply);
  std::string why;
  if (!reply.ok()) {
    why = std::string(reply.status().message());
  } else if (Interrupted()) {
    why = "interrupted before the agent answered";
  } else {
    why = absl::StrCat("no answer from the agent within ",
                       Words(options.timeout));
  }
  return is_read ? absl::UnavailableError(why) : absl::UnknownError(why);
}

}  // namespace

absl::Status WriteJson(const Json& body, const WaitDeadline& deadline) {
  return WriteOutput(absl::StrCat(ToLine(body), "\n"), deadline);
}

void Complain(absl::string_view text) {
  std::fputs(
      absl::StrCat(kProgram, ": ", EscapeUnprintable(text), "\n").c_str(),
      stderr);
}

ExitCode Finish(const absl::Status& written) {
  return written.ok() ? ExitCode::kOk : Fail(kProgram, written);
}

std::string Environment(const char* name) {
  const char* value = getenv(name);
  return value == nullptr ? "" : value;
}

ExitCode ExitCodeOf(Outcome outcome) {
  switch (outcome) {
    case Outcome::kOk:
      return ExitCode::kOk;
    case Outcome::kHeld:
    case Outcome::kTimedOut:
    case Outcome::kRefused:
    case Outcome::kDeadlock:
      return ExitCode::kRefused;
    case Outcome::kInvalid:
      return ExitCode::kInvalid;
    case Outcome::kNotHeld:
      return ExitCode::kNotHeld;
    case Outcome::kWithdrawn:
    case Outcome::kBusy:
    case Outcome::kUnavailable:
    case Outcome::kLeaving:
      return ExitCode::kUnavailable;
    case Outcome::kUnknown:
      return ExitCode::kUnknown;
  }
  return ExitCode::kUnknown;
}

Agents AgentsOf(const ClientOptions& options) {
  return Agents({.list = options.socket,
                 .port = options.port,
                 .user = options.agent_user,
                 .certificates = options.certificates});
}

absl::StatusOr<std::unique_ptr<LocalClient>> ConnectToAgent(
    const ClientOptions& options, const WaitDeadline& deadline) {
  return AgentsOf(options).Connect(
      {.timeout = deadline.left(), .is_interrupted = Interrupted});
}

absl::StatusOr<std::optional<LocalReply>> Await(LocalClient& client,
                                                uint64_t id,
                                                const WaitDeadline& deadline) {
  while (true) {
    absl::StatusOr<LocalReply> reply = client.Receive(absl::ZeroDuration());
    if (reply.ok() && reply->id == id) return *std::move(reply);
    if (reply.ok()) continue;
    if (!absl::IsDeadlineExceeded(reply.status())) {
      return absl::UnknownError(reply.status().message());
    }
    if (!WaitUntilReadable(client.fd(), deadline)) return std::nullopt;
  }
}

ExitCode Refuse(const ClientOptions& options, absl::string_view doing,
                const Answer& refusal) {
  const Answer answer = ExplainSilence(options, refusal);
  if (options.json) {
    // The exit code says more than that nobody reads the rest.
    static_cast<void>(WriteJson(ObjectToJson(WriteRefusal, answer),
                                WaitDeadline::After(options.timeout))
                          .ok());
  } else {
    Complain(RefusalInWords(doing, answer));
  }
  if (const std::optional<int> signal = InterruptSignal();
      signal.has_value() && (answer.outcome == Outcome::kWithdrawn ||
                             answer.outcome == Outcome::kUnknown)) {
    return ExitCodeOfSignal(*signal);
  }
  return ExitCodeOf(answer.outcome);
}

Answer NoAnswer(const absl::Status& status) {
  Answer answer = {.outcome = Outcome::kUnavailable,
                   .text = std::string(status.message())};
  if (absl::IsUnknown(status)) answer.outcome = Outcome::kUnknown;
  if (absl::IsInvalidArgument(status)) answer.outcome = Outcome::kInvalid;
  if (absl::IsCancelled(status)) answer.outcome = Outcome::kWithdrawn;
  return answer;
}

Asked AskOrRefuse(const ClientOptions& options, RequestBody body,
                  absl::string_view doing) {
  ClientRequest request = {.what = std::move(body)};
  const auto refuse = [&](const Answer& answer) {
    return Asked{.exit_code = Refuse(options, doing, answer)};
  };
  const WaitDeadline deadline = WaitDeadline::After(options.timeout);
  const bool ends_agent = request.is<LeaveRequest, StopRequest>();
  const Agents agents = AgentsOf(options);
  const LocalClient::ConnectOptions how = {.timeout = deadline.left(),
                                           .is_interrupted = Interrupted};
  const absl::StatusOr<std::unique_ptr<LocalClient>> client =
      ends_agent ? agents.ConnectTo(FindNamedAgent(agents), how)
                 : agents.Connect(how);
  if (!client.ok()) return refuse(NoAnswer(client.status()));
  FileDescriptor process;
  if (ends_agent && !(*client)->is_remote()) {
    process = FileDescriptor(static_cast<int>(
        syscall(SYS_pidfd_open, (*client)->agent().process, 0)));
  }
  absl::StatusOr<LocalReply> reply =
      Ask(options, **client, std::move(request), deadline);
  if (!reply.ok()) return refuse(NoAnswer(reply.status()));
  if (reply->answer.outcome != Outcome::kOk) return refuse(reply->answer);
  return {.reply = *std::move(reply), .process = std::move(process)};
}

bool HasEnded(const Asked& asked, absl::Duration patience) {
  return !asked.process.is_open() ||
         WaitUntilReadable(asked.process.get(), WaitDeadline::After(patience));
}

absl::StatusOr<FencingToken> ParseToken(absl::string_view typed) {
  const std::optional<FencingToken> token =
      FencingToken::Parse(absl::StripAsciiWhitespace(typed));
  if (token.has_value()) return *token;
  return absl::InvalidArgumentError(
      absl::StrCat("\"", Escape(typed),
                   "\" is not a token: expected a whole number from 1 to 2^63 "
                   "- 1, as printed by lock and try"));
}

std::optional<LocalReply> AskQuietly(const ClientOptions& options,
                                     RequestBody request) {
  const auto client =
      ConnectToAgent(options, WaitDeadline::After(options.timeout));
  if (!client.ok()) return std::nullopt;
  absl::StatusOr<LocalReply> reply =
      (*client)->Call(std::move(request), options.timeout);
  if (!reply.ok() || reply->answer.outcome != Outcome::kOk) return std::nullopt;
  return *std::move(reply);
}

}  // namespace cachalot::tools
