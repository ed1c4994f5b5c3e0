#ifndef TESTS_RUNNER_SOCKET_PATH_H_
#define TESTS_RUNNER_SOCKET_PATH_H_

#include <string>

#include "absl/strings/string_view.h"

namespace cachalot {

// A path in a private directory that is removed when the program exits.
//
// TEST_TMPDIR is too long for a socket, and an agent refuses /tmp in the
// sandbox of an ordinary user, where it seems to belong to another user.
std::string TestSocketPath(absl::string_view name);

}  // namespace cachalot

#endif  // TESTS_RUNNER_SOCKET_PATH_H_
