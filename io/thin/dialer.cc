#include "io/thin/dialer.h"

#include <unistd.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "io/discovery/resolver.h"
#include "io/local/access_rules.h"
#include "io/secure/certificates.h"

namespace cachalot {

Dialer::Dialer(Agents agents)
    : agents_(std::move(agents)), addresses_(agents_.size()) {
  bool has_remote = false;
  for (size_t agent = 0; agent < agents_.size(); ++agent) {
    if (!agents_.IsRemote(agent)) continue;
    addresses_[agent].emplace(agents_.name(agent), LookUpHost).Prefetch();
    has_remote = true;
  }
  if (has_remote) security_ = Agents::LoadSecurity(agents_.certificates());
}

void Dialer::TakeSecurity(absl::Duration wait) {
  std::optional<Security> loaded = reloading_.Take(wait);
  if (loaded.has_value() && (loaded->ok() || !security_.ok())) {
    security_ = *std::move(loaded);
  }
}

void Dialer::Refresh(size_t agent) {
  if (addresses_[agent].has_value()) addresses_[agent]->Refresh();
}

void Dialer::PrepareFork() { TakeSecurity(absl::Milliseconds(200)); }

std::optional<absl::StatusOr<Dialer::Dialed>> Dialer::Dial(size_t agent) {
  const LocalClient::ConnectOptions at_once = {.timeout = absl::ZeroDuration()};
  std::optional<AgentAddress>& addresses = addresses_[agent];
  if (!addresses.has_value()) {
    auto client = agents_.ConnectTo(agent, at_once);
    if (!client.ok()) return client.status();
    return Dialed{*std::move(client),
                  {.caller = absl::StrCat("user:", geteuid())}};
  }
  const std::optional<absl::StatusOr<Address>> address = addresses->Next();
  if (!address.has_value()) return std::nullopt;
  if (std::exchange(has_dialed_, true)) {
    reloading_.Start([agents = agents_] {
      return Agents::LoadSecurity(agents.certificates());
    });
    TakeSecurity(absl::Milliseconds(20));
  }
  if (!security_.ok()) return security_.status();
  if (!address->ok()) return address->status();
  auto client = LocalClient::ConnectRemote(**address, *security_, at_once);
  if (!client.ok()) return client.status();
  const Caller caller =
      Caller::OfCertificate((*security_)->certificates()->own().name);
  return Dialed{*std::move(client),
                {.addresses = addresses->count(),
                 .caller = caller.name(),
                 .is_name = addresses->is_name()}};
}

}  // namespace cachalot
