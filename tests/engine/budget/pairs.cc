// pairs CLIENTS ROUNDS: runs CountedCluster::RunPairs() and prints the costs.

#include <cstddef>
#include <cstdio>

#include "absl/strings/numbers.h"
#include "tests/engine/budget/counted_cluster.h"

int main(int argc, char** argv) {
  size_t clients = 0;
  size_t rounds = 0;
  if (argc != 3 || !absl::SimpleAtoi(argv[1], &clients) ||
      !absl::SimpleAtoi(argv[2], &rounds) || clients == 0 || rounds == 0) {
    static_cast<void>(std::fputs("usage: pairs CLIENTS ROUNDS\n", stderr));
    return 2;
  }
  const auto [allocations, messages, bytes] =
      cachalot::CountedCluster().RunPairs(clients, rounds);
  std::printf("a pair takes %.2f allocations, %.2f messages and %.0f bytes\n",
              allocations, messages, bytes);
}
