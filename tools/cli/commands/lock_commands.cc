#include "tools/cli/commands/lock_commands.h"

#include <errno.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "engine/base/check.h"
#include "engine/jobs/job_status.h"
#include "engine/types/backup.h"
#include "engine/types/ids.h"
#include "engine/types/limits.h"
#include "engine/types/request.h"
#include "engine/types/survival.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "io/os/escape.h"
#include "io/os/wait_deadline.h"
#include "io/telemetry/survival_text.h"
#include "tools/agent/json/json_writer.h"
#include "tools/agent/json/lock_json.h"
#include "tools/base/interrupt.h"
#include "tools/base/output.h"
#include "tools/base/words.h"
#include "tools/cli/client/command_lock.h"
#include "tools/cli/client/command_session.h"

namespace cachalot::tools {

namespace {

// An agent that runs takes a request back, or a lock, at once.
constexpr absl::Duration GiveBackTimeout() { return absl::Seconds(2); }

// A word for a shell.
std::string QuoteWord(absl::string_view word) {
  constexpr absl::string_view kPlain =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
      "_-.,:/@%+=";
  if (!word.empty() &&
      word.find_first_not_of(kPlain) == absl::string_view::npos) {
    return std::string(word);
  }
  return absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
}

// Tells people, on stderr, how the lock is given up again.
void SayWhatReleasesIt(const ClientOptions& options,
                       const LockArguments& arguments,
                       const FencingToken& token) {
  if (options.json || arguments.print_token) return;
  const std::string escaped = Escape(arguments.key);
  std::string command = "release it with: cachalot release";
  if (escaped != arguments.key) absl::StrAppend(&command, " --escaped");
  const bool looks_like_flag = escaped.front() == '-';
  if (!looks_like_flag) absl::StrAppend(&command, " ", QuoteWord(escaped));
  absl::StrAppend(&command, " --token ", token.ToString());
  if (options.port.has_value()) {
    absl::StrAppend(&command, " --port ", *options.port);
  }
  if (!options.socket.empty()) {
    absl::StrAppend(&command, " --agent ", QuoteWord(options.socket));
  }
  if (!options.agent_user.empty()) {
    absl::StrAppend(&command, " --agent-user ", QuoteWord(options.agent_user));
  }
  const CertificateFiles& files = options.certificates;
  for (const auto& [flag, file] :
       {std::pair(" --cert ", files.cert), std::pair(" --key ", files.key),
        std::pair(" --ca ", files.ca), std::pair(" --crl ", files.crl)}) {
    if (!file.empty()) absl::StrAppend(&command, flag, QuoteWord(file));
  }
  if (looks_like_flag) absl::StrAppend(&command, " -- ", QuoteWord(escaped));
  absl::StrAppend(&command, "\n");
  std::fputs(command.c_str(), stderr);
}

// What shows that renew and release come from the holder.
struct Proof {
  FencingToken token;  // none: the owner does
  std::string owner;
};

// Errors: InvalidArgument.
absl::StatusOr<Proof> FindProof(const LockArguments& arguments,
                                absl::string_view command,
                                bool is_for_any_key = false) {
  std::string typed = arguments.token;
  std::string owner = arguments.owner;
  if (typed.empty() && owner.empty()) {
    const std::string key = Environment("CACHALOT_KEY");
    if (key.empty() || key == arguments.key ||
        (is_for_any_key && Environment("CACHALOT_OWNER").empty())) {
      typed = Environment("CACHALOT_TOKEN");
    }
    owner = Environment("CACHALOT_OWNER");
  }
  if (!typed.empty()) {
    const absl::StatusOr<FencingToken> token = ParseToken(typed);
    if (!token.ok()) return token.status();
    return Proof{.token = *token};
  }
  if (!owner.empty()) return Proof{.owner = std::move(owner)};
  return absl::InvalidArgumentError(
      absl::StrCat("only the holder can ", command, " ", Escape(arguments.key),
                   ": pass --token TOKEN, as printed by lock and try, or the "
                   "--owner LABEL with which the lock was acquired"));
}

// Whether `token` is that of the runner of a scheduled job with the lock `key`.
bool IsOfRunner(const ClientOptions& options, const std::string& key,
                FencingToken token) {
  if (!absl::StartsWith(key, kCronPrefix) || token.IsNone()) return false;
  const std::optional<LocalReply> reply = AskQuietly(
      options, ClusterRequest{GetRequest{.key = key + kJobStatusSuffix}});
  return reply.has_value() && !reply->answer.values.empty() &&
         JobStatus::Parse(reply->answer.values.front()).token == token;
}

}  // namespace

absl::Status WriteDone(const ClientOptions& options, absl::string_view done,
                       const LockArguments& arguments,
                       const FencingToken& token) {
  const WaitDeadline deadline = WaitDeadline::After(options.timeout);
  if (options.json) {
    Json body;
    body["outcome"] = OutcomeName(Outcome::kOk);
    AddText(body, "key", arguments.key);
    if (!token.IsNone()) body.update(ObjectToJson(AddToken, token));
    return WriteJson(body, deadline);
  }
  if (arguments.print_token) {
    return WriteOutput(absl::StrCat(token.ToString(), "\n"), deadline);
  }
  std::string words = absl::StrCat(done, " ", Escape(arguments.key));
  if (!token.IsNone()) absl::StrAppend(&words, ", token ", token.ToString());
  return WriteOutput(absl::StrCat(words, "\n"), deadline);
}

AcquireRequest ToAcquireRequest(const LockArguments& arguments) {
  AcquireRequest lock = arguments;
  if (lock.owner.empty()) lock.owner = Environment("CACHALOT_OWNER");
  if (lock.demand.permits != 0) lock.demand.takes = arguments.takes;
  for (const std::string& text : arguments.typed_holding) {
    lock.holding.push_back(FencingToken::Parse(text).value());
  }
  for (const std::string& key : arguments.also_exclusive) {
    lock.also.push_back({key});
  }
  for (const std::string& key : arguments.also_shared) {
    lock.also.push_back({key, {.mode = LockMode::kShared}});
  }
  return lock;
}

ExitCode RefuseHold(const ClientOptions& options,
                    const LockArguments& arguments, const Answer& answer) {
  const ExitCode code = Refuse(
      options, absl::StrCat("cannot acquire ", Escape(arguments.key)), answer);
  if (code >= ExitCode::kHungUp) return code;  // a signal
  switch (answer.outcome) {
    case Outcome::kHeld:
    case Outcome::kTimedOut:
    case Outcome::kNotHeld:
    case Outcome::kDeadlock:
      return ExitCode::kNotAcquired;
    case Outcome::kInvalid:
      return ExitCode::kInvalid;
    default:
      return ExitCode::kUnreachable;
  }
}

ExitCode Acquire(const ClientOptions& options, const LockArguments& arguments) {
  CatchInterrupts();
  const std::string doing =
      absl::StrCat("cannot acquire ", Escape(arguments.key));
  CommandLock lock(options, HolderRole::kScript);
  const Answer answer = lock.Acquire(ToAcquireRequest(arguments));
  if (answer.outcome != Outcome::kOk) return Refuse(options, doing, answer);
  // Waits for the release, so that the next who tries finds the lock free.
  const auto give_back = [&](absl::string_view why) {
    const bool is_released =
        lock.Release(GiveBackTimeout(), /*is_lost=*/false).outcome ==
        Outcome::kOk;
    return absl::StrCat(why, is_released ? "; the lock was released"
                                         : "; the lock may stay for its lease");
  };
  // An acquire asks for at most this (contract.md, rule 1.10), and the lease
  // may have begun while this process was stopped.
  if (arguments.ttl > limits::ValidityMax() ||
      lock.Left() + absl::Seconds(1) < arguments.ttl) {
    Answer renewed = lock.Renew(arguments.ttl);
    if (renewed.outcome != Outcome::kOk) {
      renewed.text = give_back(absl::StrCat("the whole lease was not confirmed",
                                            renewed.text.empty() ? "" : ": ",
                                            renewed.text));
      return Refuse(options, doing, renewed);
    }
  }
  const absl::Status written =
      WriteDone(options, "locked", arguments, answer.token);
  if (!written.ok()) {
    Complain(absl::StrCat(doing, ": ", give_back(written.message())));
    return ExitCodeOf(written);
  }
  SayWhatReleasesIt(options, arguments, answer.token);
  return ExitCode::kOk;
}

ExitCode Renew(const ClientOptions& options, const LockArguments& arguments) {
  const absl::StatusOr<Proof> proof = FindProof(arguments, "renew");
  if (!proof.ok()) return Fail(kProgram, proof.status());
  const Asked asked =
      ActOnLock(options,
                GrantRequest{arguments.key, proof->token, proof->owner,
                             GrantRequest::Renew{{.ttl = arguments.ttl}}},
                absl::StrCat("cannot renew ", Escape(arguments.key)));
  if (!asked.reply.has_value()) return asked.exit_code;
  return Finish(
      WriteDone(options, "renewed", arguments, asked.reply->answer.token));
}

ExitCode Release(const ClientOptions& options, const LockArguments& arguments) {
  const absl::StatusOr<Proof> proof = FindProof(arguments, "release");
  if (!proof.ok()) return Fail(kProgram, proof.status());
  const Asked asked =
      ActOnLock(options,
                GrantRequest{arguments.key, proof->token, proof->owner,
                             GrantRequest::Release{arguments.heir}},
                absl::StrCat("cannot release ", Escape(arguments.key)));
  if (!asked.reply.has_value()) return asked.exit_code;
  const FencingToken heirs = asked.reply->answer.token;
  if (!arguments.heir.empty() && heirs.IsNone()) {
    Complain(absl::StrCat("no waiter named ", Escape(arguments.heir),
                          " could receive the lock"));
  }
  return Finish(WriteDone(options, heirs.IsNone() ? "released" : "handed over",
                          arguments, heirs));
}

ExitCode SetValue(const ClientOptions& options, const LockArguments& arguments,
                  const std::string& value, bool stays) {
  // The key may be one of --also.
  const absl::StatusOr<Proof> proof =
      FindProof(arguments, "set the value of", /*is_for_any_key=*/true);
  if (!proof.ok()) return Fail(kProgram, proof.status());
  const std::string doing =
      absl::StrCat("cannot set the value of ", Escape(arguments.key));
  if (IsOfRunner(options, arguments.key, proof->token)) {
    return Refuse(options, doing,
                  {.outcome = Outcome::kInvalid,
                   .text = "it records the ticks of a scheduled job, which "
                           "could then repeat; use another key"});
  }
  const Asked asked =
      ActOnLock(options,
                GrantRequest{arguments.key, proof->token, proof->owner,
                             GrantRequest::Write{value, stays}},
                doing);
  if (!asked.reply.has_value()) return asked.exit_code;
  return Finish(WriteDone(options, "set", arguments, FencingToken()));
}

ExitCode Verify(const ClientOptions& options, const LockArguments& arguments) {
  const absl::StatusOr<FencingToken> token = ParseToken(arguments.token);
  if (!token.ok()) return Fail(kProgram, token.status());
  const Asked asked =
      AskOrRefuse(options, VerifyToken{arguments.key, *token},
                  absl::StrCat("cannot verify ", Escape(arguments.key)));
  if (!asked.reply.has_value()) return asked.exit_code;
  return Finish(WriteDone(options, "verified", arguments, *token));
}

ExitCode Revoke(const ClientOptions& options,
                const RevokeArguments& arguments) {
  RevokeRequest request = {.key = arguments.key, .reason = arguments.reason};
  if (!arguments.token.empty()) {
    const absl::StatusOr<FencingToken> token = ParseToken(arguments.token);
    if (!token.ok()) return Fail(kProgram, token.status());
    request.token = *token;
  }
  const Asked asked =
      AskOrRefuse(options, ClusterRequest{std::move(request)},
                  absl::StrCat("cannot revoke ", Escape(arguments.key)));
  if (!asked.reply.has_value()) return asked.exit_code;
  const LockInfo holder = asked.reply->answer.holder.value_or(LockInfo());
  if (options.json) {
    return Finish(WriteJson(ObjectToJson(WriteRevoked, arguments.key, holder),
                            WaitDeadline::After(options.timeout)));
  }
  return Finish(WriteOutput(
      absl::StrCat("revoked ", Escape(arguments.key), " from ",
                   Escape(holder.holder_name), holder.owner.empty() ? "" : " (",
                   Escape(holder.owner), holder.owner.empty() ? "" : ")",
                   ", token ", holder.token.ToString(),
                   "; the grant ends when its holder releases it, within ",
                   Words(holder.remaining), " at most\n"),
      WaitDeadline::After(options.timeout)));
}

}  // namespace cachalot::tools
