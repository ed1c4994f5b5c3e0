#ifndef ENGINE_BASE_UNRECORDED_H_
#define ENGINE_BASE_UNRECORDED_H_

namespace cachalot {

// A field that checkpoints leave out, such as a secret or the address of a
// function. After a restore it has its default value, so a replay must not
// depend on it.
template <typename Value>
struct Unrecorded {
  Value value = {};
};

}  // namespace cachalot

#endif  // ENGINE_BASE_UNRECORDED_H_
