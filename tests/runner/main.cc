#include "tests/runner/runner.h"

int main(int argc, char** argv) { return cachalot::RunTests(argc, argv); }
