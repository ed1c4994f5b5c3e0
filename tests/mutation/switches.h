#ifndef TESTS_MUTATION_SWITCHES_H_
#define TESTS_MUTATION_SWITCHES_H_

#include <algorithm>
#include <initializer_list>
#include <type_traits>

// What the generated copies of the engine call. They behave as the originals
// unless CACHALOT_MUTANTS lists numbers, separated by commas. If
// CACHALOT_MUTANTS_REACHED names a file of kMutantsMax bytes, the byte of each
// mutant that would have made a difference is set.
namespace mutation {

inline constexpr int kMutantsMax = 65536;

extern bool is_watched[kMutantsMax];
[[gnu::cold]] bool Visit(int number);

// Call it only where the mutant differs from the original.
constexpr bool On(int number) {
  return !std::is_constant_evaluated() && is_watched[number] && Visit(number);
}

// Each mutant has the opposite result for equal operands.
constexpr bool Less(int number, const auto& a, const auto& b) {
  return a < b || (a <= b && On(number));
}
constexpr bool LessEqual(int number, const auto& a, const auto& b) {
  return a < b || (a <= b && !On(number));
}
constexpr bool Greater(int number, const auto& a, const auto& b) {
  return Less(number, b, a);
}
constexpr bool GreaterEqual(int number, const auto& a, const auto& b) {
  return LessEqual(number, b, a);
}

template <typename T>
constexpr const T& Min(int number, const T& a, const T& b) {
  return (a < b || b < a) && On(number) ? std::max(a, b) : std::min(a, b);
}
template <typename T>
constexpr const T& Max(int number, const T& a, const T& b) {
  return (a < b || b < a) && On(number) ? std::min(a, b) : std::max(a, b);
}
template <typename T>
constexpr T Min(int number, std::initializer_list<T> values) {
  return Min(number, std::min(values), std::max(values));
}
template <typename T>
constexpr T Max(int number, std::initializer_list<T> values) {
  return Max(number, std::max(values), std::min(values));
}

}  // namespace mutation

#endif  // TESTS_MUTATION_SWITCHES_H_
