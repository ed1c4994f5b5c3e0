#include "io/recipes/fence_guard.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <optional>

#include "absl/cleanup/cleanup.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "io/os/disk_error.h"
#include "io/os/file_bytes.h"
#include "io/os/socket.h"

namespace cachalot {
namespace {

// A token in decimal, always of this length: so it is replaced in one piece.
constexpr size_t kFileBytes = 20;

absl::Status TooLate(FencingToken token, FencingToken highest) {
  return absl::FailedPreconditionError(absl::StrCat(
      "token ", token.ToString(), " is stale: token ", highest.ToString(),
      " was already seen, so another client has acquired the lock since"));
}

}  // namespace

FenceGuard::~FenceGuard() = default;

absl::Status FenceGuard::Write(FencingToken token,
                               absl::FunctionRef<absl::Status()> write) {
  if (token.IsNone()) return absl::InvalidArgumentError("a token is required");
  const absl::MutexLock lock(&mutex_);
  if (token < highest_) return TooLate(token, highest_);
  if (!path_.empty()) return WriteInFile(token, write);
  highest_ = token;
  return write();
}

absl::Status FenceGuard::WriteInFile(FencingToken token,
                                     absl::FunctionRef<absl::Status()> write) {
  const std::string doing = absl::StrCat("cannot use the fence ", path_);
  const FileDescriptor file(
      open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0666));
  if (file.get() < 0) return DiskError(doing, errno);
  while (flock(file.get(), LOCK_EX) != 0) {
    if (errno != EINTR) return DiskError("cannot lock the fence", errno);
  }
  // Closing it is not enough: a child of fork() may have it open, too.
  const absl::Cleanup unlocker = [&file, process = getpid()] {
    // Such a child may come by here, too, while its parent still writes.
    if (getpid() == process) flock(file.get(), LOCK_UN);
  };
  const absl::StatusOr<std::string> text =
      ReadBytes(file.get(), kFileBytes + 1, doing);
  if (!text.ok()) return text.status();
  FencingToken highest;
  if (!text->empty()) {
    const std::optional<FencingToken> read =
        text->size() == kFileBytes
            ? FencingToken::Parse(absl::StripAsciiWhitespace(*text))
            : std::nullopt;
    if (!read.has_value()) {
      return absl::DataLossError(absl::StrCat(
          doing, ": the file does not contain a token; use another file"));
    }
    highest = *read;
  }
  if (token < highest) return TooLate(token, highest);
  if (token != highest_ || token != highest) {
    // Before what it stands for: whoever is late stays late, whatever happens.
    // Also if it is there already: who wrote it may have failed to sync it.
    const std::string line = absl::StrFormat(
        "%*s\n", static_cast<int>(kFileBytes - 1), token.ToString());
    absl::Status saved = WriteBytes(file.get(), 0, line, doing);
    if (!saved.ok()) return saved;
    if (fdatasync(file.get()) != 0) return DiskError(doing, errno);
    if (highest_.IsNone() || highest.IsNone()) SyncParent(path_);
    highest_ = token;
  }
  return write();
}

}  // namespace cachalot
