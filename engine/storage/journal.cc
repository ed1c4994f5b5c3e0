#include "engine/storage/journal.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/checksum.h"
#include "engine/storage/bytes.h"
#include "engine/storage/change_codec.h"

namespace cachalot {
namespace {

// Readable, so that a person who looks at the file knows what it is.
constexpr absl::string_view kMagic = "Cachalot journal";
constexpr size_t kChecksumBytes = 8;
constexpr size_t kHeaderBytes = 48;

constexpr uint64_t kRecordMagic = 0x64726f636552;  // "Record"
constexpr size_t kRecordHeaderBytes = 40;
constexpr size_t kAlignment = 8;

// Kinds of records.
constexpr uint64_t kChange = 1;
constexpr uint64_t kMark = 2;  // says only how much is synced
// A change that is part of the state with which the file begins. The first
// kChange completes that state.
constexpr uint64_t kBeginning = 3;

constexpr size_t kMarkBytes = kRecordHeaderBytes + kChecksumBytes;
static_assert(kJournalRoomBytes == 2 * kMarkBytes);

// A state is written in records of about this size: nobody needs a second copy
// of all of it.
constexpr size_t kPieceBytes = size_t{1} << 20;

// A file that is longer than this, and than twice the state that it began with,
// is followed by another.
constexpr uint64_t kFileBytesMax = uint64_t{64} << 20;

struct Record {
  uint64_t kind = 0;
  uint64_t size = 0;      // of the payload
  uint64_t previous = 0;  // the checksum of the record before, or the header's
  uint64_t synced = 0;    // bytes of the file that were synced before it
  absl::string_view payload;
  uint64_t checksum = 0;
  uint64_t salt = 0;  // of the file, if the record is whole
  size_t end = 0;     // its offset in the file

  // REQUIRES: `bytes` have room for a mark.
  bool FitsInto(absl::string_view bytes) const {
    return size <= (bytes.size() - kMarkBytes) / kAlignment * kAlignment;
  }
};

size_t Align(size_t size) {
  return (size + kAlignment - 1) / kAlignment * kAlignment;
}

uint64_t NumberAt(absl::string_view bytes, size_t offset) {
  return ByteReader(bytes.substr(offset)).Number(8);
}

// Without what follows the header.
std::optional<Record> ReadRecordHeader(absl::string_view bytes) {
  ByteReader reader(bytes);
  if (reader.Number(8) != kRecordMagic) return std::nullopt;
  Record record;
  record.kind = reader.Number(8);
  record.size = reader.Number(8);
  record.previous = reader.Number(8);
  record.synced = reader.Number(8);
  return record;
}

// What stands at `offset`, if it looks like a record. It is one if its salt is
// the file's.
std::optional<Record> FindRecord(absl::string_view bytes, size_t offset) {
  const absl::string_view rest = bytes.substr(std::min(offset, bytes.size()));
  if (rest.size() < kMarkBytes) return std::nullopt;
  const std::optional<Record> header = ReadRecordHeader(rest);
  if (!header.has_value() || !header->FitsInto(rest)) return std::nullopt;
  Record record = *header;
  record.payload = rest.substr(kRecordHeaderBytes, record.size);
  const size_t body = kRecordHeaderBytes + Align(record.size);
  record.checksum = NumberAt(rest, body);
  record.salt = Checksum(rest.substr(0, body)) ^ record.checksum;
  record.end = offset + body + kChecksumBytes;
  return record;
}

// Whether a record from `end` on says that more than `end` bytes were synced.
// Without the file's salt, which stands in its header, two records that have
// the same one are believed.
bool WasSynced(absl::string_view bytes, size_t end,
               std::optional<uint64_t> salt) {
  std::vector<uint64_t> salts;
  if (salt.has_value()) salts.push_back(*salt);
  for (size_t at = Align(end); at < bytes.size(); at += kAlignment) {
    const std::optional<Record> record = FindRecord(bytes, at);
    if (!record.has_value()) continue;
    if (!absl::c_linear_search(salts, record->salt)) {
      if (!salt.has_value()) salts.push_back(record->salt);
    } else if (record->synced > end) {
      return true;
    }
  }
  return false;
}

// Whether the file ends where its driver would have left room: behind the
// record with the checksum `previous`, which ends at `end`, or within the next.
bool IsCutShort(absl::string_view bytes, size_t end, uint64_t previous) {
  const absl::string_view rest = bytes.substr(end);
  if (rest.size() < kMarkBytes) return true;
  const Record next = ReadRecordHeader(rest).value_or(Record());
  return next.previous == previous && !next.FitsInto(rest);
}

// Whether each part begins a snapshot, or goes on where the last one ended.
bool PartsFit(const SavedState& state, const StateChange& change) {
  const bool has_one =
      state.incoming.has_value() && !change.identity.has_value();
  const SnapshotPart* last = has_one ? &*state.incoming : nullptr;
  for (const SnapshotPart& part : change.parts) {
    const bool goes_on = last != nullptr && last->IsOfSameSnapshot(part) &&
                         last->end() == part.offset;
    if (part.offset != 0 && !goes_on) return false;
    last = &part;
  }
  return true;
}

// SavedState::Apply() takes no other.
bool Fits(const SavedState& state, const StateChange& change) {
  if (!PartsFit(state, change)) return false;
  LogIndex first = state.first;
  uint64_t size = state.entries.size();
  if (change.identity.has_value()) {
    first = SavedState().first;
    size = 0;
  }
  if (change.snapshot.has_value()) {
    const LogIndex next = change.snapshot->index.Next();
    if (first < next) {
      size -= std::min(size, next.value() - first.value());
      first = next;
    }
    if (change.drops_log) {
      first = next;
      size = 0;
    }
  }
  return change.entries.empty() || change.first <= first ||
         change.first.value() - first.value() <= size;
}

// The table of the snapshot of `change`, if all of it was saved in parts,
// before or with the change. Then a record leaves it out. REQUIRES: PartsFit().
std::optional<absl::Cord> FindTableInParts(const SavedState& state,
                                           const StateChange& change) {
  SavedState parts = {.incoming = state.incoming};
  parts.Apply({.identity = change.identity, .parts = change.parts});
  const std::optional<SnapshotPart>& all = parts.incoming;
  const bool is_whole = all.has_value() && all->end() == all->total &&
                        all->snapshot.index == change.snapshot->index;
  if (!is_whole) return std::nullopt;
  return all->snapshot.table;
}

void AddInPieces(const SnapshotPart& all, std::deque<StateChange>& changes) {
  for (size_t at = 0; at < all.end(); at += kPieceBytes) {
    SnapshotPart piece = all;
    piece.offset = at;
    piece.snapshot.table = all.snapshot.table.Subcord(at, kPieceBytes);
    changes.push_back({.parts = {std::move(piece)}});
  }
}

// All of `state` as small changes of an empty one. They share its bytes.
std::deque<StateChange> PiecesOf(const SavedState& state) {
  std::deque<StateChange> changes = {{.identity = state.identity}};
  if (const std::optional<Snapshot>& snapshot = state.snapshot) {
    AddInPieces({.snapshot = *snapshot, .total = snapshot->table.size()},
                changes);
    changes.push_back({.snapshot = snapshot});
    changes.back().snapshot->table.Clear();
  }
  LogIndex index = state.first;
  size_t bytes = kPieceBytes;
  for (const Entry& entry : state.entries) {
    if (bytes >= kPieceBytes) {
      changes.push_back({.first = index});
      bytes = 0;
    }
    changes.back().entries.push_back(entry);
    bytes += entry.payload.size();
    index = index.Next();
  }
  if (state.incoming.has_value()) AddInPieces(*state.incoming, changes);
  changes.push_back({.term = state.term,
                     .vote = state.vote,
                     .memory = state.memory,
                     .witnessed = state.witnessed});
  return changes;
}

LogIndex SnapshotOf(const SavedState& state) {
  return state.snapshot.has_value() ? state.snapshot->index : LogIndex();
}

// Whether the saved log, with what the change adds to it, has all that its
// snapshot covers: then the snapshot can be saved later.
bool LeadsToSnapshot(const SavedState& state, const StateChange& change) {
  if (!change.snapshot.has_value() || change.identity.has_value() ||
      change.drops_log || !state.snapshot.has_value()) {
    return false;
  }
  LogIndex end(state.first.value() + state.entries.size());
  if (!change.entries.empty()) {
    if (change.first < state.first || change.first > end) return false;
    end = LogIndex(change.first.value() + change.entries.size());
  }
  return state.first <= change.snapshot->index && change.snapshot->index < end;
}

bool IsSavedInParts(const SavedState& state, const StateChange& change) {
  return change.snapshot.has_value() && !change.identity.has_value() &&
         FindTableInParts(state, change) == change.snapshot->table;
}

void AppendRecord(uint64_t kind, absl::string_view payload, uint64_t salt,
                  JournalFile& file, ByteWriter& writer) {
  const size_t begin = writer.bytes().size();
  writer.Reserve(kMarkBytes + Align(payload.size()));
  writer.Number(kRecordMagic, 8);
  writer.Number(kind, 8);
  writer.Number(payload.size(), 8);
  writer.Number(file.last_checksum, 8);
  writer.Number(file.synced, 8);
  writer.Text(payload);
  writer.Number(0, Align(payload.size()) - payload.size());
  const absl::string_view body =
      absl::string_view(writer.bytes()).substr(begin);
  file.last_checksum = Checksum(body) ^ salt;
  writer.Number(file.last_checksum, kChecksumBytes);
  file.end += writer.bytes().size() - begin;
}

std::string EncodeChanges(absl::string_view cluster_name, uint64_t salt,
                          absl::Span<const StateChange> changes,
                          JournalFile& file) {
  ByteWriter writer;
  for (const StateChange& change : changes) {
    AppendRecord(kChange, EncodeChange(cluster_name, change), salt, file,
                 writer);
  }
  return writer.Take();
}

void AppendHeader(uint64_t salt, JournalFile& file, ByteWriter& writer) {
  writer.Text(kMagic);
  writer.Number(kJournalFormat, 8);
  writer.Number(file.number, 8);
  writer.Number(salt, 8);
  file.last_checksum = Checksum(writer.bytes());
  writer.Number(file.last_checksum, kChecksumBytes);
  file.end = writer.bytes().size();
}

absl::Status Damaged(absl::string_view how) {
  return absl::DataLossError(absl::StrCat("is damaged: ", how));
}

// `state`: what comes before the damage.
absl::Status Damaged(absl::string_view how, const SavedState& state) {
  const uint64_t last = state.first.value() + state.entries.size() - 1;
  if (last == 0) return Damaged(how);
  return Damaged(absl::StrCat(how, "; the log is missing after entry ", last));
}

absl::Status DamagedAt(size_t offset, const SavedState& state) {
  return Damaged(
      absl::StrCat("the data from byte ", offset, " onward is corrupt"), state);
}

// Makes the change that a record has. Returns it.
absl::StatusOr<StateChange> Replay(absl::string_view cluster_name,
                                   const Record& record, SavedState& state) {
  absl::StatusOr<StateChange> change =
      DecodeChange(cluster_name, record.payload);
  if (!change.ok()) return change;
  if (!Fits(state, *change)) {
    return Damaged("a record is inconsistent with the previous one");
  }
  if (change->snapshot.has_value() && change->snapshot->table.empty()) {
    change->snapshot->table =
        FindTableInParts(state, *change).value_or(absl::Cord());
  }
  state.Apply(*change);
  return change;
}

}  // namespace

// --- Writing -----------------------------------------------------------------

JournalSuccessor::JournalSuccessor(uint64_t number, std::string cluster_name,
                                   uint64_t salt, const SavedState& state)
    : cluster_name_(std::move(cluster_name)),
      salt_(salt),
      rest_(PiecesOf(state)),
      file_({.number = number, .snapshot = SnapshotOf(state)}) {}

std::string JournalSuccessor::EncodeMore() {
  ByteWriter writer;
  if (file_.end == 0) AppendHeader(salt_, file_, writer);
  while (!rest_.empty() && writer.bytes().size() < kPieceBytes) {
    AppendRecord(rest_.size() == 1 ? kChange : kBeginning,
                 EncodeChange(cluster_name_, rest_.front()), salt_, file_,
                 writer);
    rest_.pop_front();
  }
  file_.begun_with = file_.end;
  return writer.Take();
}

std::string JournalSuccessor::Encode() {
  std::string bytes;
  while (!rest_.empty()) bytes += EncodeMore();
  return bytes;
}

Journal::Journal(std::string cluster_name, SavedState state, uint64_t last_file,
                 uint64_t salt)
    : cluster_name_(std::move(cluster_name)),
      salt_(salt),
      state_(std::move(state)),
      last_file_(last_file) {}

JournalWrite Journal::Add(absl::Span<const StateChange> changes) {
  bool has_file = file_.has_value();
  std::vector<StateChange> to_write;
  for (const StateChange& change : changes) {
    CHECK(Fits(state_, change));
    to_write.push_back(change);
    if (LeadsToSnapshot(state_, change)) {
      to_write.back().snapshot.reset();
    } else if (IsSavedInParts(state_, change)) {
      to_write.back().snapshot->table.Clear();
    } else if (change.identity.has_value() || change.snapshot.has_value()) {
      // What was there before is of no more use.
      has_file = false;
    }
    state_.Apply(change);
  }
  if (!has_file) {
    successor_.reset();
    missed_.clear();
    JournalSuccessor next(++last_file_, cluster_name_, salt_, state_);
    JournalWrite write = {.file = last_file_, .bytes = next.Encode()};
    file_ = next.file_;
    return write;
  }
  JournalWrite write = {.file = file_->number, .offset = file_->end};
  write.bytes = EncodeChanges(cluster_name_, salt_, to_write, *file_);
  if (successor_.has_value()) {
    missed_.insert(missed_.end(), to_write.begin(), to_write.end());
  }
  return write;
}

JournalWrite Journal::NoteSynced() {
  file_->synced = file_->end;
  JournalWrite mark = {.file = file_->number, .offset = file_->end};
  ByteWriter writer;
  AppendRecord(kMark, "", salt_, *file_, writer);
  mark.bytes = writer.Take();
  return mark;
}

bool Journal::wants_successor() const {
  if (!file_.has_value() || successor_.has_value() ||
      file_->end < next_successor_at_) {
    return false;
  }
  return SnapshotOf(state_) != file_->snapshot ||
         file_->end > std::max(kFileBytesMax, 2 * file_->begun_with);
}

JournalSuccessor Journal::BeginSuccessor() {
  CHECK(wants_successor());
  successor_ = ++last_file_;
  return JournalSuccessor(last_file_, cluster_name_, salt_, state_);
}

JournalWrite Journal::CatchUp(const JournalSuccessor& successor) {
  CHECK(IsWanted(successor) && successor.rest_.empty());
  caught_up_ = successor.file_;
  JournalWrite write = {.file = caught_up_.number, .offset = caught_up_.end};
  write.bytes = EncodeChanges(cluster_name_, salt_, missed_, caught_up_);
  return write;
}

void Journal::GoOver() {
  CHECK(successor_ == caught_up_.number);
  file_ = caught_up_;
  file_->synced = file_->end;
  successor_.reset();
  missed_.clear();
  next_successor_at_ = 0;
}

void Journal::DropSuccessor() {
  successor_.reset();
  missed_.clear();
  if (file_.has_value()) next_successor_at_ = file_->end + kFileBytesMax / 8;
}

// --- Reading -----------------------------------------------------------------

absl::StatusOr<JournalContents> ReadJournalFile(
    absl::string_view cluster_name, uint64_t file, absl::string_view bytes,
    const std::function<void(const JournalRecord&)>& observe) {
  const absl::string_view header = bytes.substr(0, kHeaderBytes);
  const size_t body = kHeaderBytes - kChecksumBytes;
  const absl::string_view magic = header.substr(0, kMagic.size());
  if (!absl::StartsWith(kMagic, magic) &&
      header.find_first_not_of('\0') != header.npos) {
    if (WasSynced(bytes, 0, /*salt=*/std::nullopt)) return DamagedAt(0, {});
    return absl::InvalidArgumentError("is not a journal");
  }
  if (header.size() < kHeaderBytes ||
      Checksum(header.substr(0, body)) != NumberAt(header, body)) {
    return DamagedAt(0, {});
  }
  ByteReader reader(header);
  reader.Text(kMagic.size());
  const uint64_t format = reader.Number(8);
  if (format == 0 || format > kJournalFormat) {
    return absl::UnimplementedError(absl::StrCat(
        "has format ", format, ", but this version reads formats 1 to ",
        kJournalFormat, ": another version of Cachalot wrote it"));
  }
  if (reader.Number(8) != file) {
    return absl::InvalidArgumentError("is a journal file that was renamed");
  }
  const uint64_t salt = reader.Number(8);

  JournalContents contents;
  size_t end = kHeaderBytes;
  uint64_t previous = NumberAt(header, body);
  bool has_state = false;
  for (;;) {
    const std::optional<Record> record = FindRecord(bytes, end);
    if (!record.has_value() || record->salt != salt ||
        record->previous != previous) {
      break;
    }
    JournalRecord seen = {
        .offset = end, .size = record->end - end, .synced = record->synced};
    if (record->kind != kMark) {
      absl::StatusOr<StateChange> change =
          Replay(cluster_name, *record, contents.state);
      if (!change.ok()) return change.status();
      if (record->kind == kChange) has_state = true;
      if (observe) seen.change = *std::move(change);
    }
    if (observe) observe(seen);
    previous = record->checksum;
    end = record->end;
  }
  if (WasSynced(bytes, end, salt)) return DamagedAt(end, contents.state);
  // Files of format 1 may have no room at their ends.
  if (format > 1 && IsCutShort(bytes, end, previous)) {
    return Damaged(absl::StrCat("it ends after ", bytes.size(),
                                " bytes, and may be an incomplete copy"),
                   contents.state);
  }
  if (!has_state) return DamagedAt(end, contents.state);
  const size_t last = bytes.find_last_not_of('\0');
  if (last >= end) {
    contents.unfinished_bytes = last + 1 - end;
  }
  return contents;
}

}  // namespace cachalot
