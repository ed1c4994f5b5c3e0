#include "tools/agent/dev_agent.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <tuple>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "io/discovery/endpoints.h"
#include "io/discovery/host_port.h"
#include "io/local/agents.h"
#include "io/local/listener.h"
#include "io/local/path.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"
#include "io/os/socket.h"
#include "io/secure/openssl_check.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/secure/authority.h"
#include "tools/cli/secure/secret_files.h"

namespace cachalot::tools {
namespace {

// These would move its state, form a cluster with other members, or replace the
// certificates.
constexpr std::array kNotWithDev = {
    "advertise", "await-init", "bootstrap-expect",
    "ca",        "cert",       "cert-key",
    "crl",       "data-dir",   "founders",
    "insecure",  "join",       "key-file",
    "record"};

// Marks a directory whose certificates may be replaced.
constexpr char kDevMarkerName[] = "README-dev.txt";
constexpr char kDevMarkerText[] =
    "`cachalot agent --dev` replaces the certificates here at each start.\n"
    "Set CACHALOT_CLIENT_CERT to this directory.\n";

absl::Status RequireLoopback(absl::string_view flag,
                             const std::string& address) {
  const absl::StatusOr<BindAddress> bind = ResolveBind(address);
  // The agent reports an address that is malformed.
  if (!bind.ok() || bind->address.IsLoopback()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "--dev serves only loopback at ", flag, ", not ", Escape(address),
      "; for clients on other machines, pass --dev-certs DIR"));
}

uint16_t PortIn(const std::string& address) {
  return ParseHostPort(address).value_or(HostPort()).port;
}

absl::Status RequirePort(absl::string_view flag, const std::string& address) {
  const absl::StatusOr<HostPort> parsed = ParseHostPort(address);
  if (!parsed.ok() || parsed->port != 0) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("--dev prints where clients connect, so ", flag,
                   " needs a port other than 0"));
}

absl::Status ExportClientFiles(const CertificateFiles& files,
                               const std::filesystem::path& directory) {
  const std::array copies = {
      std::tuple(files.ca, "ca.pem", mode_t{0644}),
      std::tuple(files.key, "client.key", mode_t{0600}),
      std::tuple(files.cert, "client.pem", mode_t{0644})};
  std::error_code error;
  create_directories(directory, error);
  if (error) {
    return absl::InvalidArgumentError(absl::StrCat(
        "cannot create ", Escape(directory.string()), ": ", error.message()));
  }
  for (const char* name : {"ca.pem", "client.key", "client.pem", "crl.pem"}) {
    if (exists(directory / name, error) &&
        !exists(directory / kDevMarkerName, error)) {
      return absl::InvalidArgumentError(
          absl::StrCat(Escape(directory.string()), " has a ", name,
                       " that --dev did not write; choose an empty directory"));
    }
  }
  absl::Status status =
      ReplaceFile(directory / kDevMarkerName, kDevMarkerText, 0644);
  for (const auto& [from, name, mode] : copies) {
    if (!status.ok()) break;
    const absl::StatusOr<std::string> bytes = ReadSmallFile(from, "the file");
    status = bytes.ok() ? ReplaceFile(directory / name, *bytes, mode)
                        : bytes.status();
  }
  return status;
}

// As one word for a shell.
std::string ShellWord(const std::string& path) {
  std::error_code error;
  std::string whole = std::filesystem::absolute(path, error);
  const bool is_plain = absl::c_all_of(whole, [](char byte) {
    return absl::ascii_isalnum(static_cast<unsigned char>(byte)) ||
           absl::StrContains("/._-", byte);
  });
  if (is_plain) return whole;
  return absl::StrCat(
      "'", absl::StrReplaceAll(EscapeUnprintable(whole), {{"'", R"('\'')"}}),
      "'");
}

}  // namespace

absl::Status ApplyDevDefaults(AgentOptions& options) {
  if (!options.dev) {
    // The container image sets it for every agent.
    if (options.dev_certs.empty() || options.origins.contains("dev-certs")) {
      return absl::OkStatus();
    }
    return absl::InvalidArgumentError("--dev-certs requires --dev");
  }
  std::vector<std::string> excluded(kNotWithDev.begin(), kNotWithDev.end());
  if (!options.state_dir.value_or("").empty())
    excluded.emplace_back("state-dir");
  for (const std::string& name : excluded) {
    if (!options.given.contains(name)) continue;
    const auto origin = options.origins.find(name);
    return absl::InvalidArgumentError(absl::StrCat(
        "--dev runs a cluster of one that needs no settings, so it excludes --",
        name,
        origin == options.origins.end() ? "" : " (" + origin->second + ")"));
  }
  const auto set = [&options](const char* name, auto& field,
                              const auto& value) {
    if (!options.given.contains(name)) field = value;
  };
  set("bind", options.bind, absl::StrCat("127.0.0.1:", kDefaultPort));
  set("name", options.name, "dev");
  set("http", options.monitor.http, "127.0.0.1:7980");
  set("log-level", options.log_level, LogLevel::kWarning);
  set("birth-delay", options.birth_delay, absl::ZeroDuration());
  if (!options.dev_certs.empty()) set("clients", options.clients, ":7947");
  set("page", options.monitor.page, true);
  options.bootstrap_expect = 1;
  options.bootstrap = options.state_dir.has_value();
  absl::Status status = RequireLoopback("--bind", options.bind);
  status.Update(RequireLoopback("--http", options.monitor.http));
  status.Update(RequirePort("--http", options.monitor.http));
  status.Update(RequirePort("--clients", options.clients));
  return status;
}

DevFiles::~DevFiles() {
  std::error_code error;
  if (!directory_.empty()) std::filesystem::remove_all(directory_, error);
}

absl::Status DevFiles::Create(AgentOptions& options) {
  absl::Status status = ChooseSocket(options);
  // The holders of an earlier process know this socket, and may still work.
  if (!options.state_dir.has_value())
    options.data_dir = options.socket + ".data";
  if (!status.ok() || options.dev_certs.empty()) return status;
  status = MakeCertificates(options);
  if (status.ok()) return status;
  return absl::InvalidArgumentError(
      absl::StrCat("--dev-certs: ", status.message()));
}

absl::Status DevFiles::MakeDirectory() {
  if (!directory_.empty()) return absl::OkStatus();
  const std::string parent = Environment("TMPDIR");
  std::string path =
      absl::StrCat(parent.empty() ? "/tmp" : parent, "/cachalot-dev-XXXXXX");
  if (mkdtemp(path.data()) == nullptr) {
    return SystemError(absl::StrCat("cannot create ", Escape(path)), errno);
  }
  directory_ = path;
  return absl::OkStatus();
}

// Where clients with this environment look, if this user can listen there.
absl::Status DevFiles::ChooseSocket(AgentOptions& options) {
  if (!options.socket.empty()) return absl::OkStatus();
  const std::vector<std::string> named =
      absl::StrSplit(Environment("CACHALOT_AGENT"), ',');
  const auto usable = absl::c_find_if(named, [](const std::string& path) {
    return absl::StartsWith(path, "/") && CheckCanListenAt(path, {}).ok();
  });
  if (usable != named.end()) {
    options.socket = *usable;
  } else if (const uint16_t port = PortIn(options.bind); port != 0) {
    options.socket = LocalSocketPlaces::OfThisUser().Prepare(port).value_or("");
  }
  if (!options.socket.empty()) return absl::OkStatus();
  absl::Status made = MakeDirectory();
  options.socket = directory_ + "/agent.sock";
  return made;
}

absl::Status DevFiles::MakeCertificates(AgentOptions& options) {
  absl::Status status = CheckOpenSsl();
  if (status.ok()) status = MakeDirectory();
  const Authority authority(directory_ + "/pki");
  if (status.ok()) status = authority.Create({});
  if (status.ok()) {
    status = authority.Issue(options.name, CertificateRole::kMember, {},
                             {"localhost", "127.0.0.1", "::1"});
  }
  if (status.ok())
    status = authority.Issue("client", CertificateRole::kClient, {});
  options.certificates = authority.FilesOf(options.name);
  return status;
}

absl::Status DevFiles::Export(const AgentOptions& options) const {
  if (options.dev_certs.empty()) return absl::OkStatus();
  absl::Status status = ExportClientFiles(
      Authority(directory_ + "/pki").FilesOf("client"), options.dev_certs);
  if (status.ok()) return status;
  return absl::InvalidArgumentError(
      absl::StrCat("--dev-certs: ", status.message()));
}

std::string DescribeDevAgent(const AgentOptions& options) {
  const std::string socket = ShellWord(options.socket);
  std::string text = absl::Substitute(
      R"(Cachalot is ready for development.

  Page     http://$0/
  Socket   export CACHALOT_AGENT=$1
  Data     $2

  Shell    cachalot run KEY -- COMMAND
  Python   with cachalot.connect().lock("KEY", ttl=30): ...
  Go       cachalot.NewCoordinator("", nil, nil).Acquire(ctx, "KEY", 30*time.Second, nil)
  Node.js  await connect().withLock("KEY", {}, async (lock) => { ... })
  Java     try (HeldLock lock = Client.connect().acquire("KEY")) { ... }
  C++      cachalot::Coordinator::Create({.agent = cachalot::kDefaultAgent})
  C        cachalot_member_options options = {.size = sizeof(options), .agent = "default"};
  HTTP     curl --unix-socket $1 -d '{"key": "KEY", "ttl": "30s"}' http://localhost/v1/acquire
)",
      options.monitor.http, socket,
      options.data_dir.empty()
          ? "none, so a restart forgets all locks and values"
          : ShellWord(options.data_dir) + " (remove it to begin anew)");
  if (options.dev_certs.empty()) return text;
  return text + absl::Substitute(
                    R"(
From outside this machine or container, with a copy of $0 as DIR:

  Clients  export CACHALOT_AGENT=localhost:$1 CACHALOT_CLIENT_CERT=DIR
  HTTP     curl --cacert DIR/ca.pem --cert DIR/client.pem --key DIR/client.key https://localhost:$1/v1/status
)",
                    ShellWord(options.dev_certs), PortIn(options.clients));
}

}  // namespace cachalot::tools
