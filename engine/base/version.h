#ifndef ENGINE_BASE_VERSION_H_
#define ENGINE_BASE_VERSION_H_

#include "engine/base/toolchain.h"

namespace cachalot {

// Of the library and its programs. Processes work together if their wire
// versions, kProtocolVersion of engine/wire/codec.h, are the same.
inline constexpr char kVersion[] = "0.14.0";

}  // namespace cachalot

#endif  // ENGINE_BASE_VERSION_H_
