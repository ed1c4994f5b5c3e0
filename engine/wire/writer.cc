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

[[gnu::noinline, gnu::flatten]] flatbuffers::uoffset_t Writer::PushBytes(
    absl::string_view bytes, size_t terminators) {
  constexpr size_t kLength = sizeof(flatbuffers::uoffset_t);
  const size_t size = bytes.size() + terminators;
  builder_.Pad(terminators +
               flatbuffers::PaddingBytes(builder_.GetSize() + size, kLength));
  builder_.PushBytes(reinterpret_cast<const uint8_t*>(bytes.data()),
                     bytes.size());
  return builder_.PushElement(
      static_cast<flatbuffers::uoffset_t>(bytes.size()));
}

[[gnu::noinline]] size_t Writer::FindVtable(
    absl::Span<const uint8_t> vtable) const {
  for (const size_t offset : vtables_) {
    const uint8_t* const known =
        builder_.GetCurrentBufferPointer() + builder_.GetSize() - offset;
    if (flatbuffers::ReadScalar<flatbuffers::voffset_t>(known) ==
            vtable.size() &&
        std::memcmp(known, vtable.data(), vtable.size()) == 0) {
      return offset;
    }
  }
  return 0;
}

[[gnu::noinline, gnu::flatten]] void Writer::PushTable(
    absl::Span<const uint8_t> table, absl::Span<const uint8_t> new_vtable) {
  builder_.PushBytes(table.data(), table.size());
  if (new_vtable.empty()) return;
  builder_.PushBytes(new_vtable.data(), new_vtable.size());
  vtables_.push_back(builder_.GetSize());
}

}  // namespace cachalot::codec
