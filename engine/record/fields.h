#ifndef ENGINE_RECORD_FIELDS_H_
#define ENGINE_RECORD_FIELDS_H_

#include <cstddef>
#include <type_traits>
#include <utility>

#include "engine/record/field_access.h"

namespace cachalot {

// How many fields a class has whose fields are private. It must name
// FieldAccess as its friend. A wrong number does not compile, so no field can
// be forgotten.
template <typename Class>
inline constexpr size_t kPrivateFields = 0;

namespace internal {

template <size_t>
struct AnyField {
  template <typename Field>
  operator Field() const;
};

template <typename Struct, size_t... kPlaces>
constexpr bool TakesFields(std::index_sequence<kPlaces...>) {
  return requires { Struct{AnyField<kPlaces>()...}; };
}

// A struct has as many fields as it takes values between its braces at most.
template <typename Struct, size_t kCount = 0>
constexpr size_t CountFields() {
  if constexpr (TakesFields<Struct>(std::make_index_sequence<kCount>()) &&
                !TakesFields<Struct>(std::make_index_sequence<kCount + 1>())) {
    return kCount;
  } else {
    return CountFields<Struct, kCount + 1>();
  }
}

}  // namespace internal

// Calls `visit` with each field of `object`, in their order.
template <typename Object, typename Visit>
void VisitFields(Object& object, Visit& visit) {
  using Type = std::remove_const_t<Object>;
  if constexpr (!std::is_aggregate_v<Type>) {
    static_assert(kPrivateFields<Type> > 0, "see engine/record/README.md");
    FieldAccess::Of<kPrivateFields<Type>>::Visit(object, visit);
  } else if constexpr (!std::is_empty_v<Type>) {
    FieldAccess::Of<internal::CountFields<Type>()>::Visit(object, visit);
  }
}

}  // namespace cachalot

#endif  // ENGINE_RECORD_FIELDS_H_
