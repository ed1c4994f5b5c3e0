#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/consensus/consensus.h"
#include "engine/types/limits.h"
#include "engine/wire/message.h"

// How a leader has another voter take over while it votes itself (rule 9;
// dissertation, 3.10).

namespace cachalot {

NodeId Consensus::FindHeir() const {
  const Leader* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return NodeId();
  NodeId heir;
  std::pair<LogIndex, SlowInstant> furthest;
  for (const auto& [peer, progress] : leader->replicator.followers()) {
    if (!IsVoter(peer)) continue;
    const std::pair standing(progress.match, progress.last_answer);
    if (heir.IsNone() || standing > furthest) {
      heir = peer;
      furthest = standing;
    }
  }
  return heir;
}

bool Consensus::is_handing_over() const {
  const Leader* leader = std::get_if<Leader>(&role_);
  return leader != nullptr && leader->transfer.has_value();
}

bool Consensus::was_handed_over() const {
  const Leader* leader = std::get_if<Leader>(&role_);
  return leader != nullptr && leader->was_handed_over;
}

// Nothing is appended from here on, so the heir soon has the whole log: no
// voter can then refuse it for a shorter one.
void Consensus::TransferTo(SlowInstant now, NodeId heir, Outbox& out) {
  CHECK(CanChangeVoters());
  CHECK(heir != self_);
  CHECK(IsVoter(heir));
  Note([&] {
    return absl::StrCat("asked to hand over -> propose nothing until ",
                        heir.ToShortString(), " leads");
  });
  // The heir may have to finish a save, and then save the rest.
  const absl::Duration catching_up =
      AnswerPatience(heir) +
      2 * std::min(save_time_, limits::AdaptedTimeoutMax());
  std::get<Leader>(role_).transfer =
      Leader::Transfer{.heir = heir, .give_up_at = now + catching_up};
  AskHeir(now, out);
}

void Consensus::AskHeir(SlowInstant now, Outbox& out) {
  Leader* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || !leader->transfer.has_value()) return;
  Leader::Transfer& transfer = *leader->transfer;
  const Progress* const heir = FindProgress(transfer.heir);
  const bool has_all = heir != nullptr && heir->match == log_.last_index();
  if (transfer.is_asked || !has_all) return;
  transfer.is_asked = true;
  // A reply may bring the new term before the successor's VoteRequest does.
  last_handover_ = term_.Next();
  transfer.give_up_at = now + AnswerPatience(transfer.heir);
  Send(transfer.heir, TimeoutNow{.term = term_}, SaveId(), out);
}

// The heir is dead, cut off, or lost the election. It may still stand later:
// that is an election like any other.
void Consensus::FireTransfer(SlowInstant now) {
  Leader& leader = std::get<Leader>(role_);
  if (!leader.transfer.has_value() || leader.transfer->give_up_at > now) return;
  Note([&] {
    return absl::StrCat(leader.transfer->heir.ToShortString(),
                        " has not taken over -> go on");
  });
  leader.transfer.reset();
  last_handover_ = Term();
}

}  // namespace cachalot
