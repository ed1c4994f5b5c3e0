#include "engine/core/steady_state.h"

namespace cachalot {

std::optional<SteadyState::Epoch> SteadyState::FindEpoch(const NodeCore& core) {
  const Consensus& consensus = core.consensus;
  const LogIndex configured_at = consensus.log().configuration_index();
  const bool is_steady =
      core.phase == Phase::kMember && core.client.has_session() &&
      !core.is_returning && !consensus.leader().IsNone() &&
      configured_at <= consensus.applied() &&
      consensus.TermAt(consensus.applied()) == consensus.term() &&
      !consensus.wants_snapshot() && !core.table().succession().end.has_value();
  if (!is_steady) return std::nullopt;
  return Epoch{.term = consensus.term(),
               .leader = consensus.leader(),
               .configured_at = configured_at,
               .session = core.client.session()};
}

void SteadyState::Begin(const NodeCore& core) {
  epoch_ = FindEpoch(core);
  until_ = epoch_.has_value() ? core.now.slow + Turn::Max() : SlowInstant();
}

bool SteadyState::Holds(const NodeCore& core) const {
  if (!epoch_.has_value() || until_ <= core.now.slow) return false;
  const Consensus& consensus = core.consensus;
  return consensus.commit().value() - consensus.applied().value() <
             core.options.consensus.portions.deferred_entries &&
         epoch_ == FindEpoch(core);
}

SlowInstant SteadyState::NextDeadline(const NodeCore& core) const {
  return epoch_.has_value() && !core.consensus.HasAppliedAll()
             ? until_
             : SlowInstant::Never();
}

}  // namespace cachalot
