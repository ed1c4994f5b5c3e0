#include "tools/cli/agent/config_check.h"

#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include <cerrno>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "io/api/preparation.h"
#include "io/discovery/endpoints.h"
#include "io/disk/kept_memory.h"
#include "io/disk/state_dir.h"
#include "io/local/installation.h"
#include "io/local/listener.h"
#include "io/local/path.h"
#include "io/os/file_bytes.h"
#include "io/os/socket.h"
#include "io/record/step_recorder.h"
#include "io/secure/certificates.h"
#include "io/secure/openssl_check.h"
#include "tools/base/output.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/commands/security_commands.h"

namespace cachalot::tools {
namespace {

bool IsConfigOfService(const AgentOptions& options) {
  const std::string place = absl::StrCat(kServiceConfig, ":");
  return IsServiceInstalled() &&
         absl::c_any_of(options.origins, [&place](const auto& origin) {
           return absl::StartsWith(origin.second, place);
         });
}

absl::Status BecomeServiceUser() {
  const passwd* const user = getpwnam(kServiceUser);
  if (user == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the service's user ", kServiceUser, " does not exist; create it"));
  }
  const uid_t number = user->pw_uid;
  const gid_t group = user->pw_gid;
  if (initgroups(kServiceUser, group) != 0 || setgid(group) != 0 ||
      setuid(number) != 0) {
    return SystemError(absl::StrCat("cannot become ", kServiceUser), errno);
  }
  return ReadSmallFile(kServiceConfig, "the configuration file").status();
}

// Before the first start of the service, there is nothing to check in these.
void OmitDirectoriesThatSystemdCreates(AgentOptions& options) {
  for (const char* const top : {kServiceRunDirectory, kServiceStateDirectory}) {
    if (access(top, F_OK) == 0) continue;
    const auto omit = [top](std::string& path) {
      if (absl::StartsWith(path + "/", top)) path.clear();
    };
    if (!options.data_dir.empty() && !options.state_dir) options.state_dir = "";
    if (options.state_dir.has_value()) omit(*options.state_dir);
    omit(options.data_dir);
    omit(options.record);
    omit(options.socket);
  }
}

// The port is not tried, since the agent may be running.
absl::Status CheckIsLocal(const char* flag, const std::string& address) {
  if (address.empty()) return absl::OkStatus();
  absl::StatusOr<BindAddress> bind = ResolveBind(address);
  if (bind.ok()) bind->address.port = 0;
  const absl::Status status =
      bind.ok() ? BindListener(bind->address).status() : bind.status();
  if (status.ok()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(flag, " ", address, ": ", status.message()));
}

absl::Status CheckMember(const AgentOptions& options) {
  CoordinatorOptions member = ToCoordinatorOptions(options);
  const absl::StatusOr<Preparation> prepared = Prepare(member);
  if (!prepared.ok()) return prepared.status();
  for (const std::string& warning : prepared->endpoints.warnings) {
    Complain(absl::StrCat("warning: ", warning));
  }
  const Credentials& credentials = prepared->credentials;
  if (credentials.rules != nullptr) {
    WarnAboutRules(options.access_file, *credentials.rules);
  }
  if (credentials.clients != nullptr) {
    const Certified& own = credentials.clients->certificates()->own();
    if (own.warn_from <= absl::Now()) {
      Complain(absl::StrCat("warning: the certificate ",
                            options.certificates.cert, " expires at ",
                            absl::FormatTime(own.end, absl::UTCTimeZone())));
    }
  }
  absl::Status status = CheckOpenSsl();
  status.Update(CheckIsLocal("--bind", options.bind));
  return status;
}

absl::Status CheckStorage(const AgentOptions& options) {
  std::string state_dir = options.state_dir.value_or("");
  // The agent does without a default directory that it cannot create.
  if (const std::string place = DefaultStateDirectory(options);
      !options.state_dir.has_value() && StateDir::CheckWritable(place).ok()) {
    state_dir = place;
  }
  return CheckMemory({.state_dir = state_dir,
                      .data_dir = options.data_dir,
                      .cluster = options.cluster,
                      .bootstrap = options.bootstrap,
                      .force_bootstrap = options.force_bootstrap});
}

absl::Status CheckRecord(const AgentOptions& options) {
  if (options.record.empty()) return absl::OkStatus();
  absl::Status status = StepRecorder::CheckSize(options.record_bytes);
  status.Update(StateDir::CheckWritable(options.record));
  return status;
}

absl::Status CheckSocket(const AgentOptions& options) {
  std::optional<gid_t> group;
  if (!options.socket_group.empty()) {
    const absl::StatusOr<gid_t> found = FindGroup(options.socket_group);
    if (!found.ok()) return found.status();
    group = *found;
  }
  return options.socket.empty() ? absl::OkStatus()
                                : CheckCanListenAt(options.socket, group);
}

std::vector<absl::Status> CheckAll(AgentOptions options) {
  absl::Status status = CheckComplete(options);
  status.Update(CheckAddresses(options));
  if (status.ok() && IsConfigOfService(options)) {
    if (geteuid() == 0) status = BecomeServiceUser();
    OmitDirectoriesThatSystemdCreates(options);
  }
  if (!status.ok()) return {status};
  std::vector<absl::Status> results = {
      CheckMember(options),
      CheckStorage(options),
      CheckRecord(options),
      CheckSocket(options),
      CheckIsLocal("--clients", options.clients),
      CheckIsLocal("--http", options.monitor.http)};
  for (absl::Status& result : results) result = InAgentTerms(result, options);
  return results;
}

}  // namespace

ExitCode CheckConfig(AgentOptions options) {
  bool is_valid = true;
  for (const absl::Status& result : CheckAll(std::move(options))) {
    if (!result.ok()) Complain(result.message());
    is_valid &= result.ok();
  }
  if (!is_valid) return ExitCode::kInvalid;
  const passwd* const user = getpwuid(geteuid());
  return Finish(WriteOutput(absl::StrCat(
      "the configuration is valid for the user ",
      user == nullptr ? std::to_string(geteuid()) : user->pw_name, "\n")));
}

}  // namespace cachalot::tools
