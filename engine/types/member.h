#ifndef ENGINE_TYPES_MEMBER_H_
#define ENGINE_TYPES_MEMBER_H_

#include <cstdint>
#include <ostream>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"

namespace cachalot {

// SWIM's view of a member: within one incarnation the higher state wins
// (engine/membership/README.md, R2).
enum class MemberState : uint8_t { kAlive, kSuspect, kFailed, kLeft };

const char* MemberStateName(MemberState state);
std::ostream& operator<<(std::ostream& out, MemberState state);

enum class MemberRole : uint8_t { kMember, kLearner, kVoter, kLeader };

const char* MemberRoleName(MemberRole role);
std::ostream& operator<<(std::ostream& out, MemberRole role);

struct MemberInfo {
  NodeId id;
  std::string name;
  Address address;
  MemberState state = MemberState::kAlive;
  MemberRole role = MemberRole::kMember;
  std::string zone;     // empty if it names none, or has not been heard
  std::string release;  // "0.13.0"; empty if it has not been heard

  friend bool operator==(const MemberInfo&, const MemberInfo&) = default;
};

// How far a cluster has been upgraded to the release of one of its members, as
// that member sees it (tools/docs/upgrades.md).
struct UpgradeStatus {
  enum class State : uint8_t {
    kUnknown,  // the member has no copy of the log
    kFinal,    // all features of its release are enabled
    kMixed,    // some members run an older release
    kPending,  // all are upgraded, and can still be rolled back
    kHeld,     // as kPending, until an operator finalizes the upgrade
  };
  static constexpr size_t kMembersMax = 32;

  State state = State::kUnknown;
  bool is_held = false;              // in any state
  std::vector<std::string> pending;  // names of features
  absl::Duration finalizes_in;       // with kPending
  // The names of members that run an older release; at most kMembersMax.
  std::vector<std::string> older;
  // Voters and live members, the voters first; at most kMembersMax.
  std::vector<MemberInfo> members;
};

}  // namespace cachalot

#endif  // ENGINE_TYPES_MEMBER_H_
