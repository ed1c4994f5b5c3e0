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
  Pad(terminators + flatbuffers::PaddingBytes(GetSize() + size, kLength));
  PushBytes(reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
  return PushElement(static_cast<flatbuffers::uoffset_t>(bytes.size()));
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

[[gnu::noinline, gnu::flatten]] void Builder::PushTable(
    absl::Span<const uint8_t> table, absl::Span<const uint8_t> new_vtable) {
  PushBytes(table.data(), table.size());
  if (new_vtable.empty()) return;
  PushBytes(new_vtable.data(), new_vtable.size());
  buf_.scratch_push_small(GetSize());
}

}  // namespace cachalot::codec
