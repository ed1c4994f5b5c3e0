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

// One FlatBuffers table, laid out on the stack exactly as its generated Create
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

  // Apart from the layout, so that the compiler keeps that in registers.
  struct Memory {  // NOLINT(*-member-init): only the end of `table` is written
    // Until the table is complete, its size after each field was pushed.
    std::array<flatbuffers::voffset_t, kVtableHeader + sizeof...(Fields)>
        vtable = {};
    std::array<uint8_t, ((sizeof(std::remove_pointer_t<Fields>) + kPaddingMax) +
                         ... + (2 * kPaddingMax))>
        table;
  };

  // The buffer, which grows downwards, has `buffer_size` bytes so far.
  TableLayout(Memory& memory, size_t buffer_size, const Fields&... fields)
      : memory_(memory), buffer_size_(buffer_size) {
    const std::tuple<const Fields&...> all(fields...);
    PushAll<8>(all, std::index_sequence_for<Fields...>());
    PushAll<4>(all, std::index_sequence_for<Fields...>());
    PushAll<2>(all, std::index_sequence_for<Fields...>());
    PushAll<1>(all, std::index_sequence_for<Fields...>());
    Grow<flatbuffers::soffset_t>();
    for (size_t i = kVtableHeader; i < slots_; ++i) {
      memory_.vtable[i] =
          ToSlot(memory_.vtable[i] == 0 ? 0 : size_ - memory_.vtable[i]);
    }
    memory_.vtable[0] = ToSlot(slots_ * sizeof(flatbuffers::voffset_t));
    memory_.vtable[1] = ToSlot(size_);
  }

  size_t alignment() const { return alignment_; }
  // Where the table begins, counted from the end of the buffer.
  size_t offset() const { return buffer_size_ + size_; }
  absl::Span<const uint8_t> vtable() const {
    return {reinterpret_cast<const uint8_t*>(memory_.vtable.data()),
            slots_ * sizeof(flatbuffers::voffset_t)};
  }
  // The bytes of the table, given the offset() of its vtable.
  absl::Span<const uint8_t> Finish(size_t vtable_offset) {
    Store(static_cast<flatbuffers::soffset_t>(vtable_offset - offset()));
    return {front(), size_};
  }

 private:
  static flatbuffers::voffset_t ToSlot(size_t value) {
    return flatbuffers::EndianScalar(
        static_cast<flatbuffers::voffset_t>(value));
  }

  uint8_t* front() {
    return memory_.table.data() + memory_.table.size() - size_;
  }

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
      memory_.vtable[kVtableHeader + index] =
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

  Memory& memory_;
  size_t buffer_size_;
  size_t size_ = 0;  // of the table
  size_t alignment_ = 1;
  size_t slots_ = kVtableHeader;  // up to the last field that is present
};

}  // namespace cachalot::codec

#endif  // ENGINE_WIRE_TABLE_LAYOUT_H_
