#include "sim/explore/data_directory.h"

#include <cstdint>
#include <utility>

#include "absl/status/statusor.h"
#include "engine/base/check.h"
#include "engine/lifecycle/stored_log.h"

namespace cachalot::sim {

DataDirectory DataDirectory::Restored(const Backup& backup,
                                      bool declares_loss) {
  DataDirectory directory;
  Backup& values = directory.pending.Make() = backup;
  values.use = Backup::Use::kOrdered;
  values.memory.votes = VotingRecord();
  Memory& memory = directory.saved.memory.emplace(values.memory);
  if (declares_loss) memory.DeclareLost();
  return directory;
}

Memory DataDirectory::Open(bool force_bootstrap) {
  Memory memory = saved.memory.value_or(Memory{.starts = 0});
  ++memory.starts;
  const absl::StatusOr<StateChange> start =
      PrepareStart(saved, memory, pending, force_bootstrap);
  CHECK(start.ok()) << start.status().ToString();
  Save(*start);
  return saved.memory.value_or(memory);
}

void DataDirectory::Save(const StateChange& change) {
  saved.Apply(change);
  if (change.restore == nullptr) return;
  orphans.append_range(change.orphans);
  pending = change.restore;
  if (pending->memory.cluster.IsNone()) pending.reset();
}

void DataDirectory::RemoveJournal() {
  saved = SavedState{.memory = std::move(saved.memory)};
}

ClusterId DataDirectory::cluster() const {
  return saved.memory.has_value() ? saved.memory->cluster : ClusterId();
}

bool DataDirectory::HasLog() const {
  if (saved.identity.cluster.IsNone()) return false;
  return !saved.memory.has_value() ||
         !(saved.memory->has_no_votes() ||
           saved.memory->HasGivenUp(saved.identity.node));
}

void DataDirectory::AddValuesTo(Fingerprint& hash) const {
  const auto add = [&hash](const Backup& backup) {
    backup.memory.AddTo(hash);
    hash.Add(static_cast<uint64_t>(backup.use));
    hash.Add(uint64_t{backup.values.size()});
    for (const auto& [key, value] : backup.values) hash.Add(key).Add(value);
  };
  if (pending != nullptr) add(*pending);
  hash.Add(uint64_t{orphans.size()});
  for (const Backup& orphan : orphans) add(orphan);
}

}  // namespace cachalot::sim
