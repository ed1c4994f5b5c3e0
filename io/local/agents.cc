#include "io/local/agents.h"

#include <stdlib.h>
#include <sys/types.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <map>
#include <thread>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "io/discovery/resolver.h"
#include "io/local/path.h"
#include "io/os/escape.h"
#include "io/os/quiet_thread.h"
#include "io/secure/certificates.h"

namespace cachalot {
namespace {

// How long one agent of several may take to accept, and to give its status.
constexpr absl::Duration kProbeTimeout = absl::Seconds(1);

constexpr std::pair<const char*, std::string CertificateFiles::*>
    kFileVariables[] = {{"CACHALOT_CLIENT_CERT", &CertificateFiles::cert},
                        {"CACHALOT_CLIENT_KEY", &CertificateFiles::key},
                        {"CACHALOT_CLIENT_CA", &CertificateFiles::ca},
                        {"CACHALOT_CLIENT_CRL", &CertificateFiles::crl}};

std::string FromEnvironment(const char* name) {
  const char* const value = getenv(name);
  return value == nullptr ? "" : value;
}

bool IsHostPort(absl::string_view name) {
  return !absl::StrContains(name, '/') && absl::StrContains(name, ':');
}

bool IsUrl(absl::string_view name) {
  const size_t slash = name.find('/');
  return slash > 1 && slash != name.npos && name.substr(slash - 1, 3) == "://";
}

// HOST:PORT for https://HOST:PORT.
std::string WithoutScheme(absl::string_view name) {
  constexpr absl::string_view kScheme = "https://";
  if (!absl::StartsWithIgnoreCase(name, kScheme)) return std::string{name};
  const absl::string_view rest =
      absl::StripSuffix(name.substr(kScheme.size()), "/");
  const bool is_address = IsHostPort(rest) && !absl::StrContains(rest, '@');
  return std::string{is_address ? rest : name};
}

// A directory in place of the certificate supplies the files that are not set.
void ExpandDirectory(CertificateFiles& files) {
  std::error_code error;
  const std::filesystem::path directory = files.cert;
  if (!std::filesystem::is_directory(directory, error)) return;
  files.cert = directory / "client.pem";
  if (files.key.empty()) files.key = directory / "client.key";
  if (files.ca.empty()) files.ca = directory / "ca.pem";
  if (files.crl.empty() &&
      exists(symlink_status(directory / "crl.pem", error))) {
    files.crl = directory / "crl.pem";
  }
}

std::vector<std::string> SplitAgents(const std::string& list) {
  // The path of a socket may have a comma.
  std::error_code error;
  if (!absl::StrContains(list, ',') || std::filesystem::exists(list, error))
    return {list};
  std::vector<std::string> names;
  for (const absl::string_view name :
       absl::StrSplit(list, ',', absl::SkipWhitespace())) {
    names.emplace_back(absl::StripAsciiWhitespace(name));
  }
  if (names.empty()) names.push_back(list);
  return names;
}

absl::StatusOr<std::unique_ptr<LocalClient>> ConnectOverTls(
    const std::string& name, const CertificateFiles& files,
    LocalClient::ConnectOptions how) {
  const auto security = Agents::LoadSecurity(files);
  if (!security.ok()) return security.status();
  auto addresses = Resolve(name, EmptyHost::kThisMachine);
  if (!addresses.ok()) return addresses.status();
  how.timeout /= static_cast<int64_t>(addresses->size());
  absl::StatusOr<std::unique_ptr<LocalClient>> client;
  for (const Address& address : *addresses) {
    client = LocalClient::ConnectRemote(address, *security, how);
    if (!absl::IsUnavailable(client.status())) break;
  }
  // To try later does not help.
  if (!absl::IsPermissionDenied(client.status())) return client;
  return absl::InvalidArgumentError(client.status().message());
}

std::string Absolute(const std::string& path) {
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::absolute(path, error);
  return error ? path : whole.string();
}

// 2: it can take locks. 1: it answers. 0: it only accepts connections.
int RankOf(LocalClient& client, absl::Duration timeout) {
  const absl::StatusOr<LocalReply> reply =
      client.Call(StatusRequest(), timeout);
  if (!reply.ok() || !reply->status.has_value()) return 0;
  return IsReady(*reply->status) ? 2 : 1;
}

}  // namespace

Agents::Agents(Options options)
    : port_(options.port.value_or(kDefaultPort)),
      user_(std::move(options.user)),
      certificates_(std::move(options.certificates)) {
  if (options.list.empty() && !options.port.has_value()) {
    options.list = FromEnvironment("CACHALOT_AGENT");
    // Both are from `run`: whom it trusts at this socket, its command does,
    // too.
    if (user_.empty()) user_ = FromEnvironment("CACHALOT_AGENT_USER");
  }
  names_ = SplitAgents(options.list);
  for (std::string& name : names_) name = WithoutScheme(name);
  if (!user_.empty()) trusted_user_ = FindUser(user_);
  for (const auto& [variable, file] : kFileVariables) {
    if ((certificates_.*file).empty())
      certificates_.*file = FromEnvironment(variable);
  }
}

CertificateFiles Agents::certificates() const {
  CertificateFiles files = certificates_;
  ExpandDirectory(files);
  return files;
}

bool Agents::IsRemote(size_t place) const { return IsHostPort(names_[place]); }

absl::StatusOr<std::shared_ptr<const StreamSecurity>> Agents::LoadSecurity(
    const CertificateFiles& files) {
  if (files.empty()) {
    return absl::InvalidArgumentError(
        "an agent at HOST:PORT requires a client certificate: name its "
        "directory with --cert or CACHALOT_CLIENT_CERT");
  }
  auto loaded = Certificates::Load(files, CertificateRole::kClient);
  if (!loaded.ok())
    return absl::InvalidArgumentError(loaded.status().message());
  return std::make_shared<const StreamSecurity>(*std::move(loaded),
                                                StreamUse::kClients);
}

absl::StatusOr<std::unique_ptr<LocalClient>> Agents::ConnectTo(
    size_t place, LocalClient::ConnectOptions how) const {
  const std::string& name = names_[place];
  if (IsUrl(name)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the agent ", Escape(name),
                     " is a URL: give HOST:PORT or the path of a socket"));
  }
  if (IsHostPort(name)) return ConnectOverTls(name, certificates(), how);
  if (!user_.empty()) {
    if (!trusted_user_.ok()) return trusted_user_.status();
    how.trusted_user = *trusted_user_;
  } else {
    how.trusted_user = LocalSocketPlaces().FindAgentUser();
  }
  if (!name.empty()) return LocalClient::Connect(name, how);
  return LocalClient::ConnectToAny(
      LocalSocketPlaces::OfThisUser().Candidates(port_), how);
}

absl::StatusOr<std::unique_ptr<LocalClient>> Agents::Connect(
    const LocalClient::ConnectOptions& how) const {
  if (size() == 1) return ConnectTo(0, how);
  LocalClient::ConnectOptions each = how;
  each.timeout =
      std::min(kProbeTimeout, how.timeout / static_cast<int64_t>(2 * size()));
  std::unique_ptr<LocalClient> best;
  int best_rank = -1;
  absl::StatusCode code = absl::StatusCode::kUnavailable;
  std::vector<std::string> problems;
  for (size_t i = 0; i < size() && best_rank < 2; ++i) {
    auto client = ConnectTo(i, each);
    if (absl::IsCancelled(client.status())) return client;
    if (!client.ok()) {
      if (i == 0 || absl::IsUnavailable(client.status()))
        code = client.status().code();
      problems.emplace_back(client.status().message());
    } else if (const int rank = RankOf(**client, each.timeout);
               rank > best_rank) {
      best = *std::move(client);
      best_rank = rank;
    }
  }
  if (best != nullptr) return best;
  return absl::Status(code, absl::StrJoin(problems, "; "));
}

void Agents::Export(const LocalClient* client) const {
  std::vector<std::string> names = names_;
  // A name may have other addresses, to which the lock can move.
  const bool is_one_socket =
      size() == 1 && client != nullptr && !client->is_remote();
  if (is_one_socket) names = {client->path()};
  bool has_remote = false;
  for (std::string& name : names) {
    if (!is_one_socket && IsHostPort(name)) {
      has_remote = true;
    } else if (!name.empty()) {
      name = Absolute(name);
    }
  }
  setenv("CACHALOT_AGENT", absl::StrJoin(names, ",").c_str(), 1);
  if (!user_.empty()) setenv("CACHALOT_AGENT_USER", user_.c_str(), 1);
  if (!has_remote) return;
  const CertificateFiles files = certificates();
  for (const auto& [variable, file] : kFileVariables) {
    setenv(variable, Absolute(files.*file).c_str(), 1);
  }
}

}  // namespace cachalot
