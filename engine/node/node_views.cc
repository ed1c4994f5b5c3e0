#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/check.h"
#include "engine/node/node.h"
#include "engine/wire/codec.h"

// What can be seen of a node from outside. Nothing here changes it.

namespace cachalot {

std::vector<MemberInfo> Node::Members() const {
  std::vector<MemberInfo> members;
  const auto add = [&](const MemberFact& fact) {
    MemberInfo& member = members.emplace_back();
    member.id = fact.id;
    member.name = fact.name;
    member.address = fact.address;
    member.state = fact.state;
    if (fact.id == consensus_.leader()) {
      member.role = MemberRole::kLeader;
    } else if (consensus_.IsVoter(fact.id)) {
      member.role = MemberRole::kVoter;
    } else if (consensus_.AddressOf(fact.id).has_value() ||
               (fact.id == identity_.node && !consensus_.leader().IsNone())) {
      member.role = MemberRole::kLearner;
    }
  };
  add(membership_.self());
  for (const auto& [id, fact] : membership_.others()) add(fact);
  std::sort(
      members.begin(), members.end(),
      [](const MemberInfo& a, const MemberInfo& b) { return a.id < b.id; });
  return members;
}

void Node::CheckInvariants() const {
  membership_.CheckInvariants();
  consensus_.CheckInvariants();
  table_.CheckInvariants();
  client_.CheckInvariants();
  for (const Outgoing& outgoing : withheld_) {
    CHECK(outgoing.after > consensus_.saved());
  }
}

}  // namespace cachalot
