#ifndef IO_RECORD_SEGMENT_H_
#define IO_RECORD_SEGMENT_H_

#include <zstd.h>

#include <cstdint>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/os/socket.h"

namespace cachalot {

// The files of a record. README.md has the format.

std::string StepsPath(const std::string& directory, uint64_t segment);
std::string StatePath(const std::string& directory, uint64_t segment);
// The numbers of the segments, rising. Errors: those of DiskError().
absl::StatusOr<std::vector<uint64_t>> ListSegments(
    const std::string& directory);

// The beginning of each block of steps, and of a checkpoint.
struct BlockHead {
  uint64_t process = 0;     // NodeOptions::seed
  uint64_t first_step = 0;  // counts the steps of that process
  int64_t wall_offset = 0;  // nanoseconds since 1970, less the fast clock

  bool IsAtStepOf(const BlockHead& other) const {
    return process == other.process && first_step == other.first_step;
  }
  std::string Encode() const;
  // Takes it from the front. Errors: DataLoss, Unimplemented (another version).
  static absl::StatusOr<BlockHead> Take(absl::string_view& block);
};

// In front of the head of a checkpoint, so that nobody takes it for steps.
inline constexpr char kCheckpointMark[] = "checkpoint";

class BlockWriter {
 public:
  // Makes a new file that only this user can read.
  // Errors, of both: those of DiskError().
  static absl::StatusOr<BlockWriter> Create(const std::string& path);
  // REQUIRES: at most BlockReader::kBlockBytesMax.
  absl::Status Append(absl::string_view block);
  uint64_t size() const { return size_; }

 private:
  std::string doing_;
  FileDescriptor file_;
  uint64_t size_ = 0;
  std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context_{ZSTD_createCCtx(),
                                                              ZSTD_freeCCtx};
  std::string packed_;  // kept for its memory
};

// The file may be of anybody, and may still grow.
class BlockReader {
 public:
  static constexpr size_t kBlockBytesMax = size_t{16} << 20;

  // Errors: those of DiskError().
  static absl::StatusOr<BlockReader> Open(const std::string& path);
  // Empty at the end, which may be in a block that a crash has cut off.
  // Errors: DataLoss.
  absl::StatusOr<std::string> Next();

 private:
  std::string path_;
  std::ifstream file_;
};

}  // namespace cachalot

#endif  // IO_RECORD_SEGMENT_H_
