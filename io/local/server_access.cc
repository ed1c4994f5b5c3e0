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
  for (LeaseRequest& lease : request.leases) {
    lease.denial = find_denial({Right::kAcquire, {lease.key}});
  }
  for (const Need& need : NeedsOf(request)) {
    if (std::string denial = find_denial(need); !denial.empty()) return denial;
  }
  return "";
}

}  // namespace cachalot
