#ifndef IO_THIN_AGENT_ADDRESS_H_
#define IO_THIN_AGENT_ADDRESS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/types/address.h"
#include "io/discovery/host_lookup.h"
#include "io/thin/background.h"

namespace cachalot {

// The addresses that a HOST:PORT names, one after the other. It never waits for
// a name server: it looks the name up again in the background, and uses the
// last answer meanwhile.
class AgentAddress {
 public:
  AgentAddress(std::string name, HostLookup lookup);

  // Nothing while the first lookup is under way.
  // Errors: those of Resolve(), if no lookup has succeeded.
  std::optional<absl::StatusOr<Address>> Next();
  // Begins a lookup, so that a later failure of the name server does no harm.
  void Prefetch();
  // Takes the answer of the last lookup, if there is one, and begins the next.
  void Refresh();
  bool is_name() const;
  size_t count() const { return known_.size(); }

 private:
  std::string name_;
  HostLookup lookup_;
  std::vector<Address> known_;
  Address last_;
  Background<absl::StatusOr<std::vector<Address>>> resolving_;
};

}  // namespace cachalot

#endif  // IO_THIN_AGENT_ADDRESS_H_
