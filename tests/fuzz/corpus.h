#ifndef TESTS_FUZZ_CORPUS_H_
#define TESTS_FUZZ_CORPUS_H_

#include <string>
#include <vector>

namespace cachalot {

// The initial inputs of one fuzz target. Its *_fuzz.cc or *_corpus.cc defines
// this function.
std::vector<std::string> Corpus();

// A target of fuzz.bzl. It fails by a crash or a CHECK.
void TakeInput(const std::string& input);

}  // namespace cachalot

#endif  // TESTS_FUZZ_CORPUS_H_
