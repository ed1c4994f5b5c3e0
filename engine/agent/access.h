#ifndef ENGINE_AGENT_ACCESS_H_
#define ENGINE_AGENT_ACCESS_H_

// Who may ask for what (README.md, A7).

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/types/span.h"
#include "engine/agent/client_request.h"

namespace cachalot {

// kAcquire includes kRead; no other right includes one.
enum class Right : uint8_t { kRead, kAcquire, kForce, kAdminister };

// One key, or all that begin with a text.
struct KeyPattern {
  std::string text;
  bool is_prefix = false;

  bool Covers(const KeyPattern& other) const;
};

struct Need {
  Right right = Right::kRead;
  KeyPattern keys;
};

struct AccessRule {
  KeyPattern who;  // of a caller's names
  std::vector<Right> rights;
  KeyPattern keys;

  bool Allows(absl::Span<const std::string> names, const Need& need) const;
};

std::vector<Need> NeedsOf(const ClientRequest& request);

// Returns the first denial of what `request` needs; empty if it is allowed.
// Sets LeaseRequest::denial. `deny` returns an empty text for what a rule
// allows.
std::string FindDenial(ClientRequest& request,
                       absl::FunctionRef<std::string(const Need&)> deny);

}  // namespace cachalot

#endif  // ENGINE_AGENT_ACCESS_H_
