#include "io/record/segment.h"

#include <errno.h>
#include <fcntl.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/base/check.h"
#include "engine/base/version.h"
#include "engine/storage/bytes.h"
#include "io/os/disk_error.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"

namespace cachalot {
namespace {

// Speed before size: the member may need this processor. Level -8 is a tenth
// faster, but writes more than twice as much.
constexpr int kLevel = -1;
// The size of a packed block, and its complement.
constexpr size_t kPrefixBytes = 8;

}  // namespace

std::string StepsPath(const std::string& directory, uint64_t segment) {
  return absl::StrFormat("%s/%08d.steps", directory, segment);
}

std::string StatePath(const std::string& directory, uint64_t segment) {
  return absl::StrFormat("%s/%08d.state", directory, segment);
}

absl::StatusOr<std::vector<uint64_t>> ListSegments(
    const std::string& directory) {
  std::set<uint64_t> numbers;
  std::error_code error;
  for (std::filesystem::directory_iterator file(directory, error), end;
       !error && file != end; file.increment(error)) {
    const std::string name = "/" + file->path().filename().string();
    uint64_t number = 0;
    if (absl::SimpleAtoi(file->path().stem().string(), &number) &&
        (name == StepsPath("", number) || name == StatePath("", number))) {
      numbers.insert(number);
    }
  }
  if (error) return DiskError(absl::StrCat("read ", directory), error.value());
  return std::vector(numbers.begin(), numbers.end());
}

std::string BlockHead::Encode() const {
  ByteWriter bytes;
  bytes.Sized(absl::string_view(kVersion));
  bytes.Number(process, 8);
  bytes.Number(first_step, 8);
  bytes.Number(static_cast<uint64_t>(wall_offset), 8);
  return bytes.Take();
}

absl::StatusOr<BlockHead> BlockHead::Take(absl::string_view& block) {
  ByteReader bytes(block);
  const absl::string_view version = bytes.Sized();
  const BlockHead head = {bytes.Number(8), bytes.Number(8),
                          static_cast<int64_t>(bytes.Number(8))};
  if (!bytes.is_whole()) return absl::DataLossError("it has no steps");
  if (version != kVersion) {
    return absl::UnimplementedError(absl::StrCat(
        "it was recorded by version ", Escape(version.substr(0, 32)),
        ": replay it with that version"));
  }
  block.remove_prefix(head.Encode().size());
  return head;
}

absl::StatusOr<BlockWriter> BlockWriter::Create(const std::string& path) {
  BlockWriter writer;
  writer.doing_ = absl::StrCat("write ", path);
  writer.file_ = FileDescriptor(
      open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!writer.file_.is_open()) return DiskError(writer.doing_, errno);
  ZSTD_CCtx_setParameter(writer.context_.get(), ZSTD_c_compressionLevel,
                         kLevel);
  ZSTD_CCtx_setParameter(writer.context_.get(), ZSTD_c_checksumFlag, 1);
  return writer;
}

absl::Status BlockWriter::Append(absl::string_view block) {
  CHECK(block.size() <= BlockReader::kBlockBytesMax);
  const size_t room = ZSTD_compressBound(block.size());
  packed_.resize(std::max(packed_.size(), kPrefixBytes + room));
  const size_t size =
      ZSTD_compress2(context_.get(), packed_.data() + kPrefixBytes, room,
                     block.data(), block.size());
  if (ZSTD_isError(size) != 0) return DiskError(doing_, ENOMEM);
  ByteWriter prefix;
  prefix.Number(size, 4);
  prefix.Number(~size, 4);
  packed_.replace(0, kPrefixBytes, prefix.bytes());
  const absl::string_view bytes(packed_.data(), kPrefixBytes + size);
  return WriteBytes(file_.get(), std::exchange(size_, size_ + bytes.size()),
                    bytes, doing_);
}

absl::StatusOr<BlockReader> BlockReader::Open(const std::string& path) {
  BlockReader reader;
  reader.path_ = path;
  reader.file_.open(path, std::ios::binary);
  if (!reader.file_) return DiskError(absl::StrCat("read ", path), errno);
  return reader;
}

absl::StatusOr<std::string> BlockReader::Next() {
  const absl::Status damaged = absl::DataLossError(absl::StrCat(
      path_, " is damaged at byte ", std::streamoff{file_.tellg()}));
  std::string packed(kPrefixBytes, '\0');
  if (!file_.read(packed.data(), kPrefixBytes)) return "";
  ByteReader prefix(packed);
  const uint64_t size = prefix.Number(4);
  if (size + prefix.Number(4) != UINT32_MAX ||
      size > ZSTD_compressBound(kBlockBytesMax)) {
    return damaged;
  }
  packed.resize(size);
  if (!file_.read(packed.data(), static_cast<std::streamsize>(size))) return "";
  const uint64_t whole = ZSTD_getFrameContentSize(packed.data(), size);
  if (whole == 0 || whole > kBlockBytesMax) return damaged;
  std::string block(whole, '\0');
  if (ZSTD_decompress(block.data(), whole, packed.data(), size) != whole) {
    return damaged;
  }
  return block;
}

}  // namespace cachalot
