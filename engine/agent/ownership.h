#ifndef ENGINE_AGENT_OWNERSHIP_H_
#define ENGINE_AGENT_OWNERSHIP_H_

// Whether a request comes from the holder of the lock that it names (README.md,
// A4). Tokens and owners prove nothing alone, because every list shows them.

#include <cstdint>
#include <optional>

#include "absl/strings/string_view.h"
#include "engine/agent/custody.h"
#include "engine/types/request.h"

namespace cachalot {

// Who sends a request.
struct Claimant {
  ClientIdentity client;
  uint64_t secret = 0;
  uint64_t holder = 0;  // zero unless the request is portable
  // There are no access rules, so local users may use each other's locks.
  bool is_trusted = false;
};

// Whether it may renew the grant, check it and write its value.
bool MayUse(const Claimant& claimant, const Custody& custody);

// Whether it may also end the grant, or bind it to its own life.
// `is_attached`: the grant is bound to a program that is still there.
bool MayEnd(const Claimant& claimant, const Custody& custody, bool is_attached);

// Sets `token` to that of the claimant's grant of `key` for `owner`, or returns
// the refusal.
std::optional<Answer> FindByOwner(const CustodyTable& grants,
                                  const Claimant& claimant,
                                  absl::string_view key,
                                  absl::string_view owner, FencingToken& token);

}  // namespace cachalot

#endif  // ENGINE_AGENT_OWNERSHIP_H_
