#include "sim/checkers/kicked.h"

#include <optional>
#include <variant>

#include "engine/base/overloaded.h"

namespace cachalot::sim {
namespace {

// The session of a command that may give its node something, or keep it.
std::optional<SessionId> TakerOf(const LockCommand& command) {
  using Taker = std::optional<SessionId>;
  return std::visit(
      Overloaded{
          [](const OpenSession& open) -> Taker { return open.session; },
          [](const KeepAlive& alive) -> Taker { return alive.session; },
          [](const Acquire& acquire) -> Taker { return acquire.session; },
          [](const Renew& renew) -> Taker { return renew.session; },
          [](const Revoke& revoke) -> Taker { return revoke.session; },
          [](const SetValue& set) -> Taker { return set.session; },
          [](const auto&) -> Taker { return std::nullopt; }},
      command);
}

}  // namespace

Complaint KickedStayOut::ObserveConfiguration(
    LogIndex index, const Configuration& configuration) {
  for (const Voter& voter : configuration.voters) {
    if (kicked_.contains(voter.id)) {
      return Say(voter.id, " votes again by entry ", index,
                 " although it was kicked");
    }
  }
  kicked_.insert(configuration.kicked.begin(), configuration.kicked.end());
  return std::nullopt;
}

Complaint KickedStayOut::CheckCommands(
    LogIndex index, absl::Span<const LockCommand> commands) const {
  if (kicked_.empty()) return std::nullopt;
  for (const LockCommand& command : commands) {
    const std::optional<SessionId> taker = TakerOf(command);
    if (!taker.has_value() || !kicked_.contains(taker->node)) continue;
    return Say("entry ", index, " serves session ", *taker,
               " of a member that was kicked");
  }
  return std::nullopt;
}

}  // namespace cachalot::sim
