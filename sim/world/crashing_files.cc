#include "sim/world/crashing_files.h"

#include <algorithm>
#include <cstddef>

#include "engine/base/check.h"

namespace cachalot::sim {
namespace {

constexpr size_t kSector = 512;

// Of each sector either what it was or what it was to be.
std::string Torn(const std::string& before, const std::string& after,
                 Random& random) {
  std::string torn = before;
  torn.resize(std::max(before.size(), after.size()), '\0');
  for (size_t at = 0; at < after.size(); at += kSector) {
    const size_t size = std::min(kSector, after.size() - at);
    if (random.Chance(1, 2)) torn.replace(at, size, after, at, size);
  }
  return torn;
}

}  // namespace

void CrashingFiles::Write(const JournalWrite& write) {
  if (write.offset == 0) {
    CHECK(!files_.contains(write.file));
    return Name(write.file, write.bytes, /*removes_others=*/false);
  }
  File& file = files_.at(write.file);
  CHECK(write.offset + kJournalRoomBytes == file.written.size());
  file.written.insert(write.offset, write.bytes);
  file.synced.resize(file.written.size());
}

void CrashingFiles::Sync(const JournalWrite& write) {
  File& file = files_.at(write.file);
  file.synced = file.written;
  file.is_named = true;
  if (write.offset != 0) return;
  std::erase_if(files_, [&write](const auto& other) {
    return other.first != write.file;
  });
}

void CrashingFiles::Name(uint64_t file, std::string bytes,
                         bool removes_others) {
  if (removes_others) files_.clear();
  bytes.resize(bytes.size() + kJournalRoomBytes);
  files_[file] = {
      .written = bytes, .synced = bytes, .is_named = removes_others};
}

void CrashingFiles::Crash(Random& random) {
  std::erase_if(files_, [&random](const auto& file) {
    return !file.second.is_named && random.Chance(1, 4);
  });
  for (auto& [number, file] : files_) {
    file.synced = Torn(file.synced, file.written, random);
    file.written = file.synced;
    file.is_named = true;
  }
}

}  // namespace cachalot::sim
