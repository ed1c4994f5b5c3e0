#include "sim/checkers/session_lengths.h"

#include <optional>
#include <utility>
#include <variant>

namespace cachalot::sim {
namespace {

absl::Duration PromiseOf(const LockCommand& command) {
  return std::visit(
      [](const auto& body) {
        if constexpr (requires { body.promise; }) return body.promise;
        return absl::ZeroDuration();
      },
      command);
}

}  // namespace

Complaint SessionLengths::ObserveConfiguration(
    LogIndex index, const Configuration& configuration) {
  const absl::Duration before =
      std::exchange(ttl_max_, configuration.session_ttl_max);
  if (ttl_max_ >= before) return std::nullopt;
  return Say("entry ", index, " allows sessions of ", ttl_max_,
             ", although there were some of ", before);
}

Complaint SessionLengths::CheckCommands(
    LogIndex index, absl::Span<const LockCommand> commands) const {
  for (const LockCommand& command : commands) {
    const absl::Duration promise = PromiseOf(command);
    if (promise > ttl_max_) {
      return Say("entry ", index, " promises ", promise,
                 ", and voters remember ", ttl_max_, " at most");
    }
    const auto* open = std::get_if<OpenSession>(&command);
    if (open == nullptr || open->ttl <= ttl_max_) continue;
    return Say("entry ", index, " opens session ", open->session, " for ",
               open->ttl, ", and voters remember ", ttl_max_, " at most");
  }
  return std::nullopt;
}

}  // namespace cachalot::sim
