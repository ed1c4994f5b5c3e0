#ifndef IO_THIN_DIALER_H_
#define IO_THIN_DIALER_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/holder/agent_chooser.h"
#include "io/local/agents.h"
#include "io/local/client.h"
#include "io/secure/secure_stream.h"
#include "io/thin/agent_address.h"
#include "io/thin/background.h"

namespace cachalot {

// Opens connections to the agents of a list. Only its constructor waits for a
// disk, and nothing waits for a name server or a handshake.
class Dialer {
 public:
  struct Dialed {
    std::unique_ptr<LocalClient> client;
    LinkFacts facts;
  };

  explicit Dialer(Agents agents);

  // Nothing: it is to be called again soon.
  // Errors: those of Agents::ConnectTo().
  std::optional<absl::StatusOr<Dialed>> Dial(size_t agent);
  // Resolves the agent's name again in the background, if it has one.
  void Refresh(size_t agent);
  // Waits for a moment until no thread uses OpenSSL, whose locks a child of
  // fork() would inherit.
  void PrepareFork();

  const Agents& agents() const { return agents_; }

 private:
  using Security = absl::StatusOr<std::shared_ptr<const StreamSecurity>>;

  void TakeSecurity(absl::Duration wait);

  const Agents agents_;
  std::vector<std::optional<AgentAddress>> addresses_;  // of remote agents
  Security security_;
  Background<Security> reloading_;  // the certificate may have been renewed
  bool has_dialed_ = false;
};

}  // namespace cachalot

#endif  // IO_THIN_DIALER_H_
