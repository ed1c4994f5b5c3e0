#ifndef TOOLS_CLI_SECURE_KEY_FILE_H_
#define TOOLS_CLI_SECURE_KEY_FILE_H_

#include <string>

#include "absl/status/statusor.h"

namespace cachalot::tools {

enum class KeyEdit {
  kList,
  kAdd,     // a key, as the last one; makes the file if it is missing
  kUse,     // by its id: it becomes the first one
  kRemove,  // by its id; not the first one
};

// Changes a file of KeyRing, and keeps its comments. Returns a line for each
// key that it has then: its id, and whether it is in use. Errors:
// InvalidArgument, and those of the file.
absl::StatusOr<std::string> EditKeyFile(const std::string& path, KeyEdit edit,
                                        const std::string& key_or_id);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_SECURE_KEY_FILE_H_
