#ifndef ENGINE_RECORD_VALUES_H_
#define ENGINE_RECORD_VALUES_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/cord.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/chunked_map.h"
#include "engine/base/unrecorded.h"
#include "engine/locks/key_index.h"
#include "engine/record/fields.h"
#include "engine/storage/bytes.h"
#include "engine/types/observer.h"
#include "engine/wire/outbox.h"

// Any value of the engine as bytes, and back, field by field. Numbers are as
// the machine has them in memory. README.md says who can read the bytes.

namespace cachalot {
namespace internal {

template <typename Type, template <typename...> class Template>
inline constexpr bool kIs = false;
template <template <typename...> class Template, typename... Parts>
inline constexpr bool kIs<Template<Parts...>, Template> = true;

// Numbers, and classes that only wrap them: ids, instants, Random. The absence
// of padding is not enough: absl::Duration has none in some versions.
template <typename Type>
concept Plain = std::is_same_v<Type, std::array<uint8_t, 16>> ||
    (std::has_unique_object_representations_v<Type> &&
     !std::is_aggregate_v<Type> && !std::is_pointer_v<Type> &&
     kPrivateFields<Type> == 0 && !kIs<Type, std::pair> &&
     !kIs<Type, std::optional> && !kIs<Type, std::variant> &&
     !std::is_same_v<Type, absl::string_view>);

// std::optional and pointers that own.
template <typename Type>
concept Maybe = requires(Type value) {
  value.reset();
};

template <typename Type>
concept Chars = std::is_same_v<Type, std::string> ||
    std::is_same_v<Type, absl::string_view> ||
    std::is_same_v<Type, std::vector<char>>;

// A duration is exact to a quarter of a nanosecond.
inline constexpr int kTicksPerNanosecond = 4;

}  // namespace internal

// What a value is read into. To be specialised for types without a default.
template <typename Type>
Type Blank() {
  return Type();
}

// `Sink` has Plain(const void*, size_t), and Sized() for text and for a Cord.
// A type for which it has Summarize() is passed to that instead.
template <typename Sink>
class ValueWriter {
 public:
  explicit ValueWriter(Sink& sink) : sink_(sink) {}

  void operator()(Observer*) {}
  template <typename Value>
  void operator()(const Unrecorded<Value>& /*field*/) {}
  void operator()(const Outbox&) {}    // empty between steps
  void operator()(const KeyIndex&) {}  // a copy of the table builds its own
  void operator()(const absl::Cord& value) { sink_.Sized(value); }
  void operator()(absl::Duration value) {
    // Most are zero, and Abseil's conversions are not inlined.
    const int64_t seconds =
        value == absl::ZeroDuration() ? 0 : absl::ToInt64Seconds(value);
    Write(seconds);
    if (value == absl::Seconds(seconds)) return Write(int64_t{0});
    absl::Duration ticks = value - absl::Seconds(seconds);
    static_assert(internal::kTicksPerNanosecond == 4);
    ticks += ticks;
    Write(absl::ToInt64Nanoseconds(ticks + ticks));
  }
  template <typename Type>
  void operator()(const Type& value) {
    if constexpr (requires { sink_.Summarize(value); }) {
      sink_.Summarize(value);
    } else {
      Write(value);
    }
  }

 private:
  template <typename Type>
  void Write(const Type& value) {
    if constexpr (internal::Plain<Type>) {
      sink_.Plain(&value, sizeof(value));
    } else if constexpr (internal::Chars<Type>) {
      sink_.Sized(absl::string_view(value.data(), value.size()));
    } else if constexpr (requires { Type(std::string(value.view())); }) {
      sink_.Sized(value.view());
    } else if constexpr (internal::Maybe<Type>) {
      Write(static_cast<bool>(value));
      if (value) (*this)(*value);
    } else if constexpr (internal::kIs<Type, std::variant>) {
      Write(static_cast<uint8_t>(value.index()));
      std::visit(*this, value);
    } else if constexpr (requires { std::tuple_size<Type>::value; }) {
      std::apply([this](const auto&... part) { ((*this)(part), ...); }, value);
    } else if constexpr (requires { typename Type::const_iterator; }) {
      Write(static_cast<uint64_t>(value.size()));
      for (const auto& item : value) (*this)(item);
    } else {
      VisitFields(value, *this);
    }
  }

  Sink& sink_;
};

// The Sink whose bytes a ValueReader reads.
struct StringSink {
  std::string& bytes;

  void Plain(const void* data, size_t size) {
    bytes.append(static_cast<const char*>(data), size);
  }
  void Sized(absl::string_view text) {
    const uint64_t size = text.size();
    Plain(&size, sizeof(size));
    Plain(text.data(), text.size());
  }
  void Sized(const absl::Cord& text) { Sized(std::string(text)); }
};

// Stays within the bytes, whatever they are; ByteReader::is_whole() says
// whether they were enough. Whether the values make sense is not checked. A
// string_view borrows from the bytes.
class ValueReader {
 public:
  // `observer` takes the place of each one that was written.
  // `is_packed`: a number of 2 to 8 bytes is a count, and so many of its low
  // bytes.
  explicit ValueReader(ByteReader& bytes, Observer* observer = nullptr,
                       bool is_packed = false)
      : bytes_(bytes), observer_(observer), is_packed_(is_packed) {}

  void operator()(Observer*& value) { value = observer_; }
  template <typename Value>
  void operator()(Unrecorded<Value>& /*field*/) {}
  void operator()(Outbox&) {}
  void operator()(KeyIndex&) {}
  void operator()(bool& value) { value = bytes_.Number(1) != 0; }
  void operator()(absl::Cord& value) { value = TakeText(); }
  void operator()(absl::string_view& value) { value = TakeText(); }
  void operator()(absl::Duration& value) {
    // The sum is infinite if the duration was.
    value = absl::Seconds(Take<int64_t>());
    value += absl::Nanoseconds(Take<int64_t>()) / internal::kTicksPerNanosecond;
  }
  template <typename Key, typename Value>
  void operator()(ChunkedMap<Key, Value>& map) {
    map = {};
    for (auto& [key, value] : Take<std::vector<std::pair<Key, Value>>>()) {
      map.Put(key, std::move(value));
    }
  }
  template <typename... Choices>
  void operator()(std::variant<Choices...>& value) {
    const size_t index = Take<uint8_t>();
    if (index >= sizeof...(Choices)) return bytes_.Fail();
    size_t next = 0;
    ((next++ == index ? (*this)(value.template emplace<Choices>()) : void()),
     ...);
  }
  template <typename Type>
  void operator()(Type& value) {
    if constexpr (internal::Plain<Type>) {
      ReadPlain(reinterpret_cast<char*>(&value), sizeof(value));
    } else if constexpr (internal::Chars<Type>) {
      const absl::string_view text = TakeText();
      value.assign(text.begin(), text.end());
    } else if constexpr (requires { Type(std::string(value.view())); }) {
      value = Type(std::string(TakeText()));
    } else if constexpr (internal::Maybe<Type>) {
      ReadMaybe(value);
    } else if constexpr (requires { std::tuple_size<Type>::value; }) {
      std::apply([this](auto&... part) { ((*this)(part), ...); }, value);
    } else if constexpr (requires { typename Type::const_iterator; }) {
      ReadItems(value);
    } else {
      VisitFields(value, *this);
    }
  }

  template <typename Type>
  Type Take() {
    Type value = Blank<Type>();
    (*this)(value);
    return value;
  }

 private:
  void ReadPlain(char* value, size_t size) {
    const bool is_short = is_packed_ && size > 1 && size <= sizeof(uint64_t);
    const uint64_t stored = is_short ? bytes_.Number(1) : size;
    if (stored > size) return bytes_.Fail();
    std::fill_n(value, size, '\0');
    bytes_.Text(stored).copy(value, size);
  }
  absl::string_view TakeText() { return bytes_.Text(Take<uint64_t>()); }

  template <typename Type>
  void ReadMaybe(Type& maybe) {
    using Value = std::remove_cvref_t<decltype(*maybe)>;
    maybe.reset();
    if (!Take<bool>()) return;
    if constexpr (internal::kIs<Type, std::optional>) {
      maybe.emplace(Take<Value>());
    } else {
      maybe.reset(new Value(Take<Value>()));
    }
  }

  template <typename Items>
  void ReadItems(Items& items) {
    items.clear();
    for (auto left = Take<uint64_t>(); left > 0 && bytes_.is_whole(); --left) {
      if constexpr (requires { typename Items::mapped_type; }) {
        auto key = Take<typename Items::key_type>();
        items.emplace(std::move(key), Take<typename Items::mapped_type>());
      } else if constexpr (requires { typename Items::key_type; }) {
        items.insert(Take<typename Items::key_type>());
      } else {
        items.push_back(Take<typename Items::value_type>());
      }
    }
  }

  ByteReader& bytes_;
  Observer* const observer_;
  const bool is_packed_;
};

}  // namespace cachalot

#endif  // ENGINE_RECORD_VALUES_H_
