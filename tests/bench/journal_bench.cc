// What the journal costs on top of the disk, and how long a process that starts
// reads it. It works in a directory of its own below $TMPDIR: name one that is
// on the disk to be measured.

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "benchmark/benchmark.h"
#include "engine/base/check.h"
#include "engine/base/shared_bytes.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "io/disk/journal_dir.h"
#include "io/os/socket.h"

namespace cachalot {
namespace {

constexpr size_t kReserved = size_t{1} << 20;

// Removed with all that is in it.
class Folder {
 public:
  Folder() {
    std::string name =
        (std::filesystem::temp_directory_path() / "journal_bench.XXXXXX")
            .string();
    CHECK(mkdtemp(name.data()) != nullptr);
    path_ = name;
  }
  ~Folder() { std::filesystem::remove_all(path_); }
  Folder(const Folder&) = delete;
  Folder& operator=(const Folder&) = delete;

  const std::string& path() const { return path_; }
  std::unique_ptr<JournalDir> Open(bool syncs) const {
    return JournalDir::Open(path_, "bench", {.salt = 1, .syncs = syncs})
        .value();
  }

 private:
  std::string path_;
};

StateChange EntriesFrom(uint64_t first, size_t count, size_t bytes) {
  StateChange change{.first = LogIndex(first)};
  for (size_t i = 0; i < count; ++i) {
    change.entries.push_back({.payload = SharedBytes(std::string(bytes, 'x'))});
  }
  return change;
}

// One save of one entry. The log stays short, as snapshots keep it.
void BM_JournalSave(benchmark::State& state) {
  constexpr uint64_t kEntriesMax = 256;
  const auto bytes = static_cast<size_t>(state.range(0));
  const Folder folder;
  const std::unique_ptr<JournalDir> journal = folder.Open(/*syncs=*/true);
  uint64_t saves = 0;
  for (auto _ : state) {
    // The first entry takes the place of all.
    const uint64_t index = saves++ % kEntriesMax + 1;
    CHECK(journal->Save({EntriesFrom(index, 1, bytes)}).ok());
  }
}
BENCHMARK(BM_JournalSave)->Arg(128)->Arg(4096)->Arg(65536)->UseRealTime();

// The same bytes, written and synced by nothing but the two calls. The file has
// its place on the disk before, by fallocate().
void BM_BareSave(benchmark::State& state) {
  const std::string bytes(static_cast<size_t>(state.range(0)), 'x');
  const Folder folder;
  const FileDescriptor file(open(absl::StrCat(folder.path(), "/file").c_str(),
                                 O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  CHECK(file.is_open());
  size_t reserved = 0;
  size_t end = 0;
  for (auto _ : state) {
    if (end + bytes.size() > reserved) {
      CHECK(fallocate(file.get(), 0, static_cast<off_t>(reserved), kReserved) ==
            0);
      reserved += kReserved;
    }
    CHECK(pwrite(file.get(), bytes.data(), bytes.size(),
                 static_cast<off_t>(end)) ==
          static_cast<ssize_t>(bytes.size()));
    CHECK(fdatasync(file.get()) == 0);
    end += bytes.size();
  }
}
BENCHMARK(BM_BareSave)->Arg(128)->Arg(4096)->Arg(65536)->UseRealTime();

// Reads a journal of so many MiB, in entries of 1 KiB, from the page cache.
void BM_Recover(benchmark::State& state) {
  constexpr size_t kAtOnce = 1024;
  const Folder folder;
  {
    const std::unique_ptr<JournalDir> journal = folder.Open(/*syncs=*/false);
    for (int64_t i = 0; i < state.range(0); ++i) {
      const uint64_t first = static_cast<uint64_t>(i) * kAtOnce + 1;
      CHECK(journal->Save({EntriesFrom(first, kAtOnce, 1024)}).ok());
    }
  }
  for (auto _ : state) {
    benchmark::DoNotOptimize(folder.Open(/*syncs=*/true));
  }
}
BENCHMARK(BM_Recover)->Arg(64)->Arg(1024)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace cachalot
