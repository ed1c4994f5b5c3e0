#ifndef IO_RECORD_RING_H_
#define IO_RECORD_RING_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/agent/custodian.h"
#include "io/os/directory_lock.h"
#include "io/record/segment.h"

namespace cachalot {

class Node;

struct RecordOptions {
  std::string directory;   // is made if it is missing
  uint64_t bytes_max = 0;  // at least 1 MiB
};

// The directory of a record, for the one who writes it. Each call may wait for
// the disk. Errors, of all: those of DiskError(). For one thread.
class Ring {
 public:
  explicit Ring(RecordOptions options) : options_(std::move(options)) {}

  // Makes the directory and locks it; again after an error. A number above
  // which segments are free. Errors: also AlreadyExists (another process uses
  // it).
  absl::StatusOr<uint64_t> Open();
  // Removes old segments, for the size of the record and for others on its
  // disk. Errors: ResourceExhausted, if the disk stays nearly full.
  absl::Status MakeRoom() const;
  // After an error the segment takes no more.
  absl::Status Append(uint64_t segment, absl::string_view block);
  bool IsWriting(uint64_t segment) const {
    return segment_ == segment && file_.ok();
  }
  // REQUIRES: IsWriting().
  bool IsSegmentFull() const;

  // `state`: of EncodeCheckpoint().
  void WriteState(uint64_t segment, const BlockHead& head,
                  absl::string_view state) const;
  // In a child of fork(), whose memory stays as it was while the node goes on.
  [[noreturn]] void WriteStateAndExit(
      uint64_t segment, const BlockHead& head, const Node& node,
      const Custodian* custodian) const noexcept;
  // The result of either, when it has ended.
  absl::Status CheckState(uint64_t segment) const;

 private:
  bool IsDiskShort() const;

  const RecordOptions options_;
  std::unique_ptr<DirectoryLock> lock_;
  uint64_t segment_ = 0;
  absl::StatusOr<BlockWriter> file_;  // its steps
};

}  // namespace cachalot

#endif  // IO_RECORD_RING_H_
