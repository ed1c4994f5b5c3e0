#include "io/local/agents.h"

#include <stdlib.h>
#include <sys/types.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <future>
#include <map>
#include <thread>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "io/discovery/resolver.h"
#include "io/local/agent_address.h"
#include "io/local/path.h"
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

using LoadedCertificates = absl::StatusOr<std::shared_ptr<const Certificates>>;

// Reads them in another thread, and gives up after a moment: a watchdog must
// not wait for a disk. `loading` keeps an unfinished read for the next call.
LoadedCertificates LoadWithoutWaiting(
    const CertificateFiles& files, std::future<LoadedCertificates>& loading) {
  const absl::Status late =
      absl::UnavailableError("the certificate was not read in time");
  if (!loading.valid()) {
    const auto loaded = std::make_shared<std::promise<LoadedCertificates>>();
    std::future<LoadedCertificates> result = loaded->get_future();
    absl::StatusOr<std::thread> thread = StartQuietThread([files, loaded] {
      loaded->set_value(Certificates::Load(files, CertificateRole::kClient));
    });
    if (!thread.ok()) return late;
    thread->detach();
    loading = std::move(result);
  }
  if (loading.wait_for(std::chrono::milliseconds(20)) !=
      std::future_status::ready)
    return late;
  return loading.get();
}

struct Reached {
  AgentAddress address;
  std::shared_ptr<const StreamSecurity> security;
  std::future<LoadedCertificates> loading;
};

absl::StatusOr<std::unique_ptr<LocalClient>> ConnectOverTls(
    Reached& reached, const CertificateFiles& files,
    LocalClient::ConnectOptions how) {
  const bool may_wait =
      reached.security == nullptr || how.timeout > absl::ZeroDuration();
  LoadedCertificates loaded =
      may_wait ? Certificates::Load(files, CertificateRole::kClient)
               : LoadWithoutWaiting(files, reached.loading);
  if (loaded.ok()) {
    reached.security = std::make_shared<StreamSecurity>(*std::move(loaded),
                                                        StreamUse::kClients);
  } else if (reached.security == nullptr) {
    return absl::InvalidArgumentError(loaded.status().message());
  }
  const auto addresses = reached.address.Candidates();
  if (!addresses.ok()) return addresses.status();
  how.timeout /= static_cast<int64_t>(addresses->size());
  absl::StatusOr<std::unique_ptr<LocalClient>> client;
  for (const Address& address : *addresses) {
    client = LocalClient::ConnectRemote(address, reached.security, how);
    if (client.ok()) reached.address.NoteReached(address);
    if (!absl::IsUnavailable(client.status())) break;
  }
  if (!client.ok()) reached.address.NoteUnreachable();
  // To try later does not help.
  if (!absl::IsPermissionDenied(client.status())) return client;
  return absl::InvalidArgumentError(client.status().message());
}

std::string Absolute(const std::string& path) {
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::absolute(path, error);
  return error ? path : whole.string();
}

absl::StatusOr<uid_t> FindUserOnce(std::map<std::string, uid_t>& known,
                                   const std::string& name) {
  const auto found = known.find(name);
  if (found != known.end()) return found->second;
  absl::StatusOr<uid_t> user = FindUser(name);
  if (user.ok()) known.emplace(name, *user);
  return user;
}

// 2: it can take locks. 1: it answers. 0: it only accepts connections.
int RankOf(LocalClient& client, absl::Duration timeout) {
  const absl::StatusOr<LocalReply> reply =
      client.Call({.operation = LocalOperation::kStatus}, timeout);
  if (!reply.ok() || !reply->status.has_value()) return 0;
  const AgentStatus& status = *reply->status;
  return status.standing.has_leader && status.standing.has_session &&
                 !status.is_leaving
             ? 2
             : 1;
}

}  // namespace

struct Agents::Cache {
  std::map<std::pair<std::string, std::string>, Reached> remote;
  std::map<std::string, uid_t> users;
};

std::shared_ptr<Agents::Cache> Agents::NewCache() {
  return std::make_shared<Cache>();
}

Agents::Agents(Options options)
    : cache_(std::move(options.cache)),
      port_(options.port.value_or(kDefaultPort)),
      user_(std::move(options.user)),
      certificates_(std::move(options.certificates)) {
  if (options.list.empty() && !options.port.has_value()) {
    options.list = FromEnvironment("CACHALOT_AGENT");
    // Both are from `run`: whom it trusts at this socket, its command does,
    // too.
    if (user_.empty()) user_ = FromEnvironment("CACHALOT_AGENT_USER");
  }
  names_ = SplitAgents(options.list);
  for (const auto& [variable, file] : kFileVariables) {
    if ((certificates_.*file).empty())
      certificates_.*file = FromEnvironment(variable);
  }
}

absl::StatusOr<std::unique_ptr<LocalClient>> Agents::ConnectTo(
    size_t place, LocalClient::ConnectOptions how) const {
  const std::string& name = names_[place];
  const std::shared_ptr<Cache> cache = cache_ != nullptr ? cache_ : NewCache();
  if (IsHostPort(name)) {
    const auto reached = cache->remote.try_emplace(
        {name, certificates_.cert}, Reached{.address = {name, LookUpHost}});
    return ConnectOverTls(reached.first->second, certificates_, how);
  }
  if (!user_.empty()) {
    const absl::StatusOr<uid_t> user = FindUserOnce(cache->users, user_);
    if (!user.ok()) return user.status();
    how.trusted_user = *user;
  }
  if (!name.empty()) return LocalClient::Connect(name, how);
  return LocalClient::ConnectToAny(
      LocalSocketPlaces::OfThisUser().Candidates(port_), how);
}

absl::StatusOr<std::unique_ptr<LocalClient>> Agents::Connect(
    const LocalClient::ConnectOptions& how, size_t* place) const {
  const size_t first = *place % size();
  *place = first;
  if (size() == 1) return ConnectTo(0, how);
  LocalClient::ConnectOptions each = how;
  each.timeout =
      std::min(kProbeTimeout, how.timeout / static_cast<int64_t>(2 * size()));
  std::unique_ptr<LocalClient> best;
  int best_rank = -1;
  absl::StatusCode code = absl::StatusCode::kUnavailable;
  std::vector<std::string> problems;
  for (size_t i = 0; i < size() && best_rank < 2; ++i) {
    auto client = ConnectTo((first + i) % size(), each);
    if (absl::IsCancelled(client.status())) return client;
    if (!client.ok()) {
      if (i == 0 || absl::IsUnavailable(client.status()))
        code = client.status().code();
      problems.emplace_back(client.status().message());
    } else if (const int rank = RankOf(**client, each.timeout);
               rank > best_rank) {
      best = *std::move(client);
      best_rank = rank;
      *place = (first + i) % size();
    }
  }
  if (best != nullptr) return best;
  return absl::Status(code, absl::StrJoin(problems, "; "));
}

void Agents::Export(const LocalClient& client) const {
  std::vector<std::string> names = names_;
  if (size() == 1) names = {client.path()};
  bool has_remote = false;
  for (std::string& name : names) {
    if (size() == 1 ? client.is_remote() : IsHostPort(name)) {
      has_remote = true;
    } else {
      name = Absolute(name);
    }
  }
  setenv("CACHALOT_AGENT", absl::StrJoin(names, ",").c_str(), 1);
  if (!user_.empty()) setenv("CACHALOT_AGENT_USER", user_.c_str(), 1);
  if (!has_remote) return;
  for (const auto& [variable, file] : kFileVariables) {
    setenv(variable, Absolute(certificates_.*file).c_str(), 1);
  }
}

}  // namespace cachalot
