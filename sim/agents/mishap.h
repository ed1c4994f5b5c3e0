#ifndef SIM_AGENTS_MISHAP_H_
#define SIM_AGENTS_MISHAP_H_

#include <cstdint>

#include "absl/time/time.h"

namespace cachalot::sim {

// The longest delay of Mishap::kStall.
inline constexpr absl::Duration kStallMax = absl::Seconds(4);

// What can happen when a client or an agent sends a message.
enum class Mishap : uint8_t {
  kNone,
  // To the connection. One on a Unix socket only stalls.
  kStall,            // this direction delivers seconds late
  kBreak,            // both ends see it close
  kAgentSeesClose,   // a proxy has closed that side alone
  kClientSeesClose,  // what the client has sent still arrives, late
  kSilence,          // nothing arrives any more, and neither end is told
  kProxyHangs,       // the same, but a proxy answers the agent's keep-alives

  // To the processes.
  kClientDies,
  kClientPauses,
  kAgentCrashes,
  kAgentLeaves,
  kRevocation,  // of the client's locks
};

inline constexpr Mishap kLastConnectionMishap = Mishap::kProxyHangs;
inline constexpr Mishap kLastMishap = Mishap::kRevocation;

inline const char* MishapName(Mishap mishap) {
  constexpr const char* kNames[] = {"nothing",
                                    "stall",
                                    "break",
                                    "close at the agent",
                                    "close at the client",
                                    "silence",
                                    "hanging proxy",
                                    "client dies",
                                    "client pauses",
                                    "agent crashes",
                                    "agent leaves",
                                    "revocation"};
  return kNames[static_cast<int>(mishap)];
}

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_MISHAP_H_
