#ifndef SIM_AGENTS_REQUEST_USES_H_
#define SIM_AGENTS_REQUEST_USES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/agent/protocol.h"

namespace cachalot::sim {

// Null if the agent's driver serves it: the simulated operator gives such an
// order to the node itself.
const char* NameOperation(LocalOperation operation);
// Those that it uses, each after a comma.
std::string DescribeOptions(const LocalRequest& request);

// Which operations and options have reached an agent. Each has one bit.
struct RequestUses {
  uint64_t direct = 0;
  uint64_t proxied = 0;  // through a proxy or a network

  void Note(const LocalRequest& request, bool is_direct);
  void Add(const RequestUses& other) {
    direct |= other.direct;
    proxied |= other.proxied;
  }
  // For people.
  std::vector<std::string> ListUnused() const;
};

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_REQUEST_USES_H_
