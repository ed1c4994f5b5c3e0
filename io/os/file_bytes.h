#ifndef IO_OS_FILE_BYTES_H_
#define IO_OS_FILE_BYTES_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace cachalot {

// The bytes of the open file `fd` from its beginning, or the first `size_max`
// of them. Errors, which begin with `doing`: DataLoss if the disk cannot read
// them, and those of DiskError().
absl::StatusOr<std::string> ReadBytes(int fd, size_t size_max,
                                      absl::string_view doing);

// As ReadBytes(), and InvalidArgument if `fd` is no regular file. `name` is for
// errors.
absl::StatusOr<std::string> ReadRegularFile(int fd, size_t size_max,
                                            absl::string_view name);

enum class Secrecy { kPublic, kSecret };
inline constexpr size_t kSmallFileBytesMax = size_t{4} << 20;

// The whole of a small file that people write, such as "the key file": `what`
// is for errors. A byte order mark is removed.
// Errors: those of SystemError(); InvalidArgument (no regular file, UTF-16, or
// above kSmallFileBytesMax); FailedPrecondition (kSecret, and every user may
// read it).
absl::StatusOr<std::string> ReadSmallFile(const std::string& path,
                                          absl::string_view what,
                                          Secrecy secrecy = Secrecy::kPublic);

// Writes all of `bytes` at `offset` of the open file `fd`. After an error any
// part of them may be there. Errors: those of DiskError(), which begin with
// `doing`.
absl::Status WriteBytes(int fd, uint64_t offset, absl::string_view bytes,
                        absl::string_view doing);

// Makes sure that the new file or directory `path` is found after a loss of
// power. Its parent may be one that this user may not read: then there is
// nothing that could be done.
void SyncParent(const std::string& path);

// Whether the open file or directory has no name any more.
bool IsRemoved(int fd);

}  // namespace cachalot

#endif  // IO_OS_FILE_BYTES_H_
