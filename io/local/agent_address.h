#ifndef IO_LOCAL_AGENT_ADDRESS_H_
#define IO_LOCAL_AGENT_ADDRESS_H_

#include <future>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/types/address.h"
#include "io/discovery/host_lookup.h"

namespace cachalot {

// Where to reach the agent that a HOST:PORT names. The address at which it has
// answered is kept, because a lock that is not portable is known only there,
// and because a watchdog must not wait for a name server. It is replaced only
// if it fails and the name no longer has it, as after a pod was rescheduled.
class AgentAddress {
 public:
  AgentAddress(std::string name, HostLookup lookup);

  // Waits for the name server only until an address has been reached.
  //
  // Errors: those of Resolve().
  absl::StatusOr<std::vector<Address>> Candidates();

  void NoteReached(const Address& address) { known_ = {address}; }
  // Resolves the name again in another thread, for a later Candidates().
  void NoteUnreachable();

 private:
  using Resolved = absl::StatusOr<std::vector<Address>>;

  std::string name_;
  HostLookup lookup_;
  std::vector<Address> known_;
  std::future<Resolved> resolving_;
};

}  // namespace cachalot

#endif  // IO_LOCAL_AGENT_ADDRESS_H_
