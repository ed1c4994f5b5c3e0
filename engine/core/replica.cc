#include "engine/core/replica.h"

#include <utility>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/wire/codec.h"

namespace cachalot {
namespace {

// Between two slices of a table (Portions::locks_per_slice).
constexpr absl::Duration PauseBetweenSlices() { return absl::Milliseconds(1); }

}  // namespace

void ApplyQuietly(LogIndex index, const Entry& entry, LockTable& table) {
  if (entry.kind != EntryKind::kCommands) {
    table.ApplyFeatures(
        DecodeConfiguration(entry.payload.view()).value().features);
  } else if (const auto commands = DecodeCommands(entry.payload.view());
             commands.ok()) {
    table.ApplyWithoutReplies(index, entry.time, *commands);
  }
}

Replica::Replica(const NodeOptions& options, LockTable table)
    : portions_(options.consensus.portions),
      observer_(options.observer),
      table_(std::move(table)),
      history_(portions_.events_kept, table_.applied()) {}

bool Replica::TakeSnapshot(SlowInstant now, Consensus& consensus, Outbox& out) {
  const Snapshot* const snapshot = consensus.arrived_snapshot();
  // Another snapshot may have taken its place since the last slice.
  if (snapshot == nullptr || snapshot->index != decoded_at_) DropDecoder(now);
  if (snapshot == nullptr) return false;
  if (!decoder_.has_value()) {
    decoder_.emplace(snapshot->table);
    decoded_at_ = snapshot->index;
  } else if (now < next_slice_) {
    return false;
  }
  const size_t enough = decoder_->decoded() + portions_.locks_per_slice;
  absl::StatusOr<bool> has_more = true;
  while (has_more.ok() && *has_more) {
    if (decoder_->decoded() >= enough) {
      next_slice_ = now + PauseBetweenSlices();
      return false;
    }
    has_more = decoder_->DecodeMore();
  }
  LockTable table = decoder_->Take();
  decoder_.reset();
  const absl::Status status =
      has_more.ok() ? table.CheckEnd(snapshot->index, snapshot->time)
                    : has_more.status();
  if (!status.ok()) {
    NoteTo(observer_, [&] {
      return absl::StrCat("snapshot does not decode: ", status.message());
    });
    consensus.RejectSnapshot();
    DropTable(now, std::move(table));
    return false;
  }
  ReplaceTable(now, std::move(table));
  consensus.InstallSnapshot(now, out);
  return true;
}

Replica::Applied Replica::ApplyNext(Consensus& consensus) {
  const Entry& entry = *consensus.NextCommitted();
  const LogIndex index = consensus.applied().Next();
  Applied applied = {.is_configuration = entry.kind != EntryKind::kCommands};
  if (!applied.is_configuration) {
    // An entry that does not decode has no effect on any node.
    absl::StatusOr<std::vector<LockCommand>> commands =
        DecodeCommands(entry.payload.view());
    applied.is_malformed = !commands.ok();
    if (applied.is_malformed) commands = std::vector<LockCommand>();
    if (consensus.leads()) {
      applied.replies = table_.Apply(index, entry.time, *commands, &history_);
    } else {
      table_.ApplyWithoutReplies(index, entry.time, *commands, &history_);
    }
    applied.work = table_.last_work();
    applied.begins_term = !commands->empty() &&
                          std::holds_alternative<BeginTerm>(commands->front());
  } else {
    table_.ApplyFeatures(consensus.log().ConfigurationAt(index).features);
  }
  consensus.AdvanceApplied();
  return applied;
}

LockTable Replica::TableAtEndOf(const Consensus& consensus) const {
  LockTable table = table_;
  for (LogIndex index = consensus.applied().Next();
       index <= consensus.last_index(); index = index.Next()) {
    ApplyQuietly(index, *consensus.Find(index), table);
  }
  return table;
}

// With many locks all of it at once would take long, so there is a pause after
// each slice.
void Replica::FireSnapshot(SlowInstant now, Consensus& consensus) {
  if (!table_.is_encoding()) {
    const bool is_wanted =
        consensus.wants_snapshot() || consensus.wants_compaction();
    if (!is_wanted || consensus.applied() == LogIndex()) return;
    table_.StartEncoding();
    encoded_at_ = consensus.applied();
  } else if (now < next_slice_) {
    return;
  }
  next_slice_ = now + PauseBetweenSlices();
  std::optional<absl::Cord> table =
      table_.EncodeMore(portions_.locks_per_slice);
  if (table.has_value()) {
    consensus.StoreSnapshot(now, encoded_at_, *std::move(table));
  }
}

void Replica::Clear(SlowInstant now) {
  DropDecoder(now);
  ReplaceTable(now, LockTable());
}

void Replica::ReplaceTable(SlowInstant now, LockTable table) {
  DropTable(now, std::exchange(table_, std::move(table)));
  // A snapshot has no events.
  history_ = LockHistory(portions_.events_kept, table_.applied());
  DestroyOldTables(now);
}

void Replica::DropTable(SlowInstant now, LockTable table) {
  if (old_tables_.empty()) next_slice_ = now;
  old_tables_.push_back(std::move(table));
}

void Replica::DropDecoder(SlowInstant now) {
  if (!decoder_.has_value()) return;
  DropTable(now, decoder_->Take());
  decoder_.reset();
}

// In slices, too, while there are no others.
void Replica::DestroyOldTables(SlowInstant now) {
  if (old_tables_.empty() || now < next_slice_) return;
  if (old_tables_.back().DestroyMore(portions_.locks_per_slice)) {
    old_tables_.pop_back();
  }
  if (!old_tables_.empty()) next_slice_ = now + PauseBetweenSlices();
}

SlowInstant Replica::NextDeadline() const {
  const bool has_work =
      table_.is_encoding() || decoder_.has_value() || !old_tables_.empty();
  return has_work ? next_slice_ : SlowInstant::Never();
}

Answer Replica::GetLock(const GetRequest& request, ClusterId cluster,
                        ClusterTime time) const {
  Answer answer = table_.Get(request, time);
  answer.news.next = {cluster, history_.end()};
  if (request.with_events) {
    answer.news.events = history_.LastOf(request.key, time);
  }
  return answer;
}

}  // namespace cachalot
