#include "tools/cli/commands/admin_commands.h"

#include <cstddef>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/member.h"
#include "engine/types/request.h"
#include "io/local/protocol.h"
#include "io/os/escape.h"
#include "io/telemetry/survival_text.h"
#include "tools/base/json_text.h"
#include "tools/base/output.h"
#include "tools/base/words.h"

namespace cachalot::tools {

namespace {

// They do not end with a member's session, and their holders may move them.
constexpr char kExceptPortable[] =
    "this excludes portable locks (which can move between agents, like those "
    "of `run`): they last until they are released or expire; see `cachalot "
    "locks`\n";

// The member that an answer is about; without a name if the leader does not
// know it any more.
MemberInfo MemberOf(const Answer& answer) {
  return answer.members.empty() ? MemberInfo() : answer.members.front();
}

Json OutcomeWith(const MemberInfo& member) {
  Json body;
  body["outcome"] = OutcomeName(Outcome::kOk);
  AddText(body, "member", member.name);
  body["id"] = member.id.ToString();
  body["address"] = member.address.ToString();
  return body;
}

// "n2 (1ea2f691 at 10.0.0.2:7946)".
std::string InWords(const MemberInfo& member) {
  return absl::StrCat(Escape(member.name), " (", member.id.ToShortString(),
                      " at ", member.address.ToString(), ")");
}

// As the leader has them; nothing if it does not answer.
std::optional<size_t> CountVoters(const ClientOptions& options) {
  const std::optional<LocalReply> reply =
      AskQuietly(options, ClusterRequest{ListMembersRequest()});
  if (!reply.has_value()) return std::nullopt;
  return absl::c_count_if(reply->answer.members, [](const MemberInfo& member) {
    return member.role >= MemberRole::kVoter;
  });
}

}  // namespace

ExitCode TransferLeader(const ClientOptions& options,
                        const AdminArguments& arguments) {
  const Asked asked = AskOrRefuse(options, TransferByName{arguments.member},
                                  "cannot transfer the leadership");
  if (!asked.reply.has_value()) return asked.exit_code;
  const Answer& answer = asked.reply->answer;
  const MemberInfo leader = MemberOf(answer);
  if (options.json) {
    Json body = OutcomeWith(leader);
    body["term"] = answer.term.value();
    return Finish(WriteJson(body));
  }
  return Finish(WriteOutput(absl::StrCat(
      InWords(leader), " is the leader in term ", answer.term.value(), "\n")));
}

ExitCode Kick(const ClientOptions& options, const AdminArguments& arguments) {
  const Asked asked =
      AskOrRefuse(options, KickByName{arguments.member},
                  absl::StrCat("cannot kick ", Escape(arguments.member)));
  if (!asked.reply.has_value()) return asked.exit_code;
  const Answer& answer = asked.reply->answer;
  const MemberInfo member = MemberOf(answer);
  const std::optional<size_t> voters = CountVoters(options);
  if (options.json) {
    Json body = OutcomeWith(member);
    if (voters.has_value()) body["voters"] = *voters;
    body["remaining_ms"] = absl::ToInt64Milliseconds(answer.remaining);
    return Finish(WriteJson(body));
  }
  std::string words = absl::StrCat("kicked ", InWords(member));
  if (answer.remaining > absl::ZeroDuration()) {
    absl::StrAppend(&words,
                    "; its locks remain held until it releases them, for ",
                    Words(answer.remaining), " at most\n");
  } else {
    absl::StrAppend(&words, "; it holds no locks\n");
  }
  absl::StrAppend(&words, kExceptPortable);
  if (voters.has_value())
    absl::StrAppend(&words, DescribeRemainingVoters(*voters), "\n");
  return Finish(WriteOutput(words));
}

ExitCode Stop(const ClientOptions& options, const AdminArguments& arguments) {
  constexpr char kDoing[] = "cannot stop the agent";
  const Asked asked =
      AskOrRefuse(options, StopRequest{arguments.force}, kDoing);
  if (!asked.reply.has_value()) return asked.exit_code;
  if (!HasEnded(asked, options.timeout)) {
    return Refuse(
        options, kDoing,
        {.outcome = Outcome::kUnknown,
         .text = absl::StrCat(
             "the agent was asked to stop, but is still running after ",
             Words(options.timeout))});
  }
  const Answer& answer = asked.reply->answer;
  if (options.json) {
    Json body;
    body["outcome"] = OutcomeName(Outcome::kOk);
    body["remaining_ms"] = absl::ToInt64Milliseconds(answer.remaining);
    return Finish(WriteJson(body));
  }
  std::string words = "stopped without leaving; ";
  if (answer.remaining > absl::ZeroDuration()) {
    absl::StrAppend(&words,
                    "its locks remain held until their leases expire, for ",
                    Words(answer.remaining), " at most\n", kExceptPortable);
  } else {
    absl::StrAppend(&words, "it held no locks\n");
  }
  return Finish(WriteOutput(words));
}

ExitCode Recover(const ClientOptions& options,
                 const AdminArguments& arguments) {
  const Asked asked =
      AskOrRefuse(options, RecoverRequest{arguments.yes}, "cannot recover");
  if (!asked.reply.has_value()) return asked.exit_code;
  const Answer& answer = asked.reply->answer;
  if (options.json) {
    Json body;
    body["outcome"] = OutcomeName(Outcome::kOk);
    body["is_done"] = arguments.yes;
    body["remaining_ms"] = absl::ToInt64Milliseconds(answer.remaining);
    AddText(body, "text", answer.text);
    return Finish(WriteJson(body));
  }
  // It may name members, whose names are theirs to choose, and has several
  // lines.
  std::string words;
  for (const absl::string_view line : absl::StrSplit(answer.text, '\n')) {
    absl::StrAppend(&words, Escape(line), "\n");
  }
  if (!arguments.yes) {
    absl::StrAppend(&words,
                    "Nothing has been changed. If the missing voters are "
                    "permanently lost, run: cachalot recover --yes\n");
  }
  return Finish(WriteOutput(words));
}

ExitCode RaiseTokens(const ClientOptions& options,
                     const AdminArguments& arguments) {
  constexpr char kDoing[] = "cannot raise the tokens";
  const absl::StatusOr<FencingToken> floor = ParseToken(arguments.token);
  if (!floor.ok()) return Fail(kProgram, floor.status());
  const Asked asked =
      AskOrRefuse(options, ClusterRequest{RaiseTokensRequest{*floor}}, kDoing);
  if (!asked.reply.has_value()) return asked.exit_code;
  if (options.json) {
    return Finish(WriteJson({{"outcome", OutcomeName(Outcome::kOk)},
                             {"token", floor->ToString()}}));
  }
  return Finish(WriteOutput(absl::StrCat(
      "new tokens are above ", floor->ToString(),
      "; save a new backup, because older ones do not cover them\n")));
}

ExitCode EndQuarantine(const ClientOptions& options,
                       const AdminArguments& arguments) {
  constexpr char kDoing[] = "cannot end the quarantine";
  Asked asked = AskOrRefuse(options, StatusRequest(), kDoing);
  if (!asked.reply.has_value()) return asked.exit_code;
  const AgentStatus status = asked.reply->status.value_or(AgentStatus());
  absl::Duration left = status.quarantine;
  std::string words = "this agent knows of no quarantine\n";
  if (arguments.yes) {
    asked =
        AskOrRefuse(options, ClusterRequest{EndQuarantineRequest()}, kDoing);
    if (!asked.reply.has_value()) return asked.exit_code;
    left = absl::ZeroDuration();
    words = "the quarantine is over: the cluster grants locks\n";
  } else if (status.awaited_order.kind == "end_of_restore") {
    words =
        "No founder sends the rest of the values that the cluster is "
        "restoring.\nNothing has been changed. To open the cluster without "
        "them, if all holders of the earlier cluster have stopped, run: "
        "cachalot end-quarantine --yes\n";
  } else if (status.awaits_values) {
    words = absl::StrCat(
        "The cluster is still restoring values, and stays closed for at least ",
        Words(left),
        ".\nNothing has been changed. If all holders of the earlier cluster "
        "have stopped, it can open as soon as it has the values: cachalot "
        "end-quarantine --yes\n");
  } else if (left > absl::ZeroDuration()) {
    words = absl::StrCat(
        "Locks of the earlier cluster may be in use for another ", Words(left),
        ".\nNothing has been changed. If all their holders have stopped, run: "
        "cachalot end-quarantine --yes\n");
  }
  if (!options.json) return Finish(WriteOutput(words));
  return Finish(WriteJson({{"outcome", OutcomeName(Outcome::kOk)},
                           {"is_done", arguments.yes},
                           {"remaining_ms", absl::ToInt64Milliseconds(left)}}));
}

}  // namespace cachalot::tools
