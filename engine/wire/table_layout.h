#ifndef ENGINE_WIRE_TABLE_LAYOUT_H_
#define ENGINE_WIRE_TABLE_LAYOUT_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <tuple>
#include <type_traits>
#include <utility>

#include "absl/types/span.h"
#include "flatbuffers/flatbuffers.h"

namespace cachalot::codec {

// One FlatBuffers table, laid out exactly as its generated Create
// function would write it. That function checks and grows the buffer for each
// field, which costs several times as much.
//
// `Fields` are the parameters of that function: scalars, offsets and pointers
// to structs. A field that is zero is left out, so no field of the table may
// have another default, and ForceDefaults() has no effect.
template <typename... Fields>
class TableLayout {
 public:
  static constexpr size_t kVtableHeader = 2;
  static constexpr size_t kPaddingMax = 8;

  static constexpr size_t kBytesMax =
      ((sizeof(std::remove_pointer_t<Fields>) + kPaddingMax) + ... +
       (2 * kPaddingMax));
  // Apart from the layout, so that the compiler keeps that in registers. Until
  // the table is complete it has the table's size after each field was pushed.
  using Vtable =
      std::array<flatbuffers::voffset_t, kVtableHeader + sizeof...(Fields)>;

  // The buffer grows downwards. So far it has `buffer_size` bytes, which begin
  // at `end`, and room for kBytesMax. `vtable` has only zeros.
  TableLayout(uint8_t* end, size_t buffer_size, Vtable& vtable,
              const Fields&... fields)
      : end_(end), vtable_(vtable), buffer_size_(buffer_size) {
    const std::tuple<const Fields&...> all(fields...);
    PushAll<8>(all, std::index_sequence_for<Fields...>());
    PushAll<4>(all, std::index_sequence_for<Fields...>());
    PushAll<2>(all, std::index_sequence_for<Fields...>());
    PushAll<1>(all, std::index_sequence_for<Fields...>());
    Grow<flatbuffers::soffset_t>();
    for (size_t i = kVtableHeader; i < slots_; ++i) {
      vtable_[i] = ToSlot(vtable_[i] == 0 ? 0 : size_ - vtable_[i]);
    }
    vtable_[0] = ToSlot(slots_ * sizeof(flatbuffers::voffset_t));
    vtable_[1] = ToSlot(size_);
  }

  size_t alignment() const { return alignment_; }
  // Where the table begins, counted from the end of the buffer.
  size_t offset() const { return buffer_size_ + size_; }
  absl::Span<const uint8_t> vtable() const {
    return {reinterpret_cast<const uint8_t*>(vtable_.data()),
            slots_ * sizeof(flatbuffers::voffset_t)};
  }
  // Takes the offset() of its vtable, and returns the size of the table.
  size_t Finish(size_t vtable_offset) {
    Store(static_cast<flatbuffers::soffset_t>(vtable_offset - offset()));
    return size_;
  }

 private:
  static flatbuffers::voffset_t ToSlot(size_t value) {
    return flatbuffers::EndianScalar(
        static_cast<flatbuffers::voffset_t>(value));
  }

  uint8_t* front() { return end_ - size_; }

  // flatc orders fields by size, the last one first, and counts a struct as 4.
  template <size_t kSize, typename Tuple, size_t... kIndex>
  void PushAll(const Tuple& all, std::index_sequence<kIndex...>) {
    constexpr size_t kLast = sizeof...(Fields) - 1;
    (Push<kSize>(kLast - kIndex, std::get<kLast - kIndex>(all)), ...);
  }

  template <size_t kSize, typename Field>
  void Push(size_t index, const Field& field) {
    if constexpr ((std::is_pointer_v<Field> ? 4 : sizeof(Field)) == kSize) {
      if (!PushUnlessZero(field)) return;
      vtable_[kVtableHeader + index] =
          static_cast<flatbuffers::voffset_t>(size_);
      slots_ = std::max(slots_, kVtableHeader + index + 1);
    }
  }

  template <typename Field>
  bool PushUnlessZero(const Field& field) {
    if constexpr (std::is_pointer_v<Field>) {
      if (field == nullptr) return false;
      Grow<std::remove_pointer_t<Field>>();
      std::memcpy(front(), field, sizeof(*field));
    } else if constexpr (std::is_scalar_v<Field>) {
      if (field == Field()) return false;
      Grow<Field>();
      Store(field);
    } else {
      if (field.IsNull()) return false;
      Grow<flatbuffers::uoffset_t>();
      Store(static_cast<flatbuffers::uoffset_t>(offset() - field.o));
    }
    return true;
  }

  // Makes room for a value at front(), after zeros that align it.
  template <typename Value>
  void Grow() {
    static_assert(alignof(Value) <= kPaddingMax);
    std::memset(front() - kPaddingMax, 0, kPaddingMax);
    size_ +=
        flatbuffers::PaddingBytes(offset(), alignof(Value)) + sizeof(Value);
    alignment_ = std::max(alignment_, alignof(Value));
  }

  template <typename Scalar>
  void Store(Scalar value) {
    value = flatbuffers::EndianScalar(value);
    std::memcpy(front(), &value, sizeof(value));
  }

  uint8_t* end_;
  Vtable& vtable_;
  size_t buffer_size_;
  size_t size_ = 0;  // of the table
  size_t alignment_ = 1;
  size_t slots_ = kVtableHeader;  // up to the last field that is present
};

}  // namespace cachalot::codec

#endif  // ENGINE_WIRE_TABLE_LAYOUT_H_
