// The adapter of the C++ library; with --core of its LeaseHolder, and with
// --job-core of that of the commands.

#include "absl/strings/string_view.h"
#include "tests/conformance/adapters/cpp/adapter.h"

// NOLINTNEXTLINE(bugprone-exception-escape): bad input ends the adapter
int main(int argc, char** argv) {
  using cachalot::HolderRole;
  if (argc == 1) cachalot::conformance::ServeLibrary();
  const bool is_job = absl::string_view(argv[1]) == "--job-core";
  cachalot::conformance::ServeCore(is_job ? HolderRole::kJob
                                          : HolderRole::kLibrary);
  return 0;
}
