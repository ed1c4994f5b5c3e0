#ifndef ENGINE_BASE_BOXED_H_
#define ENGINE_BASE_BOXED_H_

#include <memory>

namespace cachalot {

// An optional value that is mostly absent, and then takes 8 bytes: for what few
// of millions of locks have. Unlike a std::unique_ptr it can be copied.
template <typename Value>
class Boxed : public std::unique_ptr<Value> {
 public:
  Boxed() = default;
  Boxed(const Boxed& other)
      : std::unique_ptr<Value>(
            other == nullptr ? nullptr : std::make_unique<Value>(*other)) {}
  Boxed(Boxed&&) = default;
  Boxed& operator=(const Boxed& other) { return *this = Boxed(other); }
  Boxed& operator=(Boxed&&) = default;

  // The value; a new one if it was absent.
  Value& Make() {
    if (*this == nullptr) this->reset(new Value());
    return **this;
  }

  friend bool operator==(const Boxed& a, const Boxed& b) {
    return a && b ? *a == *b : !a && !b;
  }
};

}  // namespace cachalot

#endif  // ENGINE_BASE_BOXED_H_
