#ifndef TOOLS_CLI_CLIENT_COMMAND_SESSION_H_
#define TOOLS_CLI_CLIENT_COMMAND_SESSION_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/holder/lease_holder.h"
#include "io/thin/holder_session.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

// A session that has reached an agent within `patience`.
// Errors: those of HolderSession::Connect(), but Unavailable for a timeout.
absl::StatusOr<std::unique_ptr<HolderSession>> OpenSession(
    const ClientOptions& options, const HolderOptions& holder,
    HolderSession::Listener* listener, absl::Duration patience);

// A random ClientRequest::secret.
uint64_t DrawSecret();

// The requests of a command, one at a time, through a LeaseHolder.
class CommandSession : private HolderSession::Listener {
 public:
  // `options` outlives it. Nothing is connected before the first request.
  CommandSession(const ClientOptions& options, HolderRole role,
                 uint64_t secret = 0)
      : options_(options), role_(role), secret_(secret) {}

  // Gives up when no agent has been heard for ClientOptions::timeout.
  Answer Ask(Request request);
  // For a lock of another process, at whichever agent has it. Only once, and
  // instead of Ask().
  Answer Search(ClientRequest request);
  bool has_reached_agent() const { return session_ != nullptr; }

 private:
  void OnAnswer(RequestId request, Answer&& answer) override;
  void OnNotice(const LeaseNotice& /*notice*/) override {}
  absl::Status Open();

  const ClientOptions& options_;
  const HolderRole role_;
  const uint64_t secret_;
  std::unique_ptr<HolderSession> session_;
  RequestId last_request_;  // none during Search()
  std::optional<Answer> answer_;
};

// As AskOrRefuse(), to renew, release or write a lock of another process.
Asked ActOnLock(const ClientOptions& options, GrantRequest request,
                absl::string_view doing);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CLIENT_COMMAND_SESSION_H_
