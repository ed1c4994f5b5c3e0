#ifndef IO_TELEMETRY_SURVIVAL_TEXT_H_
#define IO_TELEMETRY_SURVIVAL_TEXT_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/types/ids.h"
#include "engine/types/observer.h"
#include "engine/types/survival.h"

namespace cachalot {

// One line for people, with escaped names:
// "tolerates 0 more failures: the only voter is n1". `reporter` is the member
// whose view this is. It is running, even if its disk keeps it from counting.
std::string DescribeSurvival(const Survival& survival,
                             NodeId reporter = NodeId());

// One line, with escaped names; empty if no zone is known:
// "a: 2 votes, loss tolerated; b: 3 votes, loss NOT tolerated".
std::string DescribeZones(const Survival& survival);

// Empty unless a zone should lead, and no member is known to be in it.
std::string DescribeMissingZone(const Survival& survival,
                                const std::string& leader_zone);

// Which voters keep no log although others do, with escaped names; empty if
// there are none.
std::string DescribeDurability(const Survival& survival);

// Which voters besides `reporter` have a disk problem, with escaped names;
// empty if there are none.
std::string DescribeDiskProblems(const Survival& survival, NodeId reporter);

// Why no leader is known, and what to do about it, with escaped names. Empty
// for Outage::Kind::kNone; at most kOutageTextBytesMax.
std::string DescribeOutage(const Outage& outage);
inline constexpr size_t kOutageTextBytesMax = 3500;

// An agent's error text, with its description of a lost quorum, if it has one,
// reduced to "quorum lost".
std::string WithoutQuorumDetails(absl::string_view text);

// "n2 (10.0.0.2:7946, silent for 5s), n3 (...)", with escaped names.
std::string DescribeMissingVoters(const Outage& outage);

// "majority_lost". Stable: scripts may match it.
absl::string_view OutageKindName(Outage::Kind kind);

// That there are two clusters of one name, which and where, and what to do
// about it. A sentence for people.
std::string DescribeSplit(const SplitFound& split);
std::string DescribeDuplicate(const Address& address);

// After a member has left or was kicked: "3 voters remain".
std::string DescribeRemainingVoters(size_t voters);

}  // namespace cachalot

#endif  // IO_TELEMETRY_SURVIVAL_TEXT_H_
