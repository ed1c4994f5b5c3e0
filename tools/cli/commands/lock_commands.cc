#include "tools/cli/commands/lock_commands.h"

#include <errno.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "engine/base/check.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "engine/types/survival.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "io/os/escape.h"
#include "io/os/wait_deadline.h"
#include "io/telemetry/survival_text.h"
#include "tools/base/interrupt.h"
#include "tools/base/output.h"
#include "tools/base/words.h"
#include "tools/cli/client/lock_json.h"

namespace cachalot::tools {

namespace {

// An agent that runs takes a request back, or a lock, at once.
constexpr absl::Duration GiveBackTimeout() { return absl::Seconds(2); }

// How often somebody who waits for a lock asks whether there is a majority.
constexpr absl::Duration LookInterval() { return absl::Seconds(2); }

// A word for a shell.
std::string Quoted(absl::string_view word) {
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
  if (!looks_like_flag) absl::StrAppend(&command, " ", Quoted(escaped));
  absl::StrAppend(&command, " --token ", token.ToString());
  if (options.port.has_value()) {
    absl::StrAppend(&command, " --port ", *options.port);
  }
  if (!options.socket.empty()) {
    absl::StrAppend(&command, " --agent ", Quoted(options.socket));
  }
  if (!options.agent_user.empty()) {
    absl::StrAppend(&command, " --agent-user ", Quoted(options.agent_user));
  }
  const CertificateFiles& files = options.certificates;
  for (const auto& [flag, file] :
       {std::pair(" --cert ", files.cert), std::pair(" --key ", files.key),
        std::pair(" --ca ", files.ca), std::pair(" --crl ", files.crl)}) {
    if (!file.empty()) absl::StrAppend(&command, flag, Quoted(file));
  }
  if (looks_like_flag) absl::StrAppend(&command, " -- ", Quoted(escaped));
  absl::StrAppend(&command, "\n");
  std::fputs(command.c_str(), stderr);
}

// Takes back an acquire that nobody waits for any more. Its answer, which may
// yet be the grant, or why there is none: then the lock is not taken either,
// since it hangs on the connection.
Answer Withdraw(LocalClient& client, uint64_t acquire, absl::Status reason) {
  LetNextInterruptEndTheProcess();
  const WaitDeadline deadline = WaitDeadline::After(GiveBackTimeout());
  client.Send({.operation = LocalOperation::kWithdraw, .withdrawn = acquire});
  absl::Status status = client.Flush(deadline.left());
  while (status.ok()) {
    absl::StatusOr<LocalReply> reply = client.Receive(deadline.left());
    status = reply.status();
    if (!reply.ok() || reply->id != acquire) continue;
    if (reply->answer.outcome != Outcome::kWithdrawn &&
        reply->answer.outcome != Outcome::kOk) {
      return reply->answer;
    }
    break;
  }
  return NoAnswer(reason);
}

// Leaves the lock to the agent when this connection ends.
Answer Keep(LocalClient& client, const LockArguments& arguments,
            const FencingToken& token, const WaitDeadline& deadline) {
  const absl::StatusOr<LocalReply> reply =
      client.Call({.operation = LocalOperation::kKeep,
                   .lock = {.key = arguments.key},
                   .token = token},
                  deadline.left());
  if (reply.ok()) return reply->answer;
  // The agent may have kept the lock, or keep it yet, and not give it back when
  // the connection ends. It finds the release behind that request.
  const absl::StatusOr<LocalReply> released =
      client.Call({.operation = LocalOperation::kRelease,
                   .lock = {.key = arguments.key},
                   .token = token},
                  GiveBackTimeout());
  return {.outcome = Outcome::kUnavailable,
          .text = absl::StrCat(
              "the agent did not confirm the lock; ",
              released.ok()
                  ? "the lock was released"
                  : "the lock is released when the agent resumes or exits")};
}

// Waits for the reply to `id`, as Await() does. If it takes long, asks where
// the agent stands, and says once on stderr that the majority is lost: nothing
// is granted for as long as that lasts. If `has_others`, an agent that is
// silent or has no leader is given up for another: Aborted.
absl::StatusOr<std::optional<LocalReply>> AwaitGrant(
    LocalClient& client, uint64_t id, const WaitDeadline& deadline,
    bool has_others) {
  WaitDeadline next_look = WaitDeadline::After(LookInterval());
  uint64_t status_id = 0;
  bool awaits_status = false;
  bool is_told = false;
  while (true) {
    absl::StatusOr<LocalReply> reply = client.Receive(absl::ZeroDuration());
    if (reply.ok() && reply->id == id) {
      // The details were printed already.
      std::string& text = reply->answer.text;
      if (is_told) text = WithoutQuorumDetails(text);
      return *std::move(reply);
    }
    if (reply.ok()) {
      if (!awaits_status || reply->id != status_id) continue;
      awaits_status = false;
      if (!reply->status.has_value()) continue;
      const Outage& outage = reply->status->outage;
      if (outage.kind != Outage::Kind::kMajorityLost || is_told) continue;
      if (has_others) return absl::AbortedError(DescribeOutage(outage));
      is_told = true;
      Complain(absl::StrCat("waiting: ", DescribeOutage(outage)));
      continue;
    }
    if (!absl::IsDeadlineExceeded(reply.status())) {
      return absl::UnknownError(reply.status().message());
    }
    const WaitDeadline until =
        WaitDeadline::After(std::min(deadline.left(), next_look.left()));
    if (WaitUntilReadable(client.fd(), until)) continue;
    if (Interrupted() || deadline.has_passed()) return std::nullopt;
    if (!next_look.has_passed()) continue;
    next_look = WaitDeadline::After(LookInterval());
    if (awaits_status && has_others)
      return absl::AbortedError("the agent does not answer");
    if (awaits_status || is_told) continue;
    status_id = client.Send({.operation = LocalOperation::kStatus});
    awaits_status = true;
    const absl::Status flushed = client.Flush(deadline.left());
    if (!flushed.ok()) return absl::UnknownError(flushed.message());
  }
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

}  // namespace

absl::Status WriteDone(const ClientOptions& options, absl::string_view done,
                       const LockArguments& arguments,
                       const FencingToken& token) {
  const WaitDeadline deadline = WaitDeadline::After(options.timeout);
  if (options.json) {
    Json body;
    body["outcome"] = OutcomeName(Outcome::kOk);
    AddText(body, "key", arguments.key);
    if (!token.IsNone()) AddToken(body, token);
    return WriteJson(body, deadline);
  }
  if (arguments.print_token) {
    return WriteOutput(absl::StrCat(token.ToString(), "\n"), deadline);
  }
  std::string words = absl::StrCat(done, " ", Escape(arguments.key));
  if (!token.IsNone()) absl::StrAppend(&words, ", token ", token.ToString());
  return WriteOutput(absl::StrCat(words, "\n"), deadline);
}

static uint64_t DrawNumber() {
  uint64_t number = 0;
  CHECK(getentropy(&number, sizeof number) == 0) << errno;
  return number;
}

// Errors: Aborted (see AwaitGrant()), Unavailable (the agent went away).
static absl::StatusOr<LocalReply> AskForLock(const ClientOptions& options,
                                             LocalClient& client,
                                             const LocalRequest& request,
                                             const WaitDeadline& deadline) {
  const uint64_t id = client.Send(request);
  const absl::Status flushed = client.Flush(deadline.left());
  if (!flushed.ok()) return flushed;
  absl::StatusOr<std::optional<LocalReply>> reply =
      AwaitGrant(client, id, deadline, AgentsOf(options).size() > 1);
  if (absl::IsAborted(reply.status())) return reply.status();
  if (!reply.ok()) {
    return absl::UnavailableError(
        absl::StrCat(reply.status().message(), ", which releases the lock"));
  }
  if (reply->has_value()) return **std::move(reply);
  if (Interrupted()) {
    return LocalReply{
        .answer = Withdraw(client, id, absl::CancelledError("interrupted"))};
  }
  return LocalReply{
      .answer = Withdraw(client, id,
                         absl::UnavailableError(absl::StrCat(
                             "no answer from the agent within ",
                             Words(request.lock.wait + options.timeout))))};
}

TakenLock TakeLock(const ClientOptions& options, LocalRequest request) {
  const WaitDeadline deadline =
      WaitDeadline::After(options.timeout + request.lock.wait);
  const WaitDeadline wait_end = WaitDeadline::After(request.lock.wait);
  const bool has_others = AgentsOf(options).size() > 1;
  TakenLock taken;
  auto client = ConnectToAgent(options, deadline, &taken.place);
  if (!client.ok()) return {.answer = NoAnswer(client.status())};
  taken.client = *std::move(client);
  if (request.is_portable) request.idempotency_key = absl::StrCat(DrawNumber());
  absl::StatusOr<LocalReply> reply;
  while (true) {
    reply = AskForLock(options, *taken.client, request, deadline);
    if (reply.ok() && reply->answer.outcome != Outcome::kLeaving) break;
    // That agent may release the grant of this attempt when it sees the
    // connection close, so no other agent must hand the same grant out.
    if (absl::IsAborted(reply.status()) && request.is_portable) {
      request.idempotency_key = absl::StrCat(DrawNumber());
    }
    if (!Reconnect(options, taken.client, taken.place,
                   has_others ? deadline : wait_end))
      break;
    request.lock.wait = std::max(wait_end.left(), absl::ZeroDuration());
  }
  if (Interrupted() &&
      (!reply.ok() || reply->answer.outcome == Outcome::kLeaving)) {
    reply = absl::CancelledError("interrupted");
  }
  taken.answer = reply.ok() ? reply->answer : NoAnswer(reply.status());
  if (reply.ok() && reply->is_portable) {
    taken.renewal = {.operation = LocalOperation::kRenew,
                     .lock = {.key = request.lock.key,
                              .owner = request.lock.owner,
                              .releases_itself = request.lock.releases_itself},
                     .token = taken.answer.token,
                     .secret = request.secret,
                     .is_portable = true};
  }
  return taken;
}

LocalRequest HoldRequest(const LockArguments& arguments) {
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
  return {.operation = LocalOperation::kAcquire,
          .lock = std::move(lock),
          .release_on_disconnect = true,
          .keep_renewed = true,
          .is_portable = true};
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

ExitCode RefuseUnwatched(const ClientOptions& options,
                         const LockArguments& arguments,
                         const absl::Status& why) {
  if (!absl::IsFailedPrecondition(why)) {
    return RefuseHold(options, arguments, NoAnswer(why));
  }
  Complain(absl::StrCat("lost ", Escape(arguments.key),
                        ": its lease expired, or it was revoked, before this "
                        "process learned that it held the lock"));
  return ExitCode::kLost;
}

ExitCode Acquire(const ClientOptions& options, const LockArguments& arguments) {
  CatchInterrupts();
  const std::string doing =
      absl::StrCat("cannot acquire ", Escape(arguments.key));
  LocalRequest request = HoldRequest(arguments);
  // No process would be left to move it to another agent.
  request.keep_renewed = request.is_portable = false;
  const TakenLock taken = TakeLock(options, std::move(request));
  const Answer& answer = taken.answer;
  if (answer.outcome != Outcome::kOk) return Refuse(options, doing, answer);
  const absl::Status written =
      WriteDone(options, "locked", arguments, answer.token);
  if (!written.ok()) {
    // Waited for, so that the next who tries finds it free.
    static_cast<void>(taken.client->Call({.operation = LocalOperation::kRelease,
                                          .lock = {.key = arguments.key},
                                          .token = answer.token},
                                         GiveBackTimeout()));
    Complain(absl::StrCat(doing, ": ", written.message(),
                          "; the lock was released"));
    return ExitCodeOf(written);
  }
  const Answer kept = Keep(*taken.client, arguments, answer.token,
                           WaitDeadline::After(options.timeout));
  if (kept.outcome != Outcome::kOk) {
    Complain(absl::StrCat("lost ", Escape(arguments.key), ": ", kept.text));
    return ExitCodeOf(kept.outcome);
  }
  SayWhatReleasesIt(options, arguments, answer.token);
  return ExitCode::kOk;
}

ExitCode Renew(const ClientOptions& options, const LockArguments& arguments) {
  const absl::StatusOr<Proof> proof = FindProof(arguments, "renew");
  if (!proof.ok()) return Fail(kProgram, proof.status());
  const Asked asked =
      AskOrRefuse(options,
                  {.operation = LocalOperation::kRenew,
                   .lock = {.key = arguments.key,
                            .ttl = arguments.ttl,
                            .owner = proof->owner},
                   .token = proof->token},
                  absl::StrCat("cannot renew ", Escape(arguments.key)));
  if (!asked.reply.has_value()) return asked.exit_code;
  return Finish(
      WriteDone(options, "renewed", arguments, asked.reply->answer.token));
}

ExitCode Release(const ClientOptions& options, const LockArguments& arguments) {
  const absl::StatusOr<Proof> proof = FindProof(arguments, "release");
  if (!proof.ok()) return Fail(kProgram, proof.status());
  uint64_t secret = 0;
  if (!absl::SimpleAtoi(Environment(kJobSecretVariable), &secret)) secret = 0;
  const Asked asked =
      AskOrRefuse(options,
                  {.operation = LocalOperation::kRelease,
                   .lock = {.key = arguments.key, .owner = proof->owner},
                   .token = proof->token,
                   .member = arguments.heir,
                   .secret = secret},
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
  const Asked asked = AskOrRefuse(
      options,
      {.operation = LocalOperation::kSetValue,
       .lock = {.key = arguments.key, .owner = proof->owner},
       .token = proof->token,
       .value = value,
       .stays = stays},
      absl::StrCat("cannot set the value of ", Escape(arguments.key)));
  if (!asked.reply.has_value()) return asked.exit_code;
  return Finish(WriteDone(options, "set", arguments, FencingToken()));
}

ExitCode Verify(const ClientOptions& options, const LockArguments& arguments) {
  const absl::StatusOr<FencingToken> token = ParseToken(arguments.token);
  if (!token.ok()) return Fail(kProgram, token.status());
  const Asked asked =
      AskOrRefuse(options,
                  {.operation = LocalOperation::kVerify,
                   .lock = {.key = arguments.key},
                   .token = *token},
                  absl::StrCat("cannot verify ", Escape(arguments.key)));
  if (!asked.reply.has_value()) return asked.exit_code;
  return Finish(WriteDone(options, "verified", arguments, *token));
}

ExitCode Revoke(const ClientOptions& options,
                const RevokeArguments& arguments) {
  LocalRequest request = {.operation = LocalOperation::kRevoke,
                          .lock = {.key = arguments.key},
                          .reason = arguments.reason};
  if (!arguments.token.empty()) {
    const absl::StatusOr<FencingToken> token = ParseToken(arguments.token);
    if (!token.ok()) return Fail(kProgram, token.status());
    request.token = *token;
  }
  const Asked asked =
      AskOrRefuse(options, std::move(request),
                  absl::StrCat("cannot revoke ", Escape(arguments.key)));
  if (!asked.reply.has_value()) return asked.exit_code;
  const LockInfo holder = asked.reply->answer.holder.value_or(LockInfo());
  const WaitDeadline deadline = WaitDeadline::After(options.timeout);
  if (options.json) {
    return Finish(WriteJson(RevokedToJson(arguments.key, holder), deadline));
  }
  return Finish(WriteOutput(
      absl::StrCat(
          "revoked ", Escape(arguments.key), " from ",
          Escape(holder.holder_name), holder.owner.empty() ? "" : " (",
          Escape(holder.owner), holder.owner.empty() ? "" : ")", ", token ",
          holder.token.ToString(),
          "; the holder releases the lock when it is notified, within ",
          Words(holder.lease_remaining), " at most\n"),
      deadline));
}

}  // namespace cachalot::tools
