#include "tools/cli/run/recipe_commands.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "io/api/lock_query.h"
#include "io/local/protocol.h"
#include "io/os/escape.h"
#include "io/recipes/election.h"
#include "tools/agent/json/json_writer.h"
#include "tools/agent/json/lock_json.h"
#include "tools/base/output.h"
#include "tools/cli/client/command_session.h"
#include "tools/cli/commands/inspect_commands.h"
#include "tools/cli/run/job_process.h"

namespace cachalot::tools {
namespace {

ExitCode Write(const ClientOptions& options, const std::string& key,
               FencingToken token, std::string value) {
  return ActOnLock(options,
                   GrantRequest{key, token, "",
                                GrantRequest::Write{std::move(value)}},
                   absl::StrCat("cannot set the value of ", Escape(key)))
      .exit_code;
}

absl::Status PrintLeader(const ClientOptions& options,
                         const Leadership& leader) {
  const bool is_led = !leader.token.IsNone();
  if (options.json) {
    Json body = {{"has_leader", is_led}};
    if (is_led) body.update(ObjectToJson(AddToken, leader.token));
    AddText(body, "leader", leader.label);
    AddText(body, "value", leader.value);
    return WriteJson(body);
  }
  if (!is_led) return WriteOutput("no leader\n");
  return WriteOutput(absl::StrCat(
      Escape(leader.label), " is the leader, token ", leader.token.ToString(),
      leader.value.empty() ? "" : ": ", Escape(leader.value), "\n"));
}

}  // namespace

int Elect(const ClientOptions& options, RunArguments run,
          const std::string& value) {
  run.lock.key.insert(0, kElectionPrefix);
  run.body = [&](const Answer& grant) {
    const ExitCode code =
        value.empty() ? ExitCode::kOk
                      : Write(options, run.lock.key, grant.token,
                              Leadership::ToLockValue(grant.token, value));
    if (code == ExitCode::kOk) return Execute(run.command);
    return static_cast<int>(
        code == ExitCode::kInvalid ? code : ExitCode::kUnreachable);
  };
  return Run(options, run);
}

ExitCode ObserveElection(const ClientOptions& options,
                         const std::string& name) {
  const std::string key = absl::StrCat(kElectionPrefix, name);
  std::optional<Leadership> told;
  const auto look = [&](const LockEvents&) -> std::optional<ExitCode> {
    const Asked asked =
        AskOrRefuse(options, ClusterRequest{GetRequest{.key = key}},
                    "cannot read the leader");
    if (!asked.reply.has_value()) return std::nullopt;  // in the next round
    const Leadership now = Leadership::Of(LockState::From(asked.reply->answer));
    if (std::exchange(told, now) == now) return std::nullopt;
    const absl::Status printed = PrintLeader(options, now);
    if (printed.ok()) return std::nullopt;
    return Finish(printed);
  };
  return Follow(options, {.key = key}, look);
}

}  // namespace cachalot::tools
