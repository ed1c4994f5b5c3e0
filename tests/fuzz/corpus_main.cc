// Runs a fuzz target without a fuzzer. The first argument names the target,
// and each x_fuzz_test passes its own.
//
//   x_fuzz_test                runs its Corpus(), as `bazel test` does
//   x_fuzz_test FILE...        runs files: replays the findings of a fuzzer
//   x_fuzz_test --write DIR    writes the corpus, for a fuzzer to start from

#include <cstdio>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "tests/fuzz/corpus.h"

namespace {

using cachalot::FuzzTarget;

bool RunFile(const FuzzTarget& target, const char* path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) {
    std::fprintf(stderr, "cannot read %s\n", path);
    return false;
  }
  target.take_input(std::string{std::istreambuf_iterator<char>(file), {}});
  return true;
}

bool WriteCorpus(const FuzzTarget& target, const std::string& directory) {
  const std::vector<std::string> inputs = target.corpus();
  for (size_t i = 0; i < inputs.size(); ++i) {
    std::ofstream file(absl::StrCat(directory, "/generated-", i),
                       std::ios::binary);
    file << inputs[i];
    if (!file.flush()) {
      std::fprintf(stderr, "cannot write to %s\n", directory.c_str());
      return false;
    }
  }
  std::printf("%zu inputs written\n", inputs.size());
  return true;
}

int Run(const FuzzTarget& target, int argc, char** argv) {
  if (argc == 3 && absl::string_view(argv[1]) == "--write") {
    return WriteCorpus(target, argv[2]) ? 0 : 1;
  }
  bool ok = true;
  for (int i = 1; i < argc; ++i) ok = RunFile(target, argv[i]) && ok;
  if (argc > 1) return ok ? 0 : 1;
  const std::vector<std::string> inputs = target.corpus();
  for (const std::string& input : inputs) target.take_input(input);
  std::printf("%zu inputs passed\n", inputs.size());
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  for (const FuzzTarget* target : FuzzTarget::All()) {
    if (argc > 1 && target->name == argv[1]) {
      return Run(*target, argc - 1, argv + 1);
    }
  }
  std::fputs("the first argument must name a fuzz target\n", stderr);
  return 2;
}
