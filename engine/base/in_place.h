#ifndef ENGINE_BASE_IN_PLACE_H_
#define ENGINE_BASE_IN_PLACE_H_

#include <type_traits>

namespace cachalot {

// Converts to the result of `make`, so that emplace_back() constructs a large
// value in its place instead of moving it there.
template <typename Make>
struct InPlace {
  explicit InPlace(Make given) : make(given) {}
  // NOLINTNEXTLINE(google-explicit-constructor)
  operator std::invoke_result_t<Make>() const { return make(); }

  Make make;
};

}  // namespace cachalot

#endif  // ENGINE_BASE_IN_PLACE_H_
