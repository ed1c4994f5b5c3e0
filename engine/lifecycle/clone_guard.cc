#include "engine/lifecycle/clone_guard.h"

#include <cstddef>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/time/time.h"

namespace cachalot {
namespace {

constexpr size_t kConflictsMax = 32;
// By then an outdated copy has given up its id, unless it is in service.
constexpr absl::Duration kConflictGrace = absl::Seconds(3);
constexpr absl::Duration kConflictMemory = absl::Seconds(30);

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
bool BelievesObjection(const NodeCore& core, const Witness& witness,
                       const Envelope& envelope) {
  const uint64_t start = Witness::ProcessNumber(1, 0);
  const bool is_reverted =
      envelope.to_process / start < witness.process() / start;
  return envelope.from == core.leader() ||
         (is_reverted &&
          (core.HasOnlyVote() || core.consensus.IsVoter(envelope.from)));
}

}  // namespace

CloneGuard::Verdict CloneGuard::Check(NodeCore& core, Witness& witness,
                                      Admission& admission,
                                      const Envelope& envelope,
                                      const Origin& origin) {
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
  if (envelope.from_process != 0 && witness.IsFromNextProcess(envelope) &&
      core.ProbeElsewhere(envelope.from, envelope.from_address) !=
          ProcessProbes::Result::kGone) {
    NoteConflict(core, envelope);
    return Verdict::kDrop;
  }
  const auto is_member = [&core](NodeId id) {
    return core.consensus.IsVoter(id) || core.membership.others().contains(id);
  };
  switch (witness.Hear(envelope, is_member)) {
    case Witness::Verdict::kCurrent:
      std::erase_if(conflicts_, is_sender);
      return Verdict::kAdmit;
    case Witness::Verdict::kSenderIsOutdated:
      SendObjection(core, admission, envelope, origin);
      break;
    case Witness::Verdict::kReceiverIsOutdated:
      if (!core.IsInService() || BelievesObjection(core, witness, envelope))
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
    return core.Observe([&] {
      return DuplicateFound{conflict.id, conflict.address};
    });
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
