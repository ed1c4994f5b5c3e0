#include "io/thin/agent_address.h"

#include <algorithm>
#include <utility>

#include "io/discovery/resolver.h"

namespace cachalot {

AgentAddress::AgentAddress(std::string name, HostLookup lookup)
    : name_(std::move(name)), lookup_(std::move(lookup)) {}

bool AgentAddress::is_name() const {
  const absl::StatusOr<HostPort> parsed = ParseHostPort(name_);
  return parsed.ok() && !parsed->literal.has_value();
}

void AgentAddress::Prefetch() {
  if (!is_name()) return;
  resolving_.Start([name = name_, lookup = lookup_] {
    return Resolve(name, EmptyHost::kThisMachine, lookup);
  });
}

void AgentAddress::Refresh() {
  auto resolved = resolving_.Take();
  if (resolved.has_value() && resolved->ok()) known_ = **std::move(resolved);
  Prefetch();
}

std::optional<absl::StatusOr<Address>> AgentAddress::Next() {
  auto resolved = is_name() ? resolving_.Take()
                            : Resolve(name_, EmptyHost::kThisMachine, lookup_);
  if (!resolved.has_value()) {
    Prefetch();
  } else if (resolved->ok()) {
    known_ = **std::move(resolved);
  } else if (known_.empty()) {
    return resolved->status();
  }
  if (known_.empty()) return std::nullopt;
  // Name servers rotate their answers, so the order is our own.
  std::ranges::sort(known_, {},
                    [](const auto& a) { return std::pair(!a.IsV4(), a); });
  auto next = std::ranges::find(known_, last_);
  if (next != known_.end()) ++next;
  last_ = next == known_.end() ? known_.front() : *next;
  return last_;
}

}  // namespace cachalot
