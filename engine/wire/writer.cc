#include "engine/wire/writer.h"

#include "engine/base/flatten.h"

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

[[gnu::noinline]] CACHALOT_FLATTEN Offset<Vector<uint8_t>> Writer::WriteBytes(
    absl::string_view bytes) {
  return builder_.CreateVector(reinterpret_cast<const uint8_t*>(bytes.data()),
                               bytes.size());
}

[[gnu::noinline]] CACHALOT_FLATTEN Offset<flatbuffers::String>
Writer::WriteText(absl::string_view text) {
  return builder_.CreateString(text.data(), text.size());
}

}  // namespace cachalot::codec
