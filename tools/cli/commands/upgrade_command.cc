#include "tools/cli/commands/upgrade_command.h"

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/types/features.h"
#include "io/local/protocol.h"
#include "io/os/wait_deadline.h"
#include "tools/agent/json/json_writer.h"
#include "tools/agent/json/upgrade_text.h"
#include "tools/base/output.h"

namespace cachalot::tools {
namespace {

Answer WriteHold(const ClientOptions& options, bool is_held) {
  const auto client =
      ConnectToAgent(options, WaitDeadline::After(options.timeout));
  if (!client.ok()) return NoAnswer(client.status());
  const auto call = [&](RequestBody request) {
    const absl::StatusOr<LocalReply> reply =
        (*client)->Call(std::move(request), options.timeout);
    return reply.ok() ? reply->answer : NoAnswer(reply.status());
  };
  Answer grant =
      call(AcquireLock{{.key = kUpgradeHoldKey,
                        .ttl = absl::Seconds(10),
                        .wait = options.timeout / 2},
                       {.binding = GrantTerms::Binding::kConnection}});
  if (grant.outcome != Outcome::kOk) return grant;
  Answer written = call(
      GrantRequest{kUpgradeHoldKey, grant.token, "",
                   GrantRequest::Write{is_held ? "held" : "", /*stays=*/true}});
  // If this fails, the lock ends with the connection.
  call(GrantRequest{kUpgradeHoldKey, grant.token, "", GrantRequest::Release()});
  return written;
}

ExitCode ReportUpgradeStep(const ClientOptions& options, bool is_done,
                           const std::string& words) {
  if (!options.json) return Finish(WriteOutput(words + "\n"));
  return Finish(WriteJson(
      {{"outcome", OutcomeName(Outcome::kOk)}, {"is_done", is_done}}));
}

bool IsUpgradeFinal(const ClientOptions& options) {
  const auto reply = AskQuietly(options, StatusRequest());
  return reply.has_value() &&
         reply->status.value_or(AgentStatus()).upgrade.state ==
             UpgradeStatus::State::kFinal;
}

ExitCode HoldUpgrade(const ClientOptions& options, bool is_held) {
  const Answer answer = WriteHold(options, is_held);
  if (answer.outcome != Outcome::kOk) {
    return Refuse(options,
                  is_held ? "cannot hold the upgrade" : "cannot end the hold",
                  answer);
  }
  if (is_held && !options.json && IsUpgradeFinal(options)) {
    Complain("no upgrade is pending, so the hold applies to the next one");
  }
  return ReportUpgradeStep(
      options, /*is_done=*/true,
      is_held
          ? "held: no upgrade is finalized until `cachalot upgrade "
            "finalize` or `resume`, or until a new cluster replaces this one"
          : "resumed: an upgrade is finalized once all members have run "
            "the new release for seven days");
}

ExitCode FinalizeUpgrade(const ClientOptions& options,
                         const AgentStatus& status, bool is_confirmed) {
  constexpr absl::string_view kDoing = "cannot finalize the upgrade";
  if (!is_confirmed) {
    return ReportUpgradeStep(
        options, /*is_done=*/false,
        absl::StrCat("upgrade: ", UpgradeInWords(status.upgrade),
                     "\nNothing has been changed. If no member will be rolled "
                     "back, run: cachalot upgrade finalize --yes"));
  }
  const Asked asked =
      AskOrRefuse(options, ClusterRequest{FinalizeUpgradeRequest()}, kDoing);
  if (!asked.reply.has_value()) return asked.exit_code;
  const Answer resumed = WriteHold(options, /*is_held=*/false);
  if (resumed.outcome != Outcome::kOk) {
    Complain(
        "a hold may remain for the next upgrade; `cachalot upgrade resume` "
        "ends it");
  }
  return ReportUpgradeStep(
      options, /*is_done=*/true,
      "finalized: all features are enabled, and no member can be rolled back");
}

}  // namespace

ExitCode ManageUpgrade(const ClientOptions& options,
                       const AdminArguments& arguments) {
  if (arguments.what == "hold" || arguments.what == "resume")
    return HoldUpgrade(options, arguments.what == "hold");
  const Asked asked =
      AskOrRefuse(options, StatusRequest(), "cannot get the status");
  if (!asked.reply.has_value()) return asked.exit_code;
  const AgentStatus status = asked.reply->status.value_or(AgentStatus());
  if (arguments.what == "finalize")
    return FinalizeUpgrade(options, status, arguments.yes);
  if (options.json)
    return Finish(WriteJson(ObjectToJson(WriteUpgrade, status.upgrade)));
  return Finish(WriteOutput(
      absl::StrCat("releases  ", ReleasesInWords(status.upgrade),
                   "\nupgrade   ", UpgradeInWords(status.upgrade), "\n")));
}

}  // namespace cachalot::tools
