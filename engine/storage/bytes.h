#ifndef ENGINE_STORAGE_BYTES_H_
#define ENGINE_STORAGE_BYTES_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/string_view.h"
#include "engine/types/ids.h"

namespace cachalot {

// Builds the bytes of a file. Numbers have their least significant byte first.
class ByteWriter {
 public:
  // REQUIRES: size <= 8.
  void Number(uint64_t value, size_t size) {
    std::array<char, sizeof value> bytes;
    for (size_t i = 0; i < bytes.size(); ++i) {
      bytes[i] = static_cast<char>(value >> (8 * i) & 0xff);
    }
    bytes_.append(bytes.data(), std::min(size, bytes.size()));
  }
  void Text(absl::string_view text) { bytes_.append(text.data(), text.size()); }
  template <typename Kind>
  void Id(const WideId<Kind>& id) {
    Number(id.high, 8);
    Number(id.low, 8);
  }
  // The size and then the bytes.
  void Sized(absl::string_view text) {
    Number(text.size(), 8);
    Text(text);
  }
  void Sized(const absl::Cord& text) {
    Number(text.size(), 8);
    for (const absl::string_view chunk : text.Chunks()) Text(chunk);
  }

  // So many more bytes can be added without moving those that are there.
  void Reserve(size_t more) { bytes_.reserve(bytes_.size() + more); }

  const std::string& bytes() const { return bytes_; }
  std::string Take() { return std::move(bytes_); }

 private:
  std::string bytes_;
};

// Reads them. What is read after the end is zero, and makes IsDone() false.
class ByteReader {
 public:
  explicit ByteReader(absl::string_view bytes) : rest_(bytes) {}

  uint64_t Number(size_t size) {
    const absl::string_view taken = Text(size);
    uint64_t value = 0;
    for (size_t i = taken.size(); i > 0; --i) {
      value = value << 8 | static_cast<uint8_t>(taken[i - 1]);
    }
    return value;
  }
  absl::string_view Text(uint64_t size) {
    if (size > rest_.size()) {
      Fail();
      return "";
    }
    const absl::string_view taken = rest_.substr(0, static_cast<size_t>(size));
    rest_.remove_prefix(taken.size());
    return taken;
  }
  template <typename Id>
  Id ReadId() {
    const uint64_t high = Number(8);
    return {.high = high, .low = Number(8)};
  }
  absl::string_view Sized() { return Text(Number(8)); }

  // What was read makes no sense: nothing is left, and IsDone() is false.
  void Fail() {
    is_whole_ = false;
    rest_ = absl::string_view();
  }

  // Nothing was missing so far.
  bool is_whole() const { return is_whole_; }
  // All of it was read, and nothing is left.
  bool IsDone() const { return is_whole_ && rest_.empty(); }

 private:
  absl::string_view rest_;
  bool is_whole_ = true;
};

}  // namespace cachalot

#endif  // ENGINE_STORAGE_BYTES_H_
