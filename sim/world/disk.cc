#include "sim/world/disk.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/base/check.h"
#include "engine/base/random.h"
#include "engine/lifecycle/stored_log.h"
#include "engine/storage/backup_file.h"
#include "engine/storage/memory_file.h"
#include "engine/types/memory.h"

namespace cachalot::sim {

namespace {

constexpr char kClusterName[] = "simulated";

// A process without a log writes nothing but its memory, and reads it at its
// next start.
void CheckReadable(const Memory& memory) {
  const std::string bytes = EncodeMemory(kClusterName, memory);
  CHECK(DecodeMemory(kClusterName, bytes).value() == memory);
}

Backup ThroughFile(const Backup& backup) {
  Backup read =
      DecodeBackup(kClusterName, EncodeBackup(kClusterName, backup)).value();
  read.use = backup.use;
  return read;
}

// A snapshot is written beside the saves, or has come in parts.
uint64_t BytesWaitedFor(const StateChange& change) {
  uint64_t bytes = 0;
  for (const Entry& entry : change.entries) bytes += entry.payload.size();
  for (const SnapshotPart& part : change.parts) {
    bytes += part.snapshot.table.size();
  }
  return bytes;
}

}  // namespace

Disk::Disk(Delay delay, Chance chance, bool writes_bytes)
    : delay_(delay), chance_(chance), writes_bytes_(writes_bytes) {}

Journal& Disk::OpenJournal() {
  // Payloads are not forged here: any salt will do.
  if (!journal_.has_value()) {
    journal_.emplace(kClusterName, contents_, files_.last(), files_.last());
  }
  return *journal_;
}

void Disk::RestoreBackup(const Backup& backup, bool is_complete) {
  StateChange change;
  change.restore.Make() = backup;
  WriteValues(change);
  if (is_complete) contents_.memory = backup.memory;
}

void Disk::Remember(const Memory& memory, bool force_bootstrap) {
  Write(PrepareStart(contents_, memory, pending_values_, force_bootstrap)
            .value());
}

void Disk::WriteValues(const StateChange& change) {
  if (change.identity.has_value() || change.restore != nullptr) ++discards_;
  for (const Backup& orphan : change.orphans)
    orphans_.push_back(ThroughFile(orphan));
  if (change.restore != nullptr && !change.restore->memory.cluster.IsNone()) {
    pending_values_.Make() = ThroughFile(*change.restore);
  }
}

void Disk::RemoveValues(const StateChange& change) {
  if (change.restore != nullptr && change.restore->memory.cluster.IsNone())
    pending_values_.reset();
}

void Disk::Write(const StateChange& change) {
  WriteValues(change);
  if (writes_bytes_) {
    const JournalWrite write = OpenJournal().Add({change});
    files_.Write(write);
    files_.Sync(write);
    files_.Write(journal_->NoteSynced());
    WriteSuccessor();
  }
  contents_.Apply(change);
  RemoveValues(change);
}

// It takes as long as a few saves.
void Disk::WriteSuccessor() {
  if (successor_.has_value() && !journal_->IsWanted(*successor_)) {
    successor_.reset();
  }
  if (successor_.has_value()) {
    if (saves_ >= successor_done_) NameSuccessor(/*removes_others=*/true);
  } else if (journal_->wants_successor()) {
    successor_ = journal_->BeginSuccessor();
    successor_done_ = saves_ + saves_ % 4;
  }
}

void Disk::NameSuccessor(bool removes_others) {
  std::string bytes = successor_->Encode();
  bytes += journal_->CatchUp(*successor_).bytes;
  files_.Name(successor_->number(), std::move(bytes), removes_others);
  journal_->GoOver();
  successor_.reset();
}

RealInstant Disk::Save(RealInstant now, SaveState order) {
  if (order.change.memory.has_value()) CheckReadable(*order.change.memory);
  ++saves_;
  chance_.BeginItem();
  RealInstant done = std::max(now, full_until_) + chance_.Draw(delay_);
  if (!open_.empty()) done = std::max(done, open_.back().done);
  if (bytes_per_second_ != 0) {
    done = done + absl::Seconds(BytesWaitedFor(order.change)) /
                      static_cast<int64_t>(bytes_per_second_);
  }
  open_.push_back({done, std::move(order)});
  return done;
}

std::optional<SaveId> Disk::FinishDue(RealInstant now) {
  std::optional<SaveId> last;
  while (!open_.empty() && open_.front().done <= now && !open_.front().fails) {
    Write(open_.front().save.change);
    last = open_.front().save.save;
    open_.pop_front();
  }
  return last;
}

size_t Disk::Crash() {
  chance_.BeginItem();
  has_rotted_ = false;
  if (writes_bytes_) return CrashInWrite();
  // The minimal choice: all of them were done.
  const uint64_t given = open_.size();
  const uint64_t reached = given - chance_.Below(given + 1);
  uint64_t done = 0;
  while (done < reached && !open_.front().fails) {
    Write(open_.front().save.change);
    open_.pop_front();
    ++done;
  }
  open_.clear();
  return static_cast<size_t>(given - done);
}

// All that waits goes out in one write, as the driver's does, and the process
// ends before it is synced.
size_t Disk::CrashInWrite() {
  std::vector<StateChange> waiting;
  for (const Order& order : open_) {
    if (order.fails) break;
    WriteValues(order.save.change);
    waiting.push_back(order.save.change);
  }
  const size_t given = open_.size();
  open_.clear();
  JournalWrite last;
  if (!waiting.empty()) {
    last = OpenJournal().Add(waiting);
    files_.Write(last);
  }
  const bool has_successor = successor_.has_value() && waiting.empty() &&
                             journal_->IsWanted(*successor_);
  if (has_successor) NameSuccessor(/*removes_others=*/false);
  successor_.reset();
  journal_.reset();
  if (files_.files().empty()) return given;
  // The minimal choice: all of it was done.
  const uint64_t seed = chance_.Seed();
  if (seed == 0 && !waiting.empty()) files_.Sync(last);
  Random random(seed, "crash");
  files_.Crash(random);
  const bool is_whole = Recover(last.file) >= last.offset + last.bytes.size();
  has_rotted_ =
      chance_.Happens(rot_) && (MisplaceRecord(random) || Rot(random));
  if (has_rotted_) return given;
  return is_whole ? given - waiting.size() : given;
}

uint64_t Disk::Recover(uint64_t file) {
  uint64_t end = 0;
  contents_ = SavedState();
  if (files_.files().empty()) return end;
  const uint64_t last = files_.last();
  const absl::StatusOr<JournalContents> found =
      ReadJournalFile(kClusterName, last, files_.files().at(last).synced,
                      [&](const JournalRecord& record) {
                        if (last == file) end = record.offset + record.size;
                      });
  CHECK(found.ok()) << found.status();
  contents_ = found->state;
  return end;
}

// Only what the reader has to see (engine/storage/README.md, "Damage").
bool Disk::Rot(Random& random) {
  JournalRecord last;
  const auto read = [&last](const auto& file) {
    return ReadJournalFile(
        kClusterName, file.first, file.second.synced,
        [&last](const JournalRecord& record) { last = record; });
  };
  if (files_.files().empty()) return false;
  const auto file = files_.files().rbegin();
  CHECK(read(*file).ok());
  if (last.synced == 0) return false;
  std::string& bytes = file->second.synced;
  const std::string was = bytes;
  const size_t place = random.Below(last.synced);
  constexpr size_t kSector = 512;
  const size_t sector = place / kSector * kSector;
  const bool loses_sector = sector > 0 && sector + kSector <= last.offset;
  const size_t size = std::min(kSector, bytes.size() - sector);
  std::string other;  // what the sector has now; zeros where it is shorter
  switch (loses_sector ? random.Below(3) : 0) {
    case 0:
      other = was.substr(sector, size);
      other[place - sector] =
          static_cast<char>(other[place - sector] ^ (1 << random.Below(8)));
      break;
    case 1:
      break;
    default:
      other = was.substr(random.Below(was.size()) / kSector * kSector, size);
  }
  other.resize(size);
  bytes.replace(sector, size, other);
  if (bytes == was) return false;
  const absl::Status status = read(*file).status();
  CHECK(absl::IsDataLoss(status)) << status << " after damage at " << place;
  GiveUpLog();
  return true;
}

// One time in three, a synced record is replaced by an earlier one of its size.
bool Disk::MisplaceRecord(Random& random) {
  if (files_.files().empty() || Random(random).Below(3) != 0) return false;
  auto& [number, file] = *files_.files().rbegin();
  std::vector<JournalRecord> records;
  CHECK(ReadJournalFile(
            kClusterName, number, file.synced,
            [&](const JournalRecord& record) { records.push_back(record); })
            .ok());
  if (records.empty()) return false;
  const JournalRecord& lost = records[random.Below(records.size())];
  if (lost.offset >= records.back().synced) return false;
  for (const JournalRecord& other : records) {
    if (other.offset >= lost.offset || other.size != lost.size) continue;
    file.synced.replace(lost.offset, lost.size,
                        file.synced.substr(other.offset, other.size));
    const absl::Status status =
        ReadJournalFile(kClusterName, number, file.synced, nullptr).status();
    CHECK(absl::IsDataLoss(status))
        << status << " after a misplaced record at " << lost.offset;
    GiveUpLog();
    return true;
  }
  return false;
}

// As OpenMemory() does in io/disk/kept_memory.cc.
void Disk::GiveUpLog() {
  std::optional<Memory> memory = contents_.memory;
  if (memory.has_value()) {
    memory->ForgetVotes();
    memory->has_given_up = true;
  }
  ++losses_;
  ForgetLog();
  contents_.memory = std::move(memory);
}

void Disk::Replace(SavedState copy) {
  Wipe();
  contents_ = std::move(copy);
}

void Disk::Restore(SavedState copy, std::vector<NodeId> witnesses) {
  Replace(std::move(copy));
  restored_ = contents_.identity.node;
  witnesses_ = std::move(witnesses);
}

void Disk::FailLast() {
  if (!open_.empty()) open_.back().fails = true;
}

bool Disk::HasFailed(RealInstant now) const {
  return !open_.empty() && open_.front().fails && open_.front().done <= now;
}

void Disk::Wipe() {
  ForgetLog();
  contents_ = SavedState();
  pending_values_.reset();
  orphans_.clear();
  ++losses_;
}

void Disk::SwapContents(Disk& other) {
  CHECK(open_.empty() && other.open_.empty());
  CHECK(!journal_.has_value() && !other.journal_.has_value());
  std::swap(files_, other.files_);
  std::swap(contents_, other.contents_);
  std::swap(pending_values_, other.pending_values_);
  std::swap(orphans_, other.orphans_);
  std::swap(restored_, other.restored_);
  std::swap(witnesses_, other.witnesses_);
}

void Disk::ForgetLog() {
  open_.clear();
  files_ = CrashingFiles();
  successor_.reset();
  journal_.reset();
  contents_ = SavedState{.memory = std::move(contents_.memory)};
}

bool Disk::Outdates(const SavedState& copy) const {
  Term last_term = copy.snapshot.has_value() ? copy.snapshot->term : Term();
  if (!copy.entries.empty()) last_term = copy.entries.back().term;
  const LogIndex last(copy.first.value() + copy.entries.size() - 1);
  const Promised has = {copy.term, last_term == copy.term ? last : LogIndex(),
                        !copy.vote.IsNone()};
  return std::any_of(contents_.witnessed.begin(), contents_.witnessed.end(),
                     [&](const Witnessed& other) {
                       return other.id == copy.identity.node &&
                              other.promised > has;
                     });
}

std::optional<SavedState> Disk::Kept() const {
  if (contents_.identity.node.IsNone()) return std::nullopt;
  return contents_;
}

}  // namespace cachalot::sim
