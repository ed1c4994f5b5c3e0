#include "io/os/frame_reader.h"

#include <endian.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <utility>

namespace cachalot {

bool FrameReader::Read(absl::string_view bytes,
                       std::vector<std::string>* frames) {
  return Read(bytes, [frames](std::string& frame) {
    frames->push_back(std::move(frame));
    return true;
  });
}

bool FrameReader::Read(absl::string_view bytes,
                       absl::FunctionRef<bool(std::string&)> take) {
  std::string frame;
  while (!bytes.empty()) {
    if (length_bytes_read_ < length_bytes_.size()) {
      if (!ReadLength(&bytes)) return true;
      if (length_ == 0 || length_ > frame_bytes_max_) return false;
    }
    if (body_.empty() && length_ <= bytes.size()) {
      frame.assign(bytes.data(), length_);
      bytes.remove_prefix(length_);
    } else if (ReadBody(&bytes)) {
      frame = std::exchange(body_, std::string());
    } else {
      return true;
    }
    length_bytes_read_ = 0;
    if (!take(frame)) return false;
  }
  return true;
}

bool FrameReader::ReadLength(absl::string_view* bytes) {
  const size_t taken =
      std::min(length_bytes_.size() - length_bytes_read_, bytes->size());
  if (taken == length_bytes_.size()) {  // one instruction
    std::memcpy(length_bytes_.data(), bytes->data(), length_bytes_.size());
  } else {
    std::copy_n(bytes->data(), taken,
                length_bytes_.data() + length_bytes_read_);
  }
  bytes->remove_prefix(taken);
  length_bytes_read_ += taken;
  if (length_bytes_read_ < length_bytes_.size()) return false;
  length_ = le32toh(std::bit_cast<uint32_t>(length_bytes_));
  return true;
}

bool FrameReader::ReadBody(absl::string_view* bytes) {
  const size_t taken = std::min(length_ - body_.size(), bytes->size());
  body_.append(bytes->data(), taken);
  bytes->remove_prefix(taken);
  return body_.size() == length_;
}

}  // namespace cachalot
