#include "tools/cli/commands/leave_command.h"

#include <unistd.h>

#include <cstdio>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/types/kept_values.h"
#include "engine/types/member.h"
#include "engine/types/survival.h"
#include "io/local/protocol.h"
#include "io/os/escape.h"
#include "io/telemetry/agent_status.h"
#include "io/telemetry/loss_text.h"
#include "tools/base/interrupt.h"
#include "tools/base/json_text.h"
#include "tools/base/output.h"
#include "tools/base/words.h"
#include "tools/cli/client/named_agent.h"
#include "tools/cli/commands/read_backup.h"

namespace cachalot::tools {
namespace {

constexpr char kCannotLeave[] = "cannot leave";

// An agent that has left ends after its last lines and its last save.
constexpr absl::Duration kEndTimeout = absl::Seconds(3);
// Long enough to read the preview and to press Ctrl+C.
constexpr absl::Duration kReadingTime = absl::Seconds(10);

bool IsOnlyVoter(const AgentStatus& status) {
  const auto& voters = status.survival.voters;
  return voters.size() == 1 && voters.front().id == status.id;
}

// Without force, a member leaves only if the cluster continues without it, or
// if it is the last one.
bool MayEndCluster(const AgentStatus& status, bool is_forced) {
  if (status.cluster.IsNone() || status.survival.voters.empty()) return false;
  return status.members_alive <= 1 ||
         (is_forced && (IsOnlyVoter(status) || !status.survival.has_majority));
}

std::string DescribeEnd(const AgentStatus& status) {
  const std::string cluster = status.cluster.ToShortString();
  if (IsOnlyVoter(status) && status.members_alive <= 1) {
    return absl::StrCat("Cluster that ends: ", cluster, ". ",
                        Escape(status.name),
                        " is its last member. All its locks are lost.");
  }
  return absl::StrCat("Cluster that may end: ", cluster, ". ",
                      IsOnlyVoter(status)
                          ? "It continues only if another member takes the "
                            "vote of "
                          : "It continues only if a quorum returns without ",
                      Escape(status.name), ".");
}

// What would be lost, in several lines. Empty unless the leave may end a
// cluster that has stored values.
//
// Errors: Unavailable and those of Agents::ConnectTo(), if the agent does not
// answer.
absl::StatusOr<std::string> Preview(const ClientOptions& options,
                                    bool is_forced) {
  const Agents agents = AgentsOf(options);
  const absl::StatusOr<std::unique_ptr<LocalClient>> client =
      agents.ConnectTo(FindNamedAgent(agents), {.timeout = options.timeout});
  if (!client.ok()) return client.status();
  const absl::StatusOr<LocalReply> reply =
      (*client)->Call(StatusRequest(), options.timeout);
  if (!reply.ok()) return absl::UnavailableError(reply.status().message());
  if (!reply->status.has_value())
    return absl::UnavailableError(reply->answer.text);
  const AgentStatus& status = *reply->status;
  if (!MayEndCluster(status, is_forced)) return "";
  const absl::StatusOr<KeptValues> values =
      ReadOwnValues(**client, options, status);
  if (values.ok() && values->empty()) return "";
  return absl::StrCat(
      DescribeEnd(status), "\n",
      values.ok()
          ? DescribeValuesOutOfService(*values)
          : absl::StrCat("Its stored values, if any, go out of "
                         "service; they cannot be listed (",
                         EscapeUnprintable(values.status().message()), ")."),
      " With a data directory they stay as orphaned values; without one they "
      "are lost.");
}

ExitCode ShowPreview(const ClientOptions& options,
                     const absl::StatusOr<std::string>& preview) {
  if (!preview.ok())
    return Refuse(options, kCannotLeave, NoAnswer(preview.status()));
  if (options.json) {
    Json body = {{"outcome", OutcomeName(Outcome::kOk)}, {"is_done", false}};
    if (!preview->empty()) AddText(body, "text", *preview);
    return Finish(WriteJson(body));
  }
  return Finish(WriteOutput(
      preview->empty()
          ? "This leave would not end a cluster that has stored values.\n"
            "Nothing has been changed.\n"
          : absl::StrCat(*preview,
                         "\nNothing has been changed. To keep the values, run "
                         "`cachalot snapshot save FILE` first; to leave, "
                         "replace --dry-run by --yes.\n")));
}

// On stderr, because scripts read stdout. Ctrl+C ends the process.
void WarnAndWait(const ClientOptions& options, const std::string& preview,
                 bool is_confirmed) {
  const bool waits = !is_confirmed && isatty(STDERR_FILENO) == 1;
  if (options.json && !waits) return;
  std::string text = absl::StrCat(preview, "\n");
  if (waits) {
    absl::StrAppend(&text, "Nothing has been changed yet. The agent leaves in ",
                    Words(kReadingTime),
                    ": press Ctrl+C to keep the cluster, or add --yes to skip "
                    "this wait.\n");
  }
  std::fputs(text.c_str(), stderr);
  if (waits) Pause(kReadingTime);
}

}  // namespace

ExitCode Leave(const ClientOptions& options, const AdminArguments& arguments) {
  const absl::StatusOr<std::string> preview = Preview(options, arguments.force);
  if (arguments.dry_run) return ShowPreview(options, preview);
  // If the agent does not answer, the request to leave reports that.
  const std::string loss = preview.value_or("");
  if (!loss.empty()) WarnAndWait(options, loss, arguments.yes);
  const Asked asked =
      AskOrRefuse(options, LeaveRequest{arguments.force}, kCannotLeave);
  if (!asked.reply.has_value()) return asked.exit_code;
  // An embedding program may have other things to do.
  static_cast<void>(HasEnded(asked, kEndTimeout));
  const Answer& answer = asked.reply->answer;
  if (options.json) {
    Json body = {{"outcome", OutcomeName(Outcome::kOk)}};
    if (!answer.text.empty()) body["voters"] = answer.members.size();
    body["is_done"] = true;
    if (!loss.empty()) AddText(body, "text", loss);
    return Finish(WriteJson(body));
  }
  return Finish(WriteOutput(absl::StrCat("left\n", Escape(answer.text),
                                         answer.text.empty() ? "" : "\n")));
}

}  // namespace cachalot::tools
