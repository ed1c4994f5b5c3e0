#include "engine/wire/writer.h"

#include <cstring>

namespace cachalot::codec {

// These are not inline, so that the compiler inlines the builder's small
// functions instead.
uint8_t* WriterMemory::allocate(size_t size) {
  if (inline_is_used_ || size > sizeof(inline_)) return new uint8_t[size];
  inline_is_used_ = true;
  return inline_;
}

void WriterMemory::deallocate(uint8_t* memory, size_t /*size*/) {
  if (memory == inline_) {
    inline_is_used_ = false;
  } else {
    delete[] memory;
  }
}

Writer::Writer(size_t size_hint) : builder_(size_hint, &memory_) {}

Writer::~Writer() = default;

[[gnu::noinline, gnu::flatten]] flatbuffers::uoffset_t Builder::PushVector(
    absl::string_view bytes, size_t terminators) {
  constexpr size_t kLength = sizeof(flatbuffers::uoffset_t);
  const size_t size = bytes.size() + terminators;
  const size_t padded =
      size + flatbuffers::PaddingBytes(GetSize() + size, kLength);
  TrackMinAlign(kLength);
  uint8_t* const vector = buf_.make_space(kLength + padded);
  std::memset(vector + padded, 0, kLength);  // the terminator and the padding
  flatbuffers::WriteScalar(vector,
                           static_cast<flatbuffers::uoffset_t>(bytes.size()));
  std::memcpy(vector + kLength, bytes.data(), bytes.size());
  return GetSize();
}

// Between tables, the library's scratch area lists the offsets of all vtables.
[[gnu::noinline]] size_t Builder::FindVtable(
    absl::Span<const uint8_t> vtable) const {
  if (buf_.scratch_size() == 0) return 0;
  for (const uint8_t* next = buf_.scratch_data(); next < buf_.scratch_end();
       next += sizeof(flatbuffers::uoffset_t)) {
    flatbuffers::uoffset_t offset = 0;
    std::memcpy(&offset, next, sizeof(offset));
    const uint8_t* const known = buf_.data_at(offset);
    if (flatbuffers::ReadScalar<flatbuffers::voffset_t>(known) ==
            vtable.size() &&
        std::memcmp(known, vtable.data(), vtable.size()) == 0) {
      return offset;
    }
  }
  return 0;
}

[[gnu::noinline]] void Builder::PushVtable(absl::Span<const uint8_t> vtable) {
  PushBytes(vtable.data(), vtable.size());
  buf_.scratch_push_small(GetSize());
}

[[gnu::noinline]] uint8_t* Builder::Reserve(size_t size) {
  buf_.ensure_space(size);
  return buf_.data();
}

}  // namespace cachalot::codec
