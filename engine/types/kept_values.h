#ifndef ENGINE_TYPES_KEPT_VALUES_H_
#define ENGINE_TYPES_KEPT_VALUES_H_

#include <string>
#include <utility>
#include <vector>

namespace cachalot {

// A key and its value.
using KeptValue = std::pair<std::string, std::string>;
using KeptValues = std::vector<KeptValue>;

}  // namespace cachalot

#endif  // ENGINE_TYPES_KEPT_VALUES_H_
