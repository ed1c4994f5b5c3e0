#ifndef ENGINE_WIRE_WRITER_H_
#define ENGINE_WIRE_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/fixed_array.h"
#include "absl/strings/string_view.h"
#include "flatbuffers/flatbuffers.h"

// The parts of the codec. Each typed value X has a ToTable(Writer&, const X&)
// and a FromTable(Reader&, const wire::X&), in the same *_codec.cc: one for
// each machine.
namespace cachalot::codec {

template <typename T>
using Offset = flatbuffers::Offset<T>;
template <typename T>
using Vector = flatbuffers::Vector<T>;

// Memory for one FlatBuffer. A buffer of up to 1024 bytes, which suffices for
// most messages, is inside the object; larger ones come from the heap.
class WriterMemory : public flatbuffers::Allocator {
 public:
  uint8_t* allocate(size_t size) override;
  void deallocate(uint8_t* memory, size_t size) override;

 private:
  alignas(std::max_align_t) uint8_t inline_[1024];
  bool inline_is_used_ = false;
};

// Writes typed values as one FlatBuffer. Values that are empty or none are left
// out.
class Writer {
 public:
  // The buffer does not have to grow while the result stays below `size_hint`.
  explicit Writer(size_t size_hint);
  ~Writer();
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  flatbuffers::FlatBufferBuilder& builder() { return builder_; }

  Offset<Vector<uint8_t>> Bytes(absl::string_view bytes) {
    return bytes.empty() ? 0 : WriteBytes(bytes);
  }

  Offset<flatbuffers::String> Text(absl::string_view text) {
    return text.empty() ? 0 : WriteText(text);
  }

  Offset<Vector<Offset<flatbuffers::String>>> Texts(
      const std::vector<std::string>& texts) {
    if (texts.empty()) return 0;
    return builder_.CreateVectorOfStrings(texts);
  }

  // A table for each item, by its ToTable().
  template <typename Item>
  auto Tables(const std::vector<Item>& items) {
    using TableOffset = decltype(ToTable(*this, items.front()));
    if (items.empty()) return Offset<Vector<TableOffset>>();
    absl::FixedArray<TableOffset> offsets(items.size());
    for (size_t i = 0; i < items.size(); ++i)
      offsets[i] = ToTable(*this, items[i]);
    return Elements(offsets);
  }

  // A struct for each item, made by `to_struct`.
  template <typename Item, typename ToStruct>
  auto Structs(const std::vector<Item>& items, ToStruct to_struct) {
    using Struct = decltype(to_struct(items.front()));
    if (items.empty()) return Offset<Vector<const Struct*>>();
    std::vector<Struct> structs;
    structs.reserve(items.size());
    for (const Item& item : items) structs.push_back(to_struct(item));
    return builder_.CreateVectorOfStructs(structs);
  }

  template <typename Element>
  Offset<Vector<Element>> Elements(const absl::FixedArray<Element>& elements) {
    if (elements.empty()) return 0;
    return builder_.CreateVector(elements.data(), elements.size());
  }

  // The whole buffer; valid as long as the writer lives.
  template <typename Root>
  absl::string_view Finish(Offset<Root> root, const char* identifier) {
    builder_.Finish(root, identifier);
    return {reinterpret_cast<const char*>(builder_.GetBufferPointer()),
            builder_.GetSize()};
  }

 private:
  Offset<Vector<uint8_t>> WriteBytes(absl::string_view bytes);
  Offset<flatbuffers::String> WriteText(absl::string_view text);

  WriterMemory memory_;
  flatbuffers::FlatBufferBuilder builder_;
};

// The field for `value`: a pointer to `as_struct`, or null if `value` is none,
// so that the field is left out. The result may point to a temporary: valid
// until the end of the statement.
template <typename Value, typename Struct>
const Struct* UnlessNone(const Value& value, const Struct& as_struct) {
  return value == Value() ? nullptr : &as_struct;
}

}  // namespace cachalot::codec

#endif  // ENGINE_WIRE_WRITER_H_
