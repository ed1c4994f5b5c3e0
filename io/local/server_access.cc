// Who may ask for what.

#include <string>
#include <vector>

#include "io/local/server.h"

namespace cachalot {

std::string LocalServer::FindDenial(const Caller& caller, const Address& from,
                                    LocalRequest& request) {
  if (options_.rules == nullptr && remote_ == nullptr) return "";
  const AccessRules& rules =
      options_.rules == nullptr ? default_rules_ : *options_.rules;
  const auto find_denial = [&](const Need& need) -> std::string {
    const absl::Status status = rules.Check(caller, need).status();
    if (status.ok()) return "";
    ++denied_;
    denials_.WriteOncePerHost(driver_.now().fast, LogEvent::kAccessDenied, from,
                              [&] { return WithReason("", status.message()); });
    return std::string(status.message());
  };
  // A request for a lock that is not here tells whether it is held.
  const auto is_elsewhere = [this](FencingToken token) {
    return !token.IsNone() && custodian().FindGrant(token) == nullptr;
  };
  for (LeaseRequest& lease : request.leases) {
    if (lease.ttl != absl::ZeroDuration() || is_elsewhere(lease.token)) {
      lease.denial = find_denial({Right::kAcquire, {lease.key}});
    }
  }
  std::vector<Need> needs = NeedsOf(request);
  if (needs.empty() && request.is_portable && is_elsewhere(request.token)) {
    needs = {{Right::kAcquire, {request.lock.key}}};
  }
  for (const Need& need : needs) {
    if (std::string denial = find_denial(need); !denial.empty()) return denial;
  }
  return "";
}

}  // namespace cachalot
