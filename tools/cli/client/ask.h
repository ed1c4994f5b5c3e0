#ifndef TOOLS_CLI_CLIENT_ASK_H_
#define TOOLS_CLI_CLIENT_ASK_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "io/local/agents.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "io/os/socket.h"
#include "io/os/wait_deadline.h"
#include "io/secure/certificate_files.h"
#include "tools/base/exit_codes.h"
#include "tools/base/json_text.h"

namespace cachalot::tools {

// What all commands share that talk to a running agent: which one, how it is
// asked, and how its answer is printed.

struct ClientOptions {
  std::string socket;  // Agents::Options::list; empty: see `port`
  // Of an agent that listens where it does by default. Unset: see
  // $CACHALOT_AGENT, else kDefaultPort.
  std::optional<uint16_t> port;
  std::string agent_user;  // whose agent is trusted, besides root's and ours
  CertificateFiles certificates;  // for HOST:PORT; empty: see the environment
  bool json = false;
  // How long the agent may take, on top of what is asked of it.
  absl::Duration timeout = absl::Seconds(10);
};

inline constexpr char kProgram[] = "cachalot";
// Has the ClientRequest::secret of its lock in the environment of a job.
inline constexpr char kJobSecretVariable[] = "CACHALOT_JOB_SECRET";

// Writes one line to standard output. Text that may hold any bytes (keys,
// owners, names) is to be added with AddText().
absl::Status WriteJson(const Json& body,
                       const WaitDeadline& deadline = WaitDeadline::Never());
// Writes "PROGRAM: TEXT" to standard error.
void Complain(absl::string_view text);
// How a command ends that has nothing to do but write its answer.
ExitCode Finish(const absl::Status& written);

// Empty if it is not set.
std::string Environment(const char* name);

ExitCode ExitCodeOf(Outcome outcome);

Agents AgentsOf(const ClientOptions& options);
// Errors: those of LocalClient::Connect(), with Cancelled on an interrupt.
absl::StatusOr<std::unique_ptr<LocalClient>> ConnectToAgent(
    const ClientOptions& options, const WaitDeadline& deadline);

// The reply to `id`; nothing if it has not come by `deadline` or an interrupt
// came first.
// Errors: Unknown (the agent went away).
absl::StatusOr<std::optional<LocalReply>> Await(LocalClient& client,
                                                uint64_t id,
                                                const WaitDeadline& deadline);

// Asks on a connection of its own, and prints what was refused. The reply if it
// was not.
struct Asked {
  std::optional<LocalReply> reply;
  ExitCode exit_code = ExitCode::kOk;
  // The agent's process, if it was asked to end: can be read once it is gone.
  // Not open if the kernel is too old.
  FileDescriptor process;
};
Asked AskOrRefuse(const ClientOptions& options, RequestBody body,
                  absl::string_view doing);
// Waits for that, since the next agent needs the ports and the state directory.
// False if it still runs after `patience`, or an interrupt came.
bool HasEnded(const Asked& asked, absl::Duration patience);

// For an addition to a command's output. Nothing unless the answer is kOk.
std::optional<LocalReply> AskQuietly(const ClientOptions& options,
                                     RequestBody request);

// Prints that the request was not granted, for people or for machines.
ExitCode Refuse(const ClientOptions& options, absl::string_view doing,
                const Answer& refusal);

// What came instead of an answer, as an answer.
Answer NoAnswer(const absl::Status& status);

// A token as it was typed. White space around it is ignored, because database
// shells pad the numbers that they print.
absl::StatusOr<FencingToken> ParseToken(absl::string_view typed);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CLIENT_ASK_H_
