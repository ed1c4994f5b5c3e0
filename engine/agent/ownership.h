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
  // A local administrator under the default rules, who may use the locks of
  // other local users.
  bool is_trusted = false;
  // Under the default rules, the secret of a local lock works for each local
  // user, because a job may run as another user than its supervisor.
  bool may_borrow_secret = false;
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
