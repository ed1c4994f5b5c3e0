#include "tools/cli/commands/dissolve_command.h"

#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "io/local/protocol.h"
#include "tools/base/json_text.h"
#include "tools/base/output.h"

namespace cachalot::tools {
namespace {

// The leader waits for its members before it goes.
constexpr absl::Duration kFarewellTime = absl::Seconds(5);
constexpr absl::Duration kDissolutionPoll = absl::Milliseconds(100);

bool AwaitDissolution(const ClientOptions& options, ClusterId cluster,
                      absl::Duration timeout) {
  const absl::Time end = absl::Now() + timeout;
  while (absl::Now() < end) {
    const std::optional<LocalReply> reply =
        AskQuietly(options, StatusRequest());
    if (!reply.has_value() || !reply->status.has_value()) return false;
    if (reply->status->cluster != cluster) return true;
    absl::SleepFor(kDissolutionPoll);
  }
  return false;
}

}  // namespace

ExitCode Dissolve(const ClientOptions& options,
                  const AdminArguments& arguments) {
  constexpr char kDoing[] = "cannot dissolve the cluster";
  // The agents of a list may be on both sides of the split.
  if (AgentsOf(options).size() > 1) {
    return Refuse(options, kDoing,
                  {.outcome = Outcome::kInvalid,
                   .text = "several agents are listed; name one of the cluster "
                           "that is to end with --agent"});
  }
  const Asked before = AskOrRefuse(options, StatusRequest(), kDoing);
  if (!before.reply.has_value()) return before.exit_code;
  const AgentStatus status = before.reply->status.value_or(AgentStatus());
  if (status.other_clusters == 0) {
    return Refuse(options, kDoing,
                  {.outcome = Outcome::kRefused,
                   .text = "this agent reports no other cluster; ask a voter "
                           "whose `cachalot status` names one"});
  }
  const Asked asked = AskOrRefuse(
      options, DissolveRequest{arguments.member, arguments.yes}, kDoing);
  if (!asked.reply.has_value()) return asked.exit_code;
  const Answer& answer = asked.reply->answer;
  if (arguments.yes && !AwaitDissolution(options, status.cluster,
                                         answer.remaining + kFarewellTime)) {
    return Refuse(options, kDoing,
                  {.outcome = Outcome::kUnknown,
                   .text = "it was not seen to end. Both clusters need a "
                           "quorum; check `cachalot status`, and try again"});
  }
  if (options.json) {
    Json body = {{"outcome", OutcomeName(Outcome::kOk)},
                 {"is_done", arguments.yes}};
    AddText(body, "text", answer.text);
    return Finish(WriteJson(body));
  }
  return Finish(WriteOutput(absl::StrCat(
      answer.text, "\n",
      arguments.yes
          ? "Done: this member has left its cluster, and joins the other.\n"
          : "Nothing has been changed. It cannot be undone; to do it, add "
            "--yes.\n")));
}

}  // namespace cachalot::tools
