#include "sim/judge/durability_judge.h"

#include <cstddef>
#include <optional>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/consensus/consensus.h"
#include "engine/types/saved_state.h"
#include "engine/wire/codec.h"
#include "engine/wire/parcel.h"
#include "sim/checkers/checkers.h"
#include "sim/checkers/complaint.h"
#include "sim/judge/evidence.h"

namespace cachalot::sim {
namespace {

// What is decoded each time: what promises something, and what is rare.
bool IsAlwaysRead(const std::string& sent) {
  static const size_t kRedirect = Message(Redirect()).index();
  static const size_t kVote = Message(VoteReply()).index();
  static const size_t kAppend = Message(AppendReply()).index();
  static const size_t kSnapshot = Message(SnapshotReply()).index();
  const size_t kind = KindOfEncoded(sent);
  return kind == kVote || kind == kAppend || kind == kSnapshot ||
         kind == kRedirect;
}

}  // namespace

void DurabilityJudge::NoteSaved(const JudgedStep& step, SaveId save) {
  while (!unsaved_.empty() && unsaved_.front().save <= save) {
    const StateChange& change = unsaved_.front().change;
    if (change.identity.has_value()) {
      saves_as_ = change.identity->node;
      // Without its cluster the next process would not go on with it.
      is_saved_as_ = !change.identity->cluster.IsNone();
    }
    step.evidence.saved[saves_as_].Apply(change);
    if (change.term.has_value() && !change.vote.IsNone()) {
      step.Check(step.evidence.votes.ObserveVote(saves_as_, *change.term,
                                                 change.vote));
    }
    unsaved_.pop_front();
  }
}

void DurabilityJudge::NoteBytes(const JudgedStep& step,
                                const std::string& bytes) {
  if (bytes.size() > kPromiseBytesMax || DecodeParcel(bytes).has_value())
    return;
  const bool is_due =
      ++step.evidence.counters.frames % step.evidence.options.frames_every == 0;
  if (!is_due && !IsAlwaysRead(bytes)) return;
  const absl::StatusOr<Envelope> envelope = Decode(bytes);
  if (!envelope.ok()) {
    step.Fail(absl::StrCat("a node sent what does not decode: ",
                           envelope.status().message()));
    return;
  }
  if (const auto* vote = std::get_if<VoteReply>(&envelope->message)) {
    NotePromise(step, *envelope, *vote);
  }
  if (const auto* reply = std::get_if<AppendReply>(&envelope->message)) {
    NotePromise(step, envelope->from, *reply);
  }
  if (const auto* reply = std::get_if<SnapshotReply>(&envelope->message)) {
    NotePromise(step, envelope->from, *reply);
  }
  const auto* redirect = std::get_if<Redirect>(&envelope->message);
  if (redirect != nullptr && redirect->busy) ++step.evidence.counters.refusals;
}

// Promises are those of the id that sent them: the node may have started over
// within the same step.

void DurabilityJudge::NotePromise(const JudgedStep& step,
                                  const Envelope& envelope,
                                  const VoteReply& reply) {
  if (!reply.granted || reply.is_pre_vote) return;
  ++step.evidence.counters.votes;
  const NodeId voter = envelope.from;
  CheckName(step, voter);
  step.Check(CheckVotePromise(step.evidence.saved[voter], envelope.to, reply));
  step.Check(step.evidence.votes.ObserveVote(voter, reply.term, envelope.to));
}

void DurabilityJudge::NotePromise(const JudgedStep& step, NodeId from,
                                  const AppendReply& reply) {
  if (!reply.accepted) return;
  CheckName(step, from);
  const Consensus& consensus = step.node.consensus();
  std::optional<Term> own;
  if (consensus.term() == reply.term &&
      reply.index >= consensus.first_index() &&
      reply.index <= consensus.last_index()) {
    own = consensus.TermAt(reply.index);
  }
  step.Check(CheckAppendPromise(step.evidence.saved[from], reply, own));
}

// A part of a snapshot promises nothing. The snapshot is complete and installed
// if the node's commit index has reached it.
void DurabilityJudge::NotePromise(const JudgedStep& step, NodeId from,
                                  const SnapshotReply& reply) {
  if (reply.received == 0) return;
  if (step.node.consensus().commit() < reply.index) {
    ++step.evidence.counters.snapshot_parts;
    return;
  }
  CheckName(step, from);
  step.Check(CheckSnapshotPromise(step.evidence.saved[from], reply));
}

// A node whose id is not saved would come back under another and not keep the
// promise.
void DurabilityJudge::CheckName(const JudgedStep& step, NodeId from) {
  ++step.evidence.counters.promises;
  if (step.world.disk(step.host).IsOldCopyOf(from)) {
    return step.Fail(Say(from, " made a promise with an old copy of its disk"));
  }
  if (is_saved_as_ && saves_as_ == from) return;
  step.Fail(Say(from, " made a promise before its id was saved"));
}

}  // namespace cachalot::sim
