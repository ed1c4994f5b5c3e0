#ifndef TOOLS_BASE_SPELLING_H_
#define TOOLS_BASE_SPELLING_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace cachalot::tools {

// The one of `names` that `typed` is probably a misspelling of: one typing
// error away, or two if it is long. Empty if there is none.
std::string FindIntended(absl::string_view typed,
                         const std::vector<std::string>& names);

}  // namespace cachalot::tools

#endif  // TOOLS_BASE_SPELLING_H_
