#ifndef TESTS_FUZZ_CORPUS_H_
#define TESTS_FUZZ_CORPUS_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace cachalot {

// Each *_fuzz.cc defines one of these as a global, under the name of the file.
struct FuzzTarget {
  using Corpus = std::vector<std::string> (*)();

  // Those that are linked into this program.
  static std::vector<const FuzzTarget*>& All() {
    static auto& all = *new std::vector<const FuzzTarget*>;
    return all;
  }

  template <typename Input>
  FuzzTarget(absl::string_view file, void (*take)(const Input&), Corpus inputs)
      : name(file),
        take_input([take](absl::string_view bytes) { take(Input(bytes)); }),
        corpus(inputs) {
    All().push_back(this);
  }

  absl::string_view name;
  // It fails by a crash or a CHECK.
  std::function<void(absl::string_view)> take_input;
  Corpus corpus;  // the initial inputs
};

}  // namespace cachalot

#endif  // TESTS_FUZZ_CORPUS_H_
