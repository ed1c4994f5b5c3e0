#include "engine/requests/pending_commands.h"

#include <optional>
#include <variant>

namespace cachalot {
namespace {

using CommandKey = std::pair<SessionId, Sequence>;

std::optional<CommandKey> FindCommandKey(const LockCommand& command) {
  return std::visit(
      [](const auto& body) -> std::optional<CommandKey> {
        if constexpr (requires { body.sequence; })
          return CommandKey(body.session, body.sequence);
        return std::nullopt;
      },
      command);
}

// Whether the oldest uncommitted entry is a retry interval older than the last.
bool AreCommitsSlow(const NodeCore& core) {
  const LogIndex oldest = core.consensus.commit().Next();
  const Log& log = core.consensus.log();
  return oldest < log.last_index() &&
         log.TimeAt(log.last_index()) - log.TimeAt(oldest) >=
             core.options.lease.retry_min;
}

}  // namespace

void PendingCommands::DropCopies(const NodeCore& core,
                                 std::vector<LockCommand>& commands) {
  if (appended_at_.empty()) return;
  // Another leader may have replaced the entries.
  if (term_ != core.consensus.term()) return appended_at_.clear();
  const auto is_committed = [&core](const auto& pending) {
    return pending.second <= core.consensus.commit();
  };
  if (next_pruning_ <= core.consensus.commit()) {
    absl::erase_if(appended_at_, is_committed);
    next_pruning_ = core.consensus.last_index();
  }
  std::erase_if(commands, [&](const LockCommand& command) {
    const std::optional<CommandKey> key = FindCommandKey(command);
    if (!key.has_value()) return false;
    const auto found = appended_at_.find(*key);
    return found != appended_at_.end() && !is_committed(*found);
  });
}

void PendingCommands::NoteAppended(const NodeCore& core,
                                   absl::Span<const LockCommand> commands) {
  if (!AreCommitsSlow(core)) return;
  term_ = core.consensus.term();
  for (const LockCommand& command : commands) {
    if (const std::optional<CommandKey> key = FindCommandKey(command))
      appended_at_[*key] = core.consensus.last_index();
  }
}

}  // namespace cachalot
