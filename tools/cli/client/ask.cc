#include "tools/cli/client/ask.h"

#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <filesystem>
#include <future>
#include <map>
#include <thread>
#include <utility>
#include <vector>

#include "absl/numeric/int128.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "io/discovery/resolver.h"
#include "io/local/path.h"
#include "io/os/escape.h"
#include "io/os/quiet_thread.h"
#include "io/secure/certificates.h"
#include "tools/base/interrupt.h"
#include "tools/base/output.h"
#include "tools/base/words.h"
#include "tools/cli/client/lock_json.h"

namespace cachalot::tools {

namespace {

std::string HolderInWords(const LockInfo& holder) {
  std::string words = Escape(holder.holder_name);
  if (!holder.owner.empty()) {
    absl::StrAppend(&words, " (owner ", Escape(holder.owner), ")");
  }
  absl::StrAppend(&words, ", token ", holder.token.ToString(), "; ",
                  TimesLeftInWords(holder));
  return words;
}

// Why nothing was done, or what is not known; for stderr.
std::string RefusalInWords(absl::string_view doing, const Answer& answer) {
  std::string words = absl::StrCat(doing, ": ");
  if (answer.holder.has_value() && answer.outcome == Outcome::kHeld) {
    if (!answer.text.empty()) {
      absl::StrAppend(&words, Escape(answer.text), ": ");
    }
    return absl::StrCat(words, "held by ", HolderInWords(*answer.holder));
  }
  if (answer.holder.has_value() && answer.outcome == Outcome::kTimedOut) {
    return absl::StrCat(words, "still held by ", HolderInWords(*answer.holder));
  }
  absl::StrAppend(&words, OutcomeName(answer.outcome));
  if (!answer.text.empty()) absl::StrAppend(&words, ": ", Escape(answer.text));
  if (answer.holder.has_value()) {
    absl::StrAppend(&words, ": held by ", HolderInWords(*answer.holder));
  }
  return words;
}

// Whether nothing is changed, so that it does not matter if it happened.
bool IsRead(LocalOperation operation) {
  return operation == LocalOperation::kListLocks ||
         operation == LocalOperation::kListMembers ||
         operation == LocalOperation::kListWaiters ||
         operation == LocalOperation::kGet ||
         operation == LocalOperation::kVerify ||
         operation == LocalOperation::kStatus;
}

bool EndsAgent(LocalOperation operation) {
  return operation == LocalOperation::kLeave ||
         operation == LocalOperation::kStop;
}

// Errors: Unavailable (the request was not sent, or only reads), Unknown (no
// answer; it may have happened).
absl::StatusOr<LocalReply> Ask(const ClientOptions& options,
                               LocalClient& client, LocalRequest request,
                               const WaitDeadline& deadline) {
  const bool is_read = IsRead(request.operation);
  const uint64_t id = client.Send(std::move(request));
  const absl::Status flushed = client.Flush(deadline.left());
  if (!flushed.ok()) return flushed;
  absl::StatusOr<std::optional<LocalReply>> reply = Await(client, id, deadline);
  if (reply.ok() && reply->has_value()) return **std::move(reply);
  std::string why;
  if (!reply.ok()) {
    why = std::string(reply.status().message());
  } else if (Interrupted()) {
    why = "interrupted before the agent answered";
  } else {
    why = absl::StrCat("no answer from the agent within ",
                       Words(options.timeout));
  }
  return is_read ? absl::UnavailableError(why) : absl::UnknownError(why);
}

constexpr std::pair<const char*, std::string CertificateFiles::*>
    kFileVariables[] = {{"CACHALOT_CLIENT_CERT", &CertificateFiles::cert},
                        {"CACHALOT_CLIENT_KEY", &CertificateFiles::key},
                        {"CACHALOT_CLIENT_CA", &CertificateFiles::ca},
                        {"CACHALOT_CLIENT_CRL", &CertificateFiles::crl}};

CertificateFiles FindFiles(const ClientOptions& options) {
  CertificateFiles files = options.certificates;
  for (const auto& [variable, file] : kFileVariables) {
    if ((files.*file).empty()) files.*file = Environment(variable);
  }
  return files;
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

// A name keeps the address at which an agent has answered, for as long as the
// process lives: a lock is known only at the agent that took it, and a watchdog
// must not wait for a name server.
absl::StatusOr<std::unique_ptr<LocalClient>> ConnectOverTls(
    const std::string& agent, const CertificateFiles& files,
    LocalClient::ConnectOptions how) {
  struct Reached {
    std::vector<Address> addresses;
    std::shared_ptr<const StreamSecurity> security;
    std::future<LoadedCertificates> loading;
  };
  thread_local std::map<std::pair<std::string, std::string>, Reached> known;
  Reached& reached = known[{agent, files.cert}];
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
  const auto addresses = reached.addresses.empty()
                             ? Resolve(agent, EmptyHost::kThisMachine)
                             : reached.addresses;
  if (!addresses.ok()) return addresses.status();
  how.timeout /= static_cast<int64_t>(addresses->size());
  absl::StatusOr<std::unique_ptr<LocalClient>> client;
  for (const Address& address : *addresses) {
    client = LocalClient::ConnectRemote(address, reached.security, how);
    if (client.ok()) reached.addresses = {address};
    if (!absl::IsUnavailable(client.status())) break;
  }
  // To try later does not help.
  if (!absl::IsPermissionDenied(client.status())) return client;
  return absl::InvalidArgumentError(client.status().message());
}

void ExportPath(const char* variable, const std::string& path) {
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::absolute(path, error);
  setenv(variable, error ? path.c_str() : whole.c_str(), 1);
}

}  // namespace

absl::Status WriteJson(const Json& body, const WaitDeadline& deadline) {
  return WriteOutput(absl::StrCat(ToLine(body), "\n"), deadline);
}

void Complain(absl::string_view text) {
  std::fputs(
      absl::StrCat(kProgram, ": ", EscapeUnprintable(text), "\n").c_str(),
      stderr);
}

ExitCode Finish(const absl::Status& written) {
  return written.ok() ? ExitCode::kOk : Fail(kProgram, written);
}

void AddTimesLeft(Json& body, const LockInfo& lock) {
  body["remaining_ms"] = absl::ToInt64Milliseconds(lock.remaining);
  body["lease_remaining_ms"] = absl::ToInt64Milliseconds(lock.lease_remaining);
  body["session_remaining_ms"] =
      absl::ToInt64Milliseconds(lock.session_remaining);
}

void AddToken(Json& body, const FencingToken& token) {
  // As text: many readers of JSON keep 53 bits of a number.
  body["token"] = token.ToString();
}

std::string Environment(const char* name) {
  const char* value = getenv(name);
  return value == nullptr ? "" : value;
}

ExitCode ExitCodeOf(Outcome outcome) {
  switch (outcome) {
    case Outcome::kOk:
      return ExitCode::kOk;
    case Outcome::kHeld:
    case Outcome::kTimedOut:
    case Outcome::kRefused:
    case Outcome::kDeadlock:
      return ExitCode::kRefused;
    case Outcome::kInvalid:
      return ExitCode::kInvalid;
    case Outcome::kNotHeld:
      return ExitCode::kNotHeld;
    case Outcome::kWithdrawn:
    case Outcome::kBusy:
    case Outcome::kUnavailable:
    case Outcome::kLeaving:
      return ExitCode::kUnavailable;
    case Outcome::kUnknown:
      return ExitCode::kUnknown;
  }
  return ExitCode::kUnknown;
}

// The first answer counts for as long as the process lives: a watchdog must not
// wait for a directory server when the network is gone.
static absl::StatusOr<uid_t> FindUserOnce(const std::string& name) {
  static auto* const known = new std::map<std::string, uid_t>;
  const auto found = known->find(name);
  if (found != known->end()) return found->second;
  const absl::StatusOr<uid_t> user = FindUser(name);
  if (user.ok()) known->emplace(name, *user);
  return user;
}

absl::StatusOr<std::unique_ptr<LocalClient>> ConnectToAgent(
    const ClientOptions& options, const WaitDeadline& deadline) {
  LocalClient::ConnectOptions how = {.timeout = deadline.left(),
                                     .is_interrupted = Interrupted};
  std::string socket = options.socket;
  std::string trusted = options.agent_user;
  if (socket.empty() && !options.port.has_value()) {
    socket = Environment("CACHALOT_AGENT");
    // Both are from `run`: whom it trusts at this socket, its command does,
    // too.
    if (trusted.empty()) trusted = Environment("CACHALOT_AGENT_USER");
  }
  if (!absl::StrContains(socket, '/') && absl::StrContains(socket, ':')) {
    return ConnectOverTls(socket, FindFiles(options), how);
  }
  if (!trusted.empty()) {
    const absl::StatusOr<uid_t> user = FindUserOnce(trusted);
    if (!user.ok()) return user.status();
    how.trusted_user = *user;
  }
  if (!socket.empty()) return LocalClient::Connect(socket, how);
  return LocalClient::ConnectToAny(LocalSocketPlaces::OfThisUser().Candidates(
                                       options.port.value_or(kDefaultPort)),
                                   how);
}

bool ReconnectIfRenewed(const ClientOptions& options,
                        std::unique_ptr<LocalClient>& client) {
  if (!client->is_remote() || !client->IsClosed()) return false;
  const LoadedCertificates present =
      Certificates::Load(FindFiles(options), CertificateRole::kClient);
  if (!present.ok() || (*present)->own().end <= client->certificate_end())
    return false;
  auto again = ConnectToAgent(options, WaitDeadline::After(options.timeout));
  if (again.ok()) client = *std::move(again);
  return again.ok();
}

void ExportAgent(const ClientOptions& options, const LocalClient& client) {
  if (client.is_remote()) {
    setenv("CACHALOT_AGENT", client.path().c_str(), 1);
    const CertificateFiles files = FindFiles(options);
    for (const auto& [variable, file] : kFileVariables) {
      ExportPath(variable, files.*file);
    }
    return;
  }
  ExportPath("CACHALOT_AGENT", client.path());
  if (!options.agent_user.empty()) {
    setenv("CACHALOT_AGENT_USER", options.agent_user.c_str(), 1);
  }
}

absl::StatusOr<std::optional<LocalReply>> Await(LocalClient& client,
                                                uint64_t id,
                                                const WaitDeadline& deadline) {
  while (true) {
    absl::StatusOr<LocalReply> reply = client.Receive(absl::ZeroDuration());
    if (reply.ok() && reply->id == id) return *std::move(reply);
    if (reply.ok()) continue;
    if (!absl::IsDeadlineExceeded(reply.status())) {
      return absl::UnknownError(reply.status().message());
    }
    if (!WaitUntilReadable(client.fd(), deadline)) return std::nullopt;
  }
}

ExitCode Refuse(const ClientOptions& options, absl::string_view doing,
                const Answer& answer) {
  ExitCode code = ExitCodeOf(answer.outcome);
  if (options.json) {
    // The exit code says more than that nobody reads the rest.
    static_cast<void>(
        WriteJson(RefusalToJson(answer), WaitDeadline::After(options.timeout))
            .ok());
  } else {
    Complain(RefusalInWords(doing, answer));
  }
  if (const std::optional<int> signal = InterruptSignal();
      signal.has_value() && (answer.outcome == Outcome::kWithdrawn ||
                             answer.outcome == Outcome::kUnknown)) {
    code = ExitCodeOfSignal(*signal);
  }
  return code;
}

Answer NoAnswer(const absl::Status& status) {
  Answer answer = {.outcome = Outcome::kUnavailable,
                   .text = std::string(status.message())};
  if (absl::IsUnknown(status)) answer.outcome = Outcome::kUnknown;
  if (absl::IsInvalidArgument(status)) answer.outcome = Outcome::kInvalid;
  if (absl::IsCancelled(status)) answer.outcome = Outcome::kWithdrawn;
  return answer;
}

Asked AskOrRefuse(const ClientOptions& options, LocalRequest request,
                  absl::string_view doing) {
  const auto refuse = [&](const Answer& answer) {
    return Asked{.exit_code = Refuse(options, doing, answer)};
  };
  const WaitDeadline deadline = WaitDeadline::After(options.timeout);
  const absl::StatusOr<std::unique_ptr<LocalClient>> client =
      ConnectToAgent(options, deadline);
  if (!client.ok()) return refuse(NoAnswer(client.status()));
  FileDescriptor process;
  if (EndsAgent(request.operation) && !(*client)->is_remote()) {
    process = FileDescriptor(static_cast<int>(
        syscall(SYS_pidfd_open, (*client)->agent().process, 0)));
  }
  absl::StatusOr<LocalReply> reply =
      Ask(options, **client, std::move(request), deadline);
  if (!reply.ok()) return refuse(NoAnswer(reply.status()));
  if (reply->answer.outcome != Outcome::kOk) return refuse(reply->answer);
  return {.reply = *std::move(reply), .process = std::move(process)};
}

bool HasEnded(const Asked& asked, absl::Duration patience) {
  return !asked.process.is_open() ||
         WaitUntilReadable(asked.process.get(), WaitDeadline::After(patience));
}

}  // namespace cachalot::tools
