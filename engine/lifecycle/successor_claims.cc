#include "engine/lifecycle/successor_claims.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "engine/lifecycle/cluster_stake.h"

namespace cachalot {
namespace {

// Sender::Send() adds the predecessors.
void IntroduceAcross(NodeCore& core, Admission& admission,
                     const Envelope& envelope, const Origin& origin,
                     bool is_reply) {
  PushPull own = core.membership.IntroduceSelf();
  own.is_reply = is_reply;
  own.is_protected = IsProtected(core);
  admission.AnswerStranger(core, envelope.from, origin, std::move(own));
}

// A cluster that was recovered from a clone is stored as a past one without
// votes or flags.
bool IsRefuted(const Memory& memory, ClusterId claimant) {
  return std::ranges::contains(memory.past, PastCluster{.cluster = claimant});
}

bool NoteRefuted(ClusterId claimant, Memory& memory) {
  if (memory.FindVotes(claimant) != nullptr) return false;
  if (memory.past.size() == Memory::kPastMax)
    memory.past.erase(memory.past.begin());
  memory.past.push_back({.cluster = claimant});
  return true;
}

}  // namespace

SuccessorClaims::Verdict SuccessorClaims::Hear(NodeCore& core,
                                               Metadata& metadata,
                                               Admission& admission,
                                               const Envelope& envelope,
                                               const Origin& origin) {
  if (core.phase != Phase::kMember || !origin.on_stream)
    return Verdict::kUnrelated;
  const auto* const list = std::get_if<PushPull>(&envelope.message);
  if (core.HasReplaced(envelope.cluster)) {
    if (list == nullptr || !list->is_reply)
      IntroduceAcross(core, admission, envelope, origin, /*is_reply=*/true);
    return Verdict::kUnrelated;
  }
  if (list == nullptr || IsRefuted(metadata.memory(), envelope.cluster))
    return Verdict::kUnrelated;
  const auto claim = std::ranges::find(
      list->predecessors, core.identity.cluster, &Predecessor::cluster);
  if (claim == list->predecessors.end()) return Verdict::kUnrelated;
  // As in a merge, the sender must answer to this node's id.
  if (envelope.to != core.id()) {
    if (!list->is_reply)
      IntroduceAcross(core, admission, envelope, origin, /*is_reply=*/false);
    return Verdict::kUndecided;
  }
  switch (core.ProbeElsewhere(claim->member, envelope.from_address)) {
    case ProcessProbes::Result::kGone:
      return Verdict::kReplaced;
    case ProcessProbes::Result::kUnknown:
      return Verdict::kUndecided;
    case ProcessProbes::Result::kRuns:
      break;
  }
  if (NoteRefuted(envelope.cluster, metadata.mutable_memory()))
    metadata.Save(core);
  return Verdict::kUnrelated;
}

void SuccessorClaims::TellMembers(NodeCore& core, ClusterId successor,
                                  const Address& address) {
  for (const auto& [id, fact] : core.membership.others()) {
    if (fact.state > MemberState::kSuspect) continue;
    core.out.Send(
        {.to = id,
         .message = ClusterMet{
             .cluster = successor, .address = address, .is_successor = true}});
  }
}

}  // namespace cachalot
