#include "io/telemetry/voter_names.h"

#include <variant>

#include "engine/types/command.h"
#include "engine/wire/codec.h"

namespace cachalot {

VoterNames::VoterNames(const Node& node) {
  const auto& consensus = node.consensus();
  const auto voters = node.FindSurvival().voters.size();
  if (consensus.IsVoter(node.id())) names_[node.id()] = node.options().name;
  for (const Survival::Voter& voter : node.FindSurvival().voters) {
    const std::string name = node.table().NameOf(voter.id);
    if (!name.empty()) names_.try_emplace(voter.id, name);
  }
  for (LogIndex index = consensus.last_index();
       index >= consensus.first_index() && names_.size() < voters;
       index = LogIndex(index.value() - 1)) {
    const Entry& entry = *consensus.Find(index);
    if (entry.kind != EntryKind::kCommands) continue;
    const auto commands = DecodeCommands(entry.payload.view());
    if (!commands.ok()) continue;
    for (const LockCommand& command : *commands) {
      const auto* const open = std::get_if<OpenSession>(&command);
      if (open != nullptr && !open->name.empty() &&
          consensus.IsVoter(open->session.node))
        names_.try_emplace(open->session.node, open->name);
    }
  }
}

Outage VoterNames::Complete(Outage outage) const {
  for (MissingVoter& voter : outage.missing) Complete(voter.id, voter.name);
  return outage;
}

Survival VoterNames::Complete(Survival survival) const {
  for (Survival::Voter& voter : survival.voters) Complete(voter.id, voter.name);
  return survival;
}

void VoterNames::Complete(NodeId id, std::string& name) const {
  if (name.empty() && names_.contains(id)) name = names_.at(id);
}

}  // namespace cachalot
