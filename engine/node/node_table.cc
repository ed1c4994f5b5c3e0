#include <cstddef>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/locks/lock_table.h"
#include "engine/locks/lock_table_decoder.h"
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

void Node::TakeSnapshot(Outbox& out) {
  const Snapshot* const snapshot = consensus_.arrived_snapshot();
  if (snapshot == nullptr) return DropDecoder();
  if (!decoder_.has_value()) {
    decoder_.emplace(snapshot->table);
  } else if (now_.slow < next_slice_) {
    return;
  }
  const size_t enough =
      decoder_->decoded() + options_.consensus.portions.locks_per_slice;
  absl::StatusOr<bool> has_more = true;
  while (has_more.ok() && *has_more) {
    if (decoder_->decoded() >= enough) {
      next_slice_ = now_.slow + PauseBetweenSlices();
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
    Note([&] {
      return absl::StrCat("snapshot does not decode: ", status.message());
    });
    consensus_.RejectSnapshot();
    DropTable(std::move(table));
    return;
  }
  ReplaceTable(std::move(table));
  consensus_.InstallSnapshot(now_.slow, out);
  if (consensus_.WasKicked(identity_.node)) NoteKicked();
}

// Applies committed entries to the table. Only the leader sends the replies.
// After a restart all that the log has may be committed at once, and a leader's
// messages would wait for it: the rest follows in the next turns.
void Node::ApplyCommitted() {
  while (const Entry* entry = consensus_.NextCommitted()) {
    if (applied_in_turn_ >= options_.consensus.portions.commands_per_turn) {
      return GoOnNextTurn();
    }
    const LogIndex index = consensus_.applied().Next();
    if (entry->kind == EntryKind::kCommands) {
      // An entry that does not decode has no effect on any node.
      absl::StatusOr<std::vector<LockCommand>> commands =
          DecodeCommands(entry->payload.view());
      if (!commands.ok()) {
        ++stats_.undecodable;
        commands = std::vector<LockCommand>();
      }
      std::vector<Reply> replies;
      if (consensus_.leads()) {
        replies = table_.Apply(index, entry->time, *commands, &history_);
      } else {
        table_.ApplyWithoutReplies(index, entry->time, *commands, &history_);
      }
      applied_in_turn_ += table_.last_work();
      // A new cluster enables its features before its first grant.
      if (!commands->empty() &&
          std::holds_alternative<BeginTerm>(commands->front()) &&
          options_.features != consensus_.configuration().features) {
        next_voter_review_ = now_.slow;
      }
      consensus_.AdvanceApplied();
      Deliver(std::move(replies));
    } else {
      consensus_.AdvanceApplied();
      next_voter_review_ = now_.slow;
      if (consensus_.WasKicked(identity_.node)) NoteKicked();
    }
  }
}

// With many locks all of it at once would take long, so there is a pause after
// each slice.
void Node::FireSnapshot() {
  if (!table_.is_encoding()) {
    const bool is_wanted =
        consensus_.wants_snapshot() || consensus_.wants_compaction();
    if (!is_wanted || consensus_.applied() == LogIndex()) return;
    table_.StartEncoding();
    encoded_at_ = consensus_.applied();
  } else if (now_.slow < next_slice_) {
    return;
  }
  next_slice_ = now_.slow + PauseBetweenSlices();
  std::optional<absl::Cord> table =
      table_.EncodeMore(options_.consensus.portions.locks_per_slice);
  if (table.has_value()) {
    consensus_.StoreSnapshot(now_.slow, encoded_at_, *std::move(table));
  }
}

void Node::ReplaceTable(LockTable table) {
  DropTable(std::exchange(table_, std::move(table)));
  RestartHistory();
  DestroyOldTables();
}

// A snapshot has no events.
void Node::RestartHistory() {
  history_ =
      LockHistory(options_.consensus.portions.events_kept, table_.applied());
  watches_ = Watches();
}

void Node::DropTable(LockTable table) {
  if (old_tables_.empty()) next_slice_ = now_.slow;
  old_tables_.push_back(std::move(table));
}

void Node::DropDecoder() {
  if (!decoder_.has_value()) return;
  DropTable(decoder_->Take());
  decoder_.reset();
}

// In slices, too, while there are no others.
void Node::DestroyOldTables() {
  if (old_tables_.empty() || now_.slow < next_slice_) return;
  if (old_tables_.back().DestroyMore(
          options_.consensus.portions.locks_per_slice)) {
    old_tables_.pop_back();
  }
  if (!old_tables_.empty()) next_slice_ = now_.slow + PauseBetweenSlices();
}

void Node::Deliver(std::vector<Reply> replies) {
  for (Reply& reply : replies) {
    if (reply.session.node == identity_.node) {
      client_.Receive(now_.fast, reply);
    } else {
      replies_[reply.session.node].replies.push_back(std::move(reply));
    }
  }
}

}  // namespace cachalot
