#include "engine/lifecycle/clone_guard.h"

#include <algorithm>
#include <cstddef>
#include <type_traits>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/time/time.h"

namespace cachalot {
namespace {

constexpr size_t kConflictsMax = 32;
// By then an outdated copy has given up its id, unless it is in service.
constexpr absl::Duration kConflictGrace = absl::Seconds(3);
constexpr absl::Duration kConflictMemory = absl::Seconds(30);
constexpr absl::Duration kConflictPause = absl::Seconds(10);

// The envelope of the objection tells the sender what is known of its id. Two
// copies may each find the other outdated, so an objection gets no answer.
void SendObjection(NodeCore& core, Admission& admission,
                   const Envelope& envelope, const Origin& origin) {
  const auto* const list = std::get_if<PushPull>(&envelope.message);
  if (list != nullptr && list->is_reply && list->members.empty()) return;
  admission.AnswerStranger(core, envelope.from, origin,
                           PushPull{.is_reply = true});
}

// Whether a member in service accepts that it is outdated. A later process may
// be its clone, but promises of an earlier one show that its own disk was
// reverted. Serving on would raise its term, and hide that after its next
// start.
bool BelievesObjection(const NodeCore& core,
                       const std::vector<Address>& unheard,
                       const Witness& witness, const Envelope& envelope) {
  const uint64_t start = Witness::ProcessNumber(1, 0);
  const uint64_t known = envelope.to_process / start;
  const uint64_t own = witness.process() / start;
  if (envelope.from == core.leader()) return true;
  if (!core.HasOnlyVote())
    return known < own && core.consensus.IsVoter(envelope.from);
  return known < own || std::ranges::contains(unheard, envelope.from_address);
}

std::vector<MemberFact>* FindGossip(Message& message) {
  return std::visit(
      []<typename Body>(Body& body) -> std::vector<MemberFact>* {
        if constexpr (std::is_same_v<Body, PushPull>) {
          return &body.members;
        } else if constexpr (std::is_constructible_v<MembershipMessage, Body>) {
          return &body.facts;
        } else {
          return nullptr;
        }
      },
      message);
}

bool IsOfConsensus(const Message& message) {
  return std::visit(
      []<typename Body>(const Body&) {
        return std::is_constructible_v<ConsensusMessage, Body> &&
               !std::is_same_v<Body, LeaveIntent>;
      },
      message);
}

}  // namespace

bool CloneGuard::Conflict::IsOngoing(SlowInstant now) const {
  return is_reported && now < heard_at + kConflictPause;
}

// A process that has run beside a voter is not its next one, even if that voter
// stops.
bool CloneGuard::IsKnownCopy(const NodeCore& core, NodeId id,
                             const Address& address) const {
  return absl::c_any_of(conflicts_, [&](const Conflict& conflict) {
    return conflict.id == id && conflict.address == address &&
           conflict.IsOngoing(core.now.slow) && core.IsInService() &&
           core.consensus.AddressOf(id).value_or(address) != address;
  });
}

// A quorum of clones writes a log of its own, and adds members that no conflict
// gives away.
bool CloneGuard::MayBeOfAnotherLog(const NodeCore& core,
                                   const Envelope& envelope) const {
  const bool would_lead =
      std::holds_alternative<Append>(envelope.message) ||
      std::holds_alternative<SnapshotChunk>(envelope.message);
  if ((!would_lead && conflicts_.empty()) || !core.options.keeps_log ||
      envelope.from == core.leader() || !core.IsInService() ||
      !core.consensus.IsVoter(core.id()) ||
      core.consensus.IsVoter(envelope.from)) {
    return false;
  }
  if (would_lead && !core.consensus.leader().IsNone()) return true;
  return IsOfConsensus(envelope.message) &&
         absl::c_any_of(conflicts_, [&](const Conflict& conflict) {
           return IsKnownCopy(core, conflict.id, conflict.address);
         });
}

void CloneGuard::FilterGossip(NodeCore& core, Envelope& envelope,
                              const Origin& origin) const {
  std::vector<MemberFact>* const facts = FindGossip(envelope.message);
  if (facts == nullptr || !core.IsInService()) return;
  std::erase_if(*facts, [&](const MemberFact& fact) {
    // Check() has admitted the process of a sender on a stream.
    if (fact.id == core.id() ||
        (fact.id == envelope.from && origin.on_stream) ||
        core.consensus.AddressOf(fact.id).value_or(fact.address) ==
            fact.address) {
      return false;
    }
    return IsKnownCopy(core, fact.id, fact.address) ||
           core.ProbeElsewhere(fact.id, fact.address) !=
               ProcessProbes::Result::kGone;
  });
}

CloneGuard::Verdict CloneGuard::Check(NodeCore& core, Witness& witness,
                                      Admission& admission,
                                      const Envelope& envelope,
                                      const Origin& origin) {
  if (MayBeOfAnotherLog(core, envelope)) return Verdict::kDrop;
  const auto is_sender = [&envelope](const Conflict& conflict) {
    return conflict.id == envelope.from &&
           conflict.address == envelope.from_address;
  };
  // A datagram does not name its process.
  if (!origin.on_stream) {
    const bool is_copy = absl::c_any_of(conflicts_, is_sender) &&
                         core.AddressOf(envelope.from) != envelope.from_address;
    return is_copy ? Verdict::kDrop : Verdict::kAdmit;
  }
  // The original keeps its id, and its next promise makes the copy outdated.
  if (envelope.from_process != 0 && witness.IsFromNextProcess(envelope)) {
    using enum ProcessProbes::Result;
    const ProcessProbes::Result original =
        IsKnownCopy(core, envelope.from, envelope.from_address)
            ? kRuns
            : core.ProbeElsewhere(envelope.from, envelope.from_address);
    if (original == kRuns) NoteConflict(core, envelope);
    if (original != kGone) return Verdict::kDrop;
  }
  const auto is_member = [&core](NodeId id) {
    return core.consensus.IsVoter(id) || core.membership.others().contains(id);
  };
  switch (witness.Hear(envelope, is_member)) {
    case Witness::Verdict::kCurrent:
      std::erase_if(conflicts_, is_sender);
      if (envelope.to == core.id()) std::erase(unheard_, envelope.from_address);
      return Verdict::kAdmit;
    case Witness::Verdict::kSenderIsOutdated:
      SendObjection(core, admission, envelope, origin);
      break;
    case Witness::Verdict::kReceiverIsOutdated:
      if (!core.IsInService() ||
          BelievesObjection(core, unheard_, witness, envelope))
        return Verdict::kGiveUp;
      break;
  }
  NoteConflict(core, envelope);
  return Verdict::kDrop;
}

void CloneGuard::HearOwnId(NodeCore& core, const Witness& witness,
                           Admission& admission, const Envelope& envelope,
                           const Origin& origin) {
  // A seed may lead to this process itself.
  if (envelope.from_process == witness.process()) return;
  NoteConflict(core, envelope);
  SendObjection(core, admission, envelope, origin);
}

void CloneGuard::NoteConflict(const NodeCore& core, const Envelope& envelope) {
  const SlowInstant now = core.now.slow;
  std::erase_if(conflicts_, [now](const Conflict& conflict) {
    return conflict.heard_at + kConflictMemory <= now;
  });
  for (Conflict& conflict : conflicts_) {
    if (conflict.id != envelope.from ||
        conflict.address != envelope.from_address)
      continue;
    conflict.heard_at = now;
    if (conflict.is_reported || now - conflict.since < kConflictGrace) return;
    conflict.is_reported = true;
    return core.Observe(
        [&] { return DuplicateFound{conflict.id, conflict.address}; });
  }
  if (conflicts_.size() < kConflictsMax)
    conflicts_.push_back({envelope.from, envelope.from_address, now, now});
}

std::vector<Address> CloneGuard::ListDuplicates(const NodeCore& core) const {
  std::vector<Address> duplicates;
  for (const Conflict& conflict : conflicts_) {
    if (conflict.is_reported &&
        core.now.slow < conflict.heard_at + kConflictMemory)
      duplicates.push_back(conflict.address);
  }
  return duplicates;
}

}  // namespace cachalot
