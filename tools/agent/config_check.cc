#include "tools/agent/config_check.h"

#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include <cerrno>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "io/api/coordinator_parts.h"
#include "io/api/preparation.h"
#include "io/discovery/endpoints.h"
#include "io/local/installation.h"
#include "io/local/path.h"
#include "io/os/file_bytes.h"
#include "io/os/socket.h"
#include "io/secure/certificates.h"
#include "tools/base/output.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/commands/security_commands.h"

namespace cachalot::tools {
namespace {

absl::StatusOr<std::string> ReadConfigText(const std::string& path) {
  return ReadSmallFile(path, "the configuration file");
}

// The content decides, so that a copy or a draft gets the same answer.
bool IsConfigOfService(const AgentOptions& options) {
  const auto config = options.given.find("config");
  if (config == options.given.end() || !IsServiceInstalled()) return false;
  if (IsSocketOfService(options.socket) ||
      absl::StartsWith(options.data_dir + "/", kServiceStateDirectory))
    return true;
  const absl::StatusOr<std::string> text =
      ReadConfigText(config->second.front());
  return text.ok() && text == ReadConfigText(kServiceConfig);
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
  if (access(kServiceConfig, F_OK) != 0 && errno == ENOENT)
    return absl::OkStatus();
  return ReadConfigText(kServiceConfig).status();
}

// Before the first start of the service, there is nothing to check in these.
void OmitDirectoriesThatSystemdCreates(AgentOptions& options) {
  for (const std::string top : {kServiceRunDirectory, kServiceStateDirectory}) {
    if (access(top.c_str(), F_OK) == 0) continue;
    const auto omit = [&top](std::string& path) {
      if (absl::StartsWith(path + "/", top)) path.clear();
    };
    // The default directory is in the user's home, which is one of these.
    if (!options.state_dir.has_value() &&
        (!options.data_dir.empty() || top == kServiceStateDirectory)) {
      options.state_dir = "";
    }
    if (options.state_dir.has_value()) omit(*options.state_dir);
    omit(options.data_dir);
    options.await_init &= !options.data_dir.empty();
    omit(options.record);
    omit(options.socket);
  }
}

// The port is not tried, since the agent may be running.
absl::StatusOr<Address> ResolveLocal(const std::string& text) {
  const absl::StatusOr<BindAddress> bind = ResolveBind(text);
  if (!bind.ok()) return bind.status();
  Address any_port = bind->address;
  any_port.port = 0;
  const absl::Status bound = BindListener(any_port).status();
  if (!bound.ok()) return bound;
  return bind->address;
}

// Whether a listener at `a` keeps one at `b` from binding.
bool CoversAddress(const Address& a, const Address& b) {
  return a.port != 0 && a.port == b.port &&
         (a == b || (a.IsWildcard() && (b.IsV4() || !a.IsV4())));
}

std::vector<absl::Status> CheckListeners(const AgentOptions& options) {
  std::vector<absl::Status> results;
  std::vector<std::pair<const char*, Address>> taken;
  for (const auto& [flag, text] : {std::pair("--bind", options.bind),
                                   std::pair("--clients", options.clients),
                                   std::pair("--http", options.monitor.http)}) {
    if (text.empty()) continue;
    const absl::StatusOr<Address> address = ResolveLocal(text);
    if (!address.ok()) {
      results.push_back(absl::InvalidArgumentError(
          absl::StrCat(flag, " ", text, ": ", address.status().message())));
      continue;
    }
    for (const auto& [other_flag, other] : taken) {
      if (!CoversAddress(other, *address) && !CoversAddress(*address, other))
        continue;
      results.push_back(absl::InvalidArgumentError(
          absl::StrCat(other_flag, " and ", flag, " both use port ", other.port,
                       ": give each its own")));
    }
    taken.emplace_back(flag, *address);
  }
  return results;
}

void WarnAboutMember(const AgentOptions& options, const Preparation& prepared) {
  for (const std::string& warning : prepared.endpoints.warnings) {
    Complain(absl::StrCat("warning: ", warning));
  }
  const Credentials& credentials = prepared.credentials;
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
}

// As a start does.
absl::Status ChooseDefaultSocket(AgentOptions& options) {
  if (!options.socket.empty()) return absl::OkStatus();
  const absl::StatusOr<std::string> socket =
      LocalSocketPlaces::OfThisUser().Check(PortOf(options.bind).value_or(0));
  options.socket = socket.value_or("");
  return socket.status();
}

absl::Status PrepareAsService(AgentOptions& options) {
  absl::Status status = geteuid() == 0 ? BecomeServiceUser() : absl::OkStatus();
  // The unit's working directory, from which relative paths start.
  if (chdir("/") != 0) status.Update(SystemError("chdir /", errno));
  const absl::Status chosen = ChooseDefaultSocket(options);
  // The user's home is one of the directories that systemd creates.
  if (access(kServiceStateDirectory, F_OK) == 0) status.Update(chosen);
  OmitDirectoriesThatSystemdCreates(options);
  return status;
}

std::vector<absl::Status> CheckAll(AgentOptions options) {
  absl::Status status = CheckComplete(options);
  status.Update(CheckAddresses(options));
  if (!status.ok()) return {status};
  status = IsConfigOfService(options) ? PrepareAsService(options)
                                      : ChooseDefaultSocket(options);
  if (!status.ok()) return {status};
  CoordinatorOptions member = ToCoordinatorOptions(options);
  const absl::StatusOr<Preparation> prepared = Prepare(member);
  if (prepared.ok()) WarnAboutMember(options, *prepared);
  std::vector<absl::Status> results = CheckParts(member, prepared);
  absl::c_move(CheckListeners(options), std::back_inserter(results));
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
