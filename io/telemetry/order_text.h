#ifndef IO_TELEMETRY_ORDER_TEXT_H_
#define IO_TELEMETRY_ORDER_TEXT_H_

#include <array>

#include "engine/types/awaited_order.h"
#include "io/telemetry/agent_status.h"

namespace cachalot {

// The names are stable: scripts and alerts may match them.
struct OrderName {
  AwaitedOrder::Kind kind;
  const char* name;
  const char* command;
};
inline constexpr std::array<OrderName, 5> kOrderNames = {{
    {AwaitedOrder::Kind::kInit, "init", "cachalot init"},
    {AwaitedOrder::Kind::kRecovery, "recovery", "cachalot recover"},
    {AwaitedOrder::Kind::kSource, "source", "cachalot recover"},
    {AwaitedOrder::Kind::kDissolution, "dissolution", "cachalot dissolve"},
    {AwaitedOrder::Kind::kEndOfRestore, "end_of_restore",
     "cachalot end-quarantine"},
}};

// A survivor cannot always tell a voter that is down from one whose volume is
// missing.
inline constexpr char kCheckVolumes[] =
    "Voters that run without their logs count as missing, so check their "
    "volumes";

// What a member has found, and the command that continues, with escaped names.
OrderStatus DescribeAwaitedOrder(const AwaitedOrder& order);

// Whether the member grants no lock until its awaited order is given. A cluster
// that has met another one keeps granting locks.
bool IsBlockedByOrder(const AgentStatus& status);

}  // namespace cachalot

#endif  // IO_TELEMETRY_ORDER_TEXT_H_
