#include "io/local/agent_address.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <thread>
#include <utility>

#include "io/discovery/resolver.h"
#include "io/os/quiet_thread.h"

namespace cachalot {

AgentAddress::AgentAddress(std::string name, HostLookup lookup)
    : name_(std::move(name)), lookup_(std::move(lookup)) {}

absl::StatusOr<std::vector<Address>> AgentAddress::Candidates() {
  if (known_.empty()) return Resolve(name_, EmptyHost::kThisMachine, lookup_);
  if (resolving_.valid() && resolving_.wait_for(std::chrono::seconds(0)) ==
                                std::future_status::ready) {
    Resolved resolved = resolving_.get();
    if (resolved.ok() && std::find(resolved->begin(), resolved->end(),
                                   known_.front()) == resolved->end()) {
      known_ = *std::move(resolved);
    }
  }
  return known_;
}

void AgentAddress::NoteUnreachable() {
  if (known_.empty() || resolving_.valid()) return;
  const auto resolved = std::make_shared<std::promise<Resolved>>();
  std::future<Resolved> result = resolved->get_future();
  absl::StatusOr<std::thread> thread =
      StartQuietThread([name = name_, lookup = lookup_, resolved] {
        resolved->set_value(Resolve(name, EmptyHost::kThisMachine, lookup));
      });
  if (!thread.ok()) return;
  thread->detach();
  resolving_ = std::move(result);
}

}  // namespace cachalot
