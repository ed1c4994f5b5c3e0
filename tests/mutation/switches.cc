#include "tests/mutation/switches.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

namespace mutation {

bool is_watched[kMutantsMax];

namespace {

// Shared memory, so that it covers child processes and survives a crash.
char* reached = nullptr;

// Before the initializers of the engine.
[[gnu::constructor(101)]] void ReadEnvironment() {
  for (char* at = std::getenv("CACHALOT_MUTANTS"); at != nullptr && *at != 0;) {
    is_watched[std::strtoul(at, &at, 10) % kMutantsMax] = true;
    if (*at != 0) ++at;
  }
  const char* const path = std::getenv("CACHALOT_MUTANTS_REACHED");
  if (path == nullptr) return;
  const int file = open(path, O_RDWR | O_CLOEXEC);
  void* const bytes =
      mmap(nullptr, kMutantsMax, PROT_WRITE, MAP_SHARED, file, 0);
  if (bytes == MAP_FAILED) {
    std::perror(path);
    std::_Exit(EXIT_FAILURE);
  }
  close(file);
  reached = static_cast<char*>(bytes);
  std::fill_n(is_watched, kMutantsMax, true);
}

}  // namespace

bool Visit(int number) {
  if (reached == nullptr) return true;
  reached[number] = 1;
  is_watched[number] = false;
  return false;
}

}  // namespace mutation
