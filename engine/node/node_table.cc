#include <cstddef>
#include <variant>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "engine/node/node.h"
#include "engine/wire/codec.h"

// A node's copy of the lock table: what is applied to it, its snapshots, and
// those that take its place. With a million locks each of them would take a
// second at once, so all of it is done in parts.

namespace cachalot {
namespace {

// Between two slices of a table (Portions::locks_per_slice).
constexpr absl::Duration PauseBetweenSlices() { return absl::Milliseconds(1); }

}  // namespace

void Node::TakeSnapshot() {
  const Snapshot* const snapshot = core_.consensus.arrived_snapshot();
  if (snapshot == nullptr) return DropDecoder();
  if (!decoder_.has_value()) {
    decoder_.emplace(snapshot->table);
  } else if (core_.now.slow < next_slice_) {
    return;
  }
  const size_t enough =
      decoder_->decoded() + core_.options.consensus.portions.locks_per_slice;
  absl::StatusOr<bool> has_more = true;
  while (has_more.ok() && *has_more) {
    if (decoder_->decoded() >= enough) {
      next_slice_ = core_.now.slow + PauseBetweenSlices();
      return;
    }
    has_more = decoder_->DecodeMore();
  }
  LockTable table = decoder_->Take();
  decoder_.reset();
  const absl::Status status =
      has_more.ok() ? table.CheckEnd(snapshot->index, snapshot->time)
                    : has_more.status();
  if (!status.ok()) {
    core_.Note([&] {
      return absl::StrCat("snapshot does not decode: ", status.message());
    });
    core_.consensus.RejectSnapshot();
    DropTable(std::move(table));
    return;
  }
  ReplaceTable(std::move(table));
  core_.consensus.InstallSnapshot(core_.now.slow, core_.out);
  if (core_.consensus.WasKicked(core_.id())) NoteKicked();
}

// Applies committed entries to the table. Only the leader sends the replies.
// After a restart all that the log has may be committed at once, and a leader's
// messages would wait for it: the rest follows in the next turns.
void Node::ApplyCommitted() {
  while (const Entry* entry = core_.consensus.NextCommitted()) {
    if (core_.turn.applied >=
        core_.options.consensus.portions.commands_per_turn) {
      return core_.GoOnNextTurn();
    }
    const LogIndex index = core_.consensus.applied().Next();
    if (entry->kind == EntryKind::kCommands) {
      // An entry that does not decode has no effect on any node.
      absl::StatusOr<std::vector<LockCommand>> commands =
          DecodeCommands(entry->payload.view());
      if (!commands.ok()) {
        ++core_.stats.undecodable;
        commands = std::vector<LockCommand>();
      }
      std::vector<Reply> replies;
      if (core_.consensus.leads()) {
        replies = table_.Apply(index, entry->time, *commands, &history_);
      } else {
        table_.ApplyWithoutReplies(index, entry->time, *commands, &history_);
      }
      core_.turn.applied += table_.last_work();
      // A new cluster enables its features before its first grant.
      if (!commands->empty() &&
          std::holds_alternative<BeginTerm>(commands->front()) &&
          core_.options.features != core_.consensus.configuration().features) {
        next_voter_review_ = core_.now.slow;
      }
      core_.consensus.AdvanceApplied();
      Deliver(std::move(replies));
    } else {
      core_.consensus.AdvanceApplied();
      next_voter_review_ = core_.now.slow;
      if (core_.consensus.WasKicked(core_.id())) NoteKicked();
    }
  }
}

// With many locks all of it at once would take long, so there is a pause after
// each slice.
void Node::FireSnapshot() {
  if (!table_.is_encoding()) {
    const bool is_wanted =
        core_.consensus.wants_snapshot() || core_.consensus.wants_compaction();
    if (!is_wanted || core_.consensus.applied() == LogIndex()) return;
    table_.StartEncoding();
    encoded_at_ = core_.consensus.applied();
  } else if (core_.now.slow < next_slice_) {
    return;
  }
  next_slice_ = core_.now.slow + PauseBetweenSlices();
  std::optional<absl::Cord> table =
      table_.EncodeMore(core_.options.consensus.portions.locks_per_slice);
  if (table.has_value()) {
    core_.consensus.StoreSnapshot(core_.now.slow, encoded_at_,
                                  *std::move(table));
  }
}

void Node::ReplaceTable(LockTable table) {
  DropTable(std::exchange(table_, std::move(table)));
  RestartHistory();
  DestroyOldTables();
}

// A snapshot has no events.
void Node::RestartHistory() {
  history_ = LockHistory(core_.options.consensus.portions.events_kept,
                         table_.applied());
  watches_ = Watches();
}

void Node::DropTable(LockTable table) {
  if (old_tables_.empty()) next_slice_ = core_.now.slow;
  old_tables_.push_back(std::move(table));
}

void Node::DropDecoder() {
  if (!decoder_.has_value()) return;
  DropTable(decoder_->Take());
  decoder_.reset();
}

// In slices, too, while there are no others.
void Node::DestroyOldTables() {
  if (old_tables_.empty() || core_.now.slow < next_slice_) return;
  if (old_tables_.back().DestroyMore(
          core_.options.consensus.portions.locks_per_slice)) {
    old_tables_.pop_back();
  }
  if (!old_tables_.empty()) next_slice_ = core_.now.slow + PauseBetweenSlices();
}

void Node::Deliver(std::vector<Reply> replies) {
  for (Reply& reply : replies) {
    if (reply.session.node == core_.id()) {
      core_.client.Receive(core_.now.fast, reply);
    } else {
      replies_[reply.session.node].replies.push_back(std::move(reply));
    }
  }
}

}  // namespace cachalot
