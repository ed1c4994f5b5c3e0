#ifndef TESTS_RUNNER_RUNNER_H_
#define TESTS_RUNNER_RUNNER_H_

namespace cachalot {

// Initializes GoogleTest, runs the program's tests and returns the exit code.
//
// With --file=NAME it runs only the tests that are defined in the source file
// NAME. It then fails if that file has no test, or if any test is defined
// outside a *_test.cc file, because no Bazel target would run that test.
int RunTests(int argc, char** argv);

}  // namespace cachalot

#endif  // TESTS_RUNNER_RUNNER_H_
