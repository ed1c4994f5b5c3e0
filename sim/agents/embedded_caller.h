#ifndef SIM_AGENTS_EMBEDDED_CALLER_H_
#define SIM_AGENTS_EMBEDDED_CALLER_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/agent/custodian.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// The program that embeds a member, for the workloads and scripts that choose
// its requests. It never reads a validity, so a member that leaves does not
// wait for it.
class EmbeddedCaller {
 public:
  // Lower ids belong to the EmbeddedProgram of the same process.
  static constexpr RequestId kIdsAbove{uint64_t{1} << 40};

  // `custodian` outlives this object.
  EmbeddedCaller(HostId host, Custodian* custodian)
      : host_(host), custodian_(custodian) {}

  void Submit(const Now& now, RequestId request, Request&& body);
  void Withdraw(const Now& now, RequestId request);
  // Whether the event is about a request or a grant of this caller.
  bool Owns(const EmbedderEvent& event) const;
  // Adds it to `notices`. REQUIRES: Owns(event).
  void Hear(EmbedderEvent&& event, std::vector<Notice>& notices);

 private:
  HostId host_;
  Custodian* custodian_;
  std::map<RequestId, std::string> acquires_;  // their keys
  std::map<FencingToken, std::pair<RequestId, std::string>> grants_;
};

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_EMBEDDED_CALLER_H_
